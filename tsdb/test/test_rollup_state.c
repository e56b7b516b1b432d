/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/rollup/rollup_state.h"

#include "proto/tidemark/log/v1/log.fields.h"
#include "tsdb/catalog/active_series.h"
#include "tsdb/series/series_removal.h"
#include "tsdb/test/rollup_fixture.h"

TEST(rollup_state, marks_and_boundaries_survive_a_checkpoint)
{
    struct fixture f = open_frozen();
    put_value(&f, "b", 155, 32);
    EXPECT_OK(checkpoint(&f, NULL));
    struct hash128 hash = state_hash(&f);
    restart(&f);
    EXPECT_SAME_HASH(state_hash(&f), hash);
    const struct rollup_state *s = state_of(&f, FINE);
    EXPECT(s->frozen == 100 && s->watermark == 300);
    EXPECT_UINT(s->marks.count, 1);
    EXPECT_STR(content(&f, COARSE), FROZEN_COARSE "b 100 1 32\n");
    fixture_close(&f);
}

TEST(rollup_state, a_pinned_view_keeps_its_marks)
{
    struct fixture f = open_frozen();
    put_value(&f, "b", 155, 32);
    struct tsdb_view *v = tsdb_view_pin(f.db);
    put_value(&f, "b", 156, 64);
    (void)refresh(&f);
    struct tsdb_query query = bucket_query(COARSE_WIDTH, COARSE);
    EXPECT_STR(buckets_in(&f, v, &query, NULL), FROZEN_COARSE "b 100 1 32\n");
    tsdb_view_unpin(v);
    fixture_close(&f);
}

/* A list may name a series whose twin came after the search. */
static void list_newest_as_empty(struct fixture *f, uint64_t table_id)
{
    const struct series_set *set = relation(f, table_id)->series;
    struct buf list = {0};
    struct buf body = {0};
    const uint64_t id = active_series_at(set, active_series_count(set) - 1)->id;
    buf_put_varint(&list, f->index);
    series_removal_put_table(&list, table_id, &id, 1, 1000);
    wire_put_bytes(&body, PB_CHECKPOINT_EMPTY_SERIES, buf_bytes(&list));
    EXPECT_OK(apply_body(f, COMMAND_CHECKPOINT, buf_bytes(&body)));
    EXPECT_OK(finish_frozen(f, NULL));
    buf_deinit(&list);
    buf_deinit(&body);
}

TEST(rollup_state, a_series_without_rows_stays_as_long_as_its_twins)
{
    struct fixture f = open_frozen();
    list_newest_as_empty(&f, SOURCE_ID);
    restart(&f);
    EXPECT_STR(content(&f, FINE), FROZEN_FINE);
    EXPECT_OK(ask_view(&f, "fine", ROLLUP_DELETE, 20, 20));
    (void)refresh(&f);
    list_newest_as_empty(&f, FINE);
    list_newest_as_empty(&f, COARSE);
    list_newest_as_empty(&f, SOURCE_ID);
    restart(&f);
    EXPECT_UINT(active_series_count(relation(&f, SOURCE_ID)->series), 1);
    EXPECT_STR(content(&f, COARSE), "a 0 2 3\na 100 1 8\na 200 1 16\n");
    fixture_close(&f);
}
