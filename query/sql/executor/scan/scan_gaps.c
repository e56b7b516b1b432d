/* SPDX-License-Identifier: Apache-2.0 */
/* Warns of the gaps in history or in a view that affect the result of a scan (scan_history.h). */
#include "sql/core/sql_remarks.h"
#include "sql/executor/scan/scan_history.h"

/* Each cause and column gets one warning. After this many, only a further cause does. */
enum { NAMED_MAX = 8 };

struct gap_search {
    struct sql_operator *op;
    struct tsdb_query query;
    const struct scan_request *request; /* may be NULL */
    bool is_listed;
    struct sql_series_list selected;
    const struct rollup_gap *named[SQL_REMARKS_MAX];
    size_t named_count;
};

static bool reads_field(const struct sql_program *p, struct sql_list expressions, size_t source)
{
    bool reads = false;
    for (uint32_t i = 0; i < expressions.count && !reads; i++) {
        const struct sql_expr *e = expressions.items[i];
        reads = e->kind == SQL_EXPR_COLUMN ? sql_info(p, e)->source == source
                                           : reads_field(p, e->args, source);
    }
    return reads;
}

static bool reads_tag(const struct gap_search *s, const struct rollup_gap *gap)
{
    const struct sql_plan *plan = s->op->plan;
    const struct table *t = s->request->table;
    bool reads = false;
    for (size_t i = 0; i < s->request->filter_count; i++) {
        reads |= t->tags[s->request->filters[i].position].id == gap->id;
    }
    for (size_t i = 0; i < t->tag_count && !reads; i++) {
        size_t source = table_tag_index(t, i).in_storage;
        reads = t->tags[i].id == gap->id &&
                (reads_field(s->op->run->program, plan->scan.tags, source) ||
                 reads_field(s->op->run->program, plan->conditions, source));
    }
    return reads;
}

static bool reads_series(struct gap_search *s, uint64_t hash)
{
    if (hash == 0 || s->query.tag_filter_count + s->op->plan->conditions.count == 0) {
        return true;
    }
    if (!s->is_listed) {
        s->query.reads_history = true;
        s->selected = sql_list_series(s->op, &s->query);
        s->is_listed = true;
    }
    bool reads = false;
    for (size_t i = 0; i < s->selected.count && !reads; i++) {
        reads = s->selected.series[i]->hash == hash;
    }
    return reads;
}

static bool is_affected(struct gap_search *s, const struct table *level,
                        const struct rollup_gap *gap)
{
    if ((gap->subject == GAP_OF_COLUMN && !history_gap_has_aggregate(gap, level, s->request)) ||
        (gap->subject == GAP_OF_TAG && !reads_tag(s, gap))) {
        return false;
    }
    return reads_series(s, gap->series_hash);
}

static bool is_named(const struct gap_search *s, const struct rollup_gap *gap)
{
    bool is = false;
    for (size_t i = 0; i < s->named_count && !is; i++) {
        const struct rollup_gap *other = s->named[i];
        is = other->cause == gap->cause &&
             (s->named_count >= NAMED_MAX ||
              (other->subject == gap->subject && other->id == gap->id));
    }
    return is;
}

static void report(struct gap_search *s, struct history_gaps all, bool of_late_rows)
{
    for (const struct rollup_gap *gap; (gap = history_gaps_next(&all)) != NULL;) {
        if ((gap->cause == GAP_LATE_ROWS) == of_late_rows && s->named_count < SQL_COUNT(s->named) &&
            !is_named(s, gap) && (s->request == NULL || is_affected(s, all.holder, gap))) {
            struct buf text = {0};
            history_gap_print_warning(&all, gap, &text);
            sql_remark_add(s->op->run->context,
                           rollup_gap_is_loss(gap) ? SQL_REMARK_INCOMPLETE : SQL_REMARK_INEXACT,
                           &text);
            s->named[s->named_count++] = gap;
        }
    }
}

/* A rule has room for only the first warning, so a certain loss precedes a possible miscount. */
void sql_report_gaps(struct sql_operator *op, const struct tsdb_query *query,
                     const struct scan_request *r)
{
    const struct sql_scan *scan = &op->plan->scan;
    const struct time_range times = {query->from, query->has_until ? query->until - 1 : INT64_MAX};
    struct history_gaps all =
        history_gaps_of(op->run->view, r != NULL ? r->table : scan->rollup.view, times);
    struct gap_search s = {.op = op, .query = *query, .request = r};
    report(&s, all, false);
    report(&s, all, true);
}
