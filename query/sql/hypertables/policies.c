/* SPDX-License-Identifier: Apache-2.0 */
/* The functions for retention, compression and chunks. They take replacing tables and
 * materialized views too.
 *
 * A table has no chunks. A retention policy is its retention, and dropping
 * chunks deletes a range of time. The other functions check their table and send a notice. */
#include "base/text/duration.h"
#include "proto/number_text.h"
#include "sql/dml/buckets/bucket_changes.h"
#include "sql/functions/sql_cast.h"
#include "sql/hypertables/retention_start.h"
#include "sql/rollups/rollups.h"
#include "sql/transaction/definition_locks.h"
#include "sql/types/sql_time.h"
#include "tsdb/catalog/time_unit.h"
#include "tsdb/rollup/delete_rule.h"

#define NO_CREATION "Rows do not record when they were stored. Give an age of their time column."

static const struct table *need_time_series(struct sql_call *call, unsigned rights)
{
    const struct table *t = table_call_target(call, rights);
    return t != NULL && (table_is_rollup(t) || check_time_series(call->context, t)) ? t : NULL;
}

/* --- retention --- */

void set_retention(struct sql_execution *x, const struct table *t, uint64_t ms, uint64_t start_ms)
{
    struct table_draft d;
    sql_spare_inserts(x, t);
    if (!table_draft_change(&d, x, t)) {
        return;
    }
    d.table->retention_ms = ms;
    d.table->retention_start_ms = start_ms;
    if (table_is_rollup(t)) {
        put_view_retention(&d);
    } else {
        table_draft_put(&d);
    }
}

static void add_policy(struct sql_execution *x, const struct table *t,
                       const struct table_call *call)
{
    if (!table_is_rollup(t) && !check_time_series(x->context, t)) {
        return;
    }
    if (t->retention_ms == 0) {
        set_retention(x, t, call->retention_ms, call->retention_start_ms);
    } else if (call->tolerant && t->retention_ms == call->retention_ms &&
               t->retention_start_ms < call->retention_start_ms) {
        sql_session_notice(x->session, "WARNING", SQLSTATE_DUPLICATE_OBJECT,
                           "\"%.63s\" already has that retention with an earlier start, skipping. "
                           "To postpone it, call remove_retention_policy() first",
                           t->name);
    } else if (call->tolerant) {
        sql_session_notice(x->session, t->retention_ms == call->retention_ms ? "NOTICE" : "WARNING",
                           SQLSTATE_DUPLICATE_OBJECT, "\"%s\" already has %s retention, skipping",
                           t->name, t->retention_ms == call->retention_ms ? "that" : "another");
    } else {
        sql_fail(x->context, SQLSTATE_DUPLICATE_OBJECT, "\"%s\" already has a retention", t->name);
        sql_hint(x->context, "Call remove_retention_policy() first.");
    }
}

/* The longest that the interval can be, so that no row expires early. */
static sql_wide longest_nanos_of(const struct sql_interval *interval)
{
    enum { MONTHS = 12, YEAR_DAYS = 366, MONTH_DAYS = 31 };
    sql_wide days = ((sql_wide)(interval->months / MONTHS) * YEAR_DAYS) +
                    ((sql_wide)(interval->months % MONTHS) * MONTH_DAYS) + interval->days;
    return (days * SQL_DAY) + sql_interval_nanos(interval);
}

bool is_number_text(struct bytes text)
{
    struct number n = number_read(text);
    return n.type == NUMBER_FLOAT && n.size == text.size;
}

/* Whether an age or a bound is a plain number, quoted or not, in the units of an integer time
 * column. */
static bool counts_units(const struct table *t, enum sql_type type, union sql_value value)
{
    bool is_integer =
        table_is_rollup(t) ? t->declared.rollup.states.has_counted_time : table_has_integer_time(t);
    return is_integer &&
           (type == SQL_TEXT ? is_number_text(*value.text) : sql_type_category(type) == 'N');
}

