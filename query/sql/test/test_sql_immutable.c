/* SPDX-License-Identifier: Apache-2.0 */
/* Which expressions are immutable, as the condition of a unique index must be. */
#include "sql/test/tables_fixture.h"

static void expect_all(const char *const *conditions, size_t count, const char *expected)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "CREATE TABLE t (a int, s varchar(9), b bool, ts timestamptz, d date, j jsonb)");
    for (size_t i = 0; i < count; i++) {
        char *text = mem_format("CREATE UNIQUE INDEX ON t (a) WHERE %s", conditions[i]);
        test_context("%s", text);
        EXPECT_RUN(c, text, expected);
        mem_free(text);
    }
    EXPECT_RUN(c, "INSERT INTO t VALUES (1, 'x', true, now(), now(), '{}')", "INSERT 0 1");
    session_fixture_close(&f);
}

TEST(sql_immutable, what_depends_on_the_row_alone_is_accepted)
{
    static const char *const conditions[] = {
        "true",
        "b IS NOT TRUE OR ts IS NULL",
        "s IN ('a', 'b') AND a BETWEEN 1 AND 2.5",
        "lower(s) LIKE 'a%' AND s || a <> '' AND s::char(2) IS DISTINCT FROM 'a'",
        "j ->> 'k' = 'v' AND j ? 'k'",
        "ts > '2024-01-01' AND d + 1 > '2024-01-01'",
        "(ts AT TIME ZONE 'UTC')::date = d",
        "extract(year FROM d) = 2024",
        "time_bucket('1 day', ts) = ts",
        "coalesce(nullif(a, 0), greatest(a, 1)) % 2 = ANY (ARRAY[0, 1])",
    };
    expect_all(conditions, SQL_COUNT(conditions), "CREATE INDEX");
}

TEST(sql_immutable, what_depends_on_the_clock_or_the_session_is_refused)
{
    static const char *const conditions[] = {
        "ts > now()",
        "d = current_date",
        "random() > 0.5",
        "s = current_user",
        "s = current_database()",
        "s = current_setting('timezone')",
        "ts::date = d",
        "ts > d",
        "ts > date '2024-01-01'",
        "ts > timestamp '2024-01-01'",
        "ts + interval '1 day' > '2024-01-01'",
        "extract(hour FROM ts) = 1",
        "date_trunc('day', ts) = ts",
        "age(ts) > '1 day'",
        "s::date = d",
        "ts::text = s",
        "concat(ts) = s",
        "to_jsonb(ts) = j",
        "to_char(ts, 'HH24') = s",
        "s::regclass IS NULL",
    };
    expect_all(conditions, SQL_COUNT(conditions), "ERROR 42P17");
}
