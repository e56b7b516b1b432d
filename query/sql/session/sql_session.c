/* SPDX-License-Identifier: Apache-2.0 */
/* Opening and closing a session, error reports, and the simple query protocol. The extended
 * protocol is in extended.c. */
#include "sql/session/sql_session.h"

#include <stdio.h>

#include "base/mem.h"
#include "io/fatal_signal.h"
#include "sql/access/sql_usage.h"
#include "sql/core/sql_check.h"
#include "sql/session/database_settings.h"
#include "sql/session/session_state.h"
#include "sql/session/sql_account.h"
#include "sql/session/sql_audit.h"
#include "sql/session/sql_single_statement.h"
#include "sql/types/sql_encoding.h"
#include "tsdb/access/access_limits.h"
#include "tsdb/cold/cold_wait.h"

static void report(struct sql_session *s, const char *severity, const struct sql_error *error,
                   struct bytes text, const char *where)
{
    /* JDBC and asyncpg prepare a statement again only if they see this routine. */
    bool outdated = error->cause == SQL_CAUSE_RESULT_CHANGED;
    struct sql_report r = {
        .severity = severity,
        .is_error = strcmp(severity, "ERROR") == 0 || strcmp(severity, "FATAL") == 0,
        .state = error->state,
        .message = error->message,
        .hint = error->hint,
        .detail = error->detail,
        .violation = &error->violation,
        .where = where != NULL ? where : "",
        .routine = outdated ? "RevalidateCachedQuery" : "",
        .position = text.size > 0 ? sql_error_character(error, text) : 0,
    };
    s->client.report(s->client.self, &r);
}

void sql_session_demote_warnings(struct sql_session *s, bool demotes)
{
    s->demotes_warnings = demotes;
}

void sql_session_notice(struct sql_session *s, const char *severity, const char *state,
                        const char *format, ...)
{
    severity = s->demotes_warnings ? "NOTICE" : severity;
    const char *lowest = sql_variables_get(s->variables, "client_min_messages");
    if (strcmp(lowest, "error") == 0 ||
        (strcmp(lowest, "warning") == 0 && strcmp(severity, "WARNING") != 0)) {
        return;
    }
    char message[SQL_ERROR_TEXT_SIZE];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(message, sizeof message, format, arguments);
    va_end(arguments);
    struct sql_context c;
    sql_context_init(&c, &s->settings, NULL);
    /* Also repairs a UTF-8 character that truncation has split. */
    sql_fail(&c, state, "%s", message);
    report(s, severity, &c.error, (struct bytes){0}, NULL);
}

void sql_session_transaction_ended(struct sql_session *s, bool committed)
{
    sql_session_await_commit(s);
    if (committed && s->transaction_writes) {
        sql_activity_commit(s->activity, s->settings.now, s->backend.now_ns(s->backend.self));
    }
    s->transaction_writes = false;
    s->transaction_has_time = false;
    sql_session_time_transaction(s);
    sql_variables_end_transaction(s->variables, committed);
    sql_session_apply_variables(s);
    for (struct sql_portal *portal = s->portals; portal != NULL; portal = portal->next) {
        portal->kept |= portal->held && committed;
        portal->closed |= !portal->kept;
    }
}

struct sql_session_savepoint sql_session_savepoint(const struct sql_session *s)
{
    return (struct sql_session_savepoint){sql_variables_savepoint(s->variables), s->portal_serial};
}

void sql_session_rewind(struct sql_session *s, struct sql_session_savepoint savepoint)
{
    sql_variables_rewind(s->variables, savepoint.variables);
    sql_session_apply_variables(s);
    for (struct sql_portal *portal = s->portals; portal != NULL; portal = portal->next) {
        portal->closed |= portal->serial > savepoint.portal_serial;
    }
}

static bool count_as_running(struct sql_session *s, struct sql_context *c)
{
    struct err e;
    if (s->backend.usage == NULL || s->is_running) {
        return true;
    }
    s->is_running = sql_usage_begin(s->backend.usage, s->access, &e) == ERR_OK;
    return s->is_running || sql_fail(c, SQLSTATE_CONFIGURATION_LIMIT_EXCEEDED, "%s", e.text);
}

