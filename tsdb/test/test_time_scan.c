/* SPDX-License-Identifier: Apache-2.0 */
/* Rows in the order of time beside a plain model. */
#include "tsdb/query/time_scan.h"

#include "base/random.h"
#include "tsdb/test/scan_table.h"

enum { SERIES = 5, TIMES = 60 };

struct model {
    int values[SERIES][TIMES]; /* 0: no row */
};

static void print_time(const struct model *m, int64_t time, struct buf *want, uint64_t *left)
{
    for (int s = 0; s < SERIES; s++) {
        if (m->values[s][time] != 0 && *left > 0) {
            buf_printf(want, "h%d,-,- %d %d\n", s, (int)time, m->values[s][time]);
            (*left)--;
        }
    }
}

static void expect_model(struct fixture *f, const struct model *m, struct random *r)
{
    struct buf b = {0};
    struct buf want = {0};
    int64_t from = (int64_t)random_below(r, TIMES + 10) - 10;
    int64_t until = from + (int64_t)random_below(r, TIMES);
    bool down = random_chance(r, 1, 2);
    uint64_t limit = random_chance(r, 1, 2) ? 0 : 1 + random_below(r, 20);
    uint64_t left = limit == 0 ? UINT64_MAX : limit;
    for (int64_t i = 0; i < TIMES; i++) {
        int64_t time = down ? TIMES - 1 - i : i;
        if (time >= from && time < until) {
            print_time(m, time, &want, &left);
        }
    }
    scan_of(&b, "m");
    wire_put_str(&b, 3, "i");
    put_range(&b, from, until);
    put_order(&b, down ? SCAN_TIME_DESCENDING : SCAN_TIME_ASCENDING);
    wire_put_uint(&b, 9, limit);
    struct scan_table t = scan_table_of(f, buf_bytes(&b), random_chance(r, 1, 2) ? 100 : 1 << 20);
    buf_put_u8(&want, 0);
    EXPECT_STR((const char *)t.text.data, (const char *)want.data);
    scan_table_deinit(&t);
    buf_deinit(&b);
    buf_deinit(&want);
}

TEST(time_scan, rows_of_all_series_come_by_time)
{
    for (uint64_t seed = 1; seed <= 10; seed++) {
        struct model m = {0};
        struct random random = random_seeded(seed);
        struct fixture f = fixture_open(false);
        for (int step = 1; step < 200; step++) {
            int s = step <= SERIES ? step - 1 : (int)random_below(&random, SERIES);
            int time = (int)random_below(&random, TIMES);
            char tags[8];
            char row[32];
            (void)snprintf(tags, sizeof tags, "h%d", s);
            (void)snprintf(row, sizeof row, "%d %d - - -", time, step);
            EXPECT_OK(put(&f, tags, row));
            m.values[s][time] = step;
            if (random_chance(&random, 1, 20)) {
                EXPECT_OK(checkpoint(&f, NULL));
            }
            if (random_chance(&random, 1, 4)) {
                expect_model(&f, &m, &random);
            }
        }
        fixture_close(&f);
    }
}

static void expect_times(struct fixture *f, const struct buf *request, const struct buf *want)
{
    struct scan_table t = scan_table_of(f, buf_bytes(request), 1 << 20);
    EXPECT(bytes_equal(bytes_str((const char *)t.text.data), buf_bytes(want)));
    scan_table_deinit(&t);
}

/* So many are not looked up in parts before the first is read. One row has a wrong clock. */
TEST(time_scan, rows_and_buckets_of_thousands_of_series_come_by_time)
{
    enum { HOSTS = 1500, FAR = 2000000000 };
    struct fixture f = fixture_open(false);
    struct buf b = {0};
    struct buf rows = {0};
    struct buf buckets = {0};
    for (int i = 0; i < HOSTS; i++) {
        char tag[16];
        char row[32];
        int time = i * 701 % HOSTS; /* each once */
        (void)snprintf(tag, sizeof tag, "h%d", time);
        (void)snprintf(row, sizeof row, "%d %d - - -", time < HOSTS - 1 ? time : FAR, time);
        EXPECT_OK(put(&f, tag, row));
        if (i % (HOSTS / 4) == 0) {
            EXPECT_OK(checkpoint(&f, NULL));
        }
    }
    for (int time = 100; time < HOSTS; time++) {
        int at = time < HOSTS - 1 ? time : FAR;
        buf_printf(&rows, "h%d,-,- %d %d\n", time, at, time);
        buf_printf(&buckets, " %d %d\n", at, time);
    }
    scan_of(&b, "m");
    put_range(&b, 100, INT64_MAX);
    put_order(&b, SCAN_TIME_ASCENDING);
    size_t size = b.size;
    wire_put_str(&b, 3, "i");
    expect_times(&f, &b, &rows);
    b.size = size;
    put_aggregate(&b, AGGREGATE_MAX, "i");
    put_bucket(&b, 1, 0);
    expect_times(&f, &b, &buckets);
    buf_deinit(&b);
    buf_deinit(&rows);
    buf_deinit(&buckets);
    fixture_close(&f);
}

/* Strings of 60 KiB: three of them fill a message of 150, 1,100 a window. */
TEST(time_scan, long_strings_make_more_messages_and_narrower_windows)
{
    enum { ROWS = 1200, SIZE = 60000 };
    struct fixture f = fixture_open(false);
    struct buf row = {0};
    struct buf b = {0};
    for (int i = 0; i < ROWS; i++) {
        buf_reset(&row);
        buf_printf(&row, "%d - - - ", i);
        memset(buf_extend(&row, SIZE), 'a' + i % 26, SIZE);
        buf_put_u8(&row, 0);
        EXPECT_OK(put(&f, "a", (const char *)row.data));
    }
    scan_of(&b, "m");
    put_order(&b, SCAN_TIME_DESCENDING);
    struct scan_table t = scan_table_of(&f, buf_bytes(&b), 150000);
    REQUIRE_UINT(t.row_count, ROWS);
    EXPECT_INT((int64_t)scan_table_cell(&t, 0, 0).number, ROWS - 1);
    EXPECT_INT((int64_t)scan_table_cell(&t, ROWS - 1, 0).number, 0);
    EXPECT(t.message_count >= ROWS / 3);
    scan_table_deinit(&t);
    buf_deinit(&row);
    buf_deinit(&b);
    fixture_close(&f);
}

