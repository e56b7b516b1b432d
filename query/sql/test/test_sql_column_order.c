/* SPDX-License-Identifier: Apache-2.0 */
/* Statements store the same rows in whichever order a table declares its columns. */
#include "sql/test/changes_fixture.h"

enum { FIELD_COUNT = 5, ORDER_COUNT = 120 };

#define INTO "INSERT INTO t (ts, id, n, note, site) VALUES "
#define ALL_ROWS "SELECT " MS ", id, n, note, site FROM t ORDER BY id, ts"

/* Creates the table t with the permutation of that number. */
static void create_in_order(struct session_client *c, size_t number)
{
    const char *fields[FIELD_COUNT] = {"ts timestamptz", "id int", "n int", "note text",
                                       "site text TAG"};
    struct buf text = {0};
    buf_printf(&text, "CREATE TABLE t (");
    for (size_t left = FIELD_COUNT; left > 0; number /= left--) {
        buf_printf(&text, "%s, ", fields[number % left]);
        fields[number % left] = fields[left - 1];
    }
    buf_printf(&text, "PRIMARY KEY (ts, id))%c", 0);
    test_context("%s", (const char *)text.data);
    RUN(c, (const char *)text.data);
    buf_deinit(&text);
}

TEST(sql_column_order, on_conflict_stores_each_value_in_its_column)
{
    struct changes f;
    struct session_client *c = changes_open(&f);
    for (size_t number = 0; number < ORDER_COUNT; number++) {
        create_in_order(c, number);
        EXPECT_RUN(c, INTO "(5, 1, 10, 'a', 'x'), (5, 2, 20, 'b', 'y') ON CONFLICT DO NOTHING",
                   "INSERT 0 2");
        EXPECT_RUN(c,
                   INTO "(5, 1, 2, 'c', 'z'), (6, 2, 30, NULL, 'y') ON CONFLICT (id, ts) DO UPDATE "
                        "SET n = t.n * excluded.n + t.id, note = t.note || excluded.site, "
                        "site = excluded.note",
                   "INSERT 0 2");
        EXPECT_RUN(c, ALL_ROWS, "5|1|21|az|c\n5|2|20|b|y\n6|2|30|NULL|y");
        RUN(c, "DROP TABLE t");
    }
    changes_close(&f);
}

TEST(sql_column_order, a_column_added_after_the_tags_takes_part_in_on_conflict)
{
    struct changes f;
    struct session_client *c = changes_open(&f);
    RUN(c, "CREATE TABLE t (ts timestamptz, n int, host text, PRIMARY KEY (ts, host));"
           "ALTER TABLE t ADD COLUMN share float8");
    RUN(c, "INSERT INTO t VALUES (1, 7, 'x', 0.5) ON CONFLICT DO NOTHING");
    RUN(c, "INSERT INTO t VALUES (1, 8, 'x', 0.25) ON CONFLICT (ts, host) "
           "DO UPDATE SET share = t.share + excluded.share");
    EXPECT_RUN(c, "SELECT n, host, share FROM t", "7|x|0.75");
    changes_close(&f);
}

TEST(sql_column_order, update_and_delete_change_the_rows_that_they_select)
{
    struct changes f;
    struct session_client *c = changes_open(&f);
    for (size_t number = 0; number < ORDER_COUNT; number++) {
        create_in_order(c, number);
        RUN(c, INTO "(5, 1, 2, 'a', 'x'), (5, 2, 1, 'b', 'y'), (6, 2, 3, 'c', 'y')");
        EXPECT_RUN(c, "UPDATE t SET note = note || n, site = site || id WHERE id = 1", "UPDATE 1");
        EXPECT_RUN(c, "DELETE FROM t WHERE n = 1", "DELETE 1");
        EXPECT_RUN(c, ALL_ROWS, "5|1|2|a2|x1\n6|2|3|c|y");
        RUN(c, "DROP TABLE t");
    }
    changes_close(&f);
}
