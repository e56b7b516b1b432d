/* SPDX-License-Identifier: Apache-2.0 */
/* Runs the same statements on a table t (ts, k, v) of each kind. It starts with the rows
 * "1a1 1b2 2a3": the day in January 2020, k and v. The ordinary table u (n, s) starts empty. */
#ifndef TIDEMARK_SQL_TEST_KINDS_FIXTURE_H
#define TIDEMARK_SQL_TEST_KINDS_FIXTURE_H

#include "sql/test/tables_fixture.h"

#define DAY(n) "timestamptz '2020-01-0" #n "Z'"
#define T_ROWS                                                                                     \
    "; SELECT string_agg(concat(extract(day FROM ts), k, v), ' ' ORDER BY ts, k, v) FROM t"

enum tested_kind { REPLACING, HYPERTABLE, ORDINARY, TESTED_KIND_COUNT };

UNUSED_OK static void kinds_create(struct session_client *c, int kind)
{
    static const char *const definitions[TESTED_KIND_COUNT] = {
        "CREATE TABLE t (ts timestamptz, k text, v int, PRIMARY KEY (ts, k))",
        ("CREATE TABLE t (ts timestamptz, k text, v int)"
         " WITH (tsdb.hypertable, tsdb.segmentby = 'k')"),
        "CREATE TABLE t (ts timestamptz, k text, v int)",
    };
    PREPARE(c, definitions[kind]);
    PREPARE(c, "CREATE TABLE u (n int PRIMARY KEY, s text); INSERT INTO t VALUES "
               "('2020-01-01Z', 'a', 1), ('2020-01-01Z', 'b', 2), ('2020-01-02Z', 'a', 3)");
}

UNUSED_OK static void kinds_expect(const char *const (*cases)[2], size_t count)
{
    for (int kind = 0; kind < TESTED_KIND_COUNT; kind++) {
        struct session_fixture f;
        struct session_client *c = session_fixture_open(&f);
        kinds_create(c, kind);
        for (size_t i = 0; i < count; i++) {
            test_context("kind %d: %s", kind, cases[i][0]);
            EXPECT_RUN(c, cases[i][0], cases[i][1]);
        }
        session_fixture_close(&f);
    }
}

#endif
