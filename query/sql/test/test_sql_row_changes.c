/* SPDX-License-Identifier: Apache-2.0 */
/* DELETE, UPDATE and INSERT with ON CONFLICT. */
#include "base/random.h"
#include "sql/test/changes_fixture.h"

#define UPSERT " ON CONFLICT (ts, host) DO UPDATE SET "

static const char *const rules[] = {"override", "merge", "discard"};

static void use_rule(struct changes *f, const char *rule)
{
    EXPECT_OK(set_setting(&f->node.store, "ts.dedup.rule", rule));
    EXPECT_OK(checkpoint(&f->node.store, NULL));
}

/* The times 1 to 4 in the series x, y and z. */
static struct session_client *open_filled(struct changes *f)
{
    struct session_client *c = changes_open(f);
    RUN(c, "INSERT INTO a SELECT i, i, h, s FROM generate_series(1, 4) i, "
           "(VALUES ('x', 'p'), ('y', 'p'), ('z', NULL)) t (h, s)");
    RUN(c, "INSERT INTO b VALUES (2, 0, 'y')");
    return c;
}

/* The statement must count and remove exactly the rows that the condition selects. */
static void expect_delete(struct session_client *c, const char *condition, int count)
{
    char text[400];
    char expected[400];
    test_context("%s", condition);
    (void)snprintf(text, sizeof text,
                   "SELECT " MS ", v, host, site FROM a WHERE (%s) IS NOT TRUE ORDER BY host, ts",
                   condition);
    const char *rest = session_run(c, text);
    (void)snprintf(expected, sizeof expected, "DELETE %d%s%s", count, rest[0] != 0 ? "\n" : "",
                   rest);
    (void)snprintf(text, sizeof text, "DELETE FROM a WHERE %s; " ROWS, condition);
    EXPECT_RUN(c, text, expected);
}

TEST(sql_row_changes, delete_removes_and_counts_what_its_condition_selects)
{
    static const struct {
        const char *condition;
        int count;
    } cases[] = {
        {"true", 12},
        {"false", 0},
        {"ts < " AT(003), 6},
        {AT(003) " <= a.ts AND host <> 'x'", 4},
        {"ts > '1970-01-01 00:00:00.0025+00'", 6},
        {"ts BETWEEN " AT(002) " AND " AT(003) " AND site IS NULL", 2},
        {"host LIKE 'x%' OR upper(site) = 'Q'", 4},
        {"ts IN (" AT(001) ", " AT(003) ", " AT(004) ") AND site = 'p'", 6},
        {"ts <> " AT(002), 9},
        {"ts NOT BETWEEN " AT(002) " AND " AT(003), 6},
        {"host IN (SELECT host FROM b WHERE v = 0) AND ts >= (SELECT max(ts) FROM b)", 3},
        {"EXISTS (SELECT 1 FROM b WHERE b.ts = a.ts)", 3},
        {"ts = ts", 12},
        {"host = 'x' AND v > 1", 3},
        {"host = 'x' OR v % 2 = 0", 8},
        {"random() < 2", 12},
        {"EXISTS (SELECT 1 FROM b WHERE b.v + 1 = a.v)", 3},
    };
    for (size_t i = 0; i < 2 * SQL_COUNT(cases); i++) {
        struct changes f;
        struct session_client *c = open_filled(&f);
        EXPECT_OK(set_setting(&f.node.store, "xact_logged_delete_rows", i % 2 == 0 ? "0" : "99"));
        if (i / 2 % 2 == 0) {
            EXPECT_OK(checkpoint(&f.node.store, NULL));
        }
        RUN(c, "BEGIN");
        expect_delete(c, cases[i / 2].condition, cases[i / 2].count);
        char *inside = mem_strdup(session_run(c, ROWS));
        RUN(c, "COMMIT");
        EXPECT_RUN(c, ROWS, inside);
        mem_free(inside);
        changes_close(&f);
    }
}

