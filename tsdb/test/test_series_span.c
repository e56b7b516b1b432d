/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/query/series_span.h"

#include "tsdb/catalog/active_series.h"
#include "tsdb/test/fixture.h"

static struct tsdb_view *view;

static struct table *table_of(struct fixture *f)
{
    struct table *t = NULL;
    EXPECT_OK(catalog_find(view->version->catalog, bytes_str("d"), bytes_str("m"), &t, &f->err));
    return t;
}

static const struct series *series_of(struct fixture *f, size_t i)
{
    return active_series_at(table_of(f)->series, i);
}

/* Adds the first series from 'first' on, as a scan of [from, until] asks for them. */
static uint64_t add(struct fixture *f, struct series_span *x, size_t first, size_t count,
                    int64_t from, int64_t until)
{
    struct table *t = table_of(f);
    const struct scan_request r = {.table = t, .from = from, .until = until};
    const struct series **series = mem_array(count, sizeof *series);
    for (size_t i = 0; i < count; i++) {
        series[i] = active_series_at(t->series, first + i);
    }
    uint64_t looked = series_span_add(x, view, &r, series, count);
    mem_free(series);
    return looked;
}

/* "FROM..UNTIL": where the newest rows up to a time are. */
static const char *newest_text(struct fixture *f, int64_t until)
{
    static char text[60];
    int64_t from = 0;
    (void)snprintf(text, sizeof text, "none");
    if (series_span_newest(view, table_of(f), series_of(f, 0), until, &from)) {
        (void)snprintf(text, sizeof text, "%" PRId64, from);
    }
    return text;
}

/* Of both series. */
static const char *nearest_text(struct fixture *f, bool down, int64_t time)
{
    static char text[60];
    const struct series *both[] = {series_of(f, 0), series_of(f, 1)};
    const struct series_groups groups = {.series = both, .series_count = 2};
    int64_t at = 0;
    (void)snprintf(text, sizeof text, "none");
    if (series_span_nearest(view, table_of(f), &groups, down, time, &at)) {
        (void)snprintf(text, sizeof text, "%" PRId64, at);
    }
    return text;
}

TEST(series_span, tells_where_the_next_rows_may_be)
{
    struct fixture f = fixture_open(false);
    EXPECT_OK(put(&f, "a", "10 1 - - -\n20 1 - - -"));
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_OK(put(&f, "a", "40 1 - - -\n50 1 - - -"));
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_OK(put(&f, "a", "70 1 - - -\n60 1 - - -"));
    EXPECT_OK(put(&f, "b", "65 1 - - -"));
    view = tsdb_view_pin(f.db);
    static const struct {
        int64_t time;
        const char *up, *down;
    } cases[] = {{INT64_MIN, "10", "none"}, {9, "10", "none"}, {10, "10", "10"},
                 {15, "15", "15"}, /* inside a block */
                 {20, "20", "20"},          {21, "40", "20"},  {55, "60", "50"},
                 {61, "65", "60"},          {66, "70", "65"},  {71, "none", "70"},
                 {INT64_MAX, "none", "70"}};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        test_context("from %" PRId64, cases[i].time);
        EXPECT_STR(nearest_text(&f, false, cases[i].time), cases[i].up);
        EXPECT_STR(nearest_text(&f, true, cases[i].time), cases[i].down);
    }
    tsdb_view_unpin(view);
    fixture_close(&f);
}

TEST(series_span, tells_where_rows_are_in_parts_and_memory)
{
    struct fixture f = fixture_open(false);
    struct series_span x = {0};
    EXPECT_OK(put(&f, "a", "10 1 - - -\n20 1 - - -"));
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_OK(put(&f, "a", "40 1 - - -\n50 1 - - -\n45 1 - - -"));
    EXPECT_OK(freeze(&f));
    EXPECT_OK(put(&f, "a", "15 1 - - -\n60 1 - - -"));
    EXPECT_OK(put(&f, "b", "-5 1 - - -"));
    view = tsdb_view_pin(f.db);
    EXPECT_OK(put(&f, "a", "70 1 - - -")); /* after the view */
    (void)add(&f, &x, 0, 1, INT64_MIN, INT64_MAX);
    EXPECT_UINT(x.row_count, 7);
    EXPECT_INT(x.first, 10);
    EXPECT_INT(x.last, 60);
    (void)add(&f, &x, 1, 1, INT64_MIN, INT64_MAX);
    EXPECT_UINT(x.row_count, 8);
    EXPECT_INT(x.first, -5);
    EXPECT_STR(newest_text(&f, INT64_MAX), "60");
    EXPECT_STR(newest_text(&f, 59), "50");
    EXPECT_STR(newest_text(&f, 49), "45");
    EXPECT_STR(newest_text(&f, 39), "20");
    EXPECT_STR(newest_text(&f, 14), "10"); /* the block's first */
    EXPECT_STR(newest_text(&f, 9), "none");
    tsdb_view_unpin(view);
    fixture_close(&f);
}

