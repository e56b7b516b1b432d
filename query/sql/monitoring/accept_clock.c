/* SPDX-License-Identifier: Apache-2.0 */
/* The SQL function accept_clock(), which confirms that the voters' clocks are correct and returns
 * their time. */
#include "sql/dml/buckets/bucket_changes.h"
#include "sql/functions/sql_function.h"
#include "sql/session/sql_audit.h"
#include "sql/session/sql_backend.h"
#include "sql/session/sql_figures.h"
#include "sql/session/sql_statement_kind.h"
#include "tsdb/rollup/rollup_rewind.h"
#include "tsdb/state/clock_state.h"

static enum err_code propose(const struct sql_backend *b, uint64_t now_ms, struct err *e)
{
    struct tsdb_view *v = NULL;
    enum err_code code = b->pin(b->self, false, &v, e);
    if (code != ERR_OK) {
        return code;
    }
    struct buf body = {0};
    struct tsdb_result result;
    code = rollup_rewind_prepare(v, now_ms, &body, e);
    b->unpin(b->self, v);
    if (code == ERR_OK) {
        code = b->propose(b->self, COMMAND_ACCEPT_CLOCK, buf_bytes(&body), &result, e);
    }
    buf_deinit(&body);
    return code;
}

static void warn_of_remains(struct sql_session *s, const struct version *v, uint64_t now_ms)
{
    for (size_t i = 0; i < catalog_table_count(v->catalog); i++) {
        const struct table *t = catalog_table(v->catalog, i);
        if (clock_state_is_cutoff_ahead(catalog_stored_table(v->catalog, i), now_ms)) {
            sql_session_notice(s, "WARNING", SQLSTATE_WARNING,
                               "new rows of \"%.63s.%.63s\" still expire, because too many deletes "
                               "are pending. Run VACUUM, and call accept_clock() again",
                               t->database, t->name);
        } else if (rollup_is_frozen_ahead(v, t, now_ms)) {
            sql_session_notice(s, "WARNING", SQLSTATE_WARNING,
                               "\"%.63s.%.63s\" is still frozen into the future, so it counts no "
                               "new rows. DELETE its future buckets, and call accept_clock() again",
                               t->database, t->name);
        } else if (rollup_is_frozen_at(v, t, now_ms)) {
            sql_session_notice(s, "WARNING", SQLSTATE_WARNING,
                               "the current bucket of \"%.63s.%.63s\" stays frozen, so the view "
                               "counts new rows only from its next bucket on",
                               t->database, t->name);
        }
    }
}

static bool accept_clock(struct sql_call *call)
{
    struct sql_context *c = call->context;
    const struct sql_backend *b = c->settings->backend;
    struct sql_clock_figures clock = {0};
    struct tsdb_view *v = NULL;
    struct err e;
    if (!sql_context_may_write(c, call->function->name) ||
        !sql_figures_read(c, SQL_FIGURES_CLOCK, &clock)) {
        return false;
    }
    sql_audit_call(call->context, call->function->name);
    if (propose(b, clock.voters_ms, &e) != ERR_OK || b->pin(b->self, false, &v, &e) != ERR_OK) {
        return sql_fail_with(c, &e);
    }
    uint64_t now_ms = sql_now_ms(c);
    warn_of_remains(c->settings->session, v->version, now_ms);
    b->unpin(b->self, v);
    return sql_return_integer(call, (int64_t)now_ms * 1000000);
}

static const struct sql_function functions[] = {
    {"accept_clock",
     SQL_TIMESTAMPTZ,
     {SQL_NONE},
     accept_clock,
     .flags = SQL_VOLATILE | SQL_EFFECTS},
};

const struct sql_function_set sql_accept_clock_functions = {functions, SQL_COUNT(functions)};
