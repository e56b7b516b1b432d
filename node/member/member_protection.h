/* SPDX-License-Identifier: Apache-2.0 */
/* What a node knows about the protection of its data against a disaster. Loop thread only. */
#ifndef TIDEMARK_NODE_MEMBER_MEMBER_PROTECTION_H
#define TIDEMARK_NODE_MEMBER_MEMBER_PROTECTION_H

#include "node/member/member.h"

/* The applied state has every write that was acknowledged more than this long ago. UINT64_MAX:
 * unknown. Unlike member_age_ms(), it includes the time that the leader's messages were under way. */
uint64_t member_recovery_point_ms(const struct member *m);

/* Whether that voter is absent, and a node with its name and a new data directory is connected. */
bool member_voter_is_empty(const struct member *m, uint64_t id);
size_t member_empty_voter_count(const struct member *m);
/* Whether this node commits alone, although --peers names several nodes. */
bool member_lacks_voters(const struct member *m);

#endif
