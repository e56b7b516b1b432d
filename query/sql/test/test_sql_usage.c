/* SPDX-License-Identifier: Apache-2.0 */
/* The counts of a user, and the statements that set its defaults and limits. */
#include "sql/access/sql_usage.h"

#include "sql/test/access_fixture.h"

static const struct actor ROOT = {.user = 1};
static const struct actor ANN = {.user = 2};

static void reconnect(struct access_fixture *f)
{
    session_disconnect(&f->ann);
    session_connect_as(&f->ann, &f->node, "ann");
    REQUIRE(f->ann.session != NULL);
}

TEST(sql_usage, a_user_stays_within_its_limits_and_an_admin_gets_its_reserve)
{
    struct access_fixture f;
    access_fixture_open(&f);
    EXPECT_RUN(&f.root,
               "ALTER USER ann CONNECTION LIMIT 1; ALTER SYSTEM SET max_running_statements = 1; "
               "ALTER USER ann SET max_user_memory = '4MB'",
               "ALTER ROLE\nALTER SYSTEM\nALTER ROLE");
    struct access *a = tsdb_access(f.node.store.db);
    struct sql_memory_pool node = {.limit = 4 * LIMIT_MIB};
    struct sql_usages *all = sql_usages_open(&node);
    struct sql_usage *ann = NULL;
    struct sql_usage *root = NULL;
    REQUIRE_OK(sql_usage_connect(all, a, ANN, &ann, NULL));
    EXPECT_ERR(sql_usage_connect(all, a, ANN, &root, NULL), ERR_FULL);
    REQUIRE_OK(sql_usage_connect(all, a, ROOT, &root, NULL));
    EXPECT_OK(sql_usage_begin(ann, a, NULL));
    EXPECT_ERR(sql_usage_begin(ann, a, NULL), ERR_FULL);
    EXPECT_OK(sql_usage_begin(root, a, NULL));
    EXPECT_OK(sql_usage_begin(root, a, NULL));
    EXPECT(sql_pool_resize(&ann->memory, 0, 4 * LIMIT_MIB) == NULL);
    EXPECT(sql_pool_resize(&ann->memory, 0, 1) == &ann->memory);
    EXPECT(sql_pool_resize(&root->memory, 0, SQL_LIMIT_ADMIN_MEMORY) == NULL);
    EXPECT(sql_pool_resize(&root->memory, 0, 1) == &node);
    EXPECT(sql_pool_resize(&root->memory, SQL_LIMIT_ADMIN_MEMORY, 0) == NULL);
    EXPECT_UINT(node.used, 4 * LIMIT_MIB);
    sql_usages_close(all);
    access_unref(a);
    access_fixture_close(&f);
}

TEST(sql_usage, defaults_have_the_precedence_of_postgresql)
{
    static const char *const steps[][2] = {
        {"ALTER USER ann IN DATABASE d SET lock_timeout = 4", "4ms|database user"},
        {"ALTER USER ann IN DATABASE other SET lock_timeout = 5", "4ms|database user"},
        {"ALTER USER ann SET lock_timeout = 3", "4ms|database user"},
        {"ALTER DATABASE d SET lock_timeout = 2", "4ms|database user"},
        {"ALTER SYSTEM SET lock_timeout = 1", "4ms|database user"},
        {"ALTER USER ann IN DATABASE d RESET ALL", "3ms|user"},
        {"ALTER USER ann SET lock_timeout TO DEFAULT", "2ms|database"},
        {"ALTER DATABASE d RESET lock_timeout", "1ms|configuration file"},
        {"ALTER SYSTEM RESET ALL", "0|default"},
    };
    struct access_fixture f;
    access_fixture_open(&f);
    for (size_t i = 0; i < SQL_COUNT(steps); i++) {
        EXPECT_CONTAINS(session_run(&f.root, steps[i][0]), "ALTER ");
        reconnect(&f);
        EXPECT_RUN(&f.ann, "SELECT setting, source FROM pg_settings WHERE name = 'lock_timeout'",
                   steps[i][1]);
    }
    EXPECT_RUN(&f.root, "SELECT setconfig FROM pg_db_role_setting", "{lock_timeout=5}");
    EXPECT_RUN(&f.root, "DROP DATABASE other CASCADE", "DROP DATABASE");
    EXPECT_RUN(&f.root, "SELECT count(*) FROM pg_db_role_setting", "0");
    access_fixture_close(&f);
}

TEST(sql_usage, an_open_session_follows_the_cluster_unless_it_has_set_the_value)
{
    struct access_fixture f;
    access_fixture_open(&f);
    EXPECT_RUN(&f.ann, "SET lock_timeout = 0", "SET");
    EXPECT_RUN(&f.ann, "BEGIN; SET work_mem = '1MB'; ROLLBACK; BEGIN",
               "BEGIN\nSET\nROLLBACK\nBEGIN");
    EXPECT_RUN(&f.root,
               "ALTER SYSTEM SET lock_timeout = '7s'; ALTER SYSTEM SET work_mem = '8MB'; SHOW "
               "work_mem",
               "ALTER SYSTEM\nALTER SYSTEM\n8MB");
    EXPECT_RUN(&f.ann, "SHOW work_mem; COMMIT", "256MB\nCOMMIT");
    EXPECT_RUN(&f.ann, "SHOW work_mem; SHOW lock_timeout; RESET lock_timeout; SHOW lock_timeout",
               "8MB\n0\nRESET\n7s");
    EXPECT_RUN(&f.root, "ALTER SYSTEM RESET lock_timeout", "ALTER SYSTEM");
    EXPECT_RUN(&f.ann, "SHOW lock_timeout", "0");
    access_fixture_close(&f);
}

