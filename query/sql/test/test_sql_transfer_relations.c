/* SPDX-License-Identifier: Apache-2.0 */
/* EXPORT and IMPORT of ordinary tables, constraints, sequences and views. */
#include "sql/test/transfer_fixture.h"

#define EXPORT(path, rest) "EXPORT INTO CSV " URL(path) " FROM " rest
#define IMPORT(path, options) "IMPORT DATABASE CSV DATA (" URL(path) ") WITH " options

static void run_all(struct session_client *c, const char *statements)
{
    c->message[0] = 0;
    bool ok = sql_session_query(c->session, bytes_str(statements));
    EXPECT_STR(ok ? "" : c->message, "");
    (void)session_output(c);
}

static struct session_client *open_plant(struct transfer_fixture *f)
{
    struct session_client *c = transfer_fixture_open(f);
    run_all(c,
            "DROP TABLE m; CREATE SEQUENCE \"Ticket's\" START -5 INCREMENT -5;"
            "CREATE TABLE sites (id serial PRIMARY KEY, name varchar(3) UNIQUE);"
            "CREATE TABLE devices (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY,"
            "  site int REFERENCES sites ON DELETE CASCADE, price numeric(6, 2) CHECK (price > 0),"
            "  ticket bigint DEFAULT nextval('\"Ticket''s\"'));"
            "CREATE INDEX ON devices (site); COMMENT ON COLUMN sites.name IS 'it''s';"
            "COMMENT ON CONSTRAINT devices_site_fkey ON devices IS 'where';"
            "INSERT INTO sites (name) VALUES ('°C'), ('b'), ('c');"
            "INSERT INTO devices (site, price) VALUES (2, 1.5), (1, 30), (3, 1);"
            "DELETE FROM sites WHERE id = 3");
    run_all(c, "ALTER TABLE devices ADD CONSTRAINT cheap CHECK (price < 10) NOT VALID;"
               "CREATE VIEW z AS SELECT name, price FROM devices JOIN sites ON sites.id = site;"
               "CREATE VIEW a AS SELECT * FROM z ORDER BY price");
    return c;
}

/* All but the name of the database. The caller frees it. */
static char *definitions_of(struct transfer_fixture *f, const char *path)
{
    const char *start = strstr(scratch_dir_read(&f->dir, path), "\nCREATE SEQUENCE");
    REQUIRE(start != NULL);
    return mem_strdup(start);
}

TEST(sql_transfer_relations, a_database_comes_back_whole_and_its_sequences_go_on)
{
    struct transfer_fixture f;
    struct session_client *c = open_plant(&f);
    EXPECT_RUN(c, EXPORT("x", "DATABASE d"), "succeed");
    EXPECT_RUN(c, IMPORT("x", "into_db = 'e'"), IMPORTED(4));
    EXPECT_RUN(c, EXPORT("y", "DATABASE e"), "succeed");
    char *first = definitions_of(&f, "x/meta.sql");
    char *second = definitions_of(&f, "y/meta.sql");
    EXPECT_STR(second, first);
    EXPECT_CONTAINS(first, "COMMENT ON CONSTRAINT");
    EXPECT_CONTAINS(first, "CREATE INDEX");
    mem_free(first);
    mem_free(second);
    run_all(c, "DROP DATABASE d CASCADE; " IMPORT("y", "into_db = 'd'"));
    EXPECT_RUN(c, "SELECT * FROM a", "b|1.50\n°C|30.00");
    EXPECT_RUN(c, "INSERT INTO devices (site) VALUES (1) RETURNING id, ticket", "4|-20");
    EXPECT_RUN(c, "INSERT INTO sites DEFAULT VALUES RETURNING id", "4");
    EXPECT_RUN(c, "INSERT INTO devices (site) VALUES (9)", "ERROR 23503");
    EXPECT_RUN(c, "INSERT INTO devices (price) VALUES (11)", "ERROR 23514");
    transfer_fixture_close(&f);
}

