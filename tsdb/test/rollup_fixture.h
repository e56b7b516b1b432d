/* SPDX-License-Identifier: Apache-2.0 */
/* Materialized views on the table d.m of fixture.h, whose times are milliseconds.
 *
 *   d.fine    buckets of 10, on d.m       both: count(*), sum(i), sum(x), min(i), max(x), first(i)
 *   d.coarse  buckets of 100, on d.fine         and last(b)
 *
 * Buckets come back as lines "HOST START COUNT SUM", or with all aggregates. */
#ifndef TIDEMARK_TSDB_TEST_ROLLUP_FIXTURE_H
#define TIDEMARK_TSDB_TEST_ROLLUP_FIXTURE_H

#include "proto/rollup_change.h"
#include "tsdb/query/scan.h"
#include "tsdb/rollup/rollup.h"
#include "tsdb/rollup/rollup_apply.h"
#include "tsdb/rollup/rollup_refresh.h"
#include "tsdb/rollup/rollup_state.h"
#include "tsdb/rollup/rollup_status.h"
#include "tsdb/test/ordinary_fixture.h"

enum { SOURCE_ID = 1, FINE = 11, COARSE = 12, FINE_WIDTH = 10, COARSE_WIDTH = 100 };

#define COLUMN(name) {(const uint8_t *)(name), sizeof(name) - 1}
static const struct query_aggregate all_aggregates[] = {
    {.function = AGGREGATE_COUNT},        {AGGREGATE_SUM, COLUMN("i"), false},
    {AGGREGATE_AVG, COLUMN("x"), false},  {AGGREGATE_MIN, COLUMN("i"), false},
    {AGGREGATE_MAX, COLUMN("x"), false},  {AGGREGATE_FIRST, COLUMN("i"), true},
    {AGGREGATE_LAST, COLUMN("b"), false}, {AGGREGATE_COUNT, COLUMN("i"), false},
};
enum { ALL_COUNT = sizeof all_aggregates / sizeof all_aggregates[0] };

UNUSED_OK static struct table *relation(struct fixture *f, uint64_t id)
{
    struct table *t = catalog_table_of_id(f->db->versions.current->catalog, id);
    REQUIRE(t != NULL);
    return t;
}

UNUSED_OK static const struct rollup_state *state_of(struct fixture *f, uint64_t id)
{
    const struct rollup_state *s = rollups_find(f->db->versions.current->rollups, id);
    REQUIRE(s != NULL);
    return s;
}

/* Not finished, and not materialized yet. */
UNUSED_OK static struct table *draft_view(const char *name, uint64_t id)
{
    struct table *t = table_edit_new(TABLE_VIEW, "d", name);
    t->id = id;
    t->declared.query = declarations_keep_text(t, "SELECT");
    return t;
}

UNUSED_OK static void step_view(struct fixture *f, struct buf *steps, const char *name, uint64_t id,
                                uint64_t from_id, int64_t width)
{
    struct table *view = draft_view(name, id);
    const struct rollup_wish wish = {{width, 0}, all_aggregates, ALL_COUNT, 0, false};
    REQUIRE_OK(rollup_define(view, f->db->versions.current->catalog, relation(f, from_id), &wish,
                             &f->err));
    step_exchange(steps, NULL, view);
}

UNUSED_OK static void add_view(struct fixture *f, const char *name, uint64_t id, uint64_t from_id,
                               int64_t width)
{
    struct buf steps = {0};
    step_view(f, &steps, name, id, from_id, width);
    REQUIRE_OK(commit_steps(f, &steps));
}

UNUSED_OK static struct fixture open_source(void)
{
    struct fixture f = fixture_open(false);
    f.audits = true;
    EXPECT_OK(raise_cluster_version(&f, CLUSTER_VERSION_3));
    return f;
}

UNUSED_OK static struct fixture open_views(void)
{
    struct fixture f = open_source();
    add_view(&f, "fine", FINE, SOURCE_ID, FINE_WIDTH);
    add_view(&f, "coarse", COARSE, FINE, COARSE_WIDTH);
    return f;
}

/* d.fine as a state view. */
UNUSED_OK static struct fixture open_state_view(void)
{
    struct fixture f = open_source();
    struct buf steps = {0};
    struct table *view = draft_view("fine", FINE);
    const struct rollup_wish wish = {.scale = {FINE_WIDTH, 0}, .signature = 1};
    EXPECT_OK(raise_cluster_version(&f, CLUSTER_VERSION_4));
    REQUIRE_OK(rollup_define(view, f.db->versions.current->catalog, relation(&f, SOURCE_ID), &wish,
                             &f.err));
    step_exchange(&steps, NULL, view);
    REQUIRE_OK(commit_steps(&f, &steps));
    return f;
}

