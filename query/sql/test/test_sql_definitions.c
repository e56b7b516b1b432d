/* SPDX-License-Identifier: Apache-2.0 */
/* The statements that define and show databases and tables. */
#include "base/mem.h"
#include "sql/test/session_fixture.h"

/* The statement that SHOW CREATE TABLE prints must make the same table again. */
static void expect_definition(struct session_client *c, const char *want)
{
    char *row = mem_format("t|%s", want);
    EXPECT_RUN(c, "SHOW CREATE TABLE t", row);
    EXPECT_RUN(c, "DROP TABLE t", "DROP TABLE");
    EXPECT_RUN(c, want, "NOTICE 00000\nCREATE TABLE");
    EXPECT_RUN(c, "SHOW CREATE TABLE t", row);
    mem_free(row);
}

TEST(sql_definitions, a_table_with_tags_has_the_types_of_both_dialects)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_RUN(
        c,
        "CREATE TABLE t (ts TIMESTAMP(3) NOT NULL, a double, b float(24), c string, "
        "d nvarchar(5), e varbytes(7), \"F g\" uint64 NOT NULL) ATTRIBUTES (h char(2), "
        "i int NULL, k bool) PRIMARY TAGS (h, i) RETENTIONS 2 weeks PARTITION INTERVAL 1h30m",
        "NOTICE 00000\nNOTICE 00000\nCREATE TABLE");
    expect_definition(c,
                      "CREATE TABLE t (\n    ts timestamptz(3) NOT NULL,\n    a double precision,\n"
                      "    b real,\n    c text,\n    d varchar(20),\n    e varbytes(7),\n"
                      "    \"F g\" uint64 NOT NULL\n) TAGS (\n    h varchar(2) NOT NULL,\n"
                      "    i integer NULL,\n    k boolean\n) PRIMARY TAGS (h, i) RETENTIONS 14d");
    EXPECT_RUN(c, "SHOW TAGS FROM t", "h|varchar(2)|f|t|t\ni|integer|t|t|t\nk|boolean|t|t|f");
    EXPECT_RUN(c, "SHOW TABLES", "m|NULL\nt|14d");
    EXPECT_RUN(c, "INSERT INTO t (ts, h, \"F g\") VALUES (1, 'a', 18446744073709551615)",
               "INSERT 0 1");
    EXPECT_RUN(c, "SELECT \"F g\" FROM t", "18446744073709551615");
    EXPECT_RUN(c, "INSERT INTO t (ts, h, \"F g\") VALUES (1, 'a', -1)", "ERROR 22003");
    session_fixture_close(&f);
}

TEST(sql_definitions, a_table_with_a_primary_key_keeps_the_order_of_its_columns)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_RUN(c,
               "CREATE TABLE t (host text, ts timestamptz, note text, PRIMARY KEY (host, ts));"
               "ALTER TABLE t ADD v int; INSERT INTO t VALUES ('a', 1000, 'n', 5)",
               "NOTICE 00000\nCREATE TABLE\nALTER TABLE\nINSERT 0 1");
    EXPECT_RUN(c, "SELECT * FROM t", "a|1970-01-01 00:00:01+00|n|5");
    EXPECT_RUN(c, "SELECT last(v) FROM t WHERE host = 'a'", "5");
    EXPECT_RUN(c,
               "SELECT attname, col_description(attrelid, attnum) FROM pg_attribute "
               "WHERE attrelid = 't'::regclass AND attnum > 0 ORDER BY attnum",
               "host|tag (primary)\nts|NULL\nnote|NULL\nv|NULL");
    EXPECT_RUN(c, "SELECT indkey FROM pg_index WHERE indrelid = 't'::regclass", "2 1");
    EXPECT_RUN(c, "SELECT objsubid FROM pg_description WHERE objoid = 't'::regclass", "1");
    expect_definition(c,
                      "CREATE TABLE t (\n    host text NOT NULL,\n    ts timestamptz(6) NOT NULL,\n"
                      "    note text,\n    v integer,\n    PRIMARY KEY (ts, host)\n)");
    session_fixture_close(&f);
}