TEST(sql_transfer_relations, temporary_tables_stay_out_of_exports_and_imports)
{
    struct transfer_fixture f;
    struct session_client *c = open_plant(&f);
    run_all(c, "CREATE TEMP TABLE sites (staged int); INSERT INTO sites VALUES (1)");
    EXPECT_RUN(c, EXPORT("t", "TABLE sites"), "ERROR 0A000");
    EXPECT_RUN(c, EXPORT("x", "DATABASE d"), "succeed");
    EXPECT_RUN(c, "IMPORT INTO sites CSV DATA (" URL("x/public/sites") ")", "ERROR 0A000");
    EXPECT_RUN(c, IMPORT("x", "into_db = 'e'"), "ERROR 55000");
    run_all(c, "DISCARD TEMP");
    EXPECT_RUN(c, IMPORT("x", "into_db = 'e'"), IMPORTED(4));
    transfer_fixture_close(&f);
}

TEST(sql_transfer_relations, rows_alone_fill_parents_first_move_sequences_and_are_not_repeated)
{
    struct transfer_fixture f;
    struct session_client *c = open_plant(&f);
    run_all(c, "ALTER TABLE devices DROP CONSTRAINT cheap");
    run_all(c, EXPORT("meta", "DATABASE d WITH meta_only; ")
                   EXPORT("rows", "DATABASE d WITH data_only; DROP DATABASE d CASCADE"));
    EXPECT_RUN(c, IMPORT("meta", "into_db = 'd'"), IMPORTED(0));
    EXPECT_RUN(c, IMPORT("rows", "data_only"), IMPORTED(4));
    EXPECT_RUN(c, "INSERT INTO devices (site) VALUES (1) RETURNING id, ticket", "3|-15");
    EXPECT_RUN(c, IMPORT("rows", "data_only"), "ERROR 55000");
    EXPECT_RUN(c, "IMPORT INTO sites CSV DATA (" URL("rows/public/sites") ")",
               "NOTICE 00000\nERROR 23505");
    EXPECT_RUN(c, "SELECT count(*) FROM sites", "2");
    transfer_fixture_close(&f);
}

TEST(sql_transfer_relations, a_table_brings_its_sequences_and_moves_no_shared_one_back)
{
    struct transfer_fixture f;
    struct session_client *c = open_plant(&f);
    EXPECT_RUN(c, EXPORT("v", "TABLE a"), "ERROR 42809");
    run_all(c, EXPORT("x", "TABLE devices; DROP TABLE devices CASCADE"));
    EXPECT_RUN(c, "SELECT nextval('\"Ticket''s\"')", "-20");
    run_all(c, "IMPORT TABLE CREATE USING " URL("x/meta.sql") " CSV DATA (" URL("x") ")");
    EXPECT_RUN(c, "INSERT INTO devices (site) VALUES (1) RETURNING id, ticket", "4|-25");
    transfer_fixture_close(&f);
}

TEST(sql_transfer_relations, a_failed_import_names_the_constraints_that_are_missing)
{
    struct transfer_fixture f;
    struct session_client *c = open_plant(&f);
    EXPECT_RUN(c, EXPORT("x", "DATABASE d"), "succeed");
    scratch_dir_write(&f.dir, "x/public/devices/n1.1.csv", bytes_str("7,9,1,1\n"));
    EXPECT_RUN(c, IMPORT("x", "into_db = 'e'"), "WARNING 01000\nWARNING 01000\nERROR 23503");
    transfer_fixture_close(&f);
}

