/* SPDX-License-Identifier: Apache-2.0 */
/* The threads that run the lanes (node/member/lane.h).
 *
 * A lane's thread takes all queued jobs, runs them in order and returns them
 * together. LANE_LOG syncs once before it returns them (group commit). In a
 * very large group a log also syncs on its own; see wal_options.watched.
 *
 * A job that finds no free file descriptor waits for one, for five minutes. */
#ifndef TIDEMARK_NODE_HOST_HOST_LANES_H
#define TIDEMARK_NODE_HOST_HOST_LANES_H

#include <stddef.h>

#include "base/err.h"
#include "node/member/lane.h"

struct host_lanes;
struct log;
struct storage;
struct uv_loop_s;

struct lane_load {
    uint64_t thread_count;
    uint64_t busy_us; /* the time of all finished jobs, with their waits for the disk */
};

struct host_lanes_options {
    struct uv_loop_s *loop;
    struct storage *storage;
    const struct log *log; /* may be NULL */
    size_t core_count;
    /* Called on the loop when finished jobs wait in host_lanes_take(). */
    void (*finished)(void *context);
    void *context;
};

/* The name of the lane's threads, and its label in metrics. */
const char *host_lanes_name(enum lane lane);

MUST_CHECK enum err_code host_lanes_open(const struct host_lanes_options *options,
                                         struct host_lanes **out, struct err *e);
void host_lanes_submit(struct host_lanes *l, struct job *job);
/* Returns the list of finished jobs, or NULL. The jobs of each lane keep their order. */
struct job *host_lanes_take(struct host_lanes *l);
struct lane_load host_lanes_load(const struct host_lanes *l, enum lane lane);
/* Joins the worker threads. No job may be in flight. The loop must run once more to close the libuv
 * handles. */
void host_lanes_close(struct host_lanes *l);

#endif
