#include "chat/markup/people.h"

#include <assert.h>
#include <strings.h>

enum {
    ID = sizeof(struct sender_id),
    /* A name takes two code points or more with its sign. */
    NAMED_MAX = CHAT_TEXT_CODE_POINTS_MAX / 2 * MENTION_HEAD + MENTIONED_MAX * ID
};
static_assert(MENTION_LIST_MAX - NAMED_MAX >= PRESENCE_ENTRIES_MAX * ID,
              "@here reaches all people of a full node, in any text");

static const struct names logins = {.has_logins = true};

/* ---- making a list ---- */

struct listing {
    struct buf *list;
    struct slice text;
    const struct accounts *accounts;
    size_t looked_up;
    /* ---- for a new text ---- */
    const struct sender_id *sender;
    struct room_id room;
    struct slice active;
    enum mention_kind here; /* what @here is, once has_here is set */
    bool has_here;
    /* ---- for an old text ---- */
    uint64_t number;
    size_t full_names;
};

/* `person` may be NULL. */
static struct mention mention_of(const struct account *person, size_t len)
{
    if (person == NULL) return (struct mention){.len = len};
    return (struct mention){.len = len, .kind = MENTION_PERSON, .ids = slice_make(&person->id, ID)};
}

static size_t add(const struct listing *listing, struct slice name, struct mention mention)
{
    mention.at = (size_t)(name.at - listing->text.at);
    if (mention.len > 0) mentions_add(listing->list, &mention);
    return mention.len;
}

static void find_active(struct buf *ids, const struct listing *listing)
{
    for (struct slice rest = listing->active; rest.len > 0; rest = slice_skip(rest, ID)) {
        const struct sender_id *id = (const void *)rest.at;
        const struct membership *membership =
            account_membership(accounts_find(listing->accounts, id), &listing->room);
        if (membership != NULL && (membership->flags & MEMBERSHIP_MUTED) == 0 &&
            !sender_id_equal(id, listing->sender))
            buf_append(ids, id, ID);
    }
}

static size_t add_here(struct listing *listing, struct slice name)
{
    LOCAL_BUF(ids, MENTION_LIST_MAX - NAMED_MAX);
    if (!listing->has_here) {
        find_active(&ids, listing);
        listing->here = ids.len > 0 ? MENTION_HERE : MENTION_NOBODY;
        if (ids.overflowed) listing->here = MENTION_ALL;
        listing->has_here = true;
    }
    struct mention mention = {.len = name.len, .kind = listing->here};
    if (mention.kind == MENTION_HERE) mention.ids = buf_slice(&ids);
    return add(listing, name, mention);
}

static size_t add_new(void *owner, struct slice text)
{
    struct listing *listing = owner;
    struct slice word = slice_first(text, names_person(&logins, text));
    struct name_end ends[NAME_CODE_POINTS_MAX];
    const struct account *person = NULL;
    size_t len = 0;
    if (listing->looked_up++ < MENTIONED_MAX)
        len = accounts_find_called(listing->accounts, ends, names_ends(ends, text), &listing->room,
                                   &person);
    if (len > word.len || !name_is_everybody(word))
        return add(listing, text, mention_of(person, len > 0 ? len : word.len));
    if (strncasecmp(word.at, "here", word.len) == 0) return add_here(listing, word);
    return add(listing, text, (struct mention){.len = word.len, .kind = MENTION_ALL});
}

/* A name means the account that has it today, if the account had it before the text. */
static size_t add_old(void *owner, struct slice text)
{
    struct listing *listing = owner;
    struct slice word = slice_first(text, names_person(&logins, text));
    struct slice two = slice_first(text, names_two_words(text));
    if (name_is_everybody(word))
        return add(listing, text, (struct mention){.len = word.len, .kind = MENTION_ALL});
    if (word.len == 0 || listing->looked_up++ >= MENTIONED_MAX) return 0;
    const struct account *named = two.len > 0 && listing->full_names++ < FULL_NAMES_MAX
                                      ? accounts_find_named(listing->accounts, name_hash(two))
                                      : NULL;
    if (named != NULL && listing->number > named->name_number)
        return add(listing, text, mention_of(named, two.len));
    const struct account *person = accounts_find_by_login(listing->accounts, name_hash(word));
    bool is_meant = person != NULL && listing->number > person->login_number &&
                    (named == NULL || named == person);
    return add(listing, text, mention_of(is_meant ? person : NULL, word.len));
}