TEST(sql_transfer_relations, blank_rows_and_rows_like_a_header_are_kept)
{
    struct transfer_fixture f;
    struct session_client *c = transfer_fixture_open(&f);
    run_all(c, "DROP TABLE m; CREATE TABLE one (name text); CREATE TABLE two (a text, b int);"
               "INSERT INTO one VALUES (' Name'), (NULL), (NULL), (' '), (''), ('\\.'), (NULL);"
               "INSERT INTO two VALUES (NULL, NULL), ('a', NULL), (NULL, NULL)");
    run_all(c, EXPORT("x", "DATABASE d WITH chunk_rows = 4; DROP DATABASE d CASCADE"));
    EXPECT_RUN(c, IMPORT("x", "into_db = 'd'"), IMPORTED(10));
    EXPECT_RUN(c, "SELECT '<' || name || '>' FROM one",
               "< Name>\nNULL\nNULL\n< >\n<>\n<\\.>\nNULL");
    EXPECT_RUN(c, "SELECT * FROM two", "NULL|NULL\na|NULL\nNULL|NULL");
    transfer_fixture_close(&f);
}

TEST(sql_transfer_relations, an_ordinary_table_with_a_time_in_its_key_stays_ordinary)
{
    struct transfer_fixture f;
    struct session_client *c = transfer_fixture_open(&f);
    run_all(c,
            "SET ordinary_keys = on; CREATE TABLE b (id int, at timestamptz, PRIMARY KEY (id, at));"
            "INSERT INTO b VALUES (1, '2024-01-01'); RESET ordinary_keys");
    run_all(c, EXPORT("x", "TABLE b; DROP TABLE b"));
    run_all(c, "IMPORT TABLE CREATE USING " URL("x/meta.sql") " CSV DATA (" URL("x") ")");
    EXPECT_RUN(c, "INSERT INTO b VALUES (1, '2024-01-01')", "ERROR 23505");
    transfer_fixture_close(&f);
}

TEST(sql_transfer_relations, a_row_of_nulls_is_kept_from_any_file)
{
    struct transfer_fixture f;
    struct session_client *c = transfer_fixture_open(&f);
    run_all(c, "CREATE TABLE t (a int, b int)");
    scratch_dir_write(&f.dir, "a.csv", bytes_str("1,1\n,\n \n\n2,2\n"));
    EXPECT_RUN(c, "IMPORT INTO t CSV DATA (" URL("a.csv") ")", IMPORTED(3));
    EXPECT_RUN(c, "SELECT * FROM t", "1|1\nNULL|NULL\n2|2");
    transfer_fixture_close(&f);
}

TEST(sql_transfer_relations, a_failure_names_its_lines_and_says_what_a_repeat_needs)
{
    struct transfer_fixture f;
    struct session_client *c = transfer_fixture_open(&f);
    const char *import = "IMPORT INTO t CSV DATA (" URL("a.csv") ") WITH rejected_rows = 0";
    run_all(c, "CREATE TABLE t (a int PRIMARY KEY)");
    scratch_dir_write(&f.dir, "a.csv", bytes_str("a\n1\n1\n"));
    EXPECT_RUN(c, import, "ERROR 23505");
    EXPECT_STR(c->where, "IMPORT a.csv, lines 2 to 3; rows stored: 0");
    EXPECT_STR(c->hint,
               "Correct the row: rejected_rows (--max-rejects) does not cover keys and checks.");
    scratch_dir_write(&f.dir, "a.csv", bytes_str("1\nx\n"));
    EXPECT_RUN(c, import, "ERROR 22P02");
    EXPECT_CONTAINS(c->hint, " Before a rerun, delete the stored rows.");
    scratch_dir_write(&f.dir, "a.csv", bytes_str("1\n"));
    EXPECT_RUN(c, import, "NOTICE 00000\nERROR 23505");
    EXPECT_STR(c->where, "IMPORT a.csv, line 1; rows stored: 0");
    transfer_fixture_close(&f);
}

