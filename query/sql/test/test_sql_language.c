/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/session/sql_language.h"

#include "sql/core/sql_guard.h"
#include "sql/test/session_fixture.h"

static bool run(struct sql_language_call *call, void (*work)(struct sql_execution *x, void *call),
                struct sql_error *error)
{
    return sql_language_run(call, &(struct sql_language_work){bytes_str("up"), true, work, call},
                            error);
}

static void describe_view(struct sql_execution *x, void *call)
{
    bool is_current = x->view != NULL && x->context->catalog == sql_view_catalog(x->view);
    buf_printf(&((struct sql_language_call *)call)->body, "%s", is_current ? "view" : "none");
}

static void write_without_end(struct sql_execution *x, void *call)
{
    (void)x;
    static const char page[4096];
    for (size_t i = 0; i < SQL_LIMIT_STATEMENT_MEMORY / sizeof page + 1; i++) {
        buf_put(&((struct sql_language_call *)call)->body, page, sizeof page);
    }
}

static void work_after_a_cancel(struct sql_execution *x, void *call)
{
    sql_session_cancel(x->session);
    for (size_t i = 0; i < 1000; i++) {
        sql_charge(1000 * 1000);
    }
    buf_printf(&((struct sql_language_call *)call)->body, "not stopped");
}

TEST(sql_language, work_gets_a_view_and_stops_at_the_limits_of_a_statement)
{
    struct session_fixture f;
    struct sql_language_call call = {.session = session_fixture_open(&f)->session};
    struct sql_error error;
    EXPECT(run(&call, describe_view, &error));
    atomic_store(&f.node.pool.limit, 4 * LIMIT_MIB);
    EXPECT(!run(&call, write_without_end, &error));
    EXPECT_STR(error.state, SQLSTATE_OUT_OF_MEMORY);
    EXPECT(!run(&call, work_after_a_cancel, &error));
    EXPECT_STR(error.state, SQLSTATE_QUERY_CANCELED);
    EXPECT(bytes_equal(buf_bytes(&call.body), bytes_str("view")));
    buf_deinit(&call.body);
    session_fixture_close(&f);
}

TEST(sql_language, the_first_parameter_of_a_name_counts)
{
    const struct sql_language_parameter parameters[] = {{"q", "url"}, {"q", "form"}};
    const struct sql_language_call call = {.parameters = parameters, .parameter_count = 2};
    EXPECT_STR(sql_language_parameter(&call, "q"), "url");
    EXPECT(sql_language_parameter(&call, "db") == NULL);
}
