/* SPDX-License-Identifier: Apache-2.0 */
/* The statements EXPORT and IMPORT. test_sql_round_trip.c covers the values. */
#include <unistd.h>

#include "sql/test/transfer_fixture.h"

#define REJECTS "in/reject.n1.1704164645000000.txt"
#define TIME_1 "1970-01-01 00:00:00.001+00:00"
#define TIME_2 "1970-01-01 00:00:00.002+00:00"

static struct session_client *open_with_rows(struct transfer_fixture *f)
{
    struct session_client *c = transfer_fixture_open(f);
    EXPECT_RUN(c,
               "DROP TABLE m; CREATE TABLE t (ts timestamptz(3) NOT NULL, v int, s varchar(5)) "
               "TAGS (host text NOT NULL) PRIMARY TAGS (host)",
               "DROP TABLE\nNOTICE 00000\nCREATE TABLE");
    EXPECT_RUN(c, "INSERT INTO t VALUES (1, 1, '', 'a'), (2, NULL, 'x,\"y', 'a')", "INSERT 0 2");
    return c;
}

TEST(sql_transfer, a_database_has_kwdbs_layout)
{
    struct transfer_fixture f;
    struct session_client *c = open_with_rows(&f);
    EXPECT_RUN(c, "EXPORT INTO CSV " URL("x") " FROM DATABASE d WITH chunk_rows = '1'", "succeed");
    EXPECT_STR(scratch_dir_read(&f.dir, "x"), "meta.sql public ");
    EXPECT_STR(scratch_dir_read(&f.dir, "x/public/t/n1.0.csv"), TIME_1 ",1,\"\",a\n");
    EXPECT_STR(scratch_dir_read(&f.dir, "x/public/t/n1.1.csv"), TIME_2 ",,\"x,\"\"y\",a\n");
    EXPECT_CONTAINS(scratch_dir_read(&f.dir, "x/meta.sql"),
                    "CREATE TS DATABASE d;\nCREATE TABLE t");
    EXPECT_RUN(c, "EXPORT INTO CSV " URL("x") " FROM DATABASE d", "ERROR 58P02");
    EXPECT_RUN(c, "IMPORT DATABASE CSV DATA (" URL("x") ")", "ERROR 42P07");
    EXPECT_RUN(c, "DROP DATABASE d CASCADE; IMPORT DATABASE CSV DATA (" URL("x/") ")",
               "DROP DATABASE\n" IMPORTED(2));
    EXPECT_RUN(c, "SELECT v, s FROM t", "1|\nNULL|x,\"y");
    transfer_fixture_close(&f);
}

TEST(sql_transfer, a_table_is_created_and_filled_in_one_step_or_two)
{
    struct transfer_fixture f;
    struct session_client *c = open_with_rows(&f);
    EXPECT_RUN(c,
               "EXPORT INTO CSV " URL(
                   "all") " FROM TABLE d.t WITH delimiter = ';', column_name, "
                          "enclosed = \"'\", escaped = '\\', nullas = 'NULL';"
                          "EXPORT INTO CSV " URL(
                              "meta") " FROM TABLE t WITH meta_only;"
                                      "EXPORT INTO CSV " URL(
                                          "data") " FROM TABLE t WITH data_only; DROP TABLE t",
               "succeed\nsucceed\nsucceed\nDROP TABLE");
    EXPECT_STR(scratch_dir_read(&f.dir, "all/n1.0.csv"),
               "ts;v;s;host\n" TIME_1 ";1;'';a\n" TIME_2 ";NULL;x,\"y;a\n");
    EXPECT_STR(scratch_dir_read(&f.dir, "meta"), "meta.sql ");
    EXPECT_STR(scratch_dir_read(&f.dir, "data"), "n1.0.csv ");
    EXPECT_RUN(c, "IMPORT TABLE CREATE USING " URL("all/meta.sql") " CSV DATA (" URL("all") ")",
               IMPORTED(2));
    EXPECT_RUN(c, "SELECT count(v) FROM t; DROP TABLE t", "1\nDROP TABLE");
    EXPECT_RUN(c, "IMPORT TABLE CREATE USING " URL("meta/meta.sql"), IMPORTED(0));
    EXPECT_RUN(c, "IMPORT DATABASE CSV DATA (" URL("data") ")", "ERROR 58P01");
    EXPECT_RUN(c, "IMPORT INTO t CSV DATA (" URL("all") ", " URL("data/n1.0.csv") ")", IMPORTED(4));
    EXPECT_RUN(c, "SELECT v, s FROM t", "1|\nNULL|x,\"y");
    transfer_fixture_close(&f);
}

