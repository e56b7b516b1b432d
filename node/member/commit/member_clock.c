/* SPDX-License-Identifier: Apache-2.0 */
/* Feeds the voters' clocks to the clock guard, records untrusted jumps in the log, and reports
 * wrong clocks. */
#include "node/member/commit/member_clock.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/sorted.h"
#include "base/text/duration.h"
#include "node/member/member_internal.h"
#include "proto/clock_change.h"
#include "tsdb/settings/settings.h"

enum {
    MINUTE_MS = 60 * 1000,
    HOUR_MS = 60 * MINUTE_MS,
    DAY_MS = 24 * HOUR_MS,
    IDLE_MS_MAX = DAY_MS, /* after this long without a log entry, the commit time is renewed */
};

static uint64_t distance(uint64_t a, uint64_t b)
{
    return a > b ? a - b : b - a;
}

/* --- the voters' clocks --- */

uint64_t member_wall_ms(const struct member *m)
{
    int64_t us = io_wall_us(storage_io(m->storage));
    return us > 0 ? (uint64_t)us / 1000 : 0;
}

/* For an even count, returns the lower of the two middle values. */
static uint64_t median(uint64_t *clocks, size_t count)
{
    CHECK(count > 0);
    qsort(clocks, count, sizeof *clocks, sorted_compare_u64);
    return clocks[(count - 1) / 2];
}

/* Estimates the current wall clock of node 'id'. Returns 0 if it is unreachable or has not reported
 * its clock. */
static uint64_t clock_of(const struct member *m, uint64_t id, uint64_t now_ms)
{
    if (id == member_hard(m)->directory_id) {
        return now_ms;
    }
    for (size_t i = 0; i < m->peers.count; i++) {
        const struct peer *p = &m->peers.items[i];
        if (p->id == id && p->connected && p->clock_ms != 0) {
            return p->clock_ms + (m->now_ms - p->clock_at_ms);
        }
    }
    return 0;
}

/* An unreachable voter counts as far behind, so rows are kept too long rather than dropped early. */
uint64_t member_time_of_voters_ms(const struct member *m)
{
    uint64_t clocks[LIMIT_NODES_MAX];
    size_t count = 0;
    uint64_t now_ms = member_wall_ms(m);
    for (size_t i = 0; i < m->configuration.count; i++) {
        const struct server *s = &m->configuration.servers[i];
        if (s->role == SERVER_VOTER) {
            clocks[count++] = clock_of(m, s->id, now_ms);
        }
    }
    /* A standalone node has only its own clock. */
    return count == 0 ? now_ms : median(clocks, count);
}

/* --- the trusted time --- */

/* Whether this node's log is up to date. A lagging follower's old commit time would look like a
 * long downtime, and its log may lack a recorded clock jump. */
static bool has_current_log(const struct member *m)
{
    if (m->replica == NULL) {
        return member_is_active(m);
    }
    struct replica_status s = replica_status(m->replica);
    return s.role == REPLICA_LEADER ||
           (s.leader != 0 && s.commit_heard != 0 && s.last_index >= s.commit_heard);
}

/* Feeds a new reading to the clock guard, and returns the clock state that the log records. */
static struct clock_state read_clocks(struct member *m)
{
    struct member_clock *c = &m->clock;
    struct clock_state logged = member_commit_time_last(m);
    if (logged.index != c->index && (logged.ahead_ms == 0 || c->guard.held_ms == 0)) {
        /* The leader's logged decision overrides this node's guard. */
        c->guard = (struct clock_guard){0};
    }
    c->index = logged.index;
    c->voters_ms = c->guard.is_confirmed || has_current_log(m) ? member_time_of_voters_ms(m) : 0;
    const struct clock_reading reading = {
        .monotonic_ms = m->now_ms,
        .voters_ms = c->voters_ms,
        .commit_ms = logged.time_us / 1000,
        .logged_held_ms = logged.ahead_ms,
    };
    clock_guard_step(&c->guard, &reading);
    if (is_weakened(m->options.weaken, WEAKEN_CLOCK) && member_wall_ms(m) != 0) {
        clock_guard_accept(&c->guard, c->voters_ms != 0 ? c->voters_ms : member_wall_ms(m));
    }
    return logged;
}

uint64_t member_trusted_time_ms(struct member *m)
{
    (void)read_clocks(m);
    return m->clock.voters_ms != 0 ? m->clock.guard.trusted_ms : 0;
}

uint64_t member_clock_read_us(struct member *m)
{
    (void)read_clocks(m);
    uint64_t time_ms = m->clock.guard.trusted_ms;
    int64_t wall_us = io_wall_us(storage_io(m->storage));
    if (wall_us > 0 && distance((uint64_t)wall_us / 1000, time_ms) <= CLOCK_SKEW_MS_MAX) {
        return (uint64_t)wall_us;
    }
    return time_ms != 0 ? time_ms * 1000 : 1;
}

enum err_code member_clock_accept(struct member *m, struct err *e)
{
    struct clock_state logged = read_clocks(m);
    if (m->clock.voters_ms == 0) {
        return err_set(e, ERR_UNAVAILABLE, "too few voters have reported their clocks; retry");
    }
    log_info(m->log, "node", "clock-accepted", "time_ms=%" PRIu64 " commit_time_ms=%" PRIu64,
             m->clock.voters_ms, logged.time_us / 1000);
    clock_guard_accept(&m->clock.guard, m->clock.voters_ms);
    return ERR_OK;
}

