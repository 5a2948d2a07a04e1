#include "account_fixture.h"

#include <inttypes.h>
#include <stdio.h>

#include "chat/permissions.h"
#include "chat/schedules/schedules.h"
#include "declared.h"

#define CLUSTER "0102030405060708"

bool team_has_file;
uint32_t team_format = 3;
int64_t team_ms;
uint64_t team_about, team_about_seq;

struct sender_id id_of_person(unsigned person)
{
    if (person == OPERATOR) return principal_named(PRINCIPAL_OPERATOR, slice_of(OPERATOR_NAME)).id;
    return (struct sender_id){
        {(uint8_t)(person * 97), [14] = (uint8_t)(person >> 8), (uint8_t)person}};
}

const struct account *account_of_person(const struct chat *chat, unsigned person)
{
    struct sender_id id = id_of_person(person);
    return accounts_find(chat->accounts, &id);
}

/* Only the leader compares what may be erased: names, addresses, items and so on. */
static bool is_only_for_the_leader(enum event_kind kind, enum chat_rejection rejection)
{
    if (is_schedule_kind(kind)) return rejection != CHAT_FORBIDDEN && rejection != CHAT_DEACTIVATED;
    const struct item_rules *item = event_kinds[kind].body->item;
    if (item != NULL)
        return rejection == item->taken || rejection == item->full || rejection == item->missing ||
               rejection == item->not_yours;
    return rejection == CHAT_LOGIN_TAKEN || rejection == CHAT_NAME_IMITATES ||
           rejection == CHAT_NAME_INVALID || rejection == CHAT_ADDRESS_TAKEN ||
           (kind == EVENT_EMAIL_SET && rejection == CHAT_PROOF_REPLACED) ||
           (kind == EVENT_PUSH_ENDED && rejection == CHAT_NO_CREDENTIAL) ||
           (kind == EVENT_CREDENTIAL_ENDED && rejection == CHAT_NO_CREDENTIAL &&
            team_format >= FORMAT_NAMED_TOKENS) ||
           (kind == EVENT_IDENTITY_LINKED && rejection == CHAT_ACCOUNT_EXISTS);
}

static struct slice some_picture(void)
{
    static char record[FILE_RECORD_MAX];
    struct buf list = {.at = record, .size = sizeof record, .max = sizeof record};
    struct file_info file = declared_picture(team_ms + DAY_IN_MS, 0);
    file_list_add(&list, &file);
    return buf_slice(&list);
}

static enum chat_rejection send_command(struct fixture *fixture, const char *room, unsigned by,
                                        enum event_kind kind, unsigned subject, const char *body)
{
    struct event event;
    struct command command = {.kind = kind,
                              .room = slice_from(room),
                              .sender = slice_from(by == OPERATOR ? OPERATOR_NAME : ""),
                              .sender_id = id_of_person(by),
                              .text = slice_from(body),
                              .id = id_of(fixture->count + 1),
                              .unseen_up_to = fixture->count,
                              .at_ms = team_ms,
                              .salt = {.is_set = true, .bytes = {5}},
                              .format = team_format};
    /* A bot's real name would need the id that follows from it. */
    if (account_is_bot(accounts_find(fixture->chat.accounts, &command.sender_id)))
        command.sender = slice_of("a bot");
    if (is_account_kind(kind)) command.account = id_of_person(subject);
    command.about = team_about;
    command.about_seq = kind == EVENT_MESSAGES_EXPIRED ? 0 : team_about_seq;
    team_about = team_about_seq = 0;
    if (kind == EVENT_PICTURE_SET || team_has_file) command.files = some_picture();
    team_has_file = false;
    enum chat_rejection rejection = chat_judge(&fixture->chat, &command);
    if (rejection == CHAT_ACCEPTED)
        apply(fixture, &command, fixture->count / 2 + 1);
    else if (!is_only_for_the_leader(kind, rejection))
        assert_int_not_equal(chat_apply(&fixture->chat, &command, 0, &event), CHAT_APPLIED);
    return rejection;
}

enum chat_rejection act(struct fixture *fixture, unsigned by, enum event_kind kind,
                        unsigned subject, const char *body)
{
    return send_command(fixture, is_roomless_kind(kind) ? "" : "tea", by, kind, subject, body);
}

enum chat_rejection act_in(struct fixture *fixture, const char *room, unsigned by,
                           enum event_kind kind, const char *body)
{
    return send_command(fixture, room, by, kind, by, body);
}

uint64_t must_act_in(struct fixture *fixture, const char *room, unsigned by, enum event_kind kind,
                     const char *body)
{
    assert_string_equal(chat_rejection_code(act_in(fixture, room, by, kind, body)), "accepted");
    return fixture->count;
}

uint64_t must_act(struct fixture *fixture, unsigned by, enum event_kind kind, unsigned subject,
                  const char *body)
{
    assert_string_equal(chat_rejection_code(act(fixture, by, kind, subject, body)), "accepted");
    return fixture->count;
}

/* ---- bodies ---- */

const char *body_of(const char *format, ...)
{
    static char body[2 * ACCOUNT_BODY_MAX];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(body, sizeof body, format, arguments);
    va_end(arguments);
    return body;
}

