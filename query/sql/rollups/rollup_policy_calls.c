/* SPDX-License-Identifier: Apache-2.0 */
/* TimescaleDB's refresh policies. A view is always exact, so it needs no schedule and no end_offset.
 * Only start_offset is stored, because a purge of old rows relies on it to spare their buckets
 * (sql/dml/buckets/bucket_keep.c). */
#include "sql/describe/sql_describe.h"
#include "sql/rollups/rollups.h"

#define NOT_STORED                                                                                 \
    "the start_offset of \"%.63s\" is not stored, %s. A DELETE of old rows removes their buckets " \
    "too, so use drop_chunks() until you have added the policy again"

static void warn_not_stored(const struct sql_execution *x, const char *view, const char *reason)
{
    sql_session_notice(x->session, "WARNING", SQLSTATE_WARNING, NOT_STORED, view, reason);
}

static bool can_store(const struct sql_execution *x, const struct table *t)
{
    bool has_clock = rollup_has_clock(&t->declared.rollup);
    if (!has_clock) {
        warn_not_stored(x, t->name, "because its time has no unit");
    }
    return has_clock;
}

/* Parses a start_offset interval. NULL gives an unset offset. */
static struct rollup_offset offset_of(struct sql_context *c, const char *text)
{
    if (text == NULL) {
        return (struct rollup_offset){0};
    }
    struct sql_interval age = sql_interval_parse(c, bytes_str(text));
    return (struct rollup_offset){true, age.months, age.days, age.micros};
}

void draft_set_start_offset(struct table_draft *d, const char *text)
{
    struct rollup_offset offset = offset_of(d->x->context, text);
    if (!sql_failed(d->x->context) && (text == NULL || can_store(d->x, d->table))) {
        d->table->declared.rollup.start_offset = offset;
    }
}

static bool put_offset(struct sql_execution *x, const struct table *view, const char *text)
{
    struct table_draft d;
    if (!table_draft_change(&d, x, view)) {
        return false;
    }
    draft_set_start_offset(&d, text);
    return table_draft_put(&d) != NULL;
}

/* --- adding --- */

static void store_policy(struct sql_execution *x, const struct table *view,
                         const struct table_call *call)
{
    const char *old = sql_describe_start_offset(x->arena, view);
    if (old != NULL && (call->tolerant || strcmp(old, call->time) == 0)) {
        sql_session_notice(x->session, strcmp(old, call->time) == 0 ? "NOTICE" : "WARNING",
                           SQLSTATE_DUPLICATE_OBJECT,
                           "\"%.63s\" already has the start_offset %s, skipping", view->name, old);
    } else if (can_store(x, view) && put_offset(x, view, call->time)) {
        sql_notify(x,
                   "\"%.63s\" is always exact, and needs no schedule. A DELETE of all rows before "
                   "a time keeps its buckets that are older than %s",
                   view->name, call->time);
    }
}

/* Reads an age argument as an interval. With an integer time column, a number is a count of that
 * column's unit. */
static bool read_age(struct sql_call *call, size_t index, const struct table *view,
                     union sql_value *out)
{
    const struct rollup_states *s = &view->declared.rollup.states;
    if (!s->has_counted_time || sql_type_category(call->types[index]) != 'N') {
        return argument_try_as(call, index, SQL_INTERVAL, out);
    }
    if (!argument_try_as(call, index, SQL_INT8, out)) {
        return false;
    }
    sql_wide nanos = (sql_wide)out->integer * s->unit_ns;
    *out = sql_interval_value(
        call->arena,
        sql_interval_make(call->context, 0, (int64_t)(nanos / SQL_DAY), nanos % SQL_DAY));
    return true;
}

bool rollup_add_policy(struct sql_call *call)
{
    enum { START_OFFSET = 1, TOLERANT = 4 };
    struct sql_execution *x = table_call_execution(call);
    const struct table *view = rollup_call_target(call);
    union sql_value value;
    if (view == NULL) {
        return false;
    }
    if (!argument_is_given(call, START_OFFSET)) {
        sql_notify(
            x,
            "%s() without a start_offset has no effect: a materialized view is always exact, "
            "and needs no schedule",
            call->function->name);
    } else if (!read_age(call, START_OFFSET, view, &value)) {
        warn_not_stored(x, view->name, "because it is not an interval");
    } else if (sql_transaction_is_read_only(x->transaction)) {
        warn_not_stored(x, view->name, "because the transaction is read-only");
    } else {
        struct table_call *later = table_call_later(call, view, ACCESS_DEFINE, store_policy);
        const struct sql_interval *age = value.interval;
        later->time = sql_describe_offset(
            x->arena, &(struct rollup_offset){true, age->months, age->days, age->micros});
        later->tolerant = argument_try_as(call, TOLERANT, SQL_BOOL, &value) && value.integer != 0;
    }
    return sql_return_integer(call, job_id_of(JOB_REFRESH, view));
}

/* --- removing --- */

static void drop_policy(struct sql_execution *x, const struct table *view,
                        const struct table_call *call)
{
    (void)call;
    if (!view->declared.rollup.start_offset.is_set) {
        sql_notify(x, "\"%.63s\" has no start_offset, skipping", view->name);
    } else if (put_offset(x, view, NULL)) {
        sql_notify(x, "\"%.63s\" now follows every DELETE, except for its frozen buckets",
                   view->name);
    }
}

bool rollup_remove_policy(struct sql_call *call)
{
    const struct table *view = rollup_call_target(call);
    if (view == NULL) {
        return false;
    }
    struct sql_execution *x = table_call_execution(call);
    if (sql_transaction_is_read_only(x->transaction) &&
        !view->declared.rollup.start_offset.is_set) {
        drop_policy(x, view, NULL);
    } else {
        table_call_later(call, view, ACCESS_DEFINE, drop_policy);
    }
    return sql_return_text(call, bytes_str(""));
}
