/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/series/series_sweep.h"

#include "testkit/fake_disk_damage.h"
#include "testkit/test.h"
#include "tsdb/test/fixture_series.h"

static unsigned sweep_in_steps(struct fixture *f, struct series_sweep *s)
{
    unsigned steps = 0;
    do {
        sweep_once(f, s, 4);
    } while (++steps < 100 && series_sweep_goes_on(s, f->db));
    return steps;
}

TEST(series_sweep, finds_deleted_and_expired_series_and_confirms_them_after_a_checkpoint)
{
    struct fixture f = open_with_files("65536");
    struct series_sweep *s = series_sweep_open();
    EXPECT_OK(create_table(&f, "n"));
    EXPECT_OK(put_hosts_in(&f, "n", 0, 5, 1));
    EXPECT_OK(put_hosts(&f, 0, 6, 1000));
    EXPECT_OK(put_hosts(&f, 4, 15, 9000));
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT(sweep_in_steps(&f, s) >= 5);
    EXPECT_UINT(series_sweep_found(s, f.db), 0);
    EXPECT(!series_sweep_may_find(s, f.db));

    EXPECT_OK(retain(&f, 5000));
    expire(&f, 10000);
    EXPECT_OK(delete_rows(&f, "host", "h9", 0, 10000));
    EXPECT(series_sweep_may_find(s, f.db));
    (void)sweep_in_steps(&f, s);
    EXPECT_UINT(series_sweep_found(s, f.db), 5);

    EXPECT_OK(put_hosts(&f, 0, 1, 9500));
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_UINT(series_sweep_found(s, f.db), 0);
    EXPECT_UINT(sweep_in_steps(&f, s), 2);
    EXPECT_UINT(series_sweep_found(s, f.db), 4);
    series_sweep_close(s);
    fixture_close(&f);
}

TEST(series_sweep, a_series_whose_rows_cannot_be_read_stays)
{
    struct fixture f = open_with_files("65536");
    struct series_sweep *s = series_sweep_open();
    EXPECT_OK(put_hosts(&f, 0, 8, 1));
    EXPECT_OK(checkpoint(&f, NULL));
    lose_parts(&f, f.index);
    (void)sweep_in_steps(&f, s);
    EXPECT_UINT(series_sweep_found(s, f.db), 0);
    EXPECT(series_sweep_may_find(s, f.db));
    series_sweep_close(s);
    fixture_close(&f);
}

TEST(series_sweep, a_search_is_outgrown_by_an_eighth_more_series)
{
    struct fixture f = open_with_files("65536");
    struct series_sweep *s = series_sweep_open();
    EXPECT_OK(put_hosts(&f, 10, 50, 1));
    (void)sweep_in_steps(&f, s);
    EXPECT_OK(put_hosts(&f, 50, 54, 1));
    EXPECT(!series_sweep_is_outgrown(s, f.db));
    EXPECT_OK(put_hosts(&f, 54, 56, 1));
    EXPECT(series_sweep_is_outgrown(s, f.db));
    series_sweep_close(s);
    fixture_close(&f);
}
