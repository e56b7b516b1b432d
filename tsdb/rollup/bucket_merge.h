/* SPDX-License-Identifier: Apache-2.0 */
/* Decides what a view gets when a copied bucket meets one of its own. No rule adds buckets up, so a
 * repeated copy counts no row twice. One thread at a time. */
#ifndef TIDEMARK_TSDB_ROLLUP_BUCKET_MERGE_H
#define TIDEMARK_TSDB_ROLLUP_BUCKET_MERGE_H

#include "tsdb/rollup/rollup_words.h"

/* Each rule prefers the bucket that has counted more rows, and in a tie the view's own. */
enum bucket_merge_rule {
    BUCKET_MERGE_WHOLE,      /* the other bucket is ignored */
    BUCKET_MERGE_BY_MEASURE, /* the other fills the measures without values; not for state views */
};

/* Set the rule, and zero the rest. */
struct bucket_merge {
    enum bucket_merge_rule rule;
    uint64_t *words;
    size_t word_capacity;
    struct buf strings;
};

/* Both buckets have rows, and the layout 'd'. Replaces *copied by the result, which may borrow from
 * either, and from 'm' until the next call. Returns whether the copied bucket has contributed. */
bool bucket_merge(struct bucket_merge *m, const struct rollup_definition *d,
                  struct bucket_words own, struct bucket_words *copied);
void bucket_merge_deinit(struct bucket_merge *m);

#endif
