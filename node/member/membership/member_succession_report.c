/* SPDX-License-Identifier: Apache-2.0 */
/* Reports what 'tidemark recover' needs to know of this node. */
#include "node/archive/archiver.h"
#include "node/member/member_internal.h"
#include "proto/message.h"
#include "proto/tidemark/v1/recovery.fields.h"
#include "proto/wire.h"
#include "tsdb/changes/change_log.h"

/* After a start, a missing link proves nothing for this long. */
enum { SETTLE_MS = 2000 };

bool member_has_live_leader(const struct member *m)
{
    if (m->replica == NULL) {
        return m->state == MEMBER_STANDALONE && !member_is_fenced(m);
    }
    /* A read replica goes on naming a leader that has stepped down. */
    return member_is_leader(m) || (member_peer_connected(m, replica_status(m->replica).leader) &&
                                   member_age_ms(m) < UINT64_C(4) * m->settings.election_ms);
}

static const struct member_answer *find_answer(const struct member *m, uint64_t id)
{
    for (size_t i = 0; i < MEMBER_ANSWERS_MAX; i++) {
        const struct member_answer *a = member_reach_answer(m, i);
        if (a != NULL && a->id == id) {
            return a;
        }
    }
    return NULL;
}

static void put_peer(const struct member *m, uint64_t id, struct buf *out)
{
    const struct member_answer *answer = find_answer(m, id);
    struct member_name name = member_name_of(m, id);
    Tidemark__V1__RecoverPeer peer;
    tidemark__v1__recover_peer__init(&peer);
    peer.id = id;
    peer.name = answer != NULL ? message_text(answer->name) : name.text;
    peer.answers = answer != NULL;
    peer.member = configuration_find(&m->configuration, id) != NULL;
    peer.voter = configuration_is_voter(&m->configuration, id);
    peer.connected = member_peer_connected(m, id);
    size_t mark = wire_begin(out, PB_RECOVER_RESPONSE_PEERS);
    message_encode(&peer.base, out);
    wire_end(out, mark);
}

static void put_lists(const struct member *m, struct buf *out)
{
    for (size_t i = 0; i < m->configuration.count; i++) {
        put_peer(m, m->configuration.servers[i].id, out);
    }
    for (size_t i = 0; i < m->peers.count; i++) {
        const struct peer *p = &m->peers.items[i];
        if (p->connected && configuration_find(&m->configuration, p->id) == NULL) {
            put_peer(m, p->id, out);
        }
    }
    for (size_t i = 0; i < MEMBER_ANSWERS_MAX; i++) {
        const struct member_answer *a = member_reach_answer(m, i);
        if (a != NULL && !member_peer_connected(m, a->id) &&
            configuration_find(&m->configuration, a->id) == NULL) {
            put_peer(m, a->id, out);
        }
    }
    struct slots *slots = m->db != NULL ? change_log_slots(m->db) : NULL;
    for (size_t i = 0; slots != NULL && i < slots->count; i++) {
        wire_put_str(out, PB_RECOVER_RESPONSE_SLOTS, slots->items[i].name);
    }
    mem_free(slots);
}

static void find_log_end(const struct member *m, Tidemark__V1__RecoverResponse *r)
{
    const struct log_map *map = &m->loader.map;
    if (m->replica != NULL) {
        r->last_index = replica_status(m->replica).last_index;
        r->last_term = replica_status(m->replica).last_term;
    } else if (map->last > m->applied_index) {
        r->last_index = map->last;
        /* The term of a corrupt entry may be unknown. It is at most the node's term. */
        uint64_t term = log_map_at(map, map->last).term;
        r->last_term = term != 0 ? term : member_hard(m)->term;
    } else {
        /* The last checkpoint of a fenced node must not outrank another node's write. */
        r->last_index =
            m->applied_index - (member_fence_is_readable(m) && m->applied_index > 0 ? 1 : 0);
        r->last_term = m->apply.term;
    }
}

void member_succession_report(struct member *m, struct buf *out)
{
    struct succession *f = &m->succession.file;
    struct member_status status = member_status(m);
    Tidemark__V1__RecoverResponse r;
    tidemark__v1__recover_response__init(&r);
    r.id = status.directory_id;
    r.name = status.name;
    r.cluster_id = status.cluster_id;
    r.settled = member_has_read_logs(m) && m->now_ms >= m->succession.opened_ms + SETTLE_MS &&
                m->succession.stores_out == 0;
    r.hold = f->is_held ? TIDEMARK__V1__RECOVER_HOLD__RECOVER_HOLD_ON
                        : TIDEMARK__V1__RECOVER_HOLD__RECOVER_HOLD_OFF;
    r.has_leader = member_has_live_leader(m);
    r.healthy = status.healthy;
    r.damaged = m->state == MEMBER_REPAIRING || m->fence.phase == FENCE_DAMAGED ||
                m->damage.parts_waiting > 0;
    find_log_end(m, &r);
    r.last_commit_ms = member_commit_time_last(m).time_us / 1000;
    r.cluster_version = storage_cluster_version(m->storage);
    r.wal_level = status.wal_level;
    r.archive_on = archiver_status(m).on;
    r.can_archive = archiver_has_place(m);
    r.has_object_store = m->options.tier.url != NULL;
    r.successor_id = f->notice.cluster_id;
    r.survivors = f->notice.survivors.items;
    r.n_survivors = f->notice.survivors.count;
    r.unfinished = f->is_unfinished && !member_is_fenced(m);
    r.archive_was_on = f->archive_was_on;
    r.undid = f->sequence_leaps > 1;
    r.failure = f->failure;
    message_encode(&r.base, out);
    put_lists(m, out);
}
