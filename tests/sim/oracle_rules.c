/* What a message is to a person, by the oracle's rules. */
#include "chat/messages/read_marker.h"
#include "oracle.h"

struct question { /* one person and one message */
    const struct oracle *oracle;
    const struct oracle_person *person;
    const struct oracle_message *message;
    const struct oracle_room *room;
    const struct oracle_member *member;
    uint64_t position; /* in the room */
    uint64_t all;      /* the person has marked the events before this one as read */
};

static uint64_t position_of(const struct question *q, struct room_key key)
{
    return oracle_position(q->oracle, &q->person->id, key);
}

static bool is_own(const struct question *q, const struct oracle_message *message)
{
    return sender_id_equal(&message->sender, &q->person->id);
}

/* A reply moves into the room when its thread's first message is deleted. */
static bool is_in_room(const struct question *q)
{
    return q->message->is_broadcast || q->message->thread <= q->room->gone_number;
}

static bool has_passed_in_room(const struct question *q)
{
    return q->message->seq < marker_seq(q->position);
}

static bool has_marked_thread(const struct question *q)
{
    return position_of(q, marker_of_thread(q->message->thread)) >> MARKER_SEQ_BITS != 0;
}

static bool has_passed_in_thread(const struct question *q)
{
    uint64_t number = q->message->number, thread = q->message->thread;
    for (unsigned level = 0; level < THREAD_LEVELS && !has_marked_thread(q); level++)
        if (number < position_of(q, marker_of_threads(thread, level))) return true;
    return number < marker_seq(position_of(q, marker_of_thread(thread)));
}

static bool has_marked_unread(const struct question *q)
{
    return q->position >> MARKER_SEQ_BITS != 0;
}

/* ---- mentions ---- */

static size_t count_named(const struct oracle *oracle, const char *name)
{
    size_t count = 0;
    for (size_t i = 0; i < oracle->people_count; i++)
        count += oracle_is_reader(oracle, &oracle->people[i]) &&
                 strcmp(oracle->people[i].name, name) == 0;
    return count;
}

/* A name means the person who has it today, in texts that were written since they got it. */
static bool means(const struct question *q, const struct oracle_word *word)
{
    const struct oracle_person *person = q->person;
    if (strcmp(word->text, "all") == 0) {
        if (!person->has_account) return q->position != 0;
        return q->member->since != 0 && q->member->since < word->since && !q->member->is_muted;
    }
    if (!person->has_account) return strcmp(word->text, person->name) == 0;
    if (strchr(word->text, ' ') != NULL)
        return strcmp(word->text, person->name) == 0 && word->since > person->name_number &&
               count_named(q->oracle, word->text) == 1;
    if (strcmp(word->text, person->login) != 0 || word->since < person->login_number) return false;
    bool is_other_name = word->longer[0] != '\0' && strcmp(word->longer, person->name) != 0 &&
                         count_named(q->oracle, word->longer) == 1;
    return !is_other_name;
}

/* The newest event that made the message a mention of the person, or 0. */
static uint64_t mentioned_since(const struct question *q)
{
    const struct oracle_message *message = q->message;
    uint64_t since = 0;
    if (message->quoted != 0 && is_own(q, oracle_message(q->oracle, message->quoted)))
        since = message->number;
    for (size_t i = 0; i < message->words_count; i++)
        if (message->words[i].since > since && means(q, &message->words[i]))
            since = message->words[i].since;
    for (size_t i = 0; i < message->meant_count; i++)
        if (message->meant[i].since > since &&
            sender_id_equal(&message->meant[i].id, &q->person->id))
            since = message->meant[i].since;
    return since;
}

static enum oracle_state judge_mention(const struct question *q)
{
    uint64_t since = mentioned_since(q);
    if (since == 0) return ORACLE_NOTHING;
    bool is_ahead = is_in_room(q) ? !has_passed_in_room(q) : !has_passed_in_thread(q);
    if (is_ahead && (is_in_room(q) ? has_marked_unread(q) : has_marked_thread(q)))
        return ORACLE_UNREAD;
    if (since < q->all) return ORACLE_READ;
    bool is_new_edit =
        since != q->message->number && since >= position_of(q, marker_of_edits(q->room->marker));
    return is_ahead || is_new_edit ? ORACLE_UNREAD : ORACLE_READ;
}

/* ---- threads ---- */

/* The person's last choice of this kind about the thread before the event `before`, or 0. */
static uint64_t last_choice(const struct question *q, bool is_yes, uint64_t before)
{
    uint64_t last = 0;
    for (size_t i = 0; i < q->oracle->choices_count; i++) {
        const struct oracle_choice *choice = &q->oracle->choices[i];
        if (choice->thread == q->message->thread && choice->is_yes == is_yes &&
            choice->number < before && sender_id_equal(&choice->person, &q->person->id))
            last = choice->number;
    }
    return last;
}

