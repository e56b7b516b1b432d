/* SPDX-License-Identifier: Apache-2.0 */
#include <stdio.h>

#include "sql/test/tables_fixture.h"

#define FIELDS "(ts timestamptz NOT NULL, v int8) TAGS (k text NOT NULL, g text) PRIMARY TAGS (k)"
#define HOURS "AS SELECT time_bucket('1h', ts) AS b, k, g, sum(v) FROM "

/* The rows are older than the retention of the second table. */
static struct session_client *open_with_views(struct session_fixture *f)
{
    struct session_client *c = session_fixture_open(f);
    PREPARE(c, "CREATE TABLE kept " FIELDS "; CREATE TABLE brief " FIELDS " RETENTIONS 1d; "
               "INSERT INTO kept VALUES ('2020-01-01 00:10Z', 1, 'a', 'x'), "
               "('2020-01-01 01:10Z', 2, 'a', 'x'), ('2020-01-01 00:10Z', 4, 'b', NULL); "
               "CREATE MATERIALIZED VIEW h " HOURS "kept GROUP BY 1, 2, 3; "
               "CREATE MATERIALIZED VIEW copied " HOURS "brief GROUP BY 1, 2, 3");
    return c;
}

TEST(sql_bucket_tables, only_a_dump_sees_them)
{
    static const char query[] =
        "SELECT relkind, pg_table_is_visible(c.oid), attname, c.oid = ANY (extconfig), deptype "
        "FROM pg_class c JOIN pg_attribute ON attrelid = c.oid AND attnum = 1 "
        "LEFT JOIN (pg_depend JOIN pg_extension e ON e.oid = refobjid) ON objid = c.oid "
        "WHERE relname = 'h' ORDER BY 1";
    struct session_fixture f;
    struct session_client *c = open_with_views(&f);
    EXPECT_RUN(c, query, "m|t|b|NULL|NULL");
    PREPARE(c, "SET application_name = pg_dump");
    EXPECT_RUN(c, query, "m|t|b|NULL|NULL\nr|t|stored buckets|t|e");
    session_fixture_close(&f);
}

TEST(sql_bucket_tables, the_query_of_a_dump_gives_records_that_load_as_frozen_buckets)
{
    static const char *const cases[][2] = {
        {"SELECT k, g, sum FROM copied ORDER BY 3", "a|x|1\na|x|2\nb|NULL|4"},
        {"SELECT count(*) FROM brief GROUP BY time_bucket('1h', ts)", ""},
        {"SELECT sum FROM copied WHERE 1 / length(k) = 1 AND b > '2020-01-01Z'", "2"},
        {"DELETE FROM copied WHERE g = 'x' AND b <= '2020-01-01 00:59Z'", "DELETE 1"},
        {"SELECT sum FROM copied ORDER BY 1", "2\n4"},
        {"DELETE FROM copied", "DELETE 2"},
        {"TABLE copied", ""},
    };
    struct session_fixture f;
    struct session_client *c = open_with_views(&f);
    char text[512];
    PREPARE(c, "SET search_path = ''");
    (void)snprintf(text, sizeof text,
                   "INSERT INTO public.copied SELECT \"stored buckets\" FROM ONLY public.h %s",
                   session_run(c,
                               "SELECT extcondition[array_position(extconfig, c.oid)] FROM "
                               "pg_extension, pg_class c WHERE relname = 'h' AND relkind = 'r'"));
    EXPECT_RUN(c, text, "INSERT 0 2");
    PREPARE(c, "RESET search_path");
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}
