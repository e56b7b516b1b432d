/* SPDX-License-Identifier: Apache-2.0 */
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
