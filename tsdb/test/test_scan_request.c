/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/query/scan_request.h"

#include "base/random.h"
#include "testkit/test.h"
#include "tsdb/test/request_reader.h"
#include "tsdb/test/scan_table.h"

static struct catalog *catalog;
static struct scan_request request;
static struct err err;

static void open_catalog(void)
{
    struct catalog *c = catalog_new();
    struct buf b = {0};
    wire_put_str(&b, 1, "d");
    REQUIRE_OK(catalog_create_database(c, buf_bytes(&b), &catalog, &err));
    catalog_unref(c);
    c = catalog;
    buf_reset(&b);
    make_table_request(&b, "d", "m");
    REQUIRE_OK(catalog_create_table(c, buf_bytes(&b), 2, &catalog, &err));
    catalog_unref(c);
    buf_deinit(&b);
}

static void put_filter(struct buf *b, const char *tag, const char *one, const char *two)
{
    size_t m = wire_begin(b, 8);
    wire_put_str(b, 1, tag);
    if (one != NULL) {
        wire_put_item(b, 2, bytes_str(one));
    }
    if (two != NULL) {
        wire_put_item(b, 2, bytes_str(two));
    }
    wire_end(b, m);
}

/* "ok", or the error; resets the bytes. */
static const char *read_bytes(struct buf *b)
{
    scan_request_deinit(&request);
    err.text[0] = '\0';
    enum err_code code = scan_request_read(&request, catalog, buf_bytes(b), &err);
    buf_reset(b);
    return code == ERR_OK ? "ok" : err.text;
}

static void close_all(struct buf *b)
{
    scan_request_deinit(&request);
    buf_deinit(b);
    catalog_unref(catalog);
}

TEST(scan_request, defaults_are_all_columns_all_time_all_rows)
{
    struct buf b = {0};
    open_catalog();
    scan_of(&b, "m");
    EXPECT_STR(read_bytes(&b), "ok");
    EXPECT_UINT(request.result_count, 4);
    EXPECT_UINT(request.positions[0], 1);
    EXPECT_INT(request.from, INT64_MIN);
    EXPECT_INT(request.until, INT64_MAX);
    EXPECT(request.limit == UINT64_MAX);
    EXPECT(!request.empty && !request.count_only);
    close_all(&b);
}

TEST(scan_request, a_table_may_be_meant_by_its_id)
{
    struct buf b = {0};
    open_catalog();
    for (uint64_t id = 0; id < 3; id++) { /* the only table has 1 */
        scan_of(&b, "m");
        wire_put_fixed64(&b, 20, id);
        EXPECT_STR(read_bytes(&b), id < 2 ? "ok" : "table \"m\" is another one of that name");
    }
    EXPECT_INT(err.code, ERR_STATE);
    close_all(&b);
}

TEST(scan_request, columns_come_in_the_order_asked_for)
{
    struct buf b = {0};
    open_catalog();
    scan_of(&b, "m");
    wire_put_str(&b, 3, "s");
    wire_put_str(&b, 3, "time"); /* always there: changes nothing */
    wire_put_str(&b, 3, "i");
    EXPECT_STR(read_bytes(&b), "ok");
    REQUIRE_UINT(request.result_count, 2);
    EXPECT_UINT(request.positions[0], 4);
    EXPECT_UINT(request.positions[1], 1);
    scan_of(&b, "m");
    wire_put_str(&b, 3, "i");
    wire_put_uint(&b, 12, 1);
    EXPECT_STR(read_bytes(&b), "ok");
    EXPECT_UINT(request.result_count, 0);
    close_all(&b);
}

