/* SPDX-License-Identifier: Apache-2.0 */
/* Runs reads of rows for any transport. It waits until the read may run, pins a view, chooses a
 * lane for each step, shares a memory budget between the reads, and aborts reads that hold memory
 * or a view that others need. A task's owner supplies the work and the output (scan_task_ops).
 *
 *   READ_BARRIER ─► OPEN_QUEUED ─► OPENING ─► READY ◄─► MEMORY_QUEUED, BLOCKED
 *                                             ▲ │ │
 *                                             │ │ └─► READ_QUEUED, READING_PARTITIONS
 *                                             │ ▼              │
 *                                           STEPPING ◄─────────┘
 *
 * OPENING runs on the apply lane, and includes the first step if its rows are in memory, so a point
 * read costs one job. A first step that needs a few blocks from disk runs on the read lane, one
 * task at a time. All other steps run on the pool while the client keeps up. A scan that may read
 * cold parts runs all its steps on the cold lane instead.
 *
 * A task that buffers rows, to sort or group them, starts when LIMIT_SCAN_SIZE_BEGIN bytes are free
 * in the first half of the budget. When the whole budget is used, the next task that has outgrown
 * its reservation fails.
 *
 * A task can end in any state (service_call.h). Loop thread only. */
#ifndef TIDEMARK_NODE_SERVICE_SCAN_RUNNER_H
#define TIDEMARK_NODE_SERVICE_SCAN_RUNNER_H

#include <sys/queue.h>

#include "io/io.h"
#include "node/service/scan_usage.h"
#include "node/service/service_call.h"
#include "tsdb/query/scan.h"

struct scan_task;
struct partition_job;

struct scan_task_ops {
    /* Prepares the task. Runs on the apply lane with t->view pinned, and must be quick. A task that
     * is a single scan sets t->scan, from which the runner chooses lanes. Other tasks run on the
     * pool, or on the cold lane if they set t->lane to it. May be NULL. */
    enum err_code (*open)(struct scan_task *t, struct err *e);
    /* Runs on the loop before the first step that is not part of OPENING, and may refuse the task.
     * May be NULL. */
    enum err_code (*admit)(struct scan_task *t, struct err *e);
    /* Produces the next output, and sets t->done with the last one. May run on any lane. */
    enum err_code (*step)(struct scan_task *t, struct err *e);
    /* Returns the bytes that the task buffers between steps. Runs on the loop. A task that reports
     * 0 after open() is outside the memory budget. If this is NULL, the size of t->scan counts, or
     * 0 without a scan. */
    size_t (*size)(const struct scan_task *t);

    /* Sends the output of a step, and ends the call after the last one. Runs on the loop. */
    void (*send)(struct scan_task *t);
    /* Whether the client can take more output. Runs on the loop. After false, the transport must
     * call t->call.writable() when the client has caught up. NULL counts as true. */
    bool (*is_writable)(struct scan_task *t);
    /* Tells the client once a second that its task still waits for memory. Runs on the loop. May be
     * NULL. */
    void (*keep_alive)(struct scan_task *t);

    /* A step reads the whole view and obeys tsdb_view_stop(). */
    bool interruptible;
};

enum scan_task_state {
    SCAN_TASK_READ_BARRIER,       /* waits for member_read() */
    SCAN_TASK_OPEN_QUEUED,        /* waits for the apply lane */
    SCAN_TASK_OPENING,            /* the job that opens the scan is in flight */
    SCAN_TASK_MEMORY_QUEUED,      /* waits for its memory reservation */
    SCAN_TASK_READY,              /* the loop thread is deciding or sending */
    SCAN_TASK_BLOCKED,            /* waits for the client */
    SCAN_TASK_READ_QUEUED,        /* waits for the read lane */
    SCAN_TASK_READING_PARTITIONS, /* one job per partition is in flight */
    SCAN_TASK_STEPPING,           /* the job of a step is in flight */
    SCAN_TASK_RELEASED,
};

/* One read in the scan runner. Its owner embeds it, zeroed, as the first field of its own
 * struct. */
struct scan_task {
    struct call call; /* must be the first field */

    /* Fields for the callbacks in scan_task_ops. */
    struct tsdb_view *view; /* unpinned after call.release() */
    struct tsdb_scan *scan; /* closed by the runner, unless the last step has set it to NULL */
    uint64_t age_ms;        /* age of the view, as from member_age_ms(); UINT64_MAX: unknown */
    bool done;

    /* Fields that are private to the scan runner. */
    enum scan_task_state state;
    struct scan_runner *runner;
    const struct scan_task_ops *ops;
    void (*release)(struct call *c); /* the owner's original call.release */
    LIST_ENTRY(scan_task) entry;
    TAILQ_ENTRY(scan_task) queue_entry; /* links the task into a queue in the QUEUED states */
    enum lane lane;                     /* where the next step runs */
    uint64_t size;                      /* bytes that this task counts toward runner->size */
    uint64_t keep_alive_ms;      /* in MEMORY_QUEUED: when the next keep-alive message is due */
    uint64_t blocked_ms;         /* in BLOCKED: since when the task has waited for the client */
    struct err err;              /* the result of the last job */
    atomic_bool has_cold_damage; /* a job has found a damaged object */
    struct scan_usage usage;
    struct partition_job *partitions;
    size_t partition_count;
    size_t partitions_pending;
};
TAILQ_HEAD(scan_queue, scan_task);

struct scan_runner {
    struct io *io;
    LIST_HEAD(, scan_task) tasks;
    struct scan_queue open_queue, memory_queue, read_queue;
    size_t memory_queue_count;
    size_t opening_count;
    bool read_lane_busy;
    bool closing;            /* no queued task starts any more */
    uint64_t size;           /* bytes that tasks buffer or have reserved */
    uint64_t size_max;       /* the memory budget */
    uint64_t eviction_index; /* the applied index at the last eviction of an old view */
    /* Since when a snapshot install has waited for views to close; 0: none is waiting. */
    uint64_t install_wait_ms;
};

void scan_runner_init(struct scan_runner *r, struct io *io, uint64_t size_max);
/* Starts a task. Its call must be initialized and own its input. 'stale' and 'index_min' are as for
 * member_read(). The task may be released on return. */
void scan_runner_start(struct scan_runner *r, struct scan_task *t, const struct scan_task_ops *ops,
                       bool stale, uint64_t index_min);
/* Calls keep_alive() and evicts tasks. Call it several times a second. */
void scan_runner_tick(struct scan_runner *r, struct member *m);
/* Makes the running steps of interruptible tasks end soon. */
void scan_runner_interrupt(struct scan_runner *r);
/* Starts no queued task from now on. The transports then cancel all tasks. */
void scan_runner_close(struct scan_runner *r);

#endif