bool sql_session_admit(struct sql_session *s, struct sql_context *c,
                       const struct sql_parsed *parsed)
{
    /* Skip the login check for COMMIT and ROLLBACK, because a COMMIT after the first user is
     * created must not fail. The leader checks the rights on the committed rows. */
    if (parsed == NULL || (parsed->kind->flags & SQL_STATEMENT_RECOVERS) != 0) {
        return true;
    }
    if (!sql_session_check_login(s, c)) {
        return false;
    }
    if (sql_transaction_status(s->transaction) != 'E') {
        return sql_locks_check(s->locks, c) && count_as_running(s, c);
    }
    return sql_fail(c, SQLSTATE_IN_FAILED_SQL_TRANSACTION,
                    "current transaction is aborted, commands ignored until end of transaction "
                    "block");
}

bool sql_session_catch_up(struct sql_session *s, struct sql_context *c, bool stale)
{
    struct tsdb_view *view = NULL;
    struct err e;
    if (stale) {
        return sql_session_confirm_rights(s, c, true);
    }
    if (s->backend.pin(s->backend.self, false, &view, &e) != ERR_OK) {
        return sql_fail_with(c, &e);
    }
    s->backend.unpin(s->backend.self, view);
    return sql_session_check_login(s, c);
}

/* Caps the statement's deadline at the transaction's deadline. */
static void limit_deadline(struct sql_session *s)
{
    uint64_t limit_ms = s->transaction_deadline_ms;
    if (limit_ms > 0 && (s->deadline_ms == 0 || s->deadline_ms > limit_ms)) {
        s->deadline_ms = limit_ms;
    }
}

void sql_session_time_transaction(struct sql_session *s)
{
    if (s->transaction_timeout_ms == 0 || !s->transaction_has_time) {
        s->transaction_deadline_ms = 0;
    } else if (s->transaction_deadline_ms == 0) {
        s->transaction_deadline_ms =
            s->backend.monotonic_ms(s->backend.self) + s->transaction_timeout_ms;
        limit_deadline(s);
    }
}

static bool is_transaction_late(const struct sql_session *s)
{
    return s->transaction_deadline_ms > 0 &&
           s->backend.monotonic_ms(s->backend.self) >= s->transaction_deadline_ms;
}

static void start_timer(struct sql_session *s)
{
    if (s->is_configured) {
        sql_session_follow_rights(s);
        sql_session_follow_cluster_defaults(s);
    }
    uint64_t timeout_ms = s->statement_timeout_ms;
    uint64_t cap_ms =
        s->backend.usage != NULL ? access_cap(s->access, s->backend.actor, ACCESS_CAP_TIME_MS) : 0;
    s->is_deadline_capped = cap_ms > 0 && (timeout_ms == 0 || cap_ms < timeout_ms);
    timeout_ms = s->is_deadline_capped ? cap_ms : timeout_ms;
    s->refreshed = false;
    s->deadline_ms = timeout_ms > 0 ? s->backend.monotonic_ms(s->backend.self) + timeout_ms : 0;
    limit_deadline(s);
    /* Round to microseconds, as clients see it, so that a time that they send back equals now(). */
    s->settings.statement_start = s->backend.now_ns(s->backend.self) / 1000 * 1000;
    if (!s->transaction_has_time) {
        s->settings.now = s->settings.statement_start;
    }
}

static bool is_interrupted(void *session)
{
    return sql_session_interruption(session) != NULL;
}

/* Lets a cancel or timeout of session 's' interrupt this thread's waits for the object store. Pass
 * NULL when the request ends. */
static void watch_cold_reads(struct sql_session *s)
{
    if (s != NULL) {
        damage_watch_clear();
    }
    (void)cold_wait_set(
        (struct cold_wait){cold_wait_is_forbidden(), s != NULL ? is_interrupted : NULL, s});
}

void sql_request_begin(struct sql_request *r, struct sql_session *s)
{
    watch_cold_reads(s);
    r->session = s;
    r->text = (struct bytes){0};
    r->where = NULL;
    r->script = NULL;
    r->parsed = NULL;
    r->tolerates_bad_rows = false;
    sql_context_init(&r->context, &s->settings, NULL);
    atomic_store_explicit(&s->cancelled, false, memory_order_relaxed);
    start_timer(s);
}

