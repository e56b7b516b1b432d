/* SPDX-License-Identifier: Apache-2.0 */
#include "ingest/lines/line_batch.h"

#include <inttypes.h>
#include <malloc.h>
#include <stdio.h>

#include "base/mem.h"
#include "base/random.h"
#include "ingest/test/line_fixture.h"
#include "testkit/test.h"
#include "tsdb/test/fixture.h"

TEST(line_batch, a_table_is_made_at_first_sight)
{
    struct lines l = begin();
    EXPECT_STR(read_lines(&l, "cpu,host=a,dc=x u=1.5,n=3i,up=t,s=\"hi\" 7\n"
                              "cpu,host=b,dc=x u=2,k=5u 8\n"),
               "");
    EXPECT_STR(rows(&l), "cpu host=a dc=x time=7 u=1.5 n=3 up=t s='hi' k=-;"
                         "cpu host=b dc=x time=8 u=2 n=- up=- s=- k=5;");
    struct table *t = NULL;
    REQUIRE_OK(catalog_find(l.catalog, bytes_str("plant"), bytes_str("cpu"), &t, &l.err));
    EXPECT_UINT(t->precision, 9);
    EXPECT_UINT(t->primary_count, 2);
    EXPECT_INT(t->columns[1].type, VALUE_DOUBLE);
    EXPECT_INT(t->columns[2].type, VALUE_INT64);
    EXPECT_INT(t->columns[3].type, VALUE_BOOL);
    EXPECT_INT(t->columns[4].type, VALUE_STRING);
    end(&l);
}

/* Some clients escape '=' there, others don't. */
TEST(line_batch, a_measurement_is_one_table_however_it_is_written)
{
    struct lines l = begin();
    EXPECT_CONTAINS(read_lines(&l, "m=1,a=x v=1 1\nm\\=1,a=x v=\"t\" 2\nm\\=1,a=y v=3 3"),
                    "line 2: field \"v\"");
    EXPECT_STR(rows(&l), "m=1 a=x time=1 v=1;m=1 a=y time=3 v=3;");
    end(&l);
}

/* The quote of line 1 is closed by the one that opens the text of line 4. */
TEST(line_batch, lines_that_a_missing_quote_takes_count_as_refused)
{
    struct lines l = begin();
    EXPECT_STR(read_lines(&l, "m s=\"cut\nm v=1 1\nm v=2 2\nm s=\"x\" 3\nm v=4 4\n"),
               "line 1: with 3 lines after it (a quote may be missing): unexpected text follows a "
               "field's value");
    EXPECT_UINT(line_batch_counts(l.batch)->refused, 4);
    EXPECT_UINT(line_batch_counts(l.batch)->lines, 5);
    EXPECT_STR(rows(&l), "m time=4 v=4;");
    end(&l);
}

TEST(line_batch, what_a_table_lacks_is_added)
{
    struct lines l = begin();
    (void)read_lines(&l, "cpu,host=a u=1 1");
    (void)read_lines(&l, "cpu,host=a,dc=x u=2,v=3i 2\ncpu,host=a w=t 3\ncpu u=4 4");
    EXPECT_STR(changes(&l), "14 14 14 ");
    EXPECT_STR(rows(&l), "cpu host=a dc=x time=2 u=2 v=3 w=-;cpu host=a time=3 u=- v=- w=t;"
                         "cpu time=4 u=4 v=- w=-;");
    (void)read_lines(&l, "cpu,dc=x,host=a u=2,v=3i 5");
    EXPECT_STR(changes(&l), "");
    end(&l);
}

TEST(line_batch, nothing_is_made_unless_allowed)
{
    struct lines l = begin();
    (void)read_lines(&l, "cpu,host=a u=1 1");
    l.options.create = false;
    EXPECT_CONTAINS(read_lines(&l, "cpu,host=a u=2\ncpu,dc=x u=2"),
                    "line 2: no tag \"dc\" in table \"cpu\"");
    EXPECT_CONTAINS(read_lines(&l, "cpu v=2"), "line 1: no column \"v\" in table \"cpu\"");
    EXPECT_CONTAINS(read_lines(&l, "mem v=2"), "line 1: no table \"mem\"");
    l.options.database = bytes_str("other");
    EXPECT_ERR(line_batch_read(l.batch, l.catalog, &l.options, bytes_str("m v=1"), &l.err),
               ERR_NOT_FOUND);
    EXPECT_STR(l.err.text, "database not found: \"other\"");
    end(&l);
}

