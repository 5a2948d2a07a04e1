#include "node/domain/refused_bots.h"

#include "base/text.h"
#include "base/words.h"
#include "chat/markup/groups.h"
#include "chat/rooms/all_rooms.h"
#include "chat/rooms/room_rules.h"

enum { BOT_NAMES_MAX = 300 }; /* bytes in a line; the page of bots marks them all */

void refused_bots_add(struct refused_bots *bots, const struct bot_refused_msg *msg, uint64_t now_ms)
{
    struct refused_bot *chosen = bots->all;
    for (struct refused_bot *one = bots->all; one < bots->all + REFUSED_BOTS_MAX; one++) {
        bool is_same =
            sender_id_equal(&one->last.bot, &msg->bot) && one->last.is_group == msg->is_group;
        if (is_same || one->until_ms < chosen->until_ms) chosen = one;
        if (is_same) break;
    }
    *chosen = (struct refused_bot){.last = *msg, .until_ms = now_ms + REFUSED_KEPT_MS};
}

/* Heartbeats carry these sentences, and no separate values. So if you reword one, or the advice
 * after it, the lines from nodes of other releases stay English. */
static const char cause_without_room[] =
    N_("The bot %s was refused, because the name that it uses may mean a private room. Give its "
       "tool the address in the right room's settings.");
static const char cause_with_room[] =
    N_("The bot %1$s was refused, because #%2$s may mean a private room. Give its tool the "
       "address in the right room's settings.");
static const char cause_missing[] =
    N_("The bot %s was refused, because its room does not exist, or the bot is not in it. Create "
       "the room, add the bot, or correct the address in its tool.");
static const char cause_closed[] =
    N_("The bot %s was refused, because its room is archived, in the bin, for announcements or "
       "otherwise closed to it. Bring the room back, add the bot, or correct the address in its "
       "tool.");
static const char cause_group[] =
    N_("The bot %1$s mentioned the unknown group %2$s, which reaches nobody. Turn on the group "
       "mention of a room, and write that room's name in the bot's tool.");
static const char cause_maker[] =
    N_("These bots can no longer read: %s. The person who made their tokens was deactivated or "
       "stopped being an administrator. Remove each bot, and add it again.");

static void add_cause(struct buf *out, const char *cause, struct slice bot, struct slice room,
                      uint8_t language)
{
    words_text(out, tr(language, cause), WORD_TEXT(bot), WORD_TEXT(room));
}

static void add_lost_readers(struct buf *out, const struct accounts *accounts)
{
    const struct account *bot;
    LOCAL_BUF(names, BOT_NAMES_MAX + BOT_NAME_MAX + 2);
    for (size_t place = 0; (bot = accounts_next(accounts, NULL, NULL, &place)) != NULL;)
        if (account_has_lost_reading(bot) && names.len < BOT_NAMES_MAX)
            buf_printf(&names, "%s%s", names.len > 0 ? ", " : "", bot->login);
    if (names.len == 0) return;
    add_cause(out, cause_maker, buf_slice(&names), slice_of(""), LANGUAGE_ENGLISH);
    buf_add_char(out, '\n');
}

/* Returns false if the group exists by now. */
static bool add_group_line(struct buf *out, const struct account *bot, struct slice name,
                           const struct catalog *catalog)
{
    if (group_find(catalog, bot, name).len == name.len) return false;
    add_cause(out, cause_group, slice_from(bot->login), name, LANGUAGE_ENGLISH);
    buf_add_char(out, '\n');
    return true;
}

/* Returns false if the room would take the bot's message by now. */
static bool add_closed_line(struct buf *out, const struct account *bot, struct slice key,
                            const struct chat *chat)
{
    struct command message = {.kind = EVENT_MESSAGE_SENT,
                              .room = key,
                              .sender_id = bot->id,
                              .format = DATA_FORMAT_NEWEST};
    enum chat_rejection rejection = room_judge(chat, &message);
    if (rejection == CHAT_ACCEPTED) return false;
    add_cause(out, rejection == CHAT_NO_ROOM ? cause_missing : cause_closed, slice_from(bot->login),
              slice_of(""), LANGUAGE_ENGLISH);
    buf_add_char(out, '\n');
    return true;
}

/* Returns false if the refusal has ended. The name may be a private room's title, so the line has
 * it only if a public room has it, too. */
