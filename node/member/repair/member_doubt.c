/* SPDX-License-Identifier: Apache-2.0 */
/* After a power failure, asks the peers how far the log must reach, and restricts this node's
 * voting while its own log may be too short. */
#include "node/member/repair/member_doubt.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "node/member/member_internal.h"

enum { REQUEST_INTERVAL_MS = 100 };

void member_doubt_begin(struct member *m)
{
    struct member_doubt *d = &m->doubt;
    bool first = !d->begun;
    d->begun = true;
    if (!first || !storage_tail(m->storage).in_doubt ||
        is_weakened(m->options.weaken, WEAKEN_DOUBT)) {
        return;
    }
    const struct tail_doubt_options options = {
        .id = member_hard(m)->directory_id,
        .seed = random_u64(&m->random),
        .grace_ms = m->options.recovery_grace_ms,
    };
    d->protocol = tail_doubt_open(&options, m->now_ms);
    d->verdict = (struct tail_doubt_verdict){.floor.closed = true, .silent = true};
    d->request_ms = m->now_ms;
    log_info(m->log, "raft", "tail-in-doubt", "last_index=%" PRIu64, m->loader.map.last);
}

void member_doubt_close(struct member *m)
{
    tail_doubt_close(m->doubt.protocol);
    m->doubt.protocol = NULL;
    m->doubt.verdict = (struct tail_doubt_verdict){0};
}

/* Returns a member's "name@address", or "" if 'id' is not a member. */
static const char *label_of(const struct member *m, uint64_t id)
{
    const struct server *s = configuration_find(&m->configuration, id);
    return s != NULL ? s->address : "";
}

/* Whether a newer connected node has the name of this voter. */
static bool is_replaced(const struct member *m, const struct server *voter)
{
    size_t size = strcspn(voter->address, "@");
    for (size_t i = 0; i < m->peers.count; i++) {
        const struct peer *p = &m->peers.items[i];
        const struct server *known = configuration_find(&m->configuration, p->id);
        if (p->connected && (known == NULL || known > voter) && strlen(p->name) == size &&
            memcmp(p->name, voter->address, size) == 0) {
            return true;
        }
    }
    return false;
}

static void note_replaced_voters(struct member *m)
{
    for (size_t i = 0; i < m->configuration.count; i++) {
        const struct server *s = &m->configuration.servers[i];
        if (s->role == SERVER_VOTER && s->id != member_hard(m)->directory_id &&
            !member_peer_connected(m, s->id) && is_replaced(m, s)) {
            tail_doubt_voter_wiped(m->doubt.protocol, s->id, m->now_ms);
        }
    }
}

static struct replica_status own_status(const struct member *m)
{
    if (m->replica != NULL) {
        return replica_status(m->replica);
    }
    uint64_t last = m->loader.map.last;
    return (struct replica_status){.last_index = last,
                                   .last_term = log_map_at(&m->loader.map, last).term};
}

static void judge(struct member *m)
{
    struct member_doubt *d = &m->doubt;
    struct replica_status own = own_status(m);
    note_replaced_voters(m);
    d->verdict = tail_doubt_judge(d->protocol, &m->configuration, &own, m->now_ms);
    if (d->verdict.ignored != 0 && !d->warned) {
        d->warned = true;
        log_warn(m->log, "raft", "recovery-grace-expired",
                 "peer=%016" PRIx64 " name=%s last_index=%" PRIu64
                 " reason=\"this node now votes without that node's log; if the disk has lost "
                 "synced writes at the power failure, acknowledged writes may be lost\"",
                 d->verdict.ignored, label_of(m, d->verdict.ignored), own.last_index);
    }
}

struct replica_floor member_doubt_floor(struct member *m)
{
    if (m->doubt.protocol != NULL) {
        judge(m);
    }
    return m->doubt.verdict.floor;
}

static void work_end(struct job *job)
{
    struct storage *s = ((struct member *)job->context)->storage;
    struct err e;
    if (storage_failed(s) == NULL && storage_end_doubt(s, &e) != ERR_OK) {
        (void)storage_fail(s, &e);
    }
}

static void done_end(struct job *job)
{
    (void)member_job_ended(job->context, job);
    mem_free(job);
}

static void end_doubt(struct member *m, const char *reason)
{
    log_info(m->log, "raft", "doubt-ended", "reason=%s", reason);
    member_doubt_close(m);
    struct job *job = mem_zalloc(sizeof *job);
    job->context = m;
    member_submit(m, job, LANE_LOG, work_end, done_end);
}

static void update(struct member *m)
{
    struct member_doubt *d = &m->doubt;
    if (m->replica != NULL && tail_doubt_is_caught_up(d->protocol, m->replica)) {
        end_doubt(m, "caught-up");
    } else {
        judge(m);
        if (d->verdict.expired) {
            end_doubt(m, "grace-over");
        }
    }
    if (m->replica != NULL) {
        struct event event = {.type = EVENT_FLOOR, .floor = d->verdict.floor};
        (void)member_raft_step(m, &event, NULL);
    }
}

void member_doubt_tick(struct member *m)
{
    struct member_doubt *d = &m->doubt;
    if (d->protocol == NULL || m->now_ms < d->request_ms) {
        return;
    }
    d->request_ms = m->now_ms + REQUEST_INTERVAL_MS;
    struct buf request = {0};
    for (size_t i = 0; i < m->peers.count; i++) {
        const struct peer *p = &m->peers.items[i];
        if (p->connected) {
            buf_reset(&request);
            tail_doubt_request(d->protocol, p->id, own_status(m).last_index, &request);
            member_send_bytes(m, p->id, PEER_FIELD_REPAIR_QUESTION, buf_bytes(&request));
        }
    }
    buf_deinit(&request);
    update(m);
}

uint64_t member_doubt_deadline_ms(const struct member *m)
{
    return m->doubt.protocol != NULL ? m->doubt.request_ms : UINT64_MAX;
}

bool member_doubt_response(struct member *m, uint64_t peer_id, struct bytes message)
{
    if (m->doubt.protocol == NULL ||
        !tail_doubt_response(m->doubt.protocol, peer_id, message, m->now_ms)) {
        return false;
    }
    update(m);
    return true;
}

bool member_doubt_hides_end(const struct member *m)
{
    return m->doubt.verdict.silent;
}

void member_doubt_message(const struct member *m, char *dst, size_t size)
{
    size_t used = strlen(dst);
    if (m->doubt.verdict.awaited != 0) {
        (void)snprintf(dst + used, size - used,
                       "; this node may have lost the end of its log, so it does not vote until "
                       "%s responds or --recovery-grace expires",
                       label_of(m, m->doubt.verdict.awaited));
    }
}