static void release_arena(void *arena)
{
    sql_arena_deinit(arena);
    mem_free(arena);
}

bool sql_request_take_text(struct sql_request *r, struct bytes text)
{
    const struct sql_encoding *encoding = r->session->encoding;
    if (encoding != NULL) {
        struct sql_arena *arena = mem_zalloc(sizeof *arena);
        arena->context = &r->context;
        sql_defer(&r->context, release_arena, arena);
        sql_encoding_import(arena, encoding, SQL_NONE, &text);
    }
    r->text = text;
    return !sql_failed(&r->context);
}

void sql_request_announce(const struct sql_request *r)
{
    const struct sql_session *s = r->session;
    sql_session_show_query(
        s, r->text, s->transaction_has_time ? s->backend.now_ns(s->backend.self) : s->settings.now);
}

static void log_internal_error(const struct sql_session *s, const struct sql_error *error)
{
    if (sqlstate_is(error->state, SQLSTATE_INTERNAL_ERROR)) {
        const char *kind = fatal_signal_statement();
        log_error(s->backend.log, "sql", "internal-error", "statement=\"%s\" reason=\"%s\"",
                  kind != NULL ? kind : "none", error->message);
    }
}

/* Reports the request's error. Only a cancellation after transaction_timeout becomes FATAL. Other
 * errors are kept even then, because a commit may have an unknown outcome. */
static void report_error(struct sql_request *r)
{
    struct sql_session *s = r->session;
    struct sql_context *c = &r->context;
    if (!sqlstate_is(c->error.state, SQLSTATE_QUERY_CANCELED) || !is_transaction_late(s)) {
        report(s, "ERROR", &c->error, r->text, r->where);
        return;
    }
    c->error = (struct sql_error){0};
    sql_fail(c, SQLSTATE_TRANSACTION_TIMEOUT, "terminating connection due to transaction timeout");
    sql_hint(c, "Commit sooner, or raise transaction_timeout.");
    report(s, "FATAL", &c->error, r->text, r->where);
    sql_session_terminate(s);
}

/* The client gets the first error of a pipeline, which may be that of a postponed statement. */
static void prefer_earlier_error(struct sql_request *r)
{
    const struct sql_error later = r->context.error;
    r->context.error = (struct sql_error){0};
    if (sql_transaction_settle_postponed(r->session->transaction, &r->context)) {
        r->context.error = later;
    } else {
        r->where = NULL;
    }
}

bool sql_request_end(struct sql_request *r)
{
    struct sql_session *s = r->session;
    bool ok = !sql_failed(&r->context);
    sql_transaction_warn_of_losses(s->transaction);
    if (!ok) {
        prefer_earlier_error(r);
        sql_audit_refusal(s, r->parsed, &r->context.error);
        sql_account_failure(s, r->parsed, &r->context.error);
        sql_session_release_lone(s);
        sql_slot_advances_clear(&s->slot_advances);
        log_internal_error(s, &r->context.error);
        report_error(r);
        sql_request_log_failure(r);
        sql_transaction_fail(s->transaction);
        if (sql_transaction_status(s->transaction) == 'I') {
            sql_session_transaction_ended(s, false);
        }
    }
    sql_context_deinit(&r->context);
    sql_request_name(r, NULL, NULL);
    sql_portal_sweep(s);
    fatal_signal_set_statement(NULL);
    watch_cold_reads(NULL);
    s->deadline_ms = 0;
    sql_activity_end(s->activity, sql_session_status(s), s->backend.now_ns(s->backend.self));
    if (s->is_running) {
        s->is_running = false;
        sql_usage_end(s->backend.usage);
    }
    sql_session_follow_node(s);
    if (s->client.parameter != NULL && s->variables_reported != s->variables_applied) {
        s->variables_reported = s->variables_applied;
        sql_variables_report(s->variables, s->client.parameter, s->client.self);
    }
    return ok;
}

