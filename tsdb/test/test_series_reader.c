/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/query/series_reader.h"

#include "tsdb/catalog/active_series.h"
#include "tsdb/query/scan.h"
#include "tsdb/test/fixture_steps.h"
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
    series_reader_begin(reader, active_series_at(r.table->series, 0));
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
    series_reader_begin(reader, active_series_at(r.table->series, 0));
    for (bool done = false; !done;) {
        EXPECT_OK(series_reader_next(reader, &rows, 1, &done, &f.err));
    }
    EXPECT_UINT(rows.count, 0);
    EXPECT(series_reader_work(reader) >= ROWS);
    EXPECT(series_reader_work(reader) < 2UL * ROWS);
    /* One that is ages away from the others is no reason to read all of them. */
    series_reader_begin(reader, active_series_at(r.table->series, 1));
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

/* Series "a" gets the rows 0 to 399 in four blocks, with i and x equal to the time. */
static struct fixture open_four_blocks(void)
{
    struct fixture f = fixture_open(false);
    struct buf text = {0};
    for (int time = 0; time < 400; time++) {
        buf_printf(&text, "%d %d %d - -\n", time, time, time);
        if (time % 100 == 99) {
            buf_put_u8(&text, 0);
            EXPECT_OK(put(&f, "a 1 -", (const char *)text.data));
            EXPECT_OK(checkpoint(&f, NULL));
            buf_reset(&text);
        }
    }
    buf_deinit(&text);
    return f;
}

TEST(series_reader, a_count_decodes_only_the_blocks_that_the_threshold_divides)
{
    struct fixture f = open_four_blocks();
    struct buf b = {0};
    struct scan_request r;
    scan_of(&b, "m");
    put_range(&b, 10, 1000);
    put_condition(&b, "x", COMPARISON_GREATER, "249");
    wire_put_uint(&b, 12, 1);
    struct tsdb_view *v = tsdb_view_pin(f.db);
    REQUIRE_OK(scan_request_read(&r, v->version->catalog, buf_bytes(&b), &f.err));
    CHECK(r.table != NULL);
    struct series_reader *reader = series_reader_new(v, &r);
    series_reader_begin(reader, active_series_at(r.table->series, 0));
    /* The time range cuts the first block. A block's head is 512 of work, and a row is 1. */
    static const uint64_t steps[][2] = {{0, 100}, {0, 512}, {50, 612}, {100, 512}, {0, 0}};
    for (size_t i = 0; i < 5; i++) {
        test_context("step %zu", i);
        uint64_t before = series_reader_work(reader);
        uint64_t count = 0;
        bool done = false;
        EXPECT_OK(series_reader_count(reader, UINT64_MAX, &count, &done, &f.err));
        EXPECT_UINT(count, steps[i][0]);
        EXPECT_UINT(series_reader_work(reader) - before, steps[i][1]);
        EXPECT(done == (i == 4));
    }
    series_reader_close(reader);
    scan_request_deinit(&r);
    tsdb_view_unpin(v);
    buf_deinit(&b);
    fixture_close(&f);
}

/* The last byte of a block belongs to its last column, which is x. */
static void damage_first_block(struct fixture *f, const char *name)
{
    char path[IO_PATH_MAX];
    struct file *file = NULL;
    struct buf content = {0};
    REQUIRE_OK(io_join(path, "tsdb", name, &f->err));
    REQUIRE_OK(io_read_file(f->io, path, 1 << 20, &content, &f->err));
    size_t at = PART_HEADER_SIZE + bytes_get_u32(content.data + PART_HEADER_SIZE) - 1;
    content.data[at] ^= 1;
    struct bytes byte = bytes_of(content.data + at, 1);
    REQUIRE_OK(io_open(f->io, path, IO_WRITE, &file, &f->err));
    REQUIRE_OK(file_write_at(file, at, &byte, 1, &f->err));
    file_close(file);
    buf_deinit(&content);
}

TEST(series_reader, a_count_fails_on_a_damaged_column_that_it_needs)
{
    struct fixture f = open_four_blocks();
    struct tsdb_view *v = tsdb_view_pin(f.db);
    const struct part_set *parts = v->version->parts;
    for (size_t vgroup = 0; vgroup < VGROUP_COUNT; vgroup++) {
        for (size_t i = 0; i < parts->counts[vgroup]; i++) {
            char name[PART_NAME_SIZE];
            part_name(part_info(parts->items[vgroup][i])->hash, name);
            damage_first_block(&f, name);
        }
    }
    struct buf b = {0};
    struct scan_totals totals;
    scan_of(&b, "m");
    put_condition(&b, "x", COMPARISON_GREATER, "249");
    wire_put_uint(&b, 12, 1);
    EXPECT_ERR(scan_view(&f, v, buf_bytes(&b), 1 << 20, &totals), ERR_CORRUPT);
    EXPECT_CONTAINS(f.err.text, "part part-");
    EXPECT_CONTAINS(f.err.text, "a column's checksum is");
    tsdb_view_unpin(v);
    buf_deinit(&b);
    fixture_close(&f);
}

