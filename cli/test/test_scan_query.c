/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/client/scan_query.h"

#include "proto/tidemark/v1/data.pb-c.h"
#include "testkit/test.h"
#include <stdio.h>

static struct err err;

/* "COLUMN|COMPARISON|VALUE", or the error. */
static const char *condition(const char *text)
{
    static char result[200];
    struct buf b = {0};
    if (scan_put_condition(&b, text, &err) != ERR_OK) {
        buf_deinit(&b);
        return err.text;
    }
    Tidemark__V1__ScanRequest *r = tidemark__v1__scan_request__unpack(NULL, b.size, b.data);
    REQUIRE(r != NULL);
    REQUIRE_UINT(r->n_where, 1);
    (void)snprintf(result, sizeof result, "%s|%d|%.*s", r->where[0]->column,
                   (int)r->where[0]->comparison, (int)r->where[0]->value.len,
                   (const char *)r->where[0]->value.data);
    tidemark__v1__scan_request__free_unpacked(r, NULL);
    buf_deinit(&b);
    return result;
}

TEST(scan_query, a_condition_is_a_column_an_operator_and_a_value)
{
    EXPECT_STR(condition("load > 90"), "load|5|90");
    EXPECT_STR(condition("load>=90"), "load|6|90");
    EXPECT_STR(condition("load<-1.5"), "load|3|-1.5");
    EXPECT_STR(condition("load <= 1"), "load|4|1");
    EXPECT_STR(condition("my load == a = b"), "my load|1|a = b");
    EXPECT_STR(condition("s = ' x '"), "s|1| x ");
    EXPECT_STR(condition("s=\"\""), "s|1|");
    EXPECT_STR(condition("s <> 'a\""), "s|2|'a\"");
    EXPECT_STR(condition("s != x"), "s|2|x");
    EXPECT_STR(condition("load is null"), "load|7|");
    EXPECT_STR(condition("load IS NOT NULL "), "load|8|");
    EXPECT_STR(condition("load"), "'load' is not a condition like 'load > 90' or 'load is null'");
    EXPECT_STR(condition("> 5"), "'> 5' is not a condition like 'load > 90' or 'load is null'");
    EXPECT_STR(condition(" is null"),
               "' is null' is not a condition like 'load > 90' or 'load is null'");
    EXPECT_STR(condition("a ! b"), "'a ! b' is not a condition like 'load > 90' or 'load is null'");
}

/* "NAME;" of each, or the error. */
static const char *aggregates(const char *text)
{
    static char result[300];
    struct buf b = {0};
    size_t at = 0;
    size_t count = 0;
    do {
        struct scan_aggregate_name name;
        if (scan_put_aggregate(&b, &text, &name, &err) != ERR_OK) {
            buf_deinit(&b);
            return err.text;
        }
        at += (size_t)snprintf(result + at, sizeof result - at, "%s;", name.text);
        count++;
    } while (*text != '\0');
    Tidemark__V1__ScanRequest *r = tidemark__v1__scan_request__unpack(NULL, b.size, b.data);
    REQUIRE(r != NULL);
    EXPECT_UINT(r->n_aggregates, count);
    for (size_t i = 0; i < r->n_aggregates; i++) {
        EXPECT_CONTAINS(result, r->aggregates[i]->column);
    }
    tidemark__v1__scan_request__free_unpacked(r, NULL);
    buf_deinit(&b);
    return result;
}

TEST(scan_query, aggregates_are_functions_of_columns)
{
    EXPECT_STR(aggregates("avg(load)"), "avg(load);");
    EXPECT_STR(aggregates("MAX( my load ) , min(x),count"), "max(my load);min(x);count(*);");
    EXPECT_STR(aggregates("count(*),count(),count(x)"), "count(*);count(*);count(x);");
    EXPECT_STR(aggregates("sum(a(b) c,d),last(e)"), "sum(a(b) c,d);last(e);");
    EXPECT_STR(aggregates("stddev(x),first(x)"), "stddev(x);first(x);");
    EXPECT_CONTAINS(aggregates("median(x)"), "'median(x)' does not begin with an aggregate");
    EXPECT_CONTAINS(aggregates("avg"), "'avg' does not begin");
    EXPECT_CONTAINS(aggregates("avg(*)"), "'avg(*)' does not begin");
    EXPECT_CONTAINS(aggregates("avg(x"), "'avg(x' does not begin");
    EXPECT_CONTAINS(aggregates("avg(x),,"), "',' does not begin");
    EXPECT_CONTAINS(aggregates(""), "'' does not begin");
}
