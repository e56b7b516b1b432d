/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/rollup/rollup_hooks.h"
#include "tsdb/rollup/rollup_stored.h"
#include "tsdb/rollup/rollup_twins.h"
#include "tsdb/test/fixture_ended.h"
#include "tsdb/test/fixture_vacuum.h"
#include "tsdb/test/rollup_fixture.h"
#include "tsdb/tsdb_rescue.h"

static struct fixture open_retired(unsigned weaken)
{
    struct fixture f = open_frozen();
    f.db->weaken = weaken;
    f.audits = weaken == 0;
    allow_retiring(&f);
    retire_all(&f);
    EXPECT_UINT(tsdb_series_memory(f.db), 0);
    return f;
}

static void sweep(struct fixture *f)
{
    struct buf body = {0};
    make_removal(f, &body);
    retire_with(f, body);
}

static uint64_t count_buckets(struct fixture *f, uint64_t id)
{
    struct tsdb_view *v = tsdb_view_pin(f->db);
    struct rollup_tally tally;
    EXPECT_OK(rollup_stored_tally(v, relation(f, id), INT64_MAX, UINT64_MAX, &tally, &f->err));
    tsdb_view_unpin(v);
    return tally.count;
}

static bool keeps_buckets(unsigned weaken)
{
    struct fixture f = open_retired(weaken);
    sweep(&f);
    (void)run_vacuum(&f, true);
    expect_same_after_restart(&f);
    bool is_right = strcmp(content(&f, FINE), FROZEN_FINE) == 0 &&
                    strcmp(content(&f, COARSE), FROZEN_COARSE) == 0;
    fixture_close(&f);
    return is_right;
}

TEST(rollup_twins, y9_frozen_and_stacked_buckets_survive_a_sweep_a_merge_and_a_restart)
{
    expect_rule(keeps_buckets, ENDED_WEAKEN_TWINS);
}

static bool wakes(unsigned weaken)
{
    struct fixture f = open_retired(weaken);
    put_value(&f, "b", 215, 32);
    (void)refresh(&f);
    bool is_right = series_set_total(relation(&f, FINE)->series) == 2 &&
                    count_buckets(&f, FINE) == 6 &&
                    strcmp(content(&f, COARSE), FROZEN_COARSE "b 200 1 32\n") == 0;
    fixture_close(&f);
    return is_right;
}

TEST(rollup_twins, y9_a_new_bucket_wakes_the_old_twin)
{
    expect_rule(wakes, ENDED_WEAKEN_TWINS);
}

TEST(rollup_twins, deleting_frozen_buckets_wakes_no_twin_even_without_room_for_a_tombstone)
{
    for (unsigned deletes = 0; deletes <= LIMIT_TOMBSTONES; deletes += LIMIT_TOMBSTONES) {
        struct fixture f = open_retired(0);
        f.audits = deletes == 0; /* each audit would read all tombstones */
        for (unsigned i = 0; i < deletes; i++) {
            EXPECT_OK(delete_rows(&f, NULL, NULL, 1000, 1001));
        }
        EXPECT_OK(ask_view(&f, "fine", ROLLUP_DELETE, 10, 99));
        EXPECT_STR(content(&f, FINE), "a 0 1 1\na 100 1 8\na 200 1 16\n");
        EXPECT_UINT(tsdb_series_memory(f.db), 0);
        (void)refresh(&f);
        sweep(&f);
        sweep(&f);
        EXPECT_UINT(count_all(&f), 1);
        fixture_close(&f);
    }
}

TEST(rollup_twins, a_corrupt_file_of_twins_stops_no_read_and_no_refresh)
{
    struct fixture f = open_retired(0);
    (void)flip_ended(&f, 2);
    put_value(&f, "b", 215, 32);
    (void)refresh(&f);
    EXPECT_STR(content(&f, COARSE), FROZEN_COARSE "b 200 1 32\n");
    fixture_close(&f);
}

TEST(rollup_twins, a_restore_keeps_them_and_a_salvage_computes_the_buckets_of_a_lost_file_again)
{
    for (unsigned lost = 0; lost < 2; lost++) {
        struct fixture f = open_retired(0);
        struct tsdb_rescued out;
        (void)flip_ended(&f, 2 * lost);
        tsdb_close(f.db);
        REQUIRE_OK(tsdb_rescue(
            &(struct tsdb_rescue_options){
                .io = f.io, .from = "tsdb", .to = "new", .index_max = f.index, .strict = lost == 0},
            &out, &f.err));
        EXPECT_UINT(out.series_dropped, lost == 0 ? 0 : 2);
        REQUIRE_OK(
            tsdb_open(&(struct tsdb_options){.io = f.io, .dir = "new", .checkpoint_index = f.index},
                      &f.db, &f.err));
        if (lost == 1) {
            rollup_note_loss(f.db, f.index);
            (void)refresh(&f);
        }
        EXPECT_STR(content(&f, COARSE), FROZEN_COARSE);
        fixture_close(&f);
    }
}

/* The same draws give the same change. */
static void change(struct fixture *f, struct random r, int now)
{
    const char host[] = {(char)('a' + random_below(&r, 26)), '\0'};
    int time = now - (int)random_below(&r, 300);
    uint64_t choice = random_below(&r, 12);
    if (choice == 0) {
        EXPECT_OK(delete_rows(f, "host", host, time, time + 200));
    } else if (choice == 1) {
        EXPECT_OK(ask_view(f, "fine", ROLLUP_DELETE, time - 400, time - 300));
    } else if (choice == 2) {
        expire(f, (uint64_t)now + ROLLUP_GRACE_MS);
    } else if (choice < 6) {
        advance(f, (uint64_t)now);
        (void)refresh(f);
    } else {
        put_value(f, host, time, now);
    }
}

TEST(rollup_twins, random_histories_have_the_hash_of_a_state_that_never_retires)
{
    for (uint64_t seed = 1; seed <= 4; seed++) {
        struct random r = random_seeded(seed);
        struct fixture f = open_retired(0);
        struct fixture plain = open_frozen();
        allow_retiring(&plain);
        EXPECT_OK(checkpoint(&plain, NULL));
        EXPECT_OK(checkpoint(&plain, NULL));
        for (int now = 300; now < 1500; now += 20) {
            test_context("seed %" PRIu64 ", time %d", seed, now);
            struct buf body = random_chance(&r, 1, 3) ? make_retirement(&f) : (struct buf){0};
            struct buf removal = {0};
            make_removal(&f, &body);
            make_removal(&plain, &removal);
            for (unsigned i = 0; i < 5; i++) {
                struct random draws = random_seeded(random_u64(&r));
                change(&f, draws, now);
                change(&plain, draws, now);
            }
            EXPECT_UINT(count_buckets(&f, FINE), count_buckets(&plain, FINE));
            EXPECT_STR(content(&f, COARSE), content(&plain, COARSE));
            retire_with(&f, body);
            retire_with(&plain, removal);
            expect_same_after_restart(&f);
            EXPECT_SAME_HASH(state_hash(&f), state_hash(&plain));
        }
        fixture_close(&f);
        fixture_close(&plain);
    }
}
