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
 * A state below CLUSTER_VERSION_MIN is *migrated*. The node votes, replicates, repairs and applies,
 * but serves no client and starts no background work. Its leader proposes that version unasked.
 *
 * member_finalize() in member.h is the public entry. */
#ifndef TIDEMARK_NODE_MEMBER_MEMBERSHIP_MEMBER_UPGRADE_H
#define TIDEMARK_NODE_MEMBER_MEMBERSHIP_MEMBER_UPGRADE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "node/member/member.h"

#define MEMBER_MIGRATION_TEXT                                                                      \
    "the data is older than cluster version 6, and is converted once a node with --upgrade-data "  \
    "leads: start a majority with that option"

struct member_upgrade {
    uint32_t version; /* the cluster version in the applied state; 0: the state is not open yet */
    /* Index of the entry that raises the version of a starting node; 0: none. */
    uint64_t first_index;
};

/* Call this when the state was opened or replaced. */
void member_upgrade_applied(struct member *m, uint32_t version);
/* Call this when a CLUSTER_VERSION command was applied. */
void member_upgrade_apply(struct member *m, const struct command *command, uint64_t index);
/* The cluster version that a peer must support. */
uint32_t member_upgrade_required(const struct member *m);
/* Closes the links to peers that do not support it, and on the leader proposes a migration. */
void member_upgrade_tick(struct member *m);
/* ERR_STATE: commands of this kind need a higher cluster version. */
MUST_CHECK enum err_code member_upgrade_allows(const struct member *m, enum command_kind kind,
                                               struct err *e);

/* On the leader of a forming cluster, proposes the highest version that all initial members
 * support. Returns false if it cannot decide yet. */
bool member_upgrade_new_cluster(struct member *m);
/* On a standalone node after the replay, proposes member_upgrade_required().
 * A new directory gets that version when it is created, and its WAL level here. */
void member_upgrade_standalone(struct member *m);
/* Whether the state is below the versions that this program serves, or the proposal of
 * member_upgrade_standalone() is pending. Clients wait meanwhile. */
bool member_upgrade_is_starting(const struct member *m);
/* Whether the reason for that is the data of an older release. */
bool member_upgrade_is_migrating(const struct member *m);

#endif
