/* SPDX-License-Identifier: Apache-2.0 */
/* Statistics and status values (figures) that SQL functions and views fetch from the node.
 *
 * To add a group of figures:
 *
 * 1. Add a kind here, and name its struct of plain data. The caller may set input fields in it.
 * 2. Add a row to node/sql/sql_node_figures.c, which fills the struct on the event loop or a worker
 * thread.
 * 3. Call sql_figures_read() from the function or the view. */
#ifndef TIDEMARK_SQL_SESSION_SQL_FIGURES_H
#define TIDEMARK_SQL_SESSION_SQL_FIGURES_H

#include "base/limits.h"
#include "sql/core/sql_context.h"

enum sql_figures_kind {
    SQL_FIGURES_NODE,    /* struct sql_progress_figures */
    SQL_FIGURES_LOG,     /* struct sql_log_figures */
    SQL_FIGURES_ARCHIVE, /* struct archive_status of tsdb/state/archive_state.h */
    SQL_FIGURES_SLOT,    /* struct sql_slot_figures */
    SQL_FIGURES_TIER,    /* struct sql_tier_figures */
    SQL_FIGURES_ERASURE, /* struct sql_erasure_figures */
    SQL_FIGURES_CLOCK,   /* struct sql_clock_figures */
    SQL_FIGURES_KEPT,    /* struct sql_kept_figures */
    SQL_FIGURES_SPACE,   /* struct sql_space_figures */
    SQL_FIGURES_END
};

/* How far this node is in the log. */
struct sql_progress_figures {
    uint64_t last_index;    /* the last entry appended on this node */
    uint64_t durable_index; /* the last entry synced on this node */
    uint64_t commit_index;  /* as far as this node has heard */
    uint64_t applied_index;
    uint64_t checkpoint_index;
    uint64_t checkpoint_time_ms; /* since 1970; 0: not known */
    uint64_t applied_time_us;    /* the commit time of the last applied entry; 0: it has none */
    /* Time since the applied state was last known to be current; UINT64_MAX: never. */
    uint64_t age_ms;
    /* Times of the last startup's recovery, since 1970; 0: not reached yet. */
    int64_t recovery_start_us, recovery_end_us;
    uint64_t checkpoints_timed, checkpoints_requested, checkpoints_ms; /* since the node started */

    uint64_t node_id;
    uint64_t segment_size;
    uint32_t timeline;
    bool standalone; /* the node commits without Raft */
    bool has_leader; /* the node knows a leader, or needs none */
    bool leads;
    bool log_is_busy;
    char leader_address[LIMIT_ADDRESS_SIZE_MAX + 1]; /* the leader's peer address; "": not known */
};

struct sql_log_calls {
    uint64_t count;
    uint64_t us, us_max;
};

enum { SQL_LOG_FILE_NAME_SIZE = 25 };

/* Log statistics. The counters cover the Raft log and the local WAL since startup. The other fields
 * describe the log through which the node commits. */
struct sql_log_figures {
    uint64_t index; /* input: 'file' and 'offset' return the log position after this entry */
    /* The segment's name; "" if the log does not contain entry 'index'. */
    char file[SQL_LOG_FILE_NAME_SIZE];
    uint64_t offset;

    bool is_local; /* the local WAL, not the Raft log */
    uint64_t last_index;
    uint64_t durable_index;
    uint64_t records, size, buffers_full;
    struct sql_log_calls writes, syncs;
};

/* Times in milliseconds since 1970, or 0 if the node does not know the voters' clocks. */
struct sql_clock_figures {
    uint64_t voters_ms;
    uint64_t trusted_ms; /* the time used for retention */
};

struct sql_space_figures {
    bool retries;          /* input: a checkpoint that waits for disk space tries again now */
    struct err err;        /* ERR_NO_SPACE if it still waits */
    struct err compaction; /* ERR_NO_SPACE if a node lacks the space for the planned compaction */
};

struct sql_slot_figures {
    const char *slot; /* input: the name of the replication slot */
    bool active;      /* a change stream on this node is reading the slot */
};

enum { SQL_TIER_NUMBERS_MAX = 32, SQL_TIER_CLAIMS_MAX = 8, SQL_TIER_TEXT_SIZE = 400 };

struct sql_tier_number {
    const char *column; /* a column name of pg_stat_tier */
    uint64_t value;
};

struct sql_tier_blocker {
    const char *cause; /* "": nothing blocks */
    char text[SQL_TIER_TEXT_SIZE];
};

/* The state of tiering. All pointers in it refer to string literals. */
struct sql_tier_figures {
    char store[SQL_TIER_TEXT_SIZE]; /* the URL; "": none */
    struct sql_tier_number numbers[SQL_TIER_NUMBERS_MAX];
    size_t number_count;
    struct sql_tier_blocker cooling, thawing, deleting;
    char held_detail[SQL_TIER_TEXT_SIZE];
    uint64_t foreign_claims[SQL_TIER_CLAIMS_MAX];
    size_t foreign_claim_count;
    char last_error[SQL_TIER_TEXT_SIZE];
};

struct sql_erasure_member {
    char name[LIMIT_NAME_SIZE_MAX + 1];
    bool is_spare; /* a spare receives no log entries */
    bool is_down;  /* as far as this node can tell */
    bool has_set_aside;
    bool waits_for_archive;
    uint64_t index_done; /* log index of the last erasure that the member has completed */
    const char *wait;    /* static text: what the member's next erasure is waiting for */
};

struct sql_erasure_figures {
    struct sql_erasure_member members[LIMIT_NODES_MAX];
    size_t count;
};

struct kept_pin;

/* The checkpoints that the node keeps for RESTORE. */
struct sql_kept_figures {
    struct buf *list;     /* input: gets the result of kept_list_encode(); may be NULL */
    uint64_t pin_index;   /* input: the checkpoint to pin; 0: none */
    struct kept_pin *pin; /* the caller owns it; NULL: that checkpoint is not kept */
    size_t count;
    uint64_t size; /* bytes of the files that nothing else needs */
    bool is_read_replica;
};

/* Bytes of the files in the data directory. They come from sql_backend.measure_disk(). */
struct sql_disk_figures {
    uint64_t checkpoints, raft_log, local_wal, cache, exports, set_aside, other;
};

/* Fetches the statistics of 'kind' from the node, and waits for them. Fails with 0A000 if the
 * statement does not run on a node. */
bool sql_figures_read(struct sql_context *c, enum sql_figures_kind kind, void *figures);
/* Returns 'time_ns', a reading of this node's clock, or the cluster's retention time if that clock
 * is far from it. Waits for the node, and never fails. */
int64_t sql_trusted_time(const struct sql_context *c, int64_t time_ns);
/* Returns the earlier of now() and sql_trusted_time(), so that a fast clock expires no data
 * early. */
int64_t sql_earliest_now(const struct sql_context *c);

#endif
