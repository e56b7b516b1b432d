/* SPDX-License-Identifier: Apache-2.0 */
/* nextval() and the other functions of sequences. */
#include <inttypes.h>

#include "sql/catalog/sql_temporary_names.h"
#include "sql/core/sql_check.h"
#include "sql/functions/sql_function.h"
#include "sql/session/sql_drawn_values.h"
#include "sql/tables/table_changes.h"

/* Fails unless the user has at least one of 'rights' on the sequence. */
static bool need_own_rights(struct sql_context *c, const struct table *sequence, unsigned rights)
{
    if ((sql_rights_on(c->settings, sequence->database, sequence->name) & rights) != 0) {
        return sql_need_rights(c, rights, sequence->database, sequence->name);
    }
    return sql_fail(c, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                    "permission denied for sequence %s.%s: user \"%s\" needs the privilege %s",
                    sequence->database, sequence->name, c->settings->user,
                    (rights & ACCESS_INSERT) != 0   ? "INSERT"
                    : (rights & ACCESS_UPDATE) != 0 ? "UPDATE"
                                                    : "SELECT");
}

/* Finds a sequence and checks the user's rights. The rights 'of_owner' on the owning table are
 * accepted instead of 'rights'. */
static const struct table *need_sequence(struct sql_call *call, int64_t oid, unsigned rights,
                                         unsigned of_owner)
{
    struct sql_context *c = call->context;
    if (sql_context_transaction(c) == NULL) {
        sql_fail(c, SQLSTATE_FEATURE_NOT_SUPPORTED, "%s() is not supported here",
                 call->function->name);
        return NULL;
    }
    const struct table *t = oid > SQL_OID_FIRST_TABLE
                                ? catalog_relation(c->catalog, (uint64_t)oid - SQL_OID_FIRST_TABLE)
                                : NULL;
    const struct table *owner = t != NULL ? sql_owner_of(c->catalog, t) : NULL;
    if (owner != NULL &&
        (sql_rights_on(c->settings, owner->database, owner->name) & of_owner) != 0) {
        return sql_need_rights(c, of_owner, owner->database, owner->name) ? t : NULL;
    }
    if (t != NULL && table_is_sequence(t)) {
        return need_own_rights(c, t, rights) ? t : NULL;
    }
    struct buf name = {0};
    if (oid != 0 && sql_object_print(c, SQL_REGCLASS, oid, &name)) {
        sql_fail(c, SQLSTATE_WRONG_OBJECT_TYPE, "%s is not a sequence",
                 sql_keep_buf(call->arena, &name));
    }
    sql_fail(c, SQLSTATE_UNDEFINED_TABLE, "there is no sequence with OID %" PRId64, oid);
    return NULL;
}

/* Sequence values reserved for the running statement. Each reservation costs a log entry, so
 * nextval() also reserves values for the calls that are sure to follow. All calls for one sequence
 * share them. */
struct stock {
    int64_t oid;
    struct sql_drawn values;
};

static bool is_stock_of(const void *stock, const void *oid)
{
    return ((const struct stock *)stock)->oid == *(const int64_t *)oid;
}

static void free_stock(void *stock)
{
    mem_free(stock);
}

static struct stock *stock_of(struct sql_context *c, int64_t oid)
{
    struct stock *s = sql_find_deferred(c, free_stock, is_stock_of, &oid);
    if (s == NULL) {
        s = mem_zalloc(sizeof *s);
        s->oid = oid;
        sql_defer(c, free_stock, s);
    }
    return s;
}

static bool draw(struct sql_call *call, int64_t oid, size_t count, union sql_value *results)
{
    struct sql_context *c = call->context;
    unsigned rights = ACCESS_INSERT | ACCESS_UPDATE;
    const struct table *t = need_sequence(call, oid, rights, rights);
    if (t == NULL || !sql_context_may_write(call->context, call->function->name)) {
        return false;
    }
    struct sql_drawn *left = &stock_of(c, oid)->values;
    for (size_t done = 0; done < count;) {
        if (left->count == 0 && !sql_sequence_draw(sql_context_transaction(c), c, t,
                                                   count - done + call->site->calls_ahead, left)) {
            left->count = 0;
            return false;
        }
        for (; left->count > 0 && done < count; left->count--) {
            results[done++].integer = left->first;
            left->first = (int64_t)((uint64_t)left->first + (uint64_t)left->increment);
        }
        sql_drawn_values_set(sql_context_drawn_values(c), table_relation_id(t),
                             results[done - 1].integer, true);
    }
    return true;
}

static bool next_values(struct sql_call *call, const union sql_value *const *args, size_t count,
                        union sql_value *results)
{
    for (size_t first = 0, end = 0; first < count; first = end) {
        end = sql_run_end(args[0], first, count);
        if (sql_failed(call->context) ||
            !draw(call, args[0][first].integer, end - first, results + first)) {
            memset(results, 0, count * sizeof *results);
            return false;
        }
    }
    return true;
}

static bool current_value(struct sql_call *call)
{
    unsigned rights = ACCESS_SELECT | ACCESS_INSERT | ACCESS_UPDATE;
    const struct table *t = need_sequence(call, call->args[0].integer, rights, rights);
    return t != NULL &&
           (sql_drawn_values_get(sql_context_drawn_values(call->context), table_relation_id(t),
                                 &call->result.integer) ||
            sql_fail(call->context, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                     "currval of sequence \"%s\" is not yet defined in this session", t->name));
}

