/* SPDX-License-Identifier: Apache-2.0 */
/* A hypertable for the tests of unordered scans. Event n has the time n, v = n and s = "s<n % 500>".
 *
 *   table d.m:  time, v int64, s string, tag host */
#ifndef TIDEMARK_TSDB_TEST_EVENTS_FIXTURE_H
#define TIDEMARK_TSDB_TEST_EVENTS_FIXTURE_H

#include "tsdb/query/scan.h"
#include "tsdb/test/fixture_series.h"
#include "tsdb/test/fixture_tier.h"
#include "tsdb/test/ordinary_fixture.h"

/* The bucket may be NULL. */
UNUSED_OK static struct fixture fixture_open_events(struct tier_bucket *b)
{
    struct fixture f = fixture_open_tiered(b);
    struct buf steps = {0};
    struct table *t = table_edit_new(TABLE_HYPERTABLE, "d", "m");
    t->id = table_named(&f, "n")->id + 1;
    table_edit_add_column(t, "time", VALUE_TIMESTAMP)->not_null = true;
    (void)table_edit_add_column(t, "v", VALUE_INT64);
    (void)table_edit_add_column(t, "s", VALUE_STRING);
    table_edit_add_tag(t, "host", VALUE_INT64)->primary = true;
    EXPECT_OK(drop_table(&f, "m"));
    step_exchange(&steps, NULL, t);
    EXPECT_OK(commit_steps(&f, &steps));
    return f;
}

/* The events [first, end) go to the hosts in turn. */
UNUSED_OK static void put_events(struct fixture *f, unsigned first, unsigned end, unsigned hosts)
{
    struct write_builder b;
    struct buf request = {0};
    write_builder_init(&b, 3);
    write_builder_set_table(&b, bytes_str("d"), bytes_str("m"), table_named(f, "m")->id);
    write_builder_add_tag(&b, bytes_str("host"));
    struct built_column *time = write_builder_add_column(&b, bytes_str("time"), VALUE_TIMESTAMP);
    struct built_column *v = write_builder_add_column(&b, bytes_str("v"), VALUE_INT64);
    struct built_column *s = write_builder_add_column(&b, bytes_str("s"), VALUE_STRING);
    for (unsigned n = first; n < end; n++) {
        char text[24];
        (void)snprintf(text, sizeof text, "%u", n % hosts);
        write_builder_put_tag(&b, bytes_str(text));
        write_builder_put_word(&b, time, n);
        write_builder_put_word(&b, v, n);
        (void)snprintf(text, sizeof text, "s%u", n % 500);
        write_builder_put_long(&b, s, bytes_str(text));
        write_builder_end_row(&b);
    }
    write_builder_encode(&b, &request);
    struct buf steps = {0};
    step_basis(&steps, (struct basis){.table_version = table_named(f, "m")->version});
    end_step(&steps, STEP_WRITE, &request);
    EXPECT_OK(commit_steps(f, &steps));
    write_builder_deinit(&b);
}

UNUSED_OK static struct fixture fixture_with_events(unsigned count, unsigned hosts)
{
    struct fixture f = fixture_open_events(NULL);
    put_events(&f, 0, count, hosts);
    EXPECT_OK(checkpoint(&f, NULL));
    return f;
}

UNUSED_OK static struct tsdb_query events_query(void)
{
    static const struct query_unordered any_order = {0};
    return (struct tsdb_query){.database = bytes_str("d"),
                               .table = bytes_str("m"),
                               .unordered = &any_order,
                               .thread_count = 3,
                               .rows_min = 1};
}

struct scanned_events {
    enum err_code code;
    uint64_t count;      /* of rows or buckets */
    uint64_t sum;        /* of v, or of the first aggregate */
    bool has_dictionary; /* which only an unordered scan of rows gives */
    uint64_t disk_calls;
};

/* Reads a scan to its end, and closes it. */
UNUSED_OK static struct scanned_events finish_events(struct tsdb_scan *scan)
{
    struct scanned_events x = {0};
    struct err e;
    for (const struct scan_batch *b = NULL; x.code == ERR_OK && (b == NULL || !b->done);) {
        for (size_t i = tsdb_scan_partition_count(scan); i-- > 0;) {
            REQUIRE_OK(tsdb_scan_read_partition(scan, i, &e));
        }
        x.code = tsdb_scan_next_batch(scan, 100000, &b, &e);
        for (size_t i = 0; x.code == ERR_OK && i < b->row_count; i++) {
            x.count++;
            x.sum += b->states != NULL ? b->states[i].wide_sum.low : b->columns[1].words[i];
            x.has_dictionary |= b->states == NULL && b->columns[2].dictionary.count > 0;
        }
    }
    tsdb_scan_close(scan);
    return x;
}

UNUSED_OK static struct scanned_events scan_events(struct fixture *f, struct tsdb_query query)
{
    uint64_t calls = fake_disk_calls(f->disk);
    struct tsdb_view *v = tsdb_view_pin(f->db);
    struct tsdb_scan *scan = NULL;
    REQUIRE_OK(tsdb_scan_open_query(v, &query, &scan, &f->err));
    struct scanned_events x = finish_events(scan);
    tsdb_view_unpin(v);
    x.disk_calls = fake_disk_calls(f->disk) - calls;
    return x;
}

/* Expects the rows of a scan by series. */
UNUSED_OK static struct scanned_events compare_events(struct fixture *f, struct tsdb_query query)
{
    struct scanned_events x = scan_events(f, query);
    query.unordered = NULL;
    struct scanned_events general = scan_events(f, query);
    EXPECT_OK(x.code);
    EXPECT_UINT(x.count, general.count);
    EXPECT_UINT(x.sum, general.sum);
    return x;
}

#endif
