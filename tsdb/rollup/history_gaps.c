/* SPDX-License-Identifier: Apache-2.0 */
/* Finds and describes the gaps that a read of history or of a view meets (history_read.h). */
#include "tsdb/catalog/history.h"
#include "tsdb/rollup/history_read.h"
#include "tsdb/rollup/rollup.h"
#include "tsdb/rollup/rollup_state.h"
#include "tsdb/view.h"

struct history_gaps history_gaps_of(const struct tsdb_view *v, const struct table *relation,
                                    struct time_range times)
{
    const struct catalog *c = v->version->catalog;
    struct history_gaps g = {.view = v, .table = relation, .times = times};
    const struct table *levels[ROLLUP_LEVELS_MAX];
    if (table_is_rollup(relation)) {
        g.table = catalog_table_of_id(c, relation->declared.rollup.source_id);
        g.holder = g.table != NULL ? relation : NULL;
    } else {
        size_t count = history_levels_of(c, relation, levels);
        g.holder = count > 0 ? levels[count - 1] : NULL;
    }
    return g;
}

/* Most gaps have no lower bound, but concern only the times of which history has buckets. */
static bool is_met(const struct history_gaps *g, const struct rollup_gap *gap)
{
    int64_t from = gap->times.first > g->times.first ? gap->times.first : g->times.first;
    int64_t until = gap->times.last < g->times.last ? gap->times.last : g->times.last;
    if (from > until || rollup_gap_name(gap, g->table) == NULL) {
        return false;
    }
    if (gap->subject == GAP_OF_ROWS && rollup_gap_is_loss(gap) && gap->cause != GAP_LATER_VIEW) {
        return true;
    }
    if (!table_is_history(g->holder) && gap->cause != GAP_LATER_VIEW) {
        return history_view_may_have(g->view, g->holder, from, until);
    }
    const struct history_spans spans = history_spans_of(g->view, g->table);
    return history_may_have(g->view, &spans, from, until);
}

const struct rollup_gap *history_gaps_next(struct history_gaps *g)
{
    const struct version *v = g->view->version;
    while (g->holder != NULL) {
        const struct rollup_state *s = rollups_find(v->rollups, g->holder->id);
        while (s != NULL && g->position < s->coverage.count) {
            const struct rollup_gap *gap = &s->coverage.gaps[g->position++];
            if (is_met(g, gap)) {
                return gap;
            }
        }
        g->holder = catalog_table_of_id(v->catalog, g->holder->declared.rollup.parent_id);
        g->position = 0;
    }
    return NULL;
}

bool history_gap_has_aggregate(const struct rollup_gap *gap, const struct table *level,
                               const struct scan_request *r)
{
    const struct rollup_definition *d = &level->declared.rollup;
    for (size_t i = 0, word = 1; i < d->measure_count; i++) {
        const struct rollup_measure *m = &d->measures[i];
        bool is_in_gap = m->column_id == gap->id && (gap->functions & 1U << m->function) != 0;
        for (size_t k = 0; is_in_gap && k < r->aggregate_count; k++) {
            const struct aggregate a = history_stored_aggregate(r, k);
            if (rollup_word_of(d, &a) == word &&
                (gap->cause != GAP_ROUNDED || a.function != AGGREGATE_COUNT)) {
                return true;
            }
        }
        word += rollup_measure_word_count(m);
    }
    return false;
}

/* --- texts --- */

static const struct {
    const char *verb;
    const char *reason;
} phrases[] = {
    [GAP_UPDATED] = {"has old values of", "an UPDATE did not reach them"},
    [GAP_DELETED] = {"counts deleted", "a DELETE did not reach them"},
    [GAP_NOT_KEPT] = {"lacks", "not kept at that time"},
    [GAP_CONVERTED] = {"lacks", "lost in a change of the table"},
    [GAP_LATE_ROWS] = {"may miscount", "written after their buckets were stored"},
    [GAP_RESTORED] = {"lacks", "not restored"},
    [GAP_LATER_VIEW] = {"lacks", "expired before the view was created"},
    [GAP_SEVERAL] = {"may miscount", "several causes"},
    [GAP_ROUNDED] = {"has rounded sums of", "a cast could not round each expired row"},
};

void history_gap_print(const struct rollup_gap *gap, const struct table *t, struct buf *out)
{
    buf_printf(out, "%s ", phrases[gap->cause].verb);
    if (gap->subject == GAP_OF_ROWS) {
        buf_printf(out, "rows");
    } else {
        bool is_part = gap->subject == GAP_OF_COLUMN && gap->functions != GAP_ALL_FUNCTIONS &&
                       gap->cause != GAP_ROUNDED;
        buf_printf(out, "%s\"%.63s\"", is_part ? "some aggregates of " : "",
                   rollup_gap_name(gap, t));
    }
    if (gap->series_hash != 0) {
        buf_printf(out, " in some series");
    }
    if (gap->times.first > INT64_MIN) {
        buf_printf(out, " from ");
        history_print_time(gap->times.first, t->precision, out);
    }
    if (gap->times.last < INT64_MAX) {
        buf_printf(out, " %s ", gap->times.first > INT64_MIN ? "to" : "before");
        history_print_time(gap->times.last + 1, t->precision, out);
    }
    buf_printf(out, " (%s)", phrases[gap->cause].reason);
}

void history_gap_print_warning(const struct history_gaps *g, const struct rollup_gap *gap,
                               struct buf *out)
{
    const char *flaw = gap->cause == GAP_ROUNDED ? "inexact" : "out of date";
    buf_printf(out, "the result may be %s, because ",
               rollup_gap_is_loss(gap) ? "incomplete" : flaw);
    if (table_is_history(g->holder)) {
        buf_printf(out, "the history of \"%.63s\" ", g->table->name);
    } else {
        buf_printf(out, "a materialized view "); /* the user may lack the right to see its name */
    }
    history_gap_print(gap, g->table, out);
}
