/* SPDX-License-Identifier: Apache-2.0 */
/* Definitions that take effect at once, and their rivals. */
#include "sql/test/rivals_fixture.h"

#define COLUMNS                                                                                    \
    "SELECT string_agg(attname, ' ' ORDER BY attnum) FROM pg_attribute "                           \
    "WHERE attrelid = 't'::regclass AND attnum > 0"

static void open_with_table(struct rivals *r)
{
    rivals_open(r, "");
    EXPECT_DONE(&r->a, "CREATE TABLE t (ts timestamptz PRIMARY KEY, v int)");
}

TEST(plain_definitions, a_rival_that_fails_the_last_action_leaves_none_of_them)
{
    struct rivals r;
    open_with_table(&r);
    before_a_proposes(&r, "ALTER TABLE t ADD z int");
    EXPECT_RUN(&r.a, "ALTER TABLE t ADD x int, RENAME v TO w, ADD z int", "ERROR 42701");
    EXPECT_RUN(&r.a, COLUMNS, "ts v z");
    rivals_close(&r);
}

TEST(plain_definitions, all_actions_are_one_entry_that_survives_a_rollback)
{
    struct rivals r;
    open_with_table(&r);
    uint64_t index = r.node.store.index;
    size_t lock_count = r.node.lock_request_count;
    EXPECT_RUN(&r.a, "BEGIN; ALTER TABLE t ADD x int, RENAME x TO y, ALTER v TYPE bigint",
               "BEGIN\nALTER TABLE");
    EXPECT_UINT(r.node.store.index, index + 1);
    EXPECT_UINT(r.node.lock_request_count, lock_count + 1); /* to wait for open inserts */
    EXPECT_RUN(&r.b, COLUMNS, "ts v y");
    EXPECT_RUN(&r.a, "INSERT INTO t VALUES (now(), 1, 2); ROLLBACK",
               "INSERT 0 1\nWARNING 01000\nROLLBACK");
    EXPECT_RUN(&r.a, COLUMNS "; SELECT count(*) FROM t", "ts v y\n0");
    rivals_close(&r);
}

TEST(plain_definitions, rivals_that_add_other_columns_do_not_conflict)
{
    struct rivals r;
    open_with_table(&r);
    before_a_proposes(&r, "ALTER TABLE t ADD b1 int, ADD b2 int");
    EXPECT_RUN(&r.a, "ALTER TABLE t ADD a1 int, ADD a2 int", "ALTER TABLE");
    EXPECT_RUN(&r.a, "BEGIN; ALTER TABLE t DROP v, ADD a3 int", "BEGIN\nALTER TABLE");
    EXPECT_RUN(&r.b, "ALTER TABLE t ADD b3 int", "ALTER TABLE");
    EXPECT_RUN(&r.a, "COMMIT; " COLUMNS, "COMMIT\nts b1 b2 a1 a2 b3 a3");
    rivals_close(&r);
}

TEST(plain_definitions, if_not_exists_wins_a_race_also_under_a_snapshot_that_stays)
{
    struct rivals r;
    open_with_table(&r);
    EXPECT_RUN(&r.a, "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM t", "BEGIN\n0");
    before_a_proposes(&r, "ALTER TABLE t ADD y int");
    EXPECT_RUN(&r.a,
               "ALTER TABLE t ADD IF NOT EXISTS v int, ADD x int, ADD IF NOT EXISTS y int, "
               "ADD z int; COMMIT",
               "NOTICE 42701\nNOTICE 42701\nALTER TABLE\nCOMMIT");
    EXPECT_RUN(&r.a, COLUMNS, "ts v y x z");
    before_a_proposes(&r, "CREATE TABLE u (ts timestamptz PRIMARY KEY)");
    EXPECT_RUN(&r.a, "CREATE TABLE IF NOT EXISTS u (ts timestamptz PRIMARY KEY)",
               "NOTICE 42P07\nCREATE TABLE");
    rivals_close(&r);
}

TEST(plain_definitions, the_statement_follows_a_table_that_a_rival_redefines)
{
    struct rivals r;
    open_with_table(&r);
    before_a_proposes(&r, "ALTER TABLE t ADD CHECK (v > 0)");
    EXPECT_RUN(&r.a, "ALTER TABLE t ADD x int, ADD y int; " COLUMNS, "ALTER TABLE\nts v x y");
    before_a_proposes(&r, "DROP TABLE m");
    EXPECT_RUN(&r.a, "ALTER TABLE m ADD y1 int, ADD y2 int", "ERROR 42P01");
    rivals_close(&r);
}

TEST(plain_definitions, one_action_that_has_to_wait_makes_the_whole_statement_wait)
{
    struct rivals r;
    open_with_table(&r);
    EXPECT_RUN(&r.a,
               "BEGIN; INSERT INTO t VALUES (now(), 1); ALTER TABLE t ADD x int, RENAME v TO w;"
               "CREATE TABLE u (ts timestamptz PRIMARY KEY); INSERT INTO u VALUES (now())",
               "BEGIN\nINSERT 0 1\nALTER TABLE\nNOTICE 00000\nCREATE TABLE\nINSERT 0 1");
    EXPECT_RUN(&r.b, COLUMNS "; SELECT to_regclass('u')", "ts v\nNULL");
    EXPECT_RUN(&r.a, "COMMIT; SELECT w, x FROM t, u", "COMMIT\n1|NULL");
    rivals_close(&r);
}

TEST(plain_definitions, a_key_takes_a_random_default_and_a_time_of_whole_seconds)
{
    struct rivals r;
    rivals_open(&r, "");
    EXPECT_DONE(&r.a,
                "CREATE TABLE t (id uuid DEFAULT gen_random_uuid(), ts timestamp(0), "
                "PRIMARY KEY (id, ts));"
                "INSERT INTO t (ts) VALUES ('2025-01-01 00:00:00.6'), ('2025-01-01 00:00:01')");
    EXPECT_RUN(&r.a, "SELECT count(*), count(DISTINCT ts) FROM t", "2|1");
    EXPECT_RUN(&r.a, "ALTER TABLE t ALTER ts TYPE timestamp(0)", "ERROR 0A000");
    rivals_close(&r);
}

TEST(plain_definitions, a_change_to_timestamp_fails_because_the_type_would_stay)
{
    struct rivals r;
    open_with_table(&r);
    EXPECT_RUN(&r.a, "ALTER TABLE t ALTER ts TYPE timestamp without time zone", "ERROR 0A000");
    rivals_close(&r);
}
