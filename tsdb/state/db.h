/* SPDX-License-Identifier: Apache-2.0 */
/* The struct behind tsdb.h, for the modules that carry out its functions. */
#ifndef TIDEMARK_TSDB_DB_H
#define TIDEMARK_TSDB_DB_H

#include <stdatomic.h>

#include "proto/large_change.h"
#include "tsdb/state/nodes.h"
#include "tsdb/state/sessions.h"
#include "tsdb/state/version.h"
#include "tsdb/store/write_batch.h"
#include "tsdb/tier_weaken.h"
#include "tsdb/tsdb.h"

struct archive_state;
struct change_log;
struct freeze;
struct kept_causes;
struct key_cache;
struct last_backup_state;
struct last_rows;
struct merge;
struct tier_files;
struct compaction_task;

struct tsdb {
    struct io *io;
    const struct log *log;
    char dir[IO_PATH_MAX];
    unsigned weaken;      /* see db_is_weakened() */
    unsigned tier_weaken; /* see tier_is_weakened() */
    bool ignores_keys;

    struct versions versions;
    struct last_rows *last_rows; /* used only by readers */
    struct part_cache *part_cache;
    struct part_cache *column_cache; /* see store/column_cache.h */
    struct cold_store *cold;         /* borrowed; may be NULL */
    struct tier_files *tier_files;
    struct key_cache *key_cache;
    struct sessions *sessions;
    struct change_log *changes;
    struct nodes nodes;
    struct hash128 nodes_hash; /* hash of the encoded 'nodes' */
    struct buf configuration;
    uint64_t configuration_index; /* log index of 'configuration'; 0: none */
    struct buf sections;          /* the encoded manifest sections (sections.h) */
    struct hash128 sections_hash;
    struct archive_state *archive;
    struct last_backup_state *last_backup;
    struct kept_causes *kept_causes;  /* see kept_search_collect(); may be NULL */
    _Atomic uint32_t cluster_version; /* a copy of the current catalog's cluster version */
    _Atomic uint64_t cluster_version_index;
    uint64_t part_format_index; /* the last raise of the version that changed the format of parts */

    _Atomic uint64_t applied_index;
    _Atomic uint64_t applied_term;
    _Atomic uint64_t checkpoint_index;
    _Atomic uint64_t commit_time_us;
    _Atomic uint64_t clock_index; /* for this and clock_ahead_ms, see struct clock_state */
    _Atomic uint64_t clock_ahead_ms;
    uint64_t gaps_until; /* entries up to this index may come after a lost entry */
    /* The highest lease id that this process has seen end; used only after lost entries. */
    uint64_t lease_ended_max;
    /* NULL except while a standalone node replays a log with lost entries. */
    struct gap_recall *gap_recall;
    uint64_t series_id_next;
    _Atomic uint64_t series_count; /* series in all tables */
    _Atomic uint64_t series_size;  /* bytes of the tags of all series */
    /* Bytes of the last manifest, plus an estimate for the series added since. */
    _Atomic uint64_t manifest_size;
    _Atomic uint64_t series_memory; /* see tsdb_series.h */
    _Atomic uint64_t series_budget;
    _Atomic uint64_t series_files_size;
    _Atomic uint64_t series_removed;
    _Atomic uint64_t emptied_index; /* the last entry that may have left a series without rows */
    /* The last entry that demands the removal of all empty series. */
    _Atomic uint64_t sweep_wanted_index;
    _Atomic uint64_t frozen_index; /* index of the last checkpoint, even if it is not written yet */
    atomic_bool has_ended;         /* some table has had ended series since the state was opened */
    _Atomic uint64_t retired_index; /* the last checkpoint that took a list of retirement.h */
    _Atomic uint64_t loaded_size;   /* bytes of the ended series that all views hold */
    _Atomic uint64_t series_woken;
    bool awaits_repair;       /* see tsdb_awaits_repair() */
    struct err ended_failure; /* a read that failed in the middle of an entry (rule Y2) */
    uint64_t generation_next;
    atomic_size_t memory_size;
    atomic_size_t retained_size;
    _Atomic uint64_t written; /* bytes of parts written since the tsdb was opened */
    _Atomic uint64_t written_first;
    _Atomic uint64_t held_size; /* see tsdb_held_size() */
    uint64_t index_kept;        /* index of the oldest manifest that the last tsdb_clean() kept */
    _Atomic uint64_t index_needed;  /* see tsdb_tier_index_needed() */
    _Atomic uint64_t index_cleaned; /* see tsdb_cleaned_index() */

