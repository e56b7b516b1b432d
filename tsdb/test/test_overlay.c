/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/tidemark/v1/data.fields.h"
#include "tsdb/test/fixture_steps.h"
#include "tsdb/transaction/overlay.h"
#include "tsdb/view.h"

enum { SCAN_KINDS = 4 };

/* All rows; those with a value of the tag that changes; the newest; in order of time. */
static const char *scan_kind(struct fixture *f, struct tsdb_view *v, int kind)
{
    struct buf request = {0};
    struct scan_totals totals;
    scan_of(&request, "m");
    if (kind == 1) {
        size_t filter = wire_begin(&request, PB_SCAN_REQUEST_TAGS);
        wire_put_str(&request, PB_TAG_FILTER_TAG, "up");
        wire_put_item(&request, PB_TAG_FILTER_ANY_OF, bytes_str("true"));
        wire_end(&request, filter);
    }
    wire_put_uint(&request, PB_SCAN_REQUEST_NEWEST, kind == 2 ? 1 : 0);
    wire_put_uint(&request, PB_SCAN_REQUEST_ORDER, kind == 3 ? 2 : 0);
    EXPECT_OK(scan_view(f, v, buf_bytes(&request), 1 << 20, &totals));
    buf_deinit(&request);
    return (const char *)f->text.data;
}

TEST(overlay, random_steps_read_as_if_they_were_applied_while_the_state_moves_on)
{
    for (uint64_t seed = 1; seed <= 60; seed++) {
        test_context("seed %" PRIu64, seed);
        struct random r = random_seeded(seed);
        struct fixture f;
        struct fixture model;
        open_random_pair(&r, seed, &f, &model);
        struct tsdb_view *snapshot = tsdb_view_pin(f.db);
        struct overlay *o = overlay_open(snapshot, snapshot->version->catalog);
        for (int i = 0; i < 12; i++) {
            struct buf steps = {0};
            const char tags[] = {(char)('a' + i % 6), ' ', '1', ' ', '-', '\0'};
            EXPECT_OK(put(&f, tags, "3 999 - - -\n"));
            EXPECT_OK(set_tag(&f, "rack", "1", "up", i % 2 == 0 ? "true" : "false"));
            add_random_step(&r, &steps, &model);
            EXPECT_OK(overlay_add(o, buf_bytes(&steps), &f.err));
            struct tsdb_view *expected = tsdb_view_pin(model.db);
            for (int kind = 0; kind < SCAN_KINDS; kind++) {
                EXPECT_STR(scan_kind(&f, overlay_view(o), kind), scan_kind(&model, expected, kind));
            }
            tsdb_view_unpin(expected);
            buf_deinit(&steps);
        }
        overlay_close(o);
        tsdb_view_unpin(snapshot);
        fixture_close(&f);
        fixture_close(&model);
    }
}

TEST(overlay, the_state_sees_nothing_of_it)
{
    struct fixture f = fixture_open_two();
    EXPECT_OK(put(&f, "a 1 -", "1 10 - - -\n"));
    struct hash128 before = state_hash(&f);
    struct tsdb_view *snapshot = tsdb_view_pin(f.db);
    struct overlay *o = overlay_open(snapshot, snapshot->version->catalog);
    struct buf steps = {0};
    step_write(&steps, "m", "a 1 -", "2 20 - - -\n");
    step_write(&steps, "m", "b 1 -", "2 20 - - -\n");
    step_tag(&steps, "a", "up", "true");
    step_delete(&steps, NULL, 1, 1);
    EXPECT_OK(overlay_add(o, buf_bytes(&steps), &f.err));
    EXPECT(overlay_size(o) > 0);
    EXPECT(hash128_equal(before, state_hash(&f)));
    buf_deinit(&steps);
    overlay_close(o);
    tsdb_view_unpin(snapshot);
    EXPECT_OK(put(&f, "a 1 -", "3 30 - - -\n"));
    EXPECT_STR(scan_all(&f), "a,1,- 1 10 - - -\na,1,- 3 30 - - -\n");
    fixture_close(&f);
}

TEST(overlay, a_table_that_is_newer_than_the_snapshot_has_only_the_own_rows)
{
    struct fixture f = fixture_open(true);
    struct tsdb_view *snapshot = tsdb_view_pin(f.db);
    EXPECT_OK(create_database(&f, "d"));
    EXPECT_OK(create_table(&f, "m"));
    EXPECT_OK(put(&f, "a 1 true", "1 10 - - -\n"));
    struct catalog *catalog = tsdb_catalog(f.db);
    struct overlay *o = overlay_open(snapshot, catalog);
    struct buf steps = {0};
    step_write(&steps, "m", "a 1 -", "2 20 - - -\n");
    step_write(&steps, "missing", "a 1 -", "2 20 - - -\n");
    EXPECT_ERR(overlay_add(o, buf_bytes(&steps), &f.err), ERR_NOT_FOUND);
    EXPECT_STR(scan_kind(&f, overlay_view(o), 0), "a,1,- 2 20 - - -\n");
    buf_deinit(&steps);
    overlay_close(o);
    catalog_unref(catalog);
    tsdb_view_unpin(snapshot);
    fixture_close(&f);
}