TEST(sql_usage, the_ordinary_keys_of_a_database_come_between_the_cluster_and_the_user)
{
    struct access_fixture f;
    access_fixture_open(&f);
    EXPECT_RUN(&f.root, "ALTER SYSTEM SET ordinary_keys = on; SHOW ordinary_keys",
               "ALTER SYSTEM\non");
    EXPECT_RUN(&f.root, "ALTER DATABASE d SET ordinary_keys = off; SHOW ordinary_keys",
               "ALTER DATABASE\noff");
    EXPECT_RUN(&f.ann, "ALTER USER ann SET ordinary_keys = on", "ALTER ROLE");
    reconnect(&f);
    EXPECT_RUN(&f.ann, "SHOW ordinary_keys", "on");
    access_fixture_close(&f);
}

TEST(sql_usage, a_user_sees_its_limits_and_cannot_raise_them)
{
    static const char *const attempts[][2] = {
        {"SET max_statement_time = 0", "ERROR 55P02"},
        {"SELECT set_config('max_statement_time', '0', false)", "ERROR 55P02"},
        {"ALTER USER ann SET max_statement_time = 0", DENIED},
        {"ALTER USER ann RESET MAX_STATEMENT_TIME", DENIED},
        {"ALTER USER ann CONNECTION LIMIT -1", DENIED},
        {"ALTER USER ann VALID UNTIL 'infinity'", DENIED},
        {"ALTER USER root SET work_mem = '1MB'", DENIED},
        {"ALTER USER ann IN DATABASE other SET work_mem = '1MB'", DENIED},
        {"ALTER USER ann RESET ALL", "ALTER ROLE"},
    };
    struct access_fixture f;
    access_fixture_open(&f);
    EXPECT_RUN(&f.root,
               "ALTER USER ann SET max_statement_time = 5000; ALTER USER ann NOLOGIN CONNECTION "
               "LIMIT 2 VALID UNTIL '2400-01-01'",
               "ALTER ROLE\nALTER ROLE");
    for (size_t i = 0; i < SQL_COUNT(attempts); i++) {
        EXPECT_RUN(&f.ann, attempts[i][0], attempts[i][1]);
    }
    EXPECT_RUN(&f.ann, "SELECT rolcanlogin, rolconnlimit, rolvaliduntil, rolconfig FROM pg_roles",
               "f|2|2400-01-01 00:00:00+00|{max_statement_time=5s}");
    EXPECT_RUN(&f.ann, "SELECT setting, source FROM pg_settings WHERE name = 'max_statement_time'",
               "5s|user");
    EXPECT_RUN(&f.root, "SELECT usename FROM pg_user", "root");
    EXPECT_RUN(&f.root, "ALTER USER ann RESET ALL", "ALTER ROLE");
    EXPECT_RUN(&f.ann, "SHOW max_statement_time", "0");
    access_fixture_close(&f);
}

TEST(sql_usage, bad_limits_are_refused)
{
    static const char *const cases[][2] = {
        {"ALTER USER ann SET max_user_memory = 100", "ERROR 22023"},
        {"ALTER USER ann SET max_running_statements = '2x'", "ERROR 22023"},
        {"ALTER USER ann SET max_statement_time = -1", "ERROR 22023"},
        {"ALTER USER ann IN DATABASE d SET max_statement_time = 1", "ERROR 0A000"},
        {"ALTER DATABASE d SET max_statement_time = 1", "ERROR 55P02"},
        {"ALTER USER ann IN DATABASE none SET work_mem = 1", "ERROR 3D000"},
        {"ALTER USER eve SET work_mem = 1", "ERROR 42704"},
        {"ALTER USER ann SET work_men = 1", "ERROR 42704"},
        {"ALTER USER ann CONNECTION LIMIT -2", "ERROR 22023"},
        {"ALTER USER ann LOGIN NOLOGIN", "ERROR 42601"},
        {"ALTER USER ann VALID UNTIL 'soon'", "ERROR 22007"},
        {"ALTER USER root NOLOGIN", "ERROR 55000"},
        {"ALTER USER root VALID UNTIL '2100-01-01'", "ERROR 55000"},
        {"ALTER ROLE ALL SET work_mem = 1", "ERROR 0A000"},
        {"ALTER USER root SET max_statement_time = 1", "WARNING 01000\nALTER ROLE"},
    };
    struct access_fixture f;
    access_fixture_open(&f);
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        EXPECT_RUN(&f.root, cases[i][0], cases[i][1]);
    }
    access_fixture_close(&f);
}
