/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/rollup/rollup_copy.h"

#include "tsdb/rollup/rollup_words.h"
#include "tsdb/test/fixture_ended.h"
#include "tsdb/test/rollup_fixture.h"

/* "START:ROWS " for each bucket, and "| " after each record. */
static void print_copy(struct fixture *f, uint64_t id, size_t tag_count, struct buf *out)
{
    struct tsdb_view *v = tsdb_view_pin(f->db);
    const struct table *view = relation(f, id);
    const struct table *source = relation(f, SOURCE_ID);
    const struct rollup_tag_source host = {source->tags[0].name, &source->tags[0], NULL};
    struct rollup_copy *copy = rollup_copy_open(v, view, &host, tag_count, NULL);
    struct rollup_record record = {0};
    for (bool done = false; !done;) {
        struct bytes encoded = {0};
        REQUIRE_OK(rollup_copy_next(copy, &encoded, &done, &f->err));
        if (encoded.size == 0) {
            continue;
        }
        REQUIRE_OK(rollup_record_read(&record, view, source, encoded, &f->err));
        EXPECT_INT(record.frozen, state_of(f, id)->frozen);
        struct rollup_run run;
        rollup_run_begin(&run, &view->declared.rollup, record.run);
        while (rollup_run_next(&run)) {
            buf_printf(out, "%d:%d ", (int)run.start, (int)run.words[0]);
        }
        buf_printf(out, "| ");
    }
    buf_put_u8(out, 0);
    rollup_record_deinit(&record);
    rollup_copy_close(copy);
    tsdb_view_unpin(v);
}

static void expect_copy(struct fixture *f, size_t tag_count, const char *want)
{
    struct buf text = {0};
    print_copy(f, FINE, tag_count, &text);
    EXPECT_STR((const char *)text.data, want);
    buf_deinit(&text);
}

TEST(rollup_copy, gives_the_boundary_and_then_only_the_frozen_buckets_of_each_series)
{
    struct fixture f = open_frozen();
    expect_copy(&f, 1, "100:0 | 0:1 10:1 | 20:1 | ");
    fixture_close(&f);
}

TEST(rollup_copy, merges_the_series_that_get_the_same_tags)
{
    struct fixture f = open_views();
    put_value(&f, "a", 25, 1);
    put_value(&f, "b", 5, 1);
    put_value(&f, "b", 26, 1);
    advance(&f, 300);
    (void)refresh(&f);
    expect_copy(&f, 0, "");
    rollups_freeze_stored(&f.db->versions.current->rollups, FINE, 99);
    expect_copy(&f, 0, "100:0 | 0:1 20:2 | ");
    fixture_close(&f);
}

TEST(rollup_copy, takes_ended_series_beyond_the_budget_in_batches)
{
    struct fixture f = open_hosts(100, 0);
    struct buf each = {0};
    add_view(&f, "fine", FINE, SOURCE_ID, FINE_WIDTH);
    advance(&f, 300);
    (void)refresh(&f);
    rollups_freeze_stored(&f.db->versions.current->rollups, FINE, 99);
    retire_all(&f);
    tsdb_series_set_budget(f.db, 1);
    expect_copy(&f, 0, "100:0 | 10:100 | ");
    for (unsigned i = 0; i <= 100; i++) {
        buf_printf(&each, "%s | ", i == 0 ? "100:0" : "10:1");
    }
    buf_put_u8(&each, 0);
    expect_copy(&f, 1, (const char *)each.data);
    buf_deinit(&each);
    fixture_close(&f);
}
