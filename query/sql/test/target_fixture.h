/* SPDX-License-Identifier: Apache-2.0 */
/* The series of table a have ended and do not fit into memory. Table b has the same, but active. */
#ifndef TIDEMARK_SQL_TEST_TARGET_FIXTURE_H
#define TIDEMARK_SQL_TEST_TARGET_FIXTURE_H

#include "sql/test/changes_fixture.h"
#include "tsdb/ended/loaded_series.h"
#include "tsdb/test/fixture_ended.h"

#define FILL                                                                                       \
    "SELECT to_timestamp(t), i, 'h' || i, 's' || i % 3 FROM generate_series(1, 90) i, "            \
    "generate_series(1, 2) t"

UNUSED_OK static void expect_too_many_to_load(struct fixture *store)
{
    struct tsdb_view *v = tsdb_view_pin(store->db);
    struct table *t = NULL;
    struct series_list list;
    REQUIRE_OK(catalog_find(v->version->catalog, bytes_str("d"), bytes_str("a"), &t, NULL));
    EXPECT_ERR(view_list_ended(v, t, series_all(), &list, &store->err), ERR_FULL);
    mem_free(list.items);
    tsdb_view_unpin(v);
}

UNUSED_OK static struct session_client *open_pair(struct changes *f)
{
    struct session_client *c = changes_open(f);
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
    expect_too_many_to_load(store);
    return c;
}

UNUSED_OK static void expect_equal(struct session_client *c)
{
    EXPECT_RUN(c,
               "SELECT count(*) FROM ((TABLE a EXCEPT ALL TABLE b) UNION ALL (TABLE b EXCEPT ALL "
               "TABLE a)) x",
               "0");
}

/* Runs a statement on each table, whose name replaces every @, and compares the results. */
UNUSED_OK static void on_each(struct session_client *c, const char *pattern)
{
    char text[512];
    char want[8192];
    test_context("%s", pattern);
    for (const char *name = "ba"; *name != '\0'; name++) {
        (void)snprintf(text, sizeof text, "%s", pattern);
        for (char *at; (at = strchr(text, '@')) != NULL;) {
            *at = *name;
        }
        if (*name == 'b') {
            (void)snprintf(want, sizeof want, "%s", session_run(c, text));
        }
    }
    EXPECT(strstr(want, "ERROR") == NULL);
    EXPECT_RUN(c, text, want);
    expect_equal(c);
}

UNUSED_OK static void on_both(struct session_client *c, const char *verb, const char *rest)
{
    char pattern[256];
    (void)snprintf(pattern, sizeof pattern, "%s @ %s", verb, rest);
    on_each(c, pattern);
}

/* Runs each change on new tables. It must change rows, and may wake only one series. */
UNUSED_OK static void expect_changes_by_id(const char *const *patterns, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        struct changes f;
        on_each(open_pair(&f), patterns[i]);
        EXPECT_UINT(tsdb_series_woken(f.node.store.db), 1);
        changes_close(&f);
    }
}

#endif
