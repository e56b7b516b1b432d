/* SPDX-License-Identifier: Apache-2.0 */
/* What a session reports about its statements, for pg_stat_activity, pg_stat_statements and the
 * node's log. */
#include "base/mem.h"
#include "sql/core/sql_statement_stats.h"
#include "sql/parser/sql_normalize.h"
#include "sql/parser/sql_statement_log.h"
#include "sql/session/session_state.h"

void sql_session_show_query(const struct sql_session *s, struct bytes text, int64_t now)
{
    struct buf masked = {0};
    size_t size = text.size < SQL_ACTIVITY_QUERY_SIZE ? text.size : SQL_ACTIVITY_QUERY_SIZE;
    if (s->activity != NULL && sql_mentions_password(bytes_of(text.data, size))) {
        sql_statement_normalize(text, &masked);
        text = buf_bytes(&masked);
    }
    sql_activity_begin(s->activity, text, now);
    buf_deinit(&masked);
}

void sql_session_count_run(const struct sql_session *s, struct sql_prepared *p, int64_t ns,
                           uint64_t rows)
{
    if (s->backend.activities == NULL || p->parsed == NULL) {
        return;
    }
    if (p->normalized == NULL) {
        struct buf text = {0};
        sql_statement_normalize(p->parsed->text, &text);
        buf_put_u8(&text, 0);
        p->normalized = mem_strdup((const char *)text.data);
        buf_deinit(&text);
    }
    struct sql_statement_run run = {s->user, s->database, p->normalized, rows,
                                    ns > 0 ? (double)ns / 1e6 : 0};
    sql_statement_stats_add(sql_activities_statements(s->backend.activities), &run);
}

void sql_request_name(struct sql_request *r, struct sql_script *script,
                      const struct sql_parsed *parsed)
{
    if (script != NULL) {
        script->references++;
    }
    if (r->script != NULL) {
        sql_script_unref(r->script);
    }
    r->script = script;
    r->parsed = parsed;
}

static void log_statement(const struct sql_request *r, int64_t ns, const struct sql_error *error)
{
    const struct sql_session *s = r->session;
    struct sql_logged_statement line = {
        .user = s->user,
        .database = s->database,
        .application = sql_variables_get(s->variables, "application_name"),
        .process_id = s->backend.process_id,
        .duration_ns = ns,
        .form = r->text.size > 0 && error != NULL ? SQL_LOGGED_UNPARSED : SQL_LOGGED_OTHER,
        .text = r->text,
        .error = error,
    };
    if (r->parsed != NULL) {
        bool is_query = r->parsed->kind == &sql_query_kind || r->parsed->kind == &sql_explain_kind;
        line.form = is_query ? SQL_LOGGED_QUERY : SQL_LOGGED_OTHER;
        line.text = r->parsed->text;
    }
    sql_statement_log(s->backend.log, &line);
}

static int64_t running_ns(const struct sql_session *s)
{
    return s->backend.now_ns(s->backend.self) - s->settings.statement_start;
}

void sql_request_log_success(const struct sql_request *r)
{
    const struct sql_session *s = r->session;
    if (s->slow_ms < 0 || r->parsed == NULL) {
        return;
    }
    int64_t ns = running_ns(s);
    if (s->slow_ms == 0 || ns / 1000000 >= s->slow_ms) {
        log_statement(r, ns, NULL);
    }
}

void sql_request_log_failure(const struct sql_request *r)
{
    const struct sql_error *error = &r->context.error;
    bool is_of_row = sqlstate_is(error->state, SQLSTATE_CLASS_DATA_EXCEPTION) ||
                     sqlstate_is(error->state, SQLSTATE_CLASS_INTEGRITY_CONSTRAINT_VIOLATION);
    if (!r->tolerates_bad_rows || !is_of_row) {
        log_statement(r, running_ns(r->session), error);
    }
}

void sql_session_show_transaction(const struct sql_session *s,
                                  const struct sql_activity_transaction *t)
{
    sql_activity_set_transaction(s->activity, t);
}

struct sql_transaction *sql_context_transaction(const struct sql_context *c)
{
    const struct sql_session *s = c->settings->backend != NULL ? c->settings->session : NULL;
    return s != NULL ? s->transaction : NULL;
}