TEST(line_batch, a_missing_database_is_made_with_the_first_row)
{
    struct lines l = begin();
    l.options.database = bytes_str("telegraf");
    (void)read_lines(&l, "m v=x");
    EXPECT_STR(changes(&l), "");
    (void)read_lines(&l, "m v=1");
    EXPECT_STR(changes(&l), "4 6 ");
    l.options.database = bytes_str("no\nname");
    EXPECT_ERR(line_batch_read(l.batch, l.catalog, &l.options, bytes_str("m v=1"), &l.err),
               ERR_INVALID);
    end(&l);
}

TEST(line_batch, a_plain_series_is_found_by_other_spellings_before_and_after_them)
{
    struct lines l = begin();
    (void)read_lines(&l, "m,a=1,b=2 v=0,w=0 0");
    (void)read_lines(&l, "m,a=1,b=2 v=1 7\nm,b=2 v=2 7\nm,b=2,a=1 w=3 7\n"
                         "m,b=4,a=3 v=4 7\nm,a=3,b=4 w=5 7\nm,a=2 v=6 7");
    EXPECT_STR(rows(&l), "m a=1 b=2 time=7 v=1 w=3;m b=2 time=7 v=2 w=-;"
                         "m a=3 b=4 time=7 v=4 w=5;m a=2 time=7 v=6 w=-;");
    EXPECT_CONTAINS(read_lines(&l, "m,a=1,a=2 v=1"), "is given twice");
    EXPECT_CONTAINS(read_lines(&l, "m,a=1=2 v=1"), "not written as name=value");
    EXPECT_CONTAINS(read_lines(&l, "m,a=\xff v=1"), "tag \"a\"");
    end(&l);
}

/* Telegraf writes what one plugin found as several lines. */
TEST(line_batch, lines_of_one_series_and_time_are_one_row)
{
    struct lines l = begin();
    (void)read_lines(&l, "system,host=a load1=0.5 7\nsystem,host=b load1=0.7 7\n"
                         "system,host=a uptime=99i 7\nsystem,host=a uptime_format=\"1 day\" 7\n"
                         "system,host=a load1=0.6 8\nsystem,host=a load1=0.8 8");
    EXPECT_STR(rows(&l), "system host=a time=7 load1=0.5 uptime=99 uptime_format='1 day';"
                         "system host=b time=7 load1=0.7 uptime=- uptime_format=-;"
                         "system host=a time=8 load1=0.8 uptime=- uptime_format=-;");
    end(&l);
}

TEST(line_batch, a_series_is_the_same_however_its_tags_are_ordered)
{
    struct lines l = begin();
    (void)read_lines(&l, "m,a=1,b=2,c=3 x=1 7\nm,c=3,a=1,b=2 y=2 7\nm,b=2,c=3,a=1 z=3 7\n"
                         "m,b=5 x=1 7\nm,b=5 y=1 7");
    EXPECT_STR(rows(&l), "m a=1 b=2 c=3 time=7 x=1 y=2 z=3;m b=5 time=7 x=1 y=1 z=-;");
    end(&l);
}

/* Tags that are not primary, and how a value is written, tell no series apart. */
TEST(line_batch, the_last_line_of_a_row_counts_whatever_its_other_tags_are)
{
    struct lines l = begin();
    (void)read_lines(&l,
                     "strict,host=a,note=x must=1i 5000000\nstrict,host=a,note=y must=2i 5000000\n"
                     "strict,host=a,note=x must=3i 5000000\n"
                     "strict,host=b,rack=7 must=4i 5000000\nstrict,host=b,rack=07 must=5i 5000000");
    EXPECT_STR(rows(&l), "strict host=a note=x at=5 must=3;strict host=b rack=7 at=5 must=5;");
    end(&l);
}

TEST(line_batch, a_bad_line_is_left_out_alone)
{
    struct lines l = begin();
    EXPECT_STR(
        read_lines(&l, "m,t=a v=1 1\nm,t=a v=t 2\nm,t=a v=x 3\nm,t=a,t=b v=1 4\n\nm,t=a v=5 5"),
        "line 2: field \"v\": it is a boolean, but the column's type is double");
    EXPECT_UINT(line_batch_counts(l.batch)->lines, 5);
    EXPECT_UINT(line_batch_counts(l.batch)->refused, 3);
    EXPECT_STR(rows(&l), "m t=a time=1 v=1;m t=a time=5 v=5;");
    end(&l);
}

