/* SPDX-License-Identifier: Apache-2.0 */
#include "node/rules/rule_query.h"

#include "node/test/live_service.h"
#include "node/test/rule_fixture.h"
#include "sql/session/sql_backend.h"
#include "tsdb/view.h"

TEST(rule_query, a_rule_cannot_depend_on_its_session)
{
    static const char *const steps[][2] = {
        {"CREATE TEMP TABLE t (n int)", "C(CREATE TABLE)"},
        {"CREATE ALERT a AS TABLE t", "E(42P17"},
        {"CREATE ALERT a AS SELECT $1::int AS n", "E(42P17"},
        {NULL, NULL},
    };
    rule_fixture_play(steps);
}

enum { HELD_SIZE = 16 * LIMIT_MIB };

static void release_memory(void *pool, uint64_t ms)
{
    (void)ms;
    REQUIRE(atomic_fetch_sub(&((struct sql_memory_pool *)pool)->used, HELD_SIZE) >= HELD_SIZE);
}

TEST(rule_query, promql_waits_for_memory_that_others_hold)
{
    struct sql_memory_pool pool = {.used = HELD_SIZE, .limit = HELD_SIZE + (64 * LIMIT_KIB)};
    const struct sql_backend backend = {.self = &pool, .pause = release_memory};
    const struct sql_settings settings = {.database = "d", .backend = &backend, .pool = &pool};
    const struct rule rule = {.records = true,
                              .is_promql = true,
                              .database = "d",
                              .name = "r",
                              .query = "sum_over_time(vector(1)[10m:50ms])"};
    struct rule_query q = {.rule = &rule};
    struct version version = {0};
    EXPECT(rule_query_run(&q, &settings, &(struct tsdb_view){.version = &version}));
    EXPECT_UINT(q.seen.count, 1);
    EXPECT_UINT(pool.used, 0);
    rule_query_deinit(&q);
}
