/* SPDX-License-Identifier: Apache-2.0 */
/* Evaluates an expression, and withdraws its error. */
#include "sql/executor/trial.h"

/* A call that has failed may have left a wrong result in its caches. */
static void forget_caches(struct sql_run *run, const struct sql_expr *e)
{
    if (e->kind >= SQL_EXPR_CALL && !run->states[e->id].known) {
        run->states[e->id] = (struct sql_expr_state){0};
    }
    for (uint32_t i = 0; i < e->args.count; i++) {
        forget_caches(run, e->args.items[i]);
    }
}

/* The first two characters of an SQLSTATE are its class. These classes stand for an unsupported
 * value, a data exception, and a name that is unknown, as in a cast to regclass. */
static bool is_caused_by_value(const struct sql_error *error)
{
    static const char *const classes[] = {"0A", "22", "3D", "3F", "42"};
    bool is_listed = false;
    for (size_t i = 0; i < SQL_COUNT(classes); i++) {
        is_listed |= strncmp(error->state, classes[i], 2) == 0;
    }
    return is_listed;
}

bool sql_try_eval(struct sql_operator *op, const struct sql_expr *e, size_t count,
                  struct sql_vector *out)
{
    struct sql_context *c = op->run->context;
    if (!sql_continue(c)) {
        return false;
    }
    *out = sql_eval(op, e, sql_all_rows(count));
    if (!sql_failed(c)) {
        return true;
    }
    if (is_caused_by_value(&c->error) && (e->traits & SQL_HAS_SUBQUERY) == 0) {
        c->error = (struct sql_error){0};
        forget_caches(op->run, e);
    }
    return false;
}
