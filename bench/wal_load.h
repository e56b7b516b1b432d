/* SPDX-License-Identifier: Apache-2.0 */
/* The C part of scripts/bench wal: identical workloads for Tidemark's log and for its baselines.
 * Their rounds alternate, so that all see the same machine conditions, and bench/wal.py compares
 * them round by round.
 *
 * Any failure of a log ends the program. */
#ifndef TIDEMARK_BENCH_WAL_LOAD_H
#define TIDEMARK_BENCH_WAL_LOAD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"

/* The interface of a log implementation under test. */
struct load_kind {
    const char *name;
    /* Opens a log in 'dir', an existing empty directory. Borrows 'dir' until close(). */
    void *(*open)(const char *dir);
    /* Writes 'count' records with this payload at once and syncs if told to. */
    void (*write)(void *log, struct bytes payload, size_t count, bool sync);
    /* Untimed maintenance between rounds. */
    void (*tidy)(void *log);
    void (*close)(void *log);

    /* Writes 'count' records of 'size' bytes to a log in 'dir', and leaves it as a crash would. */
    void (*fill)(const char *dir, size_t size, uint64_t count);
    /* Opens, reads and verifies the log that fill() left. Returns the number of records, or of
     * bytes for load_bare. */
    uint64_t (*replay)(const char *dir);
};

/* Whether extents are stored in two copies, as a node does with each new segment. */
extern bool load_ours_facts;
extern const struct load_kind load_ours;       /* Tidemark's WAL; the caller decides when to sync */
extern const struct load_kind load_ours_fsync; /* this and the next three each change one setting */
extern const struct load_kind load_ours_open_datasync;
extern const struct load_kind load_ours_open_sync;
extern const struct load_kind load_ours_small_buffer;
extern const struct load_kind load_bare;    /* baseline: only the system calls */
extern const struct load_kind load_rocksdb; /* defined only if the build has RocksDB */

/* Reads Tidemark's log entry by entry after opening it, as redo does. Returns the number of
 * records, and sets *seconds to the CPU time. */
uint64_t load_ours_read_back(const char *dir, double *seconds);

/* --- loads (wal_load_run.c) --- */

enum { LOAD_SIDES_MAX = 4, LOAD_PATH_SIZE = 1024 };

/* One of the logs that a workload compares. */
struct load_side {
    const char *name;
    const struct load_kind *kind;
    size_t outstanding; /* records per batch */
    size_t batches;     /* batches per round */
    void *log;
    void (*before)(void); /* called before each round; may be NULL */
};

struct load {
    const char *name;
    size_t size; /* payload bytes per record */
    bool sync;
    bool one_log; /* all sides use the first side's log, to exclude other differences */
    bool busy;    /* measure CPU time, for workloads that never wait for the disk */
    struct load_side sides[LOAD_SIDES_MAX];
    size_t side_count;
};

void load_add(struct load *load, const char *name, const struct load_kind *kind, size_t outstanding,
              size_t batches);
/* Runs the workload, with each log in its own directory below 'dir'. An extra first round is a
 * warm-up. */
void load_run(struct load *load, const char *dir, size_t rounds);
void load_make_dir(const char *parent, const char *name, char path[LOAD_PATH_SIZE]);

/* These return monotonic time and this process's CPU time, in seconds. */
double load_now(void);
double load_busy(void);
/* Ends the program unless 'code' is ERR_OK. */
void load_must(enum err_code code, const struct err *e);
/* Prints one measurement as a line of JSON for bench/wal.py. */
void load_print(const char *name, const char *unit, const char *side, double value);

#endif