/* Any series may have rows in it, but only in the times that the table has there. */
TEST(series_span, a_part_that_is_lost_counts_with_all_its_times)
{
    struct fixture f = fixture_open(false);
    struct series_span x = {0};
    EXPECT_OK(put(&f, "a", "10 1 - - -\n20 1 - - -"));
    EXPECT_OK(put(&f, "b", "12 1 - - -"));
    EXPECT_OK(checkpoint(&f, NULL));
    lose_parts(&f, f.index);
    EXPECT_OK(put(&f, "a", "30 1 - - -"));
    view = tsdb_view_pin(f.db);
    (void)add(&f, &x, 0, 1, INT64_MIN, INT64_MAX);
    EXPECT_INT(x.first, 10);
    EXPECT_INT(x.last, 30);
    EXPECT_STR(newest_text(&f, INT64_MAX), "30");
    EXPECT_STR(newest_text(&f, 29), "20");
    EXPECT_STR(newest_text(&f, 15), "15");
    EXPECT_STR(newest_text(&f, 9), "none");
    EXPECT_STR(nearest_text(&f, false, INT64_MIN), "10");
    EXPECT_STR(nearest_text(&f, false, 31), "none");
    EXPECT_STR(nearest_text(&f, true, 9), "none");
    tsdb_view_unpin(view);
    fixture_close(&f);
}

TEST(series_span, counts_only_parts_that_have_rows_of_the_times)
{
    struct fixture f = fixture_open(false);
    struct series_span x = {0};
    EXPECT_OK(put(&f, "a", "10 1 - - -\n20 1 - - -"));
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_OK(put(&f, "a", "30 1 - - -\n40 1 - - -"));
    EXPECT_OK(checkpoint(&f, NULL));
    view = tsdb_view_pin(f.db);
    (void)add(&f, &x, 0, 1, 35, 35);
    EXPECT_UINT(x.row_count, 2);
    EXPECT_INT(x.first, 30);
    x = (struct series_span){0};
    (void)add(&f, &x, 0, 1, 21, 29);
    EXPECT_UINT(x.row_count, 0);
    tsdb_view_unpin(view);
    fixture_close(&f);
}

/* A million of them, in a thousand parts each, would take minutes. */
TEST(series_span, does_not_look_up_many_series_in_parts)
{
    enum { SERIES = 1200, PARTS = 3 };
    struct fixture f = fixture_open(false);
    struct series_span x = {0};
    for (int i = 0; i < SERIES * PARTS; i++) {
        char tag[16];
        char row[32];
        (void)snprintf(tag, sizeof tag, "h%d", i % SERIES);
        (void)snprintf(row, sizeof row, "%d 1 - - -", i);
        EXPECT_OK(put(&f, tag, row));
        if (i % SERIES == SERIES - 1) {
            EXPECT_OK(checkpoint(&f, NULL));
        }
    }
    EXPECT_OK(put(&f, "h0", "9000 1 - - -"));
    view = tsdb_view_pin(f.db);
    EXPECT_UINT(add(&f, &x, 0, 1000, INT64_MIN, INT64_MAX), 1000 + 1000 * PARTS);
    EXPECT_UINT(x.row_count, 1000 * PARTS + 1);
    x = (struct series_span){0};
    EXPECT_UINT(add(&f, &x, 0, 1100, INT64_MIN, INT64_MAX), 1100);
    EXPECT_UINT(x.row_count, SERIES * PARTS + 1);
    EXPECT_INT(x.first, 0);
    EXPECT_INT(x.last, 9000);
    tsdb_view_unpin(view);
    fixture_close(&f);
}
