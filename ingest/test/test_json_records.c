/* SPDX-License-Identifier: Apache-2.0 */
/* The mapping for a table that does not exist. cluster-tests/json_tables.py has the other tables. */
#include <inttypes.h>

#include "ingest/json/json_records.h"
#include "io/io_posix.h"
#include "testkit/test.h"

enum { NOW_NS = 1000 };

static void print_value(struct buf *out, const struct sql_record_value *v)
{
    double real = 0;
    memcpy(&real, &v->word, sizeof real);
    buf_printf(out, "%.*s=", (int)v->name.size, (const char *)v->name.data);
    if (v->type == SQL_RECORD_FLOAT) {
        buf_printf(out, "%g ", real);
    } else if (v->type == SQL_RECORD_INTEGER) {
        buf_printf(out, "%" PRId64 "i ", (int64_t)v->word);
    } else if (v->type == SQL_RECORD_UNSIGNED || v->type == SQL_RECORD_BOOL) {
        buf_printf(out, "%" PRIu64 "%c ", v->word, v->type == SQL_RECORD_BOOL ? 'b' : 'u');
    } else {
        buf_printf(out, "'%.*s' ", (int)v->text.size, (const char *)v->text.data);
    }
}

/* The values and the time of each record, or its refusal, each followed by a bar. */
static void expect_request(struct json_request request, int64_t now_ns, const char *text,
                           const char *wanted)
{
    struct json_document document = {.text = bytes_str(text)};
    request.documents = &document;
    request.document_count = 1;
    struct json_records *j = NULL;
    struct err e;
    REQUIRE_OK(json_records_open(&request, io_posix(), now_ns, &j, &e));
    json_records_start(j, NULL, 0);
    struct buf out = {0};
    struct json_row row;
    for (enum json_step step = json_records_next(j, &row, &e); step != JSON_STEP_END;
         step = json_records_next(j, &row, &e)) {
        if (step == JSON_STEP_BAD) {
            buf_printf(&out, "%s|", e.text);
            continue;
        }
        for (size_t i = 0; i < row.record.value_count; i++) {
            print_value(&out, &row.record.values[i]);
        }
        buf_printf(&out, "%" PRId64 "|", row.record.time);
        json_records_keep(j);
    }
    buf_put_u8(&out, 0);
    EXPECT_STR((const char *)out.data, wanted);
    buf_deinit(&out);
    json_records_close(j);
}

static void expect_rows(const char *time_field, const char *text, const char *wanted)
{
    expect_request((struct json_request){.time_field = bytes_str(time_field)}, NOW_NS, text,
                   wanted);
}

static void expect_option(enum json_option option, const char *value, const char *text,
                          const char *wanted)
{
    struct json_request request = {0};
    request.options[option] = bytes_str(value);
    expect_request(request, NOW_NS, text, wanted);
}

TEST(json_records, nested_names_are_joined_and_arrays_become_text)
{
    expect_rows("", "{\"a\":{\"b\":{\"c\":true},\"e\":{}},\"l\":[1, \"x \\\" y\"],\"n\":null}",
                "a_b_c=1b l='[1,\"x \\\" y\"]' 1000|");
    expect_rows("", "{\"a\":{\"b\":1},\"a_b\":2}",
                "two fields would be stored as \"a_b\": rename one of them|");
}

TEST(json_records, only_a_large_integer_makes_a_column_of_integers)
{
    expect_rows("", "{\"v\":3}{\"v\":3.5}{\"v\":\"4\"}", "v=3 1000|v=3.5 1001|v=4 1002|");
    expect_rows("", "{\"v\":-9007199254740993}{\"v\":-1.20e2}{\"v\":5000e-3}{\"v\":0.0}",
                "v=-9007199254740993i 1000|v=-120i 1001|v=5i 1002|v=0i 1003|");
    expect_rows("", "{\"v\":18446744073709551615}", "v=18446744073709551615u 1000|");
    expect_rows("", "{\"v\":18446744073709551616}",
                "field \"v\": the integer 18446744073709551616 does not fit in 64 bits: send it as "
                "a string, or use a numeric column|");
}

TEST(json_records, the_unit_of_a_time_follows_from_its_size)
{
    static const char *const texts[] = {
        "{\"t\":1767225600.25}",        "{\"t\":1767225600250}",
        "{\"t\":\"1767225600250000\"}", "{\"t\":1767225600250000000}",
        "{\"t\":1.76722560025E9}",      "{\"t\":\"2026-01-01T01:00:00.25+01:00\"}",
    };
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        expect_rows("t", texts[i], "1767225600250000000|");
    }
    expect_rows("t", "{\"t\":-0.5}{\"t\":0}", "-500000000|0|");
}

