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
