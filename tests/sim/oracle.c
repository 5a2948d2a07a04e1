/* What the oracle remembers of the events and read markers. */
#include "oracle.h"

#include <assert.h>
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/mem.h"

void oracle_forget(struct oracle *oracle)
{
    mem_free(oracle->people);
    mem_free(oracle->messages);
    mem_free(oracle->choices);
    mem_free(oracle->steps);
    *oracle = (struct oracle){.markers = oracle->markers, .markers_count = oracle->markers_count};
}

void oracle_close(struct oracle *oracle)
{
    oracle_forget(oracle);
    mem_free(oracle->markers);
}

/* Returns an array with space for one more. Its size doubles at each power of two. */
static void *with_space(void *array, size_t count, size_t size)
{
    return (count & (count - 1)) == 0 ? mem_grow(array, (2 * count + 1) * size) : array;
}

static void set_lower(char out[ORACLE_WORD_SIZE], struct slice text)
{
    assert(text.len < ORACLE_WORD_SIZE);
    for (size_t i = 0; i < text.len; i++)
        out[i] = (char)tolower((unsigned char)text.at[i]);
    out[text.len] = '\0';
}

/* ---- read markers ---- */

void oracle_raise(struct oracle *oracle, const struct oracle_marker *marker)
{
    oracle->markers = with_space(oracle->markers, oracle->markers_count, sizeof *marker);
    oracle->markers[oracle->markers_count++] = *marker;
}

uint64_t oracle_position(const struct oracle *oracle, const struct sender_id *person,
                         struct room_key key)
{
    uint64_t highest = 0;
    for (size_t i = 0; i < oracle->markers_count; i++) {
        const struct oracle_marker *marker = &oracle->markers[i];
        if (marker->position > highest && room_key_equal(&marker->key, &key) &&
            sender_id_equal(&marker->person, person))
            highest = marker->position;
    }
    return highest;
}

/* ---- people ---- */

static struct oracle_person *person_of(struct oracle *oracle, const struct sender_id *id)
{
    for (size_t i = 0; i < oracle->people_count; i++)
        if (sender_id_equal(&oracle->people[i].id, id)) return &oracle->people[i];
    oracle->people = with_space(oracle->people, oracle->people_count, sizeof *oracle->people);
    oracle->people[oracle->people_count] = (struct oracle_person){.id = *id};
    return &oracle->people[oracle->people_count++];
}

bool oracle_is_reader(const struct oracle *oracle, const struct oracle_person *person)
{
    return oracle->has_accounts ? person->is_active && person->login[0] != '\0'
                                : person->name[0] != '\0';
}

static void take_role(struct oracle_person *person, const struct event *event)
{
    person->is_admin = slice_starts(event->body, slice_of("admin"));
    person->is_guest = slice_starts(event->body, slice_of("guest"));
    for (size_t room = 0; person->is_guest && room < ORACLE_ROOMS; room++)
        person->in[room].is_manager = false;
}

static void take_account(struct oracle *oracle, const struct event *event)
{
    struct oracle_person *person = person_of(oracle, &event->account);
    switch ((int)event->kind) {
    case EVENT_ACCOUNTS_ENABLED: oracle->has_accounts = true; break;
    case EVENT_ROLE_SET:
    case EVENT_GUEST_ROLE_SET: take_role(person, event); break;
    case EVENT_GUEST_CREATED:
    case EVENT_ACCOUNT_CREATED:
        if (slice_starts(event->body, slice_of("bot "))) break;
        *person = (struct oracle_person){.id = person->id, .has_account = true, .is_active = true};
        take_role(person, event);
        break;
    case EVENT_LOGIN_SET:
        set_lower(person->login, event->body);
        person->login_number = event->number;
        break;
    case EVENT_NAME_SET:
        set_lower(person->name, event->body);
        person->name_number = event->number;
        break;
    case EVENT_ACCOUNT_DEACTIVATED: person->is_active = false; break;
    case EVENT_ACCOUNT_ACTIVATED: person->is_active = person->has_account; break;
    case EVENT_ACCOUNT_ERASED:
        *person = (struct oracle_person){.id = person->id, .is_guest = person->is_guest};
        break;
    default: break;
    }
}

/* ---- rooms ---- */

static size_t room_of(struct oracle *oracle, struct slice key)
{
    for (size_t i = 0; i < oracle->rooms_count; i++)
        if (slice_equal(slice_from(oracle->rooms[i].key), key)) return i;
    assert(oracle->rooms_count < ORACLE_ROOMS);
    struct oracle_room *room = &oracle->rooms[oracle->rooms_count];
    memcpy(room->key, key.at, key.len);
    room->marker = room_key_of(key);
    room->is_private = key.at[0] == '~';
    return oracle->rooms_count++;
}

static void change_member(struct oracle_member *member, const struct event *event)
{
    if (event->kind == EVENT_MEMBER_REMOVED) {
        *member = (struct oracle_member){.left = event->number};
    } else if (event->kind == EVENT_ROOM_MARKED) {
        if (slice_is(slice_skip(event->body, 1), "muted"))
            member->is_muted = event->body.at[0] == '+';
    } else if (member->since == 0) {
        member->since = event->number;
        member->joined_at = event->seq;
        member->is_partner = event->kind == EVENT_ROOM_CREATED && event->body.len > 0;
    }
}