/* Compares aggregates of i over the rows with x > threshold with 'x', which is -1 for no row. */
static void expect_filtered(struct fixture *f, const int *x, int threshold, int from, int width,
                            enum aggregate_function function)
{
    struct buf b = {0};
    char value[16];
    (void)snprintf(value, sizeof value, "%d", threshold);
    scan_of(&b, "m");
    put_range(&b, from, 400);
    put_condition(&b, "x", COMPARISON_GREATER, value);
    put_aggregate(&b, (int)function, function == AGGREGATE_COUNT ? "" : "i");
    if (width < 400) {
        put_bucket(&b, width, 0);
    }
    struct scan_table t = scan_table_of(f, buf_bytes(&b), 1 << 20);
    size_t row = 0;
    for (int start = 0; start < 400; start += width) {
        int want = 0;
        for (int time = start; time < start + width; time++) {
            bool wanted = time >= from && x[time] > threshold;
            want += !wanted ? 0 : function == AGGREGATE_COUNT ? 1 : time;
        }
        if (want > 0) {
            REQUIRE(row < t.row_count);
            EXPECT_INT((int)scan_table_cell(&t, row++, t.column_count - 1).number, want);
        }
    }
    EXPECT_UINT(t.row_count, row);
    scan_table_deinit(&t);
    buf_deinit(&b);
}

TEST(series_reader, filtered_aggregates_of_blocks_see_later_changes)
{
    static const int widths[] = {50, 100, 200, 400};
    struct fixture f = open_four_blocks();
    struct random random = random_seeded(1);
    int x[400];
    EXPECT_OK(raise_cluster_version(&f, CLUSTER_VERSION_2));
    for (int time = 0; time < 400; time++) {
        x[time] = time;
    }
    for (int round = 0; round < 300; round++) {
        test_context("round %d", round);
        if (round == 100) {
            EXPECT_OK(change_rows(&f, "a 1 -", "350 350 350 - -\n", "350 350 1 - -\n"));
            x[350] = 1;
        } else if (round == 200) {
            EXPECT_OK(change_rows(&f, "a 1 -", "150 150 150 - -\n", NULL));
            x[150] = -1;
        }
        int threshold = (int)random_below(&random, 399);
        int from = (int)random_below(&random, 3) * 75;
        expect_filtered(&f, x, threshold, from, widths[random_below(&random, 4)],
                        round % 2 == 0 ? AGGREGATE_COUNT : AGGREGATE_SUM);
    }
    fixture_close(&f);
}

struct point_read {
    bool is_long;
    uint64_t work;
    uint64_t disk_reads;
};

/* Reads the row of series "a" at a time. */
static struct point_read read_point(struct fixture *f, int64_t time, size_t row_count)
{
    struct point_read cost = {0};
    struct query_tag_filter host = {bytes_str("host"), (struct bytes[]){bytes_str("a")}, 1};
    struct tsdb_query q = {.database = bytes_str("d"),
                           .table = bytes_str("m"),
                           .has_from = true,
                           .has_until = true,
                           .from = time,
                           .until = time + 1,
                           .tag_filters = &host,
                           .tag_filter_count = 1};
    struct tsdb_view *v = tsdb_view_pin(f->db);
    struct tsdb_scan *scan = NULL;
    REQUIRE_OK(tsdb_scan_open_query(v, &q, &scan, &f->err));
    cost.is_long = tsdb_scan_is_long(scan);
    tsdb_scan_close(scan);

    struct scan_request r;
    struct rows rows;
    REQUIRE_OK(scan_request_init(&r, v->version->catalog, &q, &f->err));
    rows_init(&rows, r.table, r.positions, r.read_count);
    struct series_reader *reader = series_reader_new(v, &r);
    uint64_t before = fake_disk_calls_of(f->disk, FAKE_DISK_READ);
    series_reader_begin(reader, active_series_at(r.table->series, 0));
    for (bool done = false; !done;) {
        REQUIRE_OK(series_reader_next(reader, &rows, 10, &done, &f->err));
    }
    EXPECT_UINT(rows.count, row_count);
    cost.disk_reads = fake_disk_calls_of(f->disk, FAKE_DISK_READ) - before;
    cost.work = series_reader_work(reader);
    series_reader_close(reader);
    rows_deinit(&rows);
    scan_request_deinit(&r);
    tsdb_view_unpin(v);
    return cost;
}

TEST(series_reader, pending_deletes_of_other_rows_cost_a_point_read_nothing)
{
    struct fixture f = open_four_blocks();
    struct buf steps = {0};
    EXPECT_OK(put(&f, "b 1 -", "120 1\n121 2\n122 3\n"));
    (void)read_point(&f, 120, 1); /* these two fill the cache of index pages */
    (void)read_point(&f, 250, 1);
    struct point_read before = read_point(&f, 120, 1);
    EXPECT(!before.is_long);

    EXPECT_OK(delete_rows(&f, "host", "b", 122, 200));
    EXPECT_OK(delete_rows(&f, "host", "a", 0, 120));
    EXPECT_OK(raise_cluster_version(&f, CLUSTER_VERSION_2)); /* row tombstones from here on */
    EXPECT_OK(change_rows(&f, "b 1 -", "120 1\n", NULL));
    EXPECT_OK(change_rows(&f, "a 1 -", "121 121 121 - -\n", NULL));
    EXPECT_OK(change_rows(&f, "a 1 -", "122 122 122 - -\n", "122 0 0 - -\n"));
    step_delete(&steps, "a", 200, 299);
    EXPECT_OK(commit_steps(&f, &steps));
    struct tsdb_view *v = tsdb_view_pin(f.db);
    EXPECT(tombstones_count(v->version->tombstones) == 2);
    EXPECT(row_tombstones_count(tombstones_of_rows(v->version->tombstones)) >= 3);
    tsdb_view_unpin(v);

    struct point_read after = read_point(&f, 120, 1);
    EXPECT(!after.is_long);
    EXPECT_UINT(after.work, before.work);
    EXPECT_UINT(after.disk_reads, before.disk_reads);
    EXPECT(read_point(&f, 121, 0).is_long);
    EXPECT_UINT(read_point(&f, 250, 0).disk_reads, 0);
    fixture_close(&f);
}
