/* SPDX-License-Identifier: Apache-2.0 */
/* BEGIN, COMMIT, ROLLBACK, savepoints, and the statements that set the modes of transactions. */
#include "base/mem.h"
#include "sql/transaction/transaction_state.h"

struct control {
    const char *isolation; /* NULL: not given */
    enum sql_access access;
    const char *deferrable; /* "on", "off" or NULL */
    bool chain;
    const char *savepoint;
    uint32_t position; /* text position of the savepoint's name */
};

/* --- parsing --- */

static const char *parse_isolation(struct sql_parser *p)
{
    static const char *const levels[] = {"read uncommitted", "read committed", "repeatable read"};
    for (size_t i = 0; i < SQL_COUNT(levels); i++) {
        if (sql_accept(p, levels[i])) {
            return levels[i];
        }
    }
    if (sql_at(p, "serializable")) {
        sql_unsupported(p, "the isolation level SERIALIZABLE");
        sql_hint(p->arena->context, "Use REPEATABLE READ, and lock what must not change.");
    }
    sql_syntax_error(p);
    return NULL;
}

static bool accept_mode(struct sql_parser *p, struct control *k)
{
    if (sql_accept(p, "isolation level")) {
        k->isolation = parse_isolation(p);
    } else if (sql_accept(p, "read only")) {
        k->access = SQL_ACCESS_READ_ONLY;
    } else if (sql_accept(p, "read write")) {
        k->access = SQL_ACCESS_READ_WRITE;
    } else if (sql_accept(p, "deferrable")) {
        k->deferrable = "on";
    } else if (sql_accept(p, "not deferrable")) {
        k->deferrable = "off";
    } else {
        return false;
    }
    return true;
}

static struct control *parse_modes(struct sql_parser *p, bool required)
{
    struct control *k = sql_new(p->arena, 1, sizeof *k);
    while (accept_mode(p, k)) {
        required = sql_accept(p, ",");
    }
    if (required) {
        sql_syntax_error(p);
    }
    return k;
}

static void *parse_start(struct sql_parser *p)
{
    return parse_modes(p, false);
}

static void *parse_begin(struct sql_parser *p)
{
    if (!sql_accept(p, "work")) {
        (void)sql_accept(p, "transaction");
    }
    return parse_modes(p, false);
}

static void *parse_set(struct sql_parser *p)
{
    if (sql_at(p, "snapshot")) {
        sql_unsupported(p, "SET TRANSACTION SNAPSHOT");
        sql_hint(p->arena->context, "Read all tables in one transaction, on one connection.");
    }
    return parse_modes(p, true);
}

static void *parse_savepoint(struct sql_parser *p)
{
    struct control *k = sql_new(p->arena, 1, sizeof *k);
    k->position = p->token.position;
    k->savepoint = sql_parse_name(p);
    return k;
}

/* A savepoint may itself be named "savepoint". */
static void *parse_release(struct sql_parser *p)
{
    enum sql_token_kind second = sql_peek_second(p).kind;
    if (second == SQL_TOKEN_WORD || second == SQL_TOKEN_QUOTED) {
        (void)sql_accept(p, "savepoint");
    }
    return parse_savepoint(p);
}

static void *refuse_two_phases(struct sql_parser *p)
{
    sql_unsupported(p, "two-phase commit");
    sql_hint(p->arena->context, "Use COMMIT. It is atomic over all tables.");
    return NULL;
}

static void *parse_end(struct sql_parser *p)
{
    if (sql_at(p, "prepared")) {
        return refuse_two_phases(p);
    }
    struct control *k = sql_new(p->arena, 1, sizeof *k);
    if (!sql_accept(p, "work")) {
        (void)sql_accept(p, "transaction");
    }
    k->chain = !sql_accept(p, "and no chain") && sql_accept(p, "and chain");
    return k;
}

static void *parse_rollback(struct sql_parser *p)
{
    if (sql_accept(p, "to") || sql_accept(p, "work to") || sql_accept(p, "transaction to")) {
        return parse_release(p);
    }
    return parse_end(p);
}

/* --- modes --- */