/* Nothing of a refused line stays: no column, no tag, no type. */
TEST(line_batch, a_refused_line_makes_nothing)
{
    struct lines l = begin();
    (void)read_lines(&l, "m,t=a v=1i,w=x\nm,u=a v=\"s\",w=1,v=x\nm,k=a v=t,w=2i\nn v=x");
    EXPECT_STR(rows(&l), "m k=a time=1234567890 v=t w=2;");
    EXPECT_STR(changes(&l), "6 ");
    end(&l);
}

TEST(line_batch, the_clock_is_truncated_to_the_precision_of_the_request)
{
    struct lines l = begin();
    l.options.unit_ns = 1000000000;
    (void)read_lines(&l, "m v=1\nstrict,host=a must=1i");
    EXPECT_STR(rows(&l), "m time=1000000000 v=1;strict host=a at=1000 must=1;");
    end(&l);
}

TEST(line_batch, a_table_with_rules_of_its_own_is_obeyed)
{
    static const struct {
        const char *line;
        const char *why;
    } cases[] = {
        {"strict,rack=3 must=1i", "tag \"host\" is missing"},
        {"strict,host=abcde must=1i", "tag \"host\""},
        {"strict,host=a,rack=x must=1i", "tag \"rack\""},
        {"strict,host=a i16=1i", "a column that must not be null is missing"},
        {"strict,host=a must=1i,must=2i,i16=99999i", "field \"i16\": it is outside the range"},
        {"strict,host=a must=1i,f=1e39", "field \"f\": it is outside the range"},
        {"strict,host=a must=1i,s=\"abcd\"", "field \"s\": it has 4 bytes, at most 3"},
        {"strict,host=a must=1i,s=\"\xff\"", "field \"s\": it is not UTF-8"},
        {"strict,host=a must=1i,s=\"\x83\\\"", "it is not UTF-8"}, /* Shift-JIS */
        {"strict,host=a must=18446744073709551615u", "field \"must\": it is outside the range"},
        {"strict,host=a must=1i 1700000000000000001", "more digits than the table's precision"},
    };
    struct lines l = begin();
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        test_context("%s", cases[i].line);
        EXPECT_CONTAINS(read_lines(&l, cases[i].line), cases[i].why);
        EXPECT_STR(rows(&l), "");
        EXPECT_STR(changes(&l), "");
    }
    test_context("a good line");
    (void)read_lines(&l, "strict,note=n,host=a,rack=7 must=1i,i32=-5i,y=\"\xff\",i16=3u 5000000");
    EXPECT_STR(rows(&l), "strict host=a rack=7 note=n at=5 must=1 i32=-5 y='\xff' i16=3;");
    end(&l);
}

TEST(line_batch, times_are_converted_exactly_or_refused)
{
    struct lines l = begin();
    l.options.unit_ns = 3600000000000;
    (void)read_lines(&l, "m v=1 2\nm v=1 -1");
    EXPECT_STR(rows(&l), "m time=7200000000000 v=1;m time=-3600000000000 v=1;");
    EXPECT_CONTAINS(read_lines(&l, "m v=1 9223372036854775807"), "the time is out of range");
    (void)read_lines(&l, "strict,host=a must=1i 2\nstrict,host=a must=1i");
    EXPECT_STR(rows(&l), "strict host=a at=7200000 must=1;strict host=a at=0 must=1;");
    end(&l);
}

/* A request is one log entry, as long as a row fits. */
TEST(line_batch, many_rows_are_several_requests)
{
    struct lines l = begin();
    struct buf text = {0};
    for (int i = 0; i < 60000; i++) {
        buf_printf(&text, "m,t=%d v=%d,s=\"%d\" %d\n", i % 7, i, i, i);
    }
    buf_put_u8(&text, 0);
    (void)read_lines(&l, (const char *)text.data);
    size_t count = 0;
    const struct line_command *writes = line_batch_writes(l.batch, &count);
    EXPECT(count > 1);
    uint64_t total = 0;
    for (size_t i = 0; i < count; i++) {
        EXPECT(writes[i].body.size <= LIMIT_ENTRY_SIZE_MAX - LIMIT_ENTRY_OVERHEAD_SIZE_MAX);
        struct write_batch w = {0};
        EXPECT_OK(write_batch_read(&w, l.catalog, buf_bytes(&writes[i].body), &l.err));
        total += w.row_count;
        write_batch_deinit(&w);
    }
    EXPECT_UINT(total, 60000);
    buf_deinit(&text);
    end(&l);
}

