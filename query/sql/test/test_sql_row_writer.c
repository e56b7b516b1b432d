/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/session_fixture.h"

TEST(sql_row_writer, every_stored_type_is_written_as_column_and_as_tag)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_RUN(c,
               "CREATE TABLE t (ts timestamptz, a int2, b int4, c int8, d real, e float8, f bool, "
               "g text, h bytea, i timestamptz) TAGS (k int2, l int8, m real, n float8, o bool, "
               "p text, q bytea, r timestamptz) PRIMARY TAGS (k)",
               "NOTICE 00000\nCREATE TABLE");
    EXPECT_RUN(c,
               "INSERT INTO t VALUES (1000, -1, 2, 3, 0.1, 'NaN', true, 'é', '\\x00ff', "
               "'1960-01-01', -4, 0, 0.1, 1e300, false, '', '\\x01', 2000);"
               "INSERT INTO t (k, ts) VALUES (5, 1000)",
               "INSERT 0 1\nINSERT 0 1");
    EXPECT_RUN(c, "SELECT * FROM t ORDER BY k",
               "1970-01-01 00:00:01+00|-1|2|3|0.1|NaN|t|é|\\x00ff|1960-01-01 00:00:00+00|-4|0|0.1|"
               "1e+300|f||\\x01|1970-01-01 00:00:02+00\n"
               "1970-01-01 00:00:01+00|NULL|NULL|NULL|NULL|NULL|NULL|NULL|NULL|NULL|5|NULL|NULL|"
               "NULL|NULL|NULL|NULL|NULL");
    EXPECT_RUN(c, "INSERT INTO t (k, ts, n) VALUES (6, 1, 'NaN')", "ERROR 22003");
    session_fixture_close(&f);
}

TEST(sql_row_writer, violations_have_the_states_of_postgresql)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_RUN(c,
               "CREATE TABLE t (ts timestamptz, n int2 NOT NULL, s varchar(3)) TAGS (h text) "
               "PRIMARY TAGS (h)",
               "NOTICE 00000\nCREATE TABLE");
    EXPECT_RUN(c, "INSERT INTO t VALUES (1, 1, 'a', 'h'), (2, NULL, 'a', 'h')", "ERROR 23502");
    EXPECT_RUN(c, "INSERT INTO t VALUES (1, 1, 'a')", "ERROR 23502");
    EXPECT_CONTAINS(c->message, "\"h\"");
    EXPECT_RUN(c, "INSERT INTO t VALUES (1, 1, 'abcd', 'h')", "ERROR 22001");
    EXPECT_RUN(c, "INSERT INTO t VALUES (1, 32768, 'a', 'h')", "ERROR 22003");
    EXPECT_RUN(c, "INSERT INTO t VALUES ('infinity', 1, 'a', 'h')", "ERROR 22008");
    EXPECT_RUN(c, "INSERT INTO t VALUES (1700000000000000000, 1, 'a', 'h')", "ERROR 22008");
    EXPECT_CONTAINS(c->hint, "milliseconds");
    EXPECT_RUN(c, "INSERT INTO t VALUES (1, 1, 'a', 'h', 1)", "ERROR 42601");
    EXPECT_RUN(c, "INSERT INTO t (ts, n) VALUES (1)", "ERROR 42601");
    EXPECT_RUN(c, "INSERT INTO t (ts, ts) VALUES (1, 1)", "ERROR 42701");
    EXPECT_RUN(c, "INSERT INTO m (time, hots) VALUES (1, 'a')", "ERROR 42703");
    EXPECT_CONTAINS(c->hint, "\"host\"");
    EXPECT_RUN(c, "INSERT INTO pg_namespace VALUES (1)", "ERROR 42501");
    EXPECT_RUN(c, "SELECT count(*) FROM t", "0");
    session_fixture_close(&f);
}

TEST(sql_row_writer, times_are_rounded_to_the_precision_of_the_table)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_RUN(c,
               "INSERT INTO m (time, host) VALUES ('2024-02-29T23:59:59.9996Z', 'a'), "
               "('1969-12-31 23:59:59.9994-00:30', 'a'), ('9999-01-01 00:00:00.0016+01', 'a')",
               "INSERT 0 3");
    EXPECT_RUN(c, "SELECT time FROM m ORDER BY 1",
               "1970-01-01 00:29:59.999+00\n2024-03-01 00:00:00+00\n9998-12-31 23:00:00.002+00");
    EXPECT_RUN(c, "INSERT INTO m (time, host) VALUES ('2023-02-29 00:00:00', 'a')", "ERROR 22008");
    session_fixture_close(&f);
}

TEST(sql_row_writer, many_rows_and_series_are_split_into_requests)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_RUN(c,
               "INSERT INTO m (time, i, s, host, up) SELECT g, nullif(g % 7, 0), repeat('x', 100), "
               "'h' || g % 300, g % 2 = 0 OR NULL FROM generate_series(1, 21000) g",
               "INSERT 0 21000");
    EXPECT_RUN(c, "SELECT count(*), count(i), sum(i), count(DISTINCT host), count(up) FROM m",
               "21000|18000|63000|300|10500");
    session_fixture_close(&f);
}

TEST(sql_row_writer, a_new_varchar_counts_characters_and_can_only_grow)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_RUN(c,
               "CREATE TABLE t (ts timestamptz, s varchar(2), n nvarchar(1)) TAGS (h char(2), g "
               "varchar(1)) PRIMARY TAGS (h)",
               "NOTICE 00000\nCREATE TABLE");
    EXPECT_RUN(c, "INSERT INTO t VALUES (1, '°C ', 'abcd', 'é', 'ü')", "INSERT 0 1");
    EXPECT_RUN(c, "SELECT s, n, h || '|', g FROM t WHERE h = 'é' AND s = '°C'", "°C|abcd|é||ü");
    EXPECT_RUN(c, "INSERT INTO t (ts, s, h) VALUES (2, 'abc', 'a')", "ERROR 22001");
    EXPECT_RUN(c, "INSERT INTO t (ts, h) SELECT now(), 'abc'", "ERROR 22001");
    EXPECT_RUN(c, "UPDATE t SET g = 'ab'", "ERROR 22001");
    EXPECT_RUN(c, "ALTER TABLE t ALTER s TYPE varchar(1)", "ERROR 22001");
    EXPECT_RUN(c, "ALTER TABLE t ALTER n TYPE varchar(3)", "ERROR 22001");
    EXPECT_RUN(c,
               "ALTER TABLE t ALTER s TYPE varchar(3), ALTER n TYPE varchar(4), ALTER g TYPE text, "
               "ADD m varchar(1)",
               "ALTER TABLE");
    EXPECT_RUN(c, "INSERT INTO t (ts, s, n, h, g, m) VALUES (2, 'äöü', 'äöüß', 'a', 'abcde', 'é')",
               "INSERT 0 1");
    EXPECT_RUN(
        c,
        "SELECT column_name, character_maximum_length, character_octet_length FROM "
        "information_schema.columns WHERE table_name = 't' AND data_type ~ 'vary' ORDER BY 1",
        "h|2|8\nm|1|4\nn|4|16\ns|3|12");
    session_fixture_close(&f);
}
