/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/query/buckets.h"

#include "base/limits.h"
#include "base/random.h"
#include "tsdb/test/number_rows.h"

static struct err err;
static const struct aggregate count_rows = {.function = AGGREGATE_COUNT, .name = "count(*)"};

/* "GROUP:START=COUNT " for each bucket. */
static const char *ordered_text(struct buckets *b, enum scan_order order)
{
    static char text[500];
    size_t at = 0;
    buckets_sort(b, order);
    text[0] = '\0';
    for (size_t i = 0; i < b->count; i++) {
        at += (size_t)snprintf(text + at, sizeof text - at, "%zu:%" PRId64 "=%" PRIu64 " ",
                               b->items[i].group, b->items[i].start, buckets_states(b, i)->count);
    }
    return text;
}

static const char *bucket_text(struct buckets *b)
{
    return ordered_text(b, SCAN_BY_SERIES);
}

static void add_times(struct buckets *b, size_t group, const int64_t *times, size_t count)
{
    struct table *t = example_table();
    struct rows rows = number_rows(t, 1, (const uint64_t[8]){0}, count);
    memcpy(rows.times, times, count * sizeof *times);
    EXPECT_OK(buckets_add(b, group, &rows, &err));
    rows_deinit(&rows);
    table_unref(t);
}

TEST(buckets, begin_at_the_origin_and_each_width_from_it)
{
    const int64_t times[] = {-11, -10, -1, 0, 3, 4, 14};
    struct buckets b;
    buckets_init(&b, &count_rows, 1, &(struct bucket_scale){10, 0});
    add_times(&b, 0, times, 7);
    EXPECT_STR(bucket_text(&b), "0:-20=1 0:-10=2 0:0=3 0:10=1 ");
    buckets_deinit(&b);
    buckets_init(&b, &count_rows, 1, &(struct bucket_scale){10, 104});
    add_times(&b, 0, times, 7);
    EXPECT_STR(bucket_text(&b), "0:-16=2 0:-6=3 0:4=1 0:14=1 ");
    buckets_deinit(&b);
    buckets_init(&b, &count_rows, 1, &(struct bucket_scale){0, 0});
    add_times(&b, 3, times, 7);
    EXPECT_STR(bucket_text(&b), "3:-9223372036854775808=7 ");
    buckets_deinit(&b);
}

/* The first bucket of all may begin before there is any time. */
TEST(buckets, reach_the_ends_of_all_time)
{
    const int64_t times[] = {INT64_MIN, INT64_MIN + 1, 0, INT64_MAX};
    struct buckets b;
    buckets_init(&b, &count_rows, 1, &(struct bucket_scale){INT64_MAX, INT64_MIN});
    add_times(&b, 0, times, 4);
    EXPECT_STR(bucket_text(&b), "0:-9223372036854775808=2 0:-1=1 0:9223372036854775806=1 ");
    buckets_deinit(&b);
    buckets_init(&b, &count_rows, 1, &(struct bucket_scale){1000, 0});
    add_times(&b, 0, times, 4);
    EXPECT_STR(bucket_text(&b), "0:-9223372036854775808=2 0:0=1 0:9223372036854775000=1 ");
    buckets_deinit(&b);
}

TEST(buckets, groups_are_apart_and_series_of_one_come_together)
{
    struct buckets b;
    buckets_init(&b, &count_rows, 1, &(struct bucket_scale){10, 0});
    add_times(&b, 1, (const int64_t[]){5, 25, 45}, 3);
    add_times(&b, 1, (const int64_t[]){5, 15, 25, 26}, 4);
    add_times(&b, 0, (const int64_t[]){25}, 1);
    EXPECT_OK(buckets_add_empty(&b, 0, 50, &err));
    EXPECT_OK(buckets_add_empty(&b, 0, 20, &err));
    EXPECT_STR(bucket_text(&b), "0:20=1 0:50=0 1:0=2 1:10=1 1:20=3 1:40=1 ");
    buckets_clear(&b);
    add_times(&b, 1, (const int64_t[]){5}, 1);
    EXPECT_STR(bucket_text(&b), "1:0=1 ");
    buckets_deinit(&b);
}

TEST(buckets, of_shares_are_taken_in_group_by_group)
{
    struct buckets b;
    struct buckets share;
    size_t at = 0;
    buckets_init(&b, &count_rows, 1, &(struct bucket_scale){10, 0});
    buckets_init(&share, &count_rows, 1, &(struct bucket_scale){10, 0});
    add_times(&share, 1, (const int64_t[]){25, 26, 45}, 3);
    add_times(&share, 1, (const int64_t[]){5}, 1);
    add_times(&share, 3, (const int64_t[]){5}, 1);
    EXPECT_OK(buckets_merge(&b, 0, &share, &at, &err));
    EXPECT_UINT(at, 0);
    add_times(&b, 1, (const int64_t[]){15, 25}, 2);
    EXPECT_OK(buckets_merge(&b, 1, &share, &at, &err));
    EXPECT_UINT(at, 3);
    EXPECT_OK(buckets_merge(&b, 3, &share, &at, &err));
    EXPECT_UINT(at, share.count);
    EXPECT_STR(bucket_text(&b), "1:0=1 1:10=1 1:20=3 1:40=1 3:0=1 ");
    buckets_deinit(&share);
    buckets_deinit(&b);
}

