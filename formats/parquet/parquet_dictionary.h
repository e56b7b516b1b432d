/* SPDX-License-Identifier: Apache-2.0 */
/* The distinct values of a column, numbered from 0 in the order of their arrival. One thread. */
#ifndef TIDEMARK_PARQUET_PARQUET_DICTIONARY_H
#define TIDEMARK_PARQUET_PARQUET_DICTIONARY_H

#include "parquet/parquet_packing.h"

struct parquet_entry;

/* Starts as {0}. */
struct parquet_dictionary {
    struct buf values;             /* one after the other */
    struct parquet_entry *entries; /* by number; there is room for slot_count / 2 */
    uint32_t *slots;               /* a hash table of 1 + number; 0: free */
    size_t slot_count;             /* 0 or a power of two */
    size_t count;
    size_t latest; /* the number that was returned last */
};

void parquet_dictionary_deinit(struct parquet_dictionary *d); /* leaves it empty */

/* Returns the number of the value, and copies a new one. All values together stay below 4 GiB. */
size_t parquet_dictionary_add(struct parquet_dictionary *d, struct bytes value);
/* Valid until the next value is added. */
struct bytes parquet_dictionary_get(const struct parquet_dictionary *d, size_t number);
size_t parquet_dictionary_memory(const struct parquet_dictionary *d);

/* Numbers words in one go. 'numbers' gets the number of each word, and 'distinct' the word of each
 * number. Returns their count, or 0 if it would exceed 'count_max', for which 'distinct' has room. */
size_t parquet_dictionary_number(struct parquet_words words, size_t count_max, uint64_t *numbers,
                                 uint64_t *distinct);

#endif
