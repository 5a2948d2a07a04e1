#include "chat/markup/people.h"

#include <assert.h>

#include "base/ascii.h"
#include "base/text.h"
#include "chat/markup/groups.h"
#include "chat/messages/fallback_names.h"
#include "chat/rooms/room_rules.h"

enum {
    ID = sizeof(struct sender_id),
    WORD_JOINER = 0x2060, /* escapes the "@" before it (slack/text.h) */
    NAMED_MAX = MENTIONED_MAX * (MENTION_HEAD + ID) + GROUPED_MAX * ID /* bytes without @here */
};
static_assert(NAMED_MAX + 5000 * MENTION_SHORT_ID <= MENTION_LIST_MAX,
              "in any text, @here reaches the 5,000 people that docs/limits.md recommends");

static const struct names logins = {.has_logins = true};

/* ---- names that only seem to mean a person ---- */

enum { DOUBTS_MAX = 16 }; /* of a stored text; each costs a pass over all accounts */

struct doubts { /* about the names in one text */
    const struct accounts *accounts;
    const struct account *writer;
    uint64_t number;   /* of the text's event; UINT64_MAX for a new text */
    size_t count, max; /* names that were compared with everybody else's */
};

/* `text` begins with the mention's name. Is that only a piece of a word, or does the text go on
 * like another person's name? A login is never in doubt, because completion inserts it. */
static bool is_mistaken(struct doubts *doubts, const struct mention *mention, struct slice text)
{
    if (mention->kind != MENTION_PERSON) return false;
    const struct account *person = accounts_find(doubts->accounts, (const void *)mention->ids.at);
    struct slice name = slice_first(text, mention->len);
    if (person == NULL || ascii_is(name, person->login) || ascii_is(name, person->former_login))
        return false;
    if (names_is_fragment(text, mention->len)) return true;
    if (names_is_title(slice_skip(text, mention->len)) || doubts->count++ >= doubts->max)
        return false;
    struct name_end ends[NAME_CODE_POINTS_MAX];
    size_t count = names_ends(ends, text);
    for (size_t i = 1; i < count; i++)
        if (ends[i].len > mention->len && ends[i].is_after_letter)
            return accounts_has_other_named(doubts->accounts, doubts->writer, ends, i + 1, person,
                                            doubts->number);
    return false;
}

/* ---- making a list ---- */

