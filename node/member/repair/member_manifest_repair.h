/* SPDX-License-Identifier: Apache-2.0 */
/* Repairs a manifest that was corrupt at startup when no peer has an intact one
 * either (safety-rules.md E4).
 *
 * A node without a checkpoint first tries to install a peer's snapshot. If that
 * makes no progress, this module fetches each peer's copy of the corrupt
 * manifest and merges the copies (tsdb/repair/manifest_rebuild.h). The node then
 * restarts with its checkpoint. A corrupt series file is repaired in the same way,
 * one file for each restart.
 *
 *   WAITING ─► READING ─► FETCHING ─► MERGING ─► restart
 *      ▲──────────┴──────────────────────┘ nothing to repair, or no match */
#ifndef TIDEMARK_NODE_MEMBER_REPAIR_MEMBER_MANIFEST_REPAIR_H
#define TIDEMARK_NODE_MEMBER_REPAIR_MEMBER_MANIFEST_REPAIR_H

#include <stdbool.h>
#include <stdint.h>

#include "node/member/member.h"
#include "proto/tidemark/peer/v1/peer.pb-c.h"

struct manifest_repair;

void member_manifest_repair_tick(struct member *m);
/* False: the response belongs to another request. */
bool member_manifest_repair_response(struct member *m, uint64_t peer_id,
                                     const Tidemark__Peer__V1__FetchAnswer *answer);
void member_manifest_repair_close(struct member *m);

#endif
