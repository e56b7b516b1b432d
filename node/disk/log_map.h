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
#include "wal/wal.h"

struct log_run {
    uint64_t index; /* first of the run */
    uint64_t term;
    enum entry_type type; /* 0: not known */
};

struct log_map {
    uint64_t first, last; /* empty: last = first - 1 */
    uint64_t cut_term;    /* of first - 1 */
    bool end_unknown;
    struct log_run *runs;
    size_t run_count;
    struct wal_hole *holes;
    size_t hole_count;
    uint64_t lsn_end, lsn_durable;
    struct wal_stats stats;
};

enum entry_type log_map_entry_type(enum wal_type type);
enum wal_type log_map_wal_type(enum entry_type type);
/* One reference, the caller's. */
struct entry *log_map_entry(const struct wal_entry *record);
/* Borrows the payload. In a local WAL the type says more: the caller sets it. */
struct wal_entry log_map_record(const struct entry *entry);

/* On LANE_LOG. *map is overwritten; give it to log_map_deinit(). */
void log_map_take(struct log_map *map, const struct wal *w);
void log_map_deinit(struct log_map *map);
/* Identity at an index, as repair.h wants it. */
struct slot log_map_at(const struct log_map *map, uint64_t index);
/* The terms of entries first .. last, as a replica starts from them; mem_free(). */
struct raft_log_run *log_map_terms(const struct log_map *map, uint64_t first, uint64_t last,
                                   size_t *count);
/* A view of the map for repair.h; the map must outlive it. */
struct log_view log_map_view(struct log_map *map);

#endif
