/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/changes_fixture.h"
#include "sql/test/views_fixture.h"
#include "sql/types/sql_time.h"

/* The table is named like its column, which is null in every second row. */
static struct session_client *open_heat(struct changes *f)
{
    struct session_client *c = changes_open(f);
    EXPECT_OK(set_setting(&f->node.store, "xact_logged_delete_rows", "2"));
    RUN(c, "CREATE TABLE heat (ts timestamptz NOT NULL, heat int) TAGS (host text NOT NULL, site "
           "text) PRIMARY TAGS (host)");
    RUN(c, "INSERT INTO heat SELECT to_timestamp(i), nullif(i % 2, 0), 'h', 's' FROM "
           "generate_series(1, 10) i");
    return c;
}

TEST(change_conditions, a_whole_row_or_a_column_named_like_a_table_deletes_no_range)
{
    static const char *const cases[] = {
        "DELETE FROM heat WHERE heat IS NULL",
        "DELETE FROM heat WHERE heat::text = '1'",
        "DELETE FROM heat x WHERE x IS NOT NULL",
        "DELETE FROM heat x WHERE to_jsonb(x.*)->>'heat' = '1'",
        "DELETE FROM heat x WHERE EXISTS (SELECT FROM (SELECT 1) heat WHERE heat IS NULL)",
    };
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        struct changes f;
        struct session_client *c = open_heat(&f);
        test_context("%s", cases[i]);
        EXPECT_RUN(c, cases[i], "DELETE 5");
        EXPECT_RUN(c, "SELECT count(*) FROM heat", "5");
        changes_close(&f);
    }
}

TEST(change_conditions, a_tag_may_depend_only_on_the_whole_rows_of_other_tables)
{
    struct changes f;
    struct session_client *c = open_heat(&f);
    EXPECT_RUN(c, "UPDATE heat SET site = 'x' WHERE heat IS NULL", "ERROR 0A000");
    EXPECT_RUN(c, "UPDATE heat x SET site = x::text", "ERROR 0A000");
    EXPECT_RUN(c, "UPDATE heat SET site = o::text FROM (SELECT 1, 2) o", "UPDATE 10");
    changes_close(&f);
}

TEST(change_conditions, a_column_named_like_its_table_deletes_no_history)
{
    struct changes f;
    struct session_client *c = open_heat(&f);
    RUN(c, "ALTER TABLE heat KEEP ROWS FOR 7d, 1h FOREVER");
    f.node.now_ns += 2 * SQL_DAY; /* expiry starts a day after KEEP */
    lead_and_expire(&f.node);
    RUN(c, "SET client_min_messages = error");
    EXPECT_RUN(c, "DELETE FROM heat WHERE heat IS NULL", "DELETE 0");
    EXPECT_RUN(c, "SELECT sum(heat) FROM heat GROUP BY time_bucket('1h', ts)", "5");
    changes_close(&f);
}
