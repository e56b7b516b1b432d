/* SPDX-License-Identifier: Apache-2.0 */
/* Advances sequences past imported values, so that they do not generate those values again. */
#include "sql/transaction/sql_relations.h"
#include "sql/transfer/import_state.h"
#include "sql/types/sql_numeric.h"

enum { DRAWN_MAX = 1 << 30 };

bool import_sequence_is_beyond(const struct table *sequence, int64_t value, int64_t other)
{
    return sequence->declared.sequence.increment > 0 ? value > other : value < other;
}

/* Advances the sequence by consuming values. setval() could undo another session's concurrent
 * nextval(). */
bool import_sequence_pass(struct sql_execution *x, const struct table *sequence, int64_t value)
{
    const struct sequence_options *s = &sequence->declared.sequence;
    const struct sql_backend *b = x->backend;
    struct tsdb_view *view = NULL;
    struct err e;
    if (s->cycles || value < s->minimum || value > s->maximum) {
        return true;
    }
    if (b->pin(b->self, false, &view, &e) != ERR_OK) {
        return sql_fail_with(x->context, &e);
    }
    struct counter now = sql_sequence_get(x->transaction, view, sequence);
    b->unpin(b->self, view);
    if (import_sequence_is_beyond(sequence, now.value, value)) {
        return true;
    }
    sql_wide count = (((sql_wide)value - now.value) / s->increment) + (now.is_used ? 0 : 1);
    struct sql_drawn drawn;
    if (count > DRAWN_MAX) {
        return sql_sequence_set(x->transaction, x->context, sequence, (struct counter){value, true},
                                false);
    }
    return count == 0 ||
           sql_sequence_draw(x->transaction, x->context, sequence, (uint64_t)count, &drawn);
}
