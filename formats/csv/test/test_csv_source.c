/* SPDX-License-Identifier: Apache-2.0 */
#include <inttypes.h>

#include "base/mem.h"
#include "base/text/utc_text.h"
#include "csv/test/random_file.h"
#include "csv/test/reading.h"
#include "io/io_posix.h"
#include "testkit/test.h"

static void put_rows(const struct random_file *f, struct buf *out)
{
    for (size_t i = 0; i < f->row_count; i++) {
        const struct random_row *row = &f->rows[i];
        char time[UTC_TEXT_SIZE];
        buf_printf(out, "%.19s|%s|%s|%s|%s\n", utc_text_print(row->time_s, 0, time), row->site,
                   row->numbers[0], row->numbers[1], row->note);
    }
    buf_put_u8(out, 0);
}

TEST(csv_source, a_random_file_gives_its_rows_or_is_refused_as_ambiguous)
{
    uint64_t seeds = test_is_full() ? 200000 : 3000;
    uint64_t refusals = 0;
    for (uint64_t seed = 0; seed < seeds; seed++) {
        struct random_file f;
        struct buf want = {0};
        struct time_zone *zone = NULL;
        struct err e = {0};
        test_context("seed %" PRIu64, seed);
        random_file_make(seed, &f);
        put_rows(&f, &want);
        REQUIRE_OK(time_zone_open(io_posix(), f.zone, &zone, &e));
        struct csv_options o = {.tags = "site", .time_format = {.zone = zone}};
        const struct reading *r = reading_of(buf_bytes(&f.bytes), &o, 1 + seed % 200);
        if (r->refused && f.ambiguous) {
            EXPECT_CONTAINS(r->rows, ": choose with --");
            REQUIRE_OK(time_text_format(f.time_format, &o.time_format, &e));
            o.time_format.zone = zone;
            o.decimal = f.decimal[0] == 'c' ? ',' : '.';
            r = reading_of(buf_bytes(&f.bytes), &o, 4096);
            refusals++;
        }
        EXPECT_STR(r->rows, (const char *)want.data);
        time_zone_close(zone);
        buf_deinit(&want);
        buf_deinit(&f.bytes);
    }
    EXPECT(refusals > 0);
    EXPECT(refusals < seeds / 5);
}

static void put_large_file(struct buf *text, const char *row)
{
    buf_printf(text, "time,v,\n");
    while (text->size < 2 * CSV_SAMPLE_SIZE) {
        buf_printf(text, "%s", row);
    }
}

TEST(csv_source, a_contradiction_after_the_sample_is_a_bad_row)
{
    struct buf text = {0};
    put_large_file(&text, "13/01/2026,1.5,\n");
    buf_printf(&text, "01/14/2026,1,\n14/01/2026,\"2,5\",\n14/01/2026,low,\n14/01/2026,007,\n"
                      "14/01/2026,1,x\n14/01/2026,NA,\n");
    const struct reading *r = reading_of(buf_bytes(&text), &(struct csv_options){0}, 65536);
    EXPECT_CONTAINS(r->rows, "time: '01/14/2026' is not a time");
    EXPECT_CONTAINS(r->rows, "the decimal mark of '2,5'");
    EXPECT_CONTAINS(r->rows, "'low' is not a valid double: use --missing");
    EXPECT_CONTAINS(r->rows, "'007' would be changed");
    EXPECT_CONTAINS(r->rows, "--skip field_3\n2026-01-14T00:00:00|\n");
    buf_deinit(&text);
}

TEST(csv_source, a_date_that_reads_alike_in_both_orders_does_not_settle_a_longer_file)
{
    struct buf text = {0};
    put_large_file(&text, "01/01/2026,1,\n");
    EXPECT_CONTAINS(reading_of(buf_bytes(&text), &(struct csv_options){0}, 65536)->rows,
                    "may have the day or the month first");
    EXPECT_STR(READ("time,v\n01/01/2026,1\n", 0)->rows, "2026-01-01T00:00:00|1\n");
    buf_deinit(&text);
}

TEST(csv_source, the_sample_is_bounded_even_without_line_ends)
{
    static uint8_t piece[64 * 1024];
    memset(piece, 'x', sizeof piece);
    struct csv_options options = {0};
    struct csv_source *s = csv_source_open(&options);
    size_t fed = 0;
    for (; !csv_source_has_sample(s) && fed <= CSV_SAMPLE_SIZE_MAX; fed += sizeof piece) {
        csv_source_feed(s, bytes_of(piece, sizeof piece));
    }
    EXPECT_UINT(fed, CSV_SAMPLE_SIZE_MAX);
    struct err e = {0};
    EXPECT_ERR(csv_source_detect(s, &e), ERR_INVALID);
    csv_source_close(s);
}

TEST(csv_source, detection_can_be_tried_again_and_the_sample_read_twice)
{
    struct csv_options options = {0};
    struct csv_source *s = csv_source_open(&options);
    struct err e = {0};
    struct csv_row row;
    csv_source_feed(s, bytes_str("time,v\n12/01/2026,1\n"));
    EXPECT_ERR(csv_source_detect(s, &e), ERR_INVALID);
    csv_source_feed(s, bytes_str("13/01/2026,2\n14/01"));
    REQUIRE_OK(csv_source_detect(s, &e));
    csv_source_hold(s);
    for (size_t pass = 0; pass < 2; pass++) {
        EXPECT_INT(csv_source_next(s, &row, &e), CSV_RECORD);
        EXPECT_UINT(row.record.line, 2);
        EXPECT_INT(csv_source_next(s, &row, &e), CSV_RECORD);
        EXPECT_INT(csv_source_next(s, &row, &e), CSV_MORE);
        if (pass == 0) {
            csv_source_release(s);
        }
    }
    csv_source_close(s);
}

TEST(csv_source, says_what_it_understood)
{
    EXPECT_STR(
        READ("Pumps\r\nday;pump;id;Gr\xf6\xdf"
             "e\r\n31.01.2026;p1;7;1,5\r\n",
             .tags = "pump", .skip = "id", .encoding = "Windows-1252")
            ->said,
        "dialect: Windows-1252, CRLF line ends, separator ';', decimal comma, header on line 2\n"
        "time: 'day', format dmy (%d.%m.%Y), zone UTC; '31.01.2026' is 2026-01-31T00:00:00.000Z\n"
        "tags: pump (string)\n"
        "columns: Gr\xc3\xb6\xc3\x9f"
        "e (double)\n"
        "left out: id\n"
        "skipped line 1: before the header (--header-line overrides this)\n");
}
