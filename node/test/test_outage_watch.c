/* SPDX-License-Identifier: Apache-2.0 */
#include "node/alerts/outage_watch.h"
#include "testkit/test.h"

enum { SECOND = 1000, START = 1000000 * SECOND }; /* the wall clock at the monotonic time 0 */

static void serve(struct outage_watch *w, int64_t from_s, int64_t until_s)
{
    for (int64_t s = from_s; s <= until_s; s++) {
        (void)outage_watch_note_service(w, s * SECOND, START + (s * SECOND));
    }
}

/* Returns the seconds that rules wait. */
static int64_t take_over(struct outage_watch *w, int64_t beat_s, int64_t now_s)
{
    outage_watch_note_takeover(w, START + (beat_s * SECOND), now_s * SECOND,
                               START + (now_s * SECOND));
    outage_watch_begin_wait(w, now_s * SECOND, START + (now_s * SECOND));
    return outage_watch_wait_ms(w, now_s * SECOND) / SECOND;
}

TEST(outage_watch, rules_wait_as_long_as_a_gap_has_lasted_and_a_margin)
{
    static const int64_t cases[][2] = {{1, 10}, {5, 15}, {55, 65}, {900, 120}};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct outage_watch w = {.speed = 1, .opened_wall_ms = START};
        serve(&w, 1, 500);
        serve(&w, 500 + cases[i][0], 500 + cases[i][0]);
        EXPECT_INT(take_over(&w, 499, 500 + cases[i][0]), cases[i][1]);
    }
}

TEST(outage_watch, a_restart_counts_from_the_last_sign_of_life_before_it)
{
    struct outage_watch w = {.speed = 1, .opened_wall_ms = START};
    outage_watch_note_commit(&w, START - (20 * SECOND));
    outage_watch_note_commit(&w, START + SECOND);
    serve(&w, 2, 3);
    EXPECT_INT(take_over(&w, -50, 3), 22 + 10 - 1);
}

TEST(outage_watch, a_new_leader_goes_on_with_the_wait_of_the_last)
{
    struct outage_watch w = {.speed = 1, .opened_wall_ms = START};
    outage_watch_note_commit(&w, START - SECOND);
    serve(&w, 1, 1);
    EXPECT_INT(take_over(&w, -600, 1), 120);
}

TEST(outage_watch, rules_run_although_the_leader_keeps_changing)
{
    struct outage_watch w = {.speed = 1, .opened_wall_ms = START};
    for (int64_t s = 0; s < 1000; s += 5) {
        serve(&w, s, s);
        EXPECT((take_over(&w, 0, s) == 0) == (s >= 240));
        outage_watch_note_rules(&w, false, false, (s + 4) * SECOND);
    }
}

/* A new process leads for a time. Returns the seconds that its rules wait. */
static int64_t restart(struct outage_streak *stored, int64_t now_s, int64_t life_s)
{
    struct outage_watch w = {.speed = 1, .streak = *stored};
    int64_t wait_s = take_over(&w, -600, now_s);
    for (int64_t s = 0; s <= life_s; s++) {
        outage_watch_note_rules(&w, true, s < wait_s, (now_s + s) * SECOND);
    }
    *stored = w.streak;
    return wait_s;
}

TEST(outage_watch, overdue_rules_wait_again_only_after_a_calm_time_or_a_long_outage)
{
    struct outage_streak stored = {0};
    for (int64_t s = 0; s < 1000; s += 50) {
        EXPECT((restart(&stored, s, 50) == 0) == (s >= 240));
    }
    struct outage_streak copy = stored;
    EXPECT_INT(restart(&copy, 2000, 1), 120);
    EXPECT_INT(restart(&stored, 1000, 120), 0);
    EXPECT_INT(restart(&stored, 1130, 1), 120);
    EXPECT_INT(restart(&stored, 1500, 1), 120);
    EXPECT_INT(restart(&stored, 1800, 1), 0);
}

TEST(outage_watch, outages_between_which_rules_run_get_their_full_waits)
{
    struct outage_streak stored = {0};
    for (int64_t s = 0; s < 1000; s += 140) {
        EXPECT_INT(restart(&stored, s, 135), 120);
    }
}

TEST(outage_watch, rules_wait_after_a_disk_has_stopped_writes_for_more_than_a_moment)
{
    struct outage_watch w = {.speed = 1, .opened_wall_ms = START};
    EXPECT_INT(outage_watch_note_disks(&w, true, 1000), 0);
    EXPECT_INT(outage_watch_note_disks(&w, false, 2000), 0);
    EXPECT_INT(outage_watch_note_disks(&w, true, 10000), 0);
    EXPECT_INT(outage_watch_note_disks(&w, true, 39000), 0);
    EXPECT_INT(outage_watch_wait_ms(&w, 39000), 0);
    EXPECT_INT(outage_watch_note_disks(&w, false, 40000), 30000);
    EXPECT_INT(outage_watch_wait_ms(&w, 40000), 30000 + OUTAGE_MARGIN_MS);
}
