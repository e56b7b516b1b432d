/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/views_fixture.h"

#define WARNED "\nWARNING 01000"
#define SUMS(tag) "SELECT " tag ", sum(v) FROM r WHERE ts > '-infinity' GROUP BY 1 ORDER BY 1"

/* The rows before December are gone. The series b has only history. */
static struct session_client *open_purged(struct session_fixture *f)
{
    struct session_client *c =
        views_fixture_open(f, 5, REPLACING_TABLE, "ALTER TABLE r ADD TAG g text");
    PREPARE(c, "SET client_min_messages = warning; ALTER TABLE r ADD w int");
    PREPARE(c, "ALTER TABLE r KEEP ROWS FOR 10y, 1d FOREVER EXCEPT (w)");
    PREPARE(c, "INSERT INTO r (ts, v, k, g) VALUES ('2023-08-01Z', 1000, 'b', 'old')");
    lead(&f->node);
    PREPARE(c, "SELECT drop_chunks('r', timestamptz '2023-12-01Z')");
    return c;
}

TEST(frozen_selection, any_lower_bound_makes_a_delete_by_tags_remove_history)
{
    static const char *const cases[][2] = {
        {"DELETE FROM r WHERE k = 'b' AND ts < now()", "DELETE 0" WARNED},
        {SUMS("k"), "a|736\nb|1000"},
        {"DELETE FROM r WHERE k = 'b' AND ts < now() AND ts > '-infinity'", "DELETE 0"},
        {SUMS("k"), "a|736"},
    };
    struct session_fixture f;
    struct session_client *c = open_purged(&f);
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}
