/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/store/part_summary.h"

#include "tsdb/store/part_source.h"
#include "tsdb/test/cold_world.h"

enum { MORE_SERIES = 1000 };

TEST(part_summary, it_lists_exactly_the_series_with_rows)
{
    struct cold_world *w = world_open(0, 0);
    world_write(w, 0);
    for (int i = 0; i < MORE_SERIES; i++) {
        char tags[16];
        (void)snprintf(tags, sizeof tags, "more%d", i);
        EXPECT_OK(put(&w->f, tags, "5 5 - - -"));
    }
    EXPECT_OK(checkpoint(&w->f, NULL));
    world_cool(w, INT64_MAX);
    struct part *p = world_part(w);
    const struct series_set *set = catalog_table(w->f.db->versions.current->catalog, 0)->series;
    REQUIRE_UINT(series_set_count(set), WORLD_SERIES + MORE_SERIES);
    bool lists = false;
    for (size_t i = 0; i < series_set_count(set); i++) {
        const struct series *s = series_set_at(set, i);
        EXPECT_OK(part_lists_series(p, s->id, &lists, NULL));
        EXPECT(lists == (s->vgroup == part_info(p)->vgroup));
    }
    EXPECT_OK(part_lists_series(p, UINT64_MAX, &lists, NULL));
    EXPECT(!lists);
    EXPECT_UINT(world_requests(w), 1);
    world_close(w);
}

TEST(part_summary, without_a_store_every_series_may_be_listed)
{
    const struct cold_location location = {.object_size = 1, .summary_size = 1};
    struct part *p = part_cold(NULL, &(struct part_info){.size = 1000}, &location);
    struct err e;
    bool lists = false;
    EXPECT_ERR(part_lists_series(p, 1, &lists, &e), ERR_UNAVAILABLE);
    EXPECT_CONTAINS(e.text, "--object-store");
    EXPECT(lists);
    part_close(p);
}

TEST(part_summary, a_cut_or_newer_or_foreign_summary_is_refused)
{
    struct cold_world *w = world_open(1, 0);
    struct part *p = world_part(w);
    uint64_t size = part_info(p)->size;
    struct buf b = {0};
    struct part_summary *s = NULL;
    EXPECT_OK(part_summary_encode(p, &b, NULL));
    REQUIRE_OK(part_summary_decode(buf_bytes(&b), size, &s, NULL));
    EXPECT_UINT(s->indexes.shared.offset, part_indexes(p)->shared.offset);
    EXPECT(s->indexes.own.count > 0 && s->indexes.shared.count > 0);
    cached_unref(&s->cached);
    for (size_t cut = 0; cut < b.size; cut++) {
        EXPECT_ERR(part_summary_decode(bytes_of(b.data, cut), size, &s, NULL), ERR_CORRUPT);
    }
    EXPECT_ERR(part_summary_decode(buf_bytes(&b), size + 1, &s, NULL), ERR_CORRUPT);
    b.data[4]++;
    EXPECT_ERR(part_summary_decode(buf_bytes(&b), size, &s, NULL), ERR_UNSUPPORTED);
    buf_deinit(&b);
    world_close(w);
}