TEST(sql_row_changes, what_is_not_supported_is_refused_with_a_position_and_a_hint)
{
    static const char *const statements[] = {
        "UPDATE a SET site = NULL WHERE v = 1 RETURNING *",
        "UPDATE a SET site = v::text",
        "UPDATE a SET site = 'q' WHERE ts < now()",
        "UPDATE a SET site = b.site FROM b WHERE a.ts = b.ts",
        "INSERT INTO a VALUES (1, 1, 'x') ON CONFLICT (ts, host) DO UPDATE SET host = 'q'",
    };
    struct changes f;
    struct session_client *c = open_filled(&f);
    size_t proposals = f.node.proposal_count;
    for (size_t i = 0; i < SQL_COUNT(statements); i++) {
        test_context("%s", statements[i]);
        EXPECT_RUN(c, statements[i], "ERROR 0A000");
        EXPECT(c->position > 0 && c->hint[0] != 0);
    }
    EXPECT_RUN(c, "DELETE FROM a WHERE hots = 'x'", "ERROR 42703");
    EXPECT_RUN(c, "DELETE FROM pg_class", "ERROR 42501");
    EXPECT_UINT(f.node.proposal_count, proposals);
    changes_close(&f);
}

TEST(sql_row_changes, a_delete_spares_what_others_append_before_its_commit)
{
    struct changes f;
    struct session_client *c = open_filled(&f);
    EXPECT_OK(set_setting(&f.node.store, "xact_logged_delete_rows", "0"));
    RUN(c, "INSERT INTO a VALUES (9, 9, 'y')");
    EXPECT_RUN(c, "BEGIN; DELETE FROM a", "BEGIN\nDELETE 13");
    RUN(&f.other, "INSERT INTO a VALUES (5, 5, 'x')");
    EXPECT_RUN(c, "COMMIT; " ROWS, "COMMIT\n5|5|x|p");
    changes_close(&f);
}

TEST(sql_row_changes, update_changes_the_tags_of_whole_series_and_counts_their_rows)
{
    struct changes f;
    struct session_client *c = open_filled(&f);
    const char *tags = "SELECT DISTINCT host, site FROM a ORDER BY 1";
    EXPECT_RUN(c, "UPDATE a t SET site = coalesce(t.site, '-') || host WHERE host > 'x'",
               "UPDATE 8");
    EXPECT_RUN(c, tags, "x|p\ny|py\nz|-z");
    EXPECT_RUN(c, "UPDATE a SET (site) = (DEFAULT) WHERE site = 'p'", "UPDATE 4");
    EXPECT_RUN(
        c, "UPDATE a SET site = (SELECT b.v::text FROM b WHERE b.host = a.host) WHERE site > ''",
        "UPDATE 8");
    EXPECT_RUN(c, "UPDATE a SET site = 'q' WHERE host = 'none'", "UPDATE 0");
    EXPECT_RUN(c, tags, "x|NULL\ny|0\nz|NULL");
    changes_close(&f);
}

TEST(sql_row_changes, update_changes_values_under_every_dedup_rule)
{
    for (size_t i = 0; i < 2 * SQL_COUNT(rules); i++) {
        struct changes f;
        struct session_client *c = changes_open(&f);
        test_context("%s", rules[i / 2]);
        use_rule(&f, rules[i / 2]);
        RUN(c, "INSERT INTO a VALUES (1, 1, 'x'), (2, 2, 'x'), (1, 3, 'y')");
        EXPECT_OK(i % 2 == 0 ? checkpoint(&f.node.store, NULL) : ERR_OK);
        EXPECT_RUN(c, "UPDATE a SET v = nullif(v * 10, 20) WHERE v < 3", "UPDATE 2");
        EXPECT_RUN(c, "UPDATE a SET v = v + (SELECT max(v) FROM a), site = 's' WHERE host = 'y'",
                   "UPDATE 1");
        EXPECT_RUN(c, "UPDATE a SET v = 2000000000 / (v - 13)", "ERROR 22012");
        EXPECT_RUN(c, ROWS, "1|10|x|NULL\n2|NULL|x|NULL\n1|13|y|s");
        EXPECT_OK(checkpoint(&f.node.store, NULL));
        EXPECT_RUN(c, ROWS, "1|10|x|NULL\n2|NULL|x|NULL\n1|13|y|s");
        changes_close(&f);
    }
}

