/* SPDX-License-Identifier: Apache-2.0 */
/* Measures this node's delays, judges them, and reports the verdict. */
#include "node/member/member_health.h"

#include <inttypes.h>
#include <stdio.h>

#include "node/member/member_internal.h"

enum {
    SLOW_FACTOR = 4,
    BURST_SYNCS_MAX = 16, /* that one write may wait for, with a new segment and a checkpoint */
    /* Reports are up to an interval old, so a stall that all nodes share first looks local. */
    SLOW_INTERVALS = 3,
    SLOW_MS_MIN = 50,
    LAGGING_MS_MIN = 500,
    RECOVERY_MS = 5000,     /* how long a slow node must be fast until it is well again */
    LAGGING_HOLD_MS = 2000, /* how long a node lags after its last long delay */
    QUICK_MS = 1000,        /* the delay up to which a peer can stand in for a stalled node */
    OUTCOMES_MS = 2000,     /* how long a stalled former leader keeps its proposals open */
    PROBE_MS = 20,          /* the interval of frequent probes */
    PROBING_MS = 1000,      /* how long they go on after a late one */
};

static const struct {
    const char *name;
    const char *symptom; /* is followed by the delay */
    const char *advice;
} causes[SLOW_CAUSE_COUNT] = {
    [SLOW_CPU] = {"cpu", "its timers are late by", "check its CPU quota, load and swapping"},
    [SLOW_DISK] = {"disk", "a write to its log takes", "check its disk"},
    [SLOW_APPLY] = {"apply", "committed entries wait for", "check its CPU and its disk"},
    [SLOW_CHECKPOINT] = {"checkpoint", "its checkpoint is overdue by",
                         "check its CPU and its disk"},
    [SLOW_NETWORK] = {"network", "a round trip to a majority takes",
                      "check its network, or raise raft.heartbeat_interval"},
};

const char *slow_cause_name(enum slow_cause cause)
{
    CHECK(cause < SLOW_CAUSE_COUNT);
    return causes[cause].name;
}

bool member_health_is_weakened(const struct member *m, enum health_weaken rule)
{
    return MEMBER_CAN_WEAKEN != 0 && (m->options.weaken_health & (unsigned)rule) != 0;
}

