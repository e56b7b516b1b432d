/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/planner/sql_origins.h"

#include "sql/test/session_fixture.h"

/* The attribute of the table t that each column repeats. */
static const char *attributes(struct session_client *c, const char *query)
{
    static char text[64];
    char oid[16];
    (void)snprintf(oid, sizeof oid, "%s", session_run(c, "SELECT 't'::regclass::oid"));
    struct sql_description d;
    REQUIRE(sql_session_parse(c->session, "", bytes_str(query), NULL, 0));
    REQUIRE(sql_session_describe_statement(c->session, "", &d));
    REQUIRE(d.shape.origins != NULL);
    for (size_t i = 0; i < d.shape.column_count; i++) {
        struct sql_origin origin = d.shape.origins[i];
        char table[16];
        (void)snprintf(table, sizeof table, "%u", origin.table_oid);
        EXPECT_STR(table, origin.attribute != 0 ? oid : "0");
        text[i] = (char)('0' + origin.attribute);
    }
    text[d.shape.column_count] = 0;
    return text;
}

TEST(sql_origins, plain_columns_name_their_place_in_the_declared_order)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_RUN(c, "CREATE TABLE t (host text, ts timestamptz, v int8, PRIMARY KEY (ts, host))",
               "NOTICE 00000\nCREATE TABLE");
    EXPECT_STR(attributes(c, "SELECT * FROM t"), "123");
    EXPECT_STR(attributes(c, "SELECT v AS x, v + 1, host FROM t ORDER BY ts LIMIT 1"), "301");
    EXPECT_STR(attributes(c, "SELECT host, max(v) FROM t GROUP BY 1"), "10");
    EXPECT_STR(attributes(c, "SELECT b.v, g FROM (SELECT * FROM t) b, generate_series(1, 2) g"),
               "30");
    EXPECT_STR(attributes(c, "WITH w AS (SELECT ts FROM t) SELECT * FROM w, w AS x"), "22");
    EXPECT_STR(attributes(c, "SELECT v FROM t UNION SELECT v FROM t"), "0");
    EXPECT_RUN(c, "PREPARE p AS SELECT v, 1 FROM t", "PREPARE");
    EXPECT_STR(attributes(c, "EXECUTE p"), "30");
    session_fixture_close(&f);
}
