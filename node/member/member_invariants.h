/* SPDX-License-Identifier: Apache-2.0 */
/* Consistency checks of the member's state, for the simulator and tests. */
#ifndef TIDEMARK_NODE_MEMBER_MEMBER_INVARIANTS_H
#define TIDEMARK_NODE_MEMBER_MEMBER_INVARIANTS_H

#include "node/member/member.h"

/* Stops the process if an invariant is broken. Call it between events, never
 * from a callback. It walks all open requests, so production does not call it. */
void member_check_invariants(const struct member *m);

#endif
