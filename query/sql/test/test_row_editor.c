/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/dml/row_editor.h"

#include "sql/test/rivals_fixture.h"
#include "sql/test/tables_fixture.h"

#define T1 "'2020-01-01'"
#define T2 "'2020-01-02'"
#define ROWS "; SELECT string_agg(concat(extract(day FROM ts), k, v), ' ' ORDER BY ts, k, v) FROM h"
#define TABLE(constraints)                                                                         \
    "CREATE TABLE h (ts timestamp, k text, v int" constraints ") WITH (tsdb.hypertable, "          \
    "tsdb.segmentby = 'k')"

TEST(row_editor, a_change_leaves_the_other_rows_of_its_time)
{
    static const char *const cases[][2] = {
        {"INSERT INTO h VALUES (" T1 ", 'a', 1), (" T1 ", 'a', 1), (" T1 ", 'a', 2), (" T1
         ", 'b', 3), (" T2 ", 'a', 4)" ROWS,
         "INSERT 0 5\n1a1 1a1 1a2 1b3 2a4"},
        {"UPDATE h SET v = 5 WHERE v = 2 RETURNING k, v" ROWS, "a|5\n1a1 1a1 1a5 1b3 2a4"},
        {"UPDATE h SET k = 'b' WHERE v = 5" ROWS, "UPDATE 1\n1a1 1a1 1b3 1b5 2a4"},
        {"UPDATE h SET ts = " T2 " WHERE v = 1" ROWS, "UPDATE 2\n1b3 1b5 2a1 2a1 2a4"},
        {"UPDATE h SET ts = NULL WHERE v = 1", "ERROR 23502"},
        {"UPDATE h SET k = NULL WHERE v = 4" ROWS, "UPDATE 1\n1b3 1b5 2a1 2a1 24"},
        {"BEGIN; DELETE FROM h WHERE v = 3 RETURNING v" ROWS "; ROLLBACK",
         "BEGIN\n3\n1b5 2a1 2a1 24\nROLLBACK"},
        {"DELETE FROM h USING generate_series(1, 0)", "DELETE 0"},
        {"DELETE FROM h WHERE v = 1" ROWS, "DELETE 2\n1b3 1b5 24"},
        {"DELETE FROM h WHERE k = 'b'" ROWS, "DELETE 2\n24"},
        {"BEGIN; INSERT INTO h VALUES (" T2 ", NULL, 6); DELETE FROM h WHERE ts = " T2
         "; INSERT INTO h VALUES (" T2 ", NULL, 7); COMMIT" ROWS,
         "BEGIN\nINSERT 0 1\nDELETE 2\nINSERT 0 1\nCOMMIT\n27"},
        {"TRUNCATE h" ROWS, "TRUNCATE TABLE\nNULL"},
    };
    struct session_fixture f;
    struct session_client *c = tables_fixture_open(&f);
    PREPARE(c, TABLE(""));
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

#define UPSERT(rows, action) "INSERT INTO h VALUES " rows " ON CONFLICT " action ROWS

TEST(row_editor, a_key_of_the_time_and_the_tags_is_unique)
{
    static const char *const cases[][2] = {
        {"INSERT INTO h VALUES (" T1 ", 'a', 1), (" T1 ", 'a', 2)", "ERROR 23505"},
        {"INSERT INTO h VALUES (" T1 ", 'a', 1), (" T1 ", NULL, 2), (" T1 ", NULL, 3)",
         "INSERT 0 3"},
        {"INSERT INTO h VALUES (" T1 ", 'a', 2)", "ERROR 23505"},
        {"INSERT INTO h VALUES (" T1 ", NULL, 4)", "INSERT 0 1"},
        {"UPDATE h SET k = 'a' WHERE v = 2", "ERROR 23505"},
        {"UPDATE h SET k = 'b' WHERE v > 2", "ERROR 23505"},
        {UPSERT("(" T1 ", 'a', 5), (" T2 ", 'a', 6), (" T2 ", 'a', 7)", "DO NOTHING"),
         "INSERT 0 1\n1a1 12 13 14 2a6"},
        {UPSERT("(" T1 ", 'a', 5), (" T1 ", 'b', 5)", "(k, ts) DO UPDATE SET v = h.v + excluded.v"),
         "INSERT 0 2\n1a6 1b5 12 13 14 2a6"},
        {UPSERT("(" T1 ", 'b', 0)", "(k, ts) DO UPDATE SET k = 'c' RETURNING k"),
         "c\n1a6 1c5 12 13 14 2a6"},
        {UPSERT("(" T1 ", 'b', 0)", "(k) DO NOTHING"), "ERROR 42P10"},
    };
    struct session_fixture f;
    struct session_client *c = tables_fixture_open(&f);
    PREPARE(c, TABLE(", UNIQUE (ts, k)"));
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

TEST(row_editor, other_keys_checks_and_foreign_keys_hold)
{
    static const char *const cases[][2] = {
        {"INSERT INTO h VALUES (" T1 ", 'a', 1), (" T1 ", 'a', 2), (" T1 ", 'b', 3)", "INSERT 0 3"},
        {"INSERT INTO h VALUES (" T1 ", 'b', 1)", "ERROR 23505"},
        {"INSERT INTO h VALUES (" T1 ", 'x', 4)", "ERROR 23503"},
        {"INSERT INTO h VALUES (" T1 ", 'b', 9)", "ERROR 23514"},
        {"UPDATE h SET v = 2 WHERE v = 1", "ERROR 23505"},
        {"UPDATE h SET k = 'x' WHERE v = 1", "ERROR 23503"},
        {UPSERT("(" T1 ", 'b', 2), (" T1 ", 'a', 5)", "(ts, v) DO UPDATE SET v = 4"),
         "INSERT 0 2\n1a1 1a4 1a5 1b3"},
        {"UPDATE p SET k = 'c' WHERE k = 'a'" ROWS, "UPDATE 1\n1b3 1c1 1c4 1c5"},
        {"DELETE FROM p WHERE k = 'c'" ROWS, "DELETE 1\n1b3"},
    };
    struct session_fixture f;
    struct session_client *c = tables_fixture_open(&f);
    PREPARE(c, "CREATE TABLE p (k text PRIMARY KEY); INSERT INTO p VALUES ('a'), ('b');" TABLE(
                   ", UNIQUE (ts, v), CHECK (v < 9 OR k = 'a'), FOREIGN KEY (k) REFERENCES p ON "
                   "UPDATE CASCADE ON DELETE CASCADE"));
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

#define APPEND "INSERT INTO h VALUES (" T1 ", 'a', 2)"

TEST(row_editor, an_append_neither_waits_nor_is_lost)
{
    struct rivals r;
    rivals_open(&r, "");
    PREPARE(&r.a, TABLE("") "; INSERT INTO h VALUES (" T1 ", 'a', 1)");
    size_t request_count = r.node.lock_request_count;
    PREPARE(&r.a, "BEGIN; INSERT INTO h VALUES (" T1 ", 'a', 3)");
    PREPARE(&r.b, APPEND);
    EXPECT_RUN(&r.a, "COMMIT" ROWS, "COMMIT\n1a1 1a2 1a3");
    EXPECT_UINT(r.node.lock_request_count, request_count + 1); /* the block stops DDL */

    PREPARE(&r.a, "BEGIN; DELETE FROM h WHERE v = 1");
    PREPARE(&r.b, APPEND);
    EXPECT_RUN(&r.a, "COMMIT", "ERROR 40001");

    r.meanwhile = APPEND;
    r.node.before_proposal = rivals_run_other;
    r.node.context = &r;
    EXPECT_RUN(&r.a, "DELETE FROM h WHERE v = 1", "DELETE 1");
    EXPECT_RUN(&r.a, ROWS, "1a2 1a2 1a2 1a3");
    rivals_close(&r);
}

TEST(row_editor, the_delete_of_a_range_swallows_no_append)
{
    static const char *const deletes[] = {"BEGIN; DELETE FROM h WHERE ts <= " T2,
                                          "BEGIN; SELECT drop_chunks('h', " T2 ")"};
    struct rivals r;
    rivals_open(&r, "");
    PREPARE(&r.a, TABLE("") "; INSERT INTO h SELECT " T1 ", 'a', generate_series(1, 5000)");
    for (size_t i = 0; i < SQL_COUNT(deletes); i++) {
        test_context("%s", deletes[i]);
        PREPARE(&r.a, deletes[i]);
        PREPARE(&r.b, APPEND);
        EXPECT_RUN(&r.a, "COMMIT", "ERROR 40001");
    }
    EXPECT_RUN(&r.a, "SELECT count(*) FROM h", "5002");
    rivals_close(&r);
}

TEST(row_editor, changers_of_one_series_and_time_wait_for_each_other)
{
    struct rivals r;
    rivals_open(&r, "");
    PREPARE(&r.a, TABLE("") "; INSERT INTO h VALUES (" T1 ", 'a', 1), (" T1 ", 'a', 2), (" T2
                            ", 'a', 3)");
    PREPARE(&r.b, "BEGIN; UPDATE h SET v = 4 WHERE v = 1");
    EXPECT_RUN(&r.a, "UPDATE h SET v = 5 WHERE v = 3", "UPDATE 1");
    while_a_waits(&r, "COMMIT");
    EXPECT_RUN(&r.a, "BEGIN; UPDATE h SET v = 6 WHERE v = 2; COMMIT" ROWS,
               "BEGIN\nUPDATE 1\nCOMMIT\n1a4 1a6 2a5");
    EXPECT(r.meanwhile == NULL);
    rivals_close(&r);
}
