/* SPDX-License-Identifier: Apache-2.0 */
/* The replicated state: catalog, settings, sessions, members, series and rows.
 *
 * tsdb_apply() is a function of the state and the entry alone: the same entries
 * give the same state, answers and bytes on every node. A checkpoint is the
 * state after one index as immutable files in 'dir':
 *
 *   dir/checkpoint-<16 hex digits of the index>   manifest: everything but the rows, and the list of parts
 *   dir/part-<32 hex digits of its content's hash> rows of one VGroup
 *   dir/incoming/                                  a checkpoint on its way from a peer
 *
 *   tsdb_open ──► LIVE ── apply(CHECKPOINT) ──► FROZEN ── checkpoint_finish ──► LIVE ...
 *
 * In FROZEN the rows up to the checkpoint's index are immutable and are being
 * written by tsdb_checkpoint_step(), while later entries are applied to new
 * memory tables. The next CHECKPOINT entry must wait until LIVE (safety-rules.md E2).
 *
 * Checkpoints, snapshots, repair and salvage have their own headers beside
 * this one: tsdb_checkpoint.h, tsdb_install.h, tsdb_repair.h, tsdb_rescue.h.
 *
 * Threads: one owner, the apply lane. What may run elsewhere says so. Views are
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
    TSDB_WEAKEN_FENCING = 1 << 0,          /* L2: a command of an ended lease is applied */
    TSDB_WEAKEN_FENCED_REPEATS = 1 << 1,   /* L3: the lease is checked before the request id */
    TSDB_WEAKEN_STORED_LEASES = 1 << 2,    /* L4: a checkpoint holds no leases */
    TSDB_WEAKEN_TIME_TOMBSTONES = 1 << 3,  /* K1: an update of a hypertable sets no marks */
    TSDB_WEAKEN_TIME_CONFLICTS = 1 << 4,   /* K2: a change of a hypertable ignores appends */
    TSDB_WEAKEN_ROW_VERSIONS = 1 << 5,     /* N1: a row of an ordinary table is replaced in place */
    TSDB_WEAKEN_RESERVATIONS = 1 << 6,     /* T1: a contested reservation is accepted */
    TSDB_WEAKEN_OLD_CHECKS = 1 << 7,       /* T2: a check from before the checkpoint is accepted */
    TSDB_WEAKEN_TABLE_VERSIONS = 1 << 8,   /* T4: a step may name any version of its table */
    TSDB_WEAKEN_STORED_CLOSURES = 1 << 9,  /* T7: a checkpoint is loaded with all tables open */
    TSDB_WEAKEN_STORED_COUNTERS = 1 << 10, /* T7: a checkpoint holds no counters */
    TSDB_WEAKEN_ROLLUP_ADVANCE = 1 << 11,  /* R1: a watermark marks nothing that it passes */
    TSDB_WEAKEN_ROLLUP_CLEARING = 1 << 12, /* R2: a refresh also clears newer marks */
    TSDB_WEAKEN_ROLLUP_ORDER = 1 << 13,    /* R3: an overtaken refresh is accepted */
    TSDB_WEAKEN_ROLLUP_EMPTY = 1 << 14,    /* R4: a bucket that has become empty stays */
    TSDB_WEAKEN_ROLLUP_LEVELS = 1 << 15,   /* R5: a write marks no stacked view */
    TSDB_WEAKEN_ROLLUP_HOLD = 1 << 16,     /* R6: expiry passes marks and watermarks */
    TSDB_WEAKEN_ROLLUP_CUTOFF = 1 << 17,   /* R7: a cutoff stops within a bucket */
    TSDB_WEAKEN_ROLLUP_FROZEN = 1 << 18, /* R8: a cleared cutoff takes the frozen boundary along */
};

struct cold_store;

struct tsdb_options {
    struct io *io;
    const struct log *log;     /* may be NULL */
    const char *dir;           /* of the checkpoints alone; made if missing */
    uint64_t checkpoint_index; /* what the control file names; 0: none, the state is empty */
    uint64_t key_cache_size;   /* bytes for the indexes of ordinary tables; 0: a default */
    struct cold_store *cold;   /* reads cold parts, and outlives the state; NULL: there is none */
    bool forget_sessions;      /* test switch for safety-rules.md E1; a release build ignores it */
    unsigned weaken;           /* enum tsdb_weaken */
    unsigned tier_weaken;      /* enum tier_weaken */
    /* For replaying another cluster's log (rule O13). A part that cools keeps its own bytes, whatever
     * was uploaded, and its file stays. */
    bool ignores_keys;
};

