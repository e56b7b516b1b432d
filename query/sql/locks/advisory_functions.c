/* SPDX-License-Identifier: Apache-2.0 */
/* The pg_advisory_* functions. */
#include "sql/catalog/sql_catalog.h"
#include "sql/functions/sql_function.h"
#include "sql/locks/sql_locks.h"
#include "sql/session/sql_statement_kind.h"
#include "sql/session/sql_transaction.h"

enum { SHARED = 1, TRIES = 2, OF_TRANSACTION = 4 };

static struct sql_locks *need_locks(const struct sql_call *call)
{
    struct sql_transaction *t = sql_context_transaction(call->context);
    if (t == NULL) {
        sql_fail(call->context, SQLSTATE_FEATURE_NOT_SUPPORTED, "%s() is not supported here",
                 call->function->name);
    }
    return t != NULL ? sql_transaction_locks(t) : NULL;
}

static struct lock lock_of(const struct sql_call *call)
{
    struct lock lock = {(uint64_t)call->args[0].integer,
                        sql_database_oid(call->context->settings->database), LOCK_SPACE_ADVISORY,
                        (call->function->variant & SHARED) != 0 ? LOCK_SHARE : LOCK_EXCLUSIVE};
    if (call->count == 2) {
        lock.key = lock.key << 32 | (uint32_t)call->args[1].integer;
        lock.space = LOCK_SPACE_ADVISORY_PAIR;
    }
    return lock;
}

static bool return_void(struct sql_call *call)
{
    return sql_return_text(call, bytes_str(""));
}

/* Takes an advisory lock, then waits for this node to catch up. The next statement binds to the
 * local catalog, which must include the previous holder's schema changes. */
static bool lock_key(struct sql_call *call)
{
    struct sql_context *c = call->context;
    struct sql_locks *locks = need_locks(call);
    bool tries = (call->function->variant & TRIES) != 0;
    bool for_session = (call->function->variant & OF_TRANSACTION) == 0;
    bool granted = false;
    const struct lock lock = lock_of(call);
    const struct lock_request request = {&lock, 1, tries ? LOCK_SKIP : LOCK_WAIT, &granted};
    if (locks == NULL || !(for_session ? sql_locks_acquire_for_session(locks, c, &request)
                                       : sql_locks_acquire(locks, c, &request, NULL, NULL))) {
        return false;
    }
    if (granted && !sql_locks_catch_up(locks, c)) {
        if (for_session) {
            (void)sql_locks_release_for_session(locks, lock);
        }
        return false;
    }
    return tries ? sql_return_integer(call, granted) : return_void(call);
}

static bool unlock_key(struct sql_call *call)
{
    struct sql_locks *locks = need_locks(call);
    const struct lock lock = lock_of(call);
    if (locks == NULL || !sql_locks_check(locks, call->context)) {
        return false;
    }
    bool released = sql_locks_release_for_session(locks, lock);
    if (!released) {
        sql_session_notice(call->context->settings->session, "WARNING", SQLSTATE_WARNING,
                           "you don't own a lock of type %s", lock_mode_name(lock.mode));
    }
    return sql_return_integer(call, released);
}

/* pg_advisory_unlock_all(). Connection pools call it when a connection is returned. */
static bool unlock_all(struct sql_call *call)
{
    struct sql_transaction *t = sql_context_transaction(call->context);
    if (t != NULL && sql_locks_check(sql_transaction_locks(t), call->context)) {
        sql_locks_release_all_for_session(sql_transaction_locks(t));
    }
    return !sql_failed(call->context) && return_void(call);
}

/* clang-format off */
#define BOTH_FORMS(name, result, call, kind)                                                       \
    {name, result, {SQL_INT8}, call, SQL_VOLATILE | SQL_EFFECTS, .variant = (kind)},                             \
    {name, result, {SQL_INT4, SQL_INT4}, call, SQL_VOLATILE | SQL_EFFECTS, .variant = (kind)}
/* clang-format on */

static const struct sql_function functions[] = {
    BOTH_FORMS("pg_advisory_lock", SQL_VOID, lock_key, 0),
    BOTH_FORMS("pg_advisory_lock_shared", SQL_VOID, lock_key, SHARED),
    BOTH_FORMS("pg_try_advisory_lock", SQL_BOOL, lock_key, TRIES),
    BOTH_FORMS("pg_try_advisory_lock_shared", SQL_BOOL, lock_key, TRIES | SHARED),
    BOTH_FORMS("pg_advisory_xact_lock", SQL_VOID, lock_key, OF_TRANSACTION),
    BOTH_FORMS("pg_advisory_xact_lock_shared", SQL_VOID, lock_key, OF_TRANSACTION | SHARED),
    BOTH_FORMS("pg_try_advisory_xact_lock", SQL_BOOL, lock_key, OF_TRANSACTION | TRIES),
    BOTH_FORMS("pg_try_advisory_xact_lock_shared", SQL_BOOL, lock_key,
               OF_TRANSACTION | TRIES | SHARED),
    BOTH_FORMS("pg_advisory_unlock", SQL_BOOL, unlock_key, 0),
    BOTH_FORMS("pg_advisory_unlock_shared", SQL_BOOL, unlock_key, SHARED),
    {"pg_advisory_unlock_all",
     SQL_VOID,
     {SQL_NONE},
     unlock_all,
     .flags = SQL_VOLATILE | SQL_EFFECTS},
};

const struct sql_function_set sql_advisory_functions = {functions, SQL_COUNT(functions)};
