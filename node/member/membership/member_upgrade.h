/* SPDX-License-Identifier: Apache-2.0 */
/* Raises the cluster version (proto/cluster_version.h), and keeps programs that do not support it
 * away from the cluster and from the data directory.
 *
 *   old version ── the raising entry, or a snapshot after it, arrives ──► directory marked
 *   directory marked ── the entry is applied, or the snapshot installed ──► new version
 *
 * The mark (storage_require_version()) is durable before the entry or the snapshot is. From then
 * on an older program cannot open the directory, and the node refuses peers that run one. The
 * mark stays if the entry is never committed. The operator then finalizes again.
 *
 * member_finalize() in member.h is the public entry. */
#ifndef TIDEMARK_NODE_MEMBER_MEMBERSHIP_MEMBER_UPGRADE_H
#define TIDEMARK_NODE_MEMBER_MEMBERSHIP_MEMBER_UPGRADE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "node/member/member.h"

struct member_upgrade {
    uint32_t version; /* the cluster version in the applied state; 0: the state is not open yet */
    /* Index of the entry that raises a starting standalone node's version; 0: none. */
    uint64_t first_index;
};

/* Call this when the state was opened or replaced. */
void member_upgrade_applied(struct member *m, uint32_t version);
/* Call this when a CLUSTER_VERSION command was applied. */
void member_upgrade_apply(struct member *m, const struct command *command, uint64_t index);
/* Closes the links to peers whose release does not support the cluster version that the data
 * directory requires. */
void member_upgrade_tick(struct member *m);
/* ERR_STATE: commands of this kind need a higher cluster version. */
MUST_CHECK enum err_code member_upgrade_allows(const struct member *m, enum command_kind kind,
                                               struct err *e);

/* On the leader of a forming cluster, proposes the highest version that all initial members
 * support. Returns false if it cannot decide yet. */
bool member_upgrade_new_cluster(struct member *m);
/* On a standalone node after the replay, proposes the cluster version that the data directory
 * requires. A new directory gets that version when it is created, and its WAL level here. */
void member_upgrade_standalone(struct member *m);
/* Whether the proposal of member_upgrade_standalone() is pending. Clients wait meanwhile, so that a
 * new node never serves at version 1. */
bool member_upgrade_is_starting(const struct member *m);

#endif
