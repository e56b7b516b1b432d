/* SPDX-License-Identifier: Apache-2.0 */
#include "node/rules/rule_syntax.h"
#include "sql/core/sql_strings.h"
#include "testkit/test.h"

TEST(rule_syntax, clauses_in_any_order_are_printed_in_one)
{
    const struct sql_settings settings = {0};
    struct sql_context c;
    struct sql_arena a = {.context = &c};
    struct sql_parser p;
    struct buf text = {0};
    sql_context_init(&c, &settings, NULL);
    sql_parser_init(&p, &a,
                    bytes_str("'A' paused labels (b = '''', a = '') notify x, y limit 3 offset 0 "
                              "keep firing for 1m30s for 5 minutes every '2s' as promql 'up'"));
    const struct rule_script *s = rule_parse_alert(&p);
    REQUIRE(!sql_failed(&c));
    rule_print(s->rules.items[0], &text);
    EXPECT_STR(sql_keep_buf(&a, &text),
               "ALERT \"A\" EVERY 2s FOR 5m KEEP FIRING FOR 90s OFFSET 0ms LIMIT 3 NOTIFY x, y "
               "LABELS (a = '', b = '''') PAUSED AS PROMQL 'up'");
    sql_arena_deinit(&a);
    sql_context_deinit(&c);
}
