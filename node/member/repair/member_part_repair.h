/* SPDX-License-Identifier: Apache-2.0 */
/* Repairs corrupt parts from replicas (safety-rules.md E4). */
#ifndef TIDEMARK_NODE_MEMBER_REPAIR_MEMBER_PART_REPAIR_H
#define TIDEMARK_NODE_MEMBER_REPAIR_MEMBER_PART_REPAIR_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "node/member/member.h"
#include "proto/tidemark/peer/v1/peer.pb-c.h"
#include "tsdb/tsdb_repair.h"

struct part_repair;

/* A peer reports that the copy of this part that we sent is corrupt. */
void member_suspect(struct member *m, const char *part);
void member_part_repair_tick(struct member *m);
/* Rechecks the waiting corrupt parts at once, because a file has arrived from another source. */
void member_part_repair_again(struct member *m);
/* A part is corrupt or suspect. */
bool member_part_repair_is_due(const struct member *m);
/* Lists the parts that no reachable node has had intact for a minute. Returns
 * their count. */
size_t member_part_repair_lost(const struct member *m, struct tsdb_damage out[TSDB_DAMAGE_MAX]);
/* False: the response belongs to another request. */
bool member_part_repair_response(struct member *m, uint64_t peer_id,
                                 const Tidemark__Peer__V1__FetchAnswer *answer);
/* Describes a corrupt part and the state of its repair, for the status. The text is "" if no part
 * is corrupt. */
void member_part_repair_message(const struct member *m, char *dst, size_t size);
void member_part_repair_close(struct member *m);
/* This node is the only voter in the configurations of its hard state. */
bool member_is_sole_voter(const struct member *m);

#endif
