/* The functions that the files of the aggregate (chat.h) share. */
#pragma once
#include "chat/chat.h"

/* In validate.c. */
enum chat_rejection chat_check_names(enum event_kind kind, struct slice sender, struct slice room);
enum chat_rejection chat_check_lawful(const struct command *command);
bool chat_is_body_lawful(const struct event *event);

/* In execute.c. */
/* The time of the command's event, which only time_set_back puts before the last one. */
int64_t chat_time_of(const struct chat *chat, const struct command *command);
bool chat_may_set_back(const struct chat *chat, struct slice body, int64_t to_ms);
/* The rules that the leader and chat_apply both check. */
enum chat_rejection chat_judge_state(const struct chat *chat, const struct command *command);
bool chat_is_decidable(const struct chat *chat, const struct command *command);

/* In chat.c. */
void chat_mark_stale(struct chat *chat, struct chat_room *room);
void chat_make_newest(struct chat *chat, struct chat_room *room);
struct chat_room *chat_add_room(struct chat *chat, struct slice name);
void chat_follow_room_state(struct chat *chat, struct chat_room *room);
