/* SPDX-License-Identifier: Apache-2.0 */
/* Counts the distinct rows of an import, so that it can report rows that replace each other.
 *
 * A row is identified by a 64-bit hash of its series and time. Among n rows, two collide with
 * a probability of n * n / 2^65: one in a billion for 200,000 rows, 1 in 10^5 for 16 million.
 *
 * Memory is bounded. Past ROW_SET_MAX distinct rows, the set frees its memory and reports the
 * count as unknown. */
#ifndef TIDEMARK_CSV_ROW_SET_H
#define TIDEMARK_CSV_ROW_SET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { ROW_SET_MAX = 16 * 1024 * 1024 }; /* 256 MiB of memory */

struct row_set {
    uint64_t *slots;   /* owned hash table; 0 marks a free slot */
    size_t slot_count; /* a power of two, or 0 */
    size_t count;
    bool has_zero; /* the set contains the hash 0, which a slot cannot hold */
    bool full;
};

void row_set_deinit(struct row_set *s); /* A zeroed struct is a valid empty set. */
/* Adds a row's hash. The set stops counting beyond 'count_max' distinct rows, which is ROW_SET_MAX
 * except in tests. */
void row_set_add(struct row_set *s, uint64_t hash, size_t count_max);
void row_set_give_up(struct row_set *s); /* Stops counting, and makes the count unknown. */
/* Gives the number of distinct rows. Returns false if it is unknown. */
bool row_set_count(const struct row_set *s, uint64_t *count);

#endif