/* Opens the state of a checkpoint. ERR_CORRUPT: the manifest is damaged or gone. Of
 * the parts only headers and indexes are read here; one that is damaged or gone is
 * logged, the rest can be used (see tsdb_damaged()). */
MUST_CHECK enum err_code tsdb_open(const struct tsdb_options *options, struct tsdb **out,
                                   struct err *e);
void tsdb_close(struct tsdb *db); /* NULL is fine; no view may be pinned */

uint64_t tsdb_applied_index(const struct tsdb *db);
uint64_t tsdb_applied_term(const struct tsdb *db);
uint64_t tsdb_checkpoint_index(const struct tsdb *db); /* last finished one */
bool tsdb_frozen(const struct tsdb *db);
/* Any thread. The cluster version (proto/cluster_version.h), and the index of the entry that last
 * raised it, which is 0 at version 1. */
uint32_t tsdb_cluster_version(const struct tsdb *db);
uint64_t tsdb_cluster_version_index(const struct tsdb *db);
/* Any thread. The commit time (proto/command.h) of the entry that is being applied, or else of the
 * last one. It never falls. 0: no entry had one yet. */
uint64_t tsdb_commit_time_us(const struct tsdb *db);
/* Owner, or while it is idle: parts of a large change wait for its other parts. */
bool tsdb_has_open_change(const struct tsdb *db);
size_t tsdb_memory_size(const struct tsdb *db); /* bytes in memory tables */
/* The same of states that are over, and kept by their readers alone; as of the last change. */
size_t tsdb_retained_size(const struct tsdb *db);
/* Any thread. Bytes of the indexes of ordinary tables, and the most that they may take. */
size_t tsdb_key_cache_size(const struct tsdb *db);
size_t tsdb_key_cache_limit(const struct tsdb *db);
/* Room that the manifest of the next checkpoint will take, about: as much as the last one, and
 * all that series have brought since. */
uint64_t tsdb_manifest_size(const struct tsdb *db);

/* --- applying --- */

/* The answer to one command, kept for repeats of its (session, sequence). */
struct tsdb_result {
    enum command_kind kind;
    enum err_code code;         /* of the command: the same on every node */
    bool repeated;              /* an earlier answer, given again */
    bool session_unknown;       /* refused for that alone: this attempt had no effect */
    bool cold;                  /* it lacks rows of cold parts, and is not kept for repeats (O6) */
    uint64_t index;             /* where it took effect (first time) */
    uint64_t session;           /* OPEN_SESSION: the new one */
    uint64_t rows;              /* WRITE; DELETE, SET_TAGS: series that it concerns */
    uint64_t transaction_id;    /* that it committed; 0: none. Only tsdb_apply() reports it */
    struct write_losses losses; /* a repeat after a restart or a snapshot has none */
    char text[200];             /* why it failed, or a warning about a setting */
};

struct tsdb_results {
    struct tsdb_result *items; /* one per command, in order; owned, reused */
    size_t count;
    size_t capacity;
};

void tsdb_results_deinit(struct tsdb_results *r);

/* Applies one COMMAND entry. Entries at or below the applied index are skipped
 * (results->count = 0). An error is never the command's: it means that this
 * node can't go on (an entry that cannot be decoded, a disk that fails). */
MUST_CHECK enum err_code tsdb_apply(struct tsdb *db, uint64_t index, uint64_t term,
                                    struct bytes entry, struct tsdb_results *results,
                                    struct err *e);
/* Owner. Entries up to 'index' are of a log that has lost some: a session that none of
 * them has opened or closed is taken for one that is open. 0: the log is over. Never for
 * entries that other nodes apply as well (safety-rules.md W1). */
void tsdb_expect_gaps(struct tsdb *db, uint64_t index);
/* Any other entry moves the applied index on; a membership entry also replaces
 * the stored configuration (opaque bytes). */
void tsdb_apply_barrier(struct tsdb *db, uint64_t index, uint64_t term);
void tsdb_apply_configuration(struct tsdb *db, uint64_t index, uint64_t term,
                              struct bytes configuration);
