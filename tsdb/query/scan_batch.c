/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/query/scan_batch.h"

#include "base/check.h"
#include "tsdb/catalog/series.h"
#include "tsdb/codec/rows.h"

struct bytes scan_batch_string(const struct scan_batch *b, uint64_t word)
{
    return rows_heap_string(b->strings, word);
}

/* A tag of type FLOAT is stored as a double. */
static uint64_t narrow_to_float(uint64_t word)
{
    double wide = 0;
    memcpy(&wide, &word, sizeof wide);
    float narrow = (float)wide;
    uint32_t bits = 0;
    memcpy(&bits, &narrow, sizeof bits);
    return bits;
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
    CHECK(stored.size == (t->type == VALUE_BOOL ? 1 : sizeof(uint64_t)));
    uint64_t word = t->type == VALUE_BOOL ? stored.data[0] : bytes_get_u64(stored.data);
    return (struct batch_tag){.word = t->type == VALUE_FLOAT ? narrow_to_float(word) : word};
}
