/* SPDX-License-Identifier: Apache-2.0 */
/* Runs the statements of an InfluxQL request, and chooses the HTTP status of the response. */
#include "influxql/influxql.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/text/digits.h"
#include "influxql/influx_plan.h"
#include "influxql/influxql_answer.h"
#include "influxql/influxql_continuous.h"
#include "influxql/influxql_history.h"
#include "influxql/influxql_select.h"
#include "sql/core/sql_guard.h"
#include "sql/session/sql_single_statement.h"
#include "tsdb/apply/write_losses.h"

enum {
    CHUNK_ROWS = 10000,
    INDENTED_SIZE_MAX = 1024 * 1024, /* bytes; a larger response is not pretty-printed */
    MESSAGE_SIZE = 2 * SQL_ERROR_TEXT_SIZE,
    BAD_REQUEST = 400,
    FORBIDDEN = 403,
    FIRST_SERVER_ERROR = 500,
};

struct request {
    struct sql_language_call *call;
    /* Owns the memory of the syntax trees and of the SQL in 'changes'. */
    struct sql_context context;
    struct sql_arena arena;
    struct sql_list statements;
    struct influxql_answer answer;
    bool may_have_changed;
    bool only_lists_databases; /* the request has only SHOW DATABASES, which needs no leader */

    /* State of the running statement: */
    const struct influxql_statement *statement;
    struct sql_list changes; /* texts of the SQL statements that perform it */
    struct write_losses losses;
    struct influxql_written written; /* by SELECT INTO */
    uint32_t delete_count;           /* the measurements that 'changes' deletes from */
    char warning[MESSAGE_SIZE];
};

/* A sink that writes the series of one measurement to the response. */
struct writer {
    struct influxql_answer *answer;
    struct influxql_heading heading;
    struct sql_arena tags_arena;
};

/* --- one statement --- */

static void add_warning(struct request *r, const char *text)
{
    size_t size = strlen(r->warning);
    r->answer.only_informs &= text[0] == '\0';
    (void)snprintf(r->warning + size, sizeof r->warning - size, "%s%s",
                   size > 0 && text[0] != '\0' ? " " : "", text);
}

static void write_series(void *writer, const struct bytes *tags)
{
    struct writer *w = writer;
    sql_arena_reset(&w->tags_arena);
    w->heading.tags = influxql_keep_tags(&w->tags_arena, tags, w->heading.tag_names.count);
    influxql_answer_series(w->answer, &w->heading);
}

static void write_row(void *writer, int64_t time, const struct influxql_value *values)
{
    influxql_answer_row(((struct writer *)writer)->answer, time, values);
}

static void write_explanation(struct influxql_run *run, struct influxql_answer *answer)
{
    struct influxql_heading heading = {0};
    sql_names_add(run->arena, &heading.columns,
                  run->statement->analyzes ? "EXPLAIN ANALYZE" : "QUERY PLAN");
    influxql_answer_series(answer, &heading);
    for (uint32_t i = 0; i < run->explanation.count; i++) {
        struct influxql_value line = influxql_string(run->arena, sql_name_at(run->explanation, i));
        influxql_answer_row(answer, 0, &line);
    }
}

static void run_select(struct influxql_run *run, struct influxql_answer *answer)
{
    const struct influxql_plan *plan = influxql_plan_make(run, run->statement);
    if (plan == NULL) {
        return;
    }
    struct writer w = {
        answer,
        {NULL, plan->time_name, plan->column_names, plan->tags, NULL, plan->bucket.zone},
        {.context = run->context}};
    uint32_t count = plan->sources.count;
    for (uint32_t i = 0; i < count && sql_continue(run->context); i++) {
        w.heading.name = sql_name_at(plan->sources, plan->descends ? count - 1 - i : i);
        const struct influxql_select s = {run,        plan, w.heading.name, plan->filter.range,
                                          plan->tags, NULL};
        influxql_select_run(&s, (struct influxql_sink){&w, write_series, write_row});
    }
    sql_arena_deinit(&w.tags_arena);
    if (run->statement->explains) {
        write_explanation(run, answer);
    }
}

static bool stores_result(const struct influxql_statement *s)
{
    return s->target != NULL && !s->explains;
}

static void run_into(struct influxql_run *run, struct request *r)
{
    struct influxql_heading heading = {.name = "result", .time_name = "time"};
    influxql_into_run(run, &r->written);
    r->losses = r->written.losses;
    const struct influxql_value count = influxql_integer((int64_t)r->written.stored_count);
    sql_names_add(run->arena, &heading.columns, "written");
    influxql_answer_series(&r->answer, &heading);
    influxql_answer_row(&r->answer, 0, &count);
}

