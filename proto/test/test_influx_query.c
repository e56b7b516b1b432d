/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/influx/influx_query.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/random.h"
#include "testkit/test.h"

static struct err err;

static struct influx_query read_one(const char *statement)
{
    struct influx_query q;
    struct bytes text = bytes_str(statement);
    test_context("%s", statement);
    REQUIRE_OK(influx_query_read(&text, &q, &err));
    EXPECT(!influx_query_has_more(&text));
    return q;
}

static void expect_database(const char *text, const char *name)
{
    struct influx_query q = read_one(text);
    EXPECT_INT(q.statement, INFLUX_CREATE_DATABASE);
    EXPECT_STR(q.database, name);
}

TEST(influx_query, a_database_is_created_however_clients_write_it)
{
    expect_database("CREATE DATABASE \"telegraf\"", "telegraf");
    expect_database("create database plant_1;", "plant_1");
    expect_database(" Create\tDatabase \"My DB\" ; ", "My DB");
    expect_database("CREATE DATABASE x WITH DURATION 3d REPLICATION 1 NAME \"y\"", "x");
}

TEST(influx_query, durations_have_the_units_of_influxql)
{
    EXPECT_UINT(read_one("CREATE DATABASE a WITH DURATION 1h30m").duration_ms, 5400000);
    EXPECT_UINT(read_one("CREATE DATABASE a WITH DURATION 2w").duration_ms, 1209600000);
    EXPECT_UINT(read_one("CREATE DATABASE a WITH DURATION 5ms1u").duration_ms, 6);
    EXPECT_UINT(read_one("CREATE DATABASE a WITH DURATION inf NAME p").duration_ms, 0);
    EXPECT_UINT(read_one("CREATE DATABASE a WITH DURATION 1.5 hours NAME p").duration_ms, 5400000);
    EXPECT(!read_one("CREATE DATABASE a WITH SHARD DURATION 1h").has_duration);
}

TEST(influx_query, a_policy_has_a_name_a_database_and_options)
{
    struct influx_query q =
        read_one("create retention policy \"a;\\\"b\" on d duration 1d replication 3 default");
    EXPECT_INT(q.statement, INFLUX_CREATE_POLICY);
    EXPECT_STR(q.policy, "a;\"b");
    EXPECT_STR(q.database, "d");
    EXPECT(q.is_default);
    EXPECT_INT(read_one("ALTER RETENTION POLICY p ON d DEFAULT").statement, INFLUX_ALTER_POLICY);
    EXPECT_STR(read_one("SHOW RETENTION POLICIES ON d").database, "d");
    EXPECT_INT(read_one("show  databases ;\n").statement, INFLUX_SHOW_DATABASES);
}

TEST(influx_query, a_statement_after_options_is_not_skipped)
{
    struct influx_query q;
    struct bytes text = bytes_str("CREATE DATABASE a WITH DURATION 1h; DROP DATABASE b");
    EXPECT_OK(influx_query_read(&text, &q, &err));
    EXPECT_OK(influx_query_read(&text, &q, &err));
    EXPECT_INT(q.statement, INFLUX_DROP_DATABASE);
    EXPECT_STR(q.database, "b");
}

TEST(influx_query, anything_else_is_refused)
{
    static const char *const texts[] = {
        "",
        "SHOW",
        "SHOW MEASUREMENTS",
        "CREATE DATABASE a WITH",
        "CREATE DATABASE a WITH DURATION 30",
        "CREATE DATABASE a WITH DURATION 1mo",
        "CREATE DATABASE a WITH DURATION 1h30",
        "CREATE DATABASE a WITH DURATION 99999999999w",
        "CREATE DATABASE a WITH DURATION 1h DROP DATABASE a",
        "CREATE RETENTION POLICY p ON a REPLICATION 1",
        "ALTER RETENTION POLICY p ON a",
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
        struct bytes text = bytes_str(texts[i]);
        EXPECT_ERR(influx_query_read(&text, &q, &err), ERR_INVALID);
    }
}

