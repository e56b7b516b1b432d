/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/core/sql_check.h"

#include "sql/session/session_state.h"
#include "sql/test/session_fixture.h"

static int64_t wall_us(void *context)
{
    (void)context;
    return 0;
}

static void keep_line(void *lines, const char *line)
{
    buf_printf(lines, "%s", line);
}

static bool fail_a_check(void *self, const struct sql_context *c, const struct sql_shape *shape,
                         const struct sql_vector *columns, size_t count)
{
    (void)self;
    (void)shape;
    struct sql_context *context = (struct sql_context *)(uintptr_t)c;
    context->survives_failed_check = true;
    return SQL_CHECK(context, columns[0].values[count - 1].integer != 13);
}

TEST(sql_check, a_failed_check_is_logged_and_ends_only_its_statement)
{
    struct buf lines = {0};
    struct log log = {.level = LOG_WARN, .wall_us = wall_us, .write = keep_line, .context = &lines};
    struct session_node node;
    struct session_client c;
    session_node_open(&node);
    session_connect(&c, &node);
    c.session->backend.log = &log;
    c.session->client.rows = fail_a_check;
    EXPECT_RUN(&c, "SELECT 1 / 0", "ERROR 22012");
    EXPECT(lines.size == 0);
    EXPECT_RUN(&c, "INSERT INTO m (time, host, rack) VALUES (1, 'c', 3); SELECT 13 AS secret",
               "INSERT 0 1\nERROR XX000");
    EXPECT_CONTAINS(c.hint, "bug");
    buf_put_u8(&lines, 0);
    EXPECT_CONTAINS((const char *)lines.data,
                    "error sql internal-error statement=\"select\" reason=\"internal error: ");
    EXPECT_CONTAINS((const char *)lines.data, "check failed: columns[0]");
    EXPECT(strstr((const char *)lines.data, "secret") == NULL);
    EXPECT_RUN(&c, "DELETE FROM m WHERE rack + 0 = 3", "DELETE 0");
    session_disconnect(&c);
    session_node_close(&node);
    buf_deinit(&lines);
}

#ifdef TIDEMARK_VERIFY
static void check_that_memory_is_used(void *context)
{
    struct sql_context *c = context;
    (void)SQL_CHECK(c, c->memory_used > 0);
}

TEST(sql_check, a_failed_check_aborts_a_test_build)
{
    struct sql_context c = {0};
    EXPECT_DIES(check_that_memory_is_used, &c, "check failed: c->memory_used > 0");
}
#endif
