/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/views_fixture.h"

TEST(keep_clause, an_unfit_policy_is_refused_with_its_reason)
{
    static const char *const cases[][2] = {
        {"ALTER TABLE m KEEP ROWS FOR 6M, 1h FOREVER", "mon for months"},
        {"ALTER TABLE m KEEP ROWS FOR 0d, 1h FOREVER", "FOREVER"},
        {"ALTER TABLE m KEEP ROWS FOR 1d", "omits the level 1h"},
        {"ALTER DATABASE d KEEP ROWS FOREVER", "omits the level 1h"},
        {"ALTER DATABASE d SET default_keep = 'ROWS FOR 1d'", "omits the level 1h"},
        {"ALTER TABLE m KEEP ROWS FOR 1d EXCEPT (s)", "needs a level"},
        {"CREATE TABLE p (n int); ALTER TABLE p KEEP ROWS FOR 1d", "time-series"},
        {"ALTER TABLE m KEEP ROWS FOR 9d, 1h FOR 8d", "at least as long"},
        {"ALTER TABLE m KEEP ROWS FOR 1d, 1h FOR 8d, 90m FOREVER", "multiple"},
        {"ALTER TABLE m KEEP ROWS FOR 1d, 1d FOREVER", "omits the level 1h"},
        {"ALTER DATABASE d KEEP ROWS FOR 1d, 1d FOREVER", "omits the level 1h"},
        {"ALTER DATABASE d KEEP ROWS FOR 1d, 1h FOREVER EXCEPT (s)", "one table"},
        {"ALTER TABLE m KEEP ROWS FOR 1d, 1h FOREVER EXCEPT (host)", "the tags"},
        {"CREATE TABLE o (n int); ALTER TABLE o KEEP ROWS FOR 1d, 1h FOREVER", "time-series"},
        {"CREATE TABLE h (ts timestamptz) WITH (tsdb.hypertable); SELECT drop_chunks('h', now())",
         "this transaction"},
        {"TABLE \"m@1h\"", "through its table"},
        {"DELETE FROM \"m@1h\"", "through its table"},
        {"DROP MATERIALIZED VIEW \"m@1h\"", "follows its table"},
        {"ALTER MATERIALIZED VIEW \"m@1h\" RENAME TO x", "follows its table"},
    };
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "ALTER DATABASE d KEEP ROWS FOR 30d, 1h FOR 5y");
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        test_context("%s", cases[i][0]);
        EXPECT_CONTAINS(session_run(c, cases[i][0]), "ERROR");
        EXPECT_CONTAINS(c->message, cases[i][1]);
    }
    session_fixture_close(&f);
}

TEST(keep_clause, a_database_covers_later_tables_without_their_own_policy)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "ALTER TABLE m DROP HISTORY");
    PREPARE(c, "ALTER DATABASE d KEEP ROWS FOR 30d, 1h FOR 5y");
    PREPARE(c, "BEGIN; CREATE TABLE h (ts timestamptz, k text, v int); SELECT "
               "create_hypertable('h', 'ts'); CREATE INDEX ON h (k, ts); " REPLACING_TABLE
               "; TRUNCATE r; ALTER TABLE r RENAME TO s; COMMIT");
    EXPECT_RUN(c, "SELECT relname FROM pg_stat_materialized_views", "h@1h\ns@1h");
    EXPECT_RUN(c, "SELECT relname FROM pg_class WHERE relname LIKE '%@%'", "");
    EXPECT(stored_table(&f, "h")->retention_ms == stored_table(&f, "s")->retention_ms);
    PREPARE(c, "DROP TABLE h");
    PREPARE(c, "ALTER DATABASE d DROP HISTORY");
    EXPECT_RUN(c, "SELECT relname FROM pg_stat_materialized_views", "");
    session_fixture_close(&f);
}

TEST(keep_clause, it_counts_the_rows_that_are_older_than_the_last_level)
{
    struct session_fixture f;
    struct session_client *c = views_fixture_open(&f, REPLACING_TABLE, "SELECT");
    PREPARE(c, "ALTER DATABASE d KEEP ROWS FOR 1d, 1h FOR 5d, 1d FOR 10d");
    EXPECT_CONTAINS(c->message, "701 rows of \"r\" older than 10d will expire and leave no");
    PREPARE(c, "ALTER TABLE r KEEP ROWS FOR 1d, 1h FOR 5d, 1d FOR 11d");
    EXPECT_CONTAINS(c->message, "697 rows of \"r\" older than 11d will expire and leave no");
    EXPECT_RUN(c, "ALTER TABLE r KEEP ROWS FOR 1d, 1h FOR 5d, 1d FOR 1y",
               "NOTICE 00000\nALTER TABLE");
    session_fixture_close(&f);
}

TEST(keep_clause, a_database_names_its_ordinary_tables)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "CREATE TABLE o (n serial); CREATE TABLE p (n int); CREATE VIEW w AS TABLE o");
    PREPARE(c, "ALTER DATABASE d KEEP ROWS FOR 1d, 1h FOREVER");
    EXPECT_CONTAINS(c->message, "the rows of \"o\", \"p\" do not expire and get no history");
    session_fixture_close(&f);
}
