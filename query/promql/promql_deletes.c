/* SPDX-License-Identifier: Apache-2.0 */
/* Translates the selectors of admin/tsdb/delete_series into SQL's DELETE.
 *
 * Each matcher becomes a condition, so a statement does not grow with the number of series. A label
 * whose own tag is empty is read from the tag 'labels' instead. A condition for that case can use no
 * index, so PromQL's search first finds out whether it occurs. */
#include <inttypes.h>

#include "promql/promql_endpoints.h"
#include "sql/access/sql_rights.h"
#include "sql/core/sql_strings.h"
#include "sql/functions/text/sql_regex.h"
#include "sql/parser/sql_print.h"
#include "sql/statements/label_counts.h"
#include "tsdb/catalog/history.h"
#include "tsdb/view.h"

struct planner {
    struct promql_deletes *out;
    struct promql_period period;
    const struct table *tables[PROMQL_TABLE_COUNT];
    /* What the search for the current selector has found in each table. */
    bool has_match[PROMQL_TABLE_COUNT];
    bool lacks_tag[PROMQL_TABLE_COUNT][METRIC_TAG_COUNT];
    struct sql_arena *arena;
};

static void print_text(struct sql_arena *a, struct bytes text, struct buf *out)
{
    if (text.size > 0 && memchr(text.data, 0, text.size) != NULL) {
        promql_fail(a->context, SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "a selector has a zero byte: select the series by other labels");
    }
    sql_print_string(sql_string(a, text), out);
}

/* An expression that has the label's value, or the empty text. */
static const char *label_sql(struct sql_arena *a, struct bytes name)
{
    struct buf text = {0};
    buf_printf(&text, "coalesce(");
    if (metric_tag_of(name) != METRIC_TAG_LABELS) {
        buf_printf(&text, "nullif(%s, ''), ", metric_tag_name(metric_tag_of(name)));
    }
    buf_printf(&text, "\"metric label\"(coalesce(labels, ''), ");
    print_text(a, name, &text);
    buf_printf(&text, "))");
    return sql_keep_buf(a, &text);
}

static void print_matcher(struct sql_arena *a, const struct promql_matcher *m, const char *label,
                          struct buf *out)
{
    buf_printf(out, "%s", m->is_negated ? "NOT " : "");
    if (m->pattern != NULL) {
        buf_printf(out, "\"matches whole re2\"(%s, ", label);
        print_text(a, sql_regex_pattern(m->pattern), out);
    } else if (m->value_count > 0) {
        buf_printf(out, "%s IN (", label);
        for (size_t i = 0; i < m->value_count; i++) {
            buf_put(out, ",", i > 0 ? 1 : 0);
            print_text(a, m->values[i], out);
        }
    } else {
        buf_printf(out, "(octet_length(%s) >= %zu AND starts_with(%s, ", label, m->size_min, label);
        print_text(a, m->prefix, out);
        buf_put_u8(out, ')');
    }
    buf_put_u8(out, ')');
}

static void print_bound(const struct table *t, const char *comparison, int64_t ms, struct buf *out)
{
    buf_printf(out, " AND ");
    sql_quote_name(bytes_str(t->columns[0].name), out);
    buf_printf(out, " %s timestamptz 'epoch' + interval '%" PRId64 " milliseconds'", comparison,
               ms);
}

static void add_statement(struct planner *p, enum promql_table table, struct sql_list matchers)
{
    const struct table *t = p->tables[table];
    struct buf text = {0};
    buf_printf(&text, "DELETE FROM public.%s", t->name);
    for (uint32_t i = 0; i < matchers.count; i++) {
        const struct promql_matcher *m = matchers.items[i];
        enum metric_tag tag = metric_tag_of(m->name);
        buf_printf(&text, " %s ", i == 0 ? "WHERE" : "AND");
        if (tag == METRIC_TAG_LABELS || p->lacks_tag[table][tag]) {
            print_matcher(p->arena, m, label_sql(p->arena, m->name), &text);
        } else {
            buf_printf(&text, "%s <> '' AND ", metric_tag_name(tag));
            print_matcher(p->arena, m, metric_tag_name(tag), &text);
        }
    }
    if (p->period.from_ms > -PROMQL_LIMIT_TIME_MS) {
        print_bound(t, ">=", p->period.from_ms, &text);
    }
    if (p->period.to_ms < PROMQL_LIMIT_TIME_MS) {
        print_bound(t, "<", p->period.to_ms + 1, &text);
    }
    sql_list_add(p->out->arena, &p->out->statements, sql_keep_buf(p->out->arena, &text));
}

static void add_series(void *planner, const struct promql_stored *s)
{
    struct planner *p = planner;
    struct bytes tags[METRIC_TAG_COUNT];
    sql_read_metric_tags(p->tables[s->table],
                         series_tags(s->series, p->arena->context->view->index), tags);
    p->has_match[s->table] = true;
    for (unsigned tag = 0; tag < METRIC_TAG_COUNT; tag++) {
        p->lacks_tag[s->table][tag] |= tags[tag].size == 0;
    }
}

static void plan_selector(struct planner *p, struct sql_list matchers)
{
    memset(p->has_match, 0, sizeof p->has_match);
    memset(p->lacks_tag, 0, sizeof p->lacks_tag);
    promql_search_in_passing(
        &(struct promql_search){p->arena->context, matchers, p->period, add_series, p, NULL});
    for (enum promql_table table = 0; table < PROMQL_TABLE_COUNT; table++) {
        if (p->has_match[table]) {
            add_statement(p, table, matchers);
        }
    }
}

void promql_plan_deletes(struct promql_exchange *x, struct promql_deletes *out)
{
    struct sql_context *c = x->arena->context;
    struct planner *p = sql_new(x->arena, 1, sizeof *p);
    p->out = out;
    p->arena = x->arena;
    struct sql_list selectors = promql_read_selectors(x, true);
    p->period.from_ms = promql_time_parameter(x, "start", -PROMQL_LIMIT_TIME_MS);
    p->period.to_ms = promql_time_parameter(x, "end", PROMQL_LIMIT_TIME_MS);
    if (p->period.to_ms < p->period.from_ms) {
        promql_refuse_parameter(x, "a time that is not before the start");
    }
    x->parameter = NULL;
    bool has_times =
        p->period.from_ms > -PROMQL_LIMIT_TIME_MS || p->period.to_ms < PROMQL_LIMIT_TIME_MS;
    (void)sql_need_rights(c, ACCESS_DELETE, c->settings->database, METRIC_SAMPLES_TABLE);
    promql_check(c);
    for (enum promql_table table = 0; table < PROMQL_TABLE_COUNT; table++) {
        const struct table *t = p->tables[table] = promql_find_samples(c, table);
        if (t != NULL && !sql_need_rights(c, ACCESS_DELETE, t->database, t->name)) {
            promql_leave(c);
        }
        out->leaves_buckets |= t != NULL && promql_has_own_frozen(c, t, p->period);
        out->leaves_history |=
            t != NULL && has_times && table_has_history(t) && promql_has_frozen(c, t, p->period);
    }
    for (uint32_t i = 0; i < selectors.count; i++) {
        plan_selector(p, *(const struct sql_list *)selectors.items[i]);
    }
}
