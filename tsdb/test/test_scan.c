/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/query/scan.h"

#include "tsdb/query/aggregate.h"
#include "tsdb/test/fixture.h"

static struct fixture open_with_rows(void)
{
    struct fixture f = fixture_open(false);
    EXPECT_OK(put(&f, "a 7", "10 1 0.5 true one\n30 - 1.5 false three"));
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_OK(put(&f, "b", "20 4 2.5 true -"));
    return f;
}

static struct tsdb_query whole_table(void)
{
    return (struct tsdb_query){.database = bytes_str("d"), .table = bytes_str("m")};
}

static void put_number(struct buf *out, uint64_t word)
{
    char text[24];
    (void)snprintf(text, sizeof text, "%" PRId64, (int64_t)word);
    buf_put_bytes(out, bytes_str(text));
}

/* The first tag, if there is one, then the integer and string columns. */
static void print_row(const struct scan_batch *b, size_t row, struct buf *out)
{
    size_t series = b->series_of_row == NULL ? 0 : b->series_of_row[row];
    EXPECT(b->series[series].first_row <= row);
    if (b->tag_count > 0) {
        buf_put_bytes(out, scan_batch_tag(b, series, 0).text);
    }
    for (size_t i = 0; i < b->column_count; i++) {
        const struct batch_column *c = &b->columns[i];
        buf_put_u8(out, ' ');
        if (c->nulls != NULL && c->nulls[row] != 0) {
            buf_put_u8(out, '-');
        } else if (c->type == VALUE_STRING) {
            buf_put_bytes(out, scan_batch_string(b, c->words[row]));
        } else {
            put_number(out, c->words[row]);
        }
    }
    buf_put_u8(out, ';');
}

/* The rows and their total must not depend on the size of the batches. */
static void expect_result(struct fixture *f, const struct tsdb_query *q, const char *expected)
{
    static const size_t sizes[] = {1, 1 << 20};
    struct tsdb_view *v = tsdb_view_pin(f->db);
    for (size_t i = 0; i < 2; i++) {
        struct tsdb_scan *s = NULL;
        REQUIRE_OK(tsdb_scan_open_query(v, q, &s, &f->err));
        const struct scan_batch *b = tsdb_scan_batch(s);
        struct buf text = {0};
        for (size_t n = 0; n < 100 && !b->done; n++) {
            REQUIRE_OK(tsdb_scan_next_batch(s, sizes[i], &b, &f->err));
            EXPECT(b->first == (n == 0));
            for (size_t row = 0; row < b->row_count; row++) {
                print_row(b, row, &text);
            }
        }
        put_number(&text, b->rows_total);
        buf_put_u8(&text, 0);
        EXPECT_STR((const char *)text.data, expected);
        buf_deinit(&text);
        tsdb_scan_close(s);
    }
    tsdb_view_unpin(v);
}

TEST(scan, rows_come_by_series_by_time_or_newest_only)
{
    struct fixture f = open_with_rows();
    const struct bytes columns[] = {bytes_str("s"), bytes_str("i")};
    struct tsdb_query q = whole_table();
    q.columns = columns;
    q.column_count = 2;
    expect_result(&f, &q, "a 10 one 1;a 30 three -;b 20 - 4;3");
    q.order = SCAN_TIME_DESCENDING;
    expect_result(&f, &q, "a 30 three -;b 20 - 4;a 10 one 1;3");
    q.order = SCAN_BY_SERIES;
    q.newest = true;
    expect_result(&f, &q, "a 30 three -;b 20 - 4;2");
    fixture_close(&f);
}

TEST(scan, filters_select_the_rows_that_are_returned_or_counted)
{
    struct fixture f = open_with_rows();
    const struct bytes time = bytes_str("time");
    const struct bytes host = bytes_str("a");
    const struct query_tag_filter tag = {bytes_str("host"), &host, 1};
    const struct query_column_filter where = {bytes_str("x"), COMPARISON_GREATER, bytes_str("1"),
                                              NULL};
    struct tsdb_query q = whole_table();
    q.columns = &time;
    q.column_count = 1;
    q.column_filters = &where;
    q.column_filter_count = 1;
    expect_result(&f, &q, "a 30;b 20;2");
    q.tag_filters = &tag;
    q.tag_filter_count = 1;
    expect_result(&f, &q, "a 30;1");
    q.count_only = true;
    expect_result(&f, &q, "1");
    q.has_until = true;
    q.until = 30;
    expect_result(&f, &q, "0");
    fixture_close(&f);
}

