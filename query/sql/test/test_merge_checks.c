/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/constraints/merge_checks.h"

#include "sql/test/rivals_fixture.h"
#include "sql/test/tables_fixture.h"

#define TABLE                                                                                      \
    "CREATE TABLE t (ts timestamptz DEFAULT '2020-01-01Z', k int, low int, high int, note text, "  \
    "PRIMARY KEY (ts, k), CHECK (low <= high))"
#define PUT(rows) "INSERT INTO t (k, low, high) VALUES " rows
#define ROWS "SELECT k, low, high FROM t ORDER BY k"
#define RULE(name) "SET CLUSTER SETTING ts.dedup.rule = '" name "'"

/* The table has the row (1, 2, 5). */
static void open_rivals(struct rivals *r, const char *rule, const char *definition)
{
    session_node_open(&r->node);
    session_connect(&r->a, &r->node);
    session_connect(&r->b, &r->node);
    PREPARE(&r->a, rule);
    rivals_checkpoint(r);
    PREPARE(&r->a, definition);
    PREPARE(&r->a, PUT("(1, 2, 5)"));
}

TEST(merge_checks, the_merged_row_must_pass)
{
    static const char *const cases[][2] = {
        {PUT("(1, 6, NULL)"), "ERROR 23514"},
        {"INSERT INTO t (k, high) SELECT 1, 1", "ERROR 23514"},
        {PUT("(2, 6, NULL), (2, NULL, 5)"), "ERROR 23514"},
        {"UPDATE t SET low = 6", "ERROR 23514"},
        {"INSERT INTO t (k) VALUES (1) ON CONFLICT (ts, k) DO UPDATE SET low = 6", "ERROR 23514"},
        {"BEGIN; " PUT("(2, 6, NULL)") "; " PUT("(2, NULL, 5)"), "BEGIN\nINSERT 0 1\nERROR 23514"},
        {"ROLLBACK; " ROWS, "ROLLBACK\n1|2|5"},
        {PUT("(1, 4, NULL), (2, 9, NULL)"), "INSERT 0 2"},
        {"INSERT INTO t (k, note) VALUES (1, 'x'); " ROWS, "INSERT 0 1\n1|4|5\n2|9|NULL"},
        {"CHECKPOINT", "CHECKPOINT"},
        {PUT("(1, NULL, 3)"), "ERROR 23514"},
        {"UPDATE t SET k = 1 WHERE k = 2; " ROWS, "UPDATE 1\n1|9|NULL"},
    };
    static const char *const setups[][2] = {{RULE("merge"), TABLE},
                                            {RULE("override"), TABLE " WITH (joins_rows)"}};
    for (size_t i = 0; i < SQL_COUNT(setups); i++) {
        struct rivals r = {0};
        open_rivals(&r, setups[i][0], setups[i][1]);
        EXPECT_CASES(&r.a, cases);
        r.a.copy_input = bytes_str("1\t8\n");
        EXPECT_CONTAINS(session_run(&r.a, "COPY t (k, high) FROM STDIN"), "ERROR 23514");
        rivals_close(&r);
    }
}

TEST(merge_checks, under_the_other_rules_a_row_passes_by_itself)
{
    static const char *const results[][2] = {{RULE("override"), "1|6|NULL"},
                                             {RULE("discard"), "1|2|5"}};
    for (size_t i = 0; i < SQL_COUNT(results); i++) {
        struct rivals r = {0};
        open_rivals(&r, results[i][0], TABLE);
        EXPECT_RUN(&r.a, PUT("(1, 6, 5)"), "ERROR 23514");
        EXPECT_RUN(&r.a, PUT("(1, 6, NULL)"), "INSERT 0 1");
        EXPECT_RUN(&r.a, ROWS, results[i][1]);
        rivals_close(&r);
    }
}

TEST(merge_checks, two_writers_cannot_each_bring_half_of_a_violation)
{
    struct rivals r = {0};
    open_rivals(&r, RULE("merge"), TABLE);
    before_a_proposes(&r, PUT("(1, NULL, 3)"));
    EXPECT_RUN(&r.a, PUT("(1, 4, NULL)"), "ERROR 23514");
    before_a_proposes(&r, PUT("(1, 0, 1)"));
    EXPECT_RUN(&r.a, PUT("(1, NULL, 7)") "; " ROWS, "INSERT 0 1\n1|2|7\nERROR 40001");
    PREPARE(&r.a, "BEGIN; " PUT("(2, 4, NULL)"));
    PREPARE(&r.b, PUT("(2, NULL, 3)"));
    EXPECT_RUN(&r.a, "COMMIT", "ERROR 40001");
    EXPECT_RUN(&r.a, ROWS, "1|0|1\n2|NULL|3");
    rivals_close(&r);
}

TEST(merge_checks, only_a_partial_row_conflicts_with_a_change_of_the_rule)
{
    struct rivals r = {0};
    open_rivals(&r, RULE("override"), TABLE);
    PREPARE(&r.a, "BEGIN; " PUT("(1, 6, NULL)"));
    PREPARE(&r.b, RULE("merge"));
    rivals_checkpoint(&r);
    EXPECT_RUN(&r.a, "COMMIT", "ERROR 40001");
    PREPARE(&r.a, "BEGIN; " PUT("(1, 6, 7)"));
    PREPARE(&r.b, PUT("(1, 0, 1)"));
    EXPECT_RUN(&r.a, "COMMIT; " ROWS, "COMMIT\n1|6|7");
    rivals_close(&r);
}

TEST(merge_checks, a_check_may_read_the_key_but_no_other_tag)
{
    static const char *const cases[][2] = {
        {"ALTER TABLE t ADD CHECK (low > high OR k > 1)", "ERROR 23514"},
        {"ALTER TABLE t ADD CHECK (k < high); " PUT("(7, 1, 7)"), "ALTER TABLE\nERROR 23514"},
        {"ALTER TABLE t ADD TAG rack int, ADD CHECK (low < rack)", "ERROR 0A000"},
    };
    struct rivals r = {0};
    open_rivals(&r, RULE("merge"), TABLE);
    EXPECT_CASES(&r.a, cases);
    rivals_close(&r);
}
