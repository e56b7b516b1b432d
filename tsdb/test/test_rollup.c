/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/rollup/rollup.h"

#include "tsdb/test/rollup_fixture.h"

static enum err_code define(struct fixture *f, uint64_t from_id, int64_t width, int64_t origin,
                            struct query_aggregate aggregate)
{
    struct table *view = draft_view("new", 99);
    enum err_code code =
        rollup_define(view, f->db->versions.current->catalog, relation(f, from_id),
                      &(struct rollup_wish){{width, origin}, &aggregate, 1, 0, false}, &f->err);
    table_unref(view);
    return code;
}

TEST(rollup, what_cannot_be_kept_exact_is_refused_with_the_reason)
{
    struct fixture f = open_views();
    const struct query_aggregate sum = {AGGREGATE_SUM, COLUMN("i"), false};
    EXPECT_OK(define(&f, FINE, 30, 20, sum));
    EXPECT_UINT(define(&f, FINE, 25, 0, sum), ERR_INVALID);
    EXPECT_CONTAINS(f.err.text, "whole buckets of \"fine\"");
    EXPECT_UINT(define(&f, FINE, 30, 5, sum), ERR_INVALID);
    EXPECT_UINT(
        define(&f, FINE, 30, 0, (struct query_aggregate){AGGREGATE_MAX, COLUMN("i"), false}),
        ERR_INVALID);
    EXPECT_CONTAINS(f.err.text, "does not store what max(i) needs");
    EXPECT_UINT(define(&f, SOURCE_ID, 30, 0,
                       (struct query_aggregate){AGGREGATE_STDDEV, COLUMN("i"), false}),
                ERR_INVALID);
    EXPECT_CONTAINS(f.err.text, "cannot be combined exactly");
    struct buf steps = {0};
    step_exchange(&steps, NULL, draft_ordinary("o", 50));
    EXPECT_OK(commit_steps(&f, &steps));
    EXPECT_UINT(define(&f, 50, 30, 0, sum), ERR_INVALID);
    fixture_close(&f);
}

TEST(rollup, a_stack_has_a_limited_height)
{
    struct fixture f = open_views();
    uint64_t id = COARSE;
    for (int level = 3; level <= ROLLUP_LEVELS_MAX; level++, id++) {
        add_view(&f, (const char[]){'v', (char)('0' + level), '\0'}, id + 1, id, COARSE_WIDTH);
    }
    EXPECT_UINT(define(&f, id, COARSE_WIDTH, 0, all_aggregates[0]), ERR_RANGE);
    put_value(&f, "a", 5, 1);
    advance(&f, 300);
    (void)refresh(&f);
    EXPECT_STR(content(&f, id), "a 0 1 1\n");
    fixture_close(&f);
}
