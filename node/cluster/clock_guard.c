/* SPDX-License-Identifier: Apache-2.0 */
/* Detects forward jumps in the voters' clocks, and maintains the time that can be trusted. */
#include "node/cluster/clock_guard.h"

#include "base/check.h"

enum { DRIFT_DIVISOR = 1000 }; /* twice the rate at which NTP may slew a clock */

static uint64_t clamp(uint64_t value, uint64_t low, uint64_t high)
{
    if (value < low) {
        return low;
    }
    return value > high ? high : value;
}

/* Advances the guard to a later commit time from the log. A leader has trusted that time, but it is
 * unknown how long ago, so the guard becomes unconfirmed. */
static void follow_log(struct clock_guard *g, uint64_t commit_ms)
{
    if (commit_ms > g->expected_ms + (g->is_confirmed ? CLOCK_JUMP_MS_MAX : 0)) {
        g->trusted_ms = commit_ms;
        g->expected_ms = commit_ms;
        g->is_confirmed = false;
    }
}

/* Returns how far a trusted reading may be ahead of the expected time. Downtime can only enlarge a
 * jump that the log records, so a clock that is ahead by at most half of that jump has been
 * corrected. */
static uint64_t gain_ms_max(const struct clock_guard *g, uint64_t logged_held_ms)
{
    if (g->is_confirmed) {
        return CLOCK_JUMP_MS_MAX;
    }
    return logged_held_ms == 0 ? CLOCK_DOWNTIME_MS_MAX
                               : clamp(logged_held_ms / 2, 0, CLOCK_DOWNTIME_MS_MAX);
}

void clock_guard_step(struct clock_guard *g, const struct clock_reading *r)
{
    CHECK(r->monotonic_ms >= g->monotonic_ms);
    uint64_t drift_ms = (r->monotonic_ms / DRIFT_DIVISOR) - (g->monotonic_ms / DRIFT_DIVISOR);
    if (g->expected_ms != 0) {
        g->trusted_ms += r->monotonic_ms - g->monotonic_ms;
        g->expected_ms += r->monotonic_ms - g->monotonic_ms;
    }
    g->monotonic_ms = r->monotonic_ms;
    follow_log(g, r->commit_ms);
    if (r->voters_ms == 0) {
        return;
    }
    if (g->expected_ms != 0 && r->voters_ms > g->expected_ms + gain_ms_max(g, r->logged_held_ms)) {
        /* The clock is too far ahead. Also stop trusting the smaller jumps that have added up to
         * this. */
        g->trusted_ms = clamp(g->trusted_ms, 0, g->expected_ms);
        g->held_ms = r->voters_ms - g->expected_ms;
    } else if (!g->is_confirmed && r->voters_ms + CLOCK_JUMP_MS_MAX >= g->expected_ms) {
        clock_guard_accept(g, r->voters_ms);
    } else {
        g->held_ms = 0;
        g->trusted_ms = r->voters_ms;
        g->expected_ms = clamp(r->voters_ms, g->expected_ms - drift_ms, g->expected_ms + drift_ms);
    }
}

void clock_guard_accept(struct clock_guard *g, uint64_t time_ms)
{
    CHECK(time_ms != 0);
    g->trusted_ms = time_ms;
    g->expected_ms = time_ms;
    g->held_ms = 0;
    g->is_confirmed = true;
}