TEST(sql_transfer_relations, declared_types_do_not_depend_on_the_sessions_styles)
{
    struct transfer_fixture f;
    struct session_client *c = transfer_fixture_open(&f);
    run_all(c,
            "DROP TABLE m; CREATE TABLE t (a date, b time(3), c timestamp, d interval, e numeric,"
            "  f numeric(5, 1), g uuid, h inet, i jsonb, j json, k char(3), l text[], m float8[],"
            "  n timestamptz, o timestamptz(3));"
            "INSERT INTO t VALUES ('0044-03-15 BC', '24:00', '2024-02-03 04:05:06.789', "
            "  '-1 day +2 hours', 'NaN', -0.5, 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11', '::1/64',"
            "  '{\"a\": [1.0]}', '{ \"b\" :\n1}', 'x', '{\"a,b\",NULL,\"NULL\"}', '{0.1,1e-320}',"
            "  'infinity', '2024-02-03 04:05:06.789Z'),"
            "  ('infinity', NULL, '-infinity', '1 mon -1 sec', 1.500, NULL, NULL, NULL, 'null',"
            "  NULL, '', '{}', NULL, NULL, '-infinity');"
            "CREATE TABLE s (ts timestamptz NOT NULL, v numeric(4, 2)) TAGS (day date NOT NULL,"
            "  id uuid) PRIMARY TAGS (day); INSERT INTO s SELECT c, 1.25, a, g FROM t LIMIT 1;"
            "SET IntervalStyle = sql_standard; SET DateStyle = 'ISO, DMY'; SET TimeZone = '+3'");
    run_all(c, EXPORT("x", "DATABASE d"));
    EXPECT_RUN(c, IMPORT("x", "into_db = 'e'"), "NOTICE 00000\n" IMPORTED(3));
    run_all(c, "RESET ALL");
    run_all(c, EXPORT("y", "DATABASE e"));
    EXPECT_STR(scratch_dir_read(&f.dir, "y/public/s/n1.0.csv"),
               "2024-02-03 04:05:06.789000+00:00,1.25,0044-03-15 BC,"
               "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11\n");
    char *first = mem_strdup(scratch_dir_read(&f.dir, "x/public/t/n1.0.csv"));
    EXPECT_STR(scratch_dir_read(&f.dir, "y/public/t/n1.0.csv"), first);
    EXPECT_CONTAINS(first,
                    "0044-03-15 BC,24:00:00,2024-02-03 04:05:06.789,-1 days +02:00:00,NaN,-0.5,");
    mem_free(first);
    transfer_fixture_close(&f);
}

TEST(sql_transfer_relations, a_file_cannot_change_what_it_has_not_created)
{
    static const char *const statements[] = {"ALTER TABLE sites ADD CONSTRAINT k CHECK (false)",
                                             "ALTER TABLE t DROP COLUMN a",
                                             "ALTER SEQUENCE \"Ticket's\" OWNED BY t.a",
                                             "SELECT setval('t', (SELECT 1))", "DROP TABLE sites"};
    struct transfer_fixture f;
    struct session_client *c = open_plant(&f);
    struct buf text = {0};
    for (size_t i = 0; i < sizeof statements / sizeof statements[0]; i++) {
        buf_reset(&text);
        buf_printf(&text, "-- options:\nCREATE TABLE t (a int);\n%s;\n", statements[i]);
        scratch_dir_write(&f.dir, "meta.sql", buf_bytes(&text));
        EXPECT_RUN(c, "IMPORT TABLE CREATE USING " URL("meta.sql"), "ERROR 42601");
    }
    scratch_dir_write(&f.dir, "meta.sql", bytes_str("CREATE TABLE t AS SELECT 1"));
    EXPECT_RUN(c, "IMPORT TABLE CREATE USING " URL("meta.sql"), "ERROR 0A000");
    scratch_dir_write(&f.dir, "meta.sql",
                      bytes_str("CREATE TABLE t (a int); SELECT setval('sites_id_seq', 1)"));
    EXPECT_RUN(c, "IMPORT TABLE CREATE USING " URL("meta.sql"), IMPORTED(0));
    EXPECT_RUN(c, "SELECT nextval('sites_id_seq')", "4");
    buf_deinit(&text);
    transfer_fixture_close(&f);
}

