/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/session/sql_figures.h"

#include "sql/session/sql_backend.h"
#include "testkit/test.h"

static enum err_code answer(void *self, unsigned kind, void *figures, struct err *e)
{
    EXPECT_UINT(kind, SQL_FIGURES_NODE);
    ((struct sql_progress_figures *)figures)->applied_index = 7;
    return *(bool *)self ? ERR_OK : err_set(e, ERR_UNAVAILABLE, "not now");
}

TEST(sql_figures, the_answer_or_the_error_of_the_node_reaches_the_statement)
{
    bool available = true;
    struct sql_backend backend = {.self = &available, .figures = answer};
    struct sql_settings settings = {.backend = &backend};
    struct sql_progress_figures figures = {0};
    struct sql_context c;
    sql_context_init(&c, &settings, NULL);
    EXPECT(sql_figures_read(&c, SQL_FIGURES_NODE, &figures));
    EXPECT_UINT(figures.applied_index, 7);
    available = false;
    EXPECT(!sql_figures_read(&c, SQL_FIGURES_NODE, &figures));
    EXPECT_STR(c.error.message, "not now");
    sql_context_deinit(&c);
}

TEST(sql_figures, a_query_without_a_node_is_refused)
{
    struct sql_settings settings = {0};
    struct sql_progress_figures figures;
    struct sql_context c;
    sql_context_init(&c, &settings, NULL);
    EXPECT(!sql_figures_read(&c, SQL_FIGURES_NODE, &figures));
    EXPECT_STR(c.error.state, "0A000");
    sql_context_deinit(&c);
}