UNUSED_OK static void put_value(struct fixture *f, const char *host, int64_t time, int value)
{
    char tags[32];
    char row[64];
    (void)snprintf(tags, sizeof tags, "%s 1 -", host);
    (void)snprintf(row, sizeof row, "%" PRId64 " %d - - -\n", time, value);
    EXPECT_OK(put(f, tags, row));
}

/* Rows with the value 1 at the times first, first + step ... */
UNUSED_OK static void put_many_from(struct fixture *f, const char *host, size_t first, size_t count,
                                    size_t step)
{
    struct write_builder b;
    struct buf request = {0};
    write_builder_init(&b, 2);
    write_builder_set_table(&b, bytes_str("d"), bytes_str("m"), 0);
    write_builder_add_tag(&b, bytes_str("host"));
    struct built_column *time = write_builder_add_column(&b, bytes_str("time"), VALUE_TIMESTAMP);
    struct built_column *value = write_builder_add_column(&b, bytes_str("i"), VALUE_INT64);
    for (size_t i = 0; i < count; i++) {
        write_builder_put_tag(&b, bytes_str(host));
        write_builder_put_word(&b, time, first + (i * step));
        write_builder_put_word(&b, value, 1);
        write_builder_end_row(&b);
    }
    write_builder_encode(&b, &request);
    EXPECT_OK(apply_body(f, COMMAND_WRITE, buf_bytes(&request)));
    write_builder_deinit(&b);
    buf_deinit(&request);
}

UNUSED_OK static void put_many(struct fixture *f, const char *host, size_t count, size_t step)
{
    put_many_from(f, host, 0, count, step);
}

UNUSED_OK static enum err_code retain_view(struct fixture *f, const char *name, uint64_t ms)
{
    struct buf body = {0};
    make_retention_request(&body, ms);
    wire_put_str(&body, 2, name);
    enum err_code code = apply_body(f, COMMAND_ALTER_TABLE, buf_bytes(&body));
    buf_deinit(&body);
    return code;
}

/* --- the leader's work --- */

/* The watermarks move up to 'time'. The log states a time that is ROLLUP_GRACE_MS later. */
UNUSED_OK static void advance(struct fixture *f, uint64_t time)
{
    struct buf body = {0};
    wire_put_uint(&body, 1, time + ROLLUP_GRACE_MS);
    EXPECT_OK(apply_body(f, COMMAND_ROLLUP_ADVANCE, buf_bytes(&body)));
    buf_deinit(&body);
}

/* Empty: the pass has ended. */
UNUSED_OK static struct buf make_slice(struct fixture *f, struct rollup_pass *pass)
{
    struct buf body = {0};
    struct tsdb_view *v = tsdb_view_pin(f->db);
    EXPECT_OK(rollup_refresh_make(v, NULL, pass, &body, &f->err));
    tsdb_view_unpin(v);
    return body;
}

/* Frees the body. */
UNUSED_OK static enum err_code apply_slice(struct fixture *f, struct buf *body)
{
    enum err_code code = apply_body(f, COMMAND_ROLLUP_REFRESH, buf_bytes(body));
    buf_deinit(body);
    return code;
}

/* One pass. Returns the number of its slices. */
UNUSED_OK static size_t refresh(struct fixture *f)
{
    struct rollup_pass pass = {0};
    size_t count = 0;
    for (struct buf body = make_slice(f, &pass); body.size > 0; body = make_slice(f, &pass)) {
        EXPECT_OK(apply_slice(f, &body));
        REQUIRE(count++ < 1000);
    }
    return count;
}

UNUSED_OK static void put_change(struct buf *body, const char *view, struct rollup_change change)
{
    change.database = bytes_str("d");
    change.view = bytes_str(view);
    rollup_change_put(body, &change);
}

UNUSED_OK static enum err_code ask_view(struct fixture *f, const char *view,
                                        enum rollup_action action, int64_t first, int64_t last)
{
    struct buf body = {0};
    put_change(&body, view, (struct rollup_change){.action = action, .first = first, .last = last});
    enum err_code code = apply_body(f, COMMAND_ROLLUP, buf_bytes(&body));
    buf_deinit(&body);
    return code;
}