TEST(scan_request, the_time_range_includes_from_and_excludes_until)
{
    struct buf b = {0};
    open_catalog();
    scan_of(&b, "m");
    wire_put_uint(&b, 4, 1);
    wire_put_fixed64(&b, 5, (uint64_t)-5);
    wire_put_uint(&b, 6, 1); /* until 0, which proto3 leaves out */
    EXPECT_STR(read_bytes(&b), "ok");
    EXPECT_INT(request.from, -5);
    EXPECT_INT(request.until, -1);
    scan_of(&b, "m");
    wire_put_uint(&b, 6, 1);
    wire_put_fixed64(&b, 7, (uint64_t)INT64_MIN);
    EXPECT_STR(read_bytes(&b), "ok");
    EXPECT(request.empty);
    scan_of(&b, "m");
    wire_put_uint(&b, 4, 1);
    wire_put_fixed64(&b, 5, 7);
    wire_put_uint(&b, 6, 1);
    wire_put_fixed64(&b, 7, 7);
    EXPECT_STR(read_bytes(&b), "ok");
    EXPECT(request.empty);
    scan_of(&b, "m"); /* not said that they hold: ignored */
    wire_put_fixed64(&b, 5, 7);
    wire_put_fixed64(&b, 7, 8);
    EXPECT_STR(read_bytes(&b), "ok");
    EXPECT_INT(request.from, INT64_MIN);
    EXPECT_INT(request.until, INT64_MAX);
    close_all(&b);
}

TEST(scan_request, what_does_not_exist_is_said)
{
    struct buf b = {0};
    open_catalog();
    scan_of(&b, "x");
    EXPECT_STR(read_bytes(&b), "no table \"x\" in database \"d\"");
    scan_of(&b, "m");
    wire_put_str(&b, 3, "nope");
    EXPECT_STR(read_bytes(&b), "no column \"nope\" in table \"m\"");
    scan_of(&b, "m");
    put_filter(&b, "x", "1", NULL);
    EXPECT_STR(read_bytes(&b), "no tag \"x\" in table \"m\"");
    scan_of(&b, "m");
    wire_put_str(&b, 3, "i");
    wire_put_str(&b, 3, "i");
    EXPECT_STR(read_bytes(&b), "column \"i\" is asked for twice");
    scan_of(&b, "m");
    put_filter(&b, "rack", "seven", NULL);
    EXPECT_STR(read_bytes(&b), "filter of tag \"rack\": not a whole number");
    buf_put_u8(&b, 0xff);
    EXPECT_STR(read_bytes(&b), "the scan request is malformed");
    scan_of(&b, "m");
    for (int i = 0; i <= LIMIT_TAGS_MAX; i++) {
        put_filter(&b, "host", "a", NULL);
    }
    EXPECT_CONTAINS(read_bytes(&b), "513 tag filters, at most 4096 and 512 are allowed");
    close_all(&b);
}

/* What a condition or an aggregate needs is read, but not part of the answer. */
TEST(scan_request, columns_are_read_once_for_all_who_need_them)
{
    struct buf b = {0};
    open_catalog();
    scan_of(&b, "m");
    wire_put_str(&b, 3, "i");
    put_condition(&b, "x", COMPARISON_LESS, "1");
    put_condition(&b, "i", COMPARISON_IS_NOT_NULL, "");
    put_condition(&b, "x", COMPARISON_GREATER, "0");
    EXPECT_STR(read_bytes(&b), "ok");
    EXPECT_UINT(request.result_count, 1);
    EXPECT_UINT(request.read_count, 2);
    EXPECT_UINT(request.predicates[1].column, 0);
    EXPECT_UINT(request.predicates[2].column, 1);
    scan_of(&b, "m");
    put_aggregate(&b, AGGREGATE_COUNT, "");
    put_aggregate(&b, AGGREGATE_MAX, "x");
    put_aggregate(&b, AGGREGATE_MIN, "x");
    EXPECT_STR(read_bytes(&b), "ok");
    EXPECT_UINT(request.result_count, 0);
    EXPECT_UINT(request.read_count, 1);
    close_all(&b);
}

