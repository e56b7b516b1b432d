/* SPDX-License-Identifier: Apache-2.0 */
/* The replicated state: catalog, settings, sessions, members, series and rows.
 *
 * tsdb_apply() is a function of the state and the entry alone: the same entries give the same
 * state, answers and bytes on every node. A checkpoint is the state after one index as immutable
 * files in 'dir':
 *
 *   dir/checkpoint-<16 hex digits of the index>   manifest: everything but the rows, and the list of parts
 *   dir/part-<32 hex digits of its content's hash> rows of one VGroup
 *   dir/incoming/                                  a checkpoint on its way from a peer
 *
 *   tsdb_open ──► LIVE ── apply(CHECKPOINT) ──► FROZEN ── checkpoint_finish ──► LIVE ...
 *
 * In FROZEN the rows up to the checkpoint's index are immutable and are being written by
 * tsdb_checkpoint_step(), while later entries are applied to new memory tables. The next CHECKPOINT
 * entry must wait until LIVE (safety-rules.md E2).
 *
 * Checkpoints, snapshots, repair and salvage have their own headers beside this one:
 * tsdb_checkpoint.h, tsdb_install.h, tsdb_repair.h, tsdb_rescue.h.
 *
 * Threads: one owner, the apply lane. Functions that other threads may call are marked. Views are
 * pinned by the owner and may be read by any one thread. */
#ifndef TIDEMARK_TSDB_TSDB_H
#define TIDEMARK_TSDB_TSDB_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "base/hash.h"
#include "base/limits.h"
#include "base/log.h"
#include "io/io.h"
#include "proto/command.h"
#include "tsdb/apply/write_losses.h"
#include "tsdb/settings/setting_key.h"

struct tsdb;

/* Test switches, each of which disables a safety rule of the state. A release build ignores them. */
enum tsdb_weaken {
    TSDB_WEAKEN_FENCING = 1 << 0,         /* L2: a command of an ended lease is applied */
    TSDB_WEAKEN_FENCED_REPEATS = 1 << 1,  /* L3: the lease is checked before the request id */
    TSDB_WEAKEN_STORED_LEASES = 1 << 2,   /* L4: a checkpoint holds no leases */
    TSDB_WEAKEN_TIME_TOMBSTONES = 1 << 3, /* K1: an update of a hypertable adds no row tombstones */
    TSDB_WEAKEN_TIME_CONFLICTS = 1 << 4,  /* K2: a change of a hypertable ignores appends */
    TSDB_WEAKEN_ROW_VERSIONS = 1 << 5,    /* N1: a row of an ordinary table is replaced in place */
    TSDB_WEAKEN_RESERVATIONS = 1 << 6,    /* T1: a contested reservation is accepted */
    TSDB_WEAKEN_OLD_CHECKS = 1 << 7,      /* T2: a check from before the checkpoint is accepted */
    TSDB_WEAKEN_TABLE_VERSIONS = 1 << 8,  /* T4: a step may name any version of its table */
    TSDB_WEAKEN_STORED_CLOSURES = 1 << 9, /* T7: a checkpoint is loaded with all tables open */
    TSDB_WEAKEN_STORED_COUNTERS = 1 << 10, /* T7: a checkpoint holds no counters */
    /* R1: an advancing watermark does not mark the buckets it passes as dirty. */
    TSDB_WEAKEN_ROLLUP_ADVANCE = 1 << 11,
    TSDB_WEAKEN_ROLLUP_CLEARING = 1 << 12, /* R2: a refresh also clears newer marks */
    TSDB_WEAKEN_ROLLUP_ORDER = 1 << 13,    /* R3: an overtaken refresh is accepted */
    TSDB_WEAKEN_ROLLUP_EMPTY = 1 << 14,    /* R4: a bucket that has become empty stays */
    TSDB_WEAKEN_ROLLUP_LEVELS = 1 << 15,   /* R5: a write marks no stacked view */
    TSDB_WEAKEN_ROLLUP_HOLD = 1 << 16,     /* R6: expiry passes marks and watermarks */
    TSDB_WEAKEN_ROLLUP_CUTOFF = 1 << 17,   /* R7: a cutoff stops within a bucket */
    /* R8: clearing the retention cutoff also resets the frozen boundary. */
    TSDB_WEAKEN_ROLLUP_FROZEN = 1 << 18,
    TSDB_WEAKEN_ROLLUP_LATE = 1 << 19, /* R20: late rows expire before they are absorbed */
};

struct cold_store;

