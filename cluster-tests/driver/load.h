/* SPDX-License-Identifier: Apache-2.0 */
/* Clients that write and read while nodes fail and restart, and a check of the data that survives.
 *
 * Writers: each has a session of its own and several writes open. A write that gets no answer is
 * sent again with the same request id, to another node; one in four repeats keys that are
 * acknowledged. A write is given up (its outcome stays unknown, and its session is replaced) when
 * the cluster says so or the load is drained. Even sessions stay with the node that serves them,
 * odd ones go to the leader when told.
 *
 * One register (series 0, key 0) is written by one client, value after value, and read by one
 * reader per node, linearizably: a read must see what was acknowledged, and what any read had seen,
 * before it began. A read that does not, and a write that is refused, fail the test.
 *
 *   load_open ──► running ── load_drain ──► idle ── load_check ──► load_close
 *                    ▲────── load_go ────────┘
 *
 * Runs inside cluster_turn(). */
#ifndef TIDEMARK_CLUSTER_TESTS_LOAD_H
#define TIDEMARK_CLUSTER_TESTS_LOAD_H

#include "cluster-tests/driver/cluster.h"
#include "cluster-tests/driver/row_book.h"

struct load;

struct load_options {
    unsigned writers;    /* concurrent writers; 0 means 8 */
    unsigned depth;      /* writes in flight per writer; 0 means 4 */
    unsigned rows_max;   /* maximum rows per write; 0 means 5 */
    unsigned large_rows; /* rows in an occasional large write; 0: no large writes */
    bool reads;          /* also run the linearizability check of register.h */
    uint64_t pause_ms;   /* pause between the writes of one slot; 0: none */
};

/* Opens a cluster, starts its initial members, creates the table and starts the load. The load owns
 * the cluster, and load_close() closes it. */
struct load *load_open(const struct cluster_options *nodes, const struct load_options *options,
                       struct cluster **cluster);
/* Starts three nodes with writers and readers. Returns once the first writes are acknowledged. */
struct load *load_open_three(const char *name, struct cluster **cluster);
void load_close(struct load *l);
/* Calls load_check(), then load_print() unless 'title' is NULL, and then load_close(). */
void load_close_checked(struct load *l, const char *title);

/* Runs until 'acks' more writes are acknowledged. Fails the test after CLUSTER_WAIT_MS without
 * progress. The total time is not limited. */
void load_run(struct load *l, uint64_t acks);
/* Stops new writes and waits for those in flight. After limit_ms, their outcomes count as
 * unknown. */
void load_drain(struct load *l, unsigned limit_ms);
void load_go(struct load *l);

/* Writes that were acknowledged so far. */
uint64_t load_acks(const struct load *l);
/* Starts measuring the longest time without an acknowledgement, which load_gap_ms() returns. */
void load_gap_begin(struct load *l);
uint64_t load_gap_ms(const struct load *l);
/* Like load_gap_ms(), and also records the gap for load_expect_gaps(). */
uint64_t load_gap_end(struct load *l);
/* Prints the recorded gaps and checks them against the limit. One in ten may exceed it, because the
 * machine may be busy. */
void load_expect_gaps(struct load *l, const char *title, uint64_t limit_ms);
/* Reads of the register that were answered. */
uint64_t load_reads(const struct load *l);
/* Like load_run(), but waits for 'reads' more reads. */
void load_wait_reads(struct load *l, uint64_t reads);

/* Drains, then scans the whole table on every running node, linearizably, and
 * fails the test if anything acknowledged is lost, wrong, or was never written,
 * or if the nodes' states differ. */
void load_check(struct load *l);
/* Scans the table on one node, and returns how it compares with the recorded writes. */
struct row_book_verdict load_scan(struct load *l, size_t node, bool stale);
/* Prints a summary like "1,234 writes acknowledged, 3 unknown, ..." */
void load_print(const struct load *l, const char *title);

#endif