static void run_on_continuous(struct sql_execution *x, struct request *r)
{
    if (influxql_hooks()->list == NULL) {
        sql_fail(x->context, SQLSTATE_FEATURE_NOT_SUPPORTED, "continuous queries need a node");
    } else if (r->statement->kind == INFLUXQL_SHOW_CONTINUOUS) {
        add_warning(r, influxql_continuous_show(x, &r->answer));
    } else {
        sql_list_add(&r->arena, &r->changes, influxql_continuous_sql(&r->arena, r->statement));
    }
}

static void run_with_view(struct sql_execution *x, void *request)
{
    struct request *r = request;
    struct influxql_run run = {.context = x->context,
                               .arena = x->arena,
                               .view = x->view,
                               .database = sql_language_parameter(r->call, "db"),
                               .policy = sql_language_parameter(r->call, "rp"),
                               .statement = r->statement};
    if (stores_result(r->statement)) {
        if (sql_execution_may_write(x)) {
            run_into(&run, r);
        }
    } else if (r->statement->kind == INFLUXQL_SHOW_CONTINUOUS ||
               r->statement->kind == INFLUXQL_CHANGE_CONTINUOUS) {
        run_on_continuous(x, r);
    } else if (r->statement->kind == INFLUXQL_SELECT) {
        run_select(&run, &r->answer);
    } else if (influxql_deletes(r->statement->kind)) {
        r->delete_count = influxql_plan_deletes(&run, &r->arena, &r->changes);
    } else if (r->statement->kind != INFLUXQL_MANAGEMENT) {
        influxql_show(&run, &r->answer);
    }
    /* A message changes the shape of CSV, so advice stays out of it. */
    bool had_warning = r->warning[0] != '\0';
    bool warns =
        influxql_take_remarks(x->context, !r->answer.is_csv, r->warning, sizeof r->warning);
    r->answer.only_informs = !had_warning && !warns && r->warning[0] != '\0';
}

static void describe_losses(struct sql_execution *x, void *request)
{
    struct request *r = request;
    struct buf text = {0};
    for (size_t kind = 0; kind < WRITE_LOSS_WARNED_COUNT; kind++) {
        if (r->losses.of[kind].count > 0) {
            buf_put(&text, " ", text.size > 0 ? 1 : 0);
            write_losses_describe(&r->losses, (enum write_loss_kind)kind, x->context->catalog,
                                  &text);
        }
    }
    add_warning(r, sql_keep_buf(x->arena, &text));
}

/* Runs the planned SQL. Each table gets its own transaction, as each shard does in
 * InfluxDB. */
static bool run_changes(struct request *r, struct sql_error *error)
{
    bool ok = true;
    for (uint32_t i = 0; ok && i < r->changes.count; i++) {
        struct sql_list parsed = {0};
        ok = sql_parse_statements(&r->arena, bytes_str(sql_name_at(r->changes, i)), &parsed);
        *error = r->context.error;
        ok = ok && sql_session_run_parsed(r->call->session, parsed.items[0], &r->losses, error);
        r->may_have_changed |= ok;
        if (!ok && i > 0) {
            (void)snprintf(r->warning, sizeof r->warning,
                           "the rows of %u of %u measurements were deleted", i, r->delete_count);
        }
    }
    if (ok && write_losses_any(&r->losses)) {
        struct sql_error ignored; /* the change has succeeded even if building its warning fails */
        const struct sql_language_work work = {r->statement->text, true, describe_losses, r};
        if (!sql_language_run(r->call, &work, &ignored)) {
            add_warning(r, "expired rows or old buckets of a materialized view are affected");
        }
    }
    return ok;
}

static bool run_management(struct request *r, struct sql_error *error)
{
    struct sql_language_call *call = r->call;
    const struct influx_query *q = r->statement->management;
    /* With a session, the node has already caught up for this statement, so the local catalog is
     * enough. */
    bool stale = call->session != NULL || r->only_lists_databases;
    struct influxql_outcome outcome = {.has_proposed = false};
    struct err e;
    enum err_code code = influx_plan_changes(q)
                             ? influxql_manage(call->backend, q, &outcome, &e)
                             : influxql_list(call->backend, q, stale, &r->answer, &e);
    r->may_have_changed |= outcome.has_proposed;
    if (outcome.warning[0] != '\0') {
        add_warning(r, outcome.warning);
    }
    if (code == ERR_OK) {
        return true;
    }
    if (call->session == NULL) {
        call->failure = e;
    }
    sql_fail_with(&r->context, &e);
    *error = r->context.error;
    return false;
}

/* Runs one statement. If there is a session, even a management statement passes through it, so that
 * it is counted and the session's limits apply. */
