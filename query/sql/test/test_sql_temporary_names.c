/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/tables_fixture.h"

TEST(sql_temporary_names, hide_a_permanent_table_from_their_own_session)
{
    static const char *const cases[][2] = {
        {"EXECUTE q; CREATE TEMP TABLE s (id serial PRIMARY KEY); EXECUTE q", "1\nCREATE TABLE"},
        {"INSERT INTO s VALUES (2); EXECUTE q; TABLE public.s; TABLE v", "INSERT 0 1\n2\n1\n1"},
        {"SELECT 'public.s'::regclass, 'pg_temp.s'::regclass, pg_get_serial_sequence('s', 'id')",
         "public.s|s|pg_temp.s_id_seq"},
        {"SELECT relnamespace::regnamespace, relpersistence, pg_table_is_visible(oid), "
         "relnamespace = pg_my_temp_schema() FROM pg_class WHERE relname = 's' ORDER BY 2",
         "public|p|f|f\npg_temp|t|t|t"},
        {"SELECT table_catalog, table_schema, table_type FROM information_schema.tables "
         "WHERE table_name = 's' ORDER BY 2",
         "d|pg_temp|LOCAL TEMPORARY\nd|public|BASE TABLE"},
        {"SELECT schemaname, indexdef FROM pg_indexes WHERE tablename = 's'",
         "pg_temp|CREATE UNIQUE INDEX s_pkey ON pg_temp.s USING btree (id)"},
        {"SELECT pg_temp.s.id, pg_relation_size('s') > 0 FROM pg_temp.s", "2|t"},
        {"SELECT datname FROM pg_database ORDER BY 1", "d\ndefaultdb"},
    };
    struct session_fixture f;
    struct session_client other;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "SELECT 1 AS id INTO s; CREATE VIEW v AS TABLE s; PREPARE q AS TABLE s");
    EXPECT_CASES(c, cases);
    session_connect(&other, &f.node);
    EXPECT_RUN(&other, "TABLE s; SELECT count(*) FROM pg_namespace WHERE nspname = 'pg_temp'",
               "1\n0");
    EXPECT_RUN(&other, "TABLE pg_temp.s", "ERROR 42P01");
    EXPECT_RUN(&other, "CREATE TEMP TABLE s AS SELECT 3; TABLE s", "SELECT 1\n3");
    session_disconnect(&other);
    EXPECT_RUN(c, "EXECUTE q; DROP TABLE s; EXECUTE q", "2\nDROP TABLE\n1");
    session_fixture_close(&f);
}

TEST(sql_temporary_names, are_refused_in_permanent_objects)
{
    static const char *const cases[][2] = {
        {"CREATE VIEW v AS TABLE s", "ERROR 0A000"},
        {"CREATE VIEW v AS SELECT 's'::regclass", "ERROR 0A000"},
        {"CREATE VIEW pg_temp.v AS SELECT 1", "ERROR 0A000"},
        {"CREATE MATERIALIZED VIEW v AS SELECT time_bucket('1h', ts), count(*) FROM s GROUP BY 1",
         "ERROR 0A000"},
        {"CREATE TABLE c (id int REFERENCES s)", "ERROR 42P16"},
        {"CREATE TEMP TABLE c (id int REFERENCES p)", "ERROR 42P16"},
        {"CREATE TABLE c (LIKE s INCLUDING DEFAULTS)", "ERROR 0A000"},
        {"CREATE SEQUENCE q OWNED BY s.id", "ERROR 55000"},
        {"SELECT create_hypertable('s', 'ts')", "ERROR 0A000"},
        {"CREATE TEMP TABLE c (ts timestamptz) WITH (tsdb.hypertable)", "ERROR 0A000"},
        {"CREATE TEMP TABLE c (ts timestamptz) TAGS (k text) PRIMARY TAGS (k)", "ERROR 0A000"},
        {"CREATE TEMP TABLE public.c (id int)", "ERROR 42P16"},
        {"CREATE DATABASE \"pg_temp \"", "ERROR 42602"},
        {"SELECT (SELECT 1 INTO c)", "ERROR 42601"},
        {"SELECT 1 UNION SELECT 1 INTO c", "ERROR 42601"},
        {"PREPARE q AS SELECT 1 INTO c", "ERROR 42601"},
        {"SELECT 1 INTO temp; TABLE public.temp", "SELECT 1\n1"},
    };
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "CREATE TABLE p (id int PRIMARY KEY); "
               "CREATE TEMP TABLE s (id serial PRIMARY KEY, ts timestamptz NOT NULL)");
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

