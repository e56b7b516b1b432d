/* SPDX-License-Identifier: Apache-2.0 */
/* Paces the restore of a table with ended series. They are active again at first, and may together
 * exceed a limit. A series retires only after a checkpoint has its rows. */
#include "sql/restore/restorer.h"
#include "sql/session/sql_transaction.h"
#include "sql/transaction/copy_pace.h"
#include "tsdb/ended/loaded_series.h"

enum { WAITS_MAX = 120, PAUSE_MS = 500, LONG_WAIT_COUNT = 10 };

/* NULL after an error, or if the table needs no pacing. */
static struct tsdb_view *pin(struct restorer *r, const struct table *old)
{
    const struct sql_backend *b = r->x->backend;
    struct tsdb_view *v = NULL;
    struct err e;
    if (series_set_ended(old->series) == NULL || !sql_continue(r->x->context)) {
        return NULL;
    }
    return b->pin(b->self, false, &v, &e) == ERR_OK || sql_fail_with(r->x->context, &e) ? v : NULL;
}

size_t restore_series_max(struct restorer *r, const struct table *old, size_t count_max)
{
    struct tsdb_view *v = pin(r, old);
    if (v == NULL) {
        return count_max;
    }
    size_t count = copy_pace_slice(v->version, r->database, old);
    r->x->backend->unpin(r->x->backend->self, v);
    return count > 0 && count < count_max ? count : count_max;
}

static bool may_wait(const struct restorer *r)
{
    return r->x->backend->pause != NULL && r->wait_count < WAITS_MAX &&
           sql_transaction_setting(r->x->transaction, SETTING_KEY_SERIES_RETIRE_AFTER) > 0;
}

static bool wait_once(struct restorer *r)
{
    const struct sql_backend *b = r->x->backend;
    struct err e;
    if (++r->wait_count == LONG_WAIT_COUNT) {
        RESTORE_NOTICE(r, "the series are near a limit; waiting until restored ones have ended");
    }
    b->pause(b->self, PAUSE_MS);
    return restore_source_continue(&r->source) &&
           (b->checkpoint(b->self, &e) == ERR_OK || sql_fail_with(r->x->context, &e));
}

void restore_leave_room(struct restorer *r, const struct table *old)
{
    for (struct tsdb_view *v; (v = pin(r, old)) != NULL;) {
        bool is_near = loaded_series_near_limit(v->loaded);
        r->x->backend->unpin(r->x->backend->self, v);
        r->wait_count = is_near ? r->wait_count : 0;
        if (!is_near || !may_wait(r) || !wait_once(r)) {
            return;
        }
    }
}

bool restore_await_room(struct restorer *r, const struct table *old)
{
    struct sql_error *error = &r->x->context->error;
    if (series_set_ended(old->series) == NULL || !may_wait(r) ||
        !(sqlstate_is(error->state, SQLSTATE_OUT_OF_MEMORY) ||
          error->inner_cause == ERR_CAUSE_QUOTA)) {
        return false;
    }
    *error = (struct sql_error){0};
    return wait_once(r);
}