TEST(buckets, can_be_given_by_time)
{
    struct buckets b;
    buckets_init(&b, &count_rows, 1, &(struct bucket_scale){10, 0});
    add_times(&b, 1, (const int64_t[]){5, 25}, 2);
    add_times(&b, 0, (const int64_t[]){5, 15}, 2);
    EXPECT_STR(ordered_text(&b, SCAN_TIME_ASCENDING), "0:0=1 1:0=1 0:10=1 1:20=1 ");
    EXPECT_STR(ordered_text(&b, SCAN_TIME_DESCENDING), "1:20=1 0:10=1 0:0=1 1:0=1 ");
    buckets_deinit(&b);
}

TEST(buckets, gaps_are_filled_within_a_group)
{
    struct buckets b;
    buckets_init(&b, &count_rows, 1, &(struct bucket_scale){10, 0});
    add_times(&b, 0, (const int64_t[]){5}, 1);
    EXPECT_OK(buckets_fill(&b, 0, INT64_MIN, INT64_MAX, &err));
    EXPECT_STR(bucket_text(&b), "0:0=1 ");
    add_times(&b, 1, (const int64_t[]){5, 31}, 2);
    EXPECT_OK(buckets_fill(&b, 1, INT64_MIN, INT64_MAX, &err));
    EXPECT_OK(buckets_fill(&b, b.count, INT64_MIN, INT64_MAX, &err)); /* a group without rows */
    EXPECT_STR(bucket_text(&b), "0:0=1 1:0=1 1:10=0 1:20=0 1:30=1 ");
    buckets_clear(&b);
    add_times(&b, 0, (const int64_t[]){25}, 1);
    EXPECT_OK(buckets_fill(&b, 0, 9, 40, &err));
    EXPECT_STR(bucket_text(&b), "0:0=0 0:10=0 0:20=1 0:30=0 0:40=0 ");
    buckets_clear(&b);
    add_times(&b, 0, (const int64_t[]){INT64_MAX - 8}, 1);
    EXPECT_OK(buckets_fill(&b, 0, INT64_MAX - 9, INT64_MAX - 1, &err)); /* ends with time */
    EXPECT(b.count <= 2);
    buckets_deinit(&b);
}

/* Also after others, which came in order or not. */
TEST(buckets, many_in_any_order_are_found_again)
{
    enum { MANY = 500, ADDED = 5000 };
    struct random random = random_seeded(3);
    struct buckets b;
    buckets_init(&b, &count_rows, 1, &(struct bucket_scale){7, 0});
    for (int round = 0; round < 3; round++) {
        uint64_t want[MANY] = {0};
        for (size_t i = 0; i < ADDED; i++) {
            int64_t time = round == 1 ? (int64_t)(i * MANY / ADDED * 7)
                                      : (int64_t)random_below(&random, (uint64_t)MANY * 7);
            add_times(&b, 0, &time, 1);
            want[time / 7]++;
        }
        add_times(&b, 0, (const int64_t[]){7, 21}, 2);
        want[1]++;
        want[3]++;
        buckets_sort(&b, SCAN_BY_SERIES);
        REQUIRE_UINT(b.count, MANY);
        for (size_t i = 0; i < MANY; i++) {
            EXPECT_INT(b.items[i].start, (int64_t)i * 7);
            EXPECT_UINT(buckets_states(&b, i)->count, want[i]);
        }
        buckets_clear(&b);
    }
    buckets_deinit(&b);
}

TEST(buckets, more_than_memory_allows_are_refused)
{
    struct aggregate *many = mem_array(LIMIT_COLUMNS_MAX, sizeof *many);
    struct buckets b;
    buckets_init(&b, many, LIMIT_COLUMNS_MAX, &(struct bucket_scale){1, 0});
    enum err_code code = ERR_OK;
    int64_t start = 0;
    while (code == ERR_OK && start < 100000) {
        code = buckets_add_empty(&b, 0, start++, &err);
    }
    EXPECT_INT(code, ERR_FULL);
    EXPECT_CONTAINS(err.text, "time buckets and groups take more than 256 MiB: request a shorter");
    EXPECT_UINT(b.count, (uint64_t)start - 1);
    EXPECT_ERR(buckets_fill(&b, 0, -10, INT64_MAX, &err), ERR_FULL);
    buckets_deinit(&b);
    mem_free(many);
}
