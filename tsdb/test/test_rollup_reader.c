/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/rollup/rollup_reader.h"

#include "base/random.h"
#include "tsdb/test/rollup_fixture.h"

enum { SEEDS = 24, STEPS = 120, HOSTS = 4, RETENTION = ROLLUP_GRACE_MS + 400 };

struct history {
    struct fixture f;
    struct random random;
    int64_t now;
    struct rollup_pass pass;
    struct buf slice; /* that is on its way */
    uint64_t stored_count;
};

static int64_t any_time(struct history *h)
{
    return h->now + 50 - (int64_t)random_below(&h->random, 600);
}

static void change_rows_at_random(struct history *h)
{
    struct random *r = &h->random;
    const char host[] = {(char)('a' + random_below(r, HOSTS)), '\0'};
    char tags[16];
    struct buf rows = {0};
    struct buf steps = {0};
    (void)snprintf(tags, sizeof tags, "%s 1 -", host);
    uint64_t kind = random_below(r, 10);
    int64_t time = any_time(h);
    for (uint64_t n = kind < 6 ? random_between(r, 1, 20) : 1; n > 0; n--) {
        buf_printf(&rows,
                   random_chance(r, 1, 5) ? "%" PRId64 " - - - s%d%d\n"
                                          : "%" PRId64 " %d %d.5 true -\n",
                   any_time(h), (int)random_below(r, 99) - 9, (int)random_below(r, 9));
    }
    buf_put_u8(&rows, 0);
    if (kind < 4) {
        EXPECT_OK(put(&h->f, tags, (const char *)rows.data));
    } else if (kind < 6) {
        step_write(&steps, "m", tags, (const char *)rows.data);
    } else if (kind == 6) {
        EXPECT_OK(
            delete_rows(&h->f, random_chance(r, 1, 2) ? "host" : NULL, host, time, time + 40));
    } else if (kind == 7) {
        step_delete(&steps, random_chance(r, 1, 2) ? host : NULL, time, time + 40);
    } else {
        step_rows(&steps, tags, (const char *)rows.data,
                  kind == 8 ? (const char *)rows.data : NULL);
    }
    EXPECT_OK(steps.size > 0 ? commit_steps(&h->f, &steps) : ERR_OK);
    buf_deinit(&rows);
}

static void step(struct history *h)
{
    struct fixture *f = &h->f;
    uint64_t choice = random_below(&h->random, 20);
    h->now += (int64_t)random_below(&h->random, 16);
    if (choice < 8) {
        change_rows_at_random(h);
    } else if (choice < 10) {
        advance(f, (uint64_t)h->now);
    } else if (choice < 14 && h->slice.size == 0) {
        h->slice = make_slice(f, &h->pass);
    } else if (choice < 14) {
        enum err_code code = apply_slice(f, &h->slice);
        EXPECT(code == ERR_OK || code == ERR_STATE);
    } else if (choice < 16) {
        (void)refresh(f);
    } else if (choice < 18) {
        expire(f, (uint64_t)h->now + ROLLUP_GRACE_MS);
    } else if (choice == 18) {
        EXPECT_OK(checkpoint(f, NULL));
        restart(f);
    } else {
        (void)retain(f, RETENTION + (100 * random_below(&h->random, 3)));
    }
}

/* Without the stored buckets, a scan takes only the frozen ones from a store. */
static void compare(struct history *h, int64_t width, uint64_t id)
{
    struct tsdb_query query = bucket_query(width, id);
    struct rollup_use use = {0};
    query.aggregate_count = ALL_COUNT;
    query.has_from = random_chance(&h->random, 1, 2);
    query.has_until = random_chance(&h->random, 1, 2);
    query.from = any_time(h) - 200;
    query.until = any_time(h);
    if (id != 0) {
        query.from -= query.from % width;
        query.until -= query.until % width;
    }
    char *fast = mem_strdup(buckets_of(&h->f, query, &use));
    h->stored_count += use.stored_count;
    query.without_rollups = true;
    EXPECT_STR(fast, buckets_of(&h->f, query, NULL));
    mem_free(fast);
}

/* d.odd has buckets that the cutoff of d.fine can lie within. */
TEST(rollup_reader, stored_and_computed_buckets_agree_in_random_histories)
{
    static const char *const rules[] = {"override", "merge", "discard"};
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct history h = {.f = open_views(), .random = random_seeded(seed), .now = 1000};
        h.f.audits = false; /* the test makes the same comparison, with more ranges */
        add_view(&h.f, "odd", COARSE + 1, SOURCE_ID, 7);
        EXPECT_OK(set_setting(&h.f, "ts.dedup.rule", rules[seed % 3]));
        EXPECT_OK(retain(&h.f, RETENTION));
        EXPECT_OK(retain_view(&h.f, "fine", RETENTION - 100 + (seed % 2 * 300)));
        for (int i = 0; i < STEPS; i++) {
            test_context("seed %" PRIu64 ", step %d", seed, i);
            step(&h);
            compare(&h, (const int64_t[]){0, 10, 14, 200}[i % 4], 0);
            compare(&h, i % 2 == 0 ? FINE_WIDTH : COARSE_WIDTH, i % 2 == 0 ? FINE : COARSE);
        }
        EXPECT(h.stored_count > 0);
        buf_deinit(&h.slice);
        fixture_close(&h.f);
    }
}

static void append_twice(struct fixture *f, const char *rows)
{
    struct buf steps = {0};
    for (int i = 0; i < 2; i++) {
        step_basis(&steps, (struct basis){.table_version = 1});
        step_write(&steps, "m", "a 1 -", rows);
    }
    EXPECT_OK(commit_steps(f, &steps));
}

TEST(rollup_reader, every_row_of_one_time_counts_in_a_hypertable)
{
    struct fixture f = open_source();
    struct buf steps = {0};
    struct table *t = table_copy(relation(&f, SOURCE_ID));
    t->id = 2;
    t->declared.kind = TABLE_HYPERTABLE;
    step_exchange(&steps, relation(&f, SOURCE_ID), t);
    EXPECT_OK(commit_steps(&f, &steps));
    add_view(&f, "fine", FINE, 2, FINE_WIDTH);
    append_twice(&f, "5 1 - - -\n");
    advance(&f, 100);
    (void)refresh(&f);
    EXPECT_OK(checkpoint(&f, NULL));
    append_twice(&f, "5 2 - - -\n");
    EXPECT_STR(content(&f, FINE), "a 0 4 6\n");
    (void)refresh(&f);
    EXPECT_STR(content(&f, FINE), "a 0 4 6\n");
    step_basis(&steps, (struct basis){.table_version = 1});
    step_rows(&steps, "a 1 -", "5 1 - - -\n", "5 9 - - -\n"); /* it hides all rows of its time */
    EXPECT_OK(commit_steps(&f, &steps));
    (void)refresh(&f);
    EXPECT_STR(content(&f, FINE), "a 0 1 9\n");
    fixture_close(&f);
}
