/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/core/sql_statement_stats.h"

#include <stdio.h>

#include "testkit/test.h"

TEST(sql_statement_stats, runs_add_up_and_the_record_used_longest_ago_makes_room)
{
    struct sql_settings settings = {0};
    struct sql_context c;
    sql_context_init(&c, &settings, NULL);
    struct sql_arena a = {.context = &c};
    struct sql_statement_stats *s = sql_statement_stats_open();
    sql_statement_stats_add(s, &(struct sql_statement_run){"u", "d", "often", 1, 2});
    for (int i = 0; i < SQL_STATEMENT_RECORDS_MAX; i++) {
        char user[16];
        (void)snprintf(user, sizeof user, "u%d", i);
        sql_statement_stats_add(s, &(struct sql_statement_run){user, "d", "often", 0, 1});
        if (i == 0) {
            sql_statement_stats_add(s, &(struct sql_statement_run){"u", "d", "often", 3, 6});
        }
    }
    struct sql_list records = sql_statement_stats_read(s, &a);
    REQUIRE_UINT(records.count, SQL_STATEMENT_RECORDS_MAX);
    const struct sql_statement_record *r = records.items[0];
    EXPECT(r->calls == 2 && r->rows == 4);
    EXPECT(r->total_ms == 8 && r->min_ms == 2 && r->max_ms == 6 && r->squares == 8);
    r = records.items[1];
    EXPECT_STR(r->user, "u999");
    sql_statement_stats_reset(s);
    EXPECT_UINT(sql_statement_stats_read(s, &a).count, 0);
    sql_statement_stats_close(s);
    sql_arena_deinit(&a);
    sql_context_deinit(&c);
}
