/* SPDX-License-Identifier: Apache-2.0 */
/* A plan with the measurement "m" in "d/p", which has the tag "h" and the float "v". */
#ifndef TIDEMARK_CLI_TEST_COPY_FIXTURE_H
#define TIDEMARK_CLI_TEST_COPY_FIXTURE_H

#include "base/mem.h"
#include "cli/influx/copy_plan.h"
#include "testkit/test.h"

/* Responses of InfluxDB, for s3/test/live_server.h. */
#define NO_ROWS HEAD("200") "\r\n{\"results\":[{}]}\n"
#define SERIES(members) HEAD("200") "\r\n{\"results\":[{\"series\":[{" members "}]}]}\n"
#define ROWS(rows) SERIES("\"values\":[" rows "]")

static inline struct copy_plan plan_of_one_table(void)
{
    struct copy_table *t = mem_zalloc(sizeof *t);
    t->name = mem_strdup("m");
    copy_table_add_tag(t, "h");
    REQUIRE(copy_table_add_field(t, "v", "float"));
    copy_table_choose_columns(t);
    struct copy_policy *p = mem_zalloc(sizeof *p);
    *p = (struct copy_policy){.database = mem_strdup("d"),
                              .name = mem_strdup("p"),
                              .target = mem_strdup("d"),
                              .tables = t,
                              .table_count = 1};
    return (struct copy_plan){.policies = p, .policy_count = 1};
}

#endif