static void warn_of_minutes(const struct sql_context *c, enum sql_type type, union sql_value age)
{
    char warning[DURATION_WARNING_SIZE];
    if (type == SQL_TEXT && duration_warn_of_capital_m(*age.text, warning)) {
        sql_session_notice(c->settings->session, "WARNING", SQLSTATE_WARNING, "%s", warning);
    }
}

uint64_t retention_of_age(struct sql_arena *a, const struct table *t, enum sql_type type,
                          union sql_value age)
{
    enum { MS_NANOS = 1000000 };
    struct sql_context *c = a->context;
    t = table_is_rollup(t) && t->store != NULL ? t->store : t;
    bool counts = counts_units(t, type, age);
    warn_of_minutes(c, type, age);
    if (!need_time_unit(c, t, "a retention") ||
        !sql_cast(a, type, counts ? SQL_INT8 : SQL_INTERVAL, &age)) {
        return 0;
    }
    sql_wide nanos =
        counts ? (sql_wide)age.integer * table_time_unit_ns(t) : longest_nanos_of(age.interval);
    sql_wide ms = -sql_floor_divide(-nanos, MS_NANOS);
    struct err e;
    if (ms <= 0) {
        sql_fail(c, SQLSTATE_INVALID_PARAMETER_VALUE, "drop_after must be a positive interval");
    } else if (table_check_retention(ms < INT64_MAX ? (uint64_t)ms : INT64_MAX, &e) != ERR_OK) {
        sql_fail(c, SQLSTATE_INVALID_PARAMETER_VALUE, "%s", e.text);
    }
    return sql_failed(c) ? 0 : (uint64_t)ms;
}

/* TimescaleDB drops old rows once a day by default. A user who sets a longer schedule may expect
 * rows to survive until the next run, which they do not here. */
void warn_of_schedule(struct sql_call *call, size_t index)
{
    union sql_value schedule;
    if (argument_try_as(call, index, SQL_INTERVAL, &schedule) &&
        sql_interval_span(schedule.interval) > SQL_DAY) {
        sql_session_notice(table_call_execution(call)->session, "WARNING", SQLSTATE_WARNING,
                           "schedule_interval has no effect: rows expire as soon as they are older "
                           "than drop_after. To keep them longer, add the interval to drop_after");
    }
}

static bool add_retention_policy(struct sql_call *call)
{
    enum { AGE = 1, TOLERANT, SCHEDULE_INTERVAL, START, CREATED = 6 };
    const struct table *t = table_call_target(call, ACCESS_DEFINE);
    union sql_value age = {.interval = &(struct sql_interval){0}};
    if (t == NULL || !refuse_argument(call, CREATED, NO_CREATION)) {
        return false;
    }
    enum sql_type type = SQL_INTERVAL;
    if (argument_is_given(call, AGE) && counts_units(t, call->types[AGE], call->args[AGE])) {
        type = SQL_INT8;
    }
    if (argument_is_given(call, AGE) && !argument_as(call, AGE, type, &age)) {
        return false;
    }
    struct table_call *later = table_call_later(call, t, ACCESS_DEFINE, add_policy);
    later->retention_ms = retention_of_age(call->arena, t, type, age);
    later->tolerant = argument_flag(call, TOLERANT);
    later->retention_start_ms = retention_start_of_argument(call, START);
    warn_of_schedule(call, SCHEDULE_INTERVAL);
    call->result.integer = t->retention_ms == 0 ? job_id_of(JOB_RETENTION, t) : -1;
    return !sql_failed(call->context);
}

static void remove_policy(struct sql_execution *x, const struct table *t,
                          const struct table_call *call)
{
    if (t->retention_ms > 0) {
        set_retention(x, t, 0, 0);
    } else if (call->tolerant) {
        sql_notify(x, "\"%s\" has no retention, skipping", t->name);
    } else {
        sql_fail(x->context, SQLSTATE_UNDEFINED_OBJECT, "\"%s\" has no retention", t->name);
    }
}

