/* SPDX-License-Identifier: Apache-2.0 */
/* Records the gaps that an UPDATE or a DELETE leaves in frozen history (frozen_selection.h). */
#include "sql/dml/buckets/bucket_changes.h"
#include "sql/dml/buckets/frozen_selection.h"
#include "sql/dml/row_editor.h"
#include "sql/transaction/transaction_state.h"
#include "tsdb/rollup/history_read.h"
#include "tsdb/rollup/rollup_state.h"

/* A transaction has room for a limited number of steps. After this many, a gap takes all series and
 * times, so that later statements need no step. */
enum { EXACT_STEPS_MAX = 256 };

struct gap_step {
    const struct table *table;
    const struct table *level;
    const struct rollup_state *state;
    uint64_t hashes[SQL_LISTED_SERIES_MAX];
    size_t hash_count;
    struct time_range ranges[2];
    size_t range_count;
    bool may_skip; /* the statement has closed none of the gaps in 'state' */
    struct buf body;
};

static bool begin_step(struct gap_step *s, struct sql_execution *x,
                       const struct sql_frozen_selection *r)
{
    const struct history_spans spans = history_spans_of(x->view, r->table);
    if (spans.count == 0 || sql_failed(x->context)) {
        return false;
    }
    *s = (struct gap_step){.table = r->table,
                           .level = spans.items[spans.count - 1].level,
                           .hash_count = 1,
                           .ranges = {{INT64_MIN, spans.boundary - 1}},
                           .range_count = 1,
                           .may_skip = !r->removes_history};
    s->state = rollups_find(x->view->version->rollups, s->level->id);
    if (x->transaction->now.definition_count < EXACT_STEPS_MAX || r->removes_history) {
        s->hash_count = sql_frozen_list_hashes(x, r, s->hashes);
        s->range_count = history_passed_times(x->view->version, r->table,
                                              sql_frozen_bounds(x, r, spans.boundary),
                                              r->removes_history, s->ranges);
    }
    return true;
}

/* A change of a primary tag also concerns the series that should have received the buckets. */
static void put_gaps(struct gap_step *s, struct rollup_gap gap)
{
    struct buf record = {0};
    for (size_t i = 0; i < s->hash_count * s->range_count; i++) {
        gap.series_hash = gap.subject == GAP_OF_TAG ? 0 : s->hashes[i / s->range_count];
        gap.times = s->ranges[i % s->range_count];
        buf_reset(&record);
        rollup_gap_put_record(&record, &gap, s->table, false);
        if (record.size > 0 && !(s->may_skip && rollup_coverage_has(&s->state->coverage, &gap))) {
            rollup_change_put_record(&s->body, buf_bytes(&record));
        }
    }
    buf_deinit(&record);
}

static void end_step(struct gap_step *s, struct sql_execution *x)
{
    if (s->body.size > 0 && !sql_failed(x->context) &&
        sql_transaction_await_open(x->transaction, x->context, s->table)) {
        sql_put_bucket_change(&s->body, s->level, (struct rollup_change){.action = ROLLUP_COVER});
        (void)sql_transaction_change_buckets(x->transaction, x->context, s->level, &s->body);
    }
    buf_deinit(&s->body);
}

void sql_record_deleted_gaps(struct sql_execution *x, const struct sql_frozen_selection *r)
{
    struct gap_step s;
    if (begin_step(&s, x, r)) {
        put_gaps(&s, (struct rollup_gap){.cause = GAP_DELETED});
        end_step(&s, x);
    }
}

void sql_record_updated_gaps(struct sql_execution *x, const struct sql_frozen_selection *r,
                             const struct sql_targets *assigned)
{
    const struct table *t = r->table;
    struct gap_step s;
    if (!begin_step(&s, x, r)) {
        return;
    }
    for (size_t i = 0; i < assigned->count; i++) {
        const struct table_field field = table_field(t, assigned->indexes[i]);
        struct rollup_gap gap = {.cause = GAP_UPDATED};
        if (field.is_tag) {
            gap.subject = GAP_OF_TAG;
            gap.id = t->tags[field.place].id;
        } else if (field.place > 0) {
            gap.subject = GAP_OF_COLUMN;
            gap.id = t->columns[field.place].id;
            gap.functions = field.declared->lacks_history ? 0 : GAP_ALL_FUNCTIONS;
        }
        if (!sql_belongs_to_series(t, assigned->indexes[i])) {
            put_gaps(&s, gap);
        }
    }
    end_step(&s, x);
}
