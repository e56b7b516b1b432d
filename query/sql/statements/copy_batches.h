/* SPDX-License-Identifier: Apache-2.0 */
/* Chooses the size of the batches in which a COPY commits its rows.
 *
 * A small batch is one write request. It is parsed once, fits one log entry, and delays other
 * writes only briefly. Large batches are better where each commit has a high fixed cost. */
#ifndef TIDEMARK_SQL_STATEMENTS_COPY_BATCHES_H
#define TIDEMARK_SQL_STATEMENTS_COPY_BATCHES_H

#include <stdbool.h>
#include <stdint.h>

#include "base/limits.h"

enum { COPY_BATCH_SMALL_SIZE = 512 * LIMIT_KIB, COPY_BATCH_LARGE_SIZE = 3 * LIMIT_MIB };

/* The caller sets 'has_keys', and zeroes the rest. */
struct copy_batches {
    bool has_keys; /* each commit locks some of them */
    bool has_been_quick;
    uint64_t count;
    uint64_t large_ms; /* the time of the last commit before the small ones */
};

/* The next batch ends with the request that brings it to this size. */
uint64_t copy_batches_next_size(const struct copy_batches *b);
void copy_batches_note_commit(struct copy_batches *b, uint64_t elapsed_ms);

#endif
