/* SPDX-License-Identifier: Apache-2.0 */
/* Evaluates a rule's SQL or PromQL under a guard, and applies its labels and templates. */
#include "node/rules/rule_query.h"

#include <inttypes.h>
#include <stdio.h>

#include "promql/evaluation/promql_evaluation.h"
#include "promql/promql_attempts.h"
#include "sql/core/sql_remarks.h"
#include "sql/core/sql_strings.h"
#include "sql/planner/sql_plan.h"
#include "sql/session/sql_confinement.h"
#include "sql/types/sql_text.h"
#include "tsdb/metrics/remote_histogram.h"

#define PRESENT bytes_str("1") /* the value of a label of which only the name matters */

struct evaluation {
    struct rule_query *q;
    struct sql_context context;
    struct sql_arena arena;
    struct tsdb_view *view;
    struct sql_cursor *cursor;
    struct alert_templates *templates; /* NULL before the first alert */
};

/* Returns whether the result takes another item. A part of the recorded series would give wrong
 * sums, so a recording rule fails instead. */
static bool has_room(struct evaluation *v, size_t item_size)
{
    struct rule_query *q = v->q;
    const struct rule *r = q->rule;
    bool is_full = q->seen.size > RULE_RECORDED_SIZE_MAX;
    if (r->records && (is_full || (r->limit > 0 && q->seen.count >= r->limit))) {
        promql_fail(&v->context, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                    "the query gives more than %zu series; aggregate them, or narrow the query",
                    q->seen.count);
    }
    if (r->records) {
        return true;
    }
    q->is_cut =
        is_full || q->seen.count + q->oversized_count >= rule_alerts_max(r) + RULE_EXCESS_MAX;
    q->oversized_count += item_size > TEMPLATE_OUTPUT_SIZE_MAX ? 1 : 0;
    return !q->is_cut && item_size <= TEMPLATE_OUTPUT_SIZE_MAX;
}

static void add(struct evaluation *v, struct bytes own_labels, struct promql_sample sample)
{
    const struct rule *r = v->q->rule;
    struct buf labels = {0};
    struct buf detail = {0};
    buf_put_bytes(&labels, own_labels);
    labels_set(&labels, PROMQL_NAME, bytes_str(r->records ? r->name : ""));
    if (r->records) {
        struct bytes pairs = r->labels;
        for (struct metric_label l; promql_labels_next(&pairs, &l);) {
            labels_set(&labels, l.name, l.value);
        }
        if (sample.histogram != NULL) {
            remote_histogram_put(&detail, sample.histogram, v->q->time_ms);
        }
    } else {
        const struct sighting row = {.labels = own_labels, .value = sample.value};
        if (v->templates == NULL) {
            v->templates =
                alert_templates_parse(&v->arena, r, v->q->time_ms, &v->q->template_fault);
        }
        alert_templates_set_labels(v->templates, row, &labels);
        labels_set(&labels, LABEL_ALERT_NAME, bytes_str(r->name));
        labels_set(&labels, LABEL_DATABASE, bytes_str(r->database));
        alert_templates_annotate(v->templates, row, labels.size, &detail);
    }
    if (has_room(v, labels.size + detail.size)) {
        sightings_add(&v->q->seen,
                      (struct sighting){buf_bytes(&labels), buf_bytes(&detail), sample.value});
    }
    buf_deinit(&labels);
    buf_deinit(&detail);
}

/* Returns a copy that outlives the guard. */
static struct bytes keep(struct bytes text)
{
    return bytes_of(text.size > 0 ? mem_dup(text.data, text.size) : NULL, text.size);
}

/* --- PromQL --- */

struct instant_query {
    struct promql_request request;
    bool only_checks;
    struct promql_result result;
};

static void attempt_query(struct sql_arena *a, void *query)
{
    struct instant_query *q = query;
    const struct promql_node *root = promql_parse(a, &q->request);
    if (root->type != PROMQL_VECTOR && root->type != PROMQL_SCALAR) {
        promql_fail(a->context, SQLSTATE_DATATYPE_MISMATCH,
                    "the query of a rule must give an instant vector or a scalar");
    }
    if (!q->only_checks) {
        q->result = promql_evaluate(a, &q->request, root);
    }
}

static struct sql_list evaluate(struct evaluation *v, const char *text, int64_t time_ms)
{
    struct instant_query q = {.request = {.text = bytes_str(text),
                                          .start_ms = time_ms,
                                          .end_ms = time_ms,
                                          .lookback_ms = PROMQL_LOOKBACK_MS},
                              .only_checks = v->q->only_checks};
    promql_run_attempts(&v->arena, attempt_query, &q);
    if (q.result.omission != NULL) {
        (void)snprintf(v->q->omission, sizeof v->q->omission, "%s", q.result.omission);
    }
    if (q.result.inexactness != NULL) {
        (void)snprintf(v->q->inexactness, sizeof v->q->inexactness, "%s", q.result.inexactness);
    }
    return q.result.series;
}