struct tsdb_options {
    struct io *io;
    const struct log *log; /* may be NULL */
    const char *dir;       /* directory used only for checkpoints; created if missing */
    /* The checkpoint named by the control file; 0: start with an empty state. */
    uint64_t checkpoint_index;
    uint64_t key_cache_size; /* bytes for the indexes of ordinary tables; 0: a default */
    struct cold_store *cold; /* reads cold parts, and outlives the state; NULL: there is none */
    bool forget_sessions;    /* test switch for safety-rules.md E1; a release build ignores it */
    unsigned weaken;         /* enum tsdb_weaken */
    unsigned tier_weaken;    /* enum tier_weaken */
    /* Set when replaying another cluster's log (rule O13). A part that becomes cold keeps its local
     * contents and file, regardless of what that cluster uploaded. */
    bool ignores_keys;
};

/* Loads the state from a checkpoint. ERR_CORRUPT: the manifest is corrupt or missing. Only the
 * headers and indexes of parts are read. A corrupt or missing part is logged, and the rest of the
 * state remains usable (see tsdb_damaged()). */
MUST_CHECK enum err_code tsdb_open(const struct tsdb_options *options, struct tsdb **out,
                                   struct err *e);
void tsdb_close(struct tsdb *db); /* NULL is fine; no view may be pinned */

uint64_t tsdb_applied_index(const struct tsdb *db);
uint64_t tsdb_applied_term(const struct tsdb *db);
uint64_t tsdb_checkpoint_index(const struct tsdb *db); /* index of the last finished checkpoint */
bool tsdb_frozen(const struct tsdb *db);
/* Any thread. The cluster version (proto/cluster_version.h), and the index of the entry that last
 * raised it, which is 0 at version 1. */
uint32_t tsdb_cluster_version(const struct tsdb *db);
uint64_t tsdb_cluster_version_index(const struct tsdb *db);
/* Any thread. The commit time (proto/command.h) of the entry that is being applied, or else of the
 * last one. It never falls. 0: no entry had one yet. */
uint64_t tsdb_commit_time_us(const struct tsdb *db);
/* Returns whether some, but not all, fragments of a large command have been applied. Call it on the
 * owner thread, or while that thread is idle. */
bool tsdb_has_open_change(const struct tsdb *db);
size_t tsdb_memory_size(const struct tsdb *db); /* bytes in memory tables */
/* Returns the bytes of memory that only readers of superseded states keep alive, as of the last
 * state change. */
size_t tsdb_retained_size(const struct tsdb *db);
/* Any thread. Bytes of the indexes of ordinary tables, and the most that they may take. */
size_t tsdb_key_cache_size(const struct tsdb *db);
size_t tsdb_key_cache_limit(const struct tsdb *db);
/* Estimates the size of the next manifest in bytes: the size of the last one plus the growth of
 * series data since then. */
uint64_t tsdb_manifest_size(const struct tsdb *db);

/* --- applying --- */

/* The result of one command. It is stored for retries with the same session and sequence. */
struct tsdb_result {
    enum command_kind kind;
    enum err_code code; /* the command's status, identical on every node */
    enum err_cause cause;
    bool repeated; /* this is the stored result of an earlier attempt */
    /* Refused only because the session is unknown; this attempt had no effect. */
    bool session_unknown;
    bool cold; /* the command needs rows of cold parts; the result is not stored for retries (O6) */
    uint64_t index;   /* log index at which the command first took effect */
    uint64_t session; /* OPEN_SESSION: id of the new session */
    uint64_t rows;    /* WRITE: number of rows. DELETE, SET_TAGS: number of affected series */
    uint64_t transaction_id; /* id of the committed transaction, or 0. Only tsdb_apply() sets it */
    struct write_losses losses; /* empty for a retry after a restart or snapshot install */
    char text[200];             /* error message, or a warning about a setting */
};

struct tsdb_results {
    struct tsdb_result *items; /* one per command, in order; owned, reused */
    size_t count;
    size_t capacity;
};

void tsdb_results_deinit(struct tsdb_results *r);

/* Applies one COMMAND entry. Entries at or below the applied index are skipped (results->count =
 * 0). The errors of commands go into 'results'. A returned error means that this node cannot
 * continue, because the entry cannot be decoded or the disk has failed. */
MUST_CHECK enum err_code tsdb_apply(struct tsdb *db, uint64_t index, uint64_t term,
                                    struct bytes entry, struct tsdb_results *results,
                                    struct err *e);
/* Declares that the log up to 'index' has lost entries. A session that no surviving entry opened or
 * closed is then assumed to be open. Pass 0 when that replay ends. Never use this for entries that
 * other nodes also apply (safety-rules.md W1). Owner thread only. */
void tsdb_expect_gaps(struct tsdb *db, uint64_t index);
/* These apply entries other than commands. Both advance the applied index. A membership entry also
 * replaces the stored Raft configuration (opaque bytes). */
void tsdb_apply_barrier(struct tsdb *db, uint64_t index, uint64_t term);
void tsdb_apply_configuration(struct tsdb *db, uint64_t index, uint64_t term,
                              struct bytes configuration);