TEST(sql_definitions, a_table_that_cannot_be_stored_is_refused)
{
    static const char *const cases[][2] = {
        {"(v int, ts timestamptz) TAGS (h text) PRIMARY TAGS (h)", "ERROR 42P16"},
        {"(ts timestamptz PRIMARY KEY) TAGS (h text) PRIMARY TAGS (h)", "ERROR 42P16"},
        {"(ts timestamptz, v int) TAGS (h text) PRIMARY TAGS (v)", "ERROR 42P16"},
        {"(ts timestamptz, PRIMARY KEY (ts, h))", "ERROR 42703"},
        {"(ts timestamptz PRIMARY KEY, ts int)", "ERROR 42701"},
        {"(ts timestamptz(7) PRIMARY KEY)", "ERROR 0A000"},
        {"(ts timestamptz(3) PRIMARY KEY, u timestamptz(9))", "ERROR 0A000"},
        {"(ts timestamptz PRIMARY KEY) RETENTIONS 30", "ERROR 22023"},
        {"(ts timestamptz PRIMARY KEY) RETENTIONS '1d x'", "ERROR 22023"},
        {"(ts timestamptz PRIMARY KEY) RETENTIONS 5000y", "ERROR 54000"},
    };
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        char *text = mem_format("CREATE TABLE t %s", cases[i][0]);
        test_context("%s", text);
        EXPECT_RUN(c, text, cases[i][1]);
        mem_free(text);
    }
    EXPECT_RUN(c, "CREATE TABLE m (ts timestamptz PRIMARY KEY)", "ERROR 42P07");
    EXPECT_RUN(c, "CREATE TABLE IF NOT EXISTS m (ts timestamptz PRIMARY KEY)",
               "NOTICE 42P07\nCREATE TABLE");
    EXPECT_RUN(c, "CREATE TABLE nope.t (ts timestamptz PRIMARY KEY)", "ERROR 3D000");
    EXPECT_RUN(c, "SHOW TABLES", "m|NULL");
    session_fixture_close(&f);
}

TEST(sql_definitions, the_default_database_always_exists)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_RUN(c, "SHOW DATABASES; SHOW TABLES FROM defaultdb", "d|NULL\ndefaultdb|NULL");
    EXPECT_RUN(c, "CREATE DATABASE defaultdb", "ERROR 42P04");
    EXPECT_RUN(c, "CREATE TABLE defaultdb.t (ts timestamptz PRIMARY KEY)",
               "NOTICE 00000\nCREATE TABLE");
    EXPECT_RUN(c, "INSERT INTO defaultdb.public.t VALUES (1)", "INSERT 0 1");
    EXPECT_RUN(c, "DROP DATABASE defaultdb", "ERROR 2BP01");
    EXPECT_RUN(c, "DROP DATABASE defaultdb CASCADE", "DROP DATABASE");
    EXPECT_RUN(c, "SHOW DATABASES; USE defaultdb", "d|NULL\ndefaultdb|NULL\nSET");
    session_fixture_close(&f);
}

TEST(sql_definitions, new_tables_take_the_retention_of_their_database)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_RUN(c, "CREATE TS DATABASE e RETENTIONS 30d; USE e", "CREATE TS DATABASE\nSET");
    EXPECT_RUN(c, "CREATE DATABASE IF NOT EXISTS e", "NOTICE 42P04\nCREATE DATABASE");
    EXPECT_RUN(c, "CREATE TABLE a (ts timestamptz PRIMARY KEY)", "NOTICE 00000\nCREATE TABLE");
    EXPECT_RUN(c, "ALTER TS DATABASE e SET RETENTIONS = '36 hours'",
               "NOTICE 00000\nALTER TS DATABASE");
    EXPECT_RUN(c, "CREATE TABLE b (ts timestamptz PRIMARY KEY)", "NOTICE 00000\nCREATE TABLE");
    EXPECT_RUN(c, "CREATE TABLE t (ts timestamptz PRIMARY KEY) RETENTIONS 0",
               "NOTICE 00000\nCREATE TABLE");
    EXPECT_RUN(c, "SHOW TABLES; SHOW CREATE DATABASE e",
               "a|30d\nb|36h\nt|NULL\ne|CREATE TS DATABASE e RETENTIONS 36h");
    expect_definition(c, "CREATE TABLE t (\n    ts timestamptz(6) NOT NULL,\n    PRIMARY KEY (ts)\n"
                         ") RETENTIONS 0d");
    EXPECT_RUN(c, "DROP DATABASE nope", "ERROR 3D000");
    EXPECT_RUN(c, "DROP DATABASE IF EXISTS nope", "NOTICE 00000\nDROP DATABASE");
    EXPECT_RUN(c, "CREATE DATABASE \"a/b\"", "ERROR 42602");
    session_fixture_close(&f);
}

