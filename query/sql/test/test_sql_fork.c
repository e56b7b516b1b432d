/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/core/sql_fork.h"

#include "testkit/test.h"

static const char *read_reason(void *session)
{
    return *(const char **)session;
}

TEST(sql_fork, a_fork_stops_with_its_statement_and_fails_alone)
{
    const char *reason = NULL;
    const struct sql_settings settings = {.session = (void *)&reason, .interrupted = read_reason};
    atomic_bool is_dropped = false;
    struct sql_context statement;
    struct sql_fork f;
    sql_context_init(&statement, &settings, NULL);
    sql_fork_init(&f, &statement, 1000, &is_dropped);
    EXPECT_UINT(sql_memory_left(&f.context), 1000);

    EXPECT(f.settings.interrupted(f.settings.session) == NULL);
    reason = "timeout";
    EXPECT_STR(f.settings.interrupted(f.settings.session), "timeout");
    is_dropped = true;
    EXPECT_CONTAINS(f.settings.interrupted(f.settings.session), "dropped");

    EXPECT(f.settings.setting(f.settings.session, "timezone") == NULL);
    EXPECT(sql_failed(&f.context));
    EXPECT(!sql_failed(&statement));
    sql_context_deinit(&f.context);
    sql_context_deinit(&statement);
}