/* The rows a 5, a 15, b 25, a 105 and a 205 with the values 1, 2, 4, 8 and 16, stored in buckets
 * up to 300. The first three have expired, and the retention of d.m is 1200. */
UNUSED_OK static struct fixture open_frozen(void)
{
    struct fixture f = open_views();
    put_value(&f, "a", 5, 1);
    put_value(&f, "a", 15, 2);
    put_value(&f, "b", 25, 4);
    put_value(&f, "a", 105, 8);
    put_value(&f, "a", 205, 16);
    advance(&f, 300);
    (void)refresh(&f);
    EXPECT_OK(retain(&f, 1200));
    expire(&f, 1300);
    REQUIRE(state_of(&f, FINE)->frozen == 100);
    return f;
}

#define FROZEN_FINE "a 0 1 1\na 10 1 2\na 100 1 8\na 200 1 16\nb 20 1 4\n"
#define FROZEN_COARSE "a 0 2 3\na 100 1 8\na 200 1 16\nb 0 1 4\n"

/* --- reading --- */

/* The count and the sum of i, by host. */
UNUSED_OK static struct tsdb_query bucket_query(int64_t width, uint64_t rollup_id)
{
    static const struct bytes host = COLUMN("host");
    return (struct tsdb_query){.database = bytes_str("d"),
                               .table = bytes_str("m"),
                               .aggregates = all_aggregates,
                               .aggregate_count = 2,
                               .group_by = &host,
                               .group_by_count = 1,
                               .has_bucket = width > 0,
                               .bucket = {width, 0},
                               .partial = true,
                               .rollup_id = rollup_id};
}

UNUSED_OK static void print_bucket(const struct scan_batch *b, size_t row, size_t count,
                                   struct buf *out)
{
    const struct aggregate_state *s = &b->states[row * count];
    struct bytes host =
        scan_batch_tag(b, b->series_of_row != NULL ? b->series_of_row[row] : 0, 0).text;
    buf_printf(out, "%.*s %" PRId64 " %" PRIu64 " %" PRId64, (int)host.size,
               (const char *)host.data, b->column_count > 0 ? (int64_t)b->columns[0].words[row] : 0,
               s[0].count, (int64_t)s[1].wide_sum.low);
    if (count == ALL_COUNT) {
        buf_printf(out, " %" PRIu64 " %g %" PRIu64 " %" PRIx64, s[2].count, s[2].real_sum.value,
                   s[3].extreme, s[4].extreme);
        for (size_t i = 5; i <= 6; i++) {
            buf_printf(out, " %d/%" PRIu64 "@%" PRId64 "/%d", s[i].count > 0, s[i].end.word,
                       s[i].end.time, s[i].end.is_null);
        }
        buf_printf(out, " %" PRIu64, s[7].count);
    }
    buf_printf(out, "\n");
}

/* The text is valid until the next scan. 'use' may be NULL. */
UNUSED_OK static const char *buckets_in(struct fixture *f, struct tsdb_view *v,
                                        const struct tsdb_query *query, struct rollup_use *use)
{
    struct tsdb_scan *s = NULL;
    if (tsdb_scan_open_query(v, query, &s, &f->err) != ERR_OK) {
        return f->err.text;
    }
    buf_reset(&f->text);
    for (const struct scan_batch *b = NULL; b == NULL || !b->done;) {
        REQUIRE_OK(tsdb_scan_next_batch(s, LIMIT_MIB, &b, &f->err));
        for (size_t row = 0; row < b->row_count; row++) {
            print_bucket(b, row, query->aggregate_count, &f->text);
        }
    }
    if (use != NULL) {
        *use = tsdb_scan_rollup_use(s);
    }
    tsdb_scan_close(s);
    buf_put_u8(&f->text, 0);
    return (const char *)f->text.data;
}

UNUSED_OK static const char *buckets_of(struct fixture *f, struct tsdb_query query,
                                        struct rollup_use *use)
{
    struct tsdb_view *v = tsdb_view_pin(f->db);
    const char *text = buckets_in(f, v, &query, use);
    tsdb_view_unpin(v);
    return text;
}

/* What a materialized view shows. */
UNUSED_OK static const char *content(struct fixture *f, uint64_t id)
{
    return buckets_of(f, bucket_query(state_of(f, id)->scale.width, id), NULL);
}

#endif