static bool remove_retention_policy(struct sql_call *call)
{
    const struct table *t = need_time_series(call, ACCESS_DEFINE);
    if (t != NULL) {
        table_call_later(call, t, ACCESS_DEFINE, remove_policy)->tolerant = argument_flag(call, 1);
    }
    return sql_return_text(call, bytes_str("")) && !sql_failed(call->context);
}

/* --- drop_chunks() --- */

static union sql_value time_of_age(struct sql_context *c, const struct sql_interval *age)
{
    return sql_integer(
        sql_time_add(c, c->settings->zone, sql_trusted_time(c, c->settings->now), age, -1));
}

/* Like first_time_from(), for an integer or date time column. A time that falls inside one unit is
 * rounded so that fewer rows are dropped. */
static sql_wide first_count_from(struct sql_call *call, size_t index, const struct table *t,
                                 bool is_start)
{
    struct sql_context *c = call->context;
    union sql_value time = call->args[index];
    bool is_date = !table_has_integer_time(t);
    if (counts_units(t, call->types[index], time)) {
        return argument_as(call, index, SQL_INT8, &time) ? time.integer : 0;
    }
    if (call->types[index] == SQL_INTERVAL) {
        time = time_of_age(c, time.interval);
    } else {
        argument_as(call, index, SQL_TIMESTAMPTZ, &time);
    }
    if (sql_failed(c) || !need_time_unit(c, t, "an age or a timestamp in drop_chunks()") ||
        !sql_time_is_finite(time.integer)) {
        return time.integer;
    }
    sql_wide nanos = sql_to_local(is_date ? c->settings->zone : NULL, sql_time_nanos(time.integer));
    int64_t unit = table_time_unit_ns(t);
    sql_wide count = sql_floor_divide(nanos + (is_start ? unit - 1 : 0), unit);
    if (count < INT64_MIN) {
        return INT64_MIN;
    }
    return count <= INT64_MAX ? count : (sql_wide)INT64_MAX + 1;
}

/* Returns the first stored time at or after argument 'index'. An interval argument is an age,
 * counted back from now. */
static sql_wide first_time_from(struct sql_call *call, size_t index, const struct table *t,
                                bool is_start)
{
    struct sql_context *c = call->context;
    if (table_is_rollup(t)) {
        t = catalog_table_of_id(c->catalog, t->declared.rollup.source_id);
    }
    if (table_has_counted_time(t)) {
        return first_count_from(call, index, t, is_start);
    }
    struct sql_stored_type s = sql_stored_type_of(t, table_column_index(0));
    union sql_value time = call->args[index];
    if (call->types[index] == SQL_INTERVAL) {
        time = time_of_age(c, time.interval);
        if (!sql_failed(c)) {
            (void)sql_cast(call->arena, SQL_TIMESTAMPTZ, s.type, &time);
        }
    } else {
        argument_as(call, index, s.type, &time);
    }
    return sql_failed(c) ? 0 : sql_stored_words_of(call->arena, &s, time).first;
}

static bool delete_times(struct sql_execution *x, const struct table *t, int64_t first,
                         int64_t last)
{
    struct buf body = {0};
    if (!table_is_rollup(t)) {
        struct series_change range = {.all_series = true, .first = first, .last = last};
        return sql_transaction_change(x->transaction, x->context, t, STEP_DELETE, range, &body);
    }
    return rollup_drop_buckets(x, t, first, last);
}

/* Deletes the time range of drop_chunks(). As in TimescaleDB, materialized views keep the
 * aggregates of the dropped rows. */
static void drop_times(struct sql_execution *x, const struct table *t,
                       const struct table_call *call)
{
    int64_t last = call->last;
    struct delete_shape shape =
        delete_shape_of(DELETE_BY_DROP_CHUNKS, false, (struct time_range){call->first, last});
    if (sql_dependent_rollup(x->context->catalog, t, NULL) == NULL && !table_has_history(t)) {
        if (delete_times(x, t, call->first, last)) {
            sql_notify(x, "drop_chunks() deletes %s",
                       table_is_rollup(t)
                           ? "the frozen buckets of that time. The others follow the source"
                           : "exactly the rows of that time. It lists no chunks, because a table "
                             "has none");
        }
    } else if (delete_rule_fate(shape, HOLDER_VIEW) != FATE_FREEZE) {
        sql_fail(x->context, SQLSTATE_DEPENDENT_OBJECTS_STILL_EXIST,
                 "drop_chunks() cannot take newer_than, because the materialized views of \"%s\" "
                 "can freeze only their oldest buckets",
                 t->name);
        sql_hint(x->context, "To keep the buckets, give only older_than. To remove that time from "
                             "the views too, use DELETE.");
    } else if (rollup_freeze_readers(x, t, &last)) {
        (void)delete_times(x, t, INT64_MIN, last);
    }
}

