/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/test/fixture_ended.h"
#include "tsdb/vacuum/erasure_remains.h"

TEST(erasure_remains, only_an_older_part_of_an_erased_table_is_an_error)
{
    struct fixture f = open_hosts(4, 0);
    struct tsdb_view *v = tsdb_view_pin(f.db);
    const uint64_t ids[] = {table_m(&f)->id + 1, table_m(&f)->id};
    EXPECT_OK(erasure_check_parts(v, ids, 2, 0, &f.err));
    EXPECT_OK(erasure_check_parts(v, ids, 1, f.index + 1, &f.err));
    EXPECT(erasure_check_parts(v, ids, 2, f.index + 1, &f.err) == ERR_CORRUPT);
    tsdb_view_unpin(v);
    fixture_close(&f);
}

TEST(erasure_remains, the_record_of_a_woken_series_is_awaited)
{
    for (unsigned woken = 0; woken < 2; woken++) {
        struct fixture f = open_ended(4, 0);
        EXPECT_OK(put_hosts(&f, 4 - woken, 5, 20));
        struct tsdb_view *v = tsdb_view_pin(f.db);
        struct erasure_watch w = {0};
        for (unsigned step = 0; step < 10 && !w.is_done; step++) {
            EXPECT_OK(erasure_watch_step(&w, v, table_m(&f), f.index, &f.err));
        }
        EXPECT(w.waits == (woken > 0));
        EXPECT(w.is_done == (woken == 0));
        tsdb_view_unpin(v);
        fixture_close(&f);
    }
}