TEST(json_records, a_named_time_is_required)
{
    expect_rows("a.t", "{\"a\":{\"t\":1}}{\"a\":{\"t\":null}}{\"a_t\":\"noon\"}",
                "1000000000|the time is missing: the record has no field \"a.t\"|"
                "field \"a_t\": \"noon\" is neither a time in ISO 8601 nor a number since 1970|");
    expect_rows("", "{\"time\":1}", "time_field=1 1000|");
}

TEST(json_records, a_string_may_be_a_date_without_dashes)
{
    expect_rows("t",
                "{\"t\":\"20260131\"}{\"t\":\"20260131T010000+0100\"}{\"t\":\"202601310000\"}{"
                "\"t\":\"20260131000001\"}",
                "1769817600000000000|1769817600000000000|1769817600000000000|1769817601000000000|");
    expect_rows("t", "{\"t\":\"17690101001234\"}",
                "field \"t\": \"17690101001234\" is outside the years 1678 to 2261 as a number "
                "since 1970: write a date with dashes|");
    expect_rows("t", "{\"t\":20260131}{\"t\":\"20260231\"}{\"t\":\"2026013100\"}",
                "20260131000000000|20260231000000000|2026013100000000000|");
    expect_request((struct json_request){.time_field = bytes_str("t"), .time_unit = bytes_str("s")},
                   NOW_NS, "{\"t\":\"20260131\"}", "20260131000000000|");
}

TEST(json_records, digits_below_a_nanosecond_are_rounded)
{
    expect_rows("t",
                "{\"t\":1.9999999996}{\"t\":-0.0000000015}{\"t\":1767225600250.0000014}{\"t\":"
                "\"1970-01-01T00:00:00.0000000026Z\"}",
                "2000000000|-2|1767225600250000001|3|");
}

TEST(json_records, a_repeated_local_time_can_take_the_instant_nearer_to_its_arrival)
{
    const int64_t earlier_ns = INT64_C(1792888200000000000);
    const int64_t minute_ns = INT64_C(60000000000);
    const char *text = "{\"t\":\"2026-10-25T02:30:00\"}";
    struct json_request request = {.time_field = bytes_str("t"),
                                   .time_zone = bytes_str("Europe/Berlin")};
    request.options[JSON_OPTION_CLOCK_CHANGE] = bytes_str("nearest");
    expect_request(request, earlier_ns + (29 * minute_ns), text, "1792888200000000000|");
    expect_request(request, earlier_ns + (31 * minute_ns), text, "1792891800000000000|");
}

TEST(json_records, a_marker_decides_a_type_only_without_the_option)
{
    expect_rows("", "{\"v\":\"n/a\"}{\"v\":2}", "v='n/a' 1000|v='2' 1001|");
    expect_rows("", "{\"v\":2}{\"v\":\"N\\/A\"}{\"v\":\"\"}", "v=2 1000|1001|1002|");
    expect_option(JSON_OPTION_MISSING, "off, -9", "{\"v\":\"\"}{\"v\":\"off\"}{\"v\":-9}{\"v\":2}",
                  "1000|1001|1002|v=2 1003|");
    expect_option(JSON_OPTION_MISSING, "", "{\"v\":2}{\"v\":\"n/a\"}", "v=2 1000|v='n/a' 1001|");
}

TEST(json_records, a_marker_that_is_a_number_matches_by_value)
{
    expect_option(JSON_OPTION_MISSING, "-999,85.0",
                  "{\"v\":-999.0}{\"v\":85}{\"v\":-999.5}{\"v\":\"-9.99e2\"}{\"id\":\"085\"}",
                  "1000|1001|v=-999.5 1002|1003|id='085' 1004|");
    expect_option(JSON_OPTION_MISSING, "9007199254740992", "{\"v\":9007199254740993}",
                  "v=9007199254740993i 1000|");
}

TEST(json_records, a_column_of_numbers_takes_their_loose_spellings)
{
    expect_rows(
        "", "{\"v\":1}{\"v\":\"+003\"}{\"v\":\"-.5\"}{\"v\":\"5.\"}{\"v\":\"+-1\"}{\"v\":\"+.\"}",
        "v=1 1000|v=3 1001|v=-0.5 1002|v=5 1003|v='+-1' 1004|v='+.' 1005|");
}

TEST(json_records, skipped_and_bad_fields_leave_the_others)
{
    expect_option(JSON_OPTION_SKIP, "a,b.c", "{\"a\":{\"x\":1},\"b\":{\"c\":1,\"d\":2},\"ab\":3}",
                  "b_d=2 ab=3 1000|");
    expect_option(
        JSON_OPTION_KEEP_GOOD_FIELDS, "true", "{\"a\":1}{\"a\":true,\"b\":2}{\"a\":[5]}",
        "a=1 1000|b=2 1001|field \"a\": it is an array, but the column's type is double|");
}
