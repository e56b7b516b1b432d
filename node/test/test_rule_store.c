/* SPDX-License-Identifier: Apache-2.0 */
#include "node/test/live_service.h"
#include "node/test/rule_fixture.h"

TEST(rule_store, a_change_leaves_the_locks_and_rows_of_its_session_alone)
{
    static const char *const steps[][2] = {
        {"SELECT pg_advisory_lock(1); CREATE TABLE t (n int PRIMARY KEY)", "C(CREATE TABLE)"},
        {"INSERT INTO t VALUES (7); CREATE ALERT a AS TABLE t", "C(CREATE ALERT)"},
        {"SELECT n, count(*) FROM t, pg_locks WHERE locktype = 'advisory' GROUP BY n", "D(7,1)"},
        {NULL, NULL},
    };
    rule_fixture_play(steps);
}
