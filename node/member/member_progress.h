/* SPDX-License-Identifier: Apache-2.0 */
/* The parts of a member's status (member.h) on repairs, snapshots, clocks and slowness. */
#ifndef TIDEMARK_NODE_MEMBER_MEMBER_PROGRESS_H
#define TIDEMARK_NODE_MEMBER_MEMBER_PROGRESS_H

#include "base/limits.h"
#include "tsdb/tsdb_install.h"

/* Counters of corruption found and repaired since the node started. */
struct member_damage {
    uint64_t parts_found, parts_refilled;
    uint64_t parts_waiting; /* corrupt parts that wait for a node with an intact copy */
    uint64_t parts_dropped; /* corrupt parts that became obsolete before they were repaired */
    uint64_t scrubbed;      /* bytes of logs and parts read by the scrubber */
    /* Completed scrubber passes over all parts, and over all logs. */
    uint64_t rounds_parts, rounds_logs;
};

/* The progress of installing a snapshot from other nodes. */
struct member_snapshot {
    uint64_t index; /* the snapshot's log index; 0: none is being installed */
    struct tsdb_install_progress progress;
    uint64_t size_fetched;
    uint64_t ms; /* time since the installation began */
    char from[LIMIT_NAME_SIZE_MAX + 1];
};

/* The clock problems that this node sees. All fields are 0 if there is none. */
struct member_clock_faults {
    uint64_t held_ms;   /* size of an untrusted forward jump of the voters' clocks */
    uint64_t future_ms; /* how far the commit time is ahead of the voters' clocks */
    int64_t skew_ms;    /* how far this node's clock is ahead of the voters' clocks */
};

enum slow_cause {
    SLOW_CPU,
    SLOW_DISK,
    SLOW_APPLY,
    SLOW_CHECKPOINT,
    SLOW_NETWORK,
    SLOW_CAUSE_COUNT,
};

/* Returns a lower-case word, for the log and the metrics. */
const char *slow_cause_name(enum slow_cause cause);

/* This node's verdict on itself. member_health.h defines the terms. */
struct member_sickness {
    bool is_slow, is_lagging, is_stalled;
    enum slow_cause cause; /* this and the delay are valid if the node is slow or stalled */
    uint64_t delay_ms;
    uint64_t handover_count; /* how often it has begun to give up the leadership for that */
};

#endif
