/* SPDX-License-Identifier: Apache-2.0 */
#include "influxql/influx_plan.h"

#include <stdio.h>

#include "proto/cluster_version.h"
#include "proto/command.h"
#include "proto/wire.h"
#include "testkit/test.h"

enum { DAY_MS = 86400 * 1000 };

static struct err err;
static char result[1024];

static struct catalog *new_catalog(void)
{
    struct catalog *first = catalog_new();
    struct catalog *c = catalog_with_cluster_version(first, CLUSTER_VERSION_MAX);
    catalog_unref(first);
    return c;
}

static void apply(struct catalog **c, enum command_kind kind, struct bytes body)
{
    struct catalog *next = NULL;
    REQUIRE_OK(catalog_change(*c, &(struct command){.kind = kind, .body = body}, 1, &next, &err));
    catalog_unref(*c);
    *c = next;
}

/* Plans a statement and applies its commands. */
static enum err_code run(struct catalog **c, const char *statement)
{
    struct bytes text = bytes_str(statement);
    struct influx_query q;
    struct influx_plan plan = {0};
    REQUIRE_OK(influx_query_read(&text, &q, &err));
    enum err_code code = influx_plan_make(*c, &q, &plan, &err);
    for (struct cursor in = cursor_of(buf_bytes(&plan.commands)); in.size > 0;) {
        struct command command;
        REQUIRE_OK(command_next(&in, &command, &err));
        apply(c, command.kind, command.body);
    }
    (void)snprintf(result, sizeof result, "%s", plan.warning != NULL ? plan.warning : "");
    buf_deinit(&plan.commands);
    return code;
}

static void create_table(struct catalog **c, const char *name, uint64_t retention_ms)
{
    struct buf b = {0};
    size_t definition = wire_begin(&b, 1);
    wire_put_str(&b, 1, "d");
    wire_put_str(&b, 2, name);
    size_t column = wire_begin(&b, 3);
    wire_put_str(&b, 1, "time");
    wire_put_uint(&b, 2, VALUE_TIMESTAMP);
    wire_put_uint(&b, 3, 1);
    wire_end(&b, column);
    wire_put_uint(&b, 8, 1);
    wire_put_uint(&b, 9, retention_ms);
    wire_end(&b, definition);
    apply(c, COMMAND_CREATE_TABLE, buf_bytes(&b));
    buf_deinit(&b);
}

TEST(influx_plan, with_duration_never_changes_an_existing_database)
{
    struct catalog *c = new_catalog();
    EXPECT_OK(run(&c, "CREATE DATABASE d WITH DURATION 90m NAME brief"));
    EXPECT_OK(run(&c, "CREATE DATABASE d WITH DURATION 1h"));
    EXPECT_CONTAINS(result, "keeps its retention");
    EXPECT_STR(catalog_find_database(c, bytes_str("d"))->policy, "brief");
    EXPECT_UINT(catalog_find_database(c, bytes_str("d"))->retention_ms, 5400000);
    catalog_unref(c);
}

TEST(influx_plan, only_altering_a_policy_reaches_the_tables_that_have_it)
{
    struct catalog *c = new_catalog();
    EXPECT_OK(run(&c, "CREATE DATABASE d"));
    create_table(&c, "a_before", 0);
    EXPECT_OK(run(&c, "CREATE RETENTION POLICY week ON d DURATION 7d REPLICATION 1 DEFAULT"));
    EXPECT_CONTAINS(result, "existing tables keep their retention");
    create_table(&c, "b_after", 0);
    create_table(&c, "c_own", 5);
    EXPECT_UINT(catalog_table(c, 1)->retention_ms, UINT64_C(7) * DAY_MS);
    EXPECT_ERR(run(&c, "ALTER RETENTION POLICY other ON d DURATION 1h"), ERR_NOT_FOUND);
    EXPECT_OK(run(&c, "ALTER RETENTION POLICY week ON d DURATION 1d"));
    EXPECT_CONTAINS(result, "other policies share these tables");
    EXPECT_UINT(catalog_table(c, 0)->retention_ms, 0);
    EXPECT_UINT(catalog_table(c, 1)->retention_ms, DAY_MS);
    EXPECT_UINT(catalog_table(c, 2)->retention_ms, 5);
    EXPECT_OK(run(&c, "ALTER RETENTION POLICY week ON d DURATION INF"));
    EXPECT_UINT(catalog_table(c, 1)->retention_ms, 0);
    catalog_unref(c);
}

TEST(influx_plan, a_second_policy_is_refused_if_its_rows_would_expire_early)
{
    struct catalog *c = new_catalog();
    EXPECT_OK(run(&c, "CREATE DATABASE d WITH DURATION 1d"));
    EXPECT_OK(run(&c, "CREATE RETENTION POLICY p ON d DURATION 1h REPLICATION 1"));
    EXPECT_CONTAINS(result, "separate_policies");
    EXPECT_ERR(run(&c, "CREATE RETENTION POLICY p ON d DURATION 2d REPLICATION 1"), ERR_INVALID);
    EXPECT_ERR(run(&c, "CREATE RETENTION POLICY p ON d DURATION INF REPLICATION 1"), ERR_INVALID);
    EXPECT_ERR(run(&c, "CREATE RETENTION POLICY autogen ON d DURATION 1h"), ERR_EXISTS);
    EXPECT_ERR(run(&c, "CREATE RETENTION POLICY p ON e DURATION 1h"), ERR_NOT_FOUND);
    EXPECT_UINT(catalog_find_database(c, bytes_str("d"))->retention_ms, DAY_MS);
    catalog_unref(c);
}

/* ERR_FULL would become 503, which clients retry for ever. */
TEST(influx_plan, one_database_too_many_is_refused_for_good)
{
    struct catalog *c = new_catalog();
    for (int i = 0; i < LIMIT_DATABASES_MAX; i++) {
        char statement[40];
        (void)snprintf(statement, sizeof statement, "CREATE DATABASE d%d", i);
        REQUIRE_OK(run(&c, statement));
    }
    EXPECT_ERR(run(&c, "CREATE DATABASE more"), ERR_RANGE);
    EXPECT_OK(run(&c, "CREATE DATABASE d7"));
    catalog_unref(c);
}