TEST(sql_transfer, a_query_gives_only_data)
{
    struct transfer_fixture f;
    struct session_client *c = open_with_rows(&f);
    EXPECT_RUN(
        c, "EXPORT INTO CSV " URL("q") " FROM SELECT host || 'b', ts, v + 1 FROM t WITH comment",
        "NOTICE 00000\nsucceed");
    EXPECT_STR(scratch_dir_read(&f.dir, "q"), "n1.0.csv ");
    EXPECT_RUN(c, "IMPORT INTO t (host, ts, v) CSV DATA (" URL("q") ") WITH skip = 0", IMPORTED(2));
    EXPECT_RUN(c, "SELECT v, s FROM t WHERE host = 'ab'", "2|NULL\nNULL|NULL");
    EXPECT_RUN(c, "EXPORT INTO CSV " URL("bad") " FROM SELECT 1 / (v - 1) FROM t", "ERROR 22012");
    EXPECT_STR(scratch_dir_read(&f.dir, "bad"), "");
    transfer_fixture_close(&f);
}

TEST(sql_transfer, definitions_come_back_equal)
{
    struct transfer_fixture f;
    struct session_client *c = transfer_fixture_open(&f);
    session_run(c, "SET client_min_messages = warning;"
                   "CREATE DATABASE \"a b\" RETENTIONS 90d POLICY \"p 1\";"
                   "CREATE TABLE \"a b\".\"../t\" (k int, ts timestamptz(9), PRIMARY KEY (ts, k)) "
                   "TAGS (g text) RETENTIONS 0 WITH (joins_rows);"
                   "ALTER TABLE \"a b\".\"../t\" ADD COLUMN \"x\"\"y\" real;"
                   "INSERT INTO \"a b\".\"../t\" VALUES (1, 2, 'g', 4)");
    EXPECT_STR(c->message, "");
    char *before =
        mem_strdup(session_run(c, "SHOW CREATE \"a b\".\"../t\"; SHOW CREATE DATABASE \"a b\""));
    EXPECT_CONTAINS(before, "g text TAG,");
    EXPECT_CONTAINS(before, "RETENTIONS 90d POLICY \"p 1\"");
    EXPECT_RUN(c,
               "EXPORT INTO CSV " URL("x") " FROM DATABASE \"a b\"; DROP DATABASE \"a b\" CASCADE",
               "succeed\nDROP DATABASE");
    EXPECT_RUN(c, "IMPORT DATABASE CSV DATA (" URL("x") ")", IMPORTED(1));
    EXPECT_RUN(c, "SHOW CREATE \"a b\".\"../t\"; SHOW CREATE DATABASE \"a b\"", before);
    EXPECT_RUN(c, "SELECT * FROM \"a b\".\"../t\"", "1|1970-01-01 00:00:00+00|g|4");
    mem_free(before);
    transfer_fixture_close(&f);
}

