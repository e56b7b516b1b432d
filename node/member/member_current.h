/* SPDX-License-Identifier: Apache-2.0 */
/* How far a member's applied state can be trusted. Loop thread only. */
#ifndef TIDEMARK_NODE_MEMBER_MEMBER_CURRENT_H
#define TIDEMARK_NODE_MEMBER_MEMBER_CURRENT_H

#include <stdbool.h>
#include <stdint.h>

struct member;
struct tsdb_view;

enum { MEMBER_CUT_OFF_MS = 5000 }; /* far longer than an election takes */

/* At some moment since Raft last started, the member had applied all that was committed. For a
 * standalone node: it has replayed its log. */
bool member_has_caught_up(const struct member *m);
/* The node has no peers, or it was restarted with a state that already lists it as a member. */
bool member_has_joined_before(const struct member *m);
/* Whether that holds, or the node has restarted and its applied state lists it as a member. The state
 * may have no start of an initial member, or of a node that has always led. */
bool member_was_member_before(const struct member *m);
/* The node cannot pass writes to a leader: it is not a member, or it has had no leader for
 * MEMBER_CUT_OFF_MS. Or it cannot apply them, because it waits for the object store. */
bool member_is_cut_off(const struct member *m);
/* Whether the last known leader is disconnected, and has been silent for MEMBER_CUT_OFF_MS. */
bool member_has_lost_leader(const struct member *m);

/* While the apply lane is busy with a large change, returns a read view at the applied index, just
 * before that change. Otherwise returns NULL. The view is borrowed until control returns to the
 * event loop. */
const struct tsdb_view *member_view_before_change(const struct member *m);

/* Whether the node has stopped applying entries, because its checkpoint needs a part that it cannot
 * download from the object store. */
bool member_waits_for_store(const struct member *m);
/* Returns the object store error that peer 'id' reports, if its downloads fail and it has not
 * applied this node's checkpoint. Otherwise returns NULL. */
const char *member_peer_store_trouble(const struct member *m, uint64_t id);

#endif