/* With ts.dedup.rule=discard the first of two pieces would be all that stays. */
TEST(line_batch, a_row_of_several_lines_is_whole_wherever_a_request_ends)
{
    enum { TIMES = 500, FIELDS = 3 };
    struct lines l = begin();
    struct buf text = {0};
    unsigned seen[TIMES] = {0}; /* a bit for each field of the row that was written last */
    for (int i = 0; i < TIMES * FIELDS; i++) {
        buf_printf(&text, "m,t=a f%d=%d %d\n", i % FIELDS, i, i / FIELDS);
    }
    buf_put_u8(&text, 0);
    l.options.size_max = 400;
    (void)read_lines(&l, (const char *)text.data);
    size_t count = 0;
    const struct line_command *writes = line_batch_writes(l.batch, &count);
    EXPECT(count > TIMES / 20);
    for (size_t i = 0; i < count; i++) {
        struct write_batch w = {0};
        EXPECT_OK(write_batch_read(&w, l.catalog, buf_bytes(&writes[i].body), &l.err));
        for (size_t row = 0; row < w.row_count; row++) {
            uint64_t time = bytes_get_u64(w.columns[0].values.data + row * 8);
            REQUIRE(time < TIMES);
            EXPECT_UINT(seen[time], 0);
            for (size_t j = 1; j < w.column_count; j++) {
                seen[time] |= write_column_is_null(&w.columns[j], row) ? 0 : 1U << (j - 1);
            }
        }
        write_batch_deinit(&w);
    }
    for (size_t i = 0; i < TIMES; i++) {
        test_context("time %zu", i);
        EXPECT_UINT(seen[i], (1U << FIELDS) - 1);
    }
    buf_deinit(&text);
    end(&l);
}

/* However many lines it comes in: it is written once, or its last lines are refused. */
TEST(line_batch, a_row_larger_than_a_request_is_one_all_the_same)
{
    enum { LINES = 80, TEXT_SIZE = 50000 };
    struct lines l = begin();
    struct buf text = {0};
    for (int i = 0; i < LINES; i++) {
        buf_printf(&text, "m,t=a f%d=\"", i);
        memset(buf_extend(&text, TEXT_SIZE), 'x', TEXT_SIZE);
        buf_printf(&text, "\" 5\n");
    }
    buf_put_u8(&text, 0);
    EXPECT_CONTAINS(read_lines(&l, (const char *)text.data),
                    "the lines of this series and time take more than 3145728 bytes");
    size_t count = 0;
    const struct line_command *writes = line_batch_writes(l.batch, &count);
    EXPECT_UINT(count, 1);
    EXPECT(writes[0].body.size < LIMIT_MESSAGE_SIZE_MAX);
    EXPECT(line_batch_counts(l.batch)->refused < LINES / 4);
    buf_deinit(&text);
    end(&l);
}

static void put_texts(struct buf *text, const char *line, int count, int size)
{
    buf_printf(text, "%s ", line);
    for (int i = 0; i < count; i++) {
        buf_printf(text, "%sf%d=\"", i == 0 ? "" : ",", i);
        memset(buf_extend(text, (size_t)size), 'x', (size_t)size);
        buf_printf(text, "\"");
    }
    buf_printf(text, " 5\n");
}

/* What it takes along from the request before counts too. */
TEST(line_batch, a_row_that_moves_on_is_no_larger_than_others)
{
    struct lines l = begin();
    struct buf text = {0};
    buf_printf(&text, "m,t=b f0=\"\" 5\n");
    put_texts(&text, "m,t=a", 14, 65000);
    put_texts(&text, "m,t=a", 48, 65000);
    buf_put_u8(&text, 0);
    EXPECT_CONTAINS(read_lines(&l, (const char *)text.data),
                    "line 3: the lines of this series and time take more than 3145728 bytes");
    size_t count = 0;
    (void)line_batch_writes(l.batch, &count);
    EXPECT_UINT(count, 1);
    buf_deinit(&text);
    end(&l);
}