/* Both wait for a proposal that is made under locks. */
static void lose_locks(void *context)
{
    struct session_fixture *f = context;
    if (f->client.link.lease == 0) {
        f->node.before_proposal = lose_locks;
    } else {
        session_node_end_lease(&f->node);
    }
}

static void lose_answer(void *context)
{
    struct session_fixture *f = context;
    if (f->client.link.lease == 0) {
        f->node.before_proposal = lose_answer;
    } else {
        f->node.failure = ERR_UNKNOWN_OUTCOME;
    }
}

TEST(sql_transfer_relations, an_import_repeats_only_rows_that_are_surely_not_committed)
{
    struct transfer_fixture f;
    struct session_client *c = transfer_fixture_open(&f);
    const char *import = "IMPORT INTO t CSV DATA (" URL("in/a.csv") ")";
    scratch_dir_write(&f.dir, "in/a.csv", bytes_str("1\n2\n"));
    EXPECT_RUN(c, "CREATE TABLE t (n int UNIQUE)", "CREATE TABLE");
    f.session.node.context = &f.session;
    f.session.node.before_proposal = lose_answer;
    EXPECT_RUN(c, import, "ERROR 40003");
    f.session.node.before_proposal = lose_locks;
    EXPECT_RUN(c, import, IMPORTED(2));
    EXPECT(f.session.node.before_proposal == NULL);
    EXPECT_RUN(c, "SELECT count(*), sum(n) FROM t", "2|3");
    EXPECT_RUN(c, import, "NOTICE 00000\nERROR 23505");
    transfer_fixture_close(&f);
}

struct failover {
    struct session_node *node;
    unsigned proposals_left;
};

static void count_down(void *context)
{
    struct failover *f = context;
    if (f->proposals_left-- > 0) {
        f->node->before_proposal = count_down;
    } else if (f->node->lease != 0) {
        session_node_end_lease(f->node);
    }
}

TEST(sql_transfer_relations, an_import_outlasts_the_loss_of_its_locks_before_any_proposal)
{
    struct transfer_fixture f;
    struct session_client *c = open_plant(&f);
    struct session_node *node = &f.session.node;
    run_all(c, "CREATE TABLE plain (ts timestamptz PRIMARY KEY); INSERT INTO plain VALUES (now());"
               "CREATE MATERIALIZED VIEW days AS SELECT count(*) FROM plain "
               "GROUP BY time_bucket('1 day', ts)");
    run_all(c, "EXPORT INTO CSV " URL("one") " FROM DATABASE d");
    char *expected = definitions_of(&f, "one/meta.sql");
    unsigned skipped = 0;
    for (bool has_lost = true; has_lost; skipped++) {
        char text[160];
        test_context("after %u proposals", skipped);
        REQUIRE(skipped < 100);
        struct failover failover = {node, skipped};
        node->context = &failover;
        node->before_proposal = count_down;
        EXPECT_RUN(c, "IMPORT DATABASE CSV DATA (" URL("one") ") WITH into_db = 'e'", IMPORTED(5));
        has_lost = node->before_proposal == NULL;
        node->before_proposal = NULL;
        (void)snprintf(text, sizeof text, "EXPORT INTO CSV " URL("%u") " FROM DATABASE e", skipped);
        run_all(c, text);
        (void)snprintf(text, sizeof text, "%u/meta.sql", skipped);
        char *found = definitions_of(&f, text);
        EXPECT_STR(found, expected);
        mem_free(found);
        run_all(c, "DROP DATABASE e CASCADE");
    }
    EXPECT(skipped > 10);
    mem_free(expected);
    transfer_fixture_close(&f);
}

