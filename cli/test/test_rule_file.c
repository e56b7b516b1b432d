/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/rules/rule_file.h"
#include "testkit/test.h"

static void expect_result(const char *text, const char *part)
{
    struct rule_file f = {.receivers = bytes_str("ops")};
    struct err e;
    bool ok = rule_file_read(&f, bytes_str(text), &e) == ERR_OK;
    buf_put_u8(&f.groups, 0);
    EXPECT_CONTAINS(ok ? (const char *)f.groups.data : e.text, part);
    rule_file_deinit(&f);
}

TEST(rule_file, a_rule_of_the_operator_overrides_the_labels_of_its_group)
{
    expect_result(
        "kind: PrometheusRule\nspec: {groups: [{name: g, labels: {a: 1, b: 2}, rules: [{alert: A, "
        "expr: up, labels: {a: it's}}]}]}\n---\n",
        "GROUP 'g' (ALERT 'A' NOTIFY ops LABELS ('a' = 'it''s', 'b' = '2') AS PROMQL 'up')");
}

TEST(rule_file, a_list_of_resources_is_one_file)
{
    expect_result(
        "apiVersion: v1\nkind: List\nmetadata: {}\nitems:\n"
        "- {kind: PrometheusRule, spec: {groups: [{name: g, rules: [{record: a, expr: x}]}]}}\n"
        "- {spec: {groups: [{name: h, rules: [{record: b, expr: y}]}]}}",
        "GROUP 'g' (RECORD 'a' AS PROMQL 'x'), GROUP 'h' (RECORD 'b' AS PROMQL 'y')");
    expect_result("kind: List\nitems:\n- {kind: ConfigMap}", "found the kind ConfigMap");
    expect_result("kind: PrometheusRuleList\nitem: []", "line 2: unknown key item");
}

TEST(rule_file, aliases_cannot_multiply_the_walk)
{
    static const char *const items[] = {"~", "*g", "*i"};
    struct buf text = {0};
    buf_printf(&text, "{kind: List, items: [&i {groups: [&g {rules: [~");
    for (size_t level = 0; level < 3; level++) {
        for (size_t i = 0; i < 100; i++) {
            buf_printf(&text, ", %s", items[level]);
        }
        buf_printf(&text, "]}");
    }
    buf_put_u8(&text, 0);
    expect_result((const char *)text.data, "too many items");
    buf_deinit(&text);
}

TEST(rule_file, a_mistake_names_its_line)
{
    expect_result("groups:\n- name: g\n  rules:\n  - alert: A", "line 4: missing key expr");
    expect_result("groups:\n- name: g\n  rule: []", "line 3: unknown key rule");
    expect_result("groups: []\ngroups: []", "line 2: repeated key groups");
    expect_result("&a {<<: *a}", "line 1: expected keys");
    expect_result("groups:\n\t- x", "line 2");
    expect_result("groups: [{name: g, rules: [{record: a, expr: up,\n for: 1s}]}]",
                  "line 2: a recording rule cannot have the key for");
    expect_result("groups: [{name: g, limit: 5x, rules: [{record: a, expr: up}]}]", "whole number");
}

TEST(rule_file, the_earlier_mapping_of_a_merged_list_wins)
{
    expect_result("groups: [{name: g, rules: [&a {<<: {for: 1m}, alert: A, expr: a}, "
                  "&b {alert: B, expr: b, for: 2m, labels: {x: y}}, {<<: [*a, *b], expr: c}]}]",
                  "ALERT 'A' FOR '1m' NOTIFY ops LABELS ('x' = 'y') AS PROMQL 'c')");
}

TEST(rule_file, empty_and_zero_values_mean_the_default)
{
    expect_result(
        "groups: [~, {name: g, interval: 0s, limit: -1, partial_response_strategy: warn, rules: "
        "[~, {record: r, alert: '', for: 0s, annotations: {}, labels: Null, expr: up}]}]",
        "GROUP 'g' (RECORD 'r' AS PROMQL 'up')");
    expect_result("groups: [{name: g, limit: 1_000, rules: [{record: r, expr: up}]}]",
                  "LIMIT 1000 AS");
}

TEST(rule_file, what_editors_and_web_pages_add_is_named)
{
    expect_result("groups:\n\t- name: g", "not with tabs");
    expect_result("```yaml\ngroups: []\n```", "code fence");
    expect_result("groups:\n- name:\xc2\xa0g\n  rules: []", "no-break space");
    expect_result("groups: [{name: caf\xe9 }]", "UTF-8");
    expect_result("groups: [{name: \"\\0\", rules: [{alert: A, expr: up}]}]", "zero byte");
    expect_result("groups: [{name: g, rules: [{alert: A, expr: ~}]}]", "no value for the key expr");
}