TEST(scan_request, groups_that_make_no_sense_are_refused)
{
    struct buf b = {0};
    open_catalog();
    scan_of(&b, "m");
    wire_put_str(&b, 15, "host");
    EXPECT_STR(read_bytes(&b), "grouping needs at least one aggregate");
    scan_of(&b, "m");
    put_aggregate(&b, AGGREGATE_COUNT, "");
    wire_put_str(&b, 15, "host");
    wire_put_str(&b, 15, "host");
    EXPECT_STR(read_bytes(&b), "tag \"host\" is grouped by twice");
    scan_of(&b, "m");
    put_aggregate(&b, AGGREGATE_COUNT, "");
    wire_put_str(&b, 15, "i");
    EXPECT_STR(read_bytes(&b), "no tag \"i\" in table \"m\"");
    scan_of(&b, "m");
    put_aggregate(&b, AGGREGATE_COUNT, "");
    put_bucket(&b, 0, 5);
    EXPECT_STR(read_bytes(&b), "a time bucket must be at least one unit wide");
    scan_of(&b, "m");
    put_aggregate(&b, AGGREGATE_COUNT, "");
    wire_put_str(&b, 3, "i");
    EXPECT_STR(read_bytes(&b), "aggregates cannot be combined with columns of rows");
    scan_of(&b, "m");
    put_aggregate(&b, AGGREGATE_COUNT, "");
    wire_put_uint(&b, 12, 1);
    EXPECT_STR(read_bytes(&b), "aggregates cannot be combined with a plain count of rows");
    scan_of(&b, "m");
    for (int i = 0; i <= LIMIT_COLUMNS_MAX; i++) {
        put_aggregate(&b, AGGREGATE_COUNT, "");
    }
    EXPECT_CONTAINS(read_bytes(&b), "4097 aggregates and 0 tags to group by, at most 4096");
    close_all(&b);
}

TEST(scan_request, orders_that_make_no_sense_are_refused)
{
    struct buf b = {0};
    open_catalog();
    scan_of(&b, "m");
    put_order(&b, 3);
    EXPECT_STR(read_bytes(&b), "the order or the fill method is unknown");
    scan_of(&b, "m");
    put_order(&b, SCAN_TIME_DESCENDING);
    put_aggregate(&b, AGGREGATE_COUNT, "");
    EXPECT_STR(read_bytes(&b),
               "ordering by time is not supported for aggregates without a time bucket");
    scan_of(&b, "m");
    put_order(&b, SCAN_TIME_DESCENDING);
    put_aggregate(&b, AGGREGATE_COUNT, "");
    put_bucket(&b, 5, 0);
    wire_put_uint(&b, 19, BUCKET_FILL_NULL);
    EXPECT_STR(read_bytes(&b), "gaps cannot be filled in the order of time");
    scan_of(&b, "m");
    put_aggregate(&b, AGGREGATE_COUNT, "");
    wire_put_uint(&b, 19, BUCKET_FILL_NULL);
    EXPECT_STR(read_bytes(&b), "gaps cannot be filled without a time bucket");
    scan_of(&b, "m");
    put_order(&b, SCAN_TIME_DESCENDING);
    wire_put_uint(&b, 18, 1);
    EXPECT_STR(read_bytes(&b),
               "ordering by time is not supported for the newest row of each series");
    scan_of(&b, "m");
    put_aggregate(&b, AGGREGATE_COUNT, "");
    wire_put_uint(&b, 18, 1);
    EXPECT_STR(read_bytes(&b), "the newest row of each series cannot be combined with aggregates");
    close_all(&b);
}

/* --- filters --- */

static bool matches(const char *host, const char *rack)
{
    struct buf tags = {0};
    struct buf stored = {0};
    tags_put(&tags, 0, bytes_str(host));
    if (rack != NULL) {
        EXPECT_OK(value_parse_tag(VALUE_INT64, 0, bytes_str(rack), &stored, &err));
        tags_put(&tags, 1, buf_bytes(&stored));
    }
    struct series s = {.key = buf_bytes(&tags)};
    bool match = scan_request_matches(&request, &s);
    buf_deinit(&tags);
    buf_deinit(&stored);
    return match;
}

