/* SPDX-License-Identifier: Apache-2.0 */
/* Exchanges health reports with the peers, and derives the state of the links from them. */
#include "node/member/member_health.h"
#include "node/member/member_internal.h"
#include "node/member/member_protection.h"

enum {
    HEARD_MS = 2 * MEMBER_PROGRESS_MS, /* a peer that is silent for longer is not reached */
    /* A report may have waited behind this much traffic. Its round trip then says nothing, or a
     * bulk load would make every leader slow. */
    BUSY_SIZE = 128 * LIMIT_KIB,
};

static bool is_heard(const struct member *m, const struct peer *p)
{
    return p->connected && m->now_ms <= p->health.heard_ms + HEARD_MS;
}

static bool is_reached(const struct member *m, const struct peer *p)
{
    return p->health.has_reported ? is_heard(m, p) && p->health.hears_us
                                  : member_peer_is_lively(m, p);
}

static bool is_voter(const struct member *m, const struct peer *p)
{
    return configuration_is_voter(&m->configuration, p->id);
}

void member_health_heard(struct member *m, uint64_t peer_id, size_t size)
{
    struct peer *p = member_peer(m, peer_id);
    if (p != NULL) {
        p->health.heard_ms = m->now_ms;
        p->health.traffic_size += size;
    }
}

void member_health_put_report(const struct member *m, const struct peer *p,
                              Tidemark__Peer__V1__Health *out)
{
    tidemark__peer__v1__health__init(out);
    out->delay_ms = member_health_delay_ms(m);
    out->stalled = member_jobs_stalled_ms(m) > 0;
    out->shunned = member_health_is_shunned(m);
    out->voters_reached = member_health_voters_reached(m);
    out->hears_receiver = is_heard(m, p);
    out->sent_ms = m->now_ms;
    out->echo_ms = p->health.sent_ms;
    out->echo_age_ms = m->now_ms - p->clock_at_ms;
}

static void take_echo(struct peer_health *h, const Tidemark__Peer__V1__Health *report,
                      uint64_t now_ms)
{
    if (report->echo_ms <= h->echo_ms || report->echo_ms > now_ms) {
        return;
    }
    uint64_t passed_ms = now_ms - report->echo_ms;
    bool is_busy = h->traffic_size + h->traffic_size_before >= BUSY_SIZE;
    h->trip_ms = is_busy || passed_ms < report->echo_age_ms ? 0 : passed_ms - report->echo_age_ms;
    h->echo_ms = report->echo_ms;
    h->traffic_size_before = h->traffic_size;
    h->traffic_size = 0;
}

/* The leader's messages arrive in order. So a commit index that has arrived after a report was also
 * sent after it. */
static struct recovery_point settled_point(const struct member *m)
{
    struct recovery_point point = m->health.recovery_point;
    if (point.arrived_ms != 0 && member_age_ms(m) < m->now_ms - point.arrived_ms) {
        return (struct recovery_point){.proven_ms = point.sent_ms};
    }
    return point;
}

/* The echo of our own clock tells the earliest time at which the report was sent. */
static void advance_point(struct member *m, const struct peer *p,
                          const Tidemark__Peer__V1__Health *report)
{
    struct recovery_point *point = &m->health.recovery_point;
    *point = settled_point(m);
    if (m->replica == NULL || point->arrived_ms != 0) {
        return;
    }
    bool leads = member_is_leader(m);
    uint64_t sent_ms = m->now_ms;
    if (!leads) {
        sent_ms = report->echo_ms != 0 ? report->echo_ms + report->echo_age_ms : 0;
    }
    if (sent_ms != 0 && (leads || replica_status(m->replica).leader == p->id)) {
        point->sent_ms = sent_ms < m->now_ms ? sent_ms : m->now_ms;
        point->arrived_ms = m->now_ms;
    }
}

uint64_t member_recovery_point_ms(const struct member *m)
{
    if (m->replica == NULL || member_is_leader(m)) {
        return member_age_ms(m);
    }
    uint64_t proven_ms = settled_point(m).proven_ms;
    return proven_ms != 0 ? m->now_ms - proven_ms : UINT64_MAX;
}

void member_health_take_report(struct member *m, struct peer *p,
                               const Tidemark__Peer__V1__Health *report)
{
    struct peer_health *h = &p->health;
    advance_point(m, p, report);
    h->has_reported = true;
    h->is_stalled = report->stalled;
    h->is_shunned = report->shunned;
    h->voters_reached = report->voters_reached;
    h->hears_us = report->hears_receiver;
    h->sent_ms = report->sent_ms;
    delay_history_add(&h->delays, report->delay_ms, m->now_ms);
    take_echo(h, report, m->now_ms);
}

bool member_health_majority_is_within(const struct member *m, uint64_t delay_ms, uint64_t span_ms)
{
    if (member_health_is_weakened(m, HEALTH_WEAKEN_COMPARISON)) {
        return true;
    }
    size_t count = 0;
    for (size_t i = 0; i < m->peers.count; i++) {
        const struct peer *p = &m->peers.items[i];
        bool is_within =
            p->health.has_reported && delay_history_peak_ms(&p->health.delays, span_ms) <= delay_ms;
        count += is_voter(m, p) && member_peer_is_lively(m, p) && is_within ? 1 : 0;
    }
    return count > configuration_voters(&m->configuration) / 2;
}

uint32_t member_health_voters_reached(const struct member *m)
{
    uint32_t count = 0;
    for (size_t i = 0; i < m->peers.count; i++) {
        count += is_voter(m, &m->peers.items[i]) && is_reached(m, &m->peers.items[i]) ? 1 : 0;
    }
    return count;
}

static size_t count_trips_within(const struct member *m, uint64_t trip_ms)
{
    size_t count = 0;
    for (size_t i = 0; i < m->peers.count; i++) {
        const struct peer *p = &m->peers.items[i];
        count += is_voter(m, p) && is_reached(m, p) && p->health.trip_ms <= trip_ms ? 1 : 0;
    }
    return count;
}

/* A read replica may be far away on purpose. */
uint64_t member_health_trip_ms(const struct member *m)
{
    if (!configuration_is_voter(&m->configuration, member_hard(m)->directory_id)) {
        return 0;
    }
    size_t needed = configuration_voters(&m->configuration) / 2;
    uint64_t shortest_ms = UINT64_MAX;
    for (size_t i = 0; i < m->peers.count && needed > 0; i++) {
        uint64_t ms = m->peers.items[i].health.trip_ms;
        shortest_ms = ms < shortest_ms && count_trips_within(m, ms) >= needed ? ms : shortest_ms;
    }
    return shortest_ms == UINT64_MAX ? 0 : shortest_ms;
}

bool member_peer_is_stalled(const struct member *m, const struct peer *p)
{
    return p->health.is_stalled && !member_health_is_weakened(m, HEALTH_WEAKEN_ABSENCE);
}
