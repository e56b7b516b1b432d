/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/query/series_reader.h"

#include "tsdb/test/request_reader.h"
#include "tsdb/test/scan_table.h"

/* The values of i in the first series that fulfil a condition, read 'max' rows at a time. */
static const char *read_text(struct fixture *f, int comparison, const char *value, size_t max)
{
    static char text[200];
    struct buf b = {0};
    struct scan_request r;
    struct rows rows;
    scan_of(&b, "m");
    wire_put_str(&b, 3, "i");
    put_condition(&b, "x", comparison, value);
    struct tsdb_view *v = tsdb_view_pin(f->db);
    REQUIRE_OK(scan_request_read(&r, v->version->catalog, buf_bytes(&b), &f->err));
    CHECK(r.table != NULL);
    EXPECT_UINT(r.result_count, 1);
    EXPECT_UINT(r.read_count, 2);
    rows_init(&rows, r.table, r.positions, r.read_count);
    struct series_reader *reader = series_reader_new(v, &r);
    series_reader_begin(reader, series_set_at(r.table->series, 0));
    uint64_t work = series_reader_work(reader);
    size_t at = 0;
    text[0] = '\0';
    for (bool done = false; !done;) {
        rows_clear(&rows);
        EXPECT_OK(series_reader_next(reader, &rows, max, &done, &f->err));
        for (size_t i = 0; i < rows.count; i++) {
            at += (size_t)snprintf(text + at, sizeof text - at, "%" PRId64 " ",
                                   (int64_t)rows.columns[0].words[i]);
        }
    }
    EXPECT_UINT(series_reader_work(reader) - work, 6); /* given or not */
    series_reader_close(reader);
    series_reader_close(NULL);
    rows_deinit(&rows);
    scan_request_deinit(&r);
    tsdb_view_unpin(v);
    buf_deinit(&b);
    return text;
}

/* An older row may not come up where the newest of its time is left out. */
TEST(series_reader, conditions_are_those_of_the_newest_row_of_a_time)
{
    struct fixture f = fixture_open(false);
    EXPECT_OK(put(&f, "a", "1 10 1 - -\n2 20 2 - -\n3 30 3 - -\n4 40 - - -"));
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_OK(put(&f, "a", "2 21 9 - -\n5 50 5 - -"));
    for (size_t max = 1; max < 7; max++) {
        EXPECT_STR(read_text(&f, COMPARISON_LESS, "4", max), "10 30 ");
        EXPECT_STR(read_text(&f, COMPARISON_IS_NULL, "", max), "40 ");
        EXPECT_STR(read_text(&f, COMPARISON_GREATER, "4", max), "21 50 ");
        EXPECT_STR(read_text(&f, COMPARISON_GREATER, "10", max), "");
    }
    fixture_close(&f);
}

/* However far back it is, in memory or in a part; an older row of its time is not it. */
TEST(series_reader, the_newest_row_is_looked_for_from_the_end)
{
    struct fixture f = fixture_open(false);
    struct buf b = {0};
    EXPECT_OK(put(&f, "a", "1 10 1 - -\n2 20 2 - -\n3 30 3 - x\n4 40 - - -"));
    EXPECT_OK(put(&f, "b", "7 70 1 - -"));
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_OK(put(&f, "a", "2 21 9 - -\n6 60 5 - y"));
    EXPECT_OK(put(&f, "a", "5 50 - - z")); /* out of order */
    EXPECT_OK(put(&f, "c", "3 1 1 - -"));
    scan_of(&b, "m");
    wire_put_uint(&b, 18, 1);
    size_t size = b.size;
    EXPECT_STR(scan_text(&f, buf_bytes(&b)), "a,-,- 6 60 5 - y\nb,-,- 7 70 1 - -\n"
                                             "c,-,- 3 1 1 - -\n");
    put_condition(&b, "x", COMPARISON_IS_NULL, "");
    EXPECT_STR(scan_text(&f, buf_bytes(&b)), "a,-,- 5 50 - - z\n");
    b.size = size;
    put_condition(&b, "x", COMPARISON_LESS, "2");
    EXPECT_STR(scan_text(&f, buf_bytes(&b)), "a,-,- 1 10 1 - -\nb,-,- 7 70 1 - -\n"
                                             "c,-,- 3 1 1 - -\n");
    b.size = size;
    put_range(&b, 3, 5);
    EXPECT_STR(scan_text(&f, buf_bytes(&b)), "a,-,- 4 40 - - -\nc,-,- 3 1 1 - -\n");
    b.size = size;
    put_range(&b, 2, 3);
    EXPECT_STR(scan_text(&f, buf_bytes(&b)), "a,-,- 2 21 9 - -\n");
    buf_deinit(&b);
    fixture_close(&f);
}

