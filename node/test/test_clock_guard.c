/* SPDX-License-Identifier: Apache-2.0 */
/* Which readings of the clock are trusted. */
#include "node/cluster/clock_guard.h"

#include "testkit/test.h"

#define HOUR INT64_C(3600000)
#define DAY (24 * HOUR)
#define YEAR (365 * DAY)
#define START (56 * YEAR)

/* A reading so long after START, whose clock is off by so much. The last commit was at START. */
static bool holds(struct clock_guard *g, int64_t passed_ms, int64_t error_ms, int64_t logged_ms)
{
    clock_guard_step(g, &(struct clock_reading){(uint64_t)passed_ms,
                                                (uint64_t)(START + passed_ms + error_ms), START,
                                                (uint64_t)logged_ms});
    return g->held_ms != 0;
}

static struct clock_guard running(void)
{
    struct clock_guard g = {0};
    EXPECT(!holds(&g, 0, 0, 0));
    return g;
}

TEST(clock_guard, a_jump_of_an_hour_is_held_without_a_timeout_until_the_clock_returns)
{
    struct clock_guard g = running();
    for (int64_t day = 0; day < 400; day++) {
        EXPECT(holds(&g, day * DAY, HOUR, 0));
        EXPECT_INT((int64_t)g.trusted_ms, START + (day * DAY));
    }
    EXPECT(!holds(&g, 400 * DAY, 0, 0));
}

TEST(clock_guard, small_jumps_add_up_but_drift_does_not)
{
    struct clock_guard g = running();
    EXPECT(!holds(&g, 1000, HOUR / 2, 0));
    EXPECT(holds(&g, 2000, HOUR, 0));
    g = running();
    for (int64_t hour = 0; hour < YEAR / HOUR; hour++) {
        REQUIRE(!holds(&g, hour * HOUR, hour * HOUR / 2000, 0));
    }
}

TEST(clock_guard, a_clock_that_was_set_back_may_return)
{
    struct clock_guard g = running();
    EXPECT(!holds(&g, 0, -5 * YEAR, 0));
    EXPECT_INT((int64_t)g.trusted_ms, START - (5 * YEAR));
    EXPECT(!holds(&g, DAY, 0, 0));
}

TEST(clock_guard, a_start_allows_a_week_of_downtime_even_after_a_wrong_first_reading)
{
    const int64_t errors[] = {8 * DAY, 5 * YEAR, -50 * YEAR};
    for (size_t i = 0; i < sizeof errors / sizeof errors[0]; i++) {
        struct clock_guard g = {0};
        EXPECT(holds(&g, 0, errors[i], 0) == (errors[i] > 0));
        EXPECT(!holds(&g, 1000, 6 * DAY, 0));
        EXPECT(holds(&g, 2000, (6 * DAY) + HOUR, 0));
    }
}

TEST(clock_guard, a_start_does_not_take_a_logged_jump_for_downtime)
{
    struct clock_guard g = {0};
    EXPECT(holds(&g, 0, 2 * DAY, 2 * DAY));
    EXPECT(!holds(&g, 0, 3 * HOUR, 2 * DAY));
}

TEST(clock_guard, without_a_median_the_time_follows_the_monotonic_clock)
{
    struct clock_guard g = running();
    clock_guard_step(&g, &(struct clock_reading){.monotonic_ms = DAY, .commit_ms = START});
    EXPECT_UINT(g.trusted_ms, START + DAY);
}

TEST(clock_guard, a_commit_at_the_held_time_shows_that_a_leader_has_accepted_it)
{
    struct clock_guard g = running();
    EXPECT(holds(&g, 0, YEAR, 0));
    clock_guard_step(&g,
                     &(struct clock_reading){.voters_ms = START + YEAR, .commit_ms = START + YEAR});
    EXPECT_UINT(g.held_ms, 0);
}