TEST(sql_temporary_names, are_found_at_their_place_in_the_search_path)
{
    static const char *const cases[][2] = {
        {"EXECUTE q; TABLE pg_am; SELECT current_schemas(true), current_schemas(false)",
         "2\n4\n{pg_temp,pg_catalog,public}|{public}"},
        {"BEGIN; SET LOCAL search_path = public, pg_temp; EXECUTE q; ROLLBACK; EXECUTE q",
         "BEGIN\nSET\n1\nROLLBACK\n2"},
        {"SET search_path = public, pg_temp; EXECUTE q; TABLE own", "SET\n1\n3"},
        {"SELECT n FROM pg_am", "ERROR 42703"},
        {"SELECT 'public.s'::regclass, 'pg_temp.s'::regclass, current_schemas(true), "
         "current_schema",
         "s|pg_temp.s|{pg_catalog,public,pg_temp}|public"},
        {"DELETE FROM s; TABLE pg_temp.s", "DELETE 1\n2"},
        {"DROP TABLE s; EXECUTE q", "DROP TABLE\n2"},
        {"SET search_path = pg_temp, pg_catalog, public; TABLE pg_am", "SET\n4"},
    };
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "SELECT 1 n INTO s");
    PREPARE(c, "SELECT 2 n INTO TEMP s; SELECT 3 n INTO TEMP own; SELECT 4 n INTO TEMP pg_am; "
               "PREPARE q AS TABLE s");
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

TEST(sql_temporary_names, are_given_to_new_tables_if_the_search_path_begins_with_their_schema)
{
    static const char *const cases[][2] = {
        {"SELECT current_schema, current_schemas(false)", "pg_temp|{pg_temp,public}"},
        {"CREATE TABLE a (n int); SELECT 1 INTO b; CREATE SEQUENCE c",
         "CREATE TABLE\nSELECT 1\nCREATE SEQUENCE"},
        {"CREATE TABLE public.d (n int)", "CREATE TABLE"},
        {"CREATE VIEW e AS SELECT 1", "WARNING 01000\nCREATE VIEW"},
        {"SELECT string_agg(relpersistence::text, '' ORDER BY relname) FROM pg_class WHERE relname "
         "~ '^[a-e]$'",
         "tttpp"},
    };
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "SET search_path = pg_temp, public");
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

TEST(sql_temporary_names, hide_nothing_from_stored_definitions)
{
    static const char *const cases[][2] = {
        {"TABLE a; TABLE b", "101\n102"},
        {"SELECT pg_get_viewdef('v') LIKE '%public.%'", "t"},
        {"SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'a'::regclass",
         "nextval('public.\"O_id_seq\"'::regclass)"},
        {"SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'b'::regclass",
         "nextval('public.\"O_id_seq\"'::regclass)"},
        {"SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = '\"O\"'::regclass",
         "nextval('\"O_id_seq\"'::regclass)"},
        {"SET search_path = public, pg_temp; SELECT pg_get_viewdef('v') LIKE '%public.%'",
         "SET\nf"},
        {"SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'a'::regclass",
         "nextval('\"O_id_seq\"'::regclass)"},
        {"SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = "
         "'pg_temp.\"O\"'::regclass",
         "nextval('pg_temp.\"O_id_seq\"'::regclass)"},
    };
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "CREATE TABLE \"O\" (id serial); CREATE VIEW v AS TABLE \"O\"");
    PREPARE(c, "SELECT setval('\"O_id_seq\"', 100)");
    PREPARE(c, "CREATE TEMP TABLE \"O\" (id serial)");
    PREPARE(c, "CREATE TEMP TABLE a (LIKE public.\"O\" INCLUDING ALL)");
    PREPARE(c, "CREATE TABLE b (LIKE public.\"O\" INCLUDING ALL)");
    PREPARE(c, "ALTER TABLE b ALTER id TYPE bigint");
    PREPARE(c, "INSERT INTO a DEFAULT VALUES; INSERT INTO b DEFAULT VALUES");
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}