static bool run_statement(struct request *r, struct sql_error *error)
{
    const struct influxql_answer before = r->answer;
    const struct sql_language_work work = {r->statement->text, true, run_with_view, r};
    r->changes = (struct sql_list){0};
    r->losses = (struct write_losses){0};
    r->written = (struct influxql_written){0};
    r->warning[0] = '\0';
    CHECK(r->call->session != NULL || r->statement->management != NULL);
    if (r->call->session != NULL && !sql_language_run(r->call, &work, error)) {
        r->answer = before;
        return false;
    }
    return r->statement->management != NULL ? run_management(r, error) : run_changes(r, error);
}

/* Tells of the rows that a SELECT INTO has stored before it failed, or has replaced. */
static void note_written(struct request *r, bool has_failed)
{
    char text[MESSAGE_SIZE] = "";
    if (has_failed && r->written.stored_count > 0) {
        (void)snprintf(text, sizeof text, "at least %" PRIu64 " rows were written",
                       r->written.stored_count);
    } else if (r->written.replaced_count > 0) {
        (void)snprintf(
            text, sizeof text,
            "%" PRIu64
            " rows were replaced by others of the same series and time; GROUP BY * keeps the tags",
            r->written.replaced_count);
    }
    add_warning(r, text);
    r->may_have_changed |= r->written.stored_count > 0;
}

/* --- the request --- */

bool influxql_wants_csv(const char *accept)
{
    return strncmp(accept, "application/csv", 15) == 0 || strncmp(accept, "text/csv", 8) == 0;
}

static bool is_set(const struct sql_language_call *call, const char *name)
{
    const char *value = sql_language_parameter(call, name);
    return value != NULL && strcmp(value, "true") == 0;
}

/* Returns the nanoseconds per unit of the 'epoch' parameter, or 0 for times as text. An unknown
 * unit means nanoseconds. */
static int64_t epoch_of(const char *name)
{
    static const struct {
        const char *name;
        int64_t ns;
    } units[] = {{"", 0},         {"rfc3339", 0},    {"u", 1000},       {"\xc2\xb5", 1000},
                 {"ms", 1000000}, {"s", SQL_SECOND}, {"m", SQL_MINUTE}, {"h", SQL_HOUR}};
    for (size_t i = 0; i < SQL_COUNT(units); i++) {
        if (strcmp(name != NULL ? name : "", units[i].name) == 0) {
            return units[i].ns;
        }
    }
    return 1;
}

/* Chooses the response format. A client that asks for MessagePack gets JSON, with 1.0 instead of 1
 * so that it still decodes floats as floats. */
static struct influxql_answer answer_of(struct sql_language_call *call)
{
    struct influxql_answer a = {.out = &call->body,
                                .is_csv = influxql_wants_csv(call->accept),
                                .marks_floats = strstr(call->accept, "msgpack") != NULL,
                                .epoch_ns = epoch_of(sql_language_parameter(call, "epoch"))};
    const char *size = sql_language_parameter(call, "chunk_size");
    if (is_set(call, "chunked") &&
        (size == NULL || !digits_read(bytes_str(size), UINT64_MAX, &a.chunk_rows) ||
         a.chunk_rows == 0)) {
        a.chunk_rows = CHUNK_ROWS;
    }
    call->content_type = a.is_csv ? "text/csv" : "application/json";
    return a;
}

static void refuse(struct sql_language_call *call, const char *state, const char *message)
{
    (void)state;
    const struct influxql_answer a = answer_of(call);
    influxql_answer_refusal(&a, message);
}

static void refuse_with(struct request *r, int status, const char *message)
{
    r->call->status = status;
    influxql_answer_refusal(&r->answer, message);
}

static void parse(void *request)
{
    struct request *r = request;
    const char *text = sql_language_parameter(r->call, "q");
    const char *values =
        r->call->session != NULL ? sql_language_parameter(r->call, "params") : NULL;
    (void)!influxql_parse(&r->arena, bytes_str(text != NULL ? text : ""),
                          bytes_str(values != NULL ? values : ""), &r->statements);
}

static bool admit_management(struct request *r, struct influx_query *q)
{
    const char *database = sql_language_parameter(r->call, "db");
    if (q->database[0] == '\0' && database != NULL && strlen(database) < sizeof q->database) {
        (void)snprintf(q->database, sizeof q->database, "%s", database);
    }
    r->only_lists_databases &= q->statement == INFLUX_SHOW_DATABASES;
    return influxql_admit_management(r->call, q, &r->call->failure) == ERR_OK;
}

