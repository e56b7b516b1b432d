/* SPDX-License-Identifier: Apache-2.0 */
/* Ends the lease at each call that an insert makes to its node, and lets a rival run DDL then. */
#include "proto/cluster_version.h"
#include "sql/session/session_state.h"
#include "sql/test/rivals_fixture.h"

enum { CALLS_MAX = 100, COUNTED_DRAWS_MAX = 6, WIDE_ROW_COUNT = 130, WIDE_SIZE = 32000 };

#define FIELDS "CREATE TABLE t (ts timestamptz, k text DEFAULT 'k', v int, s text"
#define ROWS(range)                                                                                \
    "INSERT INTO t (ts, v) SELECT to_timestamp(i), i FROM generate_series(" range ") i"
#define COPY_ROWS "COPY t (ts, v, s) FROM STDIN"

static const char *const grown_kinds[] = {
    FIELDS ", id serial)",
    FIELDS ") WITH (tsdb.hypertable, tsdb.segmentby = 'k')",
    "CREATE TABLE t (ts timestamptz NOT NULL, v int, s text, o int, PRIMARY KEY (ts))",
    FIELDS ", UNIQUE (v), p int DEFAULT 1 REFERENCES p)",
    FIELDS ", p int DEFAULT 1 REFERENCES p, UNIQUE (ts, v)) WITH (tsdb.hypertable)",
    FIELDS ", PRIMARY KEY (ts, k), CHECK (v > 0))",
    FIELDS ") WITH (tsdb.hypertable); ALTER TABLE t KEEP ROWS FOR 99y, 1h FOR 200y",
};

struct lease_fault {
    struct rivals r; /* must be first, and so must its node */
    struct sql_lock_backend locks;
    int calls_left;
    int draw_count; /* of row ids and sequence values; only the first few count as calls */
    bool fences_all;
};

static void count_call(void *link)
{
    struct lease_fault *f = (struct lease_fault *)node_of(link);
    if (f->calls_left-- == 0) {
        session_node_end_lease(&f->r.node);
        rivals_run_other(&f->r);
    }
}

static enum err_code counted_propose(void *link, enum command_kind kind, struct bytes body,
                                     struct tsdb_result *out, struct err *e)
{
    struct lease_fault *f = (struct lease_fault *)node_of(link);
    if (kind != COMMAND_TABLE_CONTROL || f->draw_count++ < COUNTED_DRAWS_MAX) {
        count_call(link);
    }
    if (f->fences_all) {
        session_node_end_lease(node_of(link));
    }
    return session_node_propose(link, kind, body, out, e);
}

static enum err_code counted_acquire(void *link, struct sql_lock_call *call, struct err *e)
{
    count_call(link);
    return session_lock_acquire(link, call, e);
}

static bool counted_has_lease(void *link, uint64_t lease)
{
    count_call(link);
    return session_lock_has_lease(link, lease);
}

static void lease_fault_open(struct lease_fault *f, const char *definition)
{
    *f = (struct lease_fault){.locks = session_lock_backend, .calls_left = -1};
    session_node_open(&f->r.node);
    session_connect(&f->r.a, &f->r.node);
    session_connect(&f->r.b, &f->r.node);
    EXPECT_DONE(&f->r.b, "CREATE TABLE p (id int PRIMARY KEY); INSERT INTO p VALUES (1)");
    EXPECT_DONE(&f->r.b, definition);
    f->locks.acquire = counted_acquire;
    f->locks.has_lease = counted_has_lease;
    f->r.a.session->backend.locks = &f->locks;
    f->r.a.session->backend.propose = counted_propose;
}

static void sweep_calls(const char *definition, const char *text, struct bytes input,
                        const char *ddl, const char *wanted)
{
    bool has_struck = true;
    for (int call = 0; has_struck; call++) {
        REQUIRE(call < CALLS_MAX);
        test_context("call %d: %s; %s; %s", call, text, definition, ddl);
        struct lease_fault f;
        lease_fault_open(&f, definition);
        if (strstr(text, "in batches") != NULL) {
            EXPECT_DONE(&f.r.a, "SET atomic_copy = off; SET atomic_changes = off;"
                                "SET change_batch_rows = 2");
        }
        f.r.a.copy_input = input;
        f.r.meanwhile = ddl;
        f.calls_left = call;
        (void)session_run(&f.r.a, text);
        EXPECT_STR(f.r.a.message, "");
        has_struck = f.calls_left < 0;
        EXPECT(has_struck || call > 0);
        EXPECT_RUN(&f.r.b, "SELECT count(*), sum(v), (SELECT v FROM t WHERE v = 2) FROM t", wanted);
        rivals_close(&f.r);
    }
}

#define GROW "ALTER TABLE t ADD w jsonb; ALTER TABLE p ADD w int"

