/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the tables of metrics, and scans them with the rights and limits of a statement. */
#include "promql/stored/promql_stored.h"
#include "sql/access/sql_rights.h"
#include "tsdb/catalog/catalog.h"
#include "tsdb/view.h"

enum { BATCH_SIZE_MAX = 256 * 1024, VALUE_SIZE = 9 };

static _Noreturn void refuse_table(struct sql_context *c, const struct table *t, const char *field)
{
    promql_fail(c, SQLSTATE_DATATYPE_MISMATCH,
                "table \"%s\" does not hold metrics: its field \"%s\" is missing or has another "
                "type; rename the table, or use another database",
                t->name, field);
}

const struct table *promql_find_table(struct sql_context *c, const char *name)
{
    const char *database = c->settings->database;
    struct table *t = NULL;
    struct err e;
    if (c->view == NULL || c->catalog == NULL) {
        promql_fail(c, SQLSTATE_FEATURE_NOT_SUPPORTED, "PromQL can read tables only in a query");
    }
    bool exists = catalog_find(c->catalog, bytes_str(database), bytes_str(name), &t, &e) == ERR_OK;
    /* A user without rights gets the same error before the first write as after it. */
    if ((exists || strcmp(name, METRIC_SAMPLES_TABLE) == 0) &&
        !sql_need_scan(c, database, name, 0)) {
        promql_leave(c);
    }
    if (exists && (!table_is_base_table(t) || t->columns[0].type != VALUE_TIMESTAMP)) {
        refuse_table(c, t, METRIC_TIME_COLUMN);
    }
    return exists ? t : NULL;
}

static void need_column(struct sql_context *c, const struct table *t, const char *name,
                        enum value_type type)
{
    size_t place = table_find_column(t, bytes_str(name), 0);
    if (place == SIZE_MAX || t->columns[place].type != type) {
        refuse_table(c, t, name);
    }
}

const struct table *promql_find_samples(struct sql_context *c, enum promql_table table)
{
    const struct table *t = promql_find_table(c, table == PROMQL_FLOATS ? METRIC_SAMPLES_TABLE
                                                                        : METRIC_HISTOGRAMS_TABLE);
    if (t != NULL && table == PROMQL_FLOATS) {
        need_column(c, t, METRIC_VALUE_COLUMN, VALUE_DOUBLE);
    } else if (t != NULL) {
        need_column(c, t, METRIC_COUNT_COLUMN, VALUE_DOUBLE);
        need_column(c, t, METRIC_SUM_COLUMN, VALUE_DOUBLE);
        need_column(c, t, METRIC_BUCKETS_COLUMN, VALUE_BYTES);
    }
    return t;
}

size_t promql_find_tag(struct sql_context *c, const struct table *t, const char *name)
{
    size_t place = table_find_tag(t, bytes_str(name), 0);
    if (place == SIZE_MAX || t->tags[place].type != VALUE_STRING) {
        refuse_table(c, t, name);
    }
    return place;
}

static void release(void *scan)
{
    struct promql_scan *s = scan;
    tsdb_scan_close(s->scan);
    sql_account(s->context, s->accounted, 0);
}

int64_t promql_table_time(const struct table *t, int64_t ms)
{
    int64_t time = 0;
    if (__builtin_mul_overflow(ms, table_units_per_ms(t), &time)) {
        return ms < 0 ? INT64_MIN : INT64_MAX;
    }
    return time;
}

struct series_gaps promql_gaps_of(struct sql_context *c, const struct table *t,
                                  struct promql_period period)
{
    const struct tsdb_view *v = view_of_table(c->view, &t);
    struct table *found = NULL;
    struct err e;
    if (catalog_find(v->version->catalog, bytes_str(t->database), bytes_str(t->name), &found, &e) !=
            ERR_OK ||
        table_need_id(found, t->id, false, &e) != ERR_OK) {
        sql_fail_with(c, &e);
        promql_leave(c);
    }
    int64_t end = promql_table_time(t, period.to_ms + 1);
    return (struct series_gaps){.view = v,
                                .table = found,
                                .from = end > INT64_MIN ? promql_table_time(t, period.from_ms)
                                                        : INT64_MAX,
                                .until = end > INT64_MIN ? end - 1 : INT64_MIN};
}

static void finish_call(struct promql_scan *s, bool was_paused, enum err_code code,
                        const struct err *e)
{
    sql_guard_resume(was_paused);
    if (code != ERR_OK) {
        sql_fail_with(s->context, e);
    }
    promql_check(s->context);
}

void promql_scan_open(struct promql_scan *s, struct sql_context *c, const struct table *t,
                      struct tsdb_query query, struct promql_period period)
{
    *s = (struct promql_scan){.context = c, .undo = {.release = release, .object = s}};
    sql_undo_push(&s->undo);
    query.database = bytes_str(t->database);
    query.table = bytes_str(t->name);
    query.table_id = t->id;
    query.has_from = true;
    query.has_until = true;
    query.from = promql_table_time(t, period.from_ms);
    query.until = promql_table_time(t, period.to_ms + 1);
    struct err e;
    bool was_paused = sql_guard_pause();
    enum err_code code = tsdb_scan_open_query(view_of_table(c->view, &t), &query, &s->scan, &e);
    finish_call(s, was_paused, code, &e);
}

bool promql_scan_next(struct promql_scan *s)
{
    if (s->batch != NULL && s->batch->done) {
        return false;
    }
    struct err e;
    bool was_paused = sql_guard_pause();
    enum err_code code = tsdb_scan_next_batch(s->scan, BATCH_SIZE_MAX, &s->batch, &e);
    finish_call(s, was_paused, code, &e);
    const struct scan_batch *b = s->batch;
    size_t held =
        tsdb_scan_size(s->scan) + (b->row_count * b->column_count * VALUE_SIZE) + b->strings.size;
    sql_account(s->context, s->accounted, held);
    s->accounted = held;
    return true;
}

void promql_scan_close(struct promql_scan *s)
{
    sql_undo_pop(&s->undo);
    release(s);
}
