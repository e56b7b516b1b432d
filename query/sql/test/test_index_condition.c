/* SPDX-License-Identifier: Apache-2.0 */
/* Partial unique indexes. */
#include "sql/test/rivals_fixture.h"
#include "sql/test/tables_fixture.h"

#define AT "'2024-01-01 00:00Z'"
#define INSERT "INSERT INTO t (ts, k, state, n) VALUES "
#define TARGET " ON CONFLICT (k, ts) WHERE state = 'on' "

static const char *const creations[] = {
    "CREATE TABLE t (ts timestamptz NOT NULL, k int, state varchar(9), n int)",
    "CREATE TABLE t (ts timestamptz NOT NULL, k int, state varchar(9), n int) WITH "
    "(tsdb.hypertable, tsdb.partition_column = 'ts')",
    "CREATE TABLE t (ts timestamptz NOT NULL, k int, state varchar(9), n int) WITH "
    "(tsdb.hypertable, tsdb.partition_column = 'ts', tsdb.segmentby = 'k')",
    "CREATE TABLE t (ts timestamptz NOT NULL, k int, state varchar(9), n int) WITH "
    "(tsdb.hypertable, tsdb.partition_column = 'ts', tsdb.segmentby = 'state')",
};

/* Row 2 meets the condition. Rows 1 and 3 have the same key and do not. */
static struct session_client *open_with_index(struct session_fixture *f, size_t creation)
{
    struct session_client *c = session_fixture_open(f);
    test_context("%s", creations[creation]);
    PREPARE(c, creations[creation]);
    PREPARE(c, INSERT "(" AT ", 1, 'off', 1), (" AT ", 1, 'on', 2), (" AT ", 1, NULL, 3)");
    EXPECT_RUN(c, "CREATE UNIQUE INDEX i ON t (k, ts) WHERE n > 1", "ERROR 23505");
    EXPECT_RUN(c, "CREATE UNIQUE INDEX i ON t (k, ts) WHERE state = 'on'", "CREATE INDEX");
    return c;
}

TEST(index_condition, only_the_rows_that_meet_it_have_a_key)
{
    static const char *const cases[][2] = {
        {INSERT "(" AT ", 1, 'on', 4)", "ERROR 23505"},
        {INSERT "(" AT ", 2, 'on', 4), (" AT ", 2, 'on', 5)", "ERROR 23505"},
        {INSERT "(" AT ", 1, 'off', 4), (" AT ", 1, NULL, 5)", "INSERT 0 2"},
        {INSERT "(" AT ", NULL, 'on', 6), (" AT ", NULL, 'on', 7)", "INSERT 0 2"},
        {"UPDATE t SET state = 'on' WHERE n = 1", "ERROR 23505"},
        {"UPDATE t SET k = 1 WHERE n = 6", "ERROR 23505"},
        {"UPDATE t SET n = n WHERE k = 1", "UPDATE 5"},
        {"UPDATE t SET state = 'off' WHERE n = 2", "UPDATE 1"},
        {"UPDATE t SET state = 'on' WHERE n IN (1, 3)", "ERROR 23505"},
        {"UPDATE t SET state = 'on' WHERE n = 3", "UPDATE 1"},
        {"UPDATE t SET state = CASE n WHEN 1 THEN 'on' END WHERE k = 1", "UPDATE 5"},
        {INSERT "(" AT ", 1, 'on', 8)", "ERROR 23505"},
        {"DELETE FROM t WHERE n = 1; " INSERT "(" AT ", 1, 'on', 8)", "DELETE 1\nINSERT 0 1"},
        {"SELECT count(*) FROM t WHERE k = 1 AND ts = " AT, "5"},
    };
    for (size_t i = 0; i < SQL_COUNT(creations); i++) {
        struct session_fixture f;
        struct session_client *c = open_with_index(&f, i);
        EXPECT_CASES(c, cases);
        session_fixture_close(&f);
    }
}

