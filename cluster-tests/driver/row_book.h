/* SPDX-License-Identifier: Apache-2.0 */
/* The client's model of the rows that a cluster may and must hold, and the check of a scan against
 * it.
 *
 * A write puts 'count' rows, keys (series, first) to (series, first + count - 1), all with the
 * write's number as their value. Numbers are 1, 2, 3 ... Writes of one key follow each other: the
 * next is begun only when the one before is acknowledged.
 *
 *   row_book_begin ──► OPEN ── row_book_acked ──► ACKED
 *                        └──── nothing ─────────► OPEN   (outcome unknown)
 *
 * A full scan must satisfy these rules:
 *   - an acknowledged write's rows are there with its value, unless a later write
 *     of the key was acknowledged, or may have taken effect;
 *   - a row's value is that of a write of its key that may be the last one;
 *   - a write is there with all of its rows or with none. */
#ifndef TIDEMARK_CLUSTER_TESTS_ROW_BOOK_H
#define TIDEMARK_CLUSTER_TESTS_ROW_BOOK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct row_book;

enum { ROW_BOOK_SERIES_MAX = 64, ROW_BOOK_ROWS_MAX = 64 * 1024 /* rows per write */ };

struct row_book *row_book_open(void);
void row_book_close(struct row_book *b);

/* Records the start of a write, and returns its number. */
uint64_t row_book_begin(struct row_book *b, unsigned series, uint64_t first, uint64_t count);
void row_book_acked(struct row_book *b, uint64_t write);
/* The next unused key of a series. */
uint64_t row_book_next_key(const struct row_book *b, unsigned series);
/* Picks a key whose last write is acknowledged, using the random number 'chance'. Returns false if
 * a few probes find none. */
bool row_book_acked_key(const struct row_book *b, unsigned series, uint64_t chance, uint64_t *key);

uint64_t row_book_acked_writes(const struct row_book *b);
uint64_t row_book_acked_rows(const struct row_book *b); /* Counts distinct acknowledged keys. */
uint64_t row_book_unknown_writes(const struct row_book *b);

/* --- checking a scan: call begin, then row for each row, then end --- */

struct row_book_verdict {
    uint64_t found;   /* rows in the scan */
    uint64_t lost;    /* keys of acknowledged rows that were not found */
    uint64_t wrong;   /* rows with an impossible value */
    uint64_t phantom; /* rows that were never written, or that appear twice */
    uint64_t torn;    /* writes of which only a part was found */
    char first[256];  /* description of the first violation; "": none */
};

void row_book_scan_begin(struct row_book *b);
void row_book_scan_row(struct row_book *b, unsigned series, uint64_t key, uint64_t value);
struct row_book_verdict row_book_scan_end(struct row_book *b);
bool row_book_is_good(const struct row_book_verdict *v);

#endif