TEST(scan, aggregates_come_by_group_and_bucket)
{
    struct fixture f = open_with_rows();
    const struct query_aggregate aggregates[] = {{.function = AGGREGATE_COUNT},
                                                 {AGGREGATE_SUM, bytes_str("i"), false}};
    const struct bytes host = bytes_str("host");
    struct tsdb_query q = whole_table();
    q.aggregates = aggregates;
    q.aggregate_count = 2;
    expect_result(&f, &q, " 3 5;1");
    q.group_by = &host;
    q.group_by_count = 1;
    q.has_bucket = true;
    q.bucket.width = 25;
    expect_result(&f, &q, "a 0 1 1;a 25 1 -;b 0 1 4;3");
    fixture_close(&f);
}

TEST(scan, the_columns_are_known_before_the_first_batch)
{
    struct fixture f = open_with_rows();
    struct tsdb_query q = whole_table();
    struct tsdb_view *v = tsdb_view_pin(f.db);
    struct tsdb_scan *s = NULL;
    REQUIRE_OK(tsdb_scan_open_query(v, &q, &s, &f.err));
    const struct scan_batch *b = tsdb_scan_batch(s);
    REQUIRE_UINT(b->column_count, 5);
    EXPECT_STR(b->columns[2].name, "x");
    EXPECT_INT(b->columns[2].type, VALUE_DOUBLE);
    EXPECT_UINT(b->tag_count, 3);
    EXPECT_UINT(b->index, f.index);
    EXPECT_UINT(b->row_count, 0);
    tsdb_scan_close(s);
    q.table = bytes_str("other");
    EXPECT_ERR(tsdb_scan_open_query(v, &q, &s, &f.err), ERR_NOT_FOUND);
    EXPECT(s == NULL);
    tsdb_view_unpin(v);
    fixture_close(&f);
}

/* Returns the most bytes that the scan held. */
static size_t read_buckets(struct fixture *f, const struct tsdb_query *q, uint64_t *row_count)
{
    struct tsdb_view *v = tsdb_view_pin(f->db);
    struct tsdb_scan *s = NULL;
    REQUIRE_OK(tsdb_scan_open_query(v, q, &s, &f->err));
    const struct scan_batch *b = tsdb_scan_batch(s);
    size_t size_max = 0;
    *row_count = 0;
    for (size_t n = 0; n < 1000 && !b->done; n++) {
        REQUIRE_OK(tsdb_scan_next_batch(s, 1 << 20, &b, &f->err));
        size_max = tsdb_scan_size(s) > size_max ? tsdb_scan_size(s) : size_max;
        for (size_t row = 0; row < b->row_count; row++) {
            *row_count +=
                q->partial ? b->states[row * q->aggregate_count].count : b->columns[1].words[row];
        }
    }
    tsdb_scan_close(s);
    tsdb_view_unpin(v);
    return size_max;
}

TEST(scan, a_partial_scan_reads_a_group_of_many_buckets_in_pieces)
{
    enum { ROWS = 400, AGGREGATES = 1024 };
    static struct query_aggregate counts[AGGREGATES];
    struct fixture f = fixture_open(false);
    struct buf rows = {0};
    for (int i = 0; i < ROWS; i++) {
        buf_printf(&rows, "%d 1\n", 2 * i);
    }
    buf_put_u8(&rows, 0);
    EXPECT_OK(put(&f, "a", (const char *)rows.data));
    for (size_t i = 0; i < AGGREGATES; i++) {
        counts[i].function = AGGREGATE_COUNT;
    }
    struct tsdb_query q = whole_table();
    q.aggregates = counts;
    q.aggregate_count = AGGREGATES;
    q.has_bucket = true;
    q.bucket.width = 2;
    uint64_t row_count = 0;
    size_t whole_size = read_buckets(&f, &q, &row_count);
    EXPECT_UINT(row_count, ROWS);
    q.partial = true;
    EXPECT(read_buckets(&f, &q, &row_count) < whole_size);
    EXPECT_UINT(row_count, ROWS);
    buf_deinit(&rows);
    fixture_close(&f);
}
