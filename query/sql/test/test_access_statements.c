/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/users/access_statements.h"

#include "sql/test/access_fixture.h"

static bool has_password(struct access_fixture *f, const char *user, const char *password)
{
    struct access *a = tsdb_access(f->node.store.db);
    struct actor actor;
    struct scram_verifier v = access_verifier(a, bytes_str(user), &actor);
    access_unref(a);
    return scram_verifier_accepts(&v, bytes_str(password));
}

TEST(access_statements, the_first_user_ends_all_sessions_without_a_login)
{
    struct session_node node;
    struct session_client c;
    session_node_open(&node);
    session_connect(&c, &node);
    EXPECT_RUN(&c, "SHOW USERS", "");
    EXPECT_RUN(&c, "BEGIN; CREATE USER root WITH LOGIN PASSWORD 'r'; COMMIT",
               "BEGIN\nNOTICE 00000\nCREATE ROLE\nCOMMIT");
    EXPECT_RUN(&c, "SELECT 1", "ERROR 28000");
    session_disconnect(&c);
    session_connect_as(&c, &node, "tester");
    EXPECT(c.session == NULL);
    session_disconnect(&c);
    session_node_close(&node);
}

TEST(access_statements, users_are_created_changed_and_dropped)
{
    struct access_fixture f;
    access_fixture_open(&f);
    EXPECT_RUN(&f.root, "CREATE USER ann PASSWORD 'x'", "ERROR 42710");
    EXPECT_RUN(&f.root, "CREATE USER IF NOT EXISTS ann PASSWORD 'x'", "NOTICE 42710\nCREATE ROLE");
    EXPECT(has_password(&f, "ann", "a"));
    EXPECT_RUN(&f.root, "CREATE USER bob", "NOTICE 00000\nCREATE ROLE");
    EXPECT(!has_password(&f, "bob", ""));
    EXPECT_RUN(&f.root, "DROP USER bob", "DROP ROLE");
    EXPECT_RUN(&f.root, "CREATE USER bob PASSWORD ''", "ERROR 22023");
    EXPECT_RUN(&f.root, "CREATE ROLE \"Bo\" SUPERUSER PASSWORD 'b'", "NOTICE 00000\nCREATE ROLE");
    EXPECT_RUN(&f.root, "SHOW USERS", "Bo|t\nann|f\nroot|t");
    EXPECT_RUN(&f.ann, "SHOW USERS; ALTER USER CURRENT_USER PASSWORD 'it''s'", "ann|f\nALTER ROLE");
    EXPECT_RUN(&f.ann, "ALTER USER ann PASSWORD 'x' SUPERUSER", DENIED);
    EXPECT_RUN(&f.ann, "ALTER USER root PASSWORD 'x'", DENIED);
    EXPECT(has_password(&f, "ann", "it's"));
    EXPECT_RUN(&f.root, "DROP USER ann, \"Bo\", root", "ERROR 55000");
    EXPECT_RUN(&f.ann, "SELECT 1", "1");
    EXPECT_RUN(&f.root, "DROP USER IF EXISTS ann, eve; CREATE USER ann PASSWORD 'a'",
               "NOTICE 00000\nDROP ROLE\nCREATE ROLE");
    EXPECT_RUN(&f.ann, "SELECT 1", "ERROR 28000");
    access_fixture_close(&f);
}

TEST(access_statements, every_admin_has_a_password)
{
    struct access_fixture f;
    access_fixture_open(&f);
    EXPECT_RUN(&f.root, "CREATE USER bob SUPERUSER", "ERROR 55000");
    EXPECT_CONTAINS(f.root.message, "needs a password");
    EXPECT_RUN(&f.root, "CREATE USER bob", "NOTICE 00000\nCREATE ROLE");
    EXPECT_RUN(&f.root, "ALTER USER bob SUPERUSER", "ERROR 55000");
    EXPECT_RUN(&f.root, "GRANT admin TO ann, bob", "ERROR 55000");
    EXPECT_RUN(&f.ann, "ALTER USER bob SUPERUSER", DENIED);
    EXPECT_RUN(&f.root, "ALTER USER root NOSUPERUSER", "ERROR 55000");
    EXPECT_RUN(&f.root, "SHOW USERS", "ann|f\nbob|f\nroot|t");
    EXPECT_RUN(&f.root, "ALTER USER bob SUPERUSER PASSWORD 'b'; ALTER USER ann SUPERUSER",
               "ALTER ROLE\nALTER ROLE");
    EXPECT_RUN(&f.root, "SHOW USERS", "ann|t\nbob|t\nroot|t");
    access_fixture_close(&f);
}