bool sql_request_commit(struct sql_request *r)
{
    struct sql_session *s = r->session;
    bool writes = s->transaction_writes;
    if (!sql_session_finish(s, &r->context)) {
        return false;
    }
    bool has_ended = sql_transaction_status(s->transaction) == 'I';
    if (has_ended) {
        sql_session_transaction_ended(s, true);
    } else if (s->client.is_last_result_cut != NULL) {
        /* This client discards the result while a transaction is open, so no slot may advance. */
        sql_slot_advances_clear(&s->slot_advances);
    }
    return sql_slot_advances_make(s, &r->context, has_ended && writes);
}

bool sql_request_adopt(struct sql_request *r, struct sql_portal *portal)
{
    if (!sql_failed(&portal->context)) {
        return true;
    }
    r->context.error = portal->context.error;
    if (portal->execution.where != NULL) {
        char *where = mem_strdup(portal->execution.where);
        sql_defer(&r->context, mem_free, where);
        r->where = where;
    }
    portal->closed = true;
    return false;
}

bool sql_request_send_rows(struct sql_request *r, struct sql_portal *portal, uint64_t limit)
{
    const struct sql_client *client = &r->session->client;
    struct sql_batch batch;
    uint64_t left = limit > 0 ? limit : UINT64_MAX;
    while (left > 0 && sql_portal_pull(portal, left, &batch)) {
        left -= batch.row_count;
        if (!client->rows(client->self, &portal->context, &portal->shape, batch.columns,
                          batch.row_count)) {
            sql_fail_without_client(&portal->context);
        }
    }
    /* Drivers fetch a single value with limit 1. Check whether the portal is finished, so that its
     * replication slot can advance. */
    if (left == 0 && sql_slot_advances_await(portal)) {
        sql_portal_look_ahead(portal);
    }
    return sql_request_adopt(r, portal);
}

bool sql_fail_without_client(struct sql_context *c)
{
    return sql_continue(c) && sql_fail(c, SQLSTATE_CONNECTION_FAILURE, "connection to client lost");
}

const struct sql_client *sql_session_client(const struct sql_session *s)
{
    return &s->client;
}

struct sql_session *sql_session_open(const struct sql_backend *backend,
                                     const struct sql_client *client,
                                     const struct sql_startup_parameter *parameters, size_t count)
{
    struct sql_session *s = mem_zalloc(sizeof *s);
    s->backend = *backend;
    s->client = *client;
    s->activity = sql_activity_open(
        backend->activities,
        &(struct sql_activity_record){.process_id = backend->process_id,
                                      .client = backend->client,
                                      .server = backend->server,
                                      .session_start = backend->now_ns(backend->self)});
    s->variables = sql_variables_open();
    sql_context_init(&s->zones, &s->settings, NULL);
    s->locks = sql_locks_open(&s->backend, s->activity);
    s->transaction = sql_transaction_open(s, &s->backend, s->locks);
    struct sql_request r;
    sql_request_begin(&r, s);
    if (!sql_session_configure(s, &r.context, parameters, count)) {
        sql_audit_refusal(s, NULL, &r.context.error);
        report(s, "FATAL", &r.context.error, r.text, NULL);
        sql_context_deinit(&r.context);
        sql_session_close(s);
        return NULL;
    }
    sql_request_end(&r);
    return s;
}

void sql_session_close(struct sql_session *s)
{
    if (s == NULL) {
        return;
    }
    s->lone.prepared = NULL;
    sql_portal_close_all(s);
    sql_portal_sweep(s);
    sql_prepared_remove(s, NULL);
    sql_transaction_close(s->transaction);
    sql_locks_close(s->locks);
    sql_drawn_values_clear(&s->drawn_values);
    sql_slot_advances_clear(&s->slot_advances);
    sql_samples_trim(&s->samples, 0);
    sql_variables_close(s->variables);
    sql_context_deinit(&s->zones);
    sql_activity_close(s->activity);
    access_unref(s->access);
    mem_free(s);
}

char sql_session_status(const struct sql_session *s)
{
    return sql_transaction_status(s->transaction);
}

