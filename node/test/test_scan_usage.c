/* SPDX-License-Identifier: Apache-2.0 */
/* cluster-tests/user_limits.py has the scans of real users. */
#include "node/service/scan_usage.h"

#include "sql/access/sql_usage.h"
#include "testkit/test.h"

TEST(scan_usage, the_scans_of_a_user_share_its_memory_and_give_it_back)
{
    struct sql_memory_pool node = {.limit = 1};
    struct sql_usage user = {
        .memory = {.limit = 100, .parent = &node}, .connection_count = 2, .running_count = 2};
    struct scan_usage a = {.user = &user};
    struct scan_usage b = {.user = &user};
    struct err e;
    EXPECT_OK(scan_usage_resize(&a, 60, &e));
    EXPECT_OK(scan_usage_resize(&b, 40, &e));
    EXPECT_ERR(scan_usage_resize(&b, 50, &e), ERR_FULL);
    EXPECT_CONTAINS(e.text, "max_user_memory");
    EXPECT_OK(scan_usage_resize(&a, 55, &e));
    scan_usage_end(&a);
    scan_usage_end(&b);
    scan_usage_end(&b);
    EXPECT_UINT(user.memory.used + user.connection_count + user.running_count + node.used, 0);
}
