/* The team's items: named things of which it has a list, such as its custom emoji (body.h).
 *
 * The operator's account has the list, and an item's event has its file. That event is erased when
 * the item is removed, so nodes that replay the history never see the item. Only the leader may
 * therefore judge by the list, and chat_apply must not. Pure.
 */
#pragma once
#include "chat/accounts/accounts.h"

enum { EMOJI_MAX = 2000, EMOJI_BYTES_MAX = 256 * 1024 };

/* The name of a custom emoji, without its colons. The rule never changes. */
bool emoji_name_is_valid(struct slice name);

struct items { /* those of one kind, sorted by the bytes of their names */
    const struct item *at;
    size_t count;
};

/* `team` is the operator's account, or NULL. The results are valid as long as it is. */
struct items items_in(const struct account *team, enum event_kind kind);

static inline struct items items_of(const struct accounts *accounts, enum event_kind kind)
{
    return items_in(accounts_operator(accounts), kind);
}

/* These return NULL if there is no such item. */
const struct item *items_find(struct items items, struct slice name);
const struct item *items_find_file(struct items items, const struct digest *digest);

bool items_differ(struct items one, struct items other);
/* Its uploader may remove an item, and so may an administrator. */
bool item_may_remove(const struct item *item, const struct sender_id *sender, bool is_admin);

/* For account_apply. The list of `team` must have space for one more item. */
void items_apply(struct account *team, const struct event *event, struct slice name,
                 struct account_erasures *erasures);
