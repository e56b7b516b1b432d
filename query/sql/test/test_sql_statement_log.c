/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/parser/sql_statement_log.h"

#include "sql/session/session_state.h"
#include "sql/test/access_fixture.h"

static char lines[4 * LOG_LINE_SIZE_MAX];

static int64_t no_time(void *context)
{
    (void)context;
    return 0;
}

static void keep_line(void *context, const char *line)
{
    (void)context;
    size_t size = strlen(lines);
    (void)snprintf(lines + size, sizeof lines - size, "%s", line);
}

static const struct log test_log = {.level = LOG_INFO, .wall_us = no_time, .write = keep_line};

static const char *logged(struct session_client *c, const char *text)
{
    c->session->backend.log = &test_log;
    lines[0] = 0;
    (void)session_run(c, text);
    return lines;
}

TEST(sql_statement_log, a_failure_names_its_statement_and_its_user)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_STR(logged(c, "SELECT 1"), "");
    EXPECT_CONTAINS(logged(c, "SELECT 1; SELECT\n7 / 0; SELECT 2"),
                    " sql statement-failed duration_ms=0.000 pid=1 user=\"tester\" database=\"d\" "
                    "application=\"\" sqlstate=\"22012\" reason=\"division by zero\" "
                    "statement=\"SELECT 7 / 0\"\n");
    EXPECT_CONTAINS(logged(c, "SELECT \"a\" user=\"b\""), "statement=\"SELECT `a` ...\"\n");
    EXPECT_CONTAINS(logged(c, "DELETE FROM none WHERE v = 'ann'"),
                    "does not exist\" statement=\"DELETE FROM none WHERE v = $1\"\n");
    session_fixture_close(&f);
}

TEST(sql_statement_log, no_mistake_brings_a_password_into_the_log)
{
    static const char *const texts[] = {
        "CREATE USER ann PASSWORD 'hunter2'",
        "CREATE USER bob PASSWORD hunter2",
        "CREATE USER bob PASSWORD \"hunter2\"",
        "CREATE USER bob PASSWORD 'hunter2",
        "CREATE USER bob PASSWORD hunter2'",
        "CREATE USER bob PASSWORD 'it's hunter2'",
        "CREATE USER bob PASSWORD $$hunter2",
        "CREATE USER bob PWD 'hunter2'",
        "CREATE USER bob IDENTIFIED BY hunter2",
        "CREATE USER hunter2 'x'",
        "MAKE USER bob PASSWORD 'hunter2'",
        "ALTER USER bob PASSWORD 'hunter2'",
        "ALTER ROLE ann WITH PASSWORD E'hunter2\\u'",
        "ALTER USER ann PASSWORD 'hunter2'; SELEC 1",
        "ALTER USER ann PASSWORD 'hunter2\xff'",
        "SELECT 1 FROM t ALTER USER ann PASSWORD 'hunter2'",
        "SELECT 'hunter2'::int AS password",
        "INSERT INTO t VALUES (now(), 'hunter2', 'k')",
        "hunter2",
    };
    struct access_fixture f;
    access_fixture_open(&f);
    for (size_t i = 0; i < SQL_COUNT(texts); i++) {
        test_context("%zu", i);
        EXPECT_CONTAINS(logged(&f.root, texts[i]), "statement-failed");
        EXPECT_STR(strstr(lines, "hunter2") != NULL ? lines : "", "");
    }
    EXPECT_RUN(&f.root, "SET log_min_duration_statement = 0", "SET");
    EXPECT_CONTAINS(logged(&f.root, "ALTER USER ann PASSWORD 'hunter2' -- hunter2"),
                    "statement=\"ALTER USER ann PASSWORD $1\"\n");
    access_fixture_close(&f);
}

TEST(sql_statement_log, a_long_text_is_cut_between_characters)
{
    struct buf text = {0};
    buf_printf(&text, "SELECT 1 / 0, '");
    while (text.size < 2 * (size_t)SQL_LOGGED_TEXT_SIZE) {
        buf_printf(&text, "\xc3\xbc");
    }
    buf_put(&text, "'", 2);
    struct session_fixture f;
    EXPECT_CONTAINS(logged(session_fixture_open(&f), (const char *)text.data), "\xc3\xbc ...\"\n");
    session_fixture_close(&f);
    buf_deinit(&text);
}

TEST(sql_statement_log, only_an_admin_changes_the_threshold)
{
    struct access_fixture f;
    access_fixture_open(&f);
    EXPECT_RUN(&f.root, "GRANT ALL ON DATABASE d TO ann", "GRANT");
    EXPECT_RUN(&f.root, "SET log_min_duration_statement = -2", "ERROR 22023");
    EXPECT_RUN(&f.root, "ALTER DATABASE d SET log_min_duration_statement = 0", "ALTER DATABASE");
    session_disconnect(&f.ann);
    session_connect_as(&f.ann, &f.node, "ann");
    EXPECT_RUN(&f.ann, "SET log_min_duration_statement = -1", DENIED);
    EXPECT_RUN(&f.ann, "SELECT set_config('LOG_min_duration_statement', '1h', true)", DENIED);
    EXPECT_RUN(&f.ann, "ALTER DATABASE d RESET log_min_duration_statement", DENIED);
    EXPECT_RUN(&f.ann, "ALTER DATABASE d RESET ALL", DENIED);
    EXPECT_RUN(&f.ann, "RESET ALL", "RESET");
    EXPECT_CONTAINS(logged(&f.ann, "SELECT 1"), "statement-slow");

    struct session_client other;
    const struct sql_startup_parameter parameters[] = {
        {"user", "ann"}, {"options", "-c log_min_duration_statement=-1"}};
    session_connect_with(&other, &f.node, parameters, SQL_COUNT(parameters));
    EXPECT_STR(session_output(&other), "FATAL 42501");
    session_disconnect(&other);
    access_fixture_close(&f);
}