static void run_promql(struct evaluation *v)
{
    struct rule_query *q = v->q;
    int64_t time_ms = q->time_ms;
    q->relations = keep(promql_labels_set(&v->arena, bytes_str(""), bytes_str("samples"), PRESENT));
    if (q->repeats_last) {
        const char *name = promql_quote(&v->arena, bytes_str(q->rule->name));
        struct sql_list last =
            evaluate(v, sql_printf(&v->arena, "max(timestamp({__name__=%s}))", name), time_ms - 1);
        if (last.count == 0) {
            return;
        }
        time_ms = llround(promql_at(last.items[0], 0).value * 1000);
    }
    struct sql_list series = evaluate(v, q->rule->query, time_ms);
    for (uint32_t i = 0; i < series.count && !q->is_cut; i++) {
        const struct promql_series *s = series.items[i];
        if (i == 0) {
            q->labels = keep(s->labels);
        }
        add(v, s->labels, promql_at(s, 0));
    }
}

/* --- SQL --- */

static bool is_value(const struct sql_column *column)
{
    return strcmp(column->name, "value") == 0;
}

/* Returns why an alert cannot have the column, or NULL. */
static const char *judge_column(const struct sql_column *column)
{
    enum sql_type type = column->type;
    if (is_value(column) && type == SQL_INTERVAL) {
        return "must be a number; extract(epoch FROM ...) gives the seconds of an interval";
    }
    if (is_value(column) && type == SQL_BOOL) {
        return "must be a number; every row is an alert, so put the condition into WHERE or HAVING";
    }
    if (is_value(column)) {
        return type >= SQL_INT2 && type <= SQL_FLOAT8 ? NULL : "must be a number";
    }
    if ((type >= SQL_NUMERIC && type <= SQL_FLOAT8) ||
        (type >= SQL_TIMESTAMP && type <= SQL_INTERVAL)) {
        return "cannot be a label, because each new time or fraction would start a new alert; name "
               "it value, leave it out, or cast it to text";
    }
    struct bytes name = bytes_str(column->name);
    if (bytes_equal(name, LABEL_DATABASE) || bytes_equal(name, LABEL_ALERT_NAME) ||
        bytes_equal(name, PROMQL_NAME)) {
        return "has a reserved name; rename it with AS";
    }
    return strcmp(column->name, "?column?") == 0 ? "needs a name; give it one with AS" : NULL;
}

static const char *find_likely_value(const struct sql_query *query)
{
    const char *name = "";
    for (size_t i = 0; i < query->column_count; i++) {
        const struct sql_column *column = &query->columns[i];
        if (is_value(column)) {
            return "";
        }
        bool is_computed = query->origins == NULL || query->origins[i].table_oid == 0;
        if (is_computed && column->type >= SQL_INT2 && column->type <= SQL_INT8) {
            name = column->name;
        }
    }
    return name;
}

static void check_columns(struct evaluation *v, const struct sql_query *query)
{
    struct bytes names = bytes_str("");
    for (size_t i = 0; i < query->column_count; i++) {
        const struct sql_column *column = &query->columns[i];
        const char *fault = promql_labels_get(names, bytes_str(column->name)).size > 0
                                ? "occurs twice; rename one with AS"
                                : judge_column(column);
        if (fault != NULL) {
            promql_fail(&v->context, SQLSTATE_INVALID_OBJECT_DEFINITION, "column \"%s\" %s",
                        column->name, fault);
        }
        names = promql_labels_set(&v->arena, names, bytes_str(column->name), PRESENT);
    }
    v->q->likely_value = keep(bytes_str(find_likely_value(query)));
    v->q->labels = keep(promql_labels_set(&v->arena, names, bytes_str("value"), bytes_str("")));
}

static void check_reads(struct evaluation *v, const struct sql_query *query)
{
    struct bytes names = bytes_str("");
    if (query->program->has_effects || query->locks_rows || query->parameter_count > 0) {
        promql_fail(&v->context, SQLSTATE_INVALID_OBJECT_DEFINITION,
                    "the query of a rule cannot have parameters, lock rows, or call a function "
                    "that changes something or waits");
    }
    for (uint32_t i = 0; i < query->program->tables.count; i++) {
        const struct table *t = query->program->tables.items[i];
        if (strcmp(t->database, v->q->rule->database) != 0) {
            promql_fail(
                &v->context, SQLSTATE_INVALID_OBJECT_DEFINITION,
                "a rule reads only its own database, but \"%s\" is temporary or in another one",
                t->name);
        }
        names = promql_labels_set(&v->arena, names, bytes_str(t->name), PRESENT);
    }
    v->q->relations = keep(names);
}

