/* SPDX-License-Identifier: Apache-2.0 */
/* tier_now() and tier_dismiss_claim(). The leader does the work of both. */
#include "sql/changes/transaction_state.h"
#include "sql/functions/sql_function.h"

enum { CLAIM_DIGITS = 16 };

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

/* A snapshot keeps the local files, whose removal the call would wait for. */
static bool drop_snapshot(struct sql_call *call)
{
    struct sql_transaction *t = sql_context_transaction(call->context);
    if (t == NULL || t->snapshot == NULL) {
        return true;
    }
    if (t->state == SQL_IMPLICIT && t->steps.size == 0 && t->now.deferred_count == 0 &&
        call->context->view == NULL) {
        sql_transaction_drop_snapshot(t); /* of earlier queries in the same text */
        return true;
    }
    sql_fail(call->context, SQLSTATE_ACTIVE_SQL_TRANSACTION,
             "tier_now() cannot run in a transaction that has read a table");
    sql_hint(call->context, "Commit first, and send SELECT tier_now() as a query of its own.");
    return false;
}

static bool tier_now(struct sql_call *call)
{
    struct sql_tier_call request = {.action = SQL_TIER_NOW};
    return drop_snapshot(call) && ask_node(call, &request) &&
           sql_return_integer(call, (int64_t)request.count);
}

static bool dismiss_claim(struct sql_call *call)
{
    struct bytes text = *call->args[0].text;
    struct sql_tier_call request = {.action = SQL_TIER_DISMISS};
    size_t count = 0;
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
