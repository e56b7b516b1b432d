/* SPDX-License-Identifier: Apache-2.0 */
/* Determines whether the member has caught up with the cluster, or is cut off from it. */
#include "node/member/member_current.h"

#include "node/member/member_internal.h"

bool member_has_caught_up(const struct member *m)
{
    bool serves =
        m->state == MEMBER_STANDALONE ? !member_upgrade_is_starting(m) : member_serves_clients(m);
    return member_is_active(m) && serves && member_age_ms(m) != UINT64_MAX;
}

bool member_has_joined_before(const struct member *m)
{
    const struct hard_state *own = member_hard(m);
    bool alone =
        m->configuration.count == 1 && configuration_is_voter(&m->configuration, own->directory_id);
    return m->state == MEMBER_STANDALONE || alone ||
           (own->start_counter > 1 && nodes_find(&m->peers.nodes, own->directory_id) != NULL);
}

bool member_was_member_before(const struct member *m)
{
    const struct hard_state *own = member_hard(m);
    return member_has_joined_before(m) ||
           (own->start_counter > 1 && configuration_find(&m->committed, own->directory_id) != NULL);
}

/* A node names its last leader until it starts an election, which only a voter does. */
bool member_has_lost_leader(const struct member *m)
{
    if (m->replica == NULL || member_is_leader(m)) {
        return false;
    }
    uint64_t leader = replica_status(m->replica).leader;
    if (leader == 0) {
        return m->forwarder.has_lost_leader;
    }
    return !member_peer_connected(m, leader) && member_age_ms(m) >= MEMBER_CUT_OFF_MS;
}

bool member_is_cut_off(const struct member *m)
{
    if (member_is_fenced(m) || member_alone_refuses(m)) {
        return true;
    }
    if (m->state == MEMBER_STANDALONE) {
        return false;
    }
    if (m->now_ms >= m->forwarder.leader_seen_ms + MEMBER_CUT_OFF_MS || member_waits_for_store(m)) {
        return true;
    }
    if (m->replica == NULL || member_is_leader(m)) {
        return false;
    }
    return member_has_lost_leader(m) ||
           configuration_find(&m->configuration, member_hard(m)->directory_id) == NULL;
}