static bool drop_chunks(struct sql_call *call)
{
    enum { OLDER = 1, NEWER, CREATED_BEFORE = 4, CREATED_AFTER };
    const struct table *t = need_time_series(call, ACCESS_DELETE);
    call->done = true;
    if (t == NULL || !refuse_argument(call, CREATED_BEFORE, NO_CREATION) ||
        !refuse_argument(call, CREATED_AFTER, NO_CREATION)) {
        return false;
    }
    if (table_is_history(t)) {
        sql_fail(call->context, SQLSTATE_WRONG_OBJECT_TYPE,
                 "drop_chunks() cannot take \"%s\", because it is a level of history", t->name);
        sql_hint(
            call->context,
            "To keep less history, give the level a shorter period with ALTER TABLE ... KEEP.");
        return false;
    }
    bool has_end = argument_is_given(call, OLDER);
    bool has_start = argument_is_given(call, NEWER);
    sql_wide first = has_start ? first_time_from(call, NEWER, t, true) : INT64_MIN;
    sql_wide end = has_end ? first_time_from(call, OLDER, t, false) : (sql_wide)INT64_MAX + 1;
    if (has_start == has_end && (!has_start || first >= end)) {
        sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                 "drop_chunks() needs older_than, newer_than, or both with a time between them");
    } else if (first < end) {
        struct table_call *later = table_call_later(
            call, t, table_is_rollup(t) ? ACCESS_DEFINE : ACCESS_DELETE, drop_times);
        later->first = (int64_t)first;
        later->last = (int64_t)(end - 1);
    }
    return !sql_failed(call->context);
}

/* --- functions that are accepted but have no effect --- */

enum needless { NEEDLESS_COMPRESSION, NEEDLESS_CHUNKS, NEEDLESS_ORDER, NEEDLESS_SKIPPING };

static bool explain(struct sql_call *call)
{
    static const char *const reasons[] = {
        [NEEDLESS_COMPRESSION] = "all rows are compressed, and stay writable",
        [NEEDLESS_CHUNKS] = "a table has no chunks, and its files are arranged automatically",
        [NEEDLESS_ORDER] = "rows are always stored by their primary tags and their time",
        [NEEDLESS_SKIPPING] = "each block already records the range of its numbers and times",
    };
    const struct table *t = need_time_series(call, ACCESS_ALL);
    if (t == NULL) {
        return false;
    }
    sql_notify(table_call_execution(call), "%s() has no effect: %s", call->function->name,
               reasons[call->function->variant]);
    call->done = true;
    if (call->result_type == SQL_VOID) {
        return sql_return_text(call, bytes_str(""));
    }
    return sql_return_integer(call,
                              call->result_type == SQL_INT4 ? job_id_of(JOB_WITHOUT_EFFECT, t) : 1);
}

static bool explain_restore(struct sql_call *call)
{
    sql_notify(table_call_execution(call),
               "%s() has no effect: a restore needs no mode, and retentions apply during it",
               call->function->name);
    return sql_return_integer(call, 1);
}

/* Implements the functions that take a chunk, which always fail. They exist so that queries that
 * apply them to show_chunks() can be bound. */
static bool fail_no_chunk(struct sql_call *call)
{
    sql_fail(call->context, SQLSTATE_WRONG_OBJECT_TYPE, "the argument of %s() is not a chunk",
             call->function->name);
    sql_hint(call->context, "A table has no chunks. All rows are compressed, and stay writable.");
    return false;
}

