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