static void set_access(struct sql_execution *x, enum sql_access access)
{
    struct sql_transaction *t = x->transaction;
    bool has_begun = t->reads.snapshot != NULL || t->savepoints.count > 0;
    if (access == SQL_ACCESS_READ_WRITE && has_begun && sql_transaction_is_read_only(t)) {
        sql_fail(x->context, SQLSTATE_ACTIVE_SQL_TRANSACTION,
                 "transaction read-write mode must be set before any query");
    } else if (access != SQL_ACCESS_DEFAULT) {
        t->now.access = access;
    }
}

static void set_isolation(struct sql_transaction *t, const char *level)
{
    if (level != NULL) {
        t->isolation =
            strcmp(level, "repeatable read") == 0 ? SQL_REPEATABLE_READ : SQL_READ_COMMITTED;
    }
}

static void set_deferrable(struct sql_execution *x, const char *value)
{
    const struct sql_settings *s = x->context->settings;
    if (value != NULL && !sql_failed(x->context)) {
        (void)s->set_setting(s->session, x->context, "transaction_deferrable", value, true);
    }
}

static void run_begin(struct sql_execution *x)
{
    const struct control *k = x->tree;
    struct sql_transaction *t = x->transaction;
    if (t->state == SQL_BLOCK) {
        sql_session_notice(x->session, "WARNING", SQLSTATE_ACTIVE_SQL_TRANSACTION,
                           "there is already a transaction in progress");
    }
    /* Fix the access mode now, so that changing the session default affects only later
     * transactions. */
    t->now.access = sql_transaction_is_read_only(t) ? SQL_ACCESS_READ_ONLY : SQL_ACCESS_READ_WRITE;
    sql_transaction_set_state(t, SQL_BLOCK);
    set_isolation(t, k->isolation != NULL ? k->isolation : sql_transaction_isolation(t));
    set_access(x, k->access);
    set_deferrable(x, k->deferrable);
}

static void run_set(struct sql_execution *x)
{
    const struct control *k = x->tree;
    set_isolation(x->transaction, k->isolation);
    set_access(x, k->access);
    set_deferrable(x, k->deferrable);
}

static void run_set_defaults(struct sql_execution *x)
{
    const struct control *k = x->tree;
    const struct sql_settings *s = x->context->settings;
    if (k->isolation != NULL) {
        (void)s->set_setting(s->session, x->context, "default_transaction_isolation", k->isolation,
                             false);
    }
    if (k->access != SQL_ACCESS_DEFAULT) {
        (void)s->set_setting(s->session, x->context, "default_transaction_read_only",
                             k->access == SQL_ACCESS_READ_ONLY ? "on" : "off", false);
    }
}

/* --- ending a transaction --- */

static bool need_block(struct sql_execution *x, const char *statement)
{
    return x->transaction->state != SQL_IMPLICIT ||
           sql_fail(x->context, SQLSTATE_NO_ACTIVE_SQL_TRANSACTION,
                    "%s can only be used in transaction blocks", statement);
}

static void end_block(struct sql_execution *x, bool commits)
{
    const struct control *k = x->tree;
    struct sql_transaction *t = x->transaction;
    enum sql_access access = t->now.access;
    enum sql_isolation isolation = t->isolation;
    if (k->chain && !need_block(x, commits ? "COMMIT AND CHAIN" : "ROLLBACK AND CHAIN")) {
        return;
    }
    if (t->state == SQL_IMPLICIT) {
        sql_session_notice(x->session, "WARNING", SQLSTATE_NO_ACTIVE_SQL_TRANSACTION,
                           "there is no transaction in progress");
    }
    if (!commits || t->state == SQL_FAILED) {
        x->tag = "ROLLBACK";
        sql_transaction_roll_back(t);
    } else if (!sql_transaction_commit(t, x->context, NULL)) {
        return;
    }
    if (k->chain) {
        sql_transaction_set_state(t, SQL_BLOCK);
        t->now.access = access;
        t->isolation = isolation;
    }
}

static void run_commit(struct sql_execution *x)
{
    end_block(x, true);
}

/* --- savepoints --- */