static void take_manager(struct oracle *oracle, size_t room, const struct event *event)
{
    struct sender_id id;
    if (slice_to_bytes(slice_skip(event->body, 1), &id, sizeof id))
        person_of(oracle, &id)->in[room].is_manager = event->body.at[0] == '+';
}

static void take_members(struct oracle *oracle, size_t room, const struct event *event)
{
    struct sender_id id = event->sender_id;
    if (event->kind == EVENT_ROOM_CREATED) oracle->rooms[room].is_direct = event->body.len > 0;
    if (event->kind == EVENT_ROOM_CREATED) oracle->rooms[room].creator = id;
    if (event->kind == EVENT_ROOM_MARKED || event->body.len == 0)
        change_member(&person_of(oracle, &id)->in[room], event);
    for (struct slice rest = event->body;
         slice_to_bytes(slice_first(rest, 2 * sizeof id), &id, sizeof id);
         rest = slice_skip(rest, 2 * sizeof id))
        change_member(&person_of(oracle, &id)->in[room], event);
}

bool oracle_is_in_group(const struct oracle *oracle, const struct oracle_person *person,
                        struct slice key)
{
    for (size_t i = 0; i < oracle->rooms_count; i++)
        if (slice_is(key, oracle->rooms[i].key))
            return oracle->rooms[i].is_group && person->is_active && person->in[i].since != 0;
    return false;
}

static void cut(struct oracle_room *room, const struct event *event)
{
    bool is_expiry = event->kind == EVENT_MESSAGES_EXPIRED;
    room->gone_number = is_expiry ? event->about : event->number;
    if (is_expiry && event->version >= FORMAT_KEPT_REMINDERS) return;
    room->swept_number = room->gone_number;
    room->swept_by = event->number;
}

static void delete_room(struct oracle *oracle, size_t room, const struct event *event)
{
    cut(&oracle->rooms[room], event);
    oracle->rooms[room].is_group = false;
    for (size_t i = 0; i < oracle->people_count; i++)
        oracle->people[i].in[room] = (struct oracle_member){.since = 0};
}

/* ---- messages ---- */

static int by_number(const void *number, const void *message)
{
    uint64_t a = *(const uint64_t *)number, b = ((const struct oracle_message *)message)->number;
    return (a > b) - (a < b);
}

static struct oracle_message *find(const struct oracle *oracle, uint64_t number)
{
    if (oracle->messages_count == 0) return NULL;
    return bsearch(&number, oracle->messages, oracle->messages_count, sizeof *oracle->messages,
                   by_number);
}

const struct oracle_message *oracle_message(const struct oracle *oracle, uint64_t number)
{
    return find(oracle, number);
}

bool oracle_is_there(const struct oracle *oracle, const struct oracle_message *message)
{
    return !message->is_removed && message->number > oracle->rooms[message->room].gone_number;
}

static struct oracle_word *find_word(struct oracle_message *message, const char *text)
{
    for (size_t i = 0; i < message->words_count; i++)
        if (strcmp(message->words[i].text, text) == 0) return &message->words[i];
    return NULL;
}

static void add_word(struct oracle_message *message, struct slice text, struct slice longer)
{
    struct oracle_word word = {.since = 0};
    set_lower(word.text, text);
    set_lower(word.longer, longer);
    struct oracle_word *known = find_word(message, word.text);
    assert(message->words_count < ORACLE_WORDS);
    if (known == NULL)
        message->words[message->words_count++] = word;
    else if (strcmp(known->longer, word.longer) != 0)
        known->longer[0] = '\0';
}

static size_t word_end(struct slice text, size_t at)
{
    while (at < text.len && (isalnum((unsigned char)text.at[at]) || text.at[at] == '-'))
        at++;
    return at;
}

static bool is_in_room(const struct oracle *oracle, const struct oracle_message *message)
{
    return message->is_broadcast || message->thread <= oracle->rooms[message->room].gone_number;
}

static struct oracle_meant *find_meant(struct oracle_message *message, const void *id)
{
    for (size_t i = 0; i < message->meant_count; i++)
        if (sender_id_equal(&message->meant[i].id, id)) return &message->meant[i];
    return NULL;
}

static void add_meant(struct oracle_message *message, const void *id, bool is_named)
{
    struct oracle_meant *meant = find_meant(message, id);
    if (meant == NULL) {
        assert(message->meant_count < ORACLE_WORDS);
        meant = &message->meant[message->meant_count++];
        *meant = (struct oracle_meant){.id = *(const struct sender_id *)id};
    }
    meant->is_named |= is_named;
}

static void read_list(const struct oracle *oracle, struct oracle_message *message,
                      struct slice list)
{
    for (struct mention one; mentions_next(&list, &one);) {
        bool is_named = one.kind == MENTION_PERSON || one.kind == MENTION_GROUP;
        if (!is_named && !is_in_room(oracle, message)) continue;
        if (one.kind == MENTION_ALL) add_word(message, slice_of("all"), slice_of(""));
        for (size_t at = 0; at < one.ids.len; at += mention_id_size(&one)) {
            struct sender_id id = {{0}}; /* the ids of the company's people end with zeros */
            memcpy(&id, one.ids.at + at, mention_id_size(&one));
            add_meant(message, &id, is_named);
        }
    }
}

