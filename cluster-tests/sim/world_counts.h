/* SPDX-License-Identifier: Apache-2.0 */
/* Counters of the operations and faults in a simulator run. */
#ifndef TIDEMARK_SIM_WORLD_COUNTS_H
#define TIDEMARK_SIM_WORLD_COUNTS_H

#include <stdint.h>

/* Totals over a run, printed so that a run that tested nothing is seen. */
struct world_counts {
    uint64_t commits, acked_writes, acked_reads, unknown, crashes, power_failures, damages;
    uint64_t large_writes, acked_deletes, repairs, hurts, hurts_repaired, wipes, rollbacks,
        partitions, elections, checkpoints, merges, fail_stops, full_disks, level_changes,
        aging_writes, tag_changes, expiries, removed_series, lost_tails, finalizations,
        crossing_snapshots, transactions, transaction_reads, transfers, conflicts, vacuums,
        archive_files, archive_gaps, locked_commits, fenced;
    uint64_t paged_checkpoints;
    uint64_t episodes, sick_leader_changes;
    uint64_t ended_records, woken_series;
    uint64_t clock_leaps, clock_holds, clock_accepts;
    uint64_t replica_kills, replica_pauses, replica_wipes, replica_snapshots, replica_reads;
};

/* Totals of the SQL workload (shop.c). */
struct shop_counts {
    uint64_t acked, violations, failed, unknown; /* transactions, by outcome */
    /* Acknowledged transactions with DDL, and with the advisory lock; sequence values drawn. */
    uint64_t definitions, turns, drawn;
    uint64_t contested, outdated, reruns, closures, hidden_tables;
    uint64_t states; /* database states checked */
};

/* Totals of the materialized view workload. The first four count buckets. */
struct rollup_counts {
    uint64_t compared, frozen, unknown, stored;
    uint64_t changes, overtaken, expiries;
};

/* Totals of the tiering workload. */
struct tier_counts {
    uint64_t changes, unknown, queries, audits, compared; /* 'compared' counts rows */
    uint64_t cooled, thawed, deleted, fetches;
    uint64_t outages, late_requests, damaged_objects;
    uint64_t backups, restores, salvages, clones;
};

#endif
