/* SPDX-License-Identifier: Apache-2.0 */
/* Scans of cold parts beside the same scans of local ones. */
#include "tsdb/cold/cold_cache.h"
#include "tsdb/cold/cold_wait.h"
#include "tsdb/test/cold_world.h"
#include "tsdb/tsdb_repair.h"

enum { ROUNDS = 3, COLD_UNTIL = 2 * WORLD_ROUND_TIMES, CACHE_SIZE = 4 * LIMIT_MIB };

#define TEXT(s) {(const uint8_t *)(s), sizeof(s) - 1}

static const struct bytes hosts[] = {TEXT("h3"), TEXT("h50")};
static const struct query_tag_filter long_host = {TEXT("host"), &hosts[0], 1};
static const struct query_tag_filter short_host = {TEXT("host"), &hosts[1], 1};
static const struct query_column_filter rare = {
    .column = TEXT("i"), .comparison = COMPARISON_LESS, .value = TEXT("100000000000")};
static const struct query_aggregate sum = {.function = AGGREGATE_SUM, .column = TEXT("i")};
static const struct tsdb_query all = {0};

static const struct tsdb_query old_queries[] = {
    {.order = SCAN_BY_SERIES},
    {.has_from = true, .from = 650, .has_until = true, .until = 2200},
    {.tag_filters = &long_host, .tag_filter_count = 1},
    {.tag_filters = &short_host, .tag_filter_count = 1, .order = SCAN_TIME_DESCENDING},
    {.column_filters = &rare, .column_filter_count = 1},
    {.count_only = true},
    {.order = SCAN_TIME_ASCENDING, .limit = 100},
    {.newest = true, .has_until = true, .until = 1550},
    {.aggregates = &sum, .aggregate_count = 1},
    {.aggregates = &sum,
     .aggregate_count = 1,
     .has_bucket = true,
     .bucket = {300, 0},
     .order = SCAN_TIME_DESCENDING},
};

static const struct tsdb_query recent_queries[] = {
    {.has_from = true, .from = COLD_UNTIL},
    {.newest = true},
    {.newest = true,
     .column_filters = &rare,
     .column_filter_count = 1,
     .tag_filters = &long_host,
     .tag_filter_count = 1},
    {.order = SCAN_TIME_DESCENDING, .limit = 5},
    {.order = SCAN_TIME_DESCENDING, .limit = 9, .tag_filters = &short_host, .tag_filter_count = 1},
    {.aggregates = &sum,
     .aggregate_count = 1,
     .has_bucket = true,
     .bucket = {250, 0},
     .order = SCAN_TIME_DESCENDING,
     .limit = 4},
};

enum {
    OLD_COUNT = sizeof old_queries / sizeof old_queries[0],
    RECENT_COUNT = sizeof recent_queries / sizeof recent_queries[0],
};

static void expect_no_damage(struct cold_world *w)
{
    struct tsdb_damage damage[TSDB_DAMAGE_MAX];
    struct cold_key key;
    EXPECT_UINT(tsdb_damaged(w->f.db, damage), 0);
    EXPECT(!cold_store_take_damaged(w->cold, &key));
}

TEST(cold_scans, results_are_those_of_local_parts_with_any_cache)
{
    static const uint64_t cache_sizes[] = {0, 3 * WORLD_PIECE_SIZE, CACHE_SIZE};
    for (size_t c = 0; c < 3; c++) {
        struct cold_world *w = world_open(ROUNDS, cache_sizes[c]);
        struct world_result want[OLD_COUNT];
        EXPECT_OK(put(&w->f, "h3", "700 1 - - -"));
        EXPECT_OK(delete_rows(&w->f, "host", "h4", 500, 1500));
        for (size_t i = 0; i < OLD_COUNT; i++) {
            want[i] = world_scan(w, old_queries[i]);
        }
        world_cool(w, COLD_UNTIL);
        for (size_t i = 0; i < OLD_COUNT; i++) {
            world_expect(w, old_queries[i], want[i]);
        }
        EXPECT(world_requests(w) > 0);
        EXPECT(cold_store_counts(w->cold).cache_size <= cache_sizes[c]);
        expect_no_damage(w);
        world_close(w);
    }
}