TEST(sql_transfer, bad_rows_go_to_a_file_and_leave_no_trace_in_others)
{
    struct transfer_fixture f;
    struct session_client *c = open_with_rows(&f);
    scratch_dir_write(&f.dir, "in/a.csv",
                      bytes_str("\xef\xbb\xbfHost, S ,v,ts\r\n"
                                "b,,,yesterday evening\r\n"
                                "b,5\" x,1," TIME_1 "\r\n"
                                "c,\"too\nlong\",2," TIME_1 "\r\n"
                                "c,\xff,2," TIME_1 "\r\n"
                                "c,ab,x," TIME_1 "\r\n"
                                " ,,,\r\n"
                                ",,2," TIME_1 "\r\n"
                                "c,1\r\n"
                                "b,z,2," TIME_2));
    EXPECT_RUN(c, "IMPORT INTO t CSV DATA (" URL("in") ")", "ERROR 22P04");
    EXPECT_CONTAINS(c->message, "name it with the option charset");
    EXPECT_RUN(c, "IMPORT INTO t CSV DATA (" URL("in") ") WITH charset = utf8",
               "WARNING 01000\n-|succeeded|1|2|0|6|6 rows were rejected, see " REJECTS);
    EXPECT_RUN(c, "SELECT host, v, s FROM t WHERE host <> 'a'", "b|1|5\" x\nb|2|z");
    const char *rejects = scratch_dir_read(&f.dir, REJECTS);
    EXPECT_CONTAINS(rejects, "# a.csv, line 4, column s: value too long");
    EXPECT_CONTAINS(rejects, "\nc,\"too\nlong\",2," TIME_1 "\n# a.csv, line 6");
    EXPECT_CONTAINS(rejects, "line 10: the row has 2 fields for 4 columns\nc,1\n");
    f.session.node.now_ns += 1000;
    EXPECT_RUN(c, "IMPORT INTO t CSV DATA (" URL("in") ") WITH rejected_rows = 1, charset = utf8",
               "WARNING 01000\nERROR 22001");
    EXPECT_STR(c->where, "IMPORT a.csv, line 4; rows stored: 1");
    transfer_fixture_close(&f);
}

TEST(sql_transfer, a_wrong_dialect_stops_early)
{
    struct transfer_fixture f;
    struct session_client *c = open_with_rows(&f);
    EXPECT_RUN(c,
               "EXPORT INTO CSV " URL("x") " FROM SELECT now(), i, 's', 'h' FROM "
                                           "generate_series(1, 2000) i WITH delimiter = '\\t'",
               "succeed");
    EXPECT_RUN(c, "IMPORT INTO t CSV DATA (" URL("x") ")", "WARNING 01000\nERROR 22P04");
    EXPECT_CONTAINS(c->hint, "Check the delimiter");
    EXPECT_CONTAINS(c->message, "delimiter = '\\t'");
    EXPECT_RUN(c, "IMPORT INTO t CSV DATA (" URL("x") ") WITH delimiter = E'\\t', skip = '5'",
               IMPORTED(1995));
    transfer_fixture_close(&f);
}

static void fail_this(void *node)
{
    ((struct session_node *)node)->failure = ERR_NO_SPACE;
}

/* An import first announces itself, and then proposes its rows. */
static void fail_the_next(void *node)
{
    ((struct session_node *)node)->before_proposal = fail_this;
}

TEST(sql_transfer, a_missing_chunk_and_a_failed_commit_are_reported)
{
    struct transfer_fixture f;
    struct session_client *c = open_with_rows(&f);
    EXPECT_RUN(c, "EXPORT INTO CSV " URL("x") " FROM DATABASE d WITH chunk_rows = 1", "succeed");
    REQUIRE(remove(scratch_dir_path(&f.dir, "x/public/t/n1.1.csv")) == 0);
    EXPECT_RUN(c, "IMPORT DATABASE CSV DATA (" URL("x") ") WITH into_db = 'e'",
               "WARNING 01000\n-|succeeded|1|1|0|0|table \"t\" was exported with 2 rows, but its "
               "files have 1");
    f.session.node.before_proposal = fail_the_next;
    f.session.node.context = &f.session.node;
    EXPECT_RUN(c, "IMPORT DATABASE CSV DATA (" URL("x") ") WITH data_only", "ERROR 53100");
    EXPECT_CONTAINS(c->where, "rows stored: 0");
    transfer_fixture_close(&f);
}

