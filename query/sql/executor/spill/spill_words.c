/* SPDX-License-Identifier: Apache-2.0 */
/* Frame-of-reference encoding of 64-bit words in spill files. spill_words.h has the format. */
#include "sql/executor/spill/spill_words.h"

#include "base/check.h"
#include "tsdb/codec/column_loops.h"

union distances {
    uint16_t two[SQL_LIMIT_BATCH_ROWS];
    uint32_t four[SQL_LIMIT_BATCH_ROWS];
};

void spill_words_put(struct spill_stream *s, const uint64_t *words, size_t count)
{
    CHECK(count <= SQL_LIMIT_BATCH_ROWS);
    struct whole_bounds b = column_loops()->bound_whole(0, words, count);
    uint64_t least = (uint64_t)b.least;
    uint64_t span = (uint64_t)b.greatest - least;
    uint8_t width = span <= UINT16_MAX ? 2 : 4;
    width = span <= UINT32_MAX && count > 1 ? width : 8;
    spill_stream_put(s, &width, 1);
    if (width == 8) {
        spill_stream_put(s, words, count * width);
        return;
    }
    union distances d;
    for (size_t i = 0; width == 2 && i < count; i++) {
        d.two[i] = (uint16_t)(words[i] - least);
    }
    for (size_t i = 0; width == 4 && i < count; i++) {
        d.four[i] = (uint32_t)(words[i] - least);
    }
    spill_stream_put(s, &least, sizeof least);
    spill_stream_put(s, &d, count * width);
}

void spill_words_get(struct spill_stream *s, uint64_t *restrict words, size_t count)
{
    CHECK(count <= SQL_LIMIT_BATCH_ROWS);
    uint8_t width = 0;
    spill_stream_get(s, &width, 1);
    if (width != 2 && width != 4) {
        spill_stream_get(s, words, count * sizeof *words);
        return;
    }
    uint64_t least = 0;
    union distances d;
    spill_stream_get(s, &least, sizeof least);
    spill_stream_get(s, &d, count * width);
    for (size_t i = 0; width == 2 && i < count; i++) {
        words[i] = least + d.two[i];
    }
    for (size_t i = 0; width == 4 && i < count; i++) {
        words[i] = least + d.four[i];
    }
}
