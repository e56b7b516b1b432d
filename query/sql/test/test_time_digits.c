/* SPDX-License-Identifier: Apache-2.0 */
/* Times with more than six decimals, and null arguments of time_bucket() (binder/bind_times.c). */
#include "sql/test/tables_fixture.h"

#define FINE "'2022-05-06 07:08:09.99999961Z'"
#define FINER "'2022-05-06 07:08:09.999999612Z'"

TEST(time_digits, a_query_without_nanoseconds_rounds_as_storing_does)
{
    static const char *const cases[][2] = {
        {"SELECT " FINE "::timestamptz, ARRAY[time '01:02:03.0000009']",
         "2022-05-06 07:08:10+00|{01:02:03.000001}"},
        {"SELECT count(*) FROM o WHERE z = " FINE " AND l IN (" FINE ", now()) AND t = " FINE, "1"},
        {"SELECT count(*) FROM o WHERE z = ANY ('{2022-05-06 07:08:09.9999996Z}')", "1"},
        {"SELECT count(*) FROM r WHERE z = " FINE, "1"},
        {"UPDATE o SET l = now(), t = NULL WHERE z = " FINE, "UPDATE 1"},
        {"PREPARE p AS DELETE FROM r WHERE z = $1; EXECUTE p(" FINE ")", "PREPARE\nDELETE 1"},
    };
    struct session_fixture f;
    struct session_client *c = tables_fixture_open(&f);
    PREPARE(c, "CREATE TABLE o (z timestamptz, l timestamp, t time); "
               "CREATE TABLE r (z timestamptz PRIMARY KEY, v int)");
    PREPARE(c, "INSERT INTO o VALUES (" FINE ", " FINE ", " FINE "); "
               "INSERT INTO r VALUES (" FINE ", 1)");
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

TEST(time_digits, a_time_is_rounded_before_it_is_converted_further)
{
    static const char *const cases[][2] = {
        {"SELECT timestamp '2021-02-28 23:59:59.9999997'::date, timestamp " FINE "::text, "
         "timestamp '2021-02-28 23:59:59.9999997'::time",
         "2021-03-01|2022-05-06 07:08:10|00:00:00"},
        {"SELECT z = s::timestamptz, z = ANY (ARRAY[s]::timestamptz[]), i = '2.0000017 s' FROM o",
         "t|t|t"},
        {"SELECT max(s)::timestamptz, s::time FROM o GROUP BY s",
         "2022-05-06 07:08:10+00|07:08:10"},
        {"PREPARE p AS SELECT i = $1 FROM o; EXECUTE p('2.0000017 s')", "PREPARE\nt"},
        {"SELECT epoch_ns(s::timestamptz) % 1000 FROM o", "610"},
        {"SELECT interval '1700 ns' * 1000, interval '0.0000002 s' * 1000",
         "00:00:00.0017|00:00:00.0002"},
        {"CREATE VIEW w AS SELECT interval '1700 ns' * 1000; TABLE w",
         "CREATE VIEW\n00:00:00.0017"},
    };
    struct session_fixture f;
    struct session_client *c = tables_fixture_open(&f);
    PREPARE(c, "CREATE TABLE o (z timestamptz, s text, i interval);"
               "INSERT INTO o VALUES (" FINE ", " FINE ", '2.0000017 s')");
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

/* Release 0.3.0 has stored rows that pass only so. */
TEST(time_digits, a_check_keeps_all_digits)
{
    static const char *const cases[][2] = {
        {"INSERT INTO o VALUES ('2022-05-06 07:08:10Z')", "INSERT 0 1"},
        {"ALTER TABLE o ADD CHECK (z <> " FINE ")", "ALTER TABLE"},
        {"ALTER TABLE o ADD CHECK (z <= " FINE ")", "ERROR 23514"},
    };
    struct session_fixture f;
    struct session_client *c = tables_fixture_open(&f);
    PREPARE(c, "CREATE TABLE o (z timestamptz CHECK (z > " FINE "))");
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

TEST(time_digits, a_table_with_nanoseconds_gets_all_digits)
{
    static const char *const cases[][2] = {
        {"INSERT INTO n (z, v) SELECT timestamptz " FINE ", 1 RETURNING z = " FINE, "t"},
        {"PREPARE p AS INSERT INTO n (z, v) SELECT $1, 2; EXECUTE p(" FINER ")",
         "PREPARE\nINSERT 0 1"},
        {"SELECT epoch_ns(z) % 1000, epoch_ns(d) % 1000 FROM n ORDER BY 1", "610|612\n612|612"},
        {"SELECT z, v FROM n WHERE z = timestamptz " FINER, "2022-05-06 07:08:09.999999+00|2"},
        {"SELECT v FROM w WHERE z > " FINE, "2"},
        {"SELECT count(*) FROM (SELECT time_bucket_gapfill('100 ns', z) FROM n WHERE z > "
         "'2022-05-06 07:08:09.999999Z' AND z <= '2022-05-06 07:08:10Z' GROUP BY 1) g",
         "11"},
        {"SELECT drop_chunks('n', timestamptz " FINER "); SELECT v FROM n", "NOTICE 00000\n2"},
    };
    struct session_fixture f;
    struct session_client *c = tables_fixture_open(&f);
    PREPARE(c,
            "CREATE TABLE n (z timestamptz(9) PRIMARY KEY, v int, d timestamptz(9) DEFAULT " FINER
            "); CREATE VIEW w AS SELECT * FROM n");
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

#define TOKYO(rest) "time_bucket('2 days', z, 'Asia/Tokyo', " rest ")"

TEST(time_digits, with_a_zone_a_null_origin_or_offset_means_none)
{
    static const char *const cases[][2] = {
        {"SELECT " TOKYO("origin => NULL") ", " TOKYO("\"offset\" => NULL") " FROM r",
         "2000-01-04 15:00:00+00|2000-01-04 15:00:00+00"},
        {"SELECT " TOKYO("o, i") " FROM r, (VALUES (timestamptz '2000-01-04+09', NULL::interval), "
                                 "(NULL, '3h')) v (o, i) ORDER BY 1",
         "2000-01-03 15:00:00+00\n2000-01-04 18:00:00+00"},
        {"SELECT time_bucket('1 day', z, NULL::text, NULL, NULL) FROM r", "NULL"},
        {"SELECT * FROM b", "2000-01-04 18:00:00+00|7"},
    };
    struct session_fixture f;
    struct session_client *c = tables_fixture_open(&f);
    PREPARE(c, "CREATE TABLE r (z timestamptz PRIMARY KEY, v int)");
    PREPARE(c, "INSERT INTO r VALUES ('2000-01-05Z', 7)");
    PREPARE(c, "CREATE MATERIALIZED VIEW b AS SELECT " TOKYO(
                   "NULL, interval '3 hours'") ", sum(v) FROM r GROUP BY 1");
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}