/* Borrowed until the next apply; empty: none yet. */
struct bytes tsdb_configuration(const struct tsdb *db, uint64_t *index);

/* What a write brings; zeros: it is none, or refused. */
struct tsdb_load {
    uint64_t vgroups;     /* a bit for each that it has rows of */
    uint64_t memory_size; /* that its rows may take, at most */
};

/* Leader, before it proposes: refuses what apply would refuse for certain now
 * (unknown table, wrong type, too large), so that most bad requests cost no log.
 * Apply validates again. Any thread. */
MUST_CHECK enum err_code tsdb_validate(struct tsdb *db, const struct command *command,
                                       struct tsdb_load *load, struct err *e);

/* --- retention (safety-rules.md E5) --- */

/* Whether the tables would lose rows in parts if the log said that it is 'now_ms'
 * since 1970, and the last time it did is long enough ago. Any thread. */
bool tsdb_retention_due(struct tsdb *db, uint64_t now_ms);

/* --- members, as the state knows them (identity, safety-rules.md B2) --- */

struct tsdb_node {
    uint64_t directory_id;
    uint64_t start_counter; /* highest that was stored */
    uint64_t nonce;         /* of that start */
    uint64_t removed;       /* 0: it was not; else its place among all removals, from 1 on */
    char name[LIMIT_NAME_SIZE_MAX + 1];
    char peer_address[LIMIT_ADDRESS_SIZE_MAX + 1];
    char client_address[LIMIT_ADDRESS_SIZE_MAX + 1];
};

/* Borrowed until the next apply. */
const struct tsdb_node *tsdb_nodes(const struct tsdb *db, size_t *count);
bool tsdb_cluster_formed(const struct tsdb *db);

/* --- settings: one table of all (tsdb/settings/settings.h) --- */

/* The canonical text of a setting's value in force. NULL: no such setting. */
const char *tsdb_setting(const struct tsdb *db, const char *name);
/* Any thread. As settings_value(). */
int64_t tsdb_setting_value(struct tsdb *db, enum setting_key key);

struct settings;
struct catalog;
struct access;

/* Any thread. All values as they are now; one reference, the caller's. */
struct settings *tsdb_settings(struct tsdb *db);
/* Any thread. The databases and tables as they are now; one reference, the caller's. */
struct catalog *tsdb_catalog(struct tsdb *db);
/* Any thread. The users and their rights as they are now; one reference, the caller's. */
struct access *tsdb_access(struct tsdb *db);

/* --- questions for the Admin service, answered from what is applied --- */

enum tsdb_question {
    TSDB_LIST_SETTINGS, /* request and answer: the tidemark.v1 messages, encoded */
    TSDB_GET_SETTING,
    TSDB_LIST_DATABASES,
    TSDB_LIST_TABLES,
};

/* Any thread. */
MUST_CHECK enum err_code tsdb_ask(struct tsdb *db, enum tsdb_question question,
                                  struct bytes request, struct buf *answer, struct err *e);

/* What the parts hold, and what checkpoints have written since this tsdb was opened. */
struct tsdb_storage {
    uint64_t cold_parts, cold_size; /* the share of the object store in 'parts' and 'size' */
    uint64_t parts;
    uint64_t rows;
    uint64_t size;
    uint64_t written;
    uint64_t written_first; /* of it: rows that were in no part before */
};

struct tsdb_storage tsdb_storage(struct tsdb *db); /* any thread */

/* --- reading rows --- */

struct tsdb_view; /* the state after one index; pins what it needs */

/* Owner only. */
struct tsdb_view *tsdb_view_pin(struct tsdb *db);
uint64_t tsdb_view_index(const struct tsdb_view *v);
/* Any thread, after its last use; once. */
void tsdb_view_unpin(struct tsdb_view *v);
/* Any one thread. The hash of the whole state at the view's index: catalog,
 * settings, sessions, members and all rows by decoded content in order. For cold and thawed
 * parts it takes their entries in place of their rows. Takes minutes
 * when there are many: ERR_CANCELLED soon after tsdb_view_stop(). */
MUST_CHECK enum err_code tsdb_view_hash(struct tsdb_view *v, struct hash128 *hash, struct err *e);
/* Any thread, before the unpin. */
void tsdb_view_stop(struct tsdb_view *v);

/* tsdb/query/scan.h reads the rows of a view. */

#endif
