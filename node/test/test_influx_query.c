/* SPDX-License-Identifier: Apache-2.0 */
#include "node/service/influx_query.h"

#include "testkit/test.h"

static struct err err;

static void expect_database(const char *text, const char *name)
{
    struct influx_query q;
    test_context("%s", text);
    REQUIRE_OK(influx_query_read(bytes_str(text), &q, &err));
    EXPECT_INT(q.statement, INFLUX_CREATE_DATABASE);
    EXPECT(bytes_equal(q.database, bytes_str(name)));
}

TEST(influx_query, a_database_is_created_however_clients_write_it)
{
    expect_database("CREATE DATABASE \"telegraf\"", "telegraf");
    expect_database("create database plant_1;", "plant_1");
    expect_database(" Create\tDatabase \"My DB\" ; ", "My DB");
    expect_database("CREATE DATABASE x WITH DURATION 3d REPLICATION 1 NAME \"y\"", "x");
}

TEST(influx_query, databases_are_shown)
{
    struct influx_query q;
    EXPECT_OK(influx_query_read(bytes_str("SHOW DATABASES"), &q, &err));
    EXPECT_INT(q.statement, INFLUX_SHOW_DATABASES);
    EXPECT_OK(influx_query_read(bytes_str("show  databases ;\n"), &q, &err));
}

TEST(influx_query, anything_else_is_refused)
{
    static const char *const texts[] = {
        "",
        "SHOW",
        "SHOW MEASUREMENTS",
        "SHOW DATABASES; DROP DATABASE x",
        "CREATE",
        "CREATE DATABASE",
        "CREATE DATABASE \"",
        "CREATE DATABASE \"open",
        "CREATE DATABASE \"\"",
        "CREATE DATABASE a b",
        "CREATE DATABASE a-b",
        "CREATEDATABASE a",
        "SELECT * FROM cpu",
    };
    struct influx_query q;
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        test_context("%s", texts[i]);
        EXPECT_ERR(influx_query_read(bytes_str(texts[i]), &q, &err), ERR_INVALID);
    }
}
