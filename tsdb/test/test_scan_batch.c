/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/query/scan_batch.h"

#include "testkit/test.h"
#include "tsdb/catalog/series.h"

/* Tag 0 of the table has the value, and tag 1 is null. */
static uint64_t word_of_tag(enum value_type type, const char *text)
{
    struct err e;
    struct buf stored = {0};
    struct buf tags = {0};
    EXPECT_OK(value_parse_tag(type, 16, bytes_str(text), &stored, &e));
    tags_put(&tags, 4, buf_bytes(&stored));
    struct tag definitions[] = {{.id = 4, .type = type}, {.id = 5, .type = type}};
    struct table table = {.tags = definitions, .tag_count = 2};
    const uint32_t positions[] = {1, 0};
    const struct batch_series series = {.tags = buf_bytes(&tags)};
    struct scan_batch b = {.table = &table,
                           .tag_positions = positions,
                           .tag_count = 2,
                           .series = &series,
                           .series_count = 1};
    EXPECT(scan_batch_tag(&b, 0, 0).null);
    struct batch_tag tag = scan_batch_tag(&b, 0, 1);
    EXPECT(!tag.null);
    EXPECT_UINT(tag.text.size, type == VALUE_STRING ? strlen(text) : 0);
    buf_deinit(&stored);
    buf_deinit(&tags);
    return tag.word;
}

TEST(scan_batch, a_tag_has_the_same_word_as_a_column_of_its_type)
{
    EXPECT_UINT(word_of_tag(VALUE_INT16, "-2"), (uint64_t)-2);
    EXPECT_UINT(word_of_tag(VALUE_BOOL, "true"), 1);
    EXPECT_UINT(word_of_tag(VALUE_DOUBLE, "1.5"), UINT64_C(0x3ff8000000000000));
    EXPECT_UINT(word_of_tag(VALUE_FLOAT, "1.5"), 0x3fc00000);
    EXPECT_UINT(word_of_tag(VALUE_STRING, "web"), 0);
}