/* A line that names one tag of many pays for one. */
TEST(line_batch, a_series_takes_memory_for_the_tags_that_it_has)
{
    enum { TAGS = 32, LINES = 20000, SERIES_SIZE_MAX = 600 };
    struct lines l = begin();
    struct buf text = {0};
    buf_printf(&text, "m");
    for (int i = 0; i < TAGS; i++) {
        buf_printf(&text, ",t%d=x", i);
    }
    buf_printf(&text, " f=1\n");
    for (int i = 0; i < LINES; i++) {
        buf_printf(&text, "m,t0=%d f=1\n", i);
    }
    /* A mapped block of mem_large() counts up to 2 MiB of padding, depending on its address. */
    (void)mallopt(M_MMAP_THRESHOLD, 16 * LIMIT_MIB);
    mem_set_limit(mem_in_use() + (size_t)LINES * SERIES_SIZE_MAX);
    REQUIRE_OK(line_batch_read(l.batch, l.catalog, &l.options, buf_bytes(&text), &l.err));
    mem_set_limit(SIZE_MAX);
    mem_keep_freed();
    EXPECT_UINT(line_batch_counts(l.batch)->refused, 0);
    buf_deinit(&text);
    end(&l);
}

TEST(line_batch, a_field_that_is_given_again_and_again_takes_no_more_memory)
{
    struct lines l = begin();
    struct buf text = {0};
    buf_printf(&text, "m b=1,");
    for (int i = 0; i < 200000; i++) {
        buf_printf(&text, "a=%d,", i);
    }
    buf_printf(&text, "b=2 5");
    mem_set_limit(mem_in_use() + LIMIT_MIB);
    REQUIRE_OK(line_batch_read(l.batch, l.catalog, &l.options, buf_bytes(&text), &l.err));
    mem_set_limit(SIZE_MAX);
    line_change_all(l.batch, &l.catalog);
    EXPECT_STR(rows(&l), "m time=5 b=2 a=199999;");
    buf_deinit(&text);
    end(&l);
}

static uint64_t count_rows(struct lines *l)
{
    struct write_batch w = {0};
    uint64_t rows = 0;
    size_t count = 0;
    const struct line_command *writes = line_batch_writes(l->batch, &count);
    for (size_t i = 0; i < count; i++) {
        REQUIRE_OK(write_batch_read(&w, l->catalog, buf_bytes(&writes[i].body), &l->err));
        rows += w.row_count;
    }
    write_batch_deinit(&w);
    return rows;
}

/* In as many batches as the text needs, each read again once the catalog has all; the rows in
 * all of them. */
static uint64_t read_in_batches(struct lines *l, struct bytes text, size_t *batches)
{
    uint64_t rows = 0;
    /* Three would do, but malloc may count a large block as two of its size. */
    mem_set_limit(mem_in_use() + (size_t)6 * LINE_BATCH_SIZE);
    for (*batches = 0; l->options.before.size < text.size; ++*batches) {
        struct catalog *before = catalog_ref(l->catalog);
        REQUIRE_OK(line_batch_read(l->batch, before, &l->options, text, &l->err));
        line_change_all(l->batch, &l->catalog);
        catalog_unref(before);
        l->options.end = line_batch_counts(l->batch)->size;
        REQUIRE_OK(line_batch_read(l->batch, l->catalog, &l->options, text, &l->err));
        EXPECT_STR(changes(l), "");
        rows += count_rows(l);
        REQUIRE(line_batch_counts(l->batch)->size > l->options.before.size);
        l->options.before = *line_batch_counts(l->batch);
        l->options.end = 0;
    }
    mem_set_limit(SIZE_MAX);
    return rows;
}

enum { BAD_EVERY = 10007 };

static void expect_bad_line(void *context, uint64_t line, const struct err *reason)
{
    uint64_t *count = context;
    *count = line / BAD_EVERY;
    EXPECT_UINT(line, *count * BAD_EVERY);
    EXPECT_CONTAINS(reason->text, "a field's value is neither");
}

/* Each row of a request has a place for each column that one of them has: a megabyte of such
 * lines becomes a hundred. Rows are written in two lines each, and none is parted. */