TEST(grown_tables, inserts_and_copies_outlast_their_lease_at_each_step)
{
    static const char *const texts[] = {
        ROWS("1, 3"),
        ROWS("1, 3") " RETURNING v",
        ROWS("1, 3") " -- in batches",
        "BEGIN; " ROWS("1, 2") "; SAVEPOINT s; " ROWS("3, 3") "; COMMIT",
        COPY_ROWS,
        "BEGIN; TABLE p; " COPY_ROWS "; COMMIT",
    };
    static const char *const rivals[] = {"SELECT", GROW
                                         "; COMMENT ON COLUMN t.v IS 'v'; CREATE INDEX ON t (v)"};
    const struct bytes input = bytes_str("2001-01-01\t1\t\n2002-01-01\t2\t\n2003-01-01\t3\t\n");
    for (size_t kind = 0; kind < SQL_COUNT(grown_kinds); kind++) {
        for (size_t i = 0; i < SQL_COUNT(texts); i++) {
            for (size_t k = 0; k < SQL_COUNT(rivals); k++) {
                sweep_calls(grown_kinds[kind], texts[i], input, rivals[k], "3|6|2");
            }
        }
    }
}

TEST(grown_tables, a_copy_in_batches_outlasts_its_lease_at_each_step)
{
    struct buf input = {0};
    for (int i = 1; i <= WIDE_ROW_COUNT; i++) {
        buf_printf(&input, "2001-01-01 00:00:00.%03d\t%d\t%*d\n", i, i, WIDE_SIZE, i);
    }
    for (size_t kind = 0; kind < SQL_COUNT(grown_kinds); kind++) {
        sweep_calls(grown_kinds[kind], COPY_ROWS " -- in batches", buf_bytes(&input), GROW,
                    "130|8515|2");
    }
    buf_deinit(&input);
}

TEST(grown_tables, rows_do_not_pass_other_ddl)
{
    static const char *const changes[] = {
        "ALTER TABLE t ADD CHECK (v > 5)",
        "ALTER TABLE t ADD w int CHECK (w IS NOT NULL)",
        "ALTER TABLE t ADD w int DEFAULT 1",
        "ALTER TABLE t ADD w int NOT NULL",
        "ALTER TABLE t ALTER s SET NOT NULL",
        "ALTER TABLE t ALTER v TYPE int2",
        "ALTER TABLE t DROP v; ALTER TABLE t ADD v int",
        "ALTER TABLE t RENAME v TO w; ALTER TABLE t ADD v int",
        "ALTER TABLE t ADD FOREIGN KEY (v) REFERENCES p",
        "CREATE UNIQUE INDEX ON t (ts, k)",
        ("DROP TABLE t; " FIELDS "); ALTER TABLE t ADD w int"),
    };
    for (size_t i = 0; i < 2 * SQL_COUNT(changes); i++) {
        test_context("kind %zu: %s", i % 2, changes[i / 2]);
        struct lease_fault f;
        lease_fault_open(&f, grown_kinds[i % 2]);
        EXPECT_DONE(&f.r.a, "BEGIN; " ROWS("1, 3"));
        session_node_end_lease(&f.r.node);
        EXPECT_DONE(&f.r.b, changes[i / 2]);
        EXPECT_RUN(&f.r.a, "COMMIT", "ERROR 40001");
        EXPECT_RUN(&f.r.a, "SELECT count(*) FROM t", "0");
        rivals_close(&f.r);
    }
}

TEST(grown_tables, the_keys_of_a_grown_table_are_checked_again)
{
    struct lease_fault f;
    lease_fault_open(&f, FIELDS ", UNIQUE (v))");
    EXPECT_DONE(&f.r.a, "BEGIN; " ROWS("1, 3"));
    session_node_end_lease(&f.r.node);
    EXPECT_DONE(&f.r.b, GROW "; " ROWS("3, 3"));
    EXPECT_RUN(&f.r.a, "COMMIT", "ERROR 23505");
    rivals_close(&f.r);
}

TEST(grown_tables, an_insert_that_cannot_get_its_locks_back_says_why)
{
    struct lease_fault f;
    lease_fault_open(&f, grown_kinds[0]);
    EXPECT_DONE(&f.r.a, "BEGIN; SET lock_timeout = 10; " ROWS("1, 3"));
    f.r.meanwhile = "BEGIN; LOCK t";
    f.calls_left = 1;
    EXPECT_RUN(&f.r.a, "COMMIT", "ERROR 55P03");
    EXPECT_DONE(&f.r.b, "ROLLBACK");
    f.fences_all = true;
    EXPECT_RUN(&f.r.a, ROWS("1, 3"), "ERROR 57P03");
    rivals_close(&f.r);
}
