/* SPDX-License-Identifier: Apache-2.0 */
/* Validations and rewrites whose snapshot is older than the definition of their table. */
#include "sql/test/rivals_fixture.h"

#define SERIES "(ts timestamptz PRIMARY KEY, v int, w int)"
#define ORDINARY "(ts timestamptz, v int, w int)"
#define NINE "VALUES ('2026-01-01', 9, 9)"
#define REWRITE "ALTER TABLE t ALTER v TYPE text"
#define RETRY "ERROR 40001"

static const char *const schemas[] = {"CREATE TABLE t " SERIES "; CREATE TABLE n " SERIES,
                                      "CREATE TABLE t " ORDINARY "; CREATE TABLE n " ORDINARY};
/* Each change leaves v = 9 in the only row of t. A validation finds a row that the snapshot has. */
static const struct {
    const char *text;
    const char *validated;
} changes[] = {
    {"ALTER TABLE t ALTER v TYPE bigint USING 9", RETRY},
    {"DROP TABLE t; CREATE TABLE t " SERIES "; INSERT INTO t " NINE, RETRY},
    {"DROP TABLE t; ALTER TABLE n RENAME TO t", "ERROR 23514"},
    {"ALTER TABLE t DROP v; ALTER TABLE t RENAME w TO v", "ERROR 23514"},
};

static void open_behind(struct rivals *r, const char *schema, const char *change)
{
    rivals_open(r, "");
    EXPECT_DONE(&r->b, schema);
    EXPECT_DONE(&r->b, "INSERT INTO t VALUES ('2026-01-01', 1, 9); INSERT INTO n " NINE);
    EXPECT_DONE(&r->b, "CREATE TABLE other (id int)");
    EXPECT_DONE(&r->a, "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM other");
    EXPECT_DONE(&r->b, change);
    rivals_checkpoint(r);
}

static void expect_refusal(struct rivals *r, const char *alter, const char *error)
{
    EXPECT_RUN(&r->a, alter, error);
    EXPECT_DONE(&r->a, "COMMIT");
    EXPECT_RUN(&r->b, "SELECT v FROM t", "9");
    rivals_close(r);
}

TEST(late_alters, no_row_of_a_redefined_table_is_missed)
{
    for (size_t s = 0; s < SQL_COUNT(schemas); s++) {
        for (size_t c = 0; c < SQL_COUNT(changes); c++) {
            struct rivals r;
            open_behind(&r, schemas[s], changes[c].text);
            expect_refusal(&r, REWRITE, RETRY);
            open_behind(&r, schemas[s], changes[c].text);
            expect_refusal(&r, "ALTER TABLE t ADD CHECK (v < 5)", changes[c].validated);
        }
    }
}

/* The own definition takes effect at once, and shows the transaction the newest catalog. */
TEST(late_alters, the_rows_of_a_newer_table_are_a_conflict)
{
    struct rivals r;
    open_behind(&r, schemas[0], changes[0].text);
    EXPECT_DONE(&r.a, "CREATE TABLE own " SERIES);
    expect_refusal(&r, REWRITE, RETRY);
}

TEST(late_alters, an_own_definition_is_no_conflict)
{
    for (size_t s = 0; s < SQL_COUNT(schemas); s++) {
        struct rivals r;
        open_behind(&r, schemas[s], "SELECT 1");
        EXPECT_DONE(&r.a, "CREATE TABLE own " SERIES "; ALTER TABLE t ADD x int");
        EXPECT_DONE(&r.a, "ALTER TABLE own ADD CHECK (v > 0); ALTER TABLE t ADD CHECK (w > 0)");
        EXPECT_RUN(&r.a, REWRITE "; COMMIT; SELECT v FROM t", "ALTER TABLE\nCOMMIT\n1");
        rivals_close(&r);
    }
}
