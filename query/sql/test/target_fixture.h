/* SPDX-License-Identifier: Apache-2.0 */
/* The series of table a have ended and do not fit into memory. Table b has the same, but active. */
#ifndef TIDEMARK_SQL_TEST_TARGET_FIXTURE_H
#define TIDEMARK_SQL_TEST_TARGET_FIXTURE_H

#include "sql/test/changes_fixture.h"
#include "tsdb/test/fixture_ended.h"

#define FILL                                                                                       \
    "SELECT to_timestamp(t), i, 'h' || i, 's' || i % 3 FROM generate_series(1, 90) i, "            \
    "generate_series(1, 2) t"

UNUSED_OK static struct session_client *open_pair(struct changes *f)
{
    struct session_client *c = changes_open_at(f, CLUSTER_VERSION_5);
    struct fixture *store = &f->node.store;
    EXPECT_OK(set_setting(store, "ts.series.retire_min_count", "0"));
    EXPECT_OK(set_setting(store, "ts.series.retire_after", "1ms"));
    EXPECT_OK(set_setting(store, "ts.series.per_file", "16"));
    EXPECT_OK(set_setting(store, "xact_logged_delete_rows", "2"));
    RUN(c, "INSERT INTO a " FILL);
    EXPECT_OK(checkpoint(store, NULL));
    retire_with(store, make_retirement(store));
    RUN(c, "INSERT INTO b " FILL);
    tsdb_series_set_budget(store->db, 2000);
    EXPECT_RUN(c, "SELECT DISTINCT host FROM a WHERE host LIKE 'h%' ORDER BY 1", "ERROR 53200");
    return c;
}

UNUSED_OK static void expect_equal(struct session_client *c)
{
    EXPECT_RUN(c,
               "SELECT count(*) FROM ((TABLE a EXCEPT ALL TABLE b) UNION ALL (TABLE b EXCEPT ALL "
               "TABLE a)) x",
               "0");
}

UNUSED_OK static void on_both(struct session_client *c, const char *verb, const char *rest)
{
    char text[256];
    char want[256];
    (void)snprintf(text, sizeof text, "%s b %s", verb, rest);
    (void)snprintf(want, sizeof want, "%s", session_run(c, text));
    EXPECT(strstr(want, "ERROR") == NULL);
    text[strlen(verb) + 1] = 'a';
    EXPECT_RUN(c, text, want);
    expect_equal(c);
}

#endif