#define SETTINGS_OF(name)                                                                          \
    "SELECT setconfig FROM pg_db_role_setting JOIN pg_database d ON d.oid = setdatabase WHERE "    \
    "datname = '" name "'"
#define OF_R "WARNING 01000\nNOTICE 00000\n" /* about its series and its writers */
#define TWICE(table) "INSERT INTO " table " VALUES (now(), 1), (now(), 1)"

TEST(sql_transfer_relations, only_a_new_database_gets_the_settings_and_tables_keep_their_kinds)
{
    static const char settings[] = "{ordinary_keys=on,\"search_path=a, public\",app.x=it's}";
    struct transfer_fixture f;
    struct session_client *c = transfer_fixture_open(&f);
    run_all(c, "DROP TABLE m");
    run_all(c, "CREATE TABLE r (ts timestamptz, k int GENERATED BY DEFAULT AS IDENTITY, "
               "PRIMARY KEY (ts, k)) RETENTIONS 0; COMMENT ON COLUMN r.k IS NULL");
    run_all(c, "ALTER DATABASE d SET ordinary_keys = on; ALTER DATABASE d SET search_path = a, "
               "public; ALTER DATABASE d SET app.x = 'it''s'; CREATE DATABASE old;"
               "CREATE TABLE o (ts timestamptz, k int, PRIMARY KEY (ts, k))");
    EXPECT_RUN(c, EXPORT("x", "DATABASE d"), "succeed");
    EXPECT_CONTAINS(scratch_dir_read(&f.dir, "x/meta.sql"), "COMMENT ON COLUMN r.k IS NULL;");
    EXPECT_RUN(c, IMPORT("x", "into_db = 'e'"), OF_R IMPORTED(0));
    EXPECT_RUN(c, SETTINGS_OF("e"), settings);
    EXPECT_RUN(c, IMPORT("x", "into_db = 'old'"),
               OF_R "WARNING 01000\nWARNING 01000\nWARNING 01000\n" IMPORTED(0));
    EXPECT_RUN(c, SETTINGS_OF("old"), "");
    EXPECT_RUN(c, TWICE("old.o"), "ERROR 23505");
    run_all(c, "DROP DATABASE e CASCADE");
    run_all(c, "CREATE DATABASE e; ALTER DATABASE e SET ordinary_keys = on");
    run_all(c, IMPORT("x", "into_db = 'e'"));
    EXPECT_RUN(c, TWICE("e.r"), "INSERT 0 2");
    transfer_fixture_close(&f);
}

static struct session_client *open_with_local_hour(struct transfer_fixture *f)
{
    struct session_client *c = transfer_fixture_open(f);
    run_all(c, "DROP TABLE m; CREATE TABLE shifts (at timestamptz, k int,"
               "  CHECK (extract(hour FROM at) = 9))");
    return c;
}

TEST(sql_transfer_relations, a_check_may_pass_in_the_zone_of_the_exported_database)
{
    struct transfer_fixture f;
    struct session_client *c = open_with_local_hour(&f);
    run_all(c, "ALTER DATABASE d SET TIME ZONE 'Asia/Kolkata'; SET TIME ZONE 'Asia/Kolkata';"
               "INSERT INTO shifts VALUES ('2026-01-05 09:00', 1); SET TIME ZONE 'UTC'");
    run_all(c, EXPORT("x", "DATABASE d; ") EXPORT("t", "TABLE shifts"));
    EXPECT_RUN(c, IMPORT("x", "into_db = 'e'"), IMPORTED(1));
    EXPECT_RUN(c, "SELECT * FROM e.shifts", "2026-01-05 03:30:00+00|1");

    /* The export of a table has no zone, so its new database must have it. */
    run_all(c, "DROP TABLE shifts");
    EXPECT_RUN(c, "IMPORT TABLE CREATE USING " URL("t/meta.sql") " CSV DATA (" URL("t") ")",
               IMPORTED(1));
    run_all(c, "DROP TABLE shifts; ALTER DATABASE d RESET TIME ZONE");
    EXPECT_RUN(c, "IMPORT TABLE CREATE USING " URL("t/meta.sql") " CSV DATA (" URL("t") ")",
               "ERROR 23514");
    EXPECT_RUN(c, "SELECT count(*) FROM shifts", "0");
    transfer_fixture_close(&f);
}

