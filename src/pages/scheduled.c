#include "pages/scheduled.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/zones.h"
#include "chat/schedules/schedules.h"
#include "pages/message/excerpt.h"
#include "pages/message/result.h"
#include "pages/message/thread_marks.h"
#include "pages/phrase.h"
#include "pages/sidebar/my_rooms.h"
#include "pages/when.h"

enum { AGAIN_MS = 100, EXCERPT_HTML_MAX = 40 * 1024 };

static enum chat_rejection failure_of(const struct live *live, const struct scheduled *schedule)
{
    const struct page_host *host = page_host(live->host);
    return host->scheduled(host->owner, schedule, NULL);
}

/* ---- at a message box ---- */

struct slice scheduled_count(const struct live *live, const struct room_card *card, uint64_t thread,
                             struct arena *arena)
{
    const struct account *reader = page_account(live);
    uint8_t language = live->locale.language;
    uint64_t count = 0, stopped = 0;
    for (size_t i = 0; reader != NULL && i < reader->schedules_count; i++) {
        const struct scheduled *schedule = &reader->schedules[i];
        if ((thread != 0 && schedule->thread != thread) ||
            schedule_card(schedule, reader, page_catalog(live->host)) != card)
            continue;
        count++;
        stopped += failure_of(live, schedule) != CHAT_ACCEPTED;
    }
    if (count == 0) return slice_of("");
    if (stopped > 0) {
        return phrase_counted(arena,
                              trn(language, "%s scheduled message needs your attention.",
                                  "%s scheduled messages need your attention.", stopped),
                              stopped);
    }
    return phrase_counted(arena,
                          trn(language, "You have %s scheduled message here.",
                              "You have %s scheduled messages here.", count),
                          count);
}

struct slice scheduled_partner_zone(const struct live *live, const struct account *partner)
{
    if (partner == NULL || !partner->is_active || !reader_sees_person(page_account(live), partner))
        return slice_of("");
    return slice_from(partner->choices.zone);
}

/* ---- rows ---- */

static void fill_place(struct scheduled_row *row, const struct live *live,
                       const struct scheduled *schedule, struct arena *arena)
{
    const struct room_card *card =
        schedule_card(schedule, page_account(live), page_catalog(live->host));
    if (card == NULL) {
        row->place = slice_from(tr(live->locale.language, "A room that you can no longer open"));
        return;
    }
    LOCAL_BUF(text, HTTP_LINE_MAX);
    struct my_room shown = {.card = card};
    my_room_describe(&shown, live, card, arena);
    row->partner_zone = scheduled_partner_zone(live, shown.partner);
    if (row->partner_zone.len > 0) row->partner = shown.name;
    result_add_room(&text, live, card->key);
    row->place = arena_move(arena, &text);
    side_add_path(&text, card->key);
    row->room = arena_move(arena, &text);
    row->path = card->path;
    if (schedule->thread == 0) return;
    thread_marks_add_address(&text, page_link_name(live, card->key), schedule->thread);
    row->path = arena_move(arena, &text);
}

static void fill_text(struct scheduled_row *row, const struct live *live,
                      const struct scheduled *schedule, struct arena *arena)
{
    const struct page_host *host = page_host(live->host);
    LOCAL_BUF(text, EXCERPT_HTML_MAX);
    (void)host->scheduled(host->owner, schedule, &text);
    row->text = arena_move(arena, &text);
    if (row->text.len == 0) { /* the account can be ahead of the store */
        host->refresh_at(host->owner, live, live_wall_ms(live) + AGAIN_MS);
        return;
    }
    struct wording wording = {.text = row->text,
                              .writer = live->session->principal.id,
                              .language = live->locale.language};
    excerpt_add(&text, &wording, page_accounts(live->host), NULL);
    if (!text.overflowed) row->excerpt.text = arena_move(arena, &text);
}

