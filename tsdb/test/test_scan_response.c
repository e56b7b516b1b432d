/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/query/scan_response.h"

#include "tsdb/catalog/series.h"
#include "tsdb/test/number_rows.h"

TEST(scan_response, its_fields_are_a_message)
{
    struct table *t = example_table();
    struct buf tags = {0};
    struct buf b = {0};
    const uint32_t host[] = {0};
    const uint64_t words[] = {1, 0, 300};
    const uint8_t nulls[] = {0, 1, 0};
    const uint32_t places[] = {0, 0, 1};
    struct batch_column column = {
        .name = "sum(i)", .type = VALUE_INT64, .words = words, .nulls = nulls};
    tags_put(&tags, 0, bytes_str("web1"));
    const struct batch_series series[] = {{.tags = buf_bytes(&tags)}, {.id = 1, .first_row = 2}};
    struct scan_batch batch = {.table = t,
                               .index = 7,
                               .tag_positions = host,
                               .tag_count = 1,
                               .columns = &column,
                               .column_count = 1,
                               .row_count = 3,
                               .series = series,
                               .series_count = 2,
                               .series_of_row = places,
                               .first = true,
                               .done = true,
                               .rows_total = 30};
    scan_response_encode(&batch, &b);
    Tidemark__V1__ScanResponse *r = tidemark__v1__scan_response__unpack(NULL, b.size, b.data);
    REQUIRE(r != NULL);
    REQUIRE_UINT(r->n_tag_names, 1);
    EXPECT_STR(r->tag_names[0], "host");
    EXPECT_INT(r->tag_types[0], TIDEMARK__V1__TYPE__STRING);
    REQUIRE_UINT(r->n_series, 2);
    EXPECT_MEM(r->series[0]->values[0].data, "web1", 4);
    EXPECT_UINT(r->series[0]->nulls.len, 0);
    REQUIRE_UINT(r->series[1]->nulls.len, 1);
    EXPECT_UINT(r->series[1]->nulls.data[0], 1);
    REQUIRE_UINT(r->n_series_of_row, 3);
    EXPECT_UINT(r->series_of_row[2], 1);
    REQUIRE_UINT(r->n_columns, 1);
    EXPECT_STR(r->columns[0]->name, "sum(i)");
    EXPECT_INT(r->columns[0]->int64_values[2], 300);
    EXPECT_UINT(r->columns[0]->nulls.data[0], 2);
    EXPECT_UINT(r->index, 7);
    EXPECT_UINT(r->rows, 3);
    EXPECT(r->done);
    EXPECT_UINT(r->rows_total, 30);
    tidemark__v1__scan_response__free_unpacked(r, NULL);
    buf_deinit(&tags);
    buf_deinit(&b);
    table_unref(t);
}
