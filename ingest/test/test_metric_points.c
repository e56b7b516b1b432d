/* SPDX-License-Identifier: Apache-2.0 */
#include "ingest/metrics/metric_points.h"

#include <stdio.h>

#include "ingest/test/metric_rows.h"
#include "testkit/test.h"

static void add_series(struct metric_write *w, size_t count, size_t label_size)
{
    static char text[4000];
    REQUIRE(label_size < sizeof text);
    for (size_t i = 0; i < count; i++) {
        (void)snprintf(text, sizeof text, "%0*zu", (int)label_size, i);
        METRIC_ROWS_BEGIN(w, "__name__", "m", "n", text);
        metric_write_add_sample(w, 1, i % 2 == 0 ? METRIC_STALE_BITS : 0);
        metric_write_add_histogram(w, 2, &(struct metric_histogram){0});
    }
    metric_write_describe(w, bytes_str("m"), METRIC_GAUGE, bytes_str(""), bytes_str(""));
}

TEST(metric_points, the_tables_that_rows_need_are_created)
{
    struct metric_write w = {0};
    struct catalog *c = metric_rows_catalog();
    struct table *t = NULL;
    uint64_t row_count = 0;
    add_series(&w, 2, 1);
    EXPECT_UINT(metric_rows_store(&w, &c, &row_count).refused, 0);
    EXPECT_UINT(row_count, 5);
    EXPECT_UINT(catalog_table_count(c), 3);
    REQUIRE_OK(catalog_find(c, bytes_str("metrics"), bytes_str("samples"), &t, NULL));
    EXPECT_UINT(t->precision, 3);
    EXPECT_UINT(t->primary_count, METRIC_TAG_COUNT);
    catalog_unref(c);
    metric_write_deinit(&w);
}

TEST(metric_points, a_large_write_goes_on_in_further_batches)
{
    struct metric_write w = {0};
    struct catalog *c = metric_rows_catalog();
    uint64_t row_count = 0;
    add_series(&w, 6000, 3000);
    EXPECT_UINT(metric_rows_store(&w, &c, &row_count).lines, 12001);
    EXPECT_UINT(row_count, 12001);
    catalog_unref(c);
    metric_write_deinit(&w);
}
