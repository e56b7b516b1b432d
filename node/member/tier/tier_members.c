/* SPDX-License-Identifier: Apache-2.0 */
/* Exchanges the tiering reports (tier_report.h) with the peers, and answers queries about them
 * (tier_mover.h). */
#include <stdio.h>
#include <string.h>

#include "node/member/member_current.h"
#include "node/member/member_internal.h"
#include "node/member/tier/tier_mover.h"
#include "proto/tidemark/peer/v1/peer.fields.h"

enum { LEADER_SILENT_MS = 10 * MEMBER_PROGRESS_MS };

/* Returns a peer's tiering state, or NULL if it has never sent a report. */
static const struct tier_peer *find_peer(const struct member *m, uint64_t id)
{
    const struct peer *p = member_peer_find(m, id);
    const struct tier_peer *heard = p != NULL ? &m->tier->peers[p - m->peers.items] : NULL;
    return heard != NULL && heard->id == id ? heard : NULL;
}

/* --- messages --- */

void tier_mover_take_report(struct member *m, uint64_t peer_id,
                            const Tidemark__Peer__V1__TierReport *report)
{
    struct tier_peer *p = &m->tier->peers[member_peer(m, peer_id) - m->peers.items];
    p->id = peer_id;
    p->is_current = true;
    p->heard_ms = m->now_ms;
    tier_report_read(report, &p->report);
    tier_mover_wake(m);
}

void tier_mover_peer_down(struct member *m, uint64_t peer_id)
{
    for (size_t i = 0; i < MEMBER_PEERS_MAX; i++) {
        m->tier->peers[i].is_current &= m->tier->peers[i].id != peer_id;
    }
}

const struct tier_report *tier_mover_leader(const struct member *m)
{
    if (m->tier->term != 0) {
        return &m->tier->report;
    }
    const struct tier_peer *p =
        m->replica == NULL ? NULL : find_peer(m, replica_status(m->replica).leader);
    bool is_recent = p != NULL && p->is_current && m->now_ms < p->heard_ms + LEADER_SILENT_MS;
    return is_recent && p->report.log_index != 0 ? &p->report : NULL;
}

const char *member_peer_store_trouble(const struct member *m, uint64_t id)
{
    const struct tier_peer *p = find_peer(m, id);
    bool waits = p != NULL && p->is_current && p->report.trouble.cause == TIER_STORE_FAILS &&
                 member_peer_find(m, id)->applied_index < member_control(m)->checkpoint_index;
    return waits ? p->report.trouble.text : NULL;
}

void tier_members_send_report(struct member *m)
{
    struct tier_mover *t = m->tier;
    /* A follower reports as soon as the leader does, because it may lag and not know yet that the
     * cluster uses tiering. */
    if (m->peers.count == 0 || (!t->is_used && (t->term != 0 || tier_mover_leader(m) == NULL))) {
        return;
    }
    struct buf message = {0};
    uint64_t log_index = t->report.log_index;
    /* Exclude the log index from the hash, so that a new entry alone triggers no report. */
    t->report.log_index = 0;
    tier_report_encode(&t->report, &message);
    t->report.log_index = log_index;
    uint64_t hash = hash64(buf_bytes(&message));
    if (hash != t->report_hash || m->now_ms >= t->report_ms) {
        t->report_hash = hash;
        t->report_ms = m->now_ms + MEMBER_PROGRESS_MS;
        buf_reset(&message);
        tier_report_encode(&t->report, &message);
        for (size_t i = 0; i < m->peers.count; i++) {
            const struct peer *p = &m->peers.items[i];
            if (p->connected && p->cluster_id == member_hard(m)->cluster_id) {
                member_send_bytes(m, p->id, PB_PEER_MESSAGE_TIER_REPORT, buf_bytes(&message));
            }
        }
    }
    buf_deinit(&message);
}

/* --- the list of members, rebuilt on each tick --- */