TEST(time_scan, what_it_holds_is_told)
{
    enum { ROWS = 300, SIZE = 1000, HELD = ROWS * SIZE };
    struct fixture f = fixture_open(false);
    struct buf row = {0};
    for (int i = 0; i < ROWS; i++) {
        buf_reset(&row);
        buf_printf(&row, "%d - - - ", i);
        memset(buf_extend(&row, SIZE), 'a', SIZE);
        buf_put_u8(&row, 0);
        EXPECT_OK(put(&f, "a", (const char *)row.data));
    }
    struct tsdb_view *view = tsdb_view_pin(f.db);
    for (int order = SCAN_BY_SERIES; order <= SCAN_TIME_DESCENDING; order++) {
        struct tsdb_scan *scan = NULL;
        struct buf b = {0};
        bool done = false;
        scan_of(&b, "m");
        put_order(&b, order);
        REQUIRE_OK(tsdb_scan_open(view, buf_bytes(&b), &scan, &f.err));
        bool gathers = order != SCAN_BY_SERIES;
        EXPECT_INT(tsdb_scan_size(scan) > 0, gathers);
        EXPECT(tsdb_scan_size(scan) < HELD);
        buf_reset(&b);
        EXPECT_OK(tsdb_scan_next(scan, SIZE, &b, &done, &f.err));
        EXPECT_INT(tsdb_scan_size(scan) >= HELD, gathers);
        EXPECT(tsdb_scan_size(scan) < (size_t)HELD * 5);
        tsdb_scan_close(scan);
        buf_deinit(&b);
    }
    tsdb_view_unpin(view);
    buf_deinit(&row);
    fixture_close(&f);
}

/* Which rows were in it nobody knows: an answer without them would be wrong. */
TEST(time_scan, a_part_that_is_lost_is_no_part_without_rows)
{
    struct fixture f = fixture_open(false);
    EXPECT_OK(create_table(&f, "n"));
    EXPECT_OK(put(&f, "a", "10 1 1 - -\n20 2 2 - -"));
    EXPECT_OK(checkpoint(&f, NULL));
    lose_parts(&f, f.index);
    EXPECT_OK(put(&f, "a", "50 5 5 - -"));
    EXPECT_OK(put_in(&f, "n", "a", "7 7 - - -"));
    for (int kind = 0; kind < 4; kind++) {
        struct buf b = {0};
        scan_of(&b, "m");
        if (kind < 2) {
            wire_put_uint(&b, 9, kind == 0 ? 1 : 0);
            put_order(&b, SCAN_TIME_DESCENDING);
        } else if (kind == 2) {
            put_aggregate(&b, AGGREGATE_COUNT, "");
            put_bucket(&b, 10, 0);
            put_order(&b, SCAN_TIME_ASCENDING);
        } else {
            put_range(&b, 0, 50);
            wire_put_uint(&b, 18, 1);
        }
        EXPECT_CONTAINS(scan_text(&f, buf_bytes(&b)), "is corrupt, and it is not known which rows");
        buf_deinit(&b);
    }
    /* It has none that are newer, and none of another table. */
    struct buf b = {0};
    scan_of(&b, "m");
    wire_put_uint(&b, 18, 1);
    EXPECT_STR(scan_text(&f, buf_bytes(&b)), "a,-,- 50 5 5 - -\n");
    buf_reset(&b);
    scan_of(&b, "n");
    put_order(&b, SCAN_TIME_ASCENDING);
    EXPECT_STR(scan_text(&f, buf_bytes(&b)), "a,-,- 7 7 - - -\n");
    buf_deinit(&b);
    fixture_close(&f);
}

/* Every row of a message may bring the tags of another series. */
TEST(time_scan, tags_count_for_the_size_of_a_message_in_every_order)
{
    enum { SERIES_COUNT = 60, TAG_SIZE = 190, MESSAGE_SIZE = 2000 };
    struct fixture f = fixture_open(false);
    for (int i = 0; i < SERIES_COUNT; i++) {
        char tag[TAG_SIZE + 1];
        memset(tag, 'a', TAG_SIZE);
        (void)snprintf(tag + TAG_SIZE - 2, 3, "%02d", i);
        EXPECT_OK(put(&f, tag, "10 1 - - -"));
    }
    struct tsdb_view *v = tsdb_view_pin(f.db);
    for (int kind = 0; kind < 3; kind++) {
        struct buf b = {0};
        struct scan_totals totals;
        scan_of(&b, "m");
        if (kind == 1) {
            put_order(&b, SCAN_TIME_ASCENDING);
        } else if (kind == 2) {
            put_aggregate(&b, AGGREGATE_COUNT, "");
            wire_put_str(&b, 15, "host");
        }
        EXPECT_OK(scan_view(&f, v, buf_bytes(&b), MESSAGE_SIZE, &totals));
        EXPECT_UINT(totals.rows, SERIES_COUNT);
        EXPECT(totals.size_max < 2 * MESSAGE_SIZE + TAG_SIZE);
        buf_deinit(&b);
    }
    tsdb_view_unpin(v);
    fixture_close(&f);
}
