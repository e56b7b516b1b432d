/* SPDX-License-Identifier: Apache-2.0 */
#include "ingest/metrics/sample_requests.h"

#include "base/random.h"
#include "ingest/test/metric_rows.h"
#include "testkit/test.h"

enum { TEXT_SIZE = 20000, SIZE_MAX_OF_REQUEST = 8000 };

static void add_series(struct metric_write *w, size_t job_size, size_t label_size, size_t count)
{
    static char text[TEXT_SIZE + 1];
    memset(text, 'x', TEXT_SIZE);
    METRIC_ROWS_BEGIN(w, "__name__", "m", "instance", "i", "job", text + TEXT_SIZE - job_size, "n",
                      text + TEXT_SIZE - label_size);
    for (size_t i = 0; i < count; i++) {
        size_t number = w->tables[METRIC_TABLE_SAMPLES].count;
        metric_write_add_sample(w, (int64_t)number, number % 7 == 0 ? METRIC_STALE_BITS : number);
    }
}

static struct catalog *catalog_for(const struct metric_write *w)
{
    struct catalog *c = metric_rows_catalog();
    uint64_t row_count = 0;
    EXPECT_UINT(metric_rows_store(w, &c, &row_count).refused, 0);
    EXPECT_UINT(row_count, w->tables[METRIC_TABLE_SAMPLES].count);
    return c;
}

static void expect_row(const struct write_batch *b, size_t at, const struct metric_write_row *row)
{
    struct buf key = {0};
    for (size_t i = 0; i < METRIC_TAG_COUNT; i++) {
        if (row->series->tags[i].size > 0) {
            tags_put(&key, b->table->tags[i].id, row->series->tags[i]);
        }
    }
    EXPECT(bytes_equal(write_batch_series(b, at)->key, buf_bytes(&key)));
    EXPECT(write_batch_time(b, at) == row->time_ms);
    EXPECT_UINT(write_column_is_null(&b->columns[1], at)
                    ? METRIC_STALE_BITS
                    : bytes_get_u64(b->columns[1].values.data + (at * 8)),
                row->words[0]);
    buf_deinit(&key);
}

TEST(sample_requests, the_requests_have_all_rows_in_order)
{
    struct metric_write w = {0};
    struct random r = random_seeded(1);
    for (size_t i = 0; i < 600; i++) {
        size_t job_size = i % 3 == 0 ? 0 : random_below(&r, 140);
        add_series(&w, job_size, i / 2, i == 300 ? 1000 : 1 + random_below(&r, 3));
    }
    const struct metric_write_rows *rows = &w.tables[METRIC_TABLE_SAMPLES];
    struct catalog *c = catalog_for(&w);
    int64_t latest_ms = 0;
    REQUIRE(sample_requests_fit(catalog_table(c, 0), rows, &latest_ms));
    EXPECT(latest_ms == (int64_t)rows->count - 1);
    for (size_t at = 0; at < rows->count;) {
        struct buf request = {0};
        struct write_batch b = {0};
        size_t count =
            sample_requests_put(catalog_table(c, 0), rows, at, SIZE_MAX_OF_REQUEST, &request);
        EXPECT(request.size <= SIZE_MAX_OF_REQUEST);
        EXPECT(metric_points_are_in(buf_bytes(&request)));
        REQUIRE_OK(write_batch_read(&b, c, buf_bytes(&request), NULL));
        REQUIRE(b.row_count == count);
        for (size_t i = 0; i < count; i++) {
            expect_row(&b, i, &rows->items[at++]);
        }
        write_batch_deinit(&b);
        buf_deinit(&request);
    }
    catalog_unref(c);
    metric_write_deinit(&w);
}

TEST(sample_requests, very_long_labels_are_left_to_the_batch)
{
    struct metric_write w = {0};
    add_series(&w, 1, TEXT_SIZE, 2);
    struct catalog *c = catalog_for(&w);
    int64_t latest_ms = 0;
    EXPECT(!sample_requests_fit(catalog_table(c, 0), &w.tables[METRIC_TABLE_SAMPLES], &latest_ms));
    catalog_unref(c);
    metric_write_deinit(&w);
}

TEST(sample_requests, a_missing_tag_that_must_not_be_null_is_left_to_the_batch)
{
    struct metric_write w = {0};
    add_series(&w, 0, 1, 2);
    struct catalog *c = catalog_for(&w);
    const struct table *t = catalog_table(c, 0);
    int64_t latest_ms = 0;
    t->tags[METRIC_TAG_INSTANCE].not_null = true;
    EXPECT(sample_requests_fit(t, &w.tables[METRIC_TABLE_SAMPLES], &latest_ms));
    t->tags[METRIC_TAG_JOB].not_null = true;
    EXPECT(!sample_requests_fit(t, &w.tables[METRIC_TABLE_SAMPLES], &latest_ms));
    catalog_unref(c);
    metric_write_deinit(&w);
}