TEST(sql_transfer, only_definitions_of_meta_sql_are_run)
{
    struct transfer_fixture f;
    struct session_client *c = open_with_rows(&f);
    scratch_dir_write(&f.dir, "x/meta.sql", bytes_str("CREATE DATABASE e;\nDROP TABLE t;"));
    EXPECT_RUN(c, "IMPORT DATABASE CSV DATA (" URL("x") ")", "ERROR 42601");
    EXPECT_STR(c->where, "meta.sql, line 2");
    EXPECT_RUN(c, "SELECT count(*) FROM t; SHOW TABLES FROM e", "2\nERROR 3D000");
    transfer_fixture_close(&f);
}

TEST(sql_transfer, misuse_is_refused)
{
    static const char *const cases[][2] = {
        {"EXPORT INTO CSV " URL("../x") " FROM TABLE t", "ERROR 42501"},
        {"EXPORT INTO CSV " URL("link/x") " FROM TABLE t", "ERROR 42501"},
        {"IMPORT INTO t CSV DATA (" URL("link") ")", "ERROR 42501"},
        {"IMPORT INTO t CSV DATA (" URL("x") ")", "ERROR 58P01"},
        {"IMPORT INTO t (ts, w) CSV DATA (" URL("x") ")", "ERROR 42703"},
        {"IMPORT INTO t (ts, ts) CSV DATA (" URL("x") ")", "ERROR 42701"},
        {"EXPORT INTO CSV 'nodelocal://2/x' FROM TABLE t", "ERROR 22023"},
        {"EXPORT INTO CSV 'x' FROM TABLE t", "ERROR 0A000"},
        {"EXPORT INTO SQL " URL("x") " FROM TABLE t", "ERROR 0A000"},
        {"EXPORT INTO CSV " URL("x") " FROM DATABASE e", "ERROR 3D000"},
        {"EXPORT INTO CSV " URL("x") " FROM TABLE pg_class", "ERROR 42809"},
        {"EXPORT INTO CSV " URL("x") " FROM TABLE t WITH meta_only, data_only", "ERROR 42601"},
        {"EXPORT INTO CSV " URL("x") " FROM SELECT 1 WITH data_only", "ERROR 42601"},
        {"EXPORT INTO CSV " URL("x") " FROM TABLE t WITH nullas = 'a', nullas = 'a'",
         "ERROR 42601"},
        {"EXPORT INTO CSV " URL("x") " FROM TABLE t WITH nullif = 'a'", "ERROR 42601"},
        {"EXPORT INTO CSV " URL("x") " FROM TABLE t WITH delimiter = '\"'", "ERROR 22023"},
        {"EXPORT INTO CSV " URL("x") " FROM TABLE t WITH nullas = ','", "ERROR 22023"},
        {"EXPORT INTO CSV " URL("x") " FROM TABLE t WITH chunk_rows = 'many'", "ERROR 22023"},
        {"BEGIN; EXPORT INTO CSV " URL("x") " FROM TABLE t", "BEGIN\nERROR 25001"},
        {"ROLLBACK; BEGIN; IMPORT INTO t CSV DATA (" URL("x") ")", "ROLLBACK\nBEGIN\nERROR 25001"},
    };
    struct transfer_fixture f;
    struct session_client *c = open_with_rows(&f);
    REQUIRE(symlink(".", scratch_dir_path(&f.dir, "link")) == 0);
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        EXPECT_RUN(c, cases[i][0], cases[i][1]);
    }
    EXPECT_STR(scratch_dir_read(&f.dir, ""), "link ");
    transfer_fixture_close(&f);
}
