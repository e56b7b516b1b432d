/* SPDX-License-Identifier: Apache-2.0 */
/* The distinct values of a column, numbered from 0 in the order of their arrival. One thread. */
#ifndef TIDEMARK_PARQUET_PARQUET_DICTIONARY_H
#define TIDEMARK_PARQUET_PARQUET_DICTIONARY_H

#include "parquet/parquet_packing.h"

struct parquet_entry;

/* Starts as {0}. */
struct parquet_dictionary {
    struct buf values;             /* the bytes of all values, concatenated */
    struct parquet_entry *entries; /* indexed by a value's number; capacity is slot_count / 2 */
    uint32_t *slots;               /* a hash table of 1 + number; 0: free */
    size_t slot_count;             /* 0 or a power of two */
    size_t count;
    size_t latest; /* the number that was returned last */
};

/* Leaves an empty, reusable dictionary. */
void parquet_dictionary_deinit(struct parquet_dictionary *d);

/* Returns the number of a value, and adds a copy if the value is new. All values together must stay
 * below 4 GiB. */
size_t parquet_dictionary_add(struct parquet_dictionary *d, struct bytes value);
/* Returns the value with that number. It is valid until the next value is added. */
struct bytes parquet_dictionary_get(const struct parquet_dictionary *d, size_t number);
size_t parquet_dictionary_memory(const struct parquet_dictionary *d);

/* Dictionary-encodes an array of words. 'numbers' gets each word's index, and 'distinct' the
 * dictionary, with capacity 'count_max'. Returns the dictionary's size, or 0 if it would exceed
 * that. */
size_t parquet_dictionary_number(struct parquet_words words, size_t count_max, uint64_t *numbers,
                                 uint64_t *distinct);

#endif
