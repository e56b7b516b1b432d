/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/rules/rule_file.h"
#include "testkit/test.h"

static void expect_result(const char *text, const char *part)
{
    struct rule_file f = {.name = "f", .receivers = bytes_str("ops")};
    struct err e;
    bool ok = rule_file_read(&f, bytes_str(text), &e) == ERR_OK;
    buf_put_u8(&f.statement, 0);
    EXPECT_CONTAINS(ok ? (const char *)f.statement.data : e.text, part);
    buf_deinit(&f.statement);
}

TEST(rule_file, a_rule_of_the_operator_overrides_the_labels_of_its_group)
{
    expect_result(
        "kind: PrometheusRule\nspec: {groups: [{name: g, labels: {a: 1, b: 2}, rules: [{alert: A, "
        "expr: up, labels: {a: it's}}]}]}\n---\n",
        "'f' (GROUP 'g' (ALERT 'A' NOTIFY ops LABELS ('a' = 'it''s', 'b' = '2') AS PROMQL 'up'))");
}

TEST(rule_file, a_mistake_names_its_line)
{
    expect_result("groups:\n- name: g\n  rules:\n  - alert: A", "line 4: missing key expr");
    expect_result("groups:\n- name: g\n  rule: []", "line 3: unknown key rule");
    expect_result("groups: []\ngroups: []", "line 2: repeated key groups");
    expect_result("&a {<<: *a}", "line 1: expected keys");
    expect_result("groups:\n\t- x", "line 2");
    expect_result("", "no rules");
}
