/* SPDX-License-Identifier: Apache-2.0 */
/* A client that repeats one kind of request at one node, so that its waits can be watched. It has
 * no deadline, and repeats a request only if that is certain to have had no effect. */
#ifndef TIDEMARK_SIM_PROBE_H
#define TIDEMARK_SIM_PROBE_H

#include "node/member/locks/member_locks.h"
#include "sim/world.h"

enum probe_kind {
    PROBE_WRITE,
    PROBE_READ,
    /* As an UPDATE of a row that all such probes share: takes a lock, reads, and commits. */
    PROBE_UPDATE,
    PROBE_KIND_COUNT,
};

enum probe_step { PROBE_RESTING, PROBE_LOCKING, PROBE_READING, PROBE_WRITING };

struct probe {
    struct member_request request; /* must be the first member */
    struct node *node;
    enum probe_kind kind;
    enum probe_step step;
    bool is_waiting;    /* for the member */
    enum err_code code; /* of the last step */
    uint64_t index;     /* of the last commit */
    uint64_t began_us;  /* of the request that is open, or has just ended */
    uint64_t next_us;
    struct lock lock;
    struct lock_call call;
    bool holds_lock;
};

enum probe_event { PROBE_NOTHING, PROBE_SUCCEEDED, PROBE_FAILED };

const char *probe_kind_name(enum probe_kind kind);
/* Takes the next step that is due. The result says whether a request has ended. */
enum probe_event probe_run(struct probe *p);
/* Cancels the open request. The node must not have restarted since the probe's first step. */
void probe_stop(struct probe *p);

#endif