#define OF_TABLE(name, result, call, flags, variant, names)                                        \
    {name,                                                                                         \
     result,                                                                                       \
     {SQL_REGCLASS, SQL_ANY},                                                                      \
     call,                                                                                         \
     TABLE_CALL_FLAGS | SQL_VARIADIC | (flags),                                                    \
     variant,                                                                                      \
     .parameters = (names)}
#define SCHEDULE "schedule_interval=,initial_start=,timezone="

static const struct sql_function functions[] = {
    OF_TABLE("add_retention_policy", SQL_INT4, add_retention_policy, 0, 0,
             "relation,drop_after=,if_not_exists=," SCHEDULE ",drop_created_before="),
    OF_TABLE("remove_retention_policy", SQL_VOID, remove_retention_policy, 0, 0,
             "relation,if_exists="),
    OF_TABLE("drop_chunks", SQL_TEXT, drop_chunks, SQL_RETURNS_SET, 0,
             "relation,older_than=,newer_than=,verbose=,created_before=,created_after="),
    OF_TABLE("show_chunks", SQL_REGCLASS, explain, SQL_RETURNS_SET, NEEDLESS_CHUNKS,
             "relation,older_than=,newer_than=,created_before=,created_after="),
    OF_TABLE("set_chunk_time_interval", SQL_VOID, explain, 0, NEEDLESS_CHUNKS,
             "hypertable,chunk_time_interval,dimension_name="),
    OF_TABLE("set_partitioning_interval", SQL_VOID, explain, 0, NEEDLESS_CHUNKS,
             "hypertable,partition_interval,dimension_name="),
    OF_TABLE("set_number_partitions", SQL_VOID, explain, 0, NEEDLESS_CHUNKS,
             "hypertable,number_partitions,dimension_name="),
    OF_TABLE("add_reorder_policy", SQL_INT4, explain, 0, NEEDLESS_ORDER,
             "hypertable,index_name,if_not_exists=,initial_start=,timezone="),
    OF_TABLE("remove_reorder_policy", SQL_VOID, explain, 0, NEEDLESS_ORDER,
             "hypertable,if_exists="),
    OF_TABLE("enable_chunk_skipping", SQL_BOOL, explain, 0, NEEDLESS_SKIPPING,
             "hypertable,column_name,if_not_exists="),
    OF_TABLE("disable_chunk_skipping", SQL_BOOL, explain, 0, NEEDLESS_SKIPPING,
             "hypertable,column_name,if_not_exists="),
    {"timescaledb_pre_restore", SQL_BOOL, {SQL_NONE}, explain_restore, .flags = TABLE_CALL_FLAGS},
    {"timescaledb_post_restore", SQL_BOOL, {SQL_NONE}, explain_restore, .flags = TABLE_CALL_FLAGS},
    OF_TABLE("add_compression_policy", SQL_INT4, explain, 0, NEEDLESS_COMPRESSION,
             "hypertable,compress_after=,if_not_exists=," SCHEDULE ",compress_created_before="),
    OF_TABLE("remove_compression_policy", SQL_BOOL, explain, 0, NEEDLESS_COMPRESSION,
             "hypertable,if_exists="),
    OF_TABLE("add_columnstore_policy", SQL_VOID, explain, 0, NEEDLESS_COMPRESSION,
             "hypertable,after=,if_not_exists=," SCHEDULE ",created_before="),
    OF_TABLE("remove_columnstore_policy", SQL_VOID, explain, 0, NEEDLESS_COMPRESSION,
             "hypertable,if_exists="),
    OF_TABLE("compress_chunk", SQL_REGCLASS, fail_no_chunk, 0, 0,
             "uncompressed_chunk,if_not_compressed=,recompress="),
    OF_TABLE("decompress_chunk", SQL_REGCLASS, fail_no_chunk, 0, 0,
             "uncompressed_chunk,if_compressed="),
};

const struct sql_function_set sql_policy_functions = {functions, SQL_COUNT(functions)};
