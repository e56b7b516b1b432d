/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/catalog/active_series.h"
#include "tsdb/query/row_lookup.h"
#include "tsdb/test/fixture.h"
#include "tsdb/view.h"

enum { TIME_END = 20000, ROWS_PER_WRITE = 50 };

/* A row at each even time, with the time as its value. */
static void put_even(struct fixture *f, int from, int until)
{
    for (int time = from; time < until;) {
        struct buf rows = {0};
        for (int i = 0; i < ROWS_PER_WRITE; i++, time += 2) {
            buf_printf(&rows, "%d %d - - -\n", time, time);
        }
        buf_put_u8(&rows, 0);
        EXPECT_OK(put(f, "a 1 -", (const char *)rows.data));
        buf_deinit(&rows);
    }
}

TEST(row_lookup, finds_exactly_the_rows_of_the_view_across_blocks_and_memory)
{
    struct fixture f = fixture_open(false);
    put_even(&f, 0, TIME_END - 1000);
    EXPECT_OK(checkpoint(&f, NULL));
    put_even(&f, TIME_END - 1000, TIME_END);
    EXPECT_OK(delete_rows(&f, NULL, NULL, 100, 200));
    struct tsdb_view *v = tsdb_view_pin(f.db);
    EXPECT_OK(put(&f, "a 1 -", "3 3 - - -\n"));
    const struct table *t = catalog_table(v->version->catalog, 0);
    struct bytes key = active_series_at(t->series, 0)->key;
    struct row_lookup *l = row_lookup_open(v, t, true);
    struct found_row found;
    for (int64_t time = 0; time <= TIME_END; time += 3) {
        REQUIRE_OK(row_lookup_find(l, key, time, TIME_END, &found, &f.err));
        bool exists = time % 2 == 0 && time < TIME_END && (time < 100 || time >= 200);
        REQUIRE((found.rows != NULL) == exists);
        REQUIRE(found.rows == NULL || found.rows->columns[0].words[found.at] == (uint64_t)time);
    }
    EXPECT_OK(row_lookup_find(l, key, 4, 4, &found, &f.err));
    EXPECT(found.rows != NULL);
    EXPECT_OK(row_lookup_find(l, bytes_str("other"), 4, 4, &found, &f.err));
    EXPECT(found.rows == NULL);
    row_lookup_close(l);
    tsdb_view_unpin(v);
    fixture_close(&f);
}