static bool add_line(struct buf *out, const struct bot_refused_msg *refusal,
                     struct bot_rooms *rooms, const struct chat *chat)
{
    const struct account *bot = accounts_find(chat->accounts, &refusal->bot);
    struct bot_query query = {.bot = refusal->bot, .name = slice_from(refusal->name)};
    query.is_public = slice_take(&query.name, CHANNEL_PUBLIC);
    if (bot == NULL || bot->credentials_count == 0) return false;
    if (refusal->is_group)
        return add_group_line(out, bot, slice_from(refusal->name), chat->catalog);
    if (refusal->is_closed) return add_closed_line(out, bot, slice_from(refusal->name), chat);
    LOCAL_BUF(key, ROOM_MAX);
    bool is_seen = room_key_add(&key, query.name) &&
                   catalog_find_for(chat->catalog, bot, buf_slice(&key)) != NULL;
    query.is_public_hidden = !is_seen;
    enum bot_choice choice = bot_rooms_choose(rooms, &query);
    if (is_seen && (choice == BOT_CHOICE_PUBLIC || room_is_private(query.name))) return false;
    if (choice == BOT_CHOICE_PUBLIC || room_is_private(query.name)) {
        add_cause(out, cause_missing, slice_from(bot->login), slice_of(""), LANGUAGE_ENGLISH);
        buf_add_char(out, '\n');
        return true;
    }
    bool is_private = choice == BOT_CHOICE_PRIVATE && !refusal->needs_public;
    if (is_private && account_membership(bot, &query.room) != NULL) return false;

    LOCAL_BUF(name, ROOM_MAX);
    const struct room_card *card =
        room_name_add(&name, query.name) ? catalog_find(chat->catalog, buf_slice(&name)) : NULL;
    add_cause(out, card == NULL ? cause_without_room : cause_with_room, slice_from(bot->login),
              buf_slice(&name), LANGUAGE_ENGLISH);
    if (is_private)
        buf_printf(out, " %s", N_("A member must add the bot again."));
    else if (query.can_be_cleared && card != NULL && slice_equal(card->name, buf_slice(&name)))
        buf_printf(out, " %s",
                   N_("Or, if it means the public room, an administrator adds the bot to that."));
    buf_add_char(out, '\n');
    return true;
}

void refused_bots_describe(char out[WARNINGS_SIZE], struct refused_bots *bots,
                           struct bot_rooms *rooms, const struct chat *chat, uint64_t now_ms)
{
    LOCAL_BUF(lines, (size_t)REFUSED_BOTS_MAX * WARNINGS_SIZE);
    add_lost_readers(&lines, chat->accounts);
    for (struct refused_bot *one = bots->all; one < bots->all + REFUSED_BOTS_MAX; one++)
        if (one->until_ms <= now_ms || !add_line(&lines, &one->last, rooms, chat))
            *one = (struct refused_bot){.until_ms = 0};
    text_copy(out, WARNINGS_SIZE, buf_slice(&lines));
}

/* Returns false, and appends nothing, unless the line begins with this cause. */
static bool translate_as(struct buf *out, struct slice line, const char *cause, uint8_t language)
{
    char advice[WARNINGS_SIZE];
    struct slice values[] = {slice_of(""), slice_of("")}; /* the bot and the room */
    struct slice pattern = slice_from(cause), words = slice_cut(&pattern, '%');
    if (!slice_starts(line, words)) return false;
    line = slice_skip(line, words.len);
    for (size_t i = 0; i < sizeof values / sizeof *values && pattern.len > 0; i++) {
        slice_cut(&pattern, 's'); /* the rest of the placeholder */
        words = slice_cut(&pattern, '%');
        values[i] = slice_first(line, slice_search(line, words));
        if (values[i].len == line.len) return false;
        line = slice_skip(line, values[i].len + words.len);
    }
    add_cause(out, cause, values[0], values[1], language);
    text_copy(advice, sizeof advice, slice_trim(line));
    if (advice[0] != '\0') buf_printf(out, " %s", tr(language, advice));
    return true;
}

void refused_bots_translate(struct buf *out, struct slice line, uint8_t language)
{
    static const char *const causes[] = {cause_with_room, cause_without_room, cause_missing,
                                         cause_closed,    cause_group,        cause_maker};
    for (size_t i = 0; i < sizeof causes / sizeof *causes; i++)
        if (translate_as(out, line, causes[i], language)) return;
    buf_add(out, line);
}