TEST(sql_row_changes, a_change_of_many_rows_takes_several_steps)
{
    struct changes f;
    struct session_client *c = changes_open(&f);
    RUN(c, "CREATE TABLE t (ts timestamptz NOT NULL, v int NOT NULL, s text) "
           "TAGS (h int NOT NULL) PRIMARY TAGS (h)");
    RUN(c, "INSERT INTO t SELECT i, i, repeat('x', 500), i % 3 FROM generate_series(1, 9000) i");
    EXPECT_RUN(c, "UPDATE t SET v = NULL", "ERROR 23502");
    EXPECT_RUN(c, "UPDATE t SET v = -v; DELETE FROM t WHERE v % 2 = 0", "UPDATE 9000\nDELETE 4500");
    EXPECT_RUN(c, "SELECT count(*), sum(v), min(length(s)) FROM t", "4500|-20250000|500");

    RUN(c, "ALTER SYSTEM SET xact_logged_delete_size = 0");
    RUN(c, "ALTER SYSTEM SET wal_level = logical");
    EXPECT_RUN(c, "BEGIN; DELETE FROM t WHERE v < -1; ROLLBACK", "BEGIN\nDELETE 4499\nROLLBACK");
    RUN(c, "ALTER SYSTEM RESET wal_level");
    EXPECT_RUN(c, "DELETE FROM t WHERE v < -1", "NOTICE 00000\nDELETE 4499");
    EXPECT_RUN(c,
               "SELECT v, (SELECT bytes < 1500000 FROM pg_stat_undo ORDER BY commit_lsn DESC LIMIT "
               "1) FROM t",
               "-1|t");
    changes_close(&f);
}

TEST(sql_row_changes, every_type_of_tag_and_column_survives)
{
    struct changes f;
    struct session_client *c = changes_open(&f);
    RUN(c, "CREATE TABLE t (ts timestamptz(9) NOT NULL, f real, s text, y bytea, ok bool, n int) "
           "TAGS (b bool, i smallint, r real, d float8, z bytea, e text, w timestamptz(9), "
           "note varchar(2) NOT NULL) PRIMARY TAGS (b, i, r, d, z, e, w)");
    const char *insert =
        "INSERT INTO t VALUES (123456789, 0.1, '', '\\x00', true, 1, "
        "true, -3, 0.1, 0.1, '\\x00ff', '', 5, 'a') "
        "ON CONFLICT ON CONSTRAINT t_pkey DO UPDATE SET n = t.n + 1, r = excluded.r";
    EXPECT_RUN(c, insert, "INSERT 0 1");
    EXPECT_RUN(c, insert, "INSERT 0 1");
    EXPECT_RUN(c, "UPDATE t SET note = 'abc'", "ERROR 22001");
    EXPECT_RUN(c, "UPDATE t SET note = NULL", "ERROR 23502");
    EXPECT_RUN(c, "UPDATE t SET note = 'b' WHERE b", "UPDATE 1");
    EXPECT_RUN(c, "UPDATE t SET n = n + 1", "UPDATE 1");
    EXPECT_RUN(c, "SELECT f, s, y, ok, n, note FROM t", "0.1||\\x00|t|3|b");
    EXPECT_RUN(c, "DELETE FROM t WHERE i = -3", "DELETE 1");
    EXPECT_RUN(c, "SELECT count(*) FROM t", "0");
    changes_close(&f);
}

