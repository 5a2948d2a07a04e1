/* The live summaries of a replica. They follow changes as on a web thread, and must stay equal to
 * freshly loaded ones. */
#include <inttypes.h>

#include "company.h"

static uint64_t position_of(const struct inbox_reader *reader, const struct room_key *room)
{
    return markers_position(reader->owner, reader->id, room);
}

static bool has_same_names(const struct accounts *before, const struct accounts *after)
{
    for (unsigned person = 0; person < PEOPLE; person++) {
        struct sender_id id = company_id(person);
        const struct account *was = accounts_find(before, &id), *is = accounts_find(after, &id);
        if (was != is &&
            (was == NULL || was->is_active != is->is_active ||
             was->login_number != is->login_number || was->name_number != is->name_number))
            return false;
    }
    return accounts_enabled(before) == accounts_enabled(after);
}

/* Returns the first room whose counts differ, or NULL. */
static const char *find_difference(const struct oracle *oracle, const struct summary *live,
                                   const struct inbox_reader *reader)
{
    const char *key = NULL;
    struct summary fresh;
    summary_load(&fresh, reader);
    for (size_t i = 0; key == NULL && i < oracle->rooms_count; i++) {
        uint64_t room = short_id(&oracle->rooms[i].marker);
        struct unread is = summary_of(live, room), right = summary_of(&fresh, room);
        if (is.mentions != right.mentions || is.replies != right.replies ||
            is.replies_in_room != right.replies_in_room || is.reminders != right.reminders ||
            (reader->account != NULL && is.messages != right.messages))
            key = oracle->rooms[i].key;
    }
    summary_close(&fresh);
    return key;
}

void summaries_follow(struct company *company, struct replica *replica, struct slice changes,
                      const struct oracle_marker *risen)
{
    struct accounts *before = replica->summarized, *now = replica->chat.accounts;
    bool must_load = !replica->has_summaries || !has_same_names(before, now);
    for (unsigned person = 0; person < PEOPLE; person++) {
        struct summary *summary = &replica->summaries[person];
        struct sender_id id = company_id(person);
        struct inbox_reader reader = {.projections = &replica->projections,
                                      .accounts = now,
                                      .id = &id,
                                      .name = slice_from(company_logins[person]),
                                      .position = position_of,
                                      .owner = company->markers};
        inbox_open(&reader);
        if (must_load || accounts_find(before, &id) != accounts_find(now, &id)) {
            summary_close(summary);
            summary_load(summary, &reader);
            continue;
        }
        for (size_t at = 0; at < changes.len; at += sizeof(struct projection_change))
            summary_follow(summary, &reader, (const void *)(changes.at + at));
        if (risen != NULL && !sender_id_equal(&risen->person, &id)) continue;
        if (risen != NULL) summary_follow_marker(summary, &reader, &risen->key);
        const char *room = find_difference(&company->oracle, summary, &reader);
        if (room != NULL && company->stale.text[0] == '\0')
            errmsg_set(&company->stale, "%s, %s: the live summary of %s is stale at event %" PRIu64,
                       replica->name, company_logins[person], room, replica->projections.number);
    }
    replica->summarized = accounts_ref(now);
    replica->has_summaries = true;
    accounts_unref(before);
}

void summaries_close(struct replica *replica)
{
    for (unsigned person = 0; person < PEOPLE; person++) {
        summary_close(&replica->summaries[person]);
        replica->summaries[person] = (struct summary){.count = 0};
    }
    accounts_unref(replica->summarized);
    replica->summarized = NULL;
    replica->has_summaries = false;
}