static void add_peer(struct member *m, const struct server *s)
{
    struct tier_mover *t = m->tier;
    const struct peer *p = member_peer_find(m, s->id);
    const struct tier_peer *heard = find_peer(m, s->id);
    bool is_connected = p != NULL && p->connected;
    /* Skip a new spare. It gets no log, so it neither reads nor needs objects. */
    if (s->role == SERVER_SPARE && is_connected && p->clock_ms != 0 && p->checkpoint_index == 0 &&
        p->applied_index == 0) {
        return;
    }
    if (s->is_read_replica && (p == NULL || !member_peer_is_lively(m, p))) {
        return; /* an absent read replica's report may be outdated */
    }
    struct tier_member *who = &t->members[t->member_count++];
    *who = (struct tier_member){
        .votes = s->role == SERVER_VOTER,
        .is_read_replica = s->is_read_replica,
        .is_connected = is_connected,
        .differs = p != NULL && p->differs,
        .checkpoint_index = p != NULL ? p->checkpoint_index : 0,
        .report = is_connected && heard != NULL && heard->is_current ? &heard->report : NULL,
        .last = heard != NULL ? &heard->report : NULL,
    };
    (void)snprintf(who->name, sizeof who->name, "%.*s", (int)strcspn(s->address, "@"), s->address);
}

static void add_self(struct member *m, bool votes)
{
    struct tier_mover *t = m->tier;
    struct tier_member *who = &t->members[t->member_count++];
    *who = (struct tier_member){.is_self = true,
                                .votes = votes,
                                .is_connected = true,
                                .checkpoint_index = m->divergence.index,
                                .report = &t->report,
                                .last = &t->report};
    (void)snprintf(who->name, sizeof who->name, "%s", member_hard(m)->name);
}

void tier_members_list(struct member *m)
{
    struct tier_mover *t = m->tier;
    t->member_count = 0;
    if (m->state == MEMBER_STANDALONE) {
        t->voter_count = 1;
        add_self(m, true);
        return;
    }
    t->voter_count = configuration_voters(&m->configuration);
    for (size_t i = 0; i < m->configuration.count; i++) {
        const struct server *s = &m->configuration.servers[i];
        if (s->id == member_hard(m)->directory_id) {
            add_self(m, s->role == SERVER_VOTER);
        } else {
            add_peer(m, s);
        }
    }
}

static unsigned facts_of(const struct tier_member *who, const struct cold_key *key)
{
    return who->report != NULL ? tier_notes_facts(&who->report->notes, key) : 0;
}

size_t tier_mover_count_voters(const struct member *m, const struct cold_key *key, unsigned facts)
{
    size_t count = 0;
    for (size_t i = 0; i < m->tier->member_count; i++) {
        const struct tier_member *who = &m->tier->members[i];
        count += who->votes && (facts_of(who, key) & facts) != 0 ? 1 : 0;
    }
    return count;
}

const struct tier_member *tier_mover_find(const struct member *m, const struct cold_key *key,
                                          unsigned facts)
{
    for (size_t i = 0; i < m->tier->member_count; i++) {
        if ((facts_of(&m->tier->members[i], key) & facts) == facts) {
            return &m->tier->members[i];
        }
    }
    return NULL;
}

void tier_member_block(const struct tier_member *who, struct tier_blocker *b)
{
    if (who->report == NULL) {
        tier_block(b, TIER_MEMBER_SILENT, who->name,
                   "%s does not report; start it, or remove it from the cluster", who->name);
    } else if (b->cause == TIER_UNBLOCKED) {
        *b = who->report->trouble;
    }
}

bool tier_mover_shares_store(const struct member *m, struct tier_blocker *b)
{
    const struct tier_mover *t = m->tier;
    for (size_t i = 0; i < t->member_count; i++) {
        const struct tier_member *who = &t->members[i];
        if (!who->is_read_replica && who->last != NULL && who->last->store == 0) {
            tier_block(b, TIER_NO_STORE, who->name, "%s " TIER_NO_STORE_TEXT, who->name);
            return false;
        }
    }
    for (size_t i = 0; i < t->member_count; i++) {
        const struct tier_member *who = &t->members[i];
        if (who->is_read_replica) {
            continue;
        }
        if (who->last != NULL && who->last->store != t->report.store) {
            tier_block(b, TIER_OTHER_STORE, who->name,
                       "%s has another --object-store than the leader %s; give every node the "
                       "same URL",
                       who->name, member_hard(m)->name);
            return false;
        }
        if (who->is_connected && who->report == NULL) {
            tier_member_block(who, b);
            return false;
        }
    }
    return true;
}