static void ignore_part(void *owner, const struct part *part)
{
    (void)owner;
    (void)part;
}

static void make_list(struct listing *listing, size_t (*add_name)(void *owner, struct slice text))
{
    parts_read(listing->text, &(struct names){.measure = add_name, .owner = listing}, ignore_part,
               NULL);
}

bool command_may_mention(const struct command *command)
{
    return (command->kind == EVENT_MESSAGE_SENT || command->kind == EVENT_MESSAGE_EDITED) &&
           names_has_sign(command->text);
}

void mentions_resolve(struct buf *list, const struct command *command,
                      const struct accounts *accounts, struct slice active)
{
    struct listing listing = {.list = list,
                              .text = command->text,
                              .accounts = accounts,
                              .sender = &command->sender_id,
                              .active = active};
    room_id_of(&listing.room, command->room);
    make_list(&listing, add_new);
    assert(!list->overflowed);
}

/* ---- showing a list ---- */

struct showing {
    const struct wording *wording;
    const struct accounts *accounts;
    struct slice to_measure, to_show; /* the rest of the list; a line is measured first */
    part_taker *take;
    void *owner;
};

/* Finds the mention at the start of `text`, and drops earlier ones. Its length is 0 if there is
 * none, or if the text is cut within it. */
static struct mention find(const struct showing *showing, struct slice *list, struct slice text)
{
    size_t at = (size_t)(text.at - showing->wording->text.at);
    struct mention one;
    for (struct slice rest = *list; mentions_next(&rest, &one) && one.at <= at; *list = rest)
        if (one.at == at && one.len <= text.len) return one;
    return (struct mention){.len = 0};
}

static size_t measure(void *owner, struct slice text)
{
    struct showing *showing = owner;
    return find(showing, &showing->to_measure, text).len;
}

static void show_mention(struct showing *showing, struct part part)
{
    struct mention mention = find(showing, &showing->to_show, part_name(&part));
    LOCAL_BUF(name, 1 + NAME_MAX_BYTES);
    if (mention.kind == MENTION_PERSON)
        part.person = accounts_find(showing->accounts, (const void *)mention.ids.at);
    if (part.person != NULL) {
        buf_add_char(&name, '@');
        buf_add(&name, account_name(part.person));
        part.text = buf_slice(&name);
    } else if (mention.kind < MENTION_ALL || showing->wording->has_no_audience) {
        part.kind = PART_TEXT;
        part.is_unreached = true;
    }
    showing->take(showing->owner, &part);
}

static void show(void *owner, const struct part *part)
{
    struct showing *showing = owner;
    if (part->kind == PART_PERSON)
        show_mention(showing, *part);
    else
        showing->take(showing->owner, part);
}

void wording_read(const struct wording *wording, const struct accounts *accounts,
                  const struct names *names, part_taker *take, void *owner)
{
    if (!accounts_enabled(accounts) || !names_has_sign(wording->text)) {
        parts_read(wording->text, names, take, owner);
        return;
    }
    LOCAL_BUF(old, MENTION_LIST_MAX);
    struct listing listing = {
        .list = &old, .text = wording->text, .accounts = accounts, .number = wording->number};
    if (wording->mentions.len == 0) make_list(&listing, add_old);
    struct slice list = wording->mentions.len > 0 ? wording->mentions : buf_slice(&old);
    struct showing showing = {wording, accounts, list, list, take, owner};
    struct names listed = names == NULL ? logins : *names;
    listed.measure = measure;
    listed.owner = &showing;
    parts_read(wording->text, &listed, show, &showing);
}
