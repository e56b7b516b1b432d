/* SPDX-License-Identifier: Apache-2.0 */
/* Derives the node's share of cores, memory and file descriptors from the limits of its process. */
#ifndef TIDEMARK_NODE_HOST_HOST_LIMITS_H
#define TIDEMARK_NODE_HOST_HOST_LIMITS_H

#include "base/log.h"
#include "io/io.h"

/* The cores that the process may run on, but no more than its cgroup's CPU quota can keep busy. At
 * least 1. */
size_t host_limits_core_count(struct io *io);

/* The default memory budget in bytes: what the process may use, but at most 'percent' of the
 * machine's memory. 0: not known. */
uint64_t host_limits_memory_size(struct io *io, uint64_t percent);

/* Raises the limit on open files as far as the process may, and warns if it stays low. */
void host_limits_raise_files(const struct log *log);
/* The current limit on open files. */
uint64_t host_limits_files_max(void);
/* The connections that each client listener may keep. All listeners together leave more than a
 * quarter of 'files_max' to files and peers. */
size_t host_limits_connections_max(uint64_t files_max);

#endif
