/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/session/memory_defaults.h"

#include "base/memory_pool.h"
#include "testkit/test.h"

TEST(memory_defaults, grow_with_the_budget_and_never_fall)
{
    static const struct {
        uint64_t budget_gib, growth_gib;
        const char *statement, *work;
    } cases[] = {{256, 189, "32GB", "16GB"},
                 {16, 9, "8GB", "4GB"},
                 {4, 0, "512MB", "256MB"},
                 {1, 0, "512MB", "256MB"},
                 {0, 0, "512MB", "256MB"}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        memory_pool_set_budget(cases[i].budget_gib << 30);
        sql_memory_defaults_update();
        EXPECT_STR(sql_statement_memory_default, cases[i].statement);
        EXPECT_STR(sql_work_memory_default, cases[i].work);
        EXPECT_UINT(sql_memory_total_growth(), cases[i].growth_gib << 30);
    }
}
