/* SPDX-License-Identifier: Apache-2.0 */
/* Begins with large batches, so that a small file is stored whole or not at all. Then tries small
 * ones, and keeps them unless the disk or the network makes them nearly as slow to commit. */
#include "sql/statements/copy_batches.h"

enum { FIRST_LARGE_BATCHES = 2, TRIAL_BATCHES = 16, QUICK_COMMIT_MS = 5 };

uint64_t copy_batches_next_size(const struct copy_batches *b)
{
    bool is_slow = b->count >= FIRST_LARGE_BATCHES + TRIAL_BATCHES && !b->has_been_quick;
    return b->has_keys || b->count < FIRST_LARGE_BATCHES || is_slow ? COPY_BATCH_LARGE_SIZE
                                                                    : COPY_BATCH_SMALL_SIZE;
}

void copy_batches_note_commit(struct copy_batches *b, uint64_t elapsed_ms)
{
    if (b->count++ < FIRST_LARGE_BATCHES) {
        b->large_ms = elapsed_ms;
    } else if (b->count <= FIRST_LARGE_BATCHES + TRIAL_BATCHES) {
        b->has_been_quick |= elapsed_ms <= QUICK_COMMIT_MS || elapsed_ms <= b->large_ms / 2;
    }
}