TEST(cold_scans, recent_rows_and_last_points_need_no_request)
{
    struct cold_world *w = world_open(ROUNDS, CACHE_SIZE);
    struct world_result want[RECENT_COUNT];
    for (size_t i = 0; i < RECENT_COUNT; i++) {
        want[i] = world_scan(w, recent_queries[i]);
    }
    world_cool(w, COLD_UNTIL);
    for (size_t i = 0; i < RECENT_COUNT; i++) {
        world_expect(w, recent_queries[i], want[i]);
        EXPECT_UINT(world_requests(w), 0);
    }
    struct tsdb_scrub *scrub = tsdb_scrub_open(NULL);
    const struct tsdb_scrubbed scrubbed = tsdb_scrub_step(scrub, w->f.db, SIZE_MAX);
    EXPECT(scrubbed.all_read && !scrubbed.damaged);
    EXPECT_UINT(world_requests(w), 0);
    tsdb_scrub_close(scrub);
    world_close(w);
}

TEST(cold_scans, an_outage_fails_every_scan_of_old_rows_and_damages_nothing)
{
    struct cold_world *w = world_open(ROUNDS, CACHE_SIZE);
    const struct world_result want = world_scan(w, all);
    world_cool(w, COLD_UNTIL);
    world_set_outage(w, true);
    for (size_t i = 0; i < OLD_COUNT; i++) {
        EXPECT_ERR(world_scan(w, old_queries[i]).code, ERR_UNAVAILABLE);
        EXPECT_CONTAINS(w->f.err.text, WORLD_URL);
        EXPECT_CONTAINS(w->f.err.text, "retry when the store is back");
    }
    expect_no_damage(w);
    world_set_outage(w, false);
    world_expect(w, all, want);
    world_set_outage(w, true);
    world_expect(w, all, want); /* from the cache */
    world_close(w);
}

/* Without caches, each scan begins anew. */
static void drop_caches(struct cold_world *w)
{
    struct part_set *parts = w->f.db->versions.current->parts;
    for (unsigned i = 0; i < HASH_VGROUP_COUNT; i++) {
        for (size_t j = 0; j < parts->counts[i]; j++) {
            part_use_cache(parts->items[i][j], NULL);
        }
    }
    cold_store_yield(w->cold, UINT64_MAX);
    cold_store_yield(w->cold, 0);
}

TEST(cold_scans, an_outage_that_begins_at_any_request_never_shortens_a_result)
{
    struct cold_world *w = world_open(2, CACHE_SIZE);
    struct world_result want[OLD_COUNT];
    for (size_t i = 0; i < OLD_COUNT; i++) {
        want[i] = world_scan(w, old_queries[i]);
    }
    world_cool(w, COLD_UNTIL);
    for (size_t i = 0; i < OLD_COUNT; i++) {
        struct world_result r = {.code = ERR_UNAVAILABLE};
        uint64_t answered = 0;
        for (; r.code == ERR_UNAVAILABLE && answered < 1000; answered += 1 + answered / 4) {
            drop_caches(w);
            fake_store_fail(&w->store, answered, UINT32_MAX, FAKE_STORE_DROPPED);
            r = world_scan(w, old_queries[i]);
        }
        EXPECT(answered > 1);
        EXPECT_OK(r.code);
        EXPECT_UINT(r.row_count, want[i].row_count);
        EXPECT_UINT(r.hash, want[i].hash);
    }
    expect_no_damage(w);
    world_close(w);
}