const struct sql_encoding *sql_session_encoding(const struct sql_session *s)
{
    return s->encoding;
}

/* 'arguments' may be NULL. */
static bool take_arguments(struct sql_request *r, struct sql_portal *portal,
                           const struct sql_arguments *arguments)
{
    size_t wanted = portal->prepared->parameter_count;
    size_t given = arguments == NULL ? 0 : arguments->count;
    if (wanted > given) {
        return sql_fail(&r->context, SQLSTATE_UNDEFINED_PARAMETER, "there is no parameter $%zu",
                        wanted);
    }
    if (wanted < given) {
        return sql_fail(&r->context, SQLSTATE_PROTOCOL_VIOLATION,
                        "the statement does not use the parameter $%zu", given);
    }
    return given == 0 || sql_portal_read_arguments(portal, arguments->items) ||
           sql_request_adopt(r, portal);
}

static bool send_result(struct sql_request *r, struct sql_portal *portal)
{
    const struct sql_client *client = &r->session->client;
    size_t advance_count = r->session->slot_advances.count;
    if (sql_portal_start(portal) && portal->shape.returns_rows &&
        !client->describe(client->self, &portal->shape)) {
        sql_fail_without_client(&portal->context);
    }
    if (!sql_request_adopt(r, portal) || !sql_request_send_rows(r, portal, client->row_limit)) {
        return false;
    }
    if (client->is_last_result_cut != NULL && portal->shape.returns_rows) {
        sql_slot_advances_keep_last(portal, advance_count);
    }
    return true;
}

/* Runs one statement of a simple query. The last statement commits before its command tag is sent,
 * so that the tag acknowledges the commit. */
static bool run_statement(struct sql_request *r, struct sql_script *script, uint32_t index,
                          const struct sql_arguments *arguments)
{
    struct sql_session *s = r->session;
    const struct sql_parsed *parsed = script->statements.items[index];
    struct sql_prepared *prepared = sql_prepared_new(script, parsed, NULL, 0);
    char tag[SQL_TAG_SIZE] = "";
    bool is_last = index + 1 == script->statements.count;
    bool was_fresh = sql_transaction_is_fresh(s->transaction);
    uint64_t rows = 0;
    sql_request_name(r, script, parsed);
    bool ok = sql_session_admit(s, &r->context, parsed) &&
              sql_prepared_bind(s, &r->context, prepared, NULL);
    struct sql_portal *portal = ok ? sql_portal_new(s, prepared) : NULL;
    ok = ok && take_arguments(r, portal, arguments) && send_result(r, portal);
    if (ok) {
        sql_portal_tag(portal, tag);
        rows = portal->execution.row_count;
    }
    /* A statement that runs again after a conflict finds its arguments in the portal. */
    bool is_lone = ok && is_last && was_fresh &&
                   sql_session_keep_lone(s, prepared, arguments == NULL ? NULL : portal, tag);
    bool keeps_portal = is_lone && arguments != NULL;
    if (portal != NULL && !keeps_portal) {
        sql_portal_free(portal);
    }
    sql_portal_sweep(s);
    ok = ok && (!is_last || sql_request_commit(r));
    if (keeps_portal) {
        sql_portal_free(portal);
    }
    if (ok) {
        sql_session_count_run(
            s, prepared, s->backend.now_ns(s->backend.self) - s->settings.statement_start, rows);
        sql_request_log_success(r);
        s->client.complete(s->client.self, is_lone ? s->lone.tag : tag);
    }
    sql_prepared_unref(prepared);
    return ok;
}

