/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/target_fixture.h"

static void change_by_tags(struct session_client *c)
{
    on_both(c, "UPDATE", "SET site = 'new' WHERE site = 's1'");
    on_both(c, "UPDATE", "SET site = nullif(right(host, 1), '3') || site WHERE host LIKE 'h__'");
    on_both(c, "DELETE FROM", "WHERE site LIKE '%new' AND ts > to_timestamp(1)");
    on_both(c, "DELETE FROM", "WHERE site IS NULL");
    on_both(c, "DELETE FROM", "WHERE substr(host, 2)::int IN (SELECT generate_series(40, 70))");
}

TEST(target_rows, deletes_and_retags_neither_load_nor_wake_their_series)
{
    struct changes f;
    struct session_client *c = open_pair(&f);
    change_by_tags(c);
    EXPECT(tsdb_series_woken(f.node.store.db) <= 5);
    retire_with(&f.node.store, make_retirement(&f.node.store));
    expect_equal(c);
    changes_close(&f);
}

TEST(target_rows, a_transaction_reads_and_continues_its_changes)
{
    struct changes f;
    struct session_client *c = open_pair(&f);
    RUN(c, "BEGIN");
    on_both(c, "SELECT site FROM", "WHERE host = 'h88'");
    on_both(c, "INSERT INTO", "VALUES (to_timestamp(2), 0, 'h50')");
    change_by_tags(c);
    on_both(c, "SELECT site FROM", "WHERE host = 'h88'");
    on_both(c, "INSERT INTO", "VALUES (to_timestamp(2), 0, 'h60')");
    on_both(c, "UPDATE", "SET site = site || '!' WHERE host = 'h85'");
    RUN(c, "COMMIT");
    expect_equal(c);
    changes_close(&f);
}

TEST(target_rows, a_change_by_id_conflicts_with_one_of_the_same_series)
{
    static const char *const cases[][3] = {
        {"DELETE FROM a WHERE site = 's1'", "UPDATE a SET v = 0 WHERE host = 'h88'", "ERROR 40001"},
        {"DELETE FROM a WHERE site = 's1'", "UPDATE a SET v = 0 WHERE host = 'h89'", "COMMIT"},
        {"UPDATE a SET v = 0 WHERE host = 'h88'", "DELETE FROM a WHERE site = 's1'", "ERROR 40001"},
        {"UPDATE a SET site = 'x'", "UPDATE a SET site = 'y' WHERE host = 'h88'", "ERROR 40001"},
        {"UPDATE a SET site = 'y' WHERE host = 'h88'", "UPDATE a SET site = 'x'", "ERROR 40001"},
    };
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        struct changes f;
        struct session_client *c = open_pair(&f);
        RUN(c, "BEGIN ISOLATION LEVEL REPEATABLE READ");
        RUN(c, cases[i][0]);
        RUN(&f.other, cases[i][1]);
        EXPECT_RUN(c, "COMMIT", cases[i][2]);
        changes_close(&f);
    }
}
