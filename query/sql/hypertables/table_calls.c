/* SPDX-License-Identifier: Apache-2.0 */
/* Helpers for the SQL functions that change a table: they find the table, defer the change and read
 * the arguments. */
#include <inttypes.h>

#include "sql/catalog/sql_class.h"
#include "sql/catalog/sql_temporary_names.h"
#include "sql/functions/sql_cast.h"
#include "sql/hypertables/hypertables.h"

struct sql_execution *table_call_execution(const struct sql_call *call)
{
    return sql_transaction_execution(sql_context_transaction(call->context));
}

const struct table *table_call_target(struct sql_call *call, unsigned rights)
{
    struct sql_context *c = call->context;
    struct sql_class k;
    if (call->nulls[0] != 0) {
        sql_fail(c, SQLSTATE_INVALID_PARAMETER_VALUE, "the table of %s() cannot be null",
                 call->function->name);
    } else if (!sql_class_of_oid(c, call->args[0].integer, &k)) {
        sql_fail(c, SQLSTATE_UNDEFINED_TABLE, "there is no table with OID %" PRId64,
                 call->args[0].integer);
    } else if (k.stored == NULL || (k.kind != 'r' && k.kind != 'm')) {
        sql_fail(c, SQLSTATE_WRONG_OBJECT_TYPE, "\"%s\" is not a stored table", k.name);
    } else if (table_is_temporary(k.stored)) {
        (void)sql_refuse_temporary(c, k.stored, "be a hypertable");
    } else if (sql_need_rights(c, rights, k.stored->database, k.stored->name)) {
        return k.stored;
    }
    return NULL;
}

static void run_call(struct sql_execution *x, const void *argument)
{
    const struct table_call *call = argument;
    const char *tag = x->tag;
    x->tag = sql_printf(x->arena, "%s()", call->function);
    if (sql_execution_may_write(x) && sql_execution_newest_catalog(x, false) != NULL) {
        const struct table *t = catalog_relation(x->context->catalog, call->relation_id);
        if (t == NULL) {
            sql_transaction_ask_rerun(x->transaction, x->context, "the table was dropped");
        } else if (sql_need_rights(x->context, call->rights, t->database, t->name)) {
            call->run(x, t, call);
        }
    }
    x->tag = tag;
}

struct table_call *table_call_later(struct sql_call *call, const struct table *t, unsigned rights,
                                    void (*run)(struct sql_execution *x, const struct table *t,
                                                const struct table_call *call))
{
    struct sql_execution *x = table_call_execution(call);
    struct table_call *later = sql_take(x->arena, sizeof *later);
    *later = (struct table_call){.run = run,
                                 .function = call->function->name,
                                 .relation_id = table_relation_id(t),
                                 .rights = rights};
    sql_execution_run_later(x, run_call, later);
    return later;
}

/* --- arguments --- */

static const char *parameter_name(const struct sql_call *call, size_t index)
{
    const char *at = call->function->parameters;
    for (size_t i = 0; i < index; i++) {
        at += strcspn(at, ",") + 1;
    }
    return sql_string(call->arena, bytes_of(at, strcspn(at, "=,")));
}

bool argument_is_given(const struct sql_call *call, size_t index)
{
    return call->nulls[index] == 0 &&
           (call->types[index] != SQL_TEXT || call->args[index].text->size > 0);
}

bool argument_as(struct sql_call *call, size_t index, enum sql_type type, union sql_value *out)
{
    enum sql_type from = call->types[index];
    *out = call->args[index];
    if (from != SQL_TEXT && sql_cast_level(from, type) > SQL_CAST_ASSIGNMENT) {
        return sql_fail(call->context, SQLSTATE_DATATYPE_MISMATCH,
                        "the argument %s of %s() must be of type %s, and not %s",
                        parameter_name(call, index), call->function->name, sql_type_name(type),
                        sql_type_name(from));
    }
    return sql_cast(call->arena, from, type, out);
}

bool argument_try_as(struct sql_call *call, size_t index, enum sql_type type, union sql_value *out)
{
    struct sql_context *c = call->context;
    if (sql_failed(c) || !argument_is_given(call, index)) {
        return false;
    }
    bool fits = argument_as(call, index, type, out);
    c->error = (struct sql_error){0};
    return fits;
}

bool argument_flag(struct sql_call *call, size_t index)
{
    union sql_value value;
    return argument_is_given(call, index) && argument_as(call, index, SQL_BOOL, &value) &&
           value.integer != 0;
}

const char *argument_name(struct sql_call *call, size_t index)
{
    union sql_value value;
    return argument_is_given(call, index) && argument_as(call, index, SQL_TEXT, &value)
               ? sql_string(table_call_execution(call)->arena, *value.text)
               : NULL;
}

bool refuse_argument(struct sql_call *call, size_t index, const char *hint)
{
    if (argument_is_given(call, index) && !sql_failed(call->context)) {
        sql_fail(call->context, SQLSTATE_FEATURE_NOT_SUPPORTED,
                 "the argument %s of %s() is not supported", parameter_name(call, index),
                 call->function->name);
        sql_hint(call->context, "%s", hint);
    }
    return !sql_failed(call->context);
}
