/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/metrics/series_probe.h"

#include "tsdb/catalog/active_series.h"
#include "tsdb/test/fixture.h"
#include "tsdb/view.h"

/* A series with the times 10, 20 and 30 in a part, and 50 and 60 in memory. */
static struct fixture open_series(void)
{
    struct fixture f = fixture_open(false);
    EXPECT_OK(put(&f, "a", "10 1 - - -\n20 1 - - -\n30 1 - - -"));
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_OK(put(&f, "a", "50 1 - - -\n60 1 - - -"));
    return f;
}

/* Takes the pin. Rows before 'floor' have expired. */
static bool finds(struct tsdb_view *v, int64_t floor, int64_t from, int64_t until)
{
    struct table *t = NULL;
    REQUIRE_OK(catalog_find(v->version->catalog, bytes_str("d"), bytes_str("m"), &t, NULL));
    struct table expiring = *t;
    expiring.time_floor = floor;
    struct series_probe *p = series_probe_open(v, &expiring, from, until);
    bool found = series_probe_finds(p, active_series_at(t->series, 0));
    series_probe_close(p);
    tsdb_view_unpin(v);
    return found;
}

TEST(series_probe, finds_only_times_that_have_a_row)
{
    struct fixture f = open_series();
    for (int64_t time = 1; time < 70; time++) {
        EXPECT(finds(tsdb_view_pin(f.db), 0, time, time) == (time % 10 == 0 && time != 40));
    }
    fixture_close(&f);
}

TEST(series_probe, rows_that_the_view_does_not_show_prove_nothing)
{
    struct fixture f = open_series();
    struct tsdb_view *old = tsdb_view_pin(f.db);
    EXPECT_OK(put(&f, "a", "70 1 - - -"));
    EXPECT(!finds(old, 0, 61, 80));
    EXPECT(!finds(tsdb_view_pin(f.db), 21, 0, 29));
    EXPECT(!finds(tsdb_view_pin(f.db), 21, 0, 10));
    EXPECT_OK(delete_rows(&f, "host", "a", 25, 55));
    EXPECT(!finds(tsdb_view_pin(f.db), 0, 21, 59));
    EXPECT(finds(tsdb_view_pin(f.db), 0, 0, 20));
    fixture_close(&f);
}

TEST(series_probe, a_lost_part_proves_nothing)
{
    struct fixture f = open_series();
    EXPECT_OK(checkpoint(&f, NULL));
    lose_parts(&f, f.index);
    EXPECT(!finds(tsdb_view_pin(f.db), 0, 50, 60));
    fixture_close(&f);
}