TEST(access_statements, options_of_postgresql_are_harmless_or_unsupported)
{
    static const char *const unsupported[] = {
        "CREATE USER bob IN ROLE admin",     "CREATE USER bob ROLE ann",
        "CREATE USER bob REPLICATION",       "CREATE DATABASE n OWNER ann",
        "CREATE DATABASE n TABLESPACE fast",
    };
    struct access_fixture f;
    access_fixture_open(&f);
    for (size_t i = 0; i < SQL_COUNT(unsupported); i++) {
        EXPECT_RUN(&f.root, unsupported[i], "ERROR 0A000");
    }
    EXPECT_RUN(&f.root, "ALTER DATABASE defaultdb OWNER TO root", "NOTICE 00000\nALTER DATABASE");
    EXPECT_RUN(&f.root, "CREATE USER bob PASSWORD 'b' NOINHERIT CONNECTION LIMIT -1",
               "CREATE ROLE");
    EXPECT_RUN(&f.root, "CREATE DATABASE n OWNER eve", "ERROR 42704");
    EXPECT_RUN(&f.root, "COMMENT ON DATABASE n IS NULL", "ERROR 3D000");
    EXPECT_RUN(&f.root, "CREATE DATABASE n OWNER = root LC_COLLATE 'C' TABLESPACE pg_default",
               "NOTICE 00000\nCREATE DATABASE");
    EXPECT_RUN(&f.root, "COMMENT ON DATABASE n IS 'new'", "NOTICE 00000\nCOMMENT");
    access_fixture_close(&f);
}

TEST(access_statements, no_error_quotes_a_password)
{
    static const char *const mistakes[] = {
        "CREATE USER bob 'hunter2'",
        "CREATE USER bob PASSWORD hunter2",
        "CREATE USER PASSWORD 'hunter2'",
        "CREATE USER bob PASSWORD \"hunter2\"",
        "ALTER USER ann PASSWORD 'it's hunter2'",
        "ALTER USER ann PASSWORD 'SCRAM-SHA-256$hunter2'",
    };
    struct access_fixture f;
    access_fixture_open(&f);
    for (size_t i = 0; i < SQL_COUNT(mistakes); i++) {
        EXPECT_CONTAINS(session_run(&f.root, mistakes[i]), "ERROR");
        EXPECT(strstr(f.root.message, "hunter2") == NULL);
    }
    access_fixture_close(&f);
}

TEST(access_statements, grants_are_listed_and_change_all_or_none)
{
    struct access_fixture f;
    access_fixture_open(&f);
    EXPECT_RUN(&f.root,
               "GRANT select, insert ON TABLE t, other.t TO ann; "
               "GRANT ALL PRIVILEGES ON DATABASE defaultdb TO ann",
               "GRANT\nGRANT");
    EXPECT_RUN(&f.root, "GRANT DELETE ON t TO ann, eve", "ERROR 42704");
    EXPECT_RUN(&f.root, "GRANT DELETE ON t, missing TO ann", "ERROR 42P01");
    EXPECT_RUN(&f.root, "GRANT DELETE ON DATABASE missing TO ann", "ERROR 3D000");
    EXPECT_RUN(&f.root, "GRANT USAGE ON SCHEMA public TO ann", "ERROR 0A000");
    EXPECT_RUN(&f.root, "GRANT SELECT ON ALL TABLES IN SCHEMA public TO ann", "ERROR 0A000");
    EXPECT_CONTAINS(f.root.hint, "ON DATABASE");
    EXPECT_RUN(&f.root, "REVOKE INSERT ON other.t FROM ann; SHOW GRANTS",
               "REVOKE\nann|d|t|SELECT, INSERT\nann|defaultdb|NULL|ALL\nann|other|t|SELECT\n"
               "root|NULL|NULL|admin");
    EXPECT_RUN(&f.ann, "SHOW GRANTS FOR root", DENIED);
    EXPECT_RUN(&f.root, "REVOKE admin FROM root", "ERROR 55000");
    EXPECT_RUN(&f.root, "BEGIN; GRANT UPDATE ON t TO ann; ROLLBACK",
               "BEGIN\nGRANT\nWARNING 01000\nROLLBACK");
    EXPECT_RUN(&f.root, "DROP TABLE u; GRANT UPDATE ON t TO ann", "DROP TABLE\nGRANT");
    access_fixture_close(&f);
}

TEST(access_statements, a_token_is_shown_once_and_can_be_dropped)
{
    struct access_fixture f;
    access_fixture_open(&f);
    char token[SECRET_TOKEN_SIZE];
    (void)snprintf(token, sizeof token, "%s", session_run(&f.ann, "CREATE TOKEN agent"));
    struct access *a = tsdb_access(f.node.store.db);
    struct actor actor;
    EXPECT(access_login_token(a, bytes_str(token), &actor));
    EXPECT_STR(access_actor_name(a, actor), "ann");
    access_unref(a);
    EXPECT_RUN(&f.ann, "CREATE TOKEN agent FOR root", DENIED);
    EXPECT_RUN(&f.root, "SHOW TOKENS", "ann|agent|2024-01-02 03:04:05+00");
    EXPECT_RUN(&f.root, "DROP TOKEN agent", "ERROR 42704");
    EXPECT_RUN(&f.root, "DROP TOKEN agent FOR ann; SHOW TOKENS FOR ann", "DROP TOKEN");
    access_fixture_close(&f);
}