TEST(index_condition, on_conflict_finds_the_row_that_meets_it)
{
    static const char *const cases[][2] = {
        {INSERT "(" AT ", 1, 'on', 9) ON CONFLICT DO NOTHING", "INSERT 0 0"},
        {INSERT "(" AT ", 1, 'on', 9) ON CONFLICT (k, ts) DO NOTHING", "ERROR 42P10"},
        {INSERT "(" AT ", 1, 'on', 9) ON CONFLICT (k, ts) WHERE n > 0 DO NOTHING", "ERROR 42P10"},
        {INSERT "(" AT ", 1, 'on', 9) ON CONFLICT (k, ts) WHERE nope DO NOTHING", "ERROR 42703"},
        {INSERT "(" AT ", 1, 'on', 9) ON CONFLICT ON CONSTRAINT i DO NOTHING", "ERROR 42704"},
        {INSERT "(" AT ", 1, 'on', 9) ON CONFLICT (ts, k) WHERE n > 0 AND (t.\"state\" = 'on') "
                "DO NOTHING",
         "INSERT 0 0"},
        {INSERT "(" AT ", 1, 'on', 10), (" AT ", 1, 'off', 4), (" AT ", 1, 'off', 5)" TARGET
                "DO UPDATE SET n = t.n + excluded.n",
         "INSERT 0 3"},
        {INSERT "(" AT ", 1, 'on', 6), (" AT ", 1, 'on', 7)" TARGET "DO UPDATE SET n = 0",
         "ERROR 21000"},
        {INSERT "(" AT ", 1, 'on', 6)" TARGET "DO UPDATE SET state = 'off'", "INSERT 0 1"},
        {INSERT "(" AT ", 1, 'on', 6), (" AT ", 1, 'on', 7)" TARGET "DO NOTHING", "INSERT 0 1"},
        {"SELECT string_agg(n || coalesce(state, ''), ' ' ORDER BY n) FROM t",
         "1off 3 4off 5off 6on 12off"},
        {"CREATE TABLE u (a int, b bool); CREATE UNIQUE INDEX ON u (a) WHERE NOT b; "
         "INSERT INTO u AS x VALUES (1, false), (1, false) ON CONFLICT (a) WHERE x.b = false "
         "DO NOTHING",
         "CREATE TABLE\nCREATE INDEX\nINSERT 0 1"},
    };
    for (size_t i = 0; i < SQL_COUNT(creations); i++) {
        struct session_fixture f;
        struct session_client *c = open_with_index(&f, i);
        EXPECT_CASES(c, cases);
        session_fixture_close(&f);
    }
}

static void open_rivals(struct rivals *r, size_t creation)
{
    session_node_open(&r->node);
    session_connect(&r->a, &r->node);
    session_connect(&r->b, &r->node);
    test_context("%s", creations[creation]);
    PREPARE(&r->a, creations[creation]);
    PREPARE(&r->a, "CREATE UNIQUE INDEX ON t (k, ts) WHERE state = 'on'");
    PREPARE(&r->a, INSERT "(" AT ", 1, 'off', 1), (" AT ", 1, 'off', 2)");
    rivals_checkpoint(r);
}

TEST(index_condition, only_one_of_two_writers_gets_a_key)
{
    for (size_t i = 0; i < SQL_COUNT(creations); i++) {
        struct rivals r;
        open_rivals(&r, i);
        PREPARE(&r.b, "BEGIN; UPDATE t SET state = 'on' WHERE n = 1");
        while_a_waits(&r, "COMMIT");
        EXPECT_RUN(&r.a, "UPDATE t SET state = 'on' WHERE n = 2", "ERROR 23505");
        PREPARE(&r.b, "BEGIN; UPDATE t SET state = 'off' WHERE n = 1");
        while_a_waits(&r, "COMMIT");
        EXPECT_RUN(&r.a, "UPDATE t SET state = 'on' WHERE n = 2", "UPDATE 1");
        EXPECT_RUN(&r.b, "SELECT n FROM t WHERE state = 'on'", "2");
        rivals_close(&r);
    }
}