/* --- the leader's entries --- */

void member_clock_log_hold(struct member *m)
{
    uint64_t logged_ms = read_clocks(m).ahead_ms;
    uint64_t held_ms = m->clock.guard.held_ms;
    bool is_logged = (held_ms == 0) == (logged_ms == 0) && distance(held_ms, logged_ms) < HOUR_MS;
    if (is_logged || m->clock.voters_ms == 0 || m->level != NULL) {
        return;
    }
    struct buf body = {0};
    buf_put_varint(&body, held_ms);
    member_propose_own(m, COMMAND_HOLD_CLOCK, buf_bytes(&body));
    buf_deinit(&body);
}

/* Makes an idle cluster record a fresh commit time. Otherwise the next start would take an idle
 * week for downtime. A checkpoint is used because it is durable at every WAL level and creates no
 * archive file. */
static void renew_commit_time(struct member *m, uint64_t commit_ms)
{
    if (commit_ms != 0 && m->clock.guard.trusted_ms > commit_ms + IDLE_MS_MAX &&
        m->now_ms >= m->clock.retry_ms) {
        m->clock.retry_ms = m->now_ms + MINUTE_MS;
        member_checkpoint_need(m, m->applied_index + 1);
    }
}

/* --- reports --- */

static struct member_clock_faults find_faults(const struct member *m, uint64_t commit_us)
{
    uint64_t voters_ms = m->clock.voters_ms;
    uint64_t wall_ms = member_wall_ms(m);
    struct member_clock_faults f = {.held_ms = m->clock.guard.held_ms};
    if (member_commit_time_is_ahead(commit_us, voters_ms * 1000)) {
        f.future_ms = (commit_us / 1000) - voters_ms;
    }
    if (distance(wall_ms, voters_ms) > CLOCK_SKEW_MS_MAX) {
        f.skew_ms = (int64_t)wall_ms - (int64_t)voters_ms;
    }
    return f;
}

static const char *print_rounded(uint64_t ms, char text[DURATION_TEXT_SIZE])
{
    uint64_t unit_ms = MINUTE_MS;
    if (ms / 2 >= HOUR_MS) {
        unit_ms = ms / 2 >= DAY_MS ? DAY_MS : HOUR_MS;
    }
    return duration_print((ms + (unit_ms / 2)) / unit_ms * unit_ms, text);
}

static bool has_fault(const struct member_clock_faults *f)
{
    return f->held_ms != 0 || f->future_ms != 0 || f->skew_ms != 0;
}

static void report(struct member *m, struct member_clock_faults now)
{
    const struct member_clock_faults before = m->clock.faults;
    char text[sizeof m->message] = "";
    m->clock.faults = now;
    member_clock_message(m, text, sizeof text);
    if (now.held_ms != 0 && before.held_ms == 0) {
        log_error(m->log, "node", "clock-held", "reason=\"%s\"", text);
    }
    if (now.future_ms != 0 && before.future_ms == 0) {
        log_error(m->log, "node", "clock-behind-log", "reason=\"%s\"", text);
    }
    if (now.skew_ms != 0 && before.skew_ms == 0) {
        log_warn(m->log, "node", "clock-differs", "reason=\"%s\"", text);
    }
    if (has_fault(&before) && !has_fault(&now)) {
        log_info(m->log, "node", "clock-trusted", "time_ms=%" PRIu64, m->clock.voters_ms);
    }
}

static void append(char *dst, size_t size, const char *subject, uint64_t ms, const char *rest)
{
    char span[DURATION_TEXT_SIZE];
    if (ms != 0) {
        size_t used = strlen(dst);
        (void)snprintf(dst + used, size - used, "%s%s is %s %s", used > 0 ? "; " : "", subject,
                       print_rounded(ms, span), rest);
    }
}

void member_clock_message(const struct member *m, char *dst, size_t size)
{
    const struct member_clock_faults *f = &m->clock.faults;
    append(dst, size, "the clock", f->held_ms,
           "ahead of the expected time, so expiry does not follow it: correct the clock, or run "
           "SELECT accept_clock() if it is right");
    append(dst, size, "the last commit time", f->future_ms,
           "ahead of the clock: correct the clock, or run SELECT accept_clock() if it is right");
    append(dst, size, "this node's clock", (uint64_t)llabs(f->skew_ms),
           f->skew_ms > 0 ? "ahead of the voters' median: synchronize the clocks"
                          : "behind the voters' median: synchronize the clocks");
}

void member_clock_tick(struct member *m)
{
    if (m->db == NULL || !member_is_active(m)) {
        return;
    }
    uint64_t commit_us = read_clocks(m).time_us;
    if (m->clock.voters_ms == 0) {
        return;
    }
    report(m, find_faults(m, commit_us));
    if (member_may_propose(m) && !member_is_draining(m)) {
        member_clock_log_hold(m);
        renew_commit_time(m, commit_us / 1000);
    }
}