TEST(cold_scans, a_thread_that_must_not_wait_makes_no_request)
{
    struct cold_world *w = world_open(1, CACHE_SIZE);
    world_cool(w, COLD_UNTIL);
    const struct cold_wait before = cold_wait_set((struct cold_wait){.is_forbidden = true});
    EXPECT_ERR(world_scan(w, all).code, ERR_UNAVAILABLE);
    (void)cold_wait_set(before);
    EXPECT_UINT(world_requests(w), 0);
    world_close(w);
}

TEST(cold_scans, a_corrupt_cache_is_fetched_again)
{
    struct cold_world *w = world_open(1, CACHE_SIZE);
    const struct world_result want = world_scan(w, all);
    world_cool(w, COLD_UNTIL);
    drop_caches(w);
    world_expect(w, all, want);
    struct file *cache = NULL;
    struct buf zeros = {0};
    buf_put_zeros(&zeros, (size_t)cold_store_counts(w->cold).cache_size);
    const struct bytes content = buf_bytes(&zeros);
    REQUIRE_OK(io_open(w->f.io, "/" COLD_CACHE_NAME, IO_WRITE, &cache, NULL));
    EXPECT_OK(file_write_at(cache, 0, &content, 1, NULL));
    file_close(cache);
    buf_deinit(&zeros);
    uint64_t before = world_requests(w);
    world_expect(w, all, want);
    EXPECT(world_requests(w) > before);
    expect_no_damage(w);
    world_close(w);
}

enum harm { WRONG_BLOCK, WRONG_INDEX, WRONG_SUMMARY, SHORT_OBJECT, NO_OBJECT, HARM_COUNT };

static void harm_part(struct cold_world *w, const struct part *p, enum harm harm)
{
    const struct cold_location *l = part_location(p);
    uint64_t at = harm == WRONG_INDEX ? part_info(p)->size - PART_FOOTER_SIZE - 1 : 1000;
    struct fake_object *o =
        world_object(w, &l->key, harm == WRONG_SUMMARY ? COLD_SUMMARY : at / l->object_size);
    if (harm == NO_OBJECT) {
        char *url = mem_format("%s", o->url);
        EXPECT_OK(object_store_remove(w->place.store, url, NULL));
        mem_free(url);
    } else if (harm == SHORT_OBJECT) {
        o->content.size = 100;
    } else {
        o->content.data[harm == WRONG_SUMMARY ? 10 : at % l->object_size] ^= 1;
    }
}

TEST(cold_scans, a_bad_object_is_damage_only_beside_a_readable_identity)
{
    for (enum harm harm = 0; harm < HARM_COUNT; harm++) {
        struct cold_world *w = world_open(1, CACHE_SIZE);
        char identity[IO_PATH_MAX];
        world_cool(w, COLD_UNTIL);
        const struct part *p = world_part(w);
        harm_part(w, p, harm);
        cold_cluster_url(WORLD_URL, WORLD_CLUSTER, "identity", identity);
        EXPECT_OK(object_store_remove(w->place.store, identity, NULL));
        EXPECT_ERR(world_scan(w, all).code, ERR_UNAVAILABLE);
        EXPECT_CONTAINS(w->f.err.text, identity);
        EXPECT_CONTAINS(w->f.err.text, "check --object-store");
        expect_no_damage(w);

        EXPECT_OK(cold_identity_put(&w->place, WORLD_CLUSTER, NULL));
        EXPECT_ERR(world_scan(w, all).code, ERR_CORRUPT);
        const char *first = strstr(w->f.err.text, "damaged in the object store");
        REQUIRE(first != NULL);
        EXPECT(strstr(first + 1, "damaged in the object store") == NULL);
        char text[COLD_KEY_TEXT_SIZE];
        cold_key_text(&part_location(p)->key, text);
        EXPECT_CONTAINS(w->f.err.text, text);
        EXPECT_CONTAINS(w->f.err.text, COLD_DAMAGE_ADVICE);
        struct cold_key key;
        REQUIRE(cold_store_take_damaged(w->cold, &key));
        EXPECT(cold_key_equal(&key, &part_location(p)->key));
        expect_no_damage(w);
        world_close(w);
    }
}
