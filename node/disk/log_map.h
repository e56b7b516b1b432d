/* SPDX-License-Identifier: Apache-2.0 */
/* Conversion between log records (wal/) and Raft entries (raft/), and a summary
 * of a log: its indexes, terms and holes.
 *
 * The log belongs to LANE_LOG, so the summary is made there and read on the
 * loop. It stays small because terms are stored as runs. */
#ifndef TIDEMARK_NODE_DISK_LOG_MAP_H
#define TIDEMARK_NODE_DISK_LOG_MAP_H

#include "raft/raft_log.h"
#include "raft/repair.h"
#include "wal/wal_copies.h"

struct log_run {
    uint64_t index; /* first log index of the run */
    uint64_t term;
    enum entry_type type; /* 0: not known */
};

struct log_map {
    uint64_t first, last; /* the log's index range; last == first - 1 if it is empty */
    uint64_t cut_term;    /* term of the entry before 'first' */
    bool end_unknown;
    struct log_run *runs;
    size_t run_count;
    struct wal_hole *holes; /* an unknown one has a term if a copy states it */
    size_t hole_count;
    struct wal_copies copies;
    uint64_t lsn_end, lsn_durable;
    struct wal_stats stats;
};

enum entry_type log_map_entry_type(enum wal_type type);
enum wal_type log_map_wal_type(enum entry_type type);
/* Converts a log record to a Raft entry. The caller owns one reference. */
struct entry *log_map_entry(const struct wal_entry *record);
/* Converts a Raft entry to a log record, which borrows the payload. A local WAL distinguishes more
 * record types, so there the caller sets the type. */
struct wal_entry log_map_record(const struct entry *entry);

/* Builds the summary of a log, on LANE_LOG. Overwrites *map, which the caller frees with
 * log_map_deinit(). */
void log_map_take(struct log_map *map, const struct wal *w);
void log_map_deinit(struct log_map *map);
/* Describes the entry or hole at 'index', in the form that repair.h needs. */
struct slot log_map_at(const struct log_map *map, uint64_t index);
/* Returns the terms of the entries first .. last as runs, for starting a replica. The caller frees
 * them with mem_free(). */
struct raft_log_run *log_map_terms(const struct log_map *map, uint64_t first, uint64_t last,
                                   size_t *count);
/* A view of the map for repair.h; the map must outlive it. */
struct log_view log_map_view(struct log_map *map);

#endif
