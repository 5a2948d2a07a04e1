/* When an upgrade finishes by itself, and what it waits for until then. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "chat/data_formats.h"
#include "cluster/upgrade/upgrade.h"

static const int64_t day = 86400000, now = 1800000000000;

static struct heartbeat members[3];
static struct upgrade_view view;

/* An upgrade that is due. tea-2 started last, four days ago. */
static int set_up(void **state)
{
    static const char *const names[] = {"tea-1", "tea-2", "tea-3"};
    (void)state;
    view = (struct upgrade_view){
        .format = DATA_FORMAT_OLDEST, .wall_ms = now, .backup_at_ms = now - day};
    for (; view.members_count < 3; view.members_count++) {
        size_t i = view.members_count;
        members[i] = (struct heartbeat){.formats_max = DATA_FORMAT_NEWEST,
                                        .uptime_ms = (uint64_t)((i == 1 ? 4 : 9) * day),
                                        .wall_ms = now,
                                        .trusted_ms = now};
        view.members[i] = (struct upgrade_member){.name = names[i], .status = &members[i]};
    }
    return 0;
}

static void assert_waits(enum upgrade_wait waits_for, const char *member, int64_t earliest_ms)
{
    struct upgrade upgrade = upgrade_decide(&view);
    assert_false(upgrade.is_due);
    assert_int_equal(upgrade.waits_for, waits_for);
    assert_string_equal(upgrade.member, member);
    assert_int_equal(upgrade.earliest_ms, earliest_ms);
}

static void it_is_due_three_days_after_the_latest_start(void **state)
{
    (void)state;
    members[1].uptime_ms = (uint64_t)(3 * day);
    assert_true(upgrade_decide(&view).is_due);
    members[1].uptime_ms--;
    assert_waits(UPGRADE_TIME, "", now + 1);
}

static void the_backup_must_be_newer_than_the_latest_start(void **state)
{
    (void)state;
    view.backup_at_ms = 0;
    assert_waits(UPGRADE_BACKUP, "", now - day);
    view.backup_at_ms = now - 4 * day;
    assert_waits(UPGRADE_BACKUP, "", now - day);
    view.backup_at_ms++;
    assert_true(upgrade_decide(&view).is_due);
    /* An older report of the same start changes nothing. */
    members[1].uptime_ms -= 250;
    view.members[1].age_ms = 250;
    assert_true(upgrade_decide(&view).is_due);
}

static void any_member_holds_it_back_and_the_first_reason_counts(void **state)
{
    (void)state;
    members[2].trusted_ms = now - day - 1;
    assert_waits(UPGRADE_DATE, "tea-3", 0);
    members[0].finishes_by_hand = true;
    assert_waits(UPGRADE_BY_HAND, "tea-1", 0);
    view.members[2].status = NULL;
    assert_waits(UPGRADE_MEMBER, "tea-3", 0);
    members[1].formats_max = DATA_FORMAT_NEWEST - 1;
    assert_waits(UPGRADE_RELEASE, "tea-2", 0);
}

static void there_is_none_in_the_newest_format_or_during_a_migration(void **state)
{
    (void)state;
    view.format = DATA_FORMAT_NEWEST;
    assert_waits(UPGRADE_NONE, "", 0);
    view.format = DATA_FORMAT_OLDEST - 1;
    assert_waits(UPGRADE_NONE, "", 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(it_is_due_three_days_after_the_latest_start, set_up),
        cmocka_unit_test_setup(the_backup_must_be_newer_than_the_latest_start, set_up),
        cmocka_unit_test_setup(any_member_holds_it_back_and_the_first_reason_counts, set_up),
        cmocka_unit_test_setup(there_is_none_in_the_newest_format_or_during_a_migration, set_up)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
