/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/metrics/series_gaps.h"

#include "tsdb/test/fixture.h"
#include "tsdb/view.h"

/* The first series ends at the time 10, and the second at 100. */
static struct fixture open_ended(void)
{
    struct fixture f = fixture_open(false);
    EXPECT_OK(put(&f, "a 1 -", "10 1 - - -"));
    EXPECT_OK(put(&f, "b 1 -", "100 1 - - -"));
    EXPECT_OK(checkpoint(&f, NULL));
    return f;
}

static struct series_gaps gaps_of(const struct tsdb_view *v, int64_t from, int64_t until)
{
    struct table *t = NULL;
    REQUIRE_OK(catalog_find(v->version->catalog, bytes_str("d"), bytes_str("m"), &t, NULL));
    return (struct series_gaps){.view = v, .table = t, .from = from, .until = until};
}

/* These two take the pin. */
static void note(struct tsdb_view *v, int64_t from, int64_t until)
{
    struct series_gaps g = gaps_of(v, from, until);
    series_gaps_note(&g, 0);
    tsdb_view_unpin(v);
}

static bool skips(struct tsdb_view *v, int64_t from, int64_t until)
{
    struct series_gaps g = gaps_of(v, from, until);
    uint32_t positions[] = {0, 1};
    size_t count = series_gaps_filter(&g, positions, 2);
    tsdb_view_unpin(v);
    EXPECT_UINT(positions[0], 2 - count);
    return count == 1;
}

TEST(series_gaps, gaps_join_and_have_no_end_after_the_last_part)
{
    struct fixture f = open_ended();
    note(tsdb_view_pin(f.db), 20, 50);
    EXPECT(skips(tsdb_view_pin(f.db), 20, 50));
    EXPECT(!skips(tsdb_view_pin(f.db), 19, 50));
    EXPECT(!skips(tsdb_view_pin(f.db), 20, 51));
    note(tsdb_view_pin(f.db), 40, 100);
    note(tsdb_view_pin(f.db), 0, 5);
    EXPECT(skips(tsdb_view_pin(f.db), 20, 5000));
    EXPECT(!skips(tsdb_view_pin(f.db), 0, 50));
    fixture_close(&f);
}

TEST(series_gaps, a_write_ends_a_gap_even_if_an_older_view_notes_it_again)
{
    struct fixture f = open_ended();
    struct tsdb_view *old = tsdb_view_pin(f.db);
    note(tsdb_view_pin(f.db), 20, 100);
    EXPECT_OK(put(&f, "a 1 -", "30 1 - - -"));
    EXPECT(!skips(tsdb_view_pin(f.db), 20, 100));
    EXPECT_OK(checkpoint(&f, NULL));
    note(old, 20, 100);
    EXPECT(!skips(tsdb_view_pin(f.db), 20, 100));
    fixture_close(&f);
}

TEST(series_gaps, rows_of_a_running_checkpoint_are_not_overlooked)
{
    struct fixture f = open_ended();
    EXPECT_OK(put(&f, "a 1 -", "200 1 - - -"));
    EXPECT_OK(freeze(&f));
    note(tsdb_view_pin(f.db), 20, 100);
    EXPECT_OK(finish_frozen(&f, NULL));
    EXPECT(!skips(tsdb_view_pin(f.db), 20, 200));
    fixture_close(&f);
}

TEST(series_gaps, a_view_from_before_a_delete_does_not_use_its_gap)
{
    struct fixture f = open_ended();
    struct tsdb_view *old = tsdb_view_pin(f.db);
    EXPECT_OK(delete_rows(&f, "host", "a", 0, 50));
    note(tsdb_view_pin(f.db), 0, 50);
    EXPECT(skips(tsdb_view_pin(f.db), 0, 50));
    EXPECT(!skips(old, 0, 50));
    fixture_close(&f);
}
