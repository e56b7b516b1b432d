/* SPDX-License-Identifier: Apache-2.0 */
#include "base/mem.h"
#include "sql/test/session_fixture.h"

/* Inserts one value and returns it, or the error. Parentheses force the general path. */
static char *stored(struct session_client *c, const char *column, const char *value, bool general)
{
    char *text = mem_format("INSERT INTO t (ts, %s) VALUES (1, %s%s%s)", column, general ? "(" : "",
                            value, general ? ")" : "");
    const char *result = session_run(c, text);
    mem_free(text);
    if (strcmp(result, "INSERT 0 1") == 0) {
        text = mem_format("SELECT %s FROM t", column);
        result = session_run(c, text);
        mem_free(text);
    }
    return mem_strdup(result);
}

TEST(sql_literal_rows, the_short_path_stores_what_the_general_path_stores)
{
    static const char *const columns[] = {"a", "b", "c", "d", "e", "f", "g", "h"};
    static const char *const values[] = {"0",
                                         "-7",
                                         "007",
                                         "40000",
                                         "2.5",
                                         "-0.0",
                                         "-0.25",
                                         "1e3",
                                         "1e-400",
                                         "1e400",
                                         "3.",
                                         "1e",
                                         "9223372036854775807",
                                         "-9223372036854775808",
                                         "9223372036854775808",
                                         "0.1234567890123456789",
                                         "NULL",
                                         "nulls",
                                         "TRUE",
                                         "false",
                                         "''",
                                         "'1'",
                                         "' 1 '",
                                         "'it''s'",
                                         "'1.5'",
                                         "'-0'",
                                         "'1e-400'",
                                         "'5i'",
                                         "'t'",
                                         "'\\x41'",
                                         "'2024-01-02 03:04:05.678+02'",
                                         "'2024-01-02 24:00:00'",
                                         "'2024-01-02 03:04:05.1234567891'",
                                         "'2024-01-02 03:04:05.'",
                                         "'2024-01-02'::date",
                                         "'2024-01-02T03:04:05'::timestamp",
                                         "'1'::int4",
                                         "'ab'::char",
                                         "'a'::text",
                                         "'a'::nope",
                                         "'a'\n'b'",
                                         "1 -- one\n"};
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_RUN(c,
               "SET TIME ZONE 'Asia/Tokyo'; CREATE TABLE t (ts timestamptz PRIMARY KEY, a int2, "
               "b int8, c real, d float8, e bool, f text, g bytea, h timestamptz)",
               "SET\nNOTICE 00000\nCREATE TABLE");
    for (size_t i = 0; i < SQL_COUNT(columns); i++) {
        for (size_t k = 0; k < SQL_COUNT(values); k++) {
            test_context("column %s, value %s", columns[i], values[k]);
            char *fast = stored(c, columns[i], values[k], false);
            char *general = stored(c, columns[i], values[k], true);
            EXPECT_STR(fast, general);
            mem_free(fast);
            mem_free(general);
        }
    }
    session_fixture_close(&f);
}

TEST(sql_literal_rows, an_error_points_at_its_value)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_RUN(c, "INSERT INTO m (time, host, x) VALUES (1, 'a', DEFAULT), (2, 'a', 'x')",
               "ERROR 22P02");
    EXPECT_UINT(c->position, 66);
    EXPECT_RUN(c, "INSERT INTO m (time, host) VALUES (1, 'a'), (2)", "ERROR 42601");
    EXPECT_RUN(c, "INSERT INTO m (time, host) VALUES (1, 'a'), (2, 'a') LIMIT 1", "INSERT 0 1");
    session_fixture_close(&f);
}