TEST(sql_row_changes, on_conflict_counts_and_takes_effect_under_every_dedup_rule)
{
    for (size_t i = 0; i < SQL_COUNT(rules); i++) {
        struct changes f;
        struct session_client *c = changes_open(&f);
        test_context("%s", rules[i]);
        RUN(c, "INSERT INTO a VALUES (1, 1, 'x'), (2, 2, 'x'), (3, 3, 'x')");
        use_rule(&f, rules[i]);
        EXPECT_RUN(
            c, "INSERT INTO a VALUES (1, 9, 'x'), (4, 4, 'x'), (4, 9, 'x') ON CONFLICT DO NOTHING",
            "INSERT 0 1");
        EXPECT_RUN(
            c,
            "INSERT INTO a AS t VALUES (1, 10, 'x', 's'), (2, NULL, 'x', 's'), (3, 30, 'x', 's'), "
            "(1, 5, 'y', 'u')" UPSERT "v = t.v + excluded.v, site = excluded.site WHERE t.v < 3",
            "INSERT 0 3");
        EXPECT_RUN(c, ROWS, "1|11|x|s\n2|NULL|x|s\n3|3|x|s\n4|4|x|s\n1|5|y|u");
        changes_close(&f);
    }
}

TEST(sql_row_changes, the_last_conflicting_row_of_a_statement_decides_the_tags)
{
    struct changes f;
    struct session_client *c = open_filled(&f);
    RUN(c, "INSERT INTO a VALUES (3, 0, 'x', 'q'), (1, 0, 'y', 'p'), (4, 0, 'x', 'r'), "
           "(2, 0, 'y', 's'), (1, 0, 'x', 'q'), (3, 0, 'y', 'p')" UPSERT "site = excluded.site");
    EXPECT_RUN(c, "SELECT DISTINCT host, site FROM a WHERE host < 'z' ORDER BY 1", "x|q\ny|p");
    changes_close(&f);
}

TEST(sql_row_changes, on_conflict_has_the_errors_of_postgresql)
{
    struct changes f;
    struct session_client *c = open_filled(&f);
    EXPECT_RUN(c, "INSERT INTO a VALUES (9, 1, 'x'), (9, 2, 'x')" UPSERT "v = 1", "ERROR 21000");
    EXPECT_RUN(c, "INSERT INTO a VALUES (1, 1, 'x')" UPSERT "v = v + 1", "ERROR 42702");
    EXPECT_RUN(c, "INSERT INTO a VALUES (1, 1, 'x') ON CONFLICT DO UPDATE SET v = 1",
               "ERROR 42601");
    EXPECT_RUN(c, "INSERT INTO a VALUES (1, 1, 'x') ON CONFLICT (ts) DO NOTHING", "ERROR 42P10");
    EXPECT_CONTAINS(c->hint, "(ts, host)");
    EXPECT_RUN(c, "INSERT INTO a VALUES (1, 1, 'x')" UPSERT "v = max(a.v)", "ERROR 42803");
    EXPECT_CONTAINS(c->message, "DO UPDATE");
    EXPECT_RUN(c, "INSERT INTO a VALUES (1, 1, 'x')" UPSERT "v = (SELECT 1 WHERE count(*) > 0)",
               "ERROR 42803");
    EXPECT_CONTAINS(c->message, "not allowed in WHERE");
    EXPECT_RUN(c, "INSERT INTO a VALUES (1, 1, 'x')" UPSERT "v = generate_series(1, 0)",
               "ERROR 0A000");
    changes_close(&f);
}

static const char *run_prepared(struct session_client *c, const char *text, const char *first,
                                const char *second)
{
    struct sql_argument arguments[] = {{.data = bytes_str(first)}, {.data = bytes_str(second)}};
    struct sql_bind_request bind = {"", "", arguments, SQL_COUNT(arguments), NULL, 0};
    bool suspended = false;
    if (sql_session_parse(c->session, "", bytes_str(text), NULL, 0) &&
        sql_session_bind(c->session, &bind)) {
        (void)sql_session_execute(c->session, "", 0, &suspended);
    }
    sql_session_flush(c->session);
    return session_output(c);
}