TEST(scan_request, all_filters_must_hold_and_each_has_alternatives)
{
    struct buf b = {0};
    open_catalog();
    scan_of(&b, "m");
    EXPECT_STR(read_bytes(&b), "ok");
    EXPECT(matches("a", NULL) && matches("z", "7"));
    scan_of(&b, "m");
    put_filter(&b, "host", "c", "a");
    put_filter(&b, "rack", "07", "8");
    EXPECT_STR(read_bytes(&b), "ok");
    EXPECT(matches("a", "7") && matches("c", "8"));
    EXPECT(!matches("b", "7"));
    EXPECT(!matches("a", "9"));
    EXPECT(!matches("a", NULL));
    scan_of(&b, "m");
    put_filter(&b, "rack", NULL, NULL); /* only null */
    EXPECT_STR(read_bytes(&b), "ok");
    EXPECT(matches("a", NULL));
    EXPECT(!matches("a", "7"));
    scan_of(&b, "m");
    put_filter(&b, "host", "a", "b");
    put_filter(&b, "host", "b", "c");
    EXPECT_STR(read_bytes(&b), "ok");
    EXPECT(matches("b", NULL));
    EXPECT(!matches("a", NULL));
    close_all(&b);
}

/* They are read on the thread that applies writes. */
TEST(scan_request, a_filter_has_so_many_values_at_most)
{
    struct buf b = {0};
    open_catalog();
    for (size_t over = 0; over < 2; over++) {
        scan_of(&b, "m");
        size_t mark = wire_begin(&b, 8);
        wire_put_str(&b, 1, "host");
        for (size_t i = 0; i < LIMIT_FILTER_VALUES_MAX + over; i++) {
            wire_put_str(&b, 2, "a");
        }
        wire_end(&b, mark);
        const char *answer = read_bytes(&b);
        if (over == 0) {
            EXPECT_STR(answer, "ok");
        } else {
            EXPECT_CONTAINS(answer, "a tag filter has 65537 values");
        }
    }
    close_all(&b);
}

TEST(scan_request, a_full_key_is_found_without_looking_at_all_series)
{
    struct buf b = {0};
    struct buf key = {0};
    struct buf want = {0};
    open_catalog();
    scan_of(&b, "m");
    put_filter(&b, "host", "a", NULL);
    EXPECT_STR(read_bytes(&b), "ok");
    EXPECT(!scan_request_key(&request, &key));
    scan_of(&b, "m");
    put_filter(&b, "host", "a", NULL);
    put_filter(&b, "rack", "7", "8");
    EXPECT_STR(read_bytes(&b), "ok");
    EXPECT(!scan_request_key(&request, &key));
    scan_of(&b, "m");
    put_filter(&b, "rack", NULL, NULL);
    put_filter(&b, "host", "a", NULL);
    EXPECT_STR(read_bytes(&b), "ok");
    EXPECT(scan_request_key(&request, &key));
    tags_put(&want, 0, bytes_str("a"));
    EXPECT(bytes_equal(buf_bytes(&key), buf_bytes(&want)));
    scan_of(&b, "m");
    put_filter(&b, "rack", "7", NULL);
    put_filter(&b, "host", "a", NULL);
    EXPECT_STR(read_bytes(&b), "ok");
    EXPECT(scan_request_key(&request, &key));
    uint8_t seven[8] = {7};
    tags_put(&want, 1, bytes_of(seven, 8));
    EXPECT(bytes_equal(buf_bytes(&key), buf_bytes(&want)));
    buf_deinit(&key);
    buf_deinit(&want);
    close_all(&b);
}

TEST(scan_request, damaged_requests_are_read_safely)
{
    struct random random = random_seeded(6);
    struct buf b = {0};
    struct buf b2 = {0};
    open_catalog();
    scan_of(&b, "m");
    wire_put_str(&b, 3, "i");
    put_filter(&b, "host", "a", "b");
    put_filter(&b, "rack", "7", NULL);
    wire_put_uint(&b, 9, 10);
    unsigned good = 0;
    for (int round = 0; round < 5000; round++) {
        buf_reset(&b2);
        buf_put_bytes(&b2, buf_bytes(&b));
        uint64_t at = random_below(&random, b.size);
        b2.data[at] = (uint8_t)random_u64(&random);
        good += read_bytes(&b2)[0] == 'o' ? 1 : 0;
    }
    EXPECT(good > 100);
    buf_deinit(&b2);
    close_all(&b);
}
