/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/tidemark/v1/data.fields.h"
#include "sql/test/views_fixture.h"
#include "tsdb/test/fixture_ended.h"

#define WARNED "\nWARNING 01000"
#define SUMS(tag) "SELECT " tag ", sum(v) FROM r WHERE ts > '-infinity' GROUP BY 1 ORDER BY 1"

/* The rows before December are gone. The series b has only history. */
static struct session_client *open_purged(struct session_fixture *f)
{
    struct session_client *c =
        views_fixture_open(f, REPLACING_TABLE, "ALTER TABLE r ADD TAG g text");
    PREPARE(c, "SET client_min_messages = warning; ALTER TABLE r ADD w int");
    PREPARE(c, "ALTER TABLE r KEEP ROWS FOR 10y, 1d FOREVER EXCEPT (w)");
    PREPARE(c, "INSERT INTO r (ts, v, k, g) VALUES ('2023-08-01Z', 1000, 'b', 'old')");
    lead(&f->node);
    PREPARE(c, "SELECT drop_chunks('r', timestamptz '2023-12-01Z')");
    return c;
}

TEST(frozen_selection, any_lower_bound_makes_a_delete_by_tags_remove_history)
{
    static const char *const cases[][2] = {
        {"DELETE FROM r WHERE k = 'b' AND ts < now()", "DELETE 0" WARNED},
        {SUMS("k"), "WARNING 01000\na|736\nb|1000"},
        {"DELETE FROM r WHERE k = 'b' AND ts < now() AND ts > '-infinity'", "DELETE 0"},
        {SUMS("k"), "a|736"},
    };
    struct session_fixture f;
    struct session_client *c = open_purged(&f);
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

TEST(frozen_selection, an_inexact_delete_warns_if_it_may_reach_history)
{
    static const char *const cases[][2] = {
        {"DELETE FROM r WHERE v = 1000", "DELETE 0" WARNED},
        {"DELETE FROM r WHERE v = 1000 AND ts > '2023-12-05'", "DELETE 0"},
        {"DELETE FROM r WHERE (k = 'b' AND ts > '2023-07-01') OR (k = 'c' AND ts > now())",
         "DELETE 0" WARNED},
        {"DELETE FROM r WHERE (k = 'b' AND ts > '2023-12-05') OR (k = 'c' AND ts > now())",
         "DELETE 0"},
        {"DELETE FROM r WHERE (k = 'c' AND v = 1) OR (k = 'd' AND v = 2)", "DELETE 0"},
        {"DELETE FROM r WHERE k = 'c' OR v = 1000", "DELETE 0" WARNED},
        {"DELETE FROM r WHERE ts::date = '2023-08-09'", "DELETE 0" WARNED},
        {"DELETE FROM r WHERE ts::date = '2024-08-09'", "DELETE 0"},
        {"DELETE FROM r WHERE ts::date < '2023-08-09'", "DELETE 0"},
        {"DELETE FROM r WHERE ts IN ('2023-08-09', '2024-08-09')", "DELETE 0" WARNED},
        {"DELETE FROM r WHERE ts IN ('2024-08-08', '2024-08-09')", "DELETE 0"},
        {"DELETE FROM r WHERE extract(month FROM ts) = 8", "DELETE 0" WARNED},
        {SUMS("k"), "WARNING 01000\na|736\nb|1000"},
    };
    struct session_fixture f;
    struct session_client *c = open_purged(&f);
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

TEST(frozen_selection, drop_chunks_refuses_a_level)
{
    static const char *const cases[][2] = {
        {"SELECT drop_chunks('\"r@1d\"', now())", "ERROR 42809"},
        {SUMS("k"), "a|736\nb|1000"},
    };
    struct session_fixture f;
    struct session_client *c = open_purged(&f);
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

TEST(frozen_selection, the_leader_refuses_a_purge_until_a_rewritten_table_has_its_history)
{
    struct session_fixture f;
    struct session_client *c = open_purged(&f);
    struct fixture *store = &f.node.store;
    struct buf body = {0};
    struct tsdb_load load;
    wire_put_str(&body, PB_DELETE_REQUEST_DATABASE, "d");
    wire_put_str(&body, PB_DELETE_REQUEST_TABLE, "r");
    wire_put_uint(&body, PB_DELETE_REQUEST_HAS_UNTIL, 1);
    wire_put_fixed64(&body, PB_DELETE_REQUEST_UNTIL, INT64_MAX);
    const struct command purge = {.kind = COMMAND_DELETE, .body = buf_bytes(&body)};
    PREPARE(c, "ALTER TABLE r ALTER v TYPE float8");
    EXPECT_UINT(tsdb_validate(store->db, &purge, &load, &store->err), ERR_FULL);
    lead(&f.node);
    EXPECT_OK(tsdb_validate(store->db, &purge, &load, &store->err));
    EXPECT_OK(apply_body(store, COMMAND_DELETE, purge.body));
    EXPECT_RUN(c, SUMS("k"), "a|736\nb|1000");
    buf_deinit(&body);
    session_fixture_close(&f);
}

TEST(frozen_selection, an_update_warns_if_history_keeps_the_old_values)
{
    static const char *const cases[][2] = {
        {"UPDATE r SET w = 1", "UPDATE 124"},
        {"UPDATE r SET g = 'x'", "UPDATE 124"},
        {"UPDATE r SET v = 2 WHERE ts >= '2023-12-01Z'", "UPDATE 124"},
        {"UPDATE r SET v = 2 WHERE k = 'c'", "UPDATE 0"},
        {"UPDATE r SET v = 2 WHERE k = 'b'", "WARNING 01000\nUPDATE 0"},
        {"UPDATE r SET k = 'z' WHERE k = 'a'", "WARNING 01000\nUPDATE 124"},
    };
    struct session_fixture f;
    struct session_client *c = open_purged(&f);
    EXPECT_CASES(c, cases);
    EXPECT_CONTAINS(c->message, "the history \"r@1d\" may still count the old values");
    session_fixture_close(&f);
}

TEST(frozen_selection, an_update_of_a_tag_reaches_a_series_that_has_only_history)
{
    static const char *const cases[][2] = {
        {"UPDATE r SET g = k || '1'", "UPDATE 124"},
        {SUMS("g"), "a1|736\nb1|1000"},
        {"UPDATE r x SET g = 'b2' WHERE x.g = 'b1' RETURNING k", ""},
        {SUMS("g"), "a1|736\nb2|1000"},
        {"UPDATE r SET g = n.g FROM (VALUES ('b', 'b3'), ('b', 'b3')) n (k, g) WHERE n.k = r.k",
         "UPDATE 0"},
        {"UPDATE public.r SET g = 'a4' WHERE public.r.k = 'a'", "UPDATE 124"},
        {SUMS("g"), "a4|736\nb3|1000"},
        {"WITH n AS (SELECT 'b' k) UPDATE r SET (g, w) = (DEFAULT, 1) WHERE k IN (TABLE n)",
         "UPDATE 0"},
        {SUMS("g"), "a4|736\nNULL|1000"},
    };
    struct session_fixture f;
    struct session_client *c = open_purged(&f);
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

TEST(frozen_selection, a_delete_by_a_tag_conflicts_with_a_change_of_that_tag)
{
    static const char *const cases[][3] = {
        {"DELETE FROM r WHERE g IS NULL AND ts > '2023-12-05'", "UPDATE r SET g = 'x'",
         "ERROR 40001"},
        {"DELETE FROM r WHERE g = 'old'", "UPDATE r SET g = 'x'", "ERROR 40001"},
        {"DELETE FROM r WHERE g IS NULL", "UPDATE r SET g = 'x' WHERE k = 'b'", "COMMIT"},
        {"DELETE FROM r WHERE k = 'a'", "UPDATE r SET g = 'x'", "COMMIT"},
    };
    /* Only applying the commit notices the change. */
    for (size_t i = 0; i < 2 * SQL_COUNT(cases); i++) {
        struct session_fixture f;
        struct session_client other;
        struct session_client *c = open_purged(&f);
        test_context("case %zu", i);
        session_connect(&other, &f.node);
        EXPECT_OK(set_setting(&f.node.store, "xact_logged_delete_rows", i % 2 == 0 ? "0" : "1000"));
        PREPARE(c, "BEGIN");
        PREPARE(c, cases[i / 2][0]);
        PREPARE(&other, cases[i / 2][1]);
        EXPECT_RUN(c, "COMMIT", cases[i / 2][2]);
        session_disconnect(&other);
        session_fixture_close(&f);
    }
}

TEST(frozen_selection, ended_series_with_only_history_get_a_tag_without_waking)
{
    struct session_fixture f;
    struct session_client *c = open_purged(&f);
    struct fixture *store = &f.node.store;
    PREPARE(c,
            "INSERT INTO r (ts, v, k) SELECT '2023-12-02Z', 1, i FROM generate_series(1, 300) i");
    lead(&f.node);
    PREPARE(c, "SELECT drop_chunks('r', timestamptz '2023-12-05Z')");
    EXPECT_OK(set_setting(store, "ts.series.retire_min_count", "0"));
    EXPECT_OK(set_setting(store, "ts.series.retire_after", "1ms"));
    EXPECT_OK(set_setting(store, "ts.series.per_file", "16"));
    EXPECT_OK(checkpoint(store, NULL));
    retire_with(store, make_retirement(store));
    EXPECT_RUN(c, "UPDATE r SET g = length(k) WHERE k <> 'a'", "UPDATE 0");
    EXPECT_RUN(c, SUMS("g"), "1|1009\n2|90\n3|201\nNULL|736");
    EXPECT_UINT(tsdb_series_woken(store->db), 1); /* the first few go by their keys */
    session_fixture_close(&f);
}

TEST(frozen_selection, an_update_of_a_tag_leaves_a_series_whose_history_is_deleted)
{
    struct session_fixture f;
    struct session_client *c = open_purged(&f);
    PREPARE(c, "UPDATE r SET g = '1' WHERE k = 'a'");
    EXPECT_RUN(c, "UPDATE r SET g = (g::int + 1)::text", "ERROR 22P02");
    EXPECT_CONTAINS(c->hint, "a series that has no rows");
    PREPARE(c, "BEGIN; DELETE FROM r WHERE k = 'b'");
    EXPECT_RUN(c, "UPDATE r SET g = (g::int + 1)::text", "UPDATE 124");
    PREPARE(c, "COMMIT");
    EXPECT_RUN(c, "UPDATE r SET g = (g::int + 1)::text", "UPDATE 124");
    PREPARE(c, "TRUNCATE r");
    EXPECT_RUN(c, "UPDATE r SET g = (g::int / 0)::text", "UPDATE 0");
    session_fixture_close(&f);
}

TEST(frozen_selection, an_update_that_also_moves_times_reaches_a_series_that_has_only_history)
{
    struct session_fixture f;
    struct session_client *c = open_purged(&f);
    EXPECT_RUN(c, "UPDATE r SET g = k || '1', ts = ts + interval '1 s'",
               "WARNING 01000\nUPDATE 124");
    EXPECT_RUN(c, SUMS("g"), "WARNING 01000\na1|736\nb1|1000");
    session_fixture_close(&f);
}

TEST(frozen_selection, not_null_checks_the_tags_of_series_that_have_only_history)
{
    static const char *const cases[][2] = {
        {"UPDATE r SET g = nullif(k, 'b')", "UPDATE 124"},
        {"ALTER TABLE r ALTER g SET NOT NULL", "ERROR 23502"},
        {"BEGIN", "BEGIN"},
        {"UPDATE r SET g = 'set' WHERE g IS NULL", "UPDATE 0"},
        {"ALTER TABLE r ALTER g SET NOT NULL", "ALTER TABLE"},
        {"COMMIT", "COMMIT"},
        {"DELETE FROM r WHERE k = 'a'", "DELETE 124"},
        {"ALTER TABLE r ADD TAG h text NOT NULL", "ERROR 23502"},
        {SUMS("g"), "set|1000"},
    };
    struct session_fixture f;
    struct session_client *c = open_purged(&f);
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

TEST(frozen_selection, an_empty_series_brings_no_null_into_a_tag_that_is_not_null)
{
    struct session_fixture f;
    struct session_client *c = open_purged(&f);
    PREPARE(c, "DELETE FROM r WHERE k = 'a'");
    PREPARE(c, "ALTER TABLE r ALTER g SET NOT NULL");
    PREPARE(c, "INSERT INTO r (ts, v, k, g) VALUES ('2023-12-09Z', 7, 'a', 'new')");
    EXPECT_RUN(c, SUMS("g"), "new|7\nold|1000");
    session_fixture_close(&f);
}

TEST(frozen_selection, a_delete_leaves_the_history_of_a_series_whose_rows_it_skips)
{
    struct session_fixture f;
    struct session_client *c = open_purged(&f);
    EXPECT_RUN(c, "WITH u AS (UPDATE r SET g = 'y' WHERE k = 'a') DELETE FROM r", "DELETE 0");
    EXPECT_RUN(c, SUMS("g"), "y|736");
    session_fixture_close(&f);
}

TEST(frozen_selection, not_null_succeeds_where_no_rewrite_can_remove_an_empty_series)
{
    static const char *const changes[] = {
        "BEGIN; TRUNCATE r",
        "BEGIN; DELETE FROM r WHERE g IS NULL",
        ("BEGIN; DELETE FROM r WHERE g IS NULL; COMMIT; BEGIN; ALTER TABLE r KEEP ROWS FOR 10y, 1d "
         "FOREVER, 7d FOREVER EXCEPT (w)"),
    };
    struct session_fixture f;
    for (size_t i = 0; i < SQL_COUNT(changes); i++) {
        struct session_client *c = open_purged(&f);
        PREPARE(c, changes[i]);
        EXPECT_RUN(c, "ALTER TABLE r ALTER g SET NOT NULL; COMMIT",
                   "WARNING 01000\nALTER TABLE\nCOMMIT");
        session_fixture_close(&f);
    }
}
