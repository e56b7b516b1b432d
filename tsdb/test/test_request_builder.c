/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/transaction/request_builder.h"

#include "tsdb/test/fixture_steps.h"

TEST(request_builder, a_copied_write_stores_the_same_rows)
{
    struct fixture f = fixture_open_two();
    struct catalog *catalog = tsdb_catalog(f.db);
    struct write_batch w = {0};
    struct buf request = {0};
    struct buf copy = {0};
    make_write_request(&request, "m", "a 1 true", "1 -5 0.5 true text\n2 - - - -\n");
    REQUIRE_OK(write_batch_read(&w, catalog, buf_bytes(&request), NULL));
    struct request_builder *b = request_builder_open(w.table);
    for (size_t row = 0; row < w.row_count; row++) {
        request_builder_add_row(b, write_batch_series(&w, row));
        for (size_t i = 0; i < w.column_count; i++) {
            request_builder_put_written(b, &w.columns[i], row);
        }
    }
    EXPECT_UINT(request_builder_memory(b), write_batch_memory(&w));
    request_builder_encode(b, &copy);
    EXPECT_OK(apply_body(&f, COMMAND_WRITE, buf_bytes(&copy)));
    EXPECT_STR(scan_all(&f), "a,1,true 1 -5 0.5 true text\na,1,true 2 - - - -\n");
    request_builder_close(b);
    write_batch_deinit(&w);
    buf_deinit(&request);
    buf_deinit(&copy);
    catalog_unref(catalog);
    fixture_close(&f);
}
