/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/sql_fixture.h"

TEST(sql_context, the_first_error_stays_with_its_position)
{
    struct sql_fixture f;
    sql_fixture_open(&f);
    const char *text = "SELECT 'é', hots, nothing FROM m";
    EXPECT_SQL_IN(&f, text, "ERROR 42703");
    EXPECT_STR(f.error.hint, "Did you mean the column \"host\"?");
    EXPECT_UINT(sql_error_character(&f.error, bytes_str(text)), 13);
    sql_fixture_close(&f);
}

static const char *interrupt_after(void *session)
{
    int *calls_left = session;
    return --*calls_left < 0 ? "canceled" : NULL;
}

TEST(sql_context, a_session_can_interrupt_a_statement)
{
    struct sql_fixture f;
    int calls_left = 3;
    sql_fixture_open(&f);
    f.settings.session = &calls_left;
    f.settings.interrupted = interrupt_after;
    EXPECT_SQL_IN(&f, "SELECT count(*) FROM m WHERE i + 1 > 0", "ERROR 57014");
    sql_fixture_close(&f);
}

TEST(sql_context, memory_is_limited_for_one_statement_and_for_all)
{
    struct sql_fixture f;
    struct sql_memory_pool pool = {.limit = 1000};
    sql_fixture_open(&f);
    f.settings.memory_limit = 1000;
    EXPECT_SQL_IN(&f, "SELECT * FROM m ORDER BY s", "ERROR 53200");
    f.settings.memory_limit = 0;
    f.settings.pool = &pool;
    EXPECT_SQL_IN(&f, "SELECT * FROM m ORDER BY s", "ERROR 53200");
    EXPECT_CONTAINS(f.error.hint, "--memory");
    EXPECT_UINT(atomic_load(&pool.used), 0);
    sql_fixture_close(&f);
}