TEST(sql_definitions, alter_table_applies_all_its_actions_or_none)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_RUN(c, "CREATE TABLE t (ts timestamptz, a int2, b text) TAGS (h text) PRIMARY TAGS (h)",
               "NOTICE 00000\nCREATE TABLE");
    EXPECT_RUN(c, "INSERT INTO t VALUES (1000, 1, 'x', 'h')", "INSERT 0 1");
    EXPECT_RUN(c, "ALTER TABLE t ADD c int, ADD a int", "ERROR 42701");
    EXPECT_RUN(c, "ALTER TABLE t DROP b, DROP h", "ERROR 42P16");
    EXPECT_RUN(c, "ALTER TABLE t RENAME nope TO c", "ERROR 42703");
    EXPECT_RUN(c, "ALTER TABLE t ALTER b TYPE int", "ERROR 42804");
    EXPECT_RUN(c, "ALTER TABLE t ADD c int NOT NULL", "ERROR 23502");
    EXPECT_RUN(c, "ALTER TABLE t ADD COLUMN IF NOT EXISTS a int, DROP IF EXISTS c",
               "NOTICE 42701\nNOTICE 00000\nALTER TABLE");
    EXPECT_RUN(c, "ALTER TABLE IF EXISTS nope DROP a", "NOTICE 00000\nALTER TABLE");
    EXPECT_RUN(c, "SELECT * FROM t", "1970-01-01 00:00:01+00|1|x|h");
    EXPECT_RUN(c,
               "ALTER TABLE t ALTER COLUMN a TYPE bigint, DROP COLUMN b, RENAME COLUMN a TO n, "
               "ADD TAG rack int, ADD PRIMARY TAG site text, SET RETENTIONS = 100y",
               "ALTER TABLE");
    EXPECT_RUN(c, "SHOW COLUMNS FROM t; SHOW RETENTIONS ON TABLE t",
               "ts|timestamptz(6)|f|f|t\nn|bigint|t|f|f\nh|text|f|t|t\nrack|integer|t|t|f\n"
               "site|text|t|t|t\nt|36500d");
    session_fixture_close(&f);
}

TEST(sql_definitions, what_loses_data_waits_for_the_commit)
{
    static const char *const statements[] = {"DROP TABLE m", "TRUNCATE m", "ALTER TABLE m DROP i",
                                             "ALTER TABLE m ADD k int, SET RETENTIONS 1s",
                                             "DROP DATABASE d CASCADE"};
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_RUN(c, "INSERT INTO m (time, host, i) VALUES (1, 'a', 7)", "INSERT 0 1");
    uint64_t proposals = f.node.proposal_count;
    for (size_t i = 0; i < SQL_COUNT(statements); i++) {
        test_context("%s", statements[i]);
        EXPECT_RUN(c, "BEGIN", "BEGIN");
        EXPECT(strstr(session_run(c, statements[i]), "ERROR") == NULL);
        EXPECT_RUN(c, "ROLLBACK; SELECT i FROM m", "ROLLBACK\n7");
    }
    EXPECT_RUN(c, "DROP TABLE m, nope", "ERROR 42P01");
    EXPECT_UINT(f.node.proposal_count, proposals);
    EXPECT_RUN(c, "TRUNCATE TABLE m", "TRUNCATE TABLE");
    EXPECT_RUN(c, "SELECT count(*) FROM m", "0");
    EXPECT_RUN(c,
               "DROP TABLE IF EXISTS m, nope; CREATE TABLE m (ts timestamptz PRIMARY KEY); "
               "INSERT INTO m VALUES (1000)",
               "NOTICE 00000\nDROP TABLE\nNOTICE 00000\nCREATE TABLE\nINSERT 0 1");
    EXPECT_RUN(c, "TABLE m", "1970-01-01 00:00:01+00");
    session_fixture_close(&f);
}

TEST(sql_definitions, show_cardinality_lists_the_largest_table_first)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_RUN(c,
               "CREATE TABLE t (ts timestamp NOT NULL, v int) TAGS (site int NOT NULL, "
               "pod int NOT NULL, note text) PRIMARY TAGS (site, pod)",
               "NOTICE 00000\nCREATE TABLE");
    EXPECT_RUN(c, "INSERT INTO t SELECT now(), 1, i % 2, i, 'x' FROM generate_series(1, 50) i",
               "INSERT 0 50");
    EXPECT_RUN(c, "SET CLUSTER SETTING ts.series.max_per_table = 70", "SET CLUSTER SETTING");
    EXPECT_RUN(c, "DROP TABLE m", "DROP TABLE");
    EXPECT_RUN(c, "CREATE TABLE a (ts timestamp PRIMARY KEY, v int)", "NOTICE 00000\nCREATE TABLE");
    EXPECT_RUN(c, "SHOW CARDINALITY",
               "d|t|50|70|pod|50\n"
               "d|a|0|70|NULL|NULL");
    EXPECT_RUN(c, "SHOW CARDINALITY FROM t", "site|2\npod|50");
    session_fixture_close(&f);
}
