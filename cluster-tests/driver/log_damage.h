/* SPDX-License-Identifier: Apache-2.0 */
/* Corrupts bytes in the logs of a stopped node. If a log has no records, the running TEST fails. */
#ifndef TIDEMARK_CLUSTER_TESTS_LOG_DAMAGE_H
#define TIDEMARK_CLUSTER_TESTS_LOG_DAMAGE_H

#include "cluster-tests/driver/cluster.h"

/* A log segment's file and the byte range of its records, from the first record to the last nonzero
 * byte. */
struct log_place {
    char path[IO_PATH_MAX];
    uint64_t begin, end;
};

/* Finds the newest segment that has records. 'log' is "raft" or "wal". */
void log_place_find(struct cluster *c, size_t node, const char *log, struct log_place *out);
/* Inverts a few runs of up to 600 bytes in the newest segment. [from, until) selects the region, in
 * eighths of its records. */
void log_damage(struct cluster *c, size_t node, const char *log, unsigned from, unsigned until);

#endif
