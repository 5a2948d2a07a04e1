#include "cluster/members/membership.h"

#include <stdio.h>
#include <string.h>

#include "base/wire.h"

/* ---- encoding and decoding ---- */

/* Accepts only a line of text that fits, because logs and /status show it. */
static void get_text(struct wire *wire, struct slice text, char *out, size_t size)
{
    if (!wire_is_line(text)) wire->failed = true;
    wire_to_string(wire, text, out, size);
}

static void get_self(struct wire *wire, char out[SELF_SIZE])
{
    get_text(wire, wire_get_long_text(wire), out, SELF_SIZE);
    if (strchr(out, '=') == NULL) wire->failed = true;
}

void membership_question_encode(struct buf *out, const struct membership_question *question)
{
    wire_put_u8(out, MEMBERSHIP_VERSION);
    wire_put_u64(out, question->id);
    buf_append(out, question->cluster, sizeof question->cluster);
    wire_put_u64(out, question->joined);
    wire_put_long_text(out, slice_from(question->self));
    wire_put_u8(out, question->formats_max);
    if (question->is_healing) {
        buf_append(out, question->former.cluster, sizeof question->former.cluster);
        wire_put_u64(out, question->former.number);
        buf_append(out, &question->former.digest, sizeof question->former.digest);
    }
    if (question->log_end.index == 0) return;
    wire_put_u64(out, question->log_end.term);
    wire_put_u64(out, question->log_end.index);
}

int membership_question_decode(struct membership_question *question, struct slice bytes)
{
    struct wire wire = wire_of(bytes);
    *question = (struct membership_question){.id = 0};
    uint8_t version = wire_get_u8(&wire);
    question->id = wire_get_u64(&wire);
    wire_copy(&wire, question->cluster, sizeof question->cluster);
    question->joined = wire_get_u64(&wire);
    get_self(&wire, question->self);
    question->formats_max = wire_get_u8(&wire);
    question->is_healing = !wire.failed && wire.rest.len >= sizeof question->former;
    if (question->is_healing) {
        wire_copy(&wire, question->former.cluster, sizeof question->former.cluster);
        question->former.number = wire_get_u64(&wire);
        wire_copy(&wire, &question->former.digest, sizeof question->former.digest);
    }
    if (wire.rest.len >= sizeof question->log_end) {
        question->log_end.term = wire_get_u64(&wire);
        question->log_end.index = wire_get_u64(&wire);
    }
    if (wire.failed || wire.rest.len > 0) return ERR_FORMAT;
    return version != MEMBERSHIP_VERSION || question->id == 0 ? ERR_FORMAT : 0;
}

void membership_response_encode(struct buf *out, const struct membership_response *response)
{
    wire_put_u8(out, MEMBERSHIP_VERSION);
    wire_put_u8(out, (uint8_t)response->verdict);
    buf_append(out, response->cluster, sizeof response->cluster);
    wire_put_text(out, slice_from(response->cluster_name));
    wire_put_u64(out, response->index);
    wire_put_u8(out, (uint8_t)response->members_count);
    for (size_t i = 0; i < response->members_count; i++) {
        wire_put_u64(out, response->members[i].id);
        wire_put_u8(out, response->members[i].role);
        wire_put_long_text(out, slice_from(response->members[i].self));
    }
    wire_put_text(out, slice_from(response->error_message));
    if (response->verdict == MEMBERSHIP_PROBED) wire_put_long_text(out, slice_from(response->self));
    if (response->claims_history)
        buf_append(out, &response->first_digest, sizeof response->first_digest);
}

int membership_response_decode(struct membership_response *response, struct slice bytes)
{
    struct wire wire = wire_of(bytes);
    *response = (struct membership_response){.index = 0};
    uint8_t version = wire_get_u8(&wire);
    uint8_t verdict = wire_get_u8(&wire);
    wire_copy(&wire, response->cluster, sizeof response->cluster);
    get_text(&wire, wire_get_text(&wire), response->cluster_name, sizeof response->cluster_name);
    response->index = wire_get_u64(&wire);
    uint8_t count = wire_get_u8(&wire);
    if (version != MEMBERSHIP_VERSION || verdict > MEMBERSHIP_PROBED || count > MEMBERS_MAX)
        return ERR_FORMAT;
    response->verdict = (enum membership_verdict)verdict;
    response->members_count = count;
    for (size_t i = 0; i < count && !wire.failed; i++) {
        response->members[i].id = wire_get_u64(&wire);
        response->members[i].role = wire_get_u8(&wire);
        get_self(&wire, response->members[i].self);
    }
    get_text(&wire, wire_get_text(&wire), response->error_message, sizeof response->error_message);
    if (verdict == MEMBERSHIP_PROBED) get_self(&wire, response->self);
    response->claims_history = !wire.failed && wire.rest.len >= sizeof response->first_digest;
    if (response->claims_history)
        wire_copy(&wire, &response->first_digest, sizeof response->first_digest);
    return wire.failed || wire.rest.len > 0 ? ERR_FORMAT : 0;
}

/* ---- deciding ---- */

bool membership_lists(const struct membership_response *response, const char *self)
{
    for (size_t i = 0; i < response->members_count; i++)
        if (strcmp(response->members[i].self, self) == 0) return true;
    return false;
}

/* Tells a new node why it is not let in, and what to do. */
static void say_why_to_wait(struct membership_response *response,
                            const struct membership_question *question)
{
    struct slice name = self_name(question->self);
    if (membership_is_too_old(response, question)) {
        snprintf(
            response->error_message, sizeof response->error_message,
            "This cluster uses data format %u, but this node only reads formats up to %u. Install "
            "the release that the other nodes run",
            (unsigned)response->format, (unsigned)question->formats_max);
        return;
    }
    for (size_t i = 0; i < response->members_count; i++) {
        if (!slice_equal(self_name(response->members[i].self), name)) continue;
        snprintf(response->error_message, sizeof response->error_message,
                 "There already is a member %.*s, with other data. On a member, run livetea "
                 "members remove %.*s, then add this node",
                 (int)name.len, name.at, (int)name.len, name.at);
        return;
    }
    snprintf(response->error_message, sizeof response->error_message,
             "%s. On a member, run livetea members add %.100s",
             question->is_healing ? "This node was removed, so it does not heal" : "Not let in yet",
             question->self);
}

void membership_judge(struct membership_response *response,
                      const struct membership_question *question)
{
    response->verdict = MEMBERSHIP_WAIT;
    response->error_message[0] = '\0';
    if (response->index == 0) {
        snprintf(response->error_message, sizeof response->error_message,
                 "That node is in no cluster yet");
        return;
    }
    bool is_new = !cluster_id_is_set(question->cluster);
    if (!is_new && memcmp(question->cluster, response->cluster, sizeof response->cluster) != 0) {
        response->verdict = MEMBERSHIP_FOREIGN;
        /* Another cluster's node does not get our members, unless it may be an emptied one. */
        if (!membership_lists(response, question->self)) response->members_count = 0;
        return;
    }
    for (size_t i = 0; i < response->members_count; i++) {
        if (response->members[i].id != question->id) continue;
        response->verdict = MEMBERSHIP_ADMITTED;
        return;
    }
    if (is_new) {
        say_why_to_wait(response, question);
    } else if (response->index > question->joined) {
        response->verdict = MEMBERSHIP_REMOVED;
    }
}