TEST(line_batch, narrow_lines_for_a_wide_table_come_in_several_batches)
{
    enum { LINES = 60000, COLUMNS = 300 };
    struct lines l = begin();
    struct buf text = {0};
    uint64_t refused = 0;
    for (int i = 1; i <= LINES; i++) {
        bool bad = i % BAD_EVERY == 0;
        buf_printf(&text, "wide f%03d=%s %d\n", i % COLUMNS, bad ? "x" : "1.5", i / 2);
    }
    l.options.refused = expect_bad_line;
    l.options.context = &refused;
    size_t batches = 0;
    EXPECT_UINT(read_in_batches(&l, buf_bytes(&text), &batches), LINES / 2 + 1);
    EXPECT(batches > 3);
    EXPECT_UINT(refused, LINES / BAD_EVERY);
    EXPECT_UINT(l.options.before.lines, LINES);
    EXPECT_UINT(l.options.before.refused, refused);
    EXPECT_CONTAINS(l.options.before.reason.text, "line 10007: a field's value is neither");
    buf_deinit(&text);
    end(&l);
}

/* Where the batch ended, a line was refused that is not any more: the table has its column now. */
TEST(line_batch, read_again_it_ends_behind_a_row_that_goes_on)
{
    struct lines l = begin();
    const char *first = "m a=1 5\n";
    const char *text = "m a=1 5\nm b=2 5\nm b=3 6\n";
    l.options.end = strlen(first);
    (void)read_lines(&l, text);
    EXPECT_STR(rows(&l), "m time=5 a=1 b=2;");
    EXPECT_UINT(line_batch_counts(l.batch)->size, 2 * strlen(first));
    EXPECT_UINT(line_batch_counts(l.batch)->lines, 2);
    end(&l);
}

/* What they name is kept for the lines to come. */
TEST(line_batch, refused_lines_come_in_several_batches_too)
{
    enum { LINES = 150000 };
    struct lines l = begin();
    struct buf text = {0};
    for (int i = 0; i < LINES; i++) {
        buf_printf(&text, i % 2 == 0 ? "m%d x\n" : "m a%d=1,x\n", i);
    }
    size_t batches = 0;
    EXPECT_UINT(read_in_batches(&l, buf_bytes(&text), &batches), 0);
    EXPECT(batches > 1);
    EXPECT_UINT(l.options.before.refused, LINES);
    buf_deinit(&text);
    end(&l);
}

/* One new series, or column, must not keep all other lines out. */
TEST(line_batch, what_there_is_no_room_for_is_refused_line_by_line)
{
    struct lines l = begin();
    struct table *t = NULL;
    struct buf key = {0};
    (void)read_lines(&l, "m,h=a v=1 1");
    REQUIRE_OK(catalog_find(l.catalog, bytes_str("plant"), bytes_str("m"), &t, &l.err));
    tags_put(&key, t->tags[0].id, bytes_str("a"));
    (void)series_set_add(t->series, 1, 1, buf_bytes(&key), buf_bytes(&key));
    l.options.series_limits.count_max = 1;
    EXPECT_STR(read_lines(&l, "m,h=a v=2 2\nm,h=b v=3 3\nm,h=a,z=c v=4 4\nm,h=a v=5 5"),
               "line 2: cannot add series: the limit is 1; plant.m has 1, and its tag h has 1 "
               "values: delete rows or raise ts.series.max_count");
    EXPECT_UINT(line_batch_counts(l.batch)->refused, 2);
    EXPECT_STR(changes(&l), "");
    EXPECT_STR(rows(&l), "m h=a time=2 v=2;m h=a time=5 v=5;");
    buf_deinit(&key);
    end(&l);
}

/* Tables of any width until none fits: two columns may be left. */
static void fill_catalog(struct lines *l)
{
    struct line_command wide = {.kind = COMMAND_CREATE_TABLE};
    unsigned number = 0;
    for (unsigned width = LIMIT_COLUMNS_MAX; width > 1; width /= 2) {
        do {
            char name[16];
            (void)snprintf(name, sizeof name, "wide%u", number++);
            buf_reset(&wide.body);
            put_wide_table(&wide.body, name, width, VALUE_DOUBLE);
        } while (line_change(&l->catalog, &wide, &l->err) == ERR_OK);
    }
    buf_deinit(&wide.body);
}

TEST(line_batch, a_column_too_many_in_all_tables_costs_its_line_alone)
{
    struct lines l = begin();
    l.options.database = bytes_str("d");
    (void)read_lines(&l, "m v=1 1");
    fill_catalog(&l);
    EXPECT_STR(read_lines(&l, "m v=2 2\nm v=3,a=3,b=3,c=3 3\nn,a=1,b=1 v=4 4\nm v=5 5"),
               "line 2: the limit on the columns and tags of all tables is reached (2097152); "
               "SHOW QUOTAS tells an admin which database has them");
    EXPECT_UINT(line_batch_counts(l.batch)->refused, 2);
    EXPECT_STR(changes(&l), "");
    EXPECT_STR(rows(&l), "m time=2 v=2;m time=5 v=5;");
    end(&l);
}