/* `text` follows an "@". */
static void read_name(const struct oracle *oracle, struct oracle_message *message,
                      struct slice text)
{
    size_t end = word_end(text, 0);
    struct slice one = slice_first(text, end), two = slice_of("");
    if (slice_is(one, "all") || slice_is(one, "here")) {
        if (is_in_room(oracle, message)) add_word(message, slice_of("all"), two);
        return;
    }
    if (oracle->has_accounts && end < text.len && text.at[end] == ' ' &&
        word_end(text, end + 1) > end + 1)
        two = slice_first(text, word_end(text, end + 1));
    add_word(message, one, two);
    if (two.len > 0) add_word(message, two, slice_of(""));
}

/* For a new message, or an edit of it. */
static void take_text(const struct oracle *oracle, struct oracle_message *message,
                      const struct event *event)
{
    struct oracle_message before = *message;
    struct slice text = event->body;
    message->is_removed |= event->is_erased;
    message->words_count = message->meant_count = 0;
    read_list(oracle, message, event->mentions);
    for (size_t i = 0; i < text.len && event->mentions.len == 0; i++)
        if (text.at[i] == '@' && (i == 0 || text.at[i - 1] == ' '))
            read_name(oracle, message, slice_skip(text, i + 1));
    for (size_t i = 0; i < message->words_count; i++) {
        const struct oracle_word *old = find_word(&before, message->words[i].text);
        message->words[i].since = old != NULL ? old->since : event->number;
    }
    const struct oracle_message *quoted = find(oracle, message->quoted);
    for (size_t i = 0; i < message->meant_count; i++) {
        struct oracle_meant *meant = &message->meant[i], *old = find_meant(&before, &meant->id);
        meant->since = old != NULL ? old->since : event->number;
        if (quoted != NULL && sender_id_equal(&quoted->sender, &meant->id))
            meant->since = message->number;
    }
}

static void take_message(struct oracle *oracle, size_t room, const struct event *event)
{
    oracle->messages =
        with_space(oracle->messages, oracle->messages_count, sizeof *oracle->messages);
    struct oracle_message *message = &oracle->messages[oracle->messages_count++];
    *message = (struct oracle_message){.number = event->number,
                                       .seq = event->seq,
                                       .thread = event->thread,
                                       .quoted = event->about,
                                       .at_ms = event->at_ms,
                                       .room = room,
                                       .sender = event->sender_id,
                                       .is_broadcast = event->is_broadcast};
    take_text(oracle, message, event);
    if (!oracle->has_accounts) set_lower(person_of(oracle, &event->sender_id)->name, event->sender);
}

static void take_choice(struct oracle *oracle, const struct event *event)
{
    oracle->choices = with_space(oracle->choices, oracle->choices_count, sizeof *oracle->choices);
    oracle->choices[oracle->choices_count++] = (struct oracle_choice){
        event->sender_id, event->number, event->about, slice_is(event->body, "yes")};
}

void oracle_take(struct oracle *oracle, const struct event *event)
{
    assert(event->number == oracle->number + 1);
    oracle->number = event->number;
    if (is_later_kind(event->kind) || event->kind == EVENT_TIME_SET_BACK) {
        oracle->steps = with_space(oracle->steps, oracle->steps_count, sizeof *oracle->steps);
        oracle->steps[oracle->steps_count++] = oracle_step_of(event);
    }
    if (event->room.len == 0) {
        take_account(oracle, event);
        return;
    }
    size_t room = room_of(oracle, event->room);
    if (oracle->broken_rule == NULL) {
        oracle->broken_rule = oracle_broken_rule(oracle, event, room);
        oracle->broken_by = event->number;
    }
    struct oracle_message *about = find(oracle, event->about);
    if (about != NULL && event->kind == EVENT_MESSAGE_EDITED) take_text(oracle, about, event);
    if (about != NULL && event->kind == EVENT_MESSAGE_REMOVED) {
        about->is_removed = true;
        about->removed_by = event->number;
    }
    switch ((int)event->kind) {
    case EVENT_MESSAGE_SENT: take_message(oracle, room, event); break;
    case EVENT_THREAD_FOLLOWED: take_choice(oracle, event); break;
    case EVENT_MESSAGES_EXPIRED: cut(&oracle->rooms[room], event); break;
    case EVENT_ROOM_GROUP_SET: oracle->rooms[room].is_group = slice_is(event->body, "yes"); break;
    case EVENT_MANAGER_SET: take_manager(oracle, room, event); break;
    case EVENT_ROOM_DELETED: delete_room(oracle, room, event); break;
    case EVENT_ROOM_CREATED:
    case EVENT_MEMBERS_ADDED:
    case EVENT_MEMBER_REMOVED:
    case EVENT_ROOM_MARKED: take_members(oracle, room, event); break;
    default: break;
    }
}
