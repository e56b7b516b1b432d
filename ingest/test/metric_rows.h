/* SPDX-License-Identifier: Apache-2.0 */
/* What the tests of metric writes share. */
#ifndef TIDEMARK_TSDB_TEST_METRIC_ROWS_H
#define TIDEMARK_TSDB_TEST_METRIC_ROWS_H

#include "ingest/metrics/metric_points.h"
#include "ingest/test/line_catalog.h"
#include "proto/cluster_version.h"
#include "tsdb/metrics/metric_tables.h"

/* 'texts' are names and values, up to a NULL. */
static inline void metric_rows_begin(struct metric_write *w, const char *const *texts)
{
    for (; texts[0] != NULL; texts += 2) {
        metric_write_add_label(w, bytes_str(texts[0]), bytes_str(texts[1]));
    }
    metric_write_begin_series(w);
}

#define METRIC_ROWS_BEGIN(w, ...) metric_rows_begin(w, (const char *const[]){__VA_ARGS__, NULL})

/* A line for each row, "tag|tag|tag|tag time first-number", valid until the write changes. */
static inline const char *metric_rows_text(struct metric_write *w, enum metric_table table)
{
    struct buf *text = &w->scratch;
    buf_reset(text);
    for (size_t i = 0; i < w->tables[table].count; i++) {
        const struct metric_write_row *row = &w->tables[table].items[i];
        for (size_t k = 0; k < METRIC_TAG_COUNT; k++) {
            buf_put_bytes(text, row->series->tags[k]);
            buf_put_u8(text, k + 1 < METRIC_TAG_COUNT ? '|' : ' ');
        }
        buf_printf(text, "%lld %g\n", (long long)row->time_ms, metric_value_of(row->words[0]));
    }
    buf_put_u8(text, 0);
    return (const char *)text->data;
}

/* Makes the tables and the commands for a write, which must all be accepted. Adds the rows of the
 * commands to *row_count, and returns the counts after the last batch. */
static inline struct line_counts metric_rows_store(const struct metric_write *w, struct catalog **c,
                                                   uint64_t *row_count)
{
    struct metric_points points;
    metric_points_init(&points, w);
    struct line_options options = {.database = bytes_str("metrics"),
                                   .unit_ns = METRIC_UNIT_NS,
                                   .create = true,
                                   .source = points.first};
    struct line_batch *b = line_batch_open();
    struct write_batch batch = {0};
    struct err e;
    while (options.before.size < points.text_size) {
        size_t count = 0;
        enum err_code code = line_batch_read(b, *c, &options, bytes_of("", points.text_size), &e);
        CHECK(code == ERR_OK);
        (void)line_batch_changes(b, &count);
        if (count > 0) {
            line_change_all(b, c);
            continue;
        }
        const struct line_command *writes = line_batch_writes(b, &count);
        for (size_t i = 0; i < count; i++) {
            code = write_batch_read(&batch, *c, buf_bytes(&writes[i].body), &e);
            CHECK(code == ERR_OK);
            *row_count += batch.row_count;
        }
        options.before = *line_batch_counts(b);
    }
    write_batch_deinit(&batch);
    line_batch_close(b);
    return options.before;
}

static inline struct catalog *metric_rows_catalog(void)
{
    struct catalog *old = catalog_new();
    struct catalog *c = catalog_with_cluster_version(old, CLUSTER_VERSION_MAX);
    catalog_unref(old);
    return c;
}

/* For fuzz targets: each row is stored or counted, and each histogram can be read. */
static inline void metric_rows_check(const struct metric_write *w)
{
    struct catalog *c = metric_rows_catalog();
    uint64_t row_count = 0;
    uint64_t count = 0;
    struct line_counts counts = metric_rows_store(w, &c, &row_count);
    for (size_t i = 0; i < METRIC_TABLE_COUNT; i++) {
        count += w->tables[i].count;
    }
    CHECK(counts.lines == count);
    CHECK(row_count <= count - counts.refused);
    struct metric_histogram h = {0};
    for (size_t i = 0; i < w->tables[METRIC_TABLE_HISTOGRAMS].count; i++) {
        struct bytes buckets = w->tables[METRIC_TABLE_HISTOGRAMS].items[i].buckets;
        struct err e;
        enum err_code code =
            buckets.size > 0 ? metric_histogram_decode(&h, 0, 0, buckets, &e) : ERR_OK;
        CHECK(code == ERR_OK);
    }
    metric_histogram_deinit(&h);
    catalog_unref(c);
}

#endif