/* The event since which a message has the person's id by name, or 0. */
static uint64_t named_since(const struct question *q, const struct oracle_message *message)
{
    for (size_t i = 0; i < message->meant_count && !message->is_removed; i++)
        if (message->meant[i].is_named && sender_id_equal(&message->meant[i].id, &q->person->id))
            return message->meant[i].since;
    return 0;
}

/* Is there a reason to follow before this event, and after the person last left thread or room? */
static bool follows(const struct question *q, uint64_t before)
{
    const struct oracle_message *first = oracle_message(q->oracle, q->message->thread);
    const struct oracle_message *end = q->oracle->messages + q->oracle->messages_count;
    uint64_t left = last_choice(q, false, UINT64_MAX);
    if (q->member->left > left) left = q->member->left;
    if (last_choice(q, true, before) > left) return true;
    if (q->member->is_partner && first->number > left) return true;
    for (const struct oracle_message *other = first; other < end; other++) {
        if (other != first && other->thread != first->number) continue;
        uint64_t since = is_own(q, other) ? other->number : named_since(q, other);
        if (since > left && since < before) return true;
    }
    return false;
}

/* A reply that the room shows is read there, too, and does not count twice. */
static enum oracle_state judge_reply(const struct question *q, enum oracle_state mention)
{
    if (q->message->thread <= q->room->gone_number || q->member->is_muted) return ORACLE_NOTHING;
    if (has_marked_thread(q) && !has_passed_in_thread(q) && follows(q, UINT64_MAX))
        return mention == ORACLE_UNREAD ? ORACLE_READ : ORACLE_UNREAD;
    if (!follows(q, q->message->number)) return ORACLE_NOTHING;
    if (q->message->is_broadcast && (has_passed_in_room(q) || mention != ORACLE_NOTHING))
        return ORACLE_READ;
    return q->message->number < q->all || has_passed_in_thread(q) ? ORACLE_READ : ORACLE_UNREAD;
}

/* ---- messages ---- */

/* A visitor who has never opened a room has unread messages there from the first mention on. */
static bool is_unread(const struct question *q, bool is_after_mention)
{
    const struct oracle_message *message = q->message;
    if ((message->thread != 0 && !message->is_broadcast) || has_passed_in_room(q)) return false;
    bool is_marked = has_marked_unread(q) && message->seq == marker_seq(q->position);
    if (is_own(q, message) && (q->room->is_direct || !is_marked)) return false;
    if (!q->person->has_account) return q->position != 0 || is_after_mention;
    if (q->member->since == 0 || q->member->is_muted) return false;
    return message->seq > q->member->joined_at || has_marked_unread(q);
}

static struct oracle_verdict judge(const struct question *q, bool *has_mention)
{
    struct oracle_verdict verdict = {.is_unread = false};
    if (!oracle_may_read(q->oracle, q->person, q->message->room)) return verdict;
    verdict.later = oracle_item_of(q->oracle, q->person, q->message);
    if (!oracle_is_there(q->oracle, q->message)) return verdict;
    /* A visitor gets mentions and replies once their browser has a name. */
    bool is_for_lists = !is_own(q, q->message) && (q->person->has_account || q->all != 0);
    enum oracle_state mention = is_for_lists ? judge_mention(q) : ORACLE_NOTHING;
    *(is_in_room(q) ? &verdict.mention : &verdict.reply) = mention;
    *has_mention |= verdict.mention == ORACLE_UNREAD;
    verdict.is_unread = is_unread(q, *has_mention);
    if (verdict.is_unread && q->room->is_direct) verdict.mention = ORACLE_UNREAD;
    if (is_for_lists && verdict.reply == ORACLE_NOTHING)
        verdict.reply = judge_reply(q, verdict.mention);
    return verdict;
}

void oracle_judge(struct oracle_verdict *verdicts, const struct oracle *oracle,
                  const struct oracle_person *person)
{
    struct question q = {.oracle = oracle, .person = person};
    q.all = position_of(&q, marker_of_all);
    for (size_t room = 0; room < oracle->rooms_count; room++) {
        bool has_mention = false;
        q.room = &oracle->rooms[room];
        q.member = &person->in[room];
        q.position = position_of(&q, q.room->marker);
        for (size_t i = 0; i < oracle->messages_count; i++) {
            q.message = &oracle->messages[i];
            if (q.message->room == room) verdicts[i] = judge(&q, &has_mention);
        }
    }
}