TEST(sql_transfer_relations, a_number_as_the_zone_of_a_database_counts_hours_east)
{
    struct transfer_fixture f;
    struct session_client *c = open_with_local_hour(&f);
    run_all(c, "ALTER DATABASE d SET TIME ZONE -7; SET TIME ZONE -7;"
               "INSERT INTO shifts VALUES ('2026-01-05 09:00', 1); SET TIME ZONE 'UTC'");
    run_all(c, EXPORT("x", "DATABASE d; ") EXPORT("rows", "DATABASE d WITH data_only"));
    EXPECT_RUN(c, IMPORT("x", "into_db = 'e'"), IMPORTED(1));
    run_all(c, "TRUNCATE e.shifts");
    EXPECT_RUN(c, IMPORT("rows", "into_db = 'e', data_only"), IMPORTED(1));
    EXPECT_RUN(c, "SELECT * FROM e.shifts", "2026-01-05 16:00:00+00|1");
    transfer_fixture_close(&f);
}

TEST(sql_transfer_relations, a_check_may_raise_an_error_in_the_zone_of_the_importing_session)
{
    struct transfer_fixture f;
    struct session_client *c = transfer_fixture_open(&f);
    run_all(c, "DROP TABLE m; CREATE TABLE rates (at timestamptz, n int,"
               "  CHECK (n / extract(hour FROM at) < 100))");
    run_all(c, "ALTER DATABASE d SET TIME ZONE 'Asia/Kolkata'; SET TIME ZONE 'Asia/Kolkata';"
               "INSERT INTO rates VALUES ('2026-01-05 06:00', 5); SET TIME ZONE 'UTC'");
    EXPECT_RUN(c, EXPORT("x", "DATABASE d"), "succeed");
    EXPECT_RUN(c, IMPORT("x", "into_db = 'e'"), IMPORTED(1));
    EXPECT_RUN(c, "SELECT * FROM e.rates", "2026-01-05 00:30:00+00|5");

    /* The hour is 0 in Reykjavik too. */
    run_all(c, "ALTER DATABASE d SET TIME ZONE 'Atlantic/Reykjavik'");
    EXPECT_RUN(c, EXPORT("y", "DATABASE d"), "succeed");
    EXPECT_RUN(c, IMPORT("y", "into_db = 'g'"), "WARNING 01000\nERROR 22012");
    EXPECT_RUN(c, "SELECT count(*) FROM g.rates", "0");
    transfer_fixture_close(&f);
}

TEST(sql_transfer_relations, a_check_may_pass_in_the_zone_of_the_importing_session)
{
    struct transfer_fixture f;
    struct session_client *c = open_with_local_hour(&f);
    run_all(c, "ALTER DATABASE d SET TIME ZONE 'Asia/Kolkata';"
               "INSERT INTO shifts VALUES ('2026-01-05 09:00+00', 1)");
    EXPECT_RUN(c, EXPORT("x", "DATABASE d"), "succeed");
    EXPECT_RUN(c, IMPORT("x", "into_db = 'e'"), IMPORTED(1));

    run_all(c, "ALTER DATABASE d RESET TIME ZONE; SET TIME ZONE 'Asia/Tokyo'");
    EXPECT_RUN(c, EXPORT("utc", "DATABASE d"), "succeed");
    EXPECT_RUN(c, IMPORT("utc", "into_db = 'g'"), IMPORTED(1));
    EXPECT_RUN(c, IMPORT("x", "into_db = 'h'"), "WARNING 01000\nERROR 23514");
    transfer_fixture_close(&f);
}
