/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/query/batch_builder.h"

#include "tsdb/test/number_rows.h"

TEST(batch_builder, columns_keep_their_memory_until_the_batch_is_cleared)
{
    uint32_t positions[] = {1};
    struct scan_request r = {.table = example_table(), .positions = positions, .result_count = 1};
    struct batch_builder b;
    batch_builder_init(&b, &r);
    REQUIRE_UINT(b.batch.column_count, 2);
    (void)batch_builder_add_series(&b, (struct batch_series){.id = 9});
    batch_builder_set_row_count(&b, 100);
    EXPECT(b.batch.series_of_row == NULL);
    batch_builder_column(&b, 0).words[99] = 5;
    batch_builder_column(&b, 1).words[0] = 6;
    EXPECT_UINT(b.batch.columns[0].words[99], 5);
    EXPECT_UINT(b.batch.columns[1].words[0], 6);
    batch_builder_clear(&b);
    EXPECT_UINT(b.batch.row_count, 0);
    EXPECT_UINT(b.batch.series_count, 0);
    batch_builder_deinit(&b);
    table_unref(r.table);
}

TEST(batch_builder, only_the_tags_of_a_group_count_toward_its_size)
{
    struct aggregate count = {.name = "count(*)", .type_result = VALUE_INT64};
    uint32_t host = 0;
    struct scan_request r = {
        .table = example_table(), .aggregates = &count, .aggregate_count = 1, .group_tags = &host};
    struct buf tags = {0};
    tags_put(&tags, 0, bytes_str("a-long-host-name"));
    for (r.group_tag_count = 0; r.group_tag_count < 2; r.group_tag_count++) {
        struct batch_builder b;
        batch_builder_init(&b, &r);
        size_t size = batch_builder_add_series(&b, (struct batch_series){.tags = buf_bytes(&tags)});
        EXPECT(r.group_tag_count == 0 ? size == 0 : size >= 16);
        batch_builder_deinit(&b);
    }
    buf_deinit(&tags);
    table_unref(r.table);
}
