/* SPDX-License-Identifier: Apache-2.0 */
/* Reads string values and tags from a scan's result batch. */
#include "tsdb/query/scan_batch.h"

#include "base/check.h"
#include "tsdb/catalog/series.h"
#include "tsdb/codec/rows.h"

struct bytes scan_batch_string(const struct scan_batch *b, uint64_t word)
{
    return rows_heap_string(b->strings, word);
}

struct batch_tag scan_batch_tag(const struct scan_batch *b, size_t series, size_t tag)
{
    CHECK(series < b->series_count);
    CHECK(tag < b->tag_count);
    const struct tag *t = &b->table->tags[b->tag_positions[tag]];
    struct bytes stored;
    if (!tags_find(b->series[series].tags, t->id, &stored)) {
        return (struct batch_tag){.null = true};
    }
    if (value_is_long(t->type)) {
        return (struct batch_tag){.text = stored};
    }
    return (struct batch_tag){.word = value_word_of_tag(t->type, stored)};
}