static const char *hex_of(const uint8_t *bytes, size_t size)
{
    static char hex[2 * SHA256_SIZE + 1];
    for (size_t i = 0; i < size; i++)
        snprintf(hex + 2 * i, 3, "%02x", bytes[i]);
    return hex;
}

static struct id_list list_of(unsigned people)
{
    struct id_list list = {.count = 0};
    for (unsigned person = 0; person < 32; person++) {
        struct sender_id id = id_of_person(person);
        if ((people >> person & 1) != 0) id_list_put(&list, &id);
    }
    return list;
}

const char *manager_body(char sign, unsigned person)
{
    struct sender_id id = id_of_person(person);
    return body_of("%c%s", sign, hex_of(id.bytes, sizeof id.bytes));
}

const char *subscription_body(uint64_t session)
{
    return body_of("%" PRIu64 " %0130d %032d https://tea.example https://push.example/1", session,
                   4, 1);
}

const char *people_body(unsigned people)
{
    static char body[32 * 2 * sizeof(struct sender_id) + 1];
    struct id_list list = list_of(people);
    size_t len = 0;
    body[0] = '\0';
    for (size_t i = 0; i < list.count; i++)
        len += (size_t)snprintf(body + len, sizeof body - len, "%s",
                                hex_of(list.ids[i].bytes, sizeof *list.ids));
    return body;
}

const char *direct_key(unsigned people)
{
    static char key[2 * SHA256_SIZE + 2];
    struct id_list list = list_of(people);
    struct room_id id;
    room_id_of_direct(&id, list.ids, list.count);
    snprintf(key, sizeof key, "~%s", hex_of(id.bytes, sizeof id));
    return key;
}

static void make_secret(uint8_t secret[CREDENTIAL_SECRET_SIZE], uint64_t number)
{
    memset(secret, 's', CREDENTIAL_SECRET_SIZE);
    memcpy(secret, &number, sizeof number);
}

const char *token_body(const struct fixture *fixture)
{
    uint8_t secret[CREDENTIAL_SECRET_SIZE], digest[SHA256_SIZE];
    make_secret(secret, fixture->count + 1);
    struct slice part = slice_make(secret, sizeof secret);
    crypto_sha256(digest, &part, 1);
    return hex_of(digest, sizeof digest);
}

const char *session_body(const struct fixture *fixture, const char *way, uint64_t proof,
                         const char *client)
{
    return body_of("%s " CLUSTER " %s %" PRIu64 " %s", token_body(fixture), way, proof, client);
}

const char *invitation_body(const struct fixture *fixture, int64_t ends_ms, unsigned uses,
                            const char *role)
{
    return body_of("%s " CLUSTER " %" PRId64 " %u %s", token_body(fixture), ends_ms, uses, role);
}

const char *named_token_body(const struct fixture *fixture, uint64_t session, const char *grant)
{
    return body_of("%s " CLUSTER " %" PRIu64 " %" PRId64 " %s", token_body(fixture), session,
                   LATER_MS, grant);
}

const char *reset_body(const struct fixture *fixture, int64_t ends_ms)
{
    return body_of("%s " CLUSTER " %" PRId64, token_body(fixture), ends_ms);
}

const char *joining_body(const char *role, unsigned inviter, uint64_t invitation)
{
    struct sender_id id = id_of_person(inviter);
    return body_of("%s %s %" PRIu64, role, hex_of(id.bytes, sizeof id), invitation);
}

/* ---- several steps ---- */

void add_person(struct fixture *fixture, unsigned person, const char *role, const char *login)
{
    must_act(fixture, OPERATOR, EVENT_ACCOUNT_CREATED, person, role);
    must_act(fixture, OPERATOR, EVENT_LOGIN_SET, person, login);
    must_act(fixture, OPERATOR, EVENT_PASSWORD_SET, person, body_of("0 hash of %s", login));
}

void begin_team(struct fixture *fixture)
{
    team_ms = 1000000;
    team_format = 3;
    must_act(fixture, OPERATOR, EVENT_ACCOUNTS_ENABLED, OPERATOR, "");
    must_act(fixture, OPERATOR, EVENT_ROOM_CREATED, OPERATOR, "");
    add_person(fixture, KARI, "admin", "kari");
    add_person(fixture, OLA, "member", "ola");
}

uint64_t sign_in(struct fixture *fixture, unsigned person, const char *client)
{
    uint64_t proof = account_of_person(&fixture->chat, person)->proof_number;
    return must_act(fixture, person, EVENT_SESSION_BEGAN, person,
                    session_body(fixture, "password", proof, client));
}

void add_token_of(struct buf *out, unsigned person, uint64_t number)
{
    uint8_t secret[CREDENTIAL_SECRET_SIZE];
    make_secret(secret, number);
    credential_token_add(
        out, &(struct credential_ref){.account = id_of_person(person), .number = number}, secret);
}

struct directory directory_of(const struct chat *chat)
{
    return (struct directory){
        .accounts = chat->accounts, .cluster = {1, 2, 3, 4, 5, 6, 7, 8}, .now_ms = team_ms};
}
