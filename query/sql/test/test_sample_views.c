/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/states/sample_views.h"

#include "sql/sql.h"
#include "sql/test/tables_fixture.h"

#define VIEW(name, aggregates)                                                                     \
    "CREATE MATERIALIZED VIEW " name " AS SELECT time_bucket('1 hour', time), " aggregates         \
    " FROM samples GROUP BY 1"

static const struct table *find(const struct sql_context *c, const char *name)
{
    struct table *t = NULL;
    REQUIRE_OK(catalog_find(c->catalog, bytes_str("d"), bytes_str(name), &t, NULL));
    return t;
}

TEST(sample_views, a_view_needs_the_last_value)
{
    struct session_fixture f;
    struct session_client *client = session_fixture_open(&f);
    PREPARE(client, "CREATE TABLE samples (time timestamptz(3) NOT NULL, value float8) "
                    "TAGS (__name__ text NOT NULL, job text NULL, instance text NULL, labels text) "
                    "PRIMARY TAGS (__name__, job, instance, labels)");
    PREPARE(client, VIEW("good", "max(value), last(value, time)"));
    PREPARE(client, VIEW("bad", "max(value)"));

    struct tsdb_view *pinned = tsdb_view_pin(f.node.store.db);
    const struct sql_settings settings = {.database = "d"};
    struct sql_context c;
    sql_context_init(&c, &settings, sql_view_catalog(pinned));
    struct sql_arena a = {.context = &c};
    const struct table *samples = find(&c, "samples");
    EXPECT(sql_table_has_samples(samples));
    struct sample_view good = sql_sample_view_of(&a, samples, find(&c, "good"));
    EXPECT(good.obstacle == NULL);
    EXPECT(good.measures[MEASURE_MAX].exists);
    EXPECT(!good.measures[MEASURE_MIN].exists);
    EXPECT_CONTAINS(sql_sample_view_of(&a, samples, find(&c, "bad")).obstacle, "last(value, time)");
    sql_arena_deinit(&a);
    sql_context_deinit(&c);
    tsdb_view_unpin(pinned);
    session_fixture_close(&f);
}
