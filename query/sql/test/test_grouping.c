/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/sql_fixture.h"

/* The groups of one branch take more than 1 MiB. */
#define BRANCH "SELECT sum(i) s FROM generate_series(1, 30000) i GROUP BY i % 30000"
#define TWICE(query) query " UNION ALL " query

TEST(grouping, a_finished_branch_of_a_union_frees_its_groups)
{
    static const char query[] = "SELECT count(s) FROM (" TWICE(TWICE(TWICE(BRANCH))) ") u";
    struct sql_fixture f;
    sql_fixture_open(&f);
    f.settings.spill = NULL;
    f.settings.memory_limit = (size_t)7 * LIMIT_MIB;
    EXPECT_STR(sql_fixture_run(&f, bytes_str(query)), "240000");
    sql_fixture_close(&f);
}
