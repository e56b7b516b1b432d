/* SPDX-License-Identifier: Apache-2.0 */
/* Takes the leadership away from a sick node, and keeps it away (safety-rules.md H2 to H4). */
#include <inttypes.h>
#include <stdio.h>

#include "node/member/member_health.h"
#include "node/member/member_internal.h"

enum {
    RETRY_MS = 5000, /* after a transfer that failed, which has held up the writes */
    /* A node that returns may be linked to one voter a second earlier than to another. */
    UNREACHED_INTERVALS = 4,
    SHUN_MS_MIN = 30000,
    SHUN_MS_MAX = 600000,
    SHUN_MEMORY_MS = 3600000,
    LAST_LEADER_STALL_MS = 10000, /* the stall that a leader sits out if all others are shunned */
};

bool member_health_is_shunned(const struct member *m)
{
    return (m->now_ms < m->health.leader.shunned_until_ms || member_sickness(m).is_slow) &&
           !member_health_is_weakened(m, HEALTH_WEAKEN_SHUNNING);
}

static void tell_replica(struct member *m)
{
    struct event ev = {.type = EVENT_SHUN, .is_shunned = member_health_is_shunned(m)};
    if (ev.is_shunned != replica_status(m->replica).is_shunned) {
        (void)member_raft_step(m, &ev, NULL);
    }
}

/* The time doubles with each repeat, because the load may be what makes every leader slow. */
static void shun(struct member *m)
{
    struct health_leader *h = &m->health.leader;
    bool repeats = h->count > 0 && m->now_ms < h->shunned_until_ms + SHUN_MEMORY_MS;
    h->shun_ms = repeats ? 2 * h->shun_ms : SHUN_MS_MIN;
    h->shun_ms = h->shun_ms < SHUN_MS_MAX ? h->shun_ms : SHUN_MS_MAX;
    h->shunned_until_ms = m->now_ms + h->shun_ms;
    h->count++;
    h->unreached_count = 0;
}

/* Returns the voter that would lead well, or NULL. */
static const struct peer *find_successor(const struct member *m)
{
    const struct peer *p = member_peer_find(m, member_leadership_successor(m));
    bool is_good = p != NULL && member_leadership_is_fit(m, p->id) && p->health.has_reported &&
                   p->health.voters_reached >= member_health_voters_reached(m);
    return is_good ? p : NULL;
}

/* Returns whether a transfer has begun. It needs no sync on this node. */
static bool transfer(struct member *m, const char *why)
{
    const struct peer *to = find_successor(m);
    if (to == NULL || m->now_ms < m->health.leader.retry_ms) {
        return false;
    }
    member_leadership_transfer(m);
    if (!member_leadership_is_moving(m)) {
        return false; /* a membership change is in progress */
    }
    m->health.leader.retry_ms = m->now_ms + RETRY_MS;
    shun(m);
    log_warn(m->log, "node", "leader-hands-over", "to=%s reason=\"%s\"", to->name, why);
    return true;
}

/* Heartbeats outlive a stalled disk, and would prevent an election. The new term keeps all further
 * Raft messages in the outbox until the disk has stored it. */
static void step_down(struct member *m, const char *why)
{
    struct event ev = {.type = EVENT_STEP_DOWN};
    if (!member_health_is_weakened(m, HEALTH_WEAKEN_STEP_DOWN) &&
        member_raft_step(m, &ev, NULL) == ERR_OK) {
        member_handover_begin(m);
        shun(m);
        log_warn(m->log, "node", "leader-steps-down", "reason=\"%s\"", why);
    }
}

/* Then the load may stall whichever node leads, and a step down would only start another round. */
static bool are_all_others_shunned(const struct member *m)
{
    for (size_t i = 0; i < m->peers.count; i++) {
        const struct peer *p = &m->peers.items[i];
        if (configuration_is_voter(&m->configuration, p->id) && !p->health.is_shunned) {
            return false;
        }
    }
    return true;
}

/* Only a new entry shows whether the other disks work. This one changes nothing. */
static void try_other_disks(struct member *m)
{
    struct replica_status s = replica_status(m->replica);
    if (s.last_index == s.durable_index && configuration_voters(&m->configuration) > 2 &&
        member_may_propose(m)) {
        member_propose_formed(m);
    }
}

static void watch_reach(struct member *m)
{
    struct health_leader *h = &m->health.leader;
    const struct peer *to = find_successor(m);
    uint32_t reached = member_health_voters_reached(m);
    bool reaches_fewer = to != NULL && to->health.voters_reached > reached;
    h->unreached_count = reaches_fewer ? h->unreached_count + 1 : 0;
    if (reaches_fewer && h->unreached_count >= UNREACHED_INTERVALS &&
        !member_health_is_weakened(m, HEALTH_WEAKEN_REACH)) {
        char why[ERR_TEXT_SIZE];
        (void)snprintf(why, sizeof why,
                       "this node reaches %" PRIu32 " other voters, and %s reaches %" PRIu32
                       "; check the network",
                       reached, to->name, to->health.voters_reached);
        (void)transfer(m, why);
    }
}

static void lead_or_leave(struct member *m)
{
    struct member_sickness s = member_sickness(m);
    char why[ERR_TEXT_SIZE] = "";
    member_health_message(m, why, sizeof why);
    /* A node that has just recovered still counts as slow, but it can stay. */
    bool is_slow = s.is_slow && m->health.signals[s.cause].slow_count > 0;
    if ((is_slow || m->health.is_left_behind) &&
        !member_health_is_weakened(m, HEALTH_WEAKEN_HANDOVER) && transfer(m, why)) {
        return;
    }
    if (!member_is_leader(m)) {
        return;
    }
    if (m->health.is_left_behind &&
        (s.delay_ms >= LAST_LEADER_STALL_MS || !are_all_others_shunned(m))) {
        step_down(m, why);
    } else if (s.is_stalled) {
        try_other_disks(m);
    } else {
        watch_reach(m);
    }
}

void member_health_hand_over(struct member *m)
{
    if (!member_is_leader(m)) {
        m->health.leader.unreached_count = 0;
    } else if (m->formed && m->level == NULL && !member_leadership_is_moving(m)) {
        lead_or_leave(m);
    }
    if (m->replica != NULL) {
        tell_replica(m);
    }
}