static uint64_t larger(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

static void begin_recovery(const struct member *m, struct health_signal *s)
{
    if (s->slow_until_ms > m->now_ms + RECOVERY_MS) {
        s->slow_until_ms = m->now_ms + RECOVERY_MS;
    }
}

/* --- measuring --- */

/* Entries wait behind a checkpoint that lacks disk space. The end of that counts as a good interval,
 * because an idle cluster has no later wait that could end the verdict. */
static void follow_space(struct member *m)
{
    struct member_health *h = &m->health;
    bool awaits_space = m->checkpointer.lacked_space_ms != 0;
    if (h->awaits_space && !awaits_space) {
        struct health_signal *s = &h->signals[SLOW_APPLY];
        s->meter = (struct wait_meter){0};
        s->slow_count = 0;
        s->lagging_count = 0;
        begin_recovery(m, s);
    }
    h->awaits_space = awaits_space;
}

static void follow_log(struct member *m)
{
    follow_space(m);
    struct replica_status s = {0};
    if (m->replica != NULL && member_age_ms(m) != UINT64_MAX) {
        s = replica_status(m->replica); /* the backlog of a start is no sickness */
    }
    if (s.installing) {
        s = (struct replica_status){0};
    }
    uint64_t ready = s.commit_index < s.durable_index ? s.commit_index : s.durable_index;
    struct health_signal *signals = m->health.signals;
    wait_meter_follow(&signals[SLOW_DISK].meter, s.last_index, s.durable_index, m->now_ms);
    wait_meter_follow(&signals[SLOW_APPLY].meter, ready, s.applied_index, m->now_ms);
}

/* Only a late timer starts the frequent probes, so that an idle node stays idle. */
static void probe_timers(struct member *m)
{
    struct member_health *h = &m->health;
    if (m->replica == NULL) {
        h->probe_ms = 0;
        return;
    }
    if (m->now_ms < h->probe_ms) {
        return;
    }
    uint64_t late_ms = h->probe_ms != 0 ? m->now_ms - h->probe_ms : 0;
    wait_meter_add(&h->signals[SLOW_CPU].meter, late_ms + PROBE_MS);
    if (late_ms >= PROBE_MS) {
        h->probing_until_ms = m->now_ms + PROBING_MS;
    }
    /* A fixed pause could stay in step with the period of a CPU quota, and never be late. */
    bool is_probing = m->now_ms < h->probing_until_ms;
    h->probe_ms = m->now_ms + (is_probing ? PROBE_MS
                                          : random_between(&m->random, MEMBER_PROGRESS_MS / 2,
                                                           MEMBER_PROGRESS_MS));
}

static bool is_overtaken(const struct member *m)
{
    size_t count = 0;
    for (size_t i = 0; i < m->peers.count; i++) {
        const struct peer *p = &m->peers.items[i];
        bool is_ahead = p->checkpoint_index > member_control(m)->checkpoint_index;
        count += is_ahead && configuration_is_voter(&m->configuration, p->id) ? 1 : 0;
    }
    return count > configuration_voters(&m->configuration) / 2;
}

/* Under a bulk load, memory is often full on every leader. So that wait counts only once the
 * checkpoint has taken SLOW_FACTOR times as long as on a majority. */
static uint64_t checkpoint_delay_ms(struct member *m)
{
    struct member_health *h = &m->health;
    uint64_t started_ms = m->checkpointer.started_ms;
    if (!member_checkpoint_is_running(m) || !is_overtaken(m)) {
        h->overtaken_ms = 0;
        return 0;
    }
    if (h->overtaken_ms < started_ms || h->overtaken_ms == 0) {
        h->overtaken_ms = m->now_ms;
    }
    uint64_t due_ms = started_ms + (SLOW_FACTOR * (h->overtaken_ms - started_ms));
    return m->proposer.memory.full && m->now_ms > due_ms ? m->now_ms - due_ms : 0;
}

static uint64_t delay_of(const struct member *m, enum slow_cause cause)
{
    uint64_t ms = m->health.signals[cause].meter.delay_ms;
    return cause == SLOW_CPU ? larger(ms, PROBE_MS) - PROBE_MS : ms;
}

uint64_t member_health_delay_ms(const struct member *m)
{
    uint64_t ms = member_jobs_stalled_ms(m);
    for (unsigned cause = 0; cause < SLOW_CAUSE_COUNT; cause++) {
        ms = larger(ms, delay_of(m, (enum slow_cause)cause));
    }
    return ms;
}

/* --- judging --- */

static uint64_t lagging_floor_ms(const struct member *m)
{
    return larger(m->settings.election_ms, LAGGING_MS_MIN);
}

/* Applying takes long on a healthy node too, if the entries are large. A heartbeat interval is
 * meant to cover a round trip. */
static uint64_t floor_ms(const struct member *m, enum slow_cause cause)
{
    uint64_t ms = larger(m->settings.heartbeat_ms / 2, SLOW_MS_MIN);
    if (cause == SLOW_APPLY || cause == SLOW_CHECKPOINT) {
        return lagging_floor_ms(m);
    }
    return cause == SLOW_NETWORK ? 2 * ms : ms;
}

/* The peers are judged over the whole time of our wait. One that has just finished the same long
 * work is not faster. */
static bool is_slow_interval(const struct member *m, enum slow_cause cause)
{
    uint64_t ms = delay_of(m, cause);
    return ms >= floor_ms(m, cause) &&
           member_health_majority_is_within(m, ms / SLOW_FACTOR, ms + MEMBER_PROGRESS_MS);
}

static unsigned count_on(unsigned count, bool goes_on)
{
    return !goes_on ? 0 : count < UINT16_MAX ? count + 1 : count;
}

/* If all disks are slow, one burst of syncs makes one wait that spans several intervals. So a delay
 * that a burst could explain must persist for twice its length. A peer's slow disk still shows in
 * the second half of our wait, while its one delay at the start explains nothing. */
static uint64_t intervals_needed(const struct member *m, enum slow_cause cause)
{
    if (member_health_is_weakened(m, HEALTH_WEAKEN_PATIENCE)) {
        return 1;
    }
    uint64_t ms = delay_of(m, cause);
    uint64_t span_ms = (ms / 2) + MEMBER_PROGRESS_MS;
    bool may_be_burst =
        cause == SLOW_DISK && !member_health_majority_is_within(m, ms / BURST_SYNCS_MAX, span_ms);
    return may_be_burst ? larger(2 * ms / MEMBER_PROGRESS_MS, SLOW_INTERVALS) : SLOW_INTERVALS;
}

static void judge(struct member *m, enum slow_cause cause)
{
    struct health_signal *s = &m->health.signals[cause];
    if (!wait_meter_close(&s->meter, m->now_ms)) {
        s->slow_count = s->meter.delay_ms > 0 ? s->slow_count : 0;
        s->lagging_count = s->meter.delay_ms > 0 ? s->lagging_count : 0;
        /* Nothing is measured while a snapshot is installed, which takes long on a slow node. */
        if (member_is_installing(m) && m->now_ms < s->slow_until_ms) {
            s->slow_until_ms = larger(s->slow_until_ms, m->now_ms + RECOVERY_MS);
        }
        return;
    }
    bool is_slow = is_slow_interval(m, cause);
    uint64_t needed = intervals_needed(m, cause);
    s->slow_count = count_on(s->slow_count, is_slow);
    s->lagging_count =
        count_on(s->lagging_count, is_slow && delay_of(m, cause) >= lagging_floor_ms(m));
    if (s->slow_count >= needed) {
        s->delay_ms = delay_of(m, cause);
        s->slow_until_ms = m->now_ms + WAIT_METER_MEMORY_MS;
    } else if (!is_slow) {
        begin_recovery(m, s);
    }
    if (s->lagging_count >= needed) {
        s->lagging_until_ms = m->now_ms + LAGGING_HOLD_MS;
    }
}

/* A commit beyond our own log proves that a majority's disks work. Their
 * reports tell that from disks that are all slow, and take turns. */
static bool is_left_behind(const struct member *m)
{
    uint64_t ms = member_jobs_stalled_ms(m);
    if (m->replica == NULL || ms == 0) {
        return false;
    }
    struct replica_status s = replica_status(m->replica);
    return s.commit_heard > s.durable_index &&
           member_health_majority_is_within(m, QUICK_MS, MEMBER_DISK_STALL_MS);
}

/* A lack of CPU time lengthens all other waits, so the causes are ordered. */
struct member_sickness member_sickness(const struct member *m)
{
    const struct member_health *h = &m->health;
    uint64_t stalled_ms = member_jobs_stalled_ms(m);
    struct member_sickness out = {.cause = SLOW_DISK,
                                  .is_stalled = stalled_ms > 0,
                                  .is_lagging = stalled_ms > 0 && h->is_left_behind,
                                  .delay_ms = stalled_ms,
                                  .handover_count = h->leader.count};
    for (unsigned cause = 0; cause < SLOW_CAUSE_COUNT && m->replica != NULL; cause++) {
        const struct health_signal *s = &h->signals[cause];
        if (m->now_ms < s->slow_until_ms && !out.is_slow && !out.is_stalled) {
            out.cause = (enum slow_cause)cause;
            out.delay_ms = s->delay_ms;
        }
        out.is_slow |= m->now_ms < s->slow_until_ms;
        out.is_lagging |= m->now_ms < s->lagging_until_ms;
    }
    out.is_lagging |= out.is_slow && member_is_installing(m);
    return out;
}

/* --- reporting --- */

void member_health_message(const struct member *m, char *dst, size_t size)
{
    struct member_sickness s = member_sickness(m);
    if (s.is_stalled) {
        (void)snprintf(dst, size,
                       "the disk of %s is stalled: it has not finished a write for %" PRIu64
                       " s; check it, because the node waits for it until --disk-timeout",
                       storage_dir(m->storage), s.delay_ms / 1000);
    } else if (s.is_slow) {
        (void)snprintf(dst, size, "this node %s: %s %" PRIu64 " ms, far more than on its peers; %s",
                       s.is_lagging ? "lags" : "is slow", causes[s.cause].symptom, s.delay_ms,
                       causes[s.cause].advice);
    }
}

static enum health_level level_of(struct member_sickness s)
{
    if (s.is_stalled) {
        return HEALTH_STALLED;
    }
    return s.is_lagging ? HEALTH_LAGGING : s.is_slow ? HEALTH_SLOW : HEALTH_WELL;
}

/* Logs only a change for the worse, and the recovery. A disk whose syncs take seconds stalls anew
 * with each of them. */
static void log_level(struct member *m)
{
    struct member_health *h = &m->health;
    struct member_sickness s = member_sickness(m);
    enum health_level level = level_of(s);
    h->sick_ms = level != HEALTH_WELL ? m->now_ms : h->sick_ms;
    if (h->logged != HEALTH_WELL && m->now_ms >= h->sick_ms + RECOVERY_MS) {
        h->logged = HEALTH_WELL;
        log_info(m->log, "node", "node-well", NULL);
    }
    if (level <= h->logged) {
        return;
    }
    h->logged = level;
    char text[ERR_TEXT_SIZE] = "";
    member_health_message(m, text, sizeof text);
    if (level == HEALTH_STALLED) {
        log_warn(m->log, "node", "disk-stalled", "reason=\"%s\"", text);
    } else {
        log_warn(m->log, "node", "node-slow", "cause=%s reason=\"%s\"", causes[s.cause].name, text);
    }
}

/* --- events --- */

void member_health_assess(struct member *m)
{
    struct health_signal *signals = m->health.signals;
    follow_log(m);
    wait_meter_add(&signals[SLOW_CHECKPOINT].meter, checkpoint_delay_ms(m));
    wait_meter_add(&signals[SLOW_NETWORK].meter, member_health_trip_ms(m));
    for (unsigned cause = 0; cause < SLOW_CAUSE_COUNT; cause++) {
        judge(m, (enum slow_cause)cause);
    }
    m->health.is_left_behind = is_left_behind(m);
    log_level(m);
    member_health_hand_over(m);
}

/* A read that cannot go elsewhere is better late than refused, so only a stall ends it. */
static void send_away(struct member *m)
{
    if (m->reads.waiting.first == NULL && m->proposer.first == NULL) {
        return;
    }
    struct member_sickness s = member_sickness(m);
    if (!s.is_lagging || member_health_is_weakened(m, HEALTH_WEAKEN_LAGGING)) {
        return;
    }
    char why[ERR_TEXT_SIZE] = "";
    member_health_message(m, why, sizeof why);
    if (!s.is_stalled) {
        member_reads_fail_impatient(m, why);
        return;
    }
    member_reads_fail_above(m, m->applied_index, why);
    /* The next leader usually tells us the outcomes. */
    if (!member_is_leader(m) && m->now_ms >= m->leadership.role_ms + OUTCOMES_MS) {
        member_lost_from(m, 1,
                         "the disk of the former leader is stalled, so the outcome is unknown: "
                         "retry with the same request id, if any");
    }
}

void member_health_flush(struct member *m)
{
    if (m->replica != NULL) {
        follow_log(m);
        send_away(m);
    }
}

void member_health_tick(struct member *m)
{
    probe_timers(m);
}

uint64_t member_health_deadline_ms(const struct member *m)
{
    if (m->replica == NULL) {
        return UINT64_MAX;
    }
    return m->health.probe_ms < m->peers.progress_ms ? m->health.probe_ms : m->peers.progress_ms;
}
