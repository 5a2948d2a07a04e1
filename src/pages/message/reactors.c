#include "pages/message/reactors.h"

#include "base/json.h"
#include "base/mem.h"
#include "chat/messages/fallback_names.h"

/* Where an open cluster looks for names: messages and reactions nearby, and the page's readers. */
enum { EVENTS_BEFORE = 20, EVENTS_AFTER = 80, READERS_MAX = 200 };

struct named {
    struct sender_id id;
    struct slice name;
};

struct known {
    struct named all[1 + READERS_MAX + EVENTS_BEFORE + EVENTS_AFTER];
    size_t count;
    struct message messages[EVENTS_BEFORE + EVENTS_AFTER]; /* they own the names of their senders */
    size_t messages_count;
};

static void know(struct known *known, const struct sender_id *id, struct slice name)
{
    if (name.len > 0) known->all[known->count++] = (struct named){*id, name};
}

static void know_readers(struct known *known, const struct channel *channel)
{
    const struct topic *topic = channel->live == NULL ? NULL : channel->live->topic;
    const struct live *reader = topic == NULL ? NULL : topic->readers;
    know(known, &channel->session->principal.id, principal_name(&channel->session->principal));
    for (size_t i = 0; reader != NULL && i < READERS_MAX; reader = reader->next_reader, i++)
        know(known, &reader->session->principal.id, principal_name(&reader->session->principal));
}

static void know_senders(struct known *known, const struct channel *channel, uint64_t number)
{
    const struct page_host *host = page_host(channel->host);
    uint64_t first = number > EVENTS_BEFORE ? number - EVENTS_BEFORE : 1;
    for (uint64_t at = first; at < number + EVENTS_AFTER; at++) {
        struct message *message = &known->messages[known->messages_count];
        if (!host->event(host->owner, &channel->session->principal, at, message)) continue;
        known->messages_count++;
        know(known, &message->event.sender_id, message->event.sender);
    }
}

/* Returns an empty name if it is unknown. */
static struct slice name_of(const struct known *known, const struct accounts *accounts,
                            const struct sender_id *id)
{
    const struct account *account = accounts_find(accounts, id);
    if (account != NULL) return account_name(account);
    for (size_t i = 0; i < known->count; i++)
        if (sender_id_equal(&known->all[i].id, id)) return known->all[i].name;
    return slice_of("");
}

static void add_reaction(struct buf *out, const struct reaction *reaction,
                         const struct known *known, const struct accounts *accounts,
                         uint8_t language)
{
    json_open(out, NULL);
    json_add_text(out, "emoji", reaction->emoji);
    json_open_array(out, "names");
    for (size_t i = 0; i < reaction->people && i < REACTORS_NAMED_MAX; i++) {
        struct sender_id id;
        memcpy(id.bytes, reaction->ids + i * sizeof id.bytes, sizeof id.bytes);
        struct slice name = name_of(known, accounts, &id);
        if (name.len > 0) json_add_text(out, NULL, shown_name(name, language));
    }
    buf_add_char(out, ']');
    json_add_u64(out, "count", reaction->people);
    buf_add_char(out, '}');
}

void reactors_add(struct buf *out, const struct channel *channel, const struct changes *changes,
                  uint64_t number)
{
    const struct accounts *accounts = page_accounts(channel->host);
    if (changes->reactions_count == 0) return;
    struct known *known = mem_new(sizeof *known);
    if (!accounts_enabled(accounts)) {
        know_readers(known, channel);
        know_senders(known, channel, number);
    }
    for (size_t i = 0; i < changes->reactions_count; i++)
        add_reaction(out, &changes->reactions[i], known, accounts, channel->language);
    for (size_t i = 0; i < known->messages_count; i++)
        message_drop(&known->messages[i]);
    mem_free(known);
}
