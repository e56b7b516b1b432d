/* SPDX-License-Identifier: Apache-2.0 */
/* Brings one continuous query up to date, on the thread of its task.
 *
 * Each step stores its rows and then its progress, so a failure or a new leader repeats at most one
 * step. The steps double in size. One that is too large fails, and the next turn starts small. */
#include <stdio.h>

#include "base/text/quote.h"
#include "base/text/utc_text.h"
#include "influxql/influxql_continuous.h"
#include "node/alerts/alerting_parts.h"
#include "sql/session/sql_language.h"

enum {
    STEPS_MAX = 10, /* of one turn; the queries of other databases run in between */
    NS_PER_MS = 1000000,
    /* A last run that is further ahead had a wrong clock, and nothing waits for its time. */
    AHEAD_MS_MAX = 60 * 1000,
};

static bool close_store(struct rule_store *store, struct sql_error *error)
{
    rule_store_close(store);
    if (!rule_store_is_ok(store)) {
        *error = store->error;
    }
    return rule_store_is_ok(store);
}

/* The reason may quote stored values, so the log leaves it out. */
static void report_gap(struct continuous_turn *t, const struct sql_backend *b,
                       struct influxql_range range, const char *reason)
{
    const struct rule *r = t->rules[0];
    char from[UTC_TEXT_SIZE];
    char until[UTC_TEXT_SIZE];
    struct buf name = {0};
    (void)utc_text_print(range.first / SQL_SECOND, 0, from);
    (void)utc_text_print((range.last / SQL_SECOND) + 1, 0, until);
    (void)err_set(&t->gap, ERR_INVALID, "results from %s to %s are missing: %s", from, until,
                  reason);
    quote_put_logged(&name, bytes_str(r->name));
    log_warn(b->log, "alerts", "results-missing", "database=\"%s\" rule=\"%.*s\" from=%s until=%s",
             r->database, (int)name.size, (const char *)name.data, from, until);
    buf_deinit(&name);
}

static bool store_progress(struct continuous_turn *t, const struct sql_backend *b,
                           struct influxql_progress next, struct sql_error *error)
{
    struct rule_store store;
    const struct rule_progress reached = {next.last, next.due};
    rule_store_open(&store, b);
    t->has_rewound |= rule_store_advance(&store, t->rules, t->count, t->progress.due_ns, reached);
    t->progress = reached;
    return close_store(&store, error);
}

static void run_steps(struct continuous_turn *t, struct sql_language_call *call,
                      struct sql_error *error)
{
    const struct rule *r = t->rules[0];
    int64_t now = t->time_ms * NS_PER_MS;
    struct influxql_range missing = {0};
    struct err reason = {.code = ERR_OK};
    for (unsigned i = 0; i < STEPS_MAX && t->progress.due_ns <= now; i++) {
        struct influxql_step step = {.database = r->database,
                                     .body = r->query,
                                     .now = now,
                                     .runs_max = 1U << i,
                                     .progress = {t->progress.last_ns, t->progress.due_ns}};
        const struct sql_language_work work = {bytes_str(r->query), true, influxql_continuous_step,
                                               &step};
        t->has_run = true;
        if (!sql_language_run(call, &work, error)) {
            break;
        }
        if (step.gap.code != ERR_OK) {
            missing.first = reason.code == ERR_OK ? step.range.first : missing.first;
            missing.last = step.range.last;
            reason = step.gap;
        }
        if (!store_progress(t, call->backend, step.progress, error)) {
            break;
        }
    }
    if (reason.code != ERR_OK) {
        report_gap(t, call->backend, missing, reason.text);
    }
}

void continuous_turn_run(struct continuous_turn *t, struct sql_task *task, struct sql_error *error)
{
    const struct sql_startup_parameter parameters[] = {{"database", t->rules[0]->database},
                                                       {"application_name", "continuous query"},
                                                       {"stale_reads", "off"},
                                                       {"on_short_history", "warn"},
                                                       {"read_history", "off"},
                                                       {"statement_timeout", "10min"}};
    struct rule_store store;
    rule_store_open(&store, &task->backend);
    t->progress = rule_store_read_progress(&store, t->rules[0]->id);
    if (!close_store(&store, error)) {
        return;
    }
    if (t->progress.last_ns / NS_PER_MS > t->clock_ms + AHEAD_MS_MAX) {
        t->progress = (struct rule_progress){0, t->time_ms * NS_PER_MS};
        (void)err_set(&t->gap, ERR_RANGE,
                      "results are missing for the time in which the clock was ahead; compute them "
                      "with SELECT INTO");
    }
    const struct sql_client client = rule_quiet_client(error);
    struct sql_language_call call = {
        .session = sql_task_open_session(task, &client, parameters, SQL_COUNT(parameters)),
        .backend = &task->backend};
    if (call.session != NULL) {
        run_steps(t, &call, error);
    }
    sql_task_close_session(task);
}