/* An insert into a hypertable takes no lock, so only its commit can find the rival's row. */
TEST(index_condition, a_commit_fails_only_if_the_row_of_a_rival_meets_it)
{
    for (size_t i = 1; i < SQL_COUNT(creations); i++) {
        struct rivals r;
        open_rivals(&r, i);
        before_a_proposes(&r, INSERT "(" AT ", 2, 'off', 3)");
        EXPECT_RUN(&r.a, INSERT "(" AT ", 2, 'on', 4)", "INSERT 0 1");
        PREPARE(&r.a, "BEGIN; " INSERT "(" AT ", 1, 'on', 5)");
        PREPARE(&r.b, INSERT "(" AT ", 1, 'on', 6)");
        EXPECT_RUN(&r.a, "COMMIT", "ERROR 23505");
        EXPECT_RUN(&r.b, "SELECT n FROM t WHERE state = 'on' ORDER BY n", "4\n6");
        rivals_close(&r);
    }
}

TEST(index_condition, the_index_follows_the_columns_of_its_condition)
{
    static const char *const cases[][2] = {
        {"ALTER TABLE t RENAME state TO s", "ALTER TABLE"},
        {"SELECT pg_get_indexdef('i'::regclass)",
         "CREATE UNIQUE INDEX i ON public.t USING btree (k, ts) WHERE ((s)::text = 'on'::text)"},
        {"SELECT indnatts, indisunique, indpred IS NULL FROM pg_index "
         "WHERE indexrelid = 'i'::regclass",
         "2|t|f"},
        {"ALTER TABLE t ALTER s TYPE text USING 'on'", "ERROR 23505"},
        {"ALTER TABLE t ALTER s TYPE int USING 1", "ERROR 42883"},
        {"ALTER TABLE t ALTER s TYPE text", "ALTER TABLE"},
        {"INSERT INTO t VALUES (" AT ", 1, 'on', 4)", "ERROR 23505"},
        {"ALTER TABLE t ADD UNIQUE USING INDEX i", "ERROR 42809"},
    };
    for (size_t i = 0; i < SQL_COUNT(creations); i++) {
        struct session_fixture f;
        struct session_client *c = open_with_index(&f, i);
        EXPECT_CASES(c, cases);
        PREPARE(c, "ALTER TABLE t DROP s");
        EXPECT_RUN(c, "SELECT to_regclass('i') IS NULL", "t");
        session_fixture_close(&f);
    }
}

TEST(index_condition, the_index_is_no_key_of_its_table)
{
    static const char *const cases[][2] = {
        {"CREATE TABLE c (k int, ts timestamptz, FOREIGN KEY (k, ts) REFERENCES t (k, ts))",
         "ERROR 42830"},
        {"SELECT count(*) FROM t a JOIN t b USING (k, ts)", "9"},
        {"CREATE TABLE u (LIKE t INCLUDING ALL)", "CREATE TABLE"},
        {"INSERT INTO u SELECT * FROM t", "INSERT 0 3"},
        {"INSERT INTO u SELECT * FROM t", "ERROR 23505"},
        {"CREATE UNIQUE INDEX ON u (n) WHERE ts > " AT, "CREATE INDEX"},
        {"SELECT FROM create_hypertable('u', 'ts', migrate_data => true)", "ERROR 42P16"},
        {"CREATE UNIQUE INDEX ON m (time, host) WHERE i > 0", "ERROR 0A000"},
    };
    struct session_fixture f;
    struct session_client *c = open_with_index(&f, 0);
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

TEST(index_condition, an_error_in_it_fails_the_statement)
{
    static const char *const cases[][2] = {
        {"CREATE UNIQUE INDEX ON t (k) WHERE 6 / n = 1", "CREATE INDEX"},
        {INSERT "(" AT ", 5, 'off', 0)", "ERROR 22012"},
        {INSERT "(" AT ", 5, 'off', 0) ON CONFLICT DO NOTHING", "ERROR 22012"},
        {INSERT "(" AT ", NULL, 'off', 9)", "INSERT 0 1"},
        {"CREATE UNIQUE INDEX ON t (k) WHERE 6 / (n - 9) = 1", "ERROR 22012"},
    };
    struct session_fixture f;
    struct session_client *c = open_with_index(&f, 0);
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}
