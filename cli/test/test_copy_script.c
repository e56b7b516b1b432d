/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/influx/copy_script.h"

#include "cli/test/copy_fixture.h"

TEST(copy_script, it_sets_each_retention_and_says_what_it_could_not_list)
{
    struct copy_plan plan = plan_of_one_table();
    struct buf out = {0};
    plan.policies[0].retention_ms = 3600000;
    (void)err_set(&plan.queries_failure, ERR_PERMISSION, "two\nlines");
    copy_script_put(&plan, &plan.policies[0], &out);
    buf_put_u8(&out, 0);
    EXPECT_CONTAINS((const char *)out.data, "NOT listed: two?lines\n");
    EXPECT_CONTAINS((const char *)out.data,
                    "\nALTER TABLE IF EXISTS \"d\".public.\"m\" SET RETENTIONS = 1h;\n"
                    "ALTER DATABASE \"d\" SET RETENTIONS = 1h;\n");
    EXPECT_CONTAINS((const char *)out.data, "Without --policies it is NOT linked");
    buf_deinit(&out);
    copy_plan_deinit(&plan);
}
