#include "declared.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "chat/schedules/schedules.h"

enum { SHAPES = 6, WORD_LEN = 14 };

uint64_t declared_draw(uint64_t *random, uint64_t below)
{
    *random = *random * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return (*random >> 20) % below;
}

/* ---- bodies ---- */

static void add_some(struct buf *out, size_t count, const char *alphabet, uint64_t *random)
{
    for (size_t i = 0; i < count; i++)
        buf_add_char(out, alphabet[declared_draw(random, strlen(alphabet))]);
}

static void add_hex(struct buf *out, size_t bytes, uint64_t *random)
{
    add_some(out, 2 * bytes, "0123456789abcdef", random);
}

/* The texts that checks accept. A field with another grammar needs another shape. */
static void add_shape(struct buf *out, unsigned shape, size_t len, uint64_t *random)
{
    switch (shape) {
    case 0: add_some(out, len, "abcdefghijklmnopqrstuvwxyz", random); break;
    case 1: buf_printf(out, "%" PRIu64 "@tea.example", declared_draw(random, UINT32_MAX)); break;
    case 2: add_hex(out, FACTOR_SEED_SIZE, random); break;
    case 3: add_hex(out, PUSH_PRIVATE_SIZE, random); break;
    case 4:
        buf_printf(out, "%" PRIu64 " 420 hide Asia/Tokyo", declared_draw(random, DAY_MINUTES));
        break;
    default:
        add_hex(out, PUSH_PUBLIC_SIZE, random);
        buf_add_char(out, ' ');
        add_hex(out, PUSH_AUTH_SIZE, random);
        buf_add(out, slice_of(" https://tea.example https://push.example/1"));
    }
}

static void add_text(struct buf *out, const struct body_field *field, uint64_t *random)
{
    /* Rules beside a field's check may want a shorter text, as for names. */
    bool is_long = field->is_valid == NULL && declared_draw(random, 4) == 0;
    bool is_short = field->type != BODY_TEXT && field->most < WORD_LEN;
    size_t start = out->len;
    for (unsigned shape = 0; shape < SHAPES; shape++) {
        add_shape(out, shape, is_long || is_short ? (size_t)field->most : WORD_LEN, random);
        if (field->is_valid == NULL || field->is_valid(slice_skip(buf_slice(out), start))) return;
        buf_truncate(out, start);
    }
    fputs("a field accepts no text of add_shape in " __FILE__ "\n", stderr);
    abort();
}

static uint64_t some_number(const struct body_field *field, uint64_t *random)
{
    if (field->most == UINT64_MAX) return field->least + declared_draw(random, UINT32_MAX);
    if (declared_draw(random, 8) == 0) return field->most;
    return field->least + declared_draw(random, field->most - field->least + 1);
}

void declared_add_body(struct buf *out, enum event_kind kind, uint64_t event, uint64_t *random)
{
    const struct body *form = event_kinds[kind].body;
    while (form->other != NULL && declared_draw(random, 3) > 0)
        form = form->other;
    FOR_FIELDS(field, form) {
        if (field != form->fields) buf_add_char(out, ' ');
        switch (field->type) {
        case BODY_END: break;
        case BODY_NUMBER: buf_add_u64(out, some_number(field, random)); break;
        case BODY_EVENT: buf_add_u64(out, event < field->least ? field->least : event); break;
        case BODY_CHOICE:
            buf_add(out, slice_from(field->choices[some_number(field, random)]));
            break;
        case BODY_HEX: add_hex(out, field->value.size, random); break;
        case BODY_TEXT:
        case BODY_LINE:
        case BODY_LABEL: add_text(out, field, random); break;
        }
    }
}

struct file_info declared_picture(int64_t now_ms, uint8_t variant)
{
    struct file_info file = {.digest = {{variant}},
                             .type = FILE_PNG,
                             .width = 1,
                             .height = 1,
                             .name = slice_of("a.png")};
    file_id_make(&file.id, now_ms, (uint8_t[10]){variant});
    return file;
}

/* ---- accounts ---- */

bool declared_is_kept(const struct account *account, enum event_kind kind, struct slice body)
{
    struct account_body values = {0};
    if (body.len > 0 && !account_body_read(&values, kind, body)) return false;
    FOR_FIELDS(field, event_kinds[kind].body) {
        bool is_same =
            body_field_is_number(field)
                ? member_number(account, field->kept) == member_number(&values, field->value)
                : slice_equal(member_text(account, field->kept),
                              member_slice(&values, field->value));
        if (!is_same) return false;
    }
    return true;
}

