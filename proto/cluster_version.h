/* SPDX-License-Identifier: Apache-2.0 */
/* The cluster version: which commands and stored formats a cluster uses.
 *
 *   1   release 0.1.0: manifest format 6
 *   2   release 0.2.0: manifest format 7
 *   3   release 0.3.0: manifest format 8, archive files that name their cluster
 *   4   release 0.4.0: manifest format 9
 *   5   release 0.5.0: manifest format 10
 *   6   release 0.6.0: manifest format 11
 *   7   release 0.7.0: manifest format 12
 *
 * command_list.h gives the version of each command kind.
 *
 * The version is replicated state (catalog_cluster_version(), tsdb_cluster_version()). It starts
 * at 1, and only a CLUSTER_VERSION command raises it, by one version or by several. At each
 * version, nodes of the release that introduced it may apply the same log, so applying an entry
 * must have exactly their effect. Below its own version, a feature follows one of three rules:
 *
 * - A new command kind is never proposed. command_cluster_version() enforces that.
 * - A request that the old release refuses is refused with the same error code. The code is part
 *   of the replicated state. The text is free.
 * - A request field that the old release does not know is ignored when the command is applied.
 *   The node that receives the request from the client refuses it before it proposes it.
 *
 * Code that applies an entry or reads a file keeps its tests of the version for ever. Code that
 * serves or proposes needs none for the versions up to CLUSTER_VERSION_MIN. */
#ifndef TIDEMARK_PROTO_CLUSTER_VERSION_H
#define TIDEMARK_PROTO_CLUSTER_VERSION_H

#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"

enum {
    CLUSTER_VERSION_1 = 1,
    CLUSTER_VERSION_2 = 2,
    CLUSTER_VERSION_3 = 3,
    CLUSTER_VERSION_4 = 4,
    CLUSTER_VERSION_5 = 5,
    CLUSTER_VERSION_6 = 6,
    CLUSTER_VERSION_7 = 7,
    /* The range of cluster versions at which this program serves clients. It applies and reads all
     * versions up to the highest, so that older data still opens. */
    CLUSTER_VERSION_MIN = CLUSTER_VERSION_6,
    CLUSTER_VERSION_MAX = CLUSTER_VERSION_7,
};

/* Refuses a feature that needs a higher version. The text is "<format> needs cluster version
 * <needed>: run `tidemark upgrade finalize`". Returns 'code': that of the old release if it
 * refuses the same request, otherwise ERR_STATE. */
enum err_code cluster_version_refuse(struct err *e, enum err_code code, uint32_t needed,
                                     const char *format, ...) ERR_FORMAT(4, 5);

/* The body of a CLUSTER_VERSION command, a log.v1.ClusterVersion. */
void cluster_version_put(struct buf *body, uint32_t version);
/* ERR_INVALID: malformed, or without a version. The version may be one that this program does
 * not support. */
MUST_CHECK enum err_code cluster_version_read(struct bytes body, uint32_t *version, struct err *e);
/* The version that a log entry raises the cluster to; 0: the entry is another command. */
uint32_t cluster_version_of_entry(struct bytes entry);

#endif