TEST(influx_query, an_error_says_what_was_expected_and_where)
{
    static const char *const cases[][2] = {
        {"CREATE DATABASE site-7", "double quotes around the name, at '-7'"},
        {"CREATE DATABASE a WITH DURATION 6M", "a duration such as 30d, or INF, at '6M'"},
        {"CREATE DATABASE a WITH DEFAULT", "SHARD DURATION or NAME at 'DEFAULT'"},
        {"CREATE DATABASE a WITH REPLICATION two", "a number at 'two'"},
        {"CREATE DATABASE a WITH SHARD 1h", "DURATION at '1h'"},
        {"ALTER RETENTION POLICY p a DEFAULT", "ON at 'a DEFAULT'"},
        {"ALTER RETENTION POLICY p ON a NAME q", "SHARD DURATION or DEFAULT at 'NAME q'"},
        {"DROP DATABASE", "a name of 1 to 255 bytes at the end"},
        {"DROP MEASUREMENT cpu", "only CREATE DATABASE, DROP DATABASE"},
        {" ; ", "a statement at the end"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct influx_query q;
        struct bytes text = bytes_str(cases[i][0]);
        test_context("%s", cases[i][0]);
        EXPECT_ERR(influx_query_read(&text, &q, &err), ERR_INVALID);
        EXPECT_CONTAINS(err.text, cases[i][1]);
    }
}

/* A truncated name would make DROP DATABASE drop another database. */
TEST(influx_query, a_name_is_never_truncated)
{
    char statement[LIMIT_SCHEMA_NAME_SIZE_MAX + 32];
    (void)snprintf(statement, sizeof statement, "DROP DATABASE a%0254d", 0);
    EXPECT_UINT(strlen(read_one(statement).database), LIMIT_SCHEMA_NAME_SIZE_MAX);

    struct influx_query q;
    (void)snprintf(statement, sizeof statement, "DROP DATABASE a%0255d", 0);
    struct bytes text = bytes_str(statement);
    EXPECT_ERR(influx_query_read(&text, &q, &err), ERR_INVALID);

    static const char with_zero[] = "DROP DATABASE \"a\0b\"";
    text = bytes_of(with_zero, sizeof with_zero - 1);
    EXPECT_ERR(influx_query_read(&text, &q, &err), ERR_INVALID);
}

/* --- random statements --- */

struct writer {
    struct random random;
    struct buf text;
};

static void put_blanks(struct writer *w)
{
    static const char blanks[] = " \t\r\n";
    for (uint64_t n = random_between(&w->random, 1, 3); n > 0; n--) {
        buf_put_u8(&w->text, (uint8_t)blanks[random_below(&w->random, 4)]);
    }
}

/* In random case, with random blanks between and after them. */
static void put_keywords(struct writer *w, const char *words)
{
    for (const char *p = words; *p != '\0'; p++) {
        if (*p == ' ') {
            put_blanks(w);
        } else {
            buf_put_u8(&w->text, (uint8_t)(*p + (random_chance(&w->random, 1, 2) ? 'a' - 'A' : 0)));
        }
    }
    put_blanks(w);
}

static void put_name(struct writer *w, char *name)
{
    static const char letters[] = "aZ_7\"\\; .-=";
    bool quoted = random_chance(&w->random, 1, 2);
    size_t size = random_between(&w->random, 1, 12);
    buf_put_bytes(&w->text, bytes_str(quoted ? "\"" : ""));
    for (size_t i = 0; i < size; i++) {
        name[i] = letters[random_below(&w->random, quoted ? sizeof letters - 1 : 4)];
        if (name[i] == '"' || name[i] == '\\') {
            buf_put_u8(&w->text, '\\');
        }
        buf_put_u8(&w->text, (uint8_t)name[i]);
    }
    name[size] = '\0';
    buf_put_bytes(&w->text, bytes_str(quoted ? "\"" : ""));
    put_blanks(w);
}

/* Returns its milliseconds. */
static uint64_t put_duration(struct writer *w)
{
    static const char *const units[] = {"ms", "s", "m", "h", "d", "w"};
    static const uint64_t units_ms[] = {1, 1000, 60000, 3600000, 86400000, 604800000};
    uint64_t parts = random_below(&w->random, 4);
    uint64_t ms = 0;
    if (parts == 0) {
        put_keywords(w, "INF");
    }
    for (; parts > 0; parts--) {
        uint64_t unit = random_below(&w->random, 6);
        uint64_t count = random_below(&w->random, 1000);
        buf_printf(&w->text, "%" PRIu64 "%s", count, units[unit]);
        ms += count * units_ms[unit];
    }
    put_blanks(w);
    return ms;
}

/* DURATION and some of the others, beginning with any of them. */
static void put_options(struct writer *w, struct influx_query *q)
{
    uint64_t first = random_below(&w->random, 4);
    for (uint64_t i = first; i < first + 4; i++) {
        if (i % 4 == 0) {
            put_keywords(w, "DURATION");
            q->has_duration = true;
            q->duration_ms = put_duration(w);
        } else if (random_chance(&w->random, 1, 2)) {
            continue;
        } else if (i % 4 == 1) {
            put_keywords(w, "REPLICATION");
            buf_printf(&w->text, "3 ");
        } else if (i % 4 == 2) {
            put_keywords(w, "SHARD DURATION");
            (void)put_duration(w);
        } else if (q->statement == INFLUX_CREATE_DATABASE) {
            put_keywords(w, "NAME");
            put_name(w, q->policy);
        } else {
            put_keywords(w, "DEFAULT");
            q->is_default = true;
        }
    }
}

static void put_statement(struct writer *w, struct influx_query *q)
{
    static const char *const keywords[] = {
        [INFLUX_CREATE_DATABASE] = "CREATE DATABASE",
        [INFLUX_DROP_DATABASE] = "DROP DATABASE",
        [INFLUX_SHOW_DATABASES] = "SHOW DATABASES",
        [INFLUX_CREATE_POLICY] = "CREATE RETENTION POLICY",
        [INFLUX_ALTER_POLICY] = "ALTER RETENTION POLICY",
        [INFLUX_SHOW_POLICIES] = "SHOW RETENTION POLICIES ON",
    };
    *q = (struct influx_query){.statement = (enum influx_statement)random_below(&w->random, 6)};
    bool of_policy = q->statement == INFLUX_CREATE_POLICY || q->statement == INFLUX_ALTER_POLICY;
    put_keywords(w, keywords[q->statement]);
    if (of_policy) {
        put_name(w, q->policy);
        put_keywords(w, "ON");
    }
    if (q->statement != INFLUX_SHOW_DATABASES) {
        put_name(w, q->database);
    }
    if (of_policy) {
        put_options(w, q);
    } else if (q->statement == INFLUX_CREATE_DATABASE && random_chance(&w->random, 1, 2)) {
        put_keywords(w, "WITH");
        put_options(w, q);
    }
    buf_put_u8(&w->text, ';');
}

TEST(influx_query, random_scripts_are_read_as_they_were_meant)
{
    enum { SCRIPTS = 500, STATEMENTS = 4 };
    for (uint64_t seed = 1; seed <= SCRIPTS; seed++) {
        struct writer w = {.random = random_seeded(seed)};
        struct influx_query meant[STATEMENTS];
        for (size_t i = 0; i < STATEMENTS; i++) {
            put_statement(&w, &meant[i]);
        }
        struct bytes text = buf_bytes(&w.text);
        test_context("seed %" PRIu64, seed);
        for (size_t i = 0; i < STATEMENTS; i++) {
            struct influx_query q;
            REQUIRE_OK(influx_query_read(&text, &q, &err));
            EXPECT_INT(q.statement, meant[i].statement);
            EXPECT_STR(q.database, meant[i].database);
            EXPECT_STR(q.policy, meant[i].policy);
            EXPECT(q.has_duration == meant[i].has_duration);
            EXPECT_UINT(q.duration_ms, meant[i].duration_ms);
            EXPECT(q.is_default == meant[i].is_default);
        }
        EXPECT(!influx_query_has_more(&text));
        buf_deinit(&w.text);
    }
}