bool declared_is_replaced(const struct account *account, const struct event *event)
{
    struct struct_member newest = event_kinds[event->kind].body->newest;
    struct account_body body;
    if (event->kind == EVENT_INVITATION_ADDRESSED) {
        if (!account_body_read(&body, event->kind, event->body)) return event->is_erased;
        const struct credential *link = account_credential(account, body.number);
        return link == NULL || link->addressee.number != event->number;
    }
    if (event->kind == EVENT_SCHEDULE_SET) {
        for (size_t i = 0; i < account->schedules_count; i++)
            if (account->schedules[i].number == event->number) return false;
        return true;
    }
    if (is_schedule_kind(event->kind)) return account->is_erased;
    if (is_item_kind(event->kind)) {
        for (size_t i = 0; i < account->items_count; i++)
            if (account->items[i].number == event->number) return false;
        return !event_removes_item(event);
    }
    /* An event that removes a picture has nothing to erase. */
    if (event->kind == EVENT_PICTURE_SET && event->files.len == 0 && !event->is_erased)
        return false;
    return newest.size != 0 && is_erasable(event) &&
           member_number(account, newest) != event->number;
}

void declared_clear_secrets(struct account *account)
{
    account->schedules_count = 0;
    for (enum event_kind kind = 0; kind < EVENT_KINDS; kind++) {
        if (!is_property_kind(kind) || !is_secret_kind(kind)) continue;
        FOR_FIELDS(field, event_kinds[kind].body) {
            memset((char *)account + field->kept.offset, 0, field->kept.size);
        }
    }
}

static bool bytes_equal(const void *one, const void *other, size_t size)
{
    return memcmp(one, other, size) == 0;
}

static bool credential_equal(const struct credential *one, const struct credential *other)
{
    return one->kind == other->kind && one->number == other->number &&
           bytes_equal(one->digest, other->digest, sizeof one->digest) &&
           bytes_equal(one->cluster, other->cluster, sizeof one->cluster) &&
           one->made_ms == other->made_ms && one->ends_ms == other->ends_ms &&
           one->scope == other->scope && one->way == other->way &&
           strcmp(one->client, other->client) == 0 && one->subscription == other->subscription &&
           one->role == other->role && one->uses_left == other->uses_left &&
           one->sees_refusals == other->sees_refusals &&
           one->addressee.number == other->addressee.number &&
           id_compare(&one->addressee.room, &other->addressee.room) == 0 &&
           strcmp(one->addressee.address, other->addressee.address) == 0;
}

static bool membership_equal(const struct membership *one, const struct membership *other)
{
    return bytes_equal(&one->room, &other->room, sizeof one->room) && one->since == other->since &&
           one->joined_at == other->joined_at && one->hidden_at == other->hidden_at &&
           one->flags == other->flags;
}

static bool item_equal(const struct item *one, const struct item *other)
{
    return one->number == other->number && one->kind == other->kind &&
           sender_id_equal(&one->by, &other->by) && strcmp(one->name, other->name) == 0 &&
           bytes_equal(&one->file, &other->file, sizeof one->file);
}

static bool grant_equal(const struct grant *one, const struct grant *other)
{
    return one->token == other->token && one->access == other->access &&
           strcmp(one->name, other->name) == 0 && one->rooms_count == other->rooms_count &&
           bytes_equal(one->rooms, other->rooms, sizeof one->rooms);
}

static bool schedule_equal(const struct scheduled *one, const struct scheduled *other)
{
    return one->id == other->id && one->request == other->request &&
           bytes_equal(one->cluster, other->cluster, sizeof one->cluster) &&
           id_compare(&one->room, &other->room) == 0 && one->thread == other->thread &&
           one->due_ms == other->due_ms && one->days == other->days &&
           one->minute == other->minute && strcmp(one->zone, other->zone) == 0 &&
           one->number == other->number && command_id_equal(&one->origin, &other->origin) &&
           one->is_now == other->is_now && one->was_member == other->was_member &&
           one->passed_ms == other->passed_ms && one->failure == other->failure &&
           one->is_told == other->is_told;
}

bool account_equal(const struct account *one, const struct account *other)
{
    /* A list of members could be incomplete. The initialisers of accounts clear their padding. */
    if (!bytes_equal(one, other, offsetof(struct account, memberships)) ||
        one->memberships_count != other->memberships_count ||
        one->credentials_count != other->credentials_count ||
        one->items_count != other->items_count || one->grants_count != other->grants_count ||
        one->schedules_count != other->schedules_count)
        return false;
    for (size_t i = 0; i < one->schedules_count; i++)
        if (!schedule_equal(&one->schedules[i], &other->schedules[i])) return false;
    for (size_t i = 0; i < one->grants_count; i++)
        if (!grant_equal(&one->grants[i], &other->grants[i])) return false;
    for (size_t i = 0; i < one->items_count; i++)
        if (!item_equal(&one->items[i], &other->items[i])) return false;
    for (size_t i = 0; i < one->credentials_count; i++)
        if (!credential_equal(&one->credentials[i], &other->credentials[i])) return false;
    for (size_t i = 0; i < one->memberships_count; i++)
        if (!membership_equal(&one->memberships[i], &other->memberships[i])) return false;
    return true;
}