struct listing {
    struct buf *list;
    struct slice text;
    const struct accounts *accounts;
    const struct account *writer;
    size_t looked_up;
    /* ---- for a new text ---- */
    struct room_id room;
    const struct room_card *card; /* of that room; may be NULL */
    struct wording edited;        /* the text that it replaces; else empty */
    struct doubts doubts;
    bool has_here;
    bool has_guests;    /* a guest was found in the room */
    size_t guest_place; /* where that search has ended, so that a text needs only one */
    struct mention_context context;
    size_t groups, grouped; /* how many groups it has mentioned, and how many ids they have */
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

/* The longest of these names that has reached somebody in the edited text. Else its length is 0. */
static struct mention find_kept(const struct wording *edited, const struct name_end *ends,
                                size_t count)
{
    struct mention kept = {.len = 0}, one;
    for (struct slice rest = edited->mentions; count > 0 && mentions_next(&rest, &one);) {
        if (one.kind == MENTION_NOBODY) continue;
        uint64_t hash = name_hash(slice_first(slice_skip(edited->text, one.at), one.len));
        for (size_t i = 0; i < count; i++) {
            if (ends[i].hash != hash || ends[i].len <= kept.len) continue;
            kept = one;
            kept.len = ends[i].len;
        }
    }
    return kept;
}

static bool may_mention_all(const struct listing *listing, const struct room_card *room)
{
    const struct mention_context *context = &listing->context;
    return room_lets_mention_all(listing->accounts, room, &context->writer, context->restrictions);
}

/* The group of the text's own room, or of a default room, reaches as many people as @all. */
static bool may_mention_group(const struct listing *listing, const struct room_card *group)
{
    if (group != listing->card && !group->state.is_default) return true;
    if (listing->card != NULL && card_is_direct(listing->card)) return true;
    return may_mention_all(listing, listing->card) && may_mention_all(listing, group);
}

/* `room` is NULL if the name was a group only in the edited text. */
static size_t add_group(struct listing *listing, struct slice text, size_t len,
                        const struct room_card *room)
{
    LOCAL_BUF(ids, ACCOUNTS_MAX * ID);
    struct mention mention = {.len = len, .kind = MENTION_GROUP};
    struct name_end name = {.hash = name_hash(slice_first(text, len)), .len = len};
    struct wording earlier = {.text = listing->text, .mentions = buf_slice(listing->list)};
    struct mention kept = find_kept(&listing->edited, &name, 1);
    if (find_kept(&earlier, &name, 1).kind == MENTION_GROUP || listing->groups++ >= GROUPS_MAX)
        return add(listing, text, mention);
    if (kept.kind == MENTION_GROUP)
        buf_add(&ids, kept.ids);
    else if (room != NULL && may_mention_group(listing, room))
        group_add_members(&ids, listing->accounts, room);
    listing->grouped += ids.len / ID;
    if (listing->grouped <= GROUPED_MAX) mention.ids = buf_slice(&ids);
    if (ids.len == 0) mention.kind = MENTION_NOBODY;
    return add(listing, text, mention);
}

/* A mention shows the whole name and the login, whatever was typed. The guests of a room must not
 * learn those of a guest from elsewhere. */
static bool would_reveal_guest(struct listing *listing, const struct account *person)
{
    if (listing->card == NULL || !account_is_guest(person)) return false;
    if (account_membership(person, &listing->room) != NULL) return false;
    while (!listing->has_guests) {
        const struct account *member =
            accounts_next(listing->accounts, NULL, &listing->room, &listing->guest_place);
        if (member == NULL) return false;
        listing->has_guests = account_is_guest(member);
    }
    return true;
}

/* Can a name begin this text after an "@"? Not in "5 @ 3 euros", nor after an escaped sign. */
static bool may_be_name(struct slice text)
{
    uint32_t point = text_next(&text);
    return text_kind(point) != TEXT_BLANK && point != WORD_JOINER;
}

static size_t add_new(void *owner, struct slice text)
{
    struct listing *listing = owner;
    if (!may_be_name(text)) return 0;
    struct slice word = slice_first(text, names_person(&logins, text));
    struct name_end ends[NAME_CODE_POINTS_MAX];
    const struct account *person = NULL;
    size_t count = listing->looked_up++ < MENTIONED_MAX ? names_ends(ends, text) : 0, len = 0;
    if (count > 0)
        len = accounts_find_called(listing->accounts, listing->writer, ends, count, &listing->room,
                                   &person);
    if (would_reveal_guest(listing, person)) person = NULL;
    struct mention mention = mention_of(person, len > 0 ? len : word.len);
    if (len <= word.len && name_is_everybody(word)) {
        bool is_here = name_is_here(word);
        mention = (struct mention){.len = word.len, .kind = is_here ? MENTION_HERE : MENTION_ALL};
        if (!may_mention_all(listing, listing->card)) mention.kind = MENTION_NOBODY;
    }
    struct mention kept = find_kept(&listing->edited, ends, count);
    if (kept.len > 0 && kept.len >= len) mention = kept;
    if (is_mistaken(&listing->doubts, &mention, text))
        mention = mention_of(NULL, word.len > mention.len ? word.len : mention.len);
    /* A person's name wins, even if several people have it. */
    struct group group =
        group_find(listing->looked_up <= MENTIONED_MAX ? listing->context.catalog : NULL,
                   listing->writer, text);
    if (group.len > len && group.len > kept.len)
        return add_group(listing, text, group.len, group.room);
    if (mention.kind == MENTION_GROUP) return add_group(listing, text, mention.len, NULL);
    if (mention.kind == MENTION_HERE && listing->has_here) mention.ids.len = 0;
    listing->has_here |= mention.kind == MENTION_HERE;
    return add(listing, text, mention);
}

/* Was `word`, the person's login or former login, their login at the event `number`? */
static bool had_login(const struct account *person, struct slice word, uint64_t number)
{
    if (name_hash(word) == name_hash(slice_from(person->login)))
        return number > person->login_number;
    return number > person->former_login_since;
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
    const struct account *named =
        two.len > 0 && listing->full_names++ < FULL_NAMES_MAX
            ? accounts_find_named(listing->accounts, listing->writer, name_hash(two))
            : NULL;
    if (named != NULL && listing->number > named->name_number)
        return add(listing, text, mention_of(named, two.len));
    const struct account *person =
        accounts_find_by_login(listing->accounts, listing->writer, name_hash(word));
    bool is_meant = account_is_person(person) && had_login(person, word, listing->number) &&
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

static size_t count_name(void *owner, struct slice text)
{
    struct listing *listing = owner;
    listing->looked_up += may_be_name(text);
    return names_person(NULL, text);
}

bool mentions_exceed_open(struct slice text)
{
    struct listing listing = {.text = text};
    make_list(&listing, count_name);
    return listing.looked_up > OPEN_MENTIONED_MAX;
}

enum chat_rejection mentions_find(struct buf *list, const struct command *command,
                                  const struct accounts *accounts,
                                  const struct mention_context *context, struct wording edited)
{
    struct listing listing = {
        .list = list,
        .text = command->text,
        .accounts = accounts,
        .edited = edited,
        .doubts = {.accounts = accounts, .number = UINT64_MAX, .max = MENTIONED_MAX}};
    listing.room = room_id_of(command->room);
    if (context != NULL) listing.context = *context;
    listing.writer = listing.doubts.writer = accounts_find(accounts, &command->sender_id);
    listing.card = catalog_find_id(listing.context.catalog, &listing.room);
    make_list(&listing, add_new);
    if (listing.looked_up > MENTIONED_MAX) return CHAT_NAMES_FULL;
    if (listing.groups > GROUPS_MAX || listing.grouped > GROUPED_MAX) return CHAT_MENTIONS_FULL;
    return list->overflowed ? CHAT_HERE_FULL : CHAT_ACCEPTED;
}

/* ---- the people of @here ---- */

bool mentions_lack_active(struct slice list)
{
    for (struct mention one; mentions_next(&list, &one);)
        if (one.kind == MENTION_HERE) return one.ids.len == 0;
    return false;
}

static void find_active(struct buf *ids, const struct command *command,
                        const struct accounts *accounts, struct slice active)
{
    struct room_id room = room_id_of(command->room);
    for (; active.len > 0; active = slice_skip(active, ID)) {
        const struct sender_id *id = (const void *)active.at;
        const struct membership *membership =
            account_membership(accounts_find(accounts, id), &room);
        if (membership != NULL && (membership->flags & MEMBERSHIP_MUTED) == 0 &&
            !sender_id_equal(id, &command->sender_id))
            buf_append(ids, id, MENTION_SHORT_ID);
    }
}

bool mentions_add_active(struct buf *list, const struct command *command,
                         const struct accounts *accounts, struct slice active)
{
    LOCAL_BUF(ids, MENTION_LIST_MAX);
    find_active(&ids, command, accounts, active);
    struct slice people = buf_slice(&ids), rest = command->mentions;
    for (struct mention one; mentions_next(&rest, &one); mentions_add(list, &one)) {
        if (one.kind != MENTION_HERE) continue;
        one.kind = ids.len > 0 ? MENTION_HERE : MENTION_NOBODY;
        one.has_short_ids = ids.len > 0;
        one.ids = people;
        people.len = 0;
    }
    return !ids.overflowed && !list->overflowed;
}

void mentions_resolve(struct buf *list, const struct command *command,
                      const struct accounts *accounts, struct slice active)
{
    LOCAL_BUF(found, MENTION_LIST_MAX);
    struct command by_anybody = {.room = command->room, .text = command->text};
    (void)mentions_find(&found, &by_anybody, accounts, NULL, (struct wording){.number = 0});
    struct command listed = *command;
    listed.mentions = buf_slice(&found);
    (void)mentions_add_active(list, &listed, accounts, active);
}

/* ---- showing a list ---- */

struct showing {
    const struct wording *wording;
    const struct accounts *accounts;
    struct slice to_measure, to_show; /* the rest of the list; a line is measured first */
    part_taker *take;
    void *owner;
    struct doubts doubts;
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
    /* Lists of data format 4 can have such mistakes. Their text is shown as typed. */
    if (is_mistaken(&showing->doubts, &mention, slice_skip(showing->wording->text, mention.at)))
        mention.kind = MENTION_NOBODY;
    if (mention.kind == MENTION_PERSON)
        part.person = accounts_find(showing->accounts, (const void *)mention.ids.at);
    part.is_group = mention.kind == MENTION_GROUP;
    if (part.person != NULL) {
        buf_add_char(&name, '@');
        buf_add(&name, shown_name(account_name(part.person), showing->wording->language));
        part.text = buf_slice(&name);
    } else if (mention.kind < MENTION_ALL ||
               (showing->wording->has_no_audience && !part.is_group)) {
        part.kind = PART_TEXT;
        part.is_unreached = true;
    }
    part.is_here = mention.kind == MENTION_HERE;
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
    listing.writer = accounts_find(accounts, &wording->writer);
    if (wording->mentions.len == 0) make_list(&listing, add_old);
    struct slice list = wording->mentions.len > 0 ? wording->mentions : buf_slice(&old);
    struct doubts doubts = {accounts, listing.writer, wording->number, .max = DOUBTS_MAX};
    struct showing showing = {wording, accounts, list, list, take, owner, doubts};
    struct names listed = names == NULL ? logins : *names;
    listed.measure = measure;
    listed.owner = &showing;
    parts_read(wording->text, &listed, show, &showing);
}