static bool run_text(struct sql_session *s, struct bytes text, bool single,
                     const struct sql_arguments *arguments)
{
    struct sql_request r;
    sql_session_release_lone(s);
    sql_session_close_portal(s, "");
    sql_session_close_statement(s, "");
    sql_request_begin(&r, s);
    struct sql_script *script =
        sql_request_take_text(&r, text) ? sql_script_parse(s, &r.context, r.text) : NULL;
    if (script == NULL) {
        return sql_request_end(&r);
    }
    if (single && script->statements.count > 1) {
        sql_fail(&r.context, SQLSTATE_SYNTAX_ERROR,
                 "the text has %u statements, but a %s takes only one",
                 (unsigned)script->statements.count,
                 arguments == NULL ? "read-only request" : "request with parameters");
        sql_hint(&r.context, "Nothing has run. Send one statement at a time.");
        sql_script_unref(script);
        return sql_request_end(&r);
    }
    sql_request_announce(&r);
    if (script->statements.count == 0 && sql_request_commit(&r)) {
        s->client.complete(s->client.self, NULL);
    }
    for (uint32_t i = 0; i < script->statements.count && run_statement(&r, script, i, arguments);
         i++) {
        start_timer(s);
    }
    sql_script_unref(script);
    return sql_request_end(&r);
}

bool sql_session_query(struct sql_session *s, struct bytes text)
{
    return run_text(s, text, false, NULL);
}

bool sql_session_query_single(struct sql_session *s, struct bytes text)
{
    return run_text(s, text, true, NULL);
}

bool sql_session_query_with(struct sql_session *s, struct bytes text,
                            const struct sql_arguments *arguments)
{
    return run_text(s, text, true, arguments);
}

bool sql_session_run_parsed(struct sql_session *s, const struct sql_parsed *parsed,
                            struct write_losses *losses, struct sql_error *error)
{
    struct sql_request r;
    sql_request_begin(&r, s);
    r.text = parsed->text;
    r.tolerates_bad_rows = true;
    struct sql_script *script = sql_script_parse(s, &r.context, bytes_str(""));
    if (script != NULL) {
        sql_list_add(&script->arena, &script->statements, (void *)(uintptr_t)parsed);
        sql_request_announce(&r);
        (void)run_statement(&r, script, 0, NULL);
        sql_script_unref(script);
    }
    sql_transaction_take_losses(s->transaction, losses);
    *error = r.context.error;
    return sql_request_end(&r);
}

const struct sql_settings *sql_session_settings(const struct sql_session *s)
{
    return &s->settings;
}

void sql_session_fail(struct sql_session *s, const char *state, const char *message)
{
    struct sql_request r;
    sql_request_begin(&r, s);
    sql_fail(&r.context, state, "%s", message);
    sql_request_end(&r);
}

void sql_session_cancel(struct sql_session *s)
{
    atomic_store(&s->cancelled, true);
}

void sql_session_terminate(struct sql_session *s)
{
    atomic_store(&s->terminated, true);
}

void sql_session_ignore_interruptions(struct sql_session *s, bool ignores)
{
    s->ignores_interruptions = ignores;
}

const char *sql_session_interruption(struct sql_session *s)
{
    if (s->ignores_interruptions) {
        return NULL;
    }
    if (atomic_load(&s->terminated)) {
        return "canceling statement because the connection is closing";
    }
    if (atomic_load(&s->cancelled)) {
        return "canceling statement due to user request";
    }
    if (s->deadline_ms > 0 && s->backend.monotonic_ms(s->backend.self) >= s->deadline_ms) {
        if (is_transaction_late(s)) {
            return "canceling statement due to transaction timeout";
        }
        return s->is_deadline_capped
                   ? "canceling statement due to statement timeout: the user's max_statement_time"
                   : "canceling statement due to statement timeout";
    }
    return NULL;
}

uint64_t sql_session_idle_timeout_ms(const struct sql_session *s, enum sql_idle_limit *limit)
{
    bool is_in_block = sql_session_status(s) != 'I';
    uint64_t timeout_ms = is_in_block ? s->idle_transaction_timeout_ms : s->idle_timeout_ms;
    *limit = is_in_block ? SQL_IDLE_IN_TRANSACTION : SQL_IDLE_SESSION;
    if (s->transaction_deadline_ms == 0) {
        return timeout_ms;
    }
    uint64_t now_ms = s->backend.monotonic_ms(s->backend.self);
    uint64_t left_ms =
        s->transaction_deadline_ms > now_ms ? s->transaction_deadline_ms - now_ms : 1;
    if (timeout_ms > 0 && timeout_ms < left_ms) {
        return timeout_ms;
    }
    *limit = SQL_IDLE_TRANSACTION_TIMEOUT;
    return left_ms;
}