/* What another client made meanwhile is found, not made twice. */
TEST(line_batch, lines_read_again_need_no_change)
{
    struct lines l = begin();
    static const char *const text = "m,t=a v=1 1\nn,t=a v=1 1";
    (void)read_lines(&l, text);
    EXPECT_STR(changes(&l), "6 6 ");
    (void)read_lines(&l, text);
    EXPECT_STR(changes(&l), "");
    EXPECT_STR(rows(&l), "m t=a time=1 v=1;n t=a time=1 v=1;");
    end(&l);
}

static void apply_all(struct fixture *f, const struct line_command *commands, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        EXPECT_OK(apply_body(f, commands[i].kind, buf_bytes(&commands[i].body)));
    }
}

static void apply_lines(struct fixture *f, const char *text)
{
    struct line_batch *b = line_batch_open();
    struct catalog *c = tsdb_catalog(f->db);
    struct line_options options = {
        .database = bytes_str("d"), .unit_ns = 1, .now_ns = 5, .create = true};
    size_t count = 0;
    EXPECT_OK(line_batch_read(b, c, &options, bytes_str(text), &f->err));
    const struct line_command *commands = line_batch_changes(b, &count);
    apply_all(f, commands, count);
    commands = line_batch_writes(b, &count);
    apply_all(f, commands, count);
    line_batch_close(b);
    catalog_unref(c);
}

/* Its key is empty, and one all the same. */
TEST(line_batch, a_series_without_tags_can_be_deleted)
{
    struct fixture f = fixture_open(true);
    struct buf b = {0};
    apply_lines(&f, "bare v=1 1\nbare v=2 2");
    wire_put_str(&b, 2, "d");
    wire_put_str(&b, 3, "bare");
    EXPECT_OK(apply_body(&f, COMMAND_DELETE, buf_bytes(&b)));
    buf_reset(&b);
    scan_of(&b, "bare");
    EXPECT_STR(scan_text(&f, buf_bytes(&b)), "");
    buf_deinit(&b);
    fixture_close(&f);
}

/* A series without any tag has an empty key: it must be kept like any other. */
TEST(line_batch, series_without_tags_survive_a_checkpoint)
{
    struct fixture f = fixture_open(true);
    apply_lines(&f, "bare v=1 1\nbare v=2 2");
    EXPECT_OK(checkpoint(&f, NULL));
    apply_lines(&f, "bare,host=a v=3 3\nbare v=4 4");
    EXPECT_OK(checkpoint(&f, NULL));
    struct hash128 hash = state_hash(&f);
    tsdb_close(f.db);
    REQUIRE_OK(open_at(&f, f.index));
    EXPECT_SAME_HASH(state_hash(&f), hash);
    struct buf request = {0};
    scan_of(&request, "bare");
    EXPECT_STR(scan_text(&f, buf_bytes(&request)), "- 1 1\n- 2 2\n- 4 4\na 3 3\n");
    buf_deinit(&request);
    fixture_close(&f);
}

/* Table plant.wide: at, f double; tags p (primary) and o0, o1, o2 ... */
/* Whoever is told that there is no room now sends the same lines again, for ever. */
TEST(line_batch, one_database_too_many_can_never_be_made)
{
    struct lines l = begin();
    struct line_command database = {.kind = COMMAND_CREATE_DATABASE};
    for (int i = 1; i < LIMIT_DATABASES_MAX; i++) { /* besides plant */
        char name[16];
        (void)snprintf(name, sizeof name, "d%d", i);
        buf_reset(&database.body);
        wire_put_str(&database.body, 1, name);
        REQUIRE_OK(line_change(&l.catalog, &database, &l.err));
    }
    l.options.database = bytes_str("one_more");
    EXPECT_ERR(line_batch_read(l.batch, l.catalog, &l.options, bytes_str("m v=1"), &l.err),
               ERR_RANGE);
    EXPECT_STR(l.err.text, "at most 1024 databases are allowed");
    l.options.database = bytes_str("d1");
    EXPECT_STR(read_lines(&l, "m v=1"), "");
    buf_deinit(&database.body);
    end(&l);
}