    struct freeze *freeze; /* the frozen state that a checkpoint is writing; NULL: none */
    atomic_bool frozen;
    struct merge *merge; /* the current compaction; NULL: none */
    /* The checkpoint that planned 'merge'; 0: only the checkpoint code may touch 'merge'. */
    _Atomic uint64_t merge_index;
    atomic_bool merge_awaits_quiet; /* see struct compaction_task */
    struct write_batch batch;
    struct large_change large;
    struct buf unpacked; /* the decompressed commands of the entry that is being applied */
};

/* Returns the rule for duplicate rows. A memory table keeps the rule that was set when it was
 * created. */
static inline enum dedup_rule db_dedup_rule(const struct settings *s)
{
    return (enum dedup_rule)settings_value(s, SETTING_KEY_DEDUP_RULE);
}

static inline bool db_is_weakened(const struct tsdb *db, enum tsdb_weaken rule)
{
#ifdef TIDEMARK_VERIFY
    return (db->weaken & (unsigned)rule) != 0;
#else
    (void)db;
    (void)rule;
    return false;
#endif
}

/* Whether writes over cold rows are refused (safety rule O6). This holds after lost entries too,
 * because the log also contains the writes that were refused. */
static inline bool db_refuses_cold_writes(const struct tsdb *db)
{
    return !tier_is_weakened(db->tier_weaken, TIER_WEAKEN_LATE_WRITES);
}

/* Recomputes db->nodes_hash, the hash of the node list. */
void db_update_nodes_hash(struct tsdb *db);
/* Recomputes the memory usage. Call it after rows were stored or memory was freed. */
void db_update_memory_size(struct tsdb *db);
/* Recomputes db->index_needed. Call it after versions were freed or manifests removed. */
void db_update_index_needed(struct tsdb *db);
/* Adds 'more' bytes to the size estimate of the next manifest. */
void db_grow_manifest(struct tsdb *db, uint64_t more);
/* Makes the users and rights current. Takes the reference. */
void db_put_access(struct tsdb *db, struct access *access);
void db_put_counter(struct tsdb *db, uint64_t table_id, struct counter counter);
/* The index of the last CHECKPOINT entry, whether or not its files are written. */
uint64_t db_last_checkpoint(const struct tsdb *db);
/* Recounts the series of all tables, as is needed after series were removed. */
void db_count_series(struct tsdb *db);
/* Call this before a command is applied. ERR_FULL: the command would exceed the limit on the series
 * of a table. */
MUST_CHECK enum err_code db_check_table_series(const struct tsdb *db, const struct command *command,
                                               struct err *e);
/* Returns ERR_RANGE if entry 'index' may not add 'count' series to the database in catalog 'c'. */
MUST_CHECK enum err_code db_check_series_quota(const struct tsdb *db, const struct catalog *c,
                                               struct bytes database, uint64_t count,
                                               uint64_t index, struct err *e);
/* Returns ERR_FULL if the command adds series while the series memory budget is used up. Any thread
 * may call it. */
MUST_CHECK enum err_code db_check_series_budget(const struct tsdb *db, const struct version *v,
                                                const struct command *command, struct err *e);

/* Replaces the current compaction with 'task'. A zeroed task means no compaction. Only the thread
 * that owns the tsdb may call it. */
void db_begin_merge(struct tsdb *db, const struct compaction_task *task,
                    const struct part_set *parts, struct catalog *catalog,
                    struct tombstones *tombstones);

/* Durably creates a directory, unless it exists. */
MUST_CHECK enum err_code db_make_dir(struct io *io, const char *dir, struct err *e);

#endif
