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
    struct last_rows *last_rows; /* readers' alone */
    struct part_cache *part_cache;
    struct part_cache *column_cache; /* of store/column_cache.h */
    struct cold_store *cold;         /* borrowed; may be NULL */
    struct tier_files *tier_files;
    struct key_cache *key_cache;
    struct sessions *sessions;
    struct change_log *changes;
    struct nodes nodes;
    struct hash128 nodes_hash; /* of its encoding */
    struct buf configuration;
    uint64_t configuration_index; /* 0: none */
    struct buf sections;          /* encoded (sections.h) */
    struct hash128 sections_hash;
    struct archive_state *archive;
    struct last_backup_state *last_backup;
    _Atomic uint32_t cluster_version; /* that of the current catalog */
    _Atomic uint64_t cluster_version_index;

    _Atomic uint64_t applied_index;
    _Atomic uint64_t applied_term;
    _Atomic uint64_t checkpoint_index;
    _Atomic uint64_t commit_time_us;
    _Atomic uint64_t clock_index; /* both as in clock_state.h */
    _Atomic uint64_t clock_ahead_ms;
    uint64_t gaps_until;      /* entries up to this index may follow one that is lost */
    uint64_t lease_ended_max; /* of those that this process has seen end; read only after gaps */
    struct gap_recall *gap_recall; /* NULL but in a standalone node's replay with gaps */
    uint64_t series_id_next;
    uint64_t series_count;          /* of all tables */
    uint64_t series_size;           /* bytes of their tags */
    _Atomic uint64_t manifest_size; /* of the last one, and what series took since */
    _Atomic uint64_t series_memory; /* see tsdb_series.h */
    _Atomic uint64_t series_budget;
    _Atomic uint64_t series_files_size;
    _Atomic uint64_t series_removed;
    _Atomic uint64_t emptied_index; /* of the last entry that may have left a series without rows */
    _Atomic uint64_t sweep_wanted_index; /* of the last entry that wants all such series gone */
    _Atomic uint64_t frozen_index;       /* of the last checkpoint, even if it is not written yet */
    uint64_t generation_next;
    atomic_size_t memory_size;
    atomic_size_t retained_size;
    _Atomic uint64_t written; /* bytes of parts, since it was opened */
    _Atomic uint64_t written_first;
    _Atomic uint64_t held_size;     /* see tsdb_held_size() */
    uint64_t index_kept;            /* of the oldest manifest that the last tsdb_clean() kept */
    _Atomic uint64_t index_needed;  /* see tsdb_tier_index_needed() */
    _Atomic uint64_t index_cleaned; /* see tsdb_cleaned_index() */

    struct freeze *freeze; /* FROZEN; NULL: LIVE */
    atomic_bool frozen;
    struct merge *merge;          /* NULL: none */
    _Atomic uint64_t merge_index; /* 0: nobody but the checkpoint may touch it */
    struct write_batch batch;
    struct large_change large;
    struct buf unpacked; /* commands of the entry that is applied, if they were packed */
};

/* A new memory table takes the rule that is set then. */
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

/* Safety rule O6. It holds after gaps too, because the log has the writes that it has refused. */
static inline bool db_refuses_cold_writes(const struct tsdb *db)
{
    return !tier_is_weakened(db->tier_weaken, TIER_WEAKEN_LATE_WRITES);
}

/* The hash of what the state holds besides rows, series, catalog and settings. */
void db_update_nodes_hash(struct tsdb *db);
/* After rows were stored or memory given back. */
void db_update_memory_size(struct tsdb *db);
/* After versions were freed, or manifests removed. */
void db_update_index_needed(struct tsdb *db);
/* The next manifest will take so many bytes more. */
void db_grow_manifest(struct tsdb *db, uint64_t more);
/* Makes the users and rights current. Takes the reference. */
void db_put_access(struct tsdb *db, struct access *access);
void db_put_counter(struct tsdb *db, uint64_t table_id, struct counter counter);
/* The index of the last CHECKPOINT entry, whether or not its files are written. */
uint64_t db_last_checkpoint(const struct tsdb *db);
/* Series of all tables counted anew (a table is gone). */
void db_count_series(struct tsdb *db);
/* Before a command is applied. ERR_FULL: it would pass the limit on the series of a table. */
MUST_CHECK enum err_code db_check_table_series(const struct tsdb *db, const struct command *command,
                                               struct err *e);
/* Any thread. ERR_FULL: the command adds series, and these have reached their memory budget. */
MUST_CHECK enum err_code db_check_series_budget(const struct tsdb *db, const struct version *v,
                                                const struct command *command, struct err *e);

/* Owner. Merges what the task says, from now on, and nothing else; one of zeros: nothing. */
void db_begin_merge(struct tsdb *db, const struct compaction_task *task,
                    const struct part_set *parts, struct catalog *catalog,
                    struct tombstones *tombstones);

/* Makes a directory that may be there, durably. */
MUST_CHECK enum err_code db_make_dir(struct io *io, const char *dir, struct err *e);

#endif
