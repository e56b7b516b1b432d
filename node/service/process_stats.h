/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the resource usage and limits of this process from /proc and its cgroup. A value that
 * cannot be read is 0. */
#ifndef TIDEMARK_NODE_SERVICE_PROCESS_STATS_H
#define TIDEMARK_NODE_SERVICE_PROCESS_STATS_H

#include "io/io.h"

struct process_stats {
    uint64_t cpu_us;        /* user and system time of all threads */
    uint64_t resident_size; /* memory that is in RAM */
    uint64_t virtual_size;
    uint64_t files, files_max; /* open file descriptors, and their limit */
};

struct process_stats process_stats_read(struct io *io);

struct process_memory {
    uint64_t own_size;       /* bytes in RAM that are not backed by a file */
    uint64_t available_size; /* bytes that the machine can still provide without swapping */
};

struct process_memory process_memory_read(struct io *io);

/* A node does not start with a smaller address space. */
enum { PROCESS_ADDRESS_SPACE_SIZE_MIN = 160 * 1024 * 1024 };

/* The smaller of 'ulimit -v' and 'ulimit -d'. 0: neither is set. */
uint64_t process_address_space_size(struct io *io);
/* Memory that this process may use: the least of the machine's memory, the limits of its cgroup
 * (v1, or memory.max and memory.high of v2) and what fits into its address space. 0: not known. */
uint64_t process_memory_size(struct io *io);
uint64_t process_machine_memory_size(struct io *io);
/* The lowest CPU quota of the process's cgroup (v1 or v2) and its ancestors, rounded up to whole
 * cores. 0: there is none. */
uint64_t process_cpu_quota(struct io *io);

/* These parse the text of /proc/self/stat and /proc/self/limits for process_stats_read(). */
void process_stats_take_stat(struct process_stats *f, const char *text);
void process_stats_take_limits(struct process_stats *f, const char *text);

#endif
