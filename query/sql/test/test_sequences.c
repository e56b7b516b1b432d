/* SPDX-License-Identifier: Apache-2.0 */
/* The statements and functions of sequences. */
#include "sql/test/rivals_fixture.h"
#include "sql/test/tables_fixture.h"

TEST(sequences, wrong_options_are_refused)
{
    static const char *const cases[][2] = {
        {"CREATE SEQUENCE s INCREMENT 0", "ERROR 22023"},
        {"CREATE SEQUENCE s AS text", "ERROR 22023"},
        {"CREATE SEQUENCE s AS smallint MAXVALUE 40000", "ERROR 22023"},
        {"CREATE SEQUENCE s MINVALUE 5 MAXVALUE 5", "ERROR 22023"},
        {"CREATE SEQUENCE s START 0", "ERROR 22023"},
        {"CREATE SEQUENCE s CACHE 0", "ERROR 22023"},
        {"CREATE SEQUENCE s START 9223372036854775808", "ERROR 22003"},
        {"CREATE SEQUENCE s CYCLE NO CYCLE", "ERROR 42601"},
        {"CREATE SEQUENCE s OWNED BY m", "ERROR 42601"},
        {"CREATE SEQUENCE s OWNED BY m.nope", "ERROR 42703"},
    };
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

TEST(sequences, a_batch_of_rows_draws_its_values_with_one_command)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "CREATE SEQUENCE s");
    uint64_t index = f.node.store.index;
    EXPECT_RUN(c, "SELECT sum(nextval('s')) FROM generate_series(1, 1000)", "500500");
    EXPECT_UINT(f.node.store.index, index + 1);
    session_fixture_close(&f);
}

TEST(sequences, each_session_remembers_its_own_values)
{
    struct session_fixture f;
    struct session_client other;
    struct session_client *c = session_fixture_open(&f);
    session_connect(&other, &f.node);
    PREPARE(c, "CREATE TABLE t (id serial); CREATE SEQUENCE s; INSERT INTO t DEFAULT VALUES");
    EXPECT_RUN(&other, "SELECT currval('t_id_seq')", "ERROR 55000");
    EXPECT_RUN(&other, "SELECT lastval()", "ERROR 55000");
    EXPECT_RUN(&other, "SELECT nextval('t_id_seq')", "2");
    EXPECT_RUN(c, "SELECT setval('s', 7); SELECT currval('t_id_seq'), currval('s'), lastval()",
               "7\n1|7|1");
    EXPECT_RUN(c, "DISCARD SEQUENCES; SELECT lastval()", "DISCARD SEQUENCES\nERROR 55000");
    EXPECT_RUN(&other, "DROP TABLE t; SELECT lastval()", "DROP TABLE\nERROR 55000");
    session_disconnect(&other);
    session_fixture_close(&f);
}

TEST(sequences, an_owner_takes_its_sequence_with_it)
{
    static const char *const cases[][2] = {
        {"ALTER SEQUENCE t_n_seq OWNED BY NONE", "ERROR 0A000"},
        {"ALTER SEQUENCE t_id_seq OWNED BY NONE; CREATE SEQUENCE s OWNED BY public.m.i",
         "ALTER SEQUENCE\nCREATE SEQUENCE"},
        {"SELECT pg_get_serial_sequence('t', 'id'), pg_get_serial_sequence('m', 'i')",
         "NULL|public.s"},
        {"DROP TABLE t, m; SELECT to_regclass('t_id_seq'), to_regclass('s')",
         "DROP TABLE\nt_id_seq|NULL"},
    };
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "CREATE TABLE t (id serial, n int GENERATED ALWAYS AS IDENTITY)");
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

TEST(sequences, a_draw_waits_for_an_open_alteration_and_then_follows_it)
{
    static const char *const cases[][3] = {
        {"ALTER SEQUENCE t_id_seq RESTART; SELECT nextval('t_id_seq')", "COMMIT", "2\n3"},
        {"ALTER SEQUENCE t_id_seq RESTART WITH 50", "ROLLBACK", "2\n3"},
        {"ALTER SEQUENCE t_id_seq INCREMENT 10", "COMMIT", "11\n21"},
        {"ALTER SEQUENCE t_id_seq INCREMENT -1 MINVALUE 0", "COMMIT", "ERROR 2200H"},
    };
    static const char *const draws[] = {"INSERT INTO t (n) VALUES (1), (2) RETURNING id",
                                        "SELECT nextval('t_id_seq') FROM generate_series(1, 2)"};
    for (size_t i = 0; i < SQL_COUNT(cases) * 4; i++) {
        struct rivals r;
        test_context("%zu: %s", i, cases[i / 4][0]);
        rivals_open(&r, "");
        PREPARE(&r.a, "CREATE TABLE t (id serial, n int); INSERT INTO t DEFAULT VALUES");
        PREPARE(&r.a, i % 4 < 2 ? "SELECT" : "BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE t");
        PREPARE(&r.b, "BEGIN");
        PREPARE(&r.b, cases[i / 4][0]);
        while_a_waits(&r, cases[i / 4][1]);
        EXPECT_RUN(&r.a, draws[i % 2], cases[i / 4][2]);
        EXPECT(r.meanwhile == NULL);
        rivals_close(&r);
    }
}

static void close_the_cycle(void *rivals)
{
    struct rivals *r = rivals;
    EXPECT_RUN(&r->a, r->meanwhile, "ERROR 40P01");
    r->meanwhile = NULL;
}

TEST(sequences, that_wait_ends_as_any_wait_for_a_lock)
{
    struct rivals r;
    rivals_open(&r, "");
    PREPARE(&r.a, "CREATE TABLE t (id serial)");
    PREPARE(&r.b, "BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE p");
    PREPARE(&r.a, "SELECT nextval('t_id_seq')");
    PREPARE(&r.b, "TRUNCATE t RESTART IDENTITY");
    EXPECT_RUN(&r.a, "SELECT setval('t_id_seq', 9)", "ERROR 57014");
    EXPECT_RUN(&r.a, "SET lock_timeout = 10; SELECT nextval('t_id_seq')", "SET\nERROR 55P03");
    PREPARE(&r.a, "BEGIN; UPDATE p SET n = 1");
    r.meanwhile = "SELECT nextval('t_id_seq')";
    r.node.context = &r;
    r.node.while_waiting = close_the_cycle;
    EXPECT_RUN(&r.b, "UPDATE p SET n = 2; COMMIT", "UPDATE 3\nCOMMIT");
    EXPECT(r.meanwhile == NULL);
    rivals_close(&r);
}

TEST(sequences, a_draw_takes_no_lock_and_follows_an_alteration_that_overtakes_it)
{
    struct rivals r;
    rivals_open(&r, "");
    PREPARE(&r.a, "CREATE SEQUENCE s");
    size_t lock_request_count = r.node.lock_request_count;
    EXPECT_RUN(&r.a, "SELECT nextval('s')", "1");
    EXPECT_UINT(r.node.lock_request_count, lock_request_count);
    PREPARE(&r.a, "BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE p");
    before_a_proposes(&r, "ALTER SEQUENCE s INCREMENT 5");
    EXPECT_RUN(&r.a, "SELECT nextval('s')", "6");
    before_a_proposes(&r, "BEGIN; ALTER SEQUENCE s RESTART");
    EXPECT_RUN(&r.a, "SET lock_timeout = 10; SELECT nextval('s')", "SET\nERROR 55P03");
    rivals_close(&r);
}