static void run_savepoint(struct sql_execution *x)
{
    const struct control *k = x->tree;
    struct sql_transaction *t = x->transaction;
    if (!need_block(x, "SAVEPOINT")) {
        return;
    }
    if (t->savepoints.count == SQL_SAVEPOINTS_MAX) {
        sql_fail(x->context, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                 "a transaction may have at most %d savepoints", SQL_SAVEPOINTS_MAX);
        sql_hint(x->context, "Release the savepoints that are no longer needed.");
        return;
    }
    t->savepoints.items = mem_grow(t->savepoints.items, &t->savepoints.capacity,
                                   t->savepoints.count + 1, sizeof *t->savepoints.items);
    t->savepoints.items[t->savepoints.count++] =
        (struct sql_savepoint){mem_strdup(k->savepoint), t->now, sql_session_savepoint(x->session),
                               sql_locks_savepoint(t->locks), t->closures.count};
}

/* Returns the 1-based position of the newest savepoint with the statement's savepoint name, or 0
 * after an error. */
static size_t find_savepoint(struct sql_execution *x, const char *statement)
{
    const struct control *k = x->tree;
    const struct sql_transaction *t = x->transaction;
    size_t count = t->savepoints.count;
    while (count > 0 && strcmp(t->savepoints.items[count - 1].name, k->savepoint) != 0) {
        count--;
    }
    if (need_block(x, statement) && count == 0) {
        sql_fail_at(x->context, k->position, SQLSTATE_INVALID_SAVEPOINT_SPECIFICATION,
                    "savepoint \"%s\" does not exist", k->savepoint);
    }
    return count;
}

static void run_release(struct sql_execution *x)
{
    size_t count = find_savepoint(x, "RELEASE SAVEPOINT");
    struct sql_transaction *t = x->transaction;
    if (count > 0) {
        /* As in PostgreSQL, RELEASE restores the access mode. */
        t->now.access = t->savepoints.items[count - 1].progress.access;
        sql_transaction_keep_savepoints(t, count - 1);
    }
}

static void run_rollback(struct sql_execution *x)
{
    const struct control *k = x->tree;
    struct sql_transaction *t = x->transaction;
    if (k->savepoint == NULL) {
        end_block(x, false);
        return;
    }
    size_t count = find_savepoint(x, "ROLLBACK TO SAVEPOINT");
    if (count > 0) {
        sql_transaction_keep_savepoints(t, count);
        sql_transaction_rewind(t, &t->savepoints.items[count - 1].progress);
        sql_session_rewind(x->session, t->savepoints.items[count - 1].session);
        sql_transaction_keep_closures(t, t->savepoints.items[count - 1].closure_count);
        sql_locks_release_to(t->locks, t->savepoints.items[count - 1].lock_savepoint);
        sql_transaction_set_state(t, SQL_BLOCK);
    }
}

static const struct sql_statement_kind kinds[] = {
    {"begin", "BEGIN", 0, parse_begin, NULL, run_begin},
    {"start transaction", "START TRANSACTION", 0, parse_start, NULL, run_begin},
    {"commit", "COMMIT", SQL_STATEMENT_RECOVERS, parse_end, NULL, run_commit},
    {"end", "COMMIT", SQL_STATEMENT_RECOVERS, parse_end, NULL, run_commit},
    {"rollback", "ROLLBACK", SQL_STATEMENT_RECOVERS, parse_rollback, NULL, run_rollback},
    {"abort", "ROLLBACK", SQL_STATEMENT_RECOVERS, parse_end, NULL, run_rollback},
    {"savepoint", "SAVEPOINT", 0, parse_savepoint, NULL, run_savepoint},
    {"release", "RELEASE", 0, parse_release, NULL, run_release},
    {"set transaction", "SET", 0, parse_set, NULL, run_set},
    {"set local transaction", "SET", 0, parse_set, NULL, run_set},
    {"set session transaction", "SET", 0, parse_set, NULL, run_set},
    {"set session characteristics as transaction", "SET", 0, parse_set, NULL, run_set_defaults},
    {"prepare transaction", "PREPARE TRANSACTION", 0, refuse_two_phases, NULL, run_set},
};
const struct sql_statement_set sql_transaction_statements = {kinds, SQL_COUNT(kinds)};
