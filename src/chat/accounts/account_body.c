/* Reads and writes the bodies of events about accounts, as kinds.c declares them. */
#include <assert.h>

#include "base/text.h"
#include "chat/body.h"

/* ---- members ---- */

uint64_t member_number(const void *whole, struct struct_member member)
{
    const void *at = (const char *)whole + member.offset;
    return member.size == sizeof(uint64_t) ? *(const uint64_t *)at : *(const uint32_t *)at;
}

void member_set_number(void *whole, struct struct_member member, uint64_t number)
{
    void *at = (char *)whole + member.offset;
    if (member.size == sizeof(uint64_t))
        *(uint64_t *)at = number;
    else
        *(uint32_t *)at = (uint32_t)number;
}

struct slice member_slice(const void *whole, struct struct_member member)
{
    const void *at = (const char *)whole + member.offset;
    return *(const struct slice *)at;
}

struct slice member_text(const void *whole, struct struct_member member)
{
    return slice_from((const char *)whole + member.offset);
}

void member_set_text(void *whole, struct struct_member member, struct slice text)
{
    char *at = (char *)whole + member.offset;
    assert(text.len < member.size);
    memset(at, 0, member.size);
    if (text.len > 0) memcpy(at, text.at, text.len);
}

/* ---- reading ---- */

static bool is_in_range(const struct body_field *field, uint64_t number)
{
    return number >= field->least && number <= field->most;
}

static bool is_line(struct slice text, uint64_t max)
{
    return text.len > 0 && text.len <= max && text_valid(text) && !text_has_controls(text) &&
           slice_find(text, '\n') == text.len;
}

static bool read_number(uint64_t *number, const struct body_field *field, struct slice text)
{
    if (field->type != BODY_CHOICE)
        return slice_to_u64(text, number) && is_in_range(field, *number);
    for (*number = field->least; *number <= field->most; ++*number)
        if (slice_is(text, field->choices[*number])) return true;
    return false;
}

static bool read_field(struct account_body *body, const struct body_field *field, struct slice text)
{
    void *value = (char *)body + field->value.offset;
    uint64_t number = 0;
    if (text.len == 0 && field->may_be_empty) return true;
    if (field->type == BODY_HEX) return slice_to_bytes(text, value, field->value.size);
    if (body_field_is_number(field)) {
        if (!read_number(&number, field, text)) return false;
        member_set_number(body, field->value, number);
        return true;
    }
    if (field->type != BODY_TEXT && !is_line(text, field->most)) return false;
    if (field->type == BODY_LABEL)
        member_set_text(body, field->value, text);
    else
        *(struct slice *)value = text;
    return field->is_valid == NULL || field->is_valid(text);
}

static bool read_form(struct account_body *body, const struct body *form, struct slice rest)
{
    *body = (struct account_body){.credential.kind = form->makes};
    if (rest.len == 0 && form->may_be_empty) return true;
    FOR_FIELDS(field, form) {
        if (field[1].type == BODY_END && !form->may_end_with_blank)
            return read_field(body, field, rest);
        if (!read_field(body, field, slice_cut(&rest, ' '))) return false;
    }
    return rest.len == 0;
}

bool account_body_read(struct account_body *body, enum event_kind kind, struct slice text)
{
    const struct body *form = is_account_kind(kind) ? event_kinds[kind].body : NULL;
    for (; form != NULL; form = form->other)
        if (read_form(body, form, text)) return true;
    *body = (struct account_body){.role = ROLE_MEMBER};
    return false;
}

/* ---- writing ---- */

static bool fits(const struct body *form, const struct account_body *body)
{
    FOR_FIELDS(field, form) {
        if (body_field_is_number(field) && !is_in_range(field, member_number(body, field->value)))
            return false;
    }
    return true;
}

const struct body *body_form(enum event_kind kind, const struct account_body *values)
{
    const struct body *form = event_kinds[kind].body;
    while (form->other != NULL && !fits(form, values))
        form = form->other;
    return form;
}

static void add_field(struct buf *out, const struct body_field *field,
                      const struct account_body *body)
{
    struct struct_member value = field->value;
    switch (field->type) {
    case BODY_END: break;
    case BODY_NUMBER:
    case BODY_EVENT: buf_add_u64(out, member_number(body, value)); break;
    case BODY_CHOICE: buf_add(out, slice_from(field->choices[member_number(body, value)])); break;
    case BODY_HEX: buf_add_hex(out, (const char *)body + value.offset, value.size); break;
    case BODY_TEXT:
    case BODY_LINE: buf_add(out, member_slice(body, value)); break;
    case BODY_LABEL: buf_add(out, member_text(body, value)); break;
    }
}

void account_body_add(struct buf *out, enum event_kind kind, const struct account_body *body)
{
    if (!is_account_kind(kind)) return;
    const struct body *form = body_form(kind, body);
    size_t start = out->len;
    FOR_FIELDS(field, form) {
        size_t before_blank = out->len;
        if (field != form->fields) buf_add_char(out, ' ');
        size_t before_field = out->len;
        add_field(out, field, body);
        if (field[1].type != BODY_END || out->len > before_field || out->overflowed) continue;
        /* The last field is empty. If it is required, the caller wants to clear the property. */
        buf_truncate(out, form->may_be_empty && !field->may_be_empty ? start : before_blank);
    }
}