static bool admit_statement(struct request *r, const struct influxql_statement *s)
{
    enum influxql_sender sender = *(const enum influxql_sender *)r->call->argument;
    if (s->management != NULL) {
        return admit_management(r, s->management);
    }
    r->only_lists_databases = false;
    /* InfluxDB's Python client creates continuous queries with GET. */
    if ((stores_result(s) || s->kind == INFLUXQL_CHANGE_CONTINUOUS) &&
        sender != INFLUXQL_WITH_POST && sender != INFLUXQL_WITH_GET) {
        refuse_with(r, FORBIDDEN,
                    "SELECT INTO and changes of continuous queries are refused from a browser, and "
                    "with HEAD: send them with curl or the influx shell");
        return false;
    }
    if (!influxql_deletes(s->kind) || sender == INFLUXQL_WITH_POST) {
        return true;
    }
    if (influxql_is_browser(sender)) {
        refuse_with(r, FORBIDDEN,
                    "DELETE, DROP SERIES and DROP MEASUREMENT are refused from a "
                    "browser: send them with curl or the influx shell");
    } else {
        refuse_with(r, BAD_REQUEST,
                    "DELETE, DROP SERIES and DROP MEASUREMENT need the method POST");
    }
    return false;
}

static bool admit(struct request *r)
{
    char message[MESSAGE_SIZE];
    if (!sql_guard_run(&r->context, parse, r) || sql_failed(&r->context)) {
        char place[sizeof "statement 4294967295 (none has run): "] = "";
        if (r->statements.count > 1) {
            (void)snprintf(place, sizeof place,
                           "statement %u (none has run): ", r->statements.count);
        }
        (void)snprintf(message, sizeof message, "error parsing query: %s%s", place,
                       r->context.error.message);
        if (r->call->session == NULL) {
            (void)err_set(&r->call->failure, ERR_INVALID, "%s", message);
        }
        refuse_with(r, BAD_REQUEST, message);
        return false;
    }
    r->only_lists_databases = true;
    for (uint32_t i = 0; i < r->statements.count; i++) {
        if (!admit_statement(r, r->statements.items[i])) {
            return false;
        }
    }
    return true;
}

/* Whether an error fails the whole request with an HTTP status, so that the client can log in or
 * try another node. Other errors are reported in the result of their statement. */
static bool fails_request(const struct request *r, const char *state)
{
    int status = r->call->status_of(state);
    return !r->may_have_changed && (status == FORBIDDEN || status >= FIRST_SERVER_ERROR) &&
           !sqlstate_is(state, SQLSTATE_CLASS_INSUFFICIENT_RESOURCES);
}

static void run_statements(struct request *r)
{
    char message[MESSAGE_SIZE];
    const char *failure = NULL;
    influxql_answer_begin(&r->answer);
    for (uint32_t i = 0; i < r->statements.count; i++) {
        struct sql_error error;
        r->statement = r->statements.items[i];
        influxql_answer_begin_result(&r->answer, i);
        if (failure != NULL) {
            influxql_answer_end_result(&r->answer, "not executed", NULL);
            continue;
        }
        if (!run_statement(r, &error)) {
            (void)snprintf(message, sizeof message, "%s%s%s", error.message,
                           error.hint[0] != '\0' ? ". In SQL: " : "", error.hint);
            failure = message;
        }
        note_written(r, failure != NULL);
        if (r->call->failure.code != ERR_OK && i > 0) {
            (void)err_set(&r->call->failure, r->call->failure.code,
                          "statement %u: %s (the statements before it have run)", i + 1,
                          error.message);
        }
        if (failure != NULL && fails_request(r, error.state)) {
            refuse_with(r, r->call->status_of(error.state), failure);
            return;
        }
        influxql_answer_end_result(&r->answer, failure, r->warning[0] != '\0' ? r->warning : NULL);
    }
    influxql_answer_end(&r->answer);
}

static void respond(struct sql_language_call *call)
{
    const struct sql_settings defaults = {.database = NULL};
    struct request r = {.call = call, .answer = {.out = &call->body}};
    if (call->session != NULL) { /* without a session, the response is always one JSON object */
        r.answer = answer_of(call);
    }
    sql_context_init(&r.context,
                     call->session != NULL ? sql_session_settings(call->session) : &defaults, NULL);
    r.arena.context = &r.context;
    if (admit(&r)) {
        run_statements(&r);
    }
    if (is_set(call, "pretty") && !r.answer.is_csv && call->body.size <= INDENTED_SIZE_MAX) {
        influxql_answer_indent(&call->body);
    }
    sql_arena_deinit(&r.arena);
    sql_context_deinit(&r.context);
}

const struct sql_language influxql_language = {"InfluxQL", respond, refuse};
