/* SPDX-License-Identifier: Apache-2.0 */
/* Checks the invariants of a transaction: the allowed state transitions, and tables of rules of the
 * form "if this holds, that must hold". */
#include "base/check.h"
#include "sql/core/sql_check.h"
#include "sql/transaction/transaction_state.h"

static const unsigned allowed[] = {
    [SQL_IMPLICIT] = 1U << SQL_IMPLICIT | 1U << SQL_BLOCK,
    [SQL_BLOCK] = 1U << SQL_IMPLICIT | 1U << SQL_BLOCK | 1U << SQL_FAILED,
    [SQL_FAILED] = 1U << SQL_IMPLICIT | 1U << SQL_BLOCK | 1U << SQL_FAILED,
};

void sql_transaction_set_state(struct sql_transaction *t, enum sql_transaction_state next)
{
    CHECK((allowed[t->state] & 1U << next) != 0);
    t->state = next;
}

struct rule {
    bool applies;
    bool holds;
    const char *text;
};

#define RULE(condition, fact) {condition, fact, #condition " requires " #fact}

static void check_rules(struct sql_context *c, const struct rule *rules, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (rules[i].applies && !rules[i].holds) {
            sql_check_failed(c, rules[i].text, __FILE__, __LINE__);
        }
    }
}

/* Checks that t->now matches the transaction's buffers. A savepoint copies only t->now, so it must
 * describe all of them. */
static void check_progress(const struct sql_transaction *t, struct sql_context *c)
{
    const struct sql_progress *now = &t->now;
    const struct rule rules[] = {
        RULE(true, now->steps_size == t->steps.size),
        RULE(true, now->definitions_size == t->definitions.steps.size),
        RULE(true, now->definitions_end <= now->steps_size),
        RULE(true, now->checks_size == t->keys.checks.size),
        RULE(true, now->checks_done <= now->checks_size),
        RULE(true, now->deferrals_size == t->keys.deferrals.size),
        RULE(true, t->definitions.id_next <= t->definitions.id_end),
        RULE(now->definitions_size > 0, now->has_changes),
        RULE(now->has_changes, now->steps_size > 0),
        RULE(now->has_versions, now->steps_size > 0),
        RULE(now->has_ordinary_rows, now->steps_size > 0),
        RULE(now->temporary_count > 0, t->temporary.store != NULL),
        RULE(now->rows_first, now->deferred_count > 0),
        RULE(now->has_deferred_checks, now->checks_size > 0),
        RULE(t->savepoints.count > 0, t->state != SQL_IMPLICIT),
    };
    check_rules(c, rules, SQL_COUNT(rules));
}

static void check_reads(const struct sql_transaction *t, struct sql_context *c)
{
    const struct sql_reads *r = &t->reads;
    const struct rule rules[] = {
        RULE(r->is_fixed, r->snapshot != NULL),
        RULE(r->is_blind, r->snapshot != NULL),
        RULE(r->present != NULL, r->snapshot != NULL),
        RULE(true, r->snapshot == NULL || r->floor <= tsdb_view_index(r->snapshot->view)),
        RULE(true, r->own == NULL || r->own->snapshot == r->snapshot),
        RULE(true, r->own == NULL || r->own->steps_size <= t->steps.size),
        RULE(true, r->present_own == NULL || r->present_own->snapshot == r->present),
    };
    check_rules(c, rules, SQL_COUNT(rules));
}

/* Checks the flags of a successful statement. The first four are transient: they are set only until
 * the attempt fails or the step is added. */
static void check_statement(const struct sql_transaction *t, struct sql_context *c)
{
    const struct sql_statement_run *s = t->statement;
    const struct rule rules[] = {
        RULE(true, !s->wants_rerun),
        RULE(true, !s->has_skipped),
        RULE(true, !s->only_skips),
        RULE(true, !s->copies_rows),
        RULE(s->is_action, s->outer != NULL),
        RULE(s->is_final, s->outer == NULL || s->outer->is_final),
        RULE(s->upsert_index != 0, s->upsert != NULL),
    };
    check_rules(c, rules, SQL_COUNT(rules));
}

void sql_transaction_check_invariants(const struct sql_transaction *t, struct sql_context *c)
{
    check_progress(t, c);
    check_reads(t, c);
    check_statement(t, c);
}
