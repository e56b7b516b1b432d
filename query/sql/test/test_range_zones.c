/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/join_fixture.h"

TEST(range_zones, skipping_loses_no_row_with_a_null_open_or_failing_bound)
{
    static const char *const conditions[] = {
        "a.i >= b.i AND (b.x IS NULL OR a.i < b.x)",
        "a.x <= b.x AND a.x >= b.x",
        "a.s > b.s AND a.s < b.s || '1'",
        /* The zeros keep the division out of the scan, where it would fail. */
        "a.i + 0 * b.i > 0 AND 90 / a.i > b.i + 0",
    };
    static const char *const forms[] = {
        "a.i, b.i FROM m a FULL JOIN m b ON (",
        "i FROM m a WHERE NOT EXISTS (SELECT FROM m b WHERE ",
    };
    struct sql_fixture f;
    open_with_series(&f, 60);
    for (size_t i = 0; i < SQL_COUNT(conditions); i++) {
        for (size_t k = 0; k < SQL_COUNT(forms); k++) {
            char query[256];
            (void)snprintf(query, sizeof query, "SELECT %s%s)", forms[k], conditions[i]);
            expect_rewrite(&f, query, "Range");
        }
    }
    sql_fixture_close(&f);
}

static uint64_t disk_calls_of_band_join(struct sql_fixture *f, int rows)
{
    char query[256];
    char expected[16];
    (void)snprintf(query, sizeof query,
                   "SELECT count(*) FROM (SELECT sin(i) x FROM generate_series(1, %d) i) a JOIN"
                   " (SELECT sin(i) x FROM generate_series(1, %d) i) b ON a.x BETWEEN b.x AND b.x",
                   rows, rows);
    (void)snprintf(expected, sizeof expected, "%d", rows);
    uint64_t before = fake_disk_calls(f->store.disk);
    EXPECT_STR(sql_fixture_run(f, bytes_str(query)), expected);
    return fake_disk_calls(f->store.disk) - before;
}

TEST(range_zones, four_times_the_rows_need_less_than_eight_times_the_disk_calls)
{
    struct sql_fixture f;
    sql_fixture_open(&f);
    f.settings.work_memory = 50000;
    uint64_t few = disk_calls_of_band_join(&f, 25000);
    EXPECT(disk_calls_of_band_join(&f, 100000) < 8 * few);
    sql_fixture_close(&f);
}
