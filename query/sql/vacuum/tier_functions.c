/* SPDX-License-Identifier: Apache-2.0 */
/* tier_now() and tier_dismiss_claim(). The leader does the work of both. */
#include "sql/functions/sql_function.h"
#include "sql/session/sql_audit.h"
#include "sql/session/sql_figures.h"
#include "sql/transaction/transaction_state.h"
#include "tsdb/tsdb_tier.h"
#include "tsdb/view.h"

enum { CLAIM_DIGITS = 16, POLL_MS = 10, POLLS_MAX = 500 };

static bool ask_node(struct sql_call *call, struct sql_tier_call *request)
{
    const struct sql_backend *b = call->context->settings->backend;
    struct err e;
    if (b == NULL || b->tier == NULL) {
        return sql_fail(call->context, SQLSTATE_FEATURE_NOT_SUPPORTED, "%s() needs a node",
                        call->function->name);
    }
    return b->tier(b->self, request, &e) == ERR_OK || sql_fail_with(call->context, &e);
}

/* Releases the transaction's snapshot, or fails if it is still needed. A snapshot pins the local
 * files whose removal tier_now() waits for. */
static bool drop_snapshot(struct sql_call *call)
{
    struct sql_transaction *t = sql_context_transaction(call->context);
    if (t == NULL || t->reads.snapshot == NULL) {
        return true;
    }
    if (t->state == SQL_IMPLICIT && t->steps.size == 0 && t->now.deferred_count == 0 &&
        call->context->view == NULL) {
        sql_transaction_drop_snapshot(t); /* left by earlier queries in the same query string */
        return true;
    }
    sql_fail(call->context, SQLSTATE_ACTIVE_SQL_TRANSACTION,
             "tier_now() cannot run in a transaction that has read a table");
    sql_hint(call->context, "Commit first, and send SELECT tier_now() as a query of its own.");
    return false;
}

/* Pins a read view, after a bounded wait for the running checkpoint, whose parts a follower may
 * still be writing. Returns NULL if pinning fails. */
static struct tsdb_view *pin_checkpointed(struct sql_context *c)
{
    const struct sql_backend *b = c->settings->backend;
    struct tsdb_view *view = NULL;
    struct err e;
    for (unsigned polls = 0; b->pin(b->self, polls > 0, &view, &e) == ERR_OK; polls++) {
        if (view->version->frozen == NULL || b->pause == NULL || polls == POLLS_MAX ||
            !sql_continue(c)) {
            return view;
        }
        b->unpin(b->self, view);
        b->pause(b->self, POLL_MS);
    }
    return NULL;
}

static void tell_held_parts(struct sql_context *c)
{
    const struct sql_backend *b = c->settings->backend;
    struct tsdb_view *view = pin_checkpointed(c);
    if (view == NULL) {
        return;
    }
    const struct tsdb_tier_question q = {.now_ms = (uint64_t)(b->now_ns(b->self) / 1000000),
                                         .is_thorough = true};
    const struct tsdb_tier_due due = tsdb_tier_due(view->version, &q, NULL, 0);
    b->unpin(b->self, view);
    if (due.held_count > 0) {
        char text[SQL_TIER_TEXT_SIZE];
        tsdb_tier_explain_held(&due, q.now_ms, text, sizeof text);
        sql_session_notice(c->settings->session, "NOTICE", SQLSTATE_SUCCESSFUL_COMPLETION, "%s",
                           text);
    }
}

static bool tier_now(struct sql_call *call)
{
    struct sql_tier_call request = {.action = SQL_TIER_NOW};
    if (!drop_snapshot(call) || !ask_node(call, &request)) {
        return false;
    }
    tell_held_parts(call->context);
    return sql_return_integer(call, (int64_t)request.count);
}

static bool dismiss_claim(struct sql_call *call)
{
    struct bytes text = *call->args[0].text;
    struct sql_tier_call request = {.action = SQL_TIER_DISMISS};
    size_t count = 0;
    sql_audit_call(call->context, call->function->name);
    for (; count < text.size && bytes_hex_digit(text.data[count]) >= 0; count++) {
        request.claim = request.claim << 4 | (uint64_t)bytes_hex_digit(text.data[count]);
    }
    if (count != text.size || count != CLAIM_DIGITS) {
        sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                 "a claim has %d hexadecimal digits", CLAIM_DIGITS);
        sql_hint(call->context, "The column foreign_claims of pg_stat_tier lists the claims.");
        return false;
    }
    return ask_node(call, &request) && sql_return_integer(call, true);
}

static const struct sql_function functions[] = {
    {"tier_now", SQL_INT8, {SQL_NONE}, .call = tier_now, .flags = SQL_VOLATILE | SQL_EFFECTS},
    {"tier_dismiss_claim",
     SQL_BOOL,
     {SQL_TEXT},
     .call = dismiss_claim,
     .flags = SQL_VOLATILE | SQL_EFFECTS},
};

const struct sql_function_set sql_tier_functions = {functions, SQL_COUNT(functions)};