/* The days are those of the schedule's zone. So it names that zone if the reader's is another. */
static void fill_repeat(struct scheduled_row *row, const struct live *live,
                        const struct scheduled *schedule, struct arena *arena)
{
    LOCAL_BUF(text, HTTP_LINE_MAX);
    struct zone zone;
    buf_add_u64(&text, schedule->days);
    row->days = arena_move(arena, &text);
    row->minute = schedule->minute;
    row->zone = slice_from(schedule->zone);
    when_add_days(&text, schedule->days, live->locale.language);
    if (!zones_find(live->host->zones, row->zone, &zone) ||
        !zone_alike(zone, live->locale.zone, live_wall_ms(live)))
        buf_printf(&text, " (%s)", schedule->zone);
    row->repeats = arena_move(arena, &text);
}

/* A paused message that has no button Confirm must not ask for one. */
static const char *pause_reason(const struct scheduled_row *row)
{
    if (row->resume != NULL) return chat_rejection_message(CHAT_RESTORED);
    if (!row->may_change) return N_("It is paused for safety.");
    return N_("It is paused for safety, and its time has passed. Edit it or send it now only if "
              "you wrote it and still want it.");
}

static void fill_state(struct scheduled_row *row, const struct live *live,
                       const struct scheduled *schedule)
{
    const struct page_host *host = page_host(live->host);
    uint8_t language = live->locale.language;
    enum chat_rejection failure = failure_of(live, schedule);
    /* Translators: the state of a message that is sent later, and the heading above such ones. */
    row->mark = tr(language, "Scheduled");
    row->classes = "";
    if (failure == CHAT_ACCEPTED) return;
    bool is_paused = failure == CHAT_RESTORED;
    /* Translators: the state of a scheduled message. */
    row->mark = is_paused ? tr(language, "Paused") : tr(language, "Not sent");
    row->classes = "unread";
    row->is_past_reason = !is_paused && failure != CHAT_LATE;
    if (row->may_change && (schedule->days != 0 || schedule->due_ms > live_wall_ms(live)))
        row->resume = is_paused ? tr(language, "Confirm") : tr(language, "Schedule again");
    if (row->resume != NULL && schedule->days == 0) /* the button goes when that time passes */
        host->refresh_at(host->owner, live, schedule->due_ms);
    row->reason = tr(language, is_paused ? pause_reason(row) : chat_rejection_message(failure));
}

static int by_urgency(const void *left, const void *right)
{
    const struct scheduled_row *a = left, *b = right;
    if ((a->reason == NULL) != (b->reason == NULL)) return a->reason != NULL ? -1 : 1;
    if (a->due_ms != b->due_ms) return a->due_ms < b->due_ms ? -1 : 1;
    return (a->id > b->id) - (a->id < b->id);
}

size_t scheduled_fill_rows(struct scheduled_row *rows, const struct live *live, struct arena *arena)
{
    const struct account *reader = page_account(live);
    size_t count = reader == NULL ? 0 : reader->schedules_count;
    LOCAL_BUF(text, HTTP_LINE_MAX);
    for (size_t i = 0; i < count; i++) {
        const struct scheduled *schedule = &reader->schedules[i];
        struct scheduled_row *row = &rows[i];
        *row = (struct scheduled_row){
            .id = schedule->id, .thread = schedule->thread, .due_ms = (uint64_t)schedule->due_ms};
        buf_printf(&text, "scheduled-%" PRIu64, schedule->id);
        row->html_id = arena_move(arena, &text);
        when_add_html(&text, WHEN_FULL, schedule->due_ms, live_wall_ms(live), live->locale);
        row->due.text = arena_move(arena, &text);
        fill_place(row, live, schedule, arena);
        fill_text(row, live, schedule, arena);
        if (schedule->days != 0) fill_repeat(row, live, schedule, arena);
        row->may_change = row->room.len > 0;
        fill_state(row, live, schedule);
    }
    qsort(rows, count, sizeof *rows, by_urgency);
    return count;
}