static void make_wide_table(struct lines *l, int others)
{
    struct line_command table = {.kind = COMMAND_CREATE_TABLE};
    size_t definition = wire_begin(&table.body, 1);
    wire_put_str(&table.body, 1, "plant");
    wire_put_str(&table.body, 2, "wide");
    line_put_definition(&table.body, 3, "at", (uint64_t[]){VALUE_TIMESTAMP, 1, 0, 0});
    line_put_definition(&table.body, 3, "f", (uint64_t[]){VALUE_DOUBLE, 0, 0, 0});
    line_put_definition(&table.body, 4, "p", (uint64_t[]){VALUE_STRING, 1, 1, 0});
    for (int i = 0; i < others; i++) {
        char name[16];
        (void)snprintf(name, sizeof name, "o%d", i);
        line_put_definition(&table.body, 4, name, (uint64_t[]){VALUE_STRING, 0, 0, 0});
    }
    wire_end(&table.body, definition);
    REQUIRE_OK(line_change(&l->catalog, &table, &l->err));
    buf_deinit(&table.body);
}

/* All series of a request have a place for each tag that one of them has. */
TEST(line_batch, a_line_with_many_tags_makes_no_request_too_large)
{
    enum { OTHERS = 60, SIZE_MAX_WANTED = 3000 };
    struct lines l = begin();
    struct buf text = {0};
    make_wide_table(&l, OTHERS);
    l.options.size_max = SIZE_MAX_WANTED;
    for (int before = 1; before < 150; before++) {
        test_context("%d lines before it", before);
        buf_reset(&text);
        for (int i = 0; i < before; i++) {
            buf_printf(&text, "wide,p=%d f=1 1000000\n", i);
        }
        buf_printf(&text, "wide,p=x");
        for (int i = 0; i < OTHERS; i++) {
            buf_printf(&text, ",o%d=y", i);
        }
        buf_printf(&text, " f=1 1000000\n");
        buf_put_u8(&text, 0);
        EXPECT_STR(read_lines(&l, (const char *)text.data), "");
        (void)rows(&l); /* each request is good */
        size_t count = 0;
        const struct line_command *writes = line_batch_writes(l.batch, &count);
        for (size_t i = 0; i < count; i++) {
            EXPECT(writes[i].body.size <= SIZE_MAX_WANTED);
        }
    }
    buf_deinit(&text);
    end(&l);
}

/* A client may write a row in parts, and a request end between them. */
TEST(line_batch, the_parts_of_a_row_that_come_in_several_requests_are_joined)
{
    struct fixture f = fixture_open(true);
    struct buf request = {0};
    scan_of(&request, "m");
    apply_lines(&f, "m,h=a v=1,w=1 1\nm,h=a v=1 2");
    EXPECT_OK(checkpoint(&f, NULL));
    apply_lines(&f, "m,h=a w=2 2\nm,h=a w=3 3");
    apply_lines(&f, "m,h=a v=4 3");
    apply_lines(&f, "m,h=a w=5 3");
    EXPECT_STR(scan_text(&f, buf_bytes(&request)), "a 1 1 1\na 2 1 2\na 3 4 5\n");
    EXPECT_OK(set_setting(&f, "ts.dedup.rule", "discard"));
    EXPECT_OK(checkpoint(&f, NULL));
    apply_lines(&f, "m,h=a v=6 3");
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_STR(scan_text(&f, buf_bytes(&request)), "a 1 1 1\na 2 1 2\na 3 4 5\n");
    buf_deinit(&request);
    fixture_close(&f);
}

/* --- many lines --- */

TEST(line_batch, lines_that_differ_from_the_usual_fields_are_read_like_any_other)
{
    struct lines l = begin();
    (void)read_lines(&l, "m a=1,b=2i 1\n");
    EXPECT_CONTAINS(read_lines(&l,
                               "m a=1,b=2i 1\nm a=1.5,b=-3i 2\nm b=4i 3\nm b=5i,a=6 4\n"
                               "m b=6,a=7 5\nm b=7i,a=8,a=9 6\nm b=8i,a=1 x\nm a=2 6\n# the end"),
                    "line 5: field \"b\": it is a float");
    EXPECT_UINT(line_batch_counts(l.batch)->refused, 2);
    EXPECT_STR(rows(&l), "m time=1 a=1 b=2;m time=2 a=1.5 b=-3;m time=3 a=- b=4;m time=4 a=6 b=5;"
                         "m time=6 a=2 b=7;");
    end(&l);
}
