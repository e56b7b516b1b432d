/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/rollup/rollup_stored.h"

#include "tsdb/catalog/active_series.h"
#include "tsdb/test/rollup_fixture.h"

enum { BUCKET_COUNT = 3, LARGE_SIZE = (2 * LIMIT_STRING_SIZE_MAX) + 1 };

struct fixed_engine {
    struct rollup_engine base;
    struct rollup_bucket buckets[BUCKET_COUNT];
};

static enum err_code give_buckets(struct rollup_engine *engine, const struct rollup_task *task,
                                  const struct rollup_bucket **buckets, size_t *count,
                                  struct err *e)
{
    (void)e;
    *buckets = ((struct fixed_engine *)engine)->buckets;
    *count = 0;
    for (const struct rollup_bucket *b = *buckets, *end = b + BUCKET_COUNT; b < end; b++) {
        *buckets += b->start < task->times.first ? 1 : 0;
        *count += b->start >= task->times.first && b->start <= task->times.last ? 1 : 0;
    }
    return ERR_OK;
}

static void store(struct fixture *f, struct fixed_engine *engine)
{
    struct buf body = {0};
    struct tsdb_view *v = tsdb_view_pin(f->db);
    EXPECT_OK(rollup_refresh_make(v, &engine->base, &(struct rollup_pass){0}, &body, &f->err));
    tsdb_view_unpin(v);
    EXPECT_OK(apply_slice(f, &body));
}

static void expect_stored(struct fixture *f, const struct fixed_engine *engine)
{
    struct tsdb_view *v = tsdb_view_pin(f->db);
    struct rollup_stored *r = rollup_stored_open(v, relation(f, FINE));
    struct rollup_bucket found;
    rollup_stored_begin(r, active_series_at(relation(f, SOURCE_ID)->series, 0)->id, 0, 100);
    for (size_t i = 0; i < BUCKET_COUNT; i++) {
        REQUIRE_OK(rollup_stored_next(r, &found, &f->err));
        REQUIRE(found.row_count == 1 && found.start == engine->buckets[i].start);
        EXPECT(bytes_equal(found.states, engine->buckets[i].states));
    }
    EXPECT_OK(rollup_stored_next(r, &found, &f->err));
    EXPECT(found.row_count == 0);
    rollup_stored_close(r);
    tsdb_view_unpin(v);
}

TEST(rollup_stored, buckets_of_several_pieces_come_back_whole_also_after_they_shrink)
{
    static uint8_t large[LARGE_SIZE];
    for (size_t i = 0; i < LARGE_SIZE; i++) {
        large[i] = (uint8_t)(i % 251);
    }
    struct fixed_engine engine = {{.run = give_buckets},
                                  {{0, 1, {large + 1, LIMIT_STRING_SIZE_MAX}},
                                   {10, 1, {large, 7}},
                                   {20, 1, {large, LARGE_SIZE}}}};
    struct fixture f = open_state_view();
    put_many(&f, "a", BUCKET_COUNT, FINE_WIDTH);
    advance(&f, 100);
    store(&f, &engine);
    expect_stored(&f, &engine);
    engine.buckets[2].states = bytes_of(large + 2, 9);
    put_many(&f, "a", 2, 21);
    store(&f, &engine);
    expect_stored(&f, &engine);
    fixture_close(&f);
}