static bool last_value(struct sql_call *call)
{
    const struct sql_drawn_values *v = sql_context_drawn_values(call->context);
    return (v != NULL && catalog_relation(call->context->catalog, v->last_id) != NULL &&
            sql_drawn_values_get(v, v->last_id, &call->result.integer)) ||
           sql_fail(call->context, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                    "lastval is not yet defined in this session");
}

static bool set_value(struct sql_call *call)
{
    struct sql_context *c = call->context;
    const struct table *t =
        need_sequence(call, call->args[0].integer, ACCESS_UPDATE, ACCESS_DEFINE);
    if (t == NULL || !sql_context_may_write(call->context, call->function->name)) {
        return false;
    }
    const struct sequence_options *s = &t->declared.sequence;
    struct counter counter = {call->args[1].integer, call->count < 3 || call->args[2].integer != 0};
    if (counter.value < s->minimum || counter.value > s->maximum) {
        return sql_fail(c, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
                        "setval: value %" PRId64 " is out of bounds for sequence \"%s\" (%" PRId64
                        "..%" PRId64 ")",
                        counter.value, t->name, s->minimum, s->maximum);
    }
    stock_of(c, call->args[0].integer)->values.count = 0;
    if (sql_sequence_set(sql_context_transaction(c), c, t, counter, false) && counter.is_used) {
        sql_drawn_values_set(sql_context_drawn_values(c), table_relation_id(t), counter.value,
                             false);
    }
    return sql_return_integer(call, counter.value);
}

enum counter_part { COUNTER_VALUE, COUNTER_IS_USED, COUNTER_USED_VALUE };

static bool read_counter(struct sql_call *call)
{
    struct sql_context *c = call->context;
    const struct table *t =
        need_sequence(call, call->args[0].integer, ACCESS_SELECT, ACCESS_SELECT);
    if (t == NULL || !SQL_CHECK(c, c->view != NULL)) {
        return false;
    }
    struct counter counter = sql_sequence_get_newest(sql_context_transaction(c), c, c->view, t);
    call->result_null = call->function->variant == COUNTER_USED_VALUE && !counter.is_used;
    return sql_return_integer(call, call->function->variant == COUNTER_IS_USED ? counter.is_used
                                                                               : counter.value);
}

static bool serial_sequence(struct sql_call *call)
{
    struct sql_context *c = call->context;
    const char *column = sql_string(call->arena, sql_text_arg(call, 1));
    int64_t oid = 0;
    if (!sql_object_find(call->arena, SQL_REGCLASS, sql_text_arg(call, 0), &oid)) {
        return false;
    }
    const struct table *t = oid > SQL_OID_FIRST_TABLE
                                ? catalog_relation(c->catalog, (uint64_t)oid - SQL_OID_FIRST_TABLE)
                                : NULL;
    struct stored_index index;
    if (t != NULL && !need_column(c, t, column, &index)) {
        return false;
    }
    const struct table *s = NULL;
    size_t place = 0;
    while (t != NULL &&
           (s = sql_next_dependent(c->catalog, table_relation_id(t), column, &place)) != NULL) {
        if (table_is_sequence(s)) {
            struct buf name = {0};
            sql_quote_name(bytes_str(sql_is_local(c, s) ? sql_schema_of(s) : s->database), &name);
            buf_put_u8(&name, '.');
            sql_quote_name(bytes_str(s->name), &name);
            return sql_return_buf(call, &name);
        }
    }
    return sql_return_null(call);
}

enum {
    CHANGES = SQL_VOLATILE | SQL_EFFECTS | SQL_READS_CATALOG,
    READS = SQL_VOLATILE | SQL_SEES_EFFECTS | SQL_READS_CATALOG,
};

static const struct sql_function functions[] = {
    {"nextval", SQL_INT8, {SQL_REGCLASS}, .flags = CHANGES, .kernel = next_values},
    {"currval", SQL_INT8, {SQL_REGCLASS}, current_value, .flags = READS},
    {"lastval", SQL_INT8, {SQL_NONE}, last_value, .flags = READS},
    {"setval", SQL_INT8, {SQL_REGCLASS, SQL_INT8}, set_value, .flags = CHANGES},
    {"setval", SQL_INT8, {SQL_REGCLASS, SQL_INT8, SQL_BOOL}, set_value, .flags = CHANGES},
    {"pg_get_serial_sequence",
     SQL_TEXT,
     {SQL_TEXT, SQL_TEXT},
     serial_sequence,
     .flags = SQL_READS_CATALOG},
    {"pg_sequence_last_value",
     SQL_INT8,
     {SQL_REGCLASS},
     read_counter,
     SQL_READS_CATALOG,
     .variant = COUNTER_USED_VALUE},
    /* Internal functions that supply the columns when a sequence is read like a table. */
    {"last_value of",
     SQL_INT8,
     {SQL_REGCLASS},
     read_counter,
     SQL_READS_CATALOG,
     .variant = COUNTER_VALUE},
    {"is_called of",
     SQL_BOOL,
     {SQL_REGCLASS},
     read_counter,
     SQL_READS_CATALOG,
     .variant = COUNTER_IS_USED},
};

const struct sql_function_set sql_sequence_functions = {functions, SQL_COUNT(functions)};
