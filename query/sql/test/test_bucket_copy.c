/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/restore_fixture.h"

#define ROWS_AND_SUM "SELECT count(*), sum(v) FROM t WHERE ts >= '1960-01-01'"

TEST(bucket_copy, frozen_buckets_and_remaining_rows_count_once)
{
    struct restore_fixture f;
    struct session_client *c = restore_fixture_open(
        &f, TABLE_T "INSERT INTO t VALUES ('1970-01-01 05:00Z', 10); " VIEW_V("sum(v)"));
    PREPARE(c, "CREATE MATERIALIZED VIEW w AS SELECT time_bucket('1d', b), sum(sum) FROM v GROUP "
               "BY 1 WITH NO DATA");
    lead(&f.session.node);
    PREPARE(c, "SELECT drop_chunks('t', timestamptz '1970-01-01 02:00Z')");
    PREPARE(c, "ALTER TABLE t KEEP ROWS FOR 100y, 1d FOREVER");
    EXPECT_RUN(c, "SELECT count(*), sum(v) FROM t", "2|10");
    PREPARE(c, "ALTER TABLE t LOAD HISTORY FROM v");
    EXPECT_RUN(c, ROWS_AND_SUM, "4|17");
    PREPARE(c, "ALTER TABLE t LOAD HISTORY FROM w");
    EXPECT_RUN(c, ROWS_AND_SUM, "4|17");
    session_fixture_close(&f.session);
}

TEST(bucket_copy, a_value_beyond_the_live_precision_is_refused)
{
    struct restore_fixture f;
    struct session_client *c = restore_fixture_open(
        &f, "CREATE TABLE t (ts timestamptz(3) PRIMARY KEY, v timestamptz(3)); INSERT INTO t "
            "VALUES ('epoch', '2500-01-01'); " VIEW_V("max(v)"));
    lead(&f.session.node);
    PREPARE(c, "SELECT drop_chunks('t', timestamptz '1980-01-01')");
    restore_fixture_back_up(&f);
    PREPARE(c, "DROP TABLE t CASCADE");
    PREPARE(c,
            "CREATE TABLE t (ts timestamptz(9) PRIMARY KEY, v timestamptz(9)); " VIEW_V("max(v)"));
    EXPECT_RUN(c, "RESTORE MATERIALIZED VIEW v FROM BACKUP '/b'", "ERROR 22003");
    EXPECT_RUN(c, "SELECT count(*) FROM v", "0");
    session_fixture_close(&f.session);
}

/* The series a has only history. */
static struct session_client *open_tagged_history(struct restore_fixture *f)
{
    struct session_client *c = restore_fixture_open(
        f, "CREATE TABLE t (ts timestamptz, v int) TAGS (h text, g text) PRIMARY TAGS (h, g); "
           "INSERT INTO t VALUES ('epoch', 1, 'a', 'x'), ('epoch', 2, 'b', 'x'), ('2000-01-01', 4, "
           "'b', 'x'); ALTER TABLE t KEEP ROWS FOR 100y, 1h FOREVER");
    lead(&f->session.node);
    PREPARE(c, "SELECT drop_chunks('t', timestamptz '1980-01-01')");
    return c;
}

TEST(bucket_copy, totals_are_not_added_to_their_parts)
{
    /* What the view groups by, its loaded time and tag, the outcome, and the totals afterwards. */
    static const char *const cases[][5] = {
        {"", "epoch", "", "ERROR 55000", "3|7"},
        {", h", "epoch", "a", "ERROR 55000", "3|7"},
        {", h", "epoch", "c", "ALTER TABLE", "5|10"},
        {", h", "1969-01-01", "a", "ALTER TABLE", "7|13"},
        {", h", "1969-01-01", "a", "ALTER TABLE", "7|13"},
        {", g", "1969-01-01", "x", "ERROR 55000", "7|13"},
        {", h, g", "1969-01-01", "a", "ERROR 55000", "7|13"},
        {"", "1975-01-01", "", "ALTER TABLE", "9|16"},
    };
    struct restore_fixture f;
    struct session_client *c = open_tagged_history(&f);
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        const char *const *k = cases[i];
        struct buf text = {0};
        buf_printf(&text,
                   "CREATE MATERIALIZED VIEW v AS SELECT time_bucket('1h', ts) b%s, sum(v), "
                   "count(*) FROM t GROUP BY 1%s WITH NO DATA; CREATE VIEW i AS SELECT timestamptz "
                   "'%s' b, '%s' h, '%s' g, 3 sum, 2 count%c",
                   k[0], k[0], k[1], k[2], k[2], 0);
        PREPARE(c, (const char *)text.data);
        buf_deinit(&text);
        PREPARE(c, "REFRESH MATERIALIZED VIEW v LOAD FROZEN FROM i");
        EXPECT_CONTAINS(session_run(c, "ALTER TABLE t LOAD HISTORY FROM v"), k[3]);
        EXPECT_RUN(c, ROWS_AND_SUM, k[4]);
        PREPARE(c, "DROP MATERIALIZED VIEW v; DROP VIEW i");
    }
    session_fixture_close(&f.session);
}

TEST(bucket_copy, a_restored_series_without_rows_gets_the_default_of_a_new_tag)
{
    static const char *const changes[] = {"ALTER TABLE t ADD TAG n text DEFAULT 'd'",
                                          "ALTER TABLE t ADD TAG n text NOT NULL DEFAULT 'd'"};
    for (size_t i = 0; i < SQL_COUNT(changes); i++) {
        struct restore_fixture f;
        struct session_client *c = open_tagged_history(&f);
        restore_fixture_back_up(&f);
        PREPARE(c, "TRUNCATE t");
        PREPARE(c, changes[i]);
        PREPARE(c, RESTORE_T);
        EXPECT_RUN(c, ROWS_AND_SUM " AND n = 'd'", "3|7");
        session_fixture_close(&f.session);
    }
}

TEST(bucket_copy, a_restore_names_the_remedy_for_a_tag_without_a_value)
{
    struct restore_fixture f;
    struct session_client *c = open_tagged_history(&f);
    restore_fixture_back_up(&f);
    PREPARE(c, "DELETE FROM t WHERE h = 'a'");
    PREPARE(c, "ALTER TABLE t ADD TAG n text NOT NULL DEFAULT 'd'");
    PREPARE(c, "ALTER TABLE t ALTER n DROP DEFAULT");
    PREPARE(c, RESTORE_T);
    EXPECT_CONTAINS(c->message, "drop its NOT NULL");
    PREPARE(c, "INSERT INTO t VALUES ('2000-01-01', 8, 'a', 'x', 'own')");
    PREPARE(c, RESTORE_T);
    EXPECT_RUN(c, ROWS_AND_SUM " AND n = 'own'", "2|9");
    session_fixture_close(&f.session);
}
