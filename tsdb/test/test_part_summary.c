/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/store/part_summary.h"

#include "tsdb/catalog/active_series.h"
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
    REQUIRE_UINT(active_series_count(set), WORLD_SERIES + MORE_SERIES);
    struct part_summary *summary = NULL;
    REQUIRE_OK(part_summary_open(p, &summary, NULL));
    uint64_t next = UINT64_MAX;
    for (size_t i = active_series_count(set); i-- > 0;) {
        const struct series *s = active_series_at(set, i);
        next = s->vgroup == part_info(p)->vgroup ? s->id : next;
        EXPECT_UINT(part_summary_seek(summary, s->id), next);
        EXPECT(part_summary_lists(summary, s->id) == (next == s->id));
    }
    EXPECT(!part_summary_lists(summary, UINT64_MAX));
    cached_unref(&summary->cached);
    EXPECT_UINT(world_requests(w), 1);
    world_close(w);
}

TEST(part_summary, without_a_store_the_error_names_the_option)
{
    const struct cold_location location = {.object_size = 1, .summary_size = 1};
    struct part *p = part_cold(NULL, &(struct part_info){.size = 1000}, &location);
    struct err e;
    struct part_summary *summary = NULL;
    EXPECT_ERR(part_summary_open(p, &summary, &e), ERR_UNAVAILABLE);
    EXPECT_CONTAINS(e.text, "--object-store");
    EXPECT(summary == NULL);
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
