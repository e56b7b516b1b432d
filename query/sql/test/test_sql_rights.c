/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/access/sql_rights.h"

#include "sql/test/access_fixture.h"

TEST(sql_rights, every_way_to_read_a_table_needs_select)
{
    static const char *const reads[] = {
        "SELECT count(*) FROM u",
        "TABLE other.t",
        "EXPLAIN SELECT * FROM u",
        "SELECT * FROM t WHERE v IN (SELECT v FROM u)",
        "WITH w AS (SELECT * FROM u) SELECT * FROM w",
        "COPY u TO STDOUT",
        "DECLARE c CURSOR WITH HOLD FOR SELECT * FROM u",
        "PREPARE p AS SELECT * FROM u",
        "INSERT INTO t SELECT * FROM u",
        "DELETE FROM u WHERE k IN (SELECT k FROM u)",
        "DELETE FROM u WHERE k::int8 = 1",
        "UPDATE u SET g = k",
        "INSERT INTO u VALUES (1, 1, 'a') ON CONFLICT (ts, k) DO UPDATE SET v = u.v + 1",
    };
    struct access_fixture f;
    access_fixture_open(&f);
    EXPECT_RUN(&f.root, "GRANT ALL ON t TO ann; GRANT INSERT, UPDATE, DELETE ON u TO ann",
               "GRANT\nGRANT");
    for (size_t i = 0; i < SQL_COUNT(reads); i++) {
        EXPECT_RUN(&f.ann, reads[i], DENIED);
    }
    EXPECT_RUN(&f.ann, "SELECT count(*) FROM t", "2");
    access_fixture_close(&f);
}

TEST(sql_rights, each_change_needs_its_own_right_and_no_other)
{
    static const char *const cases[][3] = {
        {"INSERT", "INSERT INTO t VALUES (3, 30, 'c')", "INSERT 0 1"},
        {"UPDATE", "UPDATE t SET g = 'x' WHERE k = 'a'", "UPDATE 1"},
        {"DELETE", "DELETE FROM t WHERE k IN ('b') AND ts < now() - interval '1 day'", "DELETE 1"},
        {"SELECT", "SELECT count(*) FROM t", "2"},
        {"DELETE", "TRUNCATE t", "TRUNCATE TABLE"},
    };
    struct access_fixture f;
    access_fixture_open(&f);
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        char text[128];
        (void)snprintf(text, sizeof text, "GRANT ALL ON t TO ann; REVOKE %s ON t FROM ann",
                       cases[i][0]);
        EXPECT_RUN(&f.root, text, "GRANT\nREVOKE");
        EXPECT_RUN(&f.ann, cases[i][1], DENIED);
        EXPECT_RUN(&f.ann, "DROP TABLE t", DENIED);
        EXPECT_RUN(&f.ann, "ALTER TABLE t ADD COLUMN w int8", DENIED);
        (void)snprintf(text, sizeof text, "REVOKE ALL ON t FROM ann; GRANT %s ON t TO ann",
                       cases[i][0]);
        EXPECT_RUN(&f.root, text, "REVOKE\nGRANT");
        EXPECT_RUN(&f.ann, cases[i][1], cases[i][2]);
    }
    access_fixture_close(&f);
}

TEST(sql_rights, tables_without_a_right_are_not_shown)
{
    struct access_fixture f;
    access_fixture_open(&f);
    EXPECT_RUN(&f.root, "GRANT INSERT ON t TO ann", "GRANT");
    EXPECT_RUN(&f.ann, "SHOW DATABASES", "d|NULL\ndefaultdb|NULL");
    EXPECT_RUN(&f.ann, "SELECT datname FROM pg_database", "d\ndefaultdb");
    EXPECT_RUN(&f.ann, "SHOW TABLES; SHOW TABLES FROM other", "t|NULL");
    EXPECT_RUN(&f.ann, "SELECT relname FROM pg_class WHERE relnamespace = 2200", "t\nt_pkey");
    EXPECT_RUN(&f.ann,
               "SELECT DISTINCT table_name FROM information_schema.columns "
               "WHERE table_schema = 'public'",
               "t");
    EXPECT_RUN(&f.ann, "SELECT to_regclass('u'), to_regclass('u_pkey'), pg_table_size(16387)",
               "NULL|NULL|NULL");
    EXPECT_RUN(&f.ann, "SHOW COLUMNS FROM u", DENIED);
    EXPECT_RUN(&f.ann, "SHOW CREATE DATABASE other", DENIED);
    EXPECT_RUN(&f.ann, "SELECT * FROM missing", DENIED);
    EXPECT_RUN(&f.ann, "DROP TABLE IF EXISTS u", DENIED);
    EXPECT_RUN(&f.ann, "CREATE TABLE IF NOT EXISTS u (ts timestamptz, k text, PRIMARY KEY (ts, k))",
               DENIED);
    EXPECT_RUN(&f.ann, "SELECT 'uu'::regclass", "ERROR 42P01");
    EXPECT(strstr(f.ann.hint, " u") == NULL);
    access_fixture_close(&f);
}