/* A filter that nothing fulfils: each row is read about once, not once for each row after it. */
TEST(series_reader, the_newest_row_is_looked_for_in_longer_and_longer_steps)
{
    enum { ROWS = 3000 };
    struct fixture f = fixture_open(false);
    for (unsigned i = 1; i <= ROWS; i++) {
        char row[32];
        (void)snprintf(row, sizeof row, "%u 1 1 - -", i);
        EXPECT_OK(put(&f, "a", row));
        (void)snprintf(row, sizeof row, "%u 1 2 - -", i);
        EXPECT_OK(put(&f, "b", row));
    }
    EXPECT_OK(put(&f, "b", "4000000000000000000 1 1 - -"));
    struct buf b = {0};
    struct scan_request r;
    struct rows rows;
    scan_of(&b, "m");
    wire_put_uint(&b, 18, 1);
    put_condition(&b, "x", COMPARISON_GREATER, "1");
    struct tsdb_view *v = tsdb_view_pin(f.db);
    REQUIRE_OK(scan_request_read(&r, v->version->catalog, buf_bytes(&b), &f.err));
    rows_init(&rows, r.table, r.positions, r.read_count);
    struct series_reader *reader = series_reader_new(v, &r);
    series_reader_begin(reader, series_set_at(r.table->series, 0));
    for (bool done = false; !done;) {
        EXPECT_OK(series_reader_next(reader, &rows, 1, &done, &f.err));
    }
    EXPECT_UINT(rows.count, 0);
    EXPECT(series_reader_work(reader) >= ROWS);
    EXPECT(series_reader_work(reader) < 2UL * ROWS);
    /* One that is ages away from the others is no reason to read all of them. */
    series_reader_begin(reader, series_set_at(r.table->series, 1));
    uint64_t before = series_reader_work(reader);
    rows_clear(&rows);
    for (bool done = false; !done;) {
        EXPECT_OK(series_reader_next(reader, &rows, 1, &done, &f.err));
    }
    EXPECT_UINT(rows.count, 1);
    EXPECT(series_reader_work(reader) - before < ROWS / 4);
    series_reader_close(reader);
    rows_deinit(&rows);
    scan_request_deinit(&r);
    tsdb_view_unpin(v);
    buf_deinit(&b);
    fixture_close(&f);
}

/* A dashboard asks again and again, also for series that have long been silent. */
TEST(series_reader, the_newest_rows_are_read_from_the_disk_once)
{
    struct fixture f = fixture_open(false);
    struct buf b = {0};
    EXPECT_OK(put(&f, "a", "1 10 1 - -\n2 20 2 true x\n3 30 - - some_text"));
    EXPECT_OK(put(&f, "b", "7 70 1 - -"));
    EXPECT_OK(checkpoint(&f, NULL));
    const char *want = "a,-,- 3 30 - - some_text\nb,-,- 7 70 1 - -\n";
    for (int filter = 0; filter < 2; filter++) {
        buf_reset(&b);
        scan_of(&b, "m");
        wire_put_uint(&b, 18, 1);
        if (filter == 1) {
            put_condition(&b, "i", COMPARISON_GREATER, "20");
        }
        uint64_t before = fake_disk_calls_of(f.disk, FAKE_DISK_READ);
        EXPECT_STR(scan_text(&f, buf_bytes(&b)), want);
        uint64_t after = fake_disk_calls_of(f.disk, FAKE_DISK_READ);
        EXPECT(filter == 1 || after > before);
        EXPECT_STR(scan_text(&f, buf_bytes(&b)), want);
        EXPECT_OK(put(&f, "a", "2 21 - - late"));
        EXPECT_STR(scan_text(&f, buf_bytes(&b)), want);
        EXPECT_UINT(fake_disk_calls_of(f.disk, FAKE_DISK_READ), after);
    }
    EXPECT_OK(delete_rows(&f, "host", "a", 3, 4));
    EXPECT_STR(scan_text(&f, buf_bytes(&b)), "a,-,- 2 21 - - late\nb,-,- 7 70 1 - -\n");
    EXPECT_OK(put(&f, "b", "7 71 - - -"));
    EXPECT_STR(scan_text(&f, buf_bytes(&b)), "a,-,- 2 21 - - late\nb,-,- 7 71 - - -\n");
    buf_deinit(&b);
    fixture_close(&f);
}
