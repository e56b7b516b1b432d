/* SPDX-License-Identifier: Apache-2.0 */
/* Translates the selectors of admin/tsdb/delete_series into SQL's DELETE.
 *
 * PromQL's search decides which series match. A statement lists the values that those series have
 * in the tags that the selector tests. Each matcher tests one tag, so every combination of the
 * listed values matches too. A label whose own tag is empty is read from the tag 'labels' instead,
 * so series share a statement only if the same tags are empty. */
#include <inttypes.h>

#include "promql/promql_endpoints.h"
#include "sql/access/sql_rights.h"
#include "sql/core/sql_strings.h"
#include "sql/parser/sql_print.h"
#include "sql/statements/label_counts.h"
#include "tsdb/catalog/history.h"
#include "tsdb/view.h"

enum {
    GROUP_COUNT = 1 << METRIC_TAG_COUNT,
    STATEMENT_VALUES_SIZE = 256 * LIMIT_KIB,
    VALUE_SIZE_MIN = 32
};

/* The series of one statement. */
struct group {
    struct promql_map values[METRIC_TAG_COUNT];
    size_t size;
};

struct planner {
    struct promql_deletes *out;
    struct promql_period period;
    const struct table *tables[PROMQL_TABLE_COUNT];
    unsigned tested; /* a bit for each tag that the selector tests */
    struct group groups[PROMQL_TABLE_COUNT][GROUP_COUNT]; /* by the bits of the empty tags */
    struct sql_arena scratch;                             /* holds the groups' values */
};

static void print_values(struct planner *p, const char *tag, const struct promql_map *values,
                         struct buf *out)
{
    if (promql_map_at(values, 0)->key.size == 0) {
        buf_printf(out, "coalesce(%s, '') = ''", tag);
        return;
    }
    buf_printf(out, "%s IN (", tag);
    for (uint32_t i = 0; i < values->entries.count; i++) {
        struct bytes value = promql_map_at(values, i)->key;
        if (memchr(value.data, 0, value.size) != NULL) {
            promql_fail(
                p->scratch.context, SQLSTATE_FEATURE_NOT_SUPPORTED,
                "a value of the label %s has a zero byte: select the series by other labels", tag);
        }
        buf_put(out, ",", i > 0 ? 1 : 0);
        sql_print_string(sql_string(&p->scratch, value), out);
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

static void add_statement(struct planner *p, const struct table *t, const struct group *g)
{
    struct buf text = {0};
    const char *joint = "WHERE";
    buf_printf(&text, "DELETE FROM public.%s", t->name);
    for (enum metric_tag tag = 0; tag < METRIC_TAG_COUNT; tag++) {
        if (g->values[tag].entries.count > 0) {
            buf_printf(&text, " %s ", joint);
            print_values(p, metric_tag_name(tag), &g->values[tag], &text);
            joint = "AND";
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

static void flush_groups(struct planner *p)
{
    for (size_t table = 0; table < PROMQL_TABLE_COUNT; table++) {
        for (struct group *g = p->groups[table]; g < p->groups[table] + GROUP_COUNT; g++) {
            if (g->size > 0) {
                add_statement(p, p->tables[table], g);
            }
            *g = (struct group){0};
        }
    }
    sql_arena_reset(&p->scratch);
}

static void add_series(void *planner, const struct promql_stored *s)
{
    struct planner *p = planner;
    struct bytes tags[METRIC_TAG_COUNT];
    sql_read_metric_tags(p->tables[s->table],
                         series_tags(s->series, p->scratch.context->view->index), tags);
    unsigned empty = 0;
    for (unsigned tag = 0; tag < METRIC_TAG_COUNT; tag++) {
        empty |= tags[tag].size == 0 ? 1U << tag : 0;
    }
    unsigned listed = p->tested | ((empty & p->tested) != 0 ? 1U << METRIC_TAG_LABELS : 0);
    struct group *g = &p->groups[s->table][empty & listed];
    for (unsigned tag = 0; tag < METRIC_TAG_COUNT; tag++) {
        g->values[tag].arena = &p->scratch;
        if ((listed >> tag & 1) != 0 && promql_map_get(&g->values[tag], tags[tag]) == NULL) {
            promql_map_put(&g->values[tag], tags[tag])->value = g;
            g->size += VALUE_SIZE_MIN + tags[tag].size;
        }
    }
    if (g->size >= STATEMENT_VALUES_SIZE) {
        flush_groups(p);
    }
}

static void plan_selector(struct planner *p, struct sql_list matchers)
{
    p->tested = 0;
    for (uint32_t i = 0; i < matchers.count; i++) {
        p->tested |= 1U << metric_tag_of(((const struct promql_matcher *)matchers.items[i])->name);
    }
    promql_search(
        &(struct promql_search){p->scratch.context, matchers, p->period, add_series, p, NULL});
    flush_groups(p);
}

void promql_plan_deletes(struct promql_exchange *x, struct promql_deletes *out)
{
    struct sql_context *c = x->arena->context;
    struct planner *p = sql_new(x->arena, 1, sizeof *p);
    p->out = out;
    p->scratch.context = c;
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
    sql_arena_deinit(&p->scratch);
}