/* Returns the stored Raft configuration, or empty bytes if there is none yet. Valid until the next
 * apply. */
struct bytes tsdb_configuration(const struct tsdb *db, uint64_t *index);

/* The load that a write adds. All zero if the command is not a write or is refused. */
struct tsdb_load {
    uint64_t vgroups;     /* bit mask of the VGroups that receive rows */
    uint64_t memory_size; /* upper bound on the memory for the rows, in bytes */
};

/* Validates a command on the leader before it is proposed, so that most bad requests never reach
 * the log. Rejects only commands that would certainly fail if applied now (unknown table, wrong
 * type, too large). Apply validates again. Any thread. */
MUST_CHECK enum err_code tsdb_validate(struct tsdb *db, const struct command *command,
                                       struct tsdb_load *load, struct err *e);

/* --- retention (safety-rules.md E5) --- */

/* Returns whether advancing the retention cutoffs to 'now_ms' (since 1970) would expire rows in
 * parts. Only tables whose cutoff last advanced long enough ago count. Any thread. */
bool tsdb_retention_due(struct tsdb *db, uint64_t now_ms);

/* --- members, as the state knows them (identity, safety-rules.md B2) --- */

struct tsdb_node {
    uint64_t directory_id;
    uint64_t start_counter; /* highest start count recorded for the node */
    uint64_t nonce;         /* nonce of the start that 'start_counter' counts */
    uint64_t removed;       /* ordinal of the node's removal, from 1; 0: not removed */
    char name[LIMIT_NAME_SIZE_MAX + 1];
    char peer_address[LIMIT_ADDRESS_SIZE_MAX + 1];
    char client_address[LIMIT_ADDRESS_SIZE_MAX + 1];
};

/* Returns the known nodes. The array is valid until the next apply. */
const struct tsdb_node *tsdb_nodes(const struct tsdb *db, size_t *count);
bool tsdb_cluster_formed(const struct tsdb *db);

/* --- cluster settings (tsdb/settings/settings.h) --- */

/* The canonical text of a setting's value in force. NULL: no such setting. */
const char *tsdb_setting(const struct tsdb *db, const char *name);
/* Any thread. As settings_value(). */
int64_t tsdb_setting_value(struct tsdb *db, enum setting_key key);

struct settings;
struct catalog;
struct access;

/* Returns the current settings. The caller owns one reference. Any thread. */
struct settings *tsdb_settings(struct tsdb *db);
/* Returns the current catalog. The caller owns one reference. Any thread. */
struct catalog *tsdb_catalog(struct tsdb *db);
/* Returns the current users and their rights. The caller owns one reference. Any thread. */
struct access *tsdb_access(struct tsdb *db);

/* --- read requests of the Admin service, answered from the applied state --- */

enum tsdb_question {
    TSDB_LIST_SETTINGS, /* requests and responses are encoded tidemark.v1 messages */
    TSDB_GET_SETTING,
    TSDB_LIST_DATABASES,
    TSDB_LIST_TABLES,
};

/* Answers an encoded Admin request from the applied state. Any thread. */
MUST_CHECK enum err_code tsdb_ask(struct tsdb *db, enum tsdb_question question,
                                  struct bytes request, struct buf *answer, struct err *e);

/* Storage statistics: totals of all parts, and the bytes that checkpoints have written since this
 * tsdb was opened. */
struct tsdb_storage {
    uint64_t cold_parts, cold_size; /* the share of the object store in 'parts' and 'size' */
    uint64_t parts;
    uint64_t rows;
    uint64_t size;
    uint64_t written;
    uint64_t written_first; /* the portion of 'written' for rows that were not yet in any part */
};

struct tsdb_storage tsdb_storage(struct tsdb *db); /* any thread */

/* --- reading rows --- */

struct tsdb_view; /* a read snapshot of the state after one log index */

/* Pins a view of the current state. Owner thread only. */
struct tsdb_view *tsdb_view_pin(struct tsdb *db);
uint64_t tsdb_view_index(const struct tsdb_view *v);
/* Releases a view. Call it exactly once, after the last use. Any thread. */
void tsdb_view_unpin(struct tsdb_view *v);
/* Hashes the whole state at the view's index: catalog, settings, sessions, members, and all decoded
 * rows in order. For cold and thawed parts it hashes their metadata entries instead of their rows.
 * This can take minutes. It returns ERR_CANCELLED soon after tsdb_view_stop(). Any one thread. */
MUST_CHECK enum err_code tsdb_view_hash(struct tsdb_view *v, struct hash128 *hash, struct err *e);
/* Cancels tsdb_view_hash(). The view must still be pinned. Any thread. */
void tsdb_view_stop(struct tsdb_view *v);

/* tsdb/query/scan.h reads the rows of a view. */

#endif