TEST(sql_row_changes, a_pipeline_with_parameters_commits_at_its_sync)
{
    struct changes f;
    struct session_client *c = open_filled(&f);
    EXPECT_STR(run_prepared(c, "DELETE FROM a WHERE ts > $2 AND host <> $1", "",
                            "1970-01-01 00:00:00.001Z"),
               "DELETE 9");
    EXPECT_STR(run_prepared(c, "UPDATE a SET site = $1 WHERE host = $2", "q", "z"), "UPDATE 1");
    EXPECT_STR(run_prepared(c, "INSERT INTO a VALUES (1, 0, $1)" UPSERT "v = a.v + $2", "x", "7"),
               "INSERT 0 1");
    EXPECT_RUN(&f.other, "SELECT count(*) FROM a", "12");
    EXPECT(sql_session_sync(c->session));
    EXPECT_RUN(&f.other, ROWS, "1|8|x|p\n1|1|y|p\n1|1|z|q");
    changes_close(&f);
}

/* --- random statements --- */

static void make_statement(struct random *r, char *text, size_t size)
{
    int time = (int)random_between(r, 1, 6);
    int value = (int)random_below(r, 4);
    char host = (char)('u' + random_below(r, 4));
    static const char *const endings[] = {"", "", " ON CONFLICT DO NOTHING",
                                          UPSERT "v = nullif(a.v + excluded.v, 3)"};
    uint64_t choice = random_below(r, SQL_COUNT(endings) + 4);
    if (choice < SQL_COUNT(endings)) {
        (void)snprintf(text, size, "INSERT INTO a VALUES (%d, nullif(%d, 0), '%c', 's%d')%s", time,
                       value, host, value, endings[choice]);
    } else if (choice == SQL_COUNT(endings)) {
        (void)snprintf(text, size, "UPDATE a SET site = 's%d' WHERE host >= '%c'", value, host);
    } else if (choice == SQL_COUNT(endings) + 1) {
        (void)snprintf(text, size, "UPDATE a SET v = nullif(v + 1, 3) WHERE v >= %d", value);
    } else if (choice == SQL_COUNT(endings) + 2) {
        (void)snprintf(text, size, "DELETE FROM a WHERE v = %d AND host = '%c'", value, host);
    } else {
        (void)snprintf(text, size, "DELETE FROM a WHERE site <> 's%d' AND " MS " %% %d = 0", value,
                       time);
    }
}

TEST(sql_row_changes, random_statements_in_a_block_equal_those_that_commit_one_by_one)
{
    static const char *const queries[] = {
        ROWS, "SELECT site, count(*), sum(v), max(ts) FROM a GROUP BY 1 ORDER BY 1",
        "SELECT DISTINCT ON (host) host, v FROM a WHERE site = 's1' ORDER BY host, ts DESC"};
    for (uint64_t seed = 1; seed <= 12; seed++) {
        struct random r = random_seeded(seed);
        struct changes f;
        struct changes model;
        struct session_client *c = changes_open(&f);
        struct session_client *single = changes_open(&model);
        use_rule(&f, rules[seed % 3]);
        use_rule(&model, rules[seed % 3]);
        /* The warning for a tag value comes with the commit, so the block would get it later. */
        RUN(single, "SET client_min_messages = error");
        for (int i = 0; i < 60; i++) {
            char text[200];
            if (i % 20 == 0) {
                RUN(c, "COMMIT; BEGIN");
                EXPECT_OK(checkpoint(&f.node.store, NULL));
            }
            make_statement(&r, text, sizeof text);
            test_context("seed %d: %s", (int)seed, text);
            EXPECT_RUN(c, text, session_run(single, text));
            REQUIRE(single->message[0] == 0);
            EXPECT_RUN(c, queries[i % 3], session_run(single, queries[i % 3]));
        }
        RUN(c, "COMMIT");
        EXPECT_RUN(c, ROWS, session_run(single, ROWS));
        changes_close(&f);
        changes_close(&model);
    }
}