static void add_row(struct evaluation *v, const struct sql_query *query, struct sql_batch batch,
                    size_t row)
{
    struct buf labels = {0};
    struct buf text = {0};
    double value = 1;
    for (size_t i = 0; i < query->column_count; i++) {
        const struct sql_column *column = &query->columns[i];
        buf_reset(&text);
        if (!sql_is_null(batch.columns[i], row)) {
            sql_format(&v->context, column->type, batch.columns[i].values[row], &text);
        }
        if (!is_value(column)) {
            labels_set(&labels, bytes_str(column->name), buf_bytes(&text));
        } else if (text.size == 0 || !promql_read_number(buf_bytes(&text), &value)) {
            value = (double)NAN;
        }
    }
    add(v, buf_bytes(&labels), promql_float(value));
    buf_deinit(&labels);
    buf_deinit(&text);
}

static void run_sql(struct evaluation *v)
{
    struct sql_list statements = {0};
    const struct sql_query *query =
        sql_parse(&v->arena, bytes_str(v->q->rule->query), &statements)
            ? sql_bind(&v->arena, statements.items[0],
                       &(struct sql_bind_options){.wants_history = true})
            : NULL;
    if (query == NULL) {
        return;
    }
    check_reads(v, query);
    check_columns(v, query);
    if (v->q->only_checks) {
        return;
    }
    bool was_paused = sql_guard_pause();
    v->cursor = sql_cursor_open(&v->context, query, v->view, NULL);
    sql_guard_resume(was_paused);
    for (struct sql_batch batch; !v->q->is_cut && sql_cursor_next(v->cursor, &batch);) {
        for (size_t row = 0; row < batch.row_count && !v->q->is_cut; row++) {
            add_row(v, query, batch, row);
        }
    }
}

static void run_guarded(void *evaluation)
{
    struct evaluation *v = evaluation;
    (v->q->rule->is_promql ? run_promql : run_sql)(v);
    const struct sighting *twice = sightings_sort(&v->q->seen);
    if (twice != NULL) {
        sql_fail(&v->context, SQLSTATE_CARDINALITY_VIOLATION,
                 "two rows have the same labels, %.250s; group by the labels, or add one",
                 promql_print_labels(&v->arena, twice->labels));
    }
}

bool rule_query_run(struct rule_query *q, const struct sql_settings *settings,
                    struct tsdb_view *view)
{
    struct evaluation v = {.q = q, .arena.context = &v.context, .view = view};
    CHECK(strcmp(settings->database, q->rule->database) == 0);
    bool was_paused = sql_guard_pause();
    const struct sql_settings confined = sql_confinement_begin(settings);
    sql_context_init(&v.context, &confined, sql_view_catalog(view));
    v.context.view = view;
    (void)sql_guard_run(&v.context, run_guarded, &v);
    sql_cursor_close(v.cursor);
    for (const struct sql_remark *r = NULL; (r = sql_remark_take(&v.context)) != NULL;) {
        if (r->kind == SQL_REMARK_INCOMPLETE && q->omission[0] == '\0') {
            memcpy(q->omission, r->text, sizeof q->omission);
        } else if (r->kind == SQL_REMARK_INEXACT) {
            memcpy(q->inexactness, r->text, sizeof q->inexactness);
        }
    }
    q->error = v.context.error;
    q->error.position = 0;
    sql_arena_deinit(&v.arena);
    sql_context_deinit(&v.context);
    sql_confinement_end(settings);
    sql_guard_resume(was_paused);
    return q->error.state[0] == '\0';
}

bool rule_query_is_partial(const struct rule_query *q)
{
    return q->is_cut || q->oversized_count > 0 || q->omission[0] != '\0';
}

void rule_query_describe_shortfall(const struct rule_query *q, size_t count,
                                   char dst[SQL_ERROR_TEXT_SIZE])
{
    const struct rule *r = q->rule;
    dst[0] = '\0';
    if (q->omission[0] != '\0') {
        (void)snprintf(dst, SQL_ERROR_TEXT_SIZE, "%.290s; %slimit the query to recent times",
                       q->omission, r->records ? "" : "so that its alerts can resolve, ");
    } else if (q->oversized_count > 0) {
        (void)snprintf(dst, SQL_ERROR_TEXT_SIZE,
                       "the labels and annotations of an alert have more than %d bytes, so it is "
                       "left out and no alert resolves; shorten them",
                       TEMPLATE_OUTPUT_SIZE_MAX);
    } else if (q->is_cut) {
        (void)snprintf(dst, SQL_ERROR_TEXT_SIZE,
                       "the query gives more than %zu alerts, so some are left out and none "
                       "resolves; aggregate them, or raise the rule's LIMIT",
                       count);
    } else if (!r->records && count > rule_alerts_max(r)) {
        (void)snprintf(dst, SQL_ERROR_TEXT_SIZE,
                       "the query gives %zu alerts, and new ones beyond %zu are left out; "
                       "aggregate them, or raise the rule's LIMIT",
                       count, rule_alerts_max(r));
    }
}

void rule_query_deinit(struct rule_query *q)
{
    sightings_deinit(&q->seen);
    mem_free((void *)(uintptr_t)q->labels.data);
    mem_free((void *)(uintptr_t)q->relations.data);
    mem_free((void *)(uintptr_t)q->likely_value.data);
    *q = (struct rule_query){0};
}
