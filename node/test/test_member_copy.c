/* SPDX-License-Identifier: Apache-2.0 */
/* The simulator's operator tests the copy's own side of rule B9. */
#include "node/member/membership/member_copy.h"

#include <stdio.h>

#include "node/member/member_internal.h"
#include "node/test/solo.h"
#include "node/test/weaken_skip.h"
#include "rpc/peer_hello.h"
#include "testkit/test.h"

enum { PEER_ID = 2 };

/* Returns whether the node stores the next start of its linked peer, from this address. */
static bool stores_next_start(const char *address, bool is_linked, unsigned weaken)
{
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = WAL_LEVEL_BYRL});
    s.member->options.weaken_history = weaken;
    solo_connect(&s, PEER_ID, "n2");
    const struct peer *p = member_peer_find(s.member, PEER_ID);
    struct peer_hello hello = {.protocol = PEER_PROTOCOL,
                               .cluster_id = p->cluster_id,
                               .directory_id = PEER_ID,
                               .start_counter = p->counter + 1,
                               .nonce = p->nonce + 1,
                               .known_counter = p->counter,
                               .known_nonce = p->nonce,
                               .cluster_version_max = CLUSTER_VERSION_MIN,
                               .name = "n2"};
    (void)snprintf(hello.peer_address, sizeof hello.peer_address, "%s",
                   address != NULL ? address : p->peer_address);
    if (!is_linked) {
        member_peer_down(s.member, PEER_ID);
    }
    member_hello(s.member, 7, &hello);
    solo_run(&s, 0);
    const struct hard_state_seen *seen = hard_state_find_seen(member_hard(s.member), PEER_ID);
    bool stores = seen != NULL && seen->nonce == hello.nonce;
    solo_close(&s);
    return stores;
}

TEST(member_copy, a_peer_may_restart_or_move)
{
    EXPECT(stores_next_start(NULL, true, 0));
    EXPECT(stores_next_start("elsewhere:1", false, 0));
}

TEST(member_copy, b9_a_linked_peer_keeps_its_place)
{
    EXPECT(!stores_next_start("elsewhere:1", true, 0));
    if (!weaken_skip()) {
        EXPECT(stores_next_start("elsewhere:1", true, HISTORY_WEAKEN_LINKED_STAYS));
    }
}
