/* SPDX-License-Identifier: Apache-2.0 */
/* Joins the buckets of two walks by their starts. */
#include "sql/dml/buckets/bucket_copy.h"

/* After a failed read, a missing bucket does not mean that there is none. */
static bool may_write(struct bucket_copy *k)
{
    struct sql_context *c = k->writer.x->context;
    return (k->own.failure.code == ERR_OK || sql_fail_with(c, &k->own.failure)) &&
           k->source->failure.code == ERR_OK && !sql_failed(c);
}

static void keep_own(struct bucket_copy *k, int64_t from, int64_t end)
{
    while (k->raises_boundary && bucket_walk_seek(&k->own, from) < end && may_write(k)) {
        struct bucket_words b = bucket_walk_current(&k->own);
        bucket_writer_put(&k->writer, b);
        from = b.start + 1;
    }
}

void bucket_copy_series(struct bucket_copy *k)
{
    const struct rollup_definition *d = &k->writer.view->declared.rollup;
    int64_t own_from = INT64_MIN;
    for (int64_t time = bucket_walk_seek(k->source, INT64_MIN); time != BUCKET_WALK_END;
         time = bucket_walk_seek(k->source, time + 1)) {
        struct bucket_words b = bucket_walk_current(k->source);
        struct err e;
        if (bucket_convert(k->converter, &b, &e) != ERR_OK) {
            (void)sql_fail_with(k->writer.x->context, &e);
            return;
        }
        keep_own(k, own_from, b.start);
        own_from = b.start + 1;
        bool contributes = bucket_walk_seek(&k->own, b.start) != b.start ||
                           bucket_merge(&k->merge, d, bucket_walk_current(&k->own), &b);
        if (!may_write(k)) {
            return;
        }
        k->present_count += contributes ? 0 : 1;
        if (contributes || k->raises_boundary) {
            bucket_writer_put(&k->writer, b);
        }
    }
    keep_own(k, own_from, BUCKET_WALK_END);
    (void)may_write(k);
}

void bucket_copy_end(struct bucket_copy *k)
{
    bucket_writer_end(&k->writer);
    bucket_merge_deinit(&k->merge);
    bucket_walk_deinit(&k->own);
}