TEST(sql_rights, a_revocation_reaches_prepared_statements_cursors_and_transactions)
{
    struct access_fixture f;
    access_fixture_open(&f);
    EXPECT_RUN(&f.root, "GRANT SELECT, INSERT ON DATABASE d TO ann", "GRANT");
    EXPECT_RUN(&f.ann,
               "PREPARE r AS SELECT count(*) FROM t; PREPARE w AS INSERT INTO t VALUES (3, 3, 'c');"
               "DECLARE c CURSOR WITH HOLD FOR SELECT v FROM t ORDER BY v; FETCH c; EXECUTE r",
               "PREPARE\nPREPARE\nDECLARE CURSOR\n10\n2");
    EXPECT_RUN(&f.ann, "BEGIN; SELECT count(*) FROM t", "BEGIN\n2");
    EXPECT_RUN(&f.root, "REVOKE ALL ON DATABASE d FROM ann", "REVOKE");
    EXPECT_RUN(&f.ann, "SELECT count(*) FROM t", DENIED);
    EXPECT_RUN(&f.ann, "ROLLBACK; FETCH c", "ROLLBACK\n" DENIED);
    EXPECT_RUN(&f.ann, "EXECUTE r", DENIED);
    EXPECT_RUN(&f.ann, "EXECUTE w", DENIED);
    EXPECT_RUN(&f.root, "GRANT SELECT ON t TO ann", "GRANT");
    EXPECT_RUN(&f.ann, "EXECUTE r", "2");
    access_fixture_close(&f);
}

TEST(sql_rights, a_suspended_portal_ends_with_its_right_and_with_no_other)
{
    struct access_fixture f;
    access_fixture_open(&f);
    EXPECT_RUN(&f.root, "GRANT SELECT ON t, u TO ann", "GRANT");
    struct sql_session *s = f.ann.session;
    bool suspended = false;
    EXPECT(sql_session_parse(s, "", bytes_str("SELECT a.v FROM t a, t b"), NULL, 0));
    EXPECT(sql_session_bind(s, &(struct sql_bind_request){.portal = "", .statement = ""}));
    EXPECT(sql_session_execute(s, "", 1, &suspended));
    EXPECT_RUN(&f.root, "REVOKE SELECT ON u FROM ann", "REVOKE");
    EXPECT(sql_session_execute(s, "", 1, &suspended));
    EXPECT_RUN(&f.root, "REVOKE SELECT ON t FROM ann", "REVOKE");
    EXPECT(!sql_session_execute(s, "", 1, &suspended));
    EXPECT_CONTAINS(session_output(&f.ann), DENIED);
    access_fixture_close(&f);
}

TEST(sql_rights, only_an_admin_reads_a_setting_of_free_text)
{
    static const char read[] =
        "SHOW archive_command; SELECT setting FROM pg_settings WHERE name = 'archive_command'";
    struct access_fixture f;
    access_fixture_open(&f);
    EXPECT_RUN(&f.root, "ALTER SYSTEM SET archive_command = 'put %p key'", "ALTER SYSTEM");
    EXPECT_RUN(&f.root, read, "put %p key\nput %p key");
    EXPECT_RUN(&f.ann, read, "(hidden)\n(hidden)");
    EXPECT(strstr(session_run(&f.ann, "SHOW CLUSTER SETTINGS"), "%p key") == NULL);
    EXPECT(strstr(session_run(&f.ann, "SHOW ALL"), "%p key") == NULL);
    access_fixture_close(&f);
}
