/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/restore_fixture.h"

#define NULL_ROW "INSERT INTO t VALUES ('1970-01-01 00:10Z', NULL); "
#define KEEP_HOURS "ALTER TABLE t KEEP ROWS FOR 100y, 1h FOREVER"
#define SET_NOT_NULL "ALTER TABLE t ALTER v SET NOT NULL; "
#define OF_ALL_TIMES " FROM t WHERE ts > '-infinity'"

static struct session_client *open_with_frozen_hour(struct restore_fixture *f,
                                                    const char *statements)
{
    struct session_client *c = restore_fixture_open(f, TABLE_T);
    PREPARE(c, statements);
    lead(&f->session.node);
    PREPARE(c, "SELECT drop_chunks('t', timestamptz '1980-01-01')");
    return c;
}

TEST(stored_counts, not_null_changes_no_count_of_a_frozen_bucket)
{
    struct restore_fixture f;
    struct session_client *c =
        open_with_frozen_hour(&f, NULL_ROW KEEP_HOURS "; " VIEW_V("count(v)"));
    PREPARE(c, SET_NOT_NULL);
    EXPECT_RUN(c, "SELECT count(v), count(*)" OF_ALL_TIMES, "3|4");
    EXPECT_RUN(c, "SELECT sum(count) FROM v", "3");
    PREPARE(c, "ALTER TABLE t ADD c int NOT NULL DEFAULT 1");
    EXPECT_RUN(c, "SELECT count(c), sum(c)" OF_ALL_TIMES, "1|1");
    session_fixture_close(&f.session);
}

TEST(stored_counts, rows_stand_in_for_a_count_that_history_lacks)
{
    struct restore_fixture f;
    struct session_client *c = open_with_frozen_hour(&f, SET_NOT_NULL VIEW_V("count(*)"));
    PREPARE(c, KEEP_HOURS);
    PREPARE(c, "ALTER TABLE t LOAD HISTORY FROM v");
    EXPECT_RUN(c, "SELECT count(v)" OF_ALL_TIMES, "3");
    PREPARE(c, KEEP_HOURS " EXCEPT (v)");
    EXPECT_RUN(c, "SELECT count(v)" OF_ALL_TIMES, "3");
    session_fixture_close(&f.session);
    c = open_with_frozen_hour(&f, SET_NOT_NULL "ALTER TABLE t ADD w int DEFAULT 1; " KEEP_HOURS);
    EXPECT_RUN(c, "SELECT count(v)" OF_ALL_TIMES " AND w IS NOT NULL", "3");
    session_fixture_close(&f.session);
}

#define DROP_NOT_NULL "ALTER TABLE t ALTER v DROP NOT NULL; "
#define IMPORT_INTO_W                                                                              \
    "CREATE MATERIALIZED VIEW w AS SELECT time_bucket('1h', ts), count(v) FROM t GROUP BY 1 WITH " \
    "NO DATA; INSERT INTO w (\"stored buckets\") SELECT export_buckets('v')"

TEST(stored_counts, a_view_and_its_export_outlast_a_change_of_not_null)
{
    static const char *const cases[][2] = {
        {NULL_ROW VIEW_V("count(v)"), SET_NOT_NULL},
        {SET_NOT_NULL VIEW_V("count(v)"),
         DROP_NOT_NULL "INSERT INTO t VALUES ('2001-01-01', NULL)"},
    };
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        struct restore_fixture f;
        struct session_client *c = open_with_frozen_hour(&f, cases[i][0]);
        PREPARE(c, "CREATE MATERIALIZED VIEW d AS SELECT time_bucket('1d', b), sum(count) FROM v "
                   "GROUP BY 1 WITH NO DATA");
        PREPARE(c, cases[i][1]);
        PREPARE(c, IMPORT_INTO_W);
        EXPECT_RUN(c, "SELECT sum(count) FROM v; SELECT sum(count) FROM w; SELECT sum(sum) FROM d",
                   "3\n3\n3");
        session_fixture_close(&f.session);
    }
}

/* count(*) has the layout that 0.5.0 gave to count(v). */
TEST(stored_counts, buckets_that_count_only_rows_are_imported_and_restored)
{
    struct restore_fixture f;
    struct session_client *c = open_with_frozen_hour(&f, SET_NOT_NULL VIEW_V("count(*)"));
    restore_fixture_back_up(&f);
    PREPARE(c, IMPORT_INTO_W);
    PREPARE(c, "DROP MATERIALIZED VIEW v; " VIEW_V("count(v)"));
    lead(&f.session.node);
    PREPARE(c, "RESTORE MATERIALIZED VIEW v FROM BACKUP '/b'");
    PREPARE(c, DROP_NOT_NULL);
    EXPECT_RUN(c, "SELECT sum(count) FROM v; SELECT sum(count) FROM w", "3\n3");
    session_fixture_close(&f.session);
}

TEST(stored_counts, not_null_stays_while_a_view_counts_rows_in_its_place)
{
    struct buf text = {0};
    buf_printf(&text, "CREATE TABLE t (ts timestamptz PRIMARY KEY, v int NOT NULL");
    for (int i = 0; i <= ROLLUP_MEASURES_MAX; i++) {
        buf_printf(&text, ", c%d int NOT NULL", i);
    }
    buf_printf(&text, "); CREATE MATERIALIZED VIEW v AS SELECT time_bucket('1h', ts), last(v, ts)");
    for (int i = 0; i <= ROLLUP_MEASURES_MAX; i++) {
        buf_printf(&text, ", count(c%d) n%d", i, i);
    }
    buf_printf(&text, " FROM t GROUP BY 1 WITH NO DATA%c", 0);
    struct restore_fixture f;
    struct session_client *c = restore_fixture_open(&f, (const char *)text.data);
    buf_deinit(&text);
    EXPECT_RUN(c, "ALTER TABLE t ALTER c7 DROP NOT NULL", "ERROR 2BP01");
    PREPARE(c, DROP_NOT_NULL "TABLE v");
    session_fixture_close(&f.session);
}
