/* SPDX-License-Identifier: Apache-2.0 */
/* Orders row numbers by the values of some columns.
 *
 * The work goes in rounds. A round gives each row a code of 64 bits that is ordered as a part of
 * the keys is: the null flag of a key, a number, or seven bytes of a text. Only rows with equal
 * codes take part in the next round. Types without such a code are left to comparisons.
 *
 * Nothing here allocates or uses a context, so any thread may call it. The work is counted with
 * sql_charge(). */
#ifndef TIDEMARK_SQL_EXECUTOR_SORT_SORT_KEYS_H
#define TIDEMARK_SQL_EXECUTOR_SORT_SORT_KEYS_H

#include "sql/planner/sql_plan.h"

enum {
    SORT_SPACE_SIZE = 20,      /* bytes of working space for each row, aligned as an uint64_t */
    SORT_SPLITTERS_MAX = 1023, /* for sort_keys_classify() */
};

enum sort_code { SORT_BY_INTEGER, SORT_BY_REAL, SORT_BY_TEXT, SORT_BY_COMPARISON };

struct sort_key {
    struct sql_vector vector;
    enum sql_type type;
    enum sort_code code;
    bool descending;
    bool nulls_first;
};

struct sort_keys {
    const struct sort_key *items;
    size_t count;
};

/* Builds a sort key over 'vector'. Takes only the direction and the null ordering from 'key'. */
struct sort_key sort_key_of(const struct sql_sort_key *key, enum sql_type type,
                            struct sql_vector vector);

/* Lets a numeric key sort as an integer, if the first 'count' rows all have inline (short) values
 * with the same scale. Only those rows may then be compared with each other. */
void sort_key_simplify(struct sort_key *key, size_t count);

/* Returns a row's first order-preserving 64-bit code. Not for SORT_BY_COMPARISON. A null gets the
 * lowest or the highest code. */
uint64_t sort_key_code(const struct sort_key *key, size_t row);

/* Compares row i of 'a' with row k of 'b'. The two key lists may differ only in their vectors. */
int sort_keys_compare(struct sort_keys a, size_t i, struct sort_keys b, size_t k);

/* Some row numbers, and working space for as many. */
struct sort_rows {
    uint32_t *rows;
    size_t count;
    void *space;
};

/* Sorts the row numbers stably. Input that is already sorted costs one pass for each round. */
void sort_keys_sort(struct sort_keys keys, struct sort_rows r);

/* Sets classes[row] to the number of splitters that sort before the row. Equal rows sort by their
 * numbers. The splitters are rows in that order. It overwrites r.rows. */
void sort_keys_classify(struct sort_keys keys, struct sort_rows r, const uint32_t *splitters,
                        size_t splitter_count, uint16_t *classes);

#endif
