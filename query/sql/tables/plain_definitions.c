/* SPDX-License-Identifier: Apache-2.0 */
/* Definitions of plain tables: the replacing tables that gRPC and line protocol can define too.
 *
 * Those writers take no lock. So these definitions take none either, and their commands describe
 * the change rather than the resulting table: two sessions that add different columns both succeed.
 * All actions are tried on a copy of the table first, which leaves out those that change nothing.
 * If a concurrent change causes the commands to be rejected, none has taken effect, and the actions
 * are tried on the newer table. sql/transaction/definitions.c decides whether the commands wait for
 * the commit. */
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/wire.h"
#include "sql/tables/table_changes.h"
#include "sql/transaction/definition_locks.h"
#include "sql/transaction/relations/expiring_rows.h"
#include "tsdb/catalog/alteration.h"

bool is_plain_column(struct sql_context *c, const struct column_clause *column, uint32_t precision)
{
    struct sql_stored_type s;
    return !column->is_serial && column->identity == IDENTITY_NONE &&
           sql_fragment_is_null(column->initial) &&
           sql_field_stored_type(c, &column->field, TABLE_REPLACING, precision, &s) &&
           (!s.is_declared || s.type == SQL_VARCHAR);
}

bool create_plain_table(const struct table_draft *d, const struct create_table *tree)
{
    struct buf body = {0};
    table_put_definition(d->table, NULL, &body, PB_CREATE_TABLE_REQUEST_DEFINITION);
    wire_put_uint(&body, PB_CREATE_TABLE_REQUEST_OWN_RETENTION, tree->has_retention ? 1 : 0);
    if (sql_define(d->x, COMMAND_CREATE_TABLE, &body, false, ERR_EXISTS)) {
        return true;
    }
    sql_name_report_taken(d->x, d->table->name, tree->if_not_exists);
    return false;
}

/* --- ALTER TABLE --- */

/* Whether a type change keeps the stored values, so that it needs no rewrite. */
static bool only_widens(struct sql_context *c, const struct table *t, const struct table_action *a)
{
    struct stored_index index;
    struct sql_stored_type to;
    if (a->column.field.written.type == SQL_TIMESTAMP) {
        return false; /* draft_retype() explains that the table has no such type */
    }
    if (!find_column(t, a->column.field.name, &index) ||
        !sql_field_stored_type(c, &a->column.field, TABLE_REPLACING, t->precision, &to)) {
        return true;
    }
    struct sql_stored_type from = sql_stored_type_of(t, index);
    return type_keeps_values(&from, &to) && table_field(t, index).declared->was_timestamp ==
                                                (a->column.field.written.type == SQL_TIMESTAMP);
}

static bool is_in_text(const struct table *t, const char *field)
{
    for (size_t i = 0; i < t->declared.constraint_count; i++) {
        const struct constraint *k = &t->declared.constraints[i];
        if (k->text != NULL && constraint_lists(k, field)) {
            return true;
        }
    }
    return false;
}

static bool is_plain_action(struct sql_context *c, const struct table *t,
                            const struct table_action *a)
{
    const char *name = a->column.field.name;
    size_t place = 0;
    if (a->kind == ACTION_ADD_COLUMN) {
        return a->constraints.count == 0 && !a->column.field.not_null &&
               is_plain_column(c, &a->column, t->precision);
    }
    if (a->kind != ACTION_DROP_COLUMN && a->kind != ACTION_RENAME_COLUMN &&
        a->kind != ACTION_RETYPE) {
        return a->kind == ACTION_RETAIN || a->kind == ACTION_IGNORED;
    }
    if (sql_next_dependent(c->catalog, table_relation_id(t), name, &place) != NULL) {
        return false;
    }
    return a->kind == ACTION_DROP_COLUMN ||
           (!is_in_text(t, name) &&
            (a->kind == ACTION_RENAME_COLUMN ||
             (a->transform.node == NULL && is_plain_column(c, &a->column, t->precision) &&
              only_widens(c, t, a))));
}

static bool are_plain(struct sql_context *c, struct sql_named named, struct sql_list actions)
{
    bool are = named.table != NULL && named.index == NULL && !named.table->declared.needs_sql;
    for (uint32_t i = 0; are && i < actions.count; i++) {
        are = is_plain_action(c, named.table, actions.items[i]);
    }
    return are;
}

/* The length limit of a text column in a request. Only the limit that the user wrote, bytes or
 * characters, is set. */
struct text_limit {
    uint32_t size_max;
    uint32_t characters_max;
};

static struct text_limit limit_of(struct sql_context *c, const struct table *t,
                                  const struct sql_field *field)
{
    struct sql_stored_type s;
    if (sql_field_stored_type(c, field, TABLE_REPLACING, t->precision, &s) && s.is_declared) {
        return (struct text_limit){.characters_max = (uint32_t)(s.modifier - SQL_MODIFIER_BIAS)};
    }
    return (struct text_limit){.size_max = field->size_max};
}

static void encode_field(const struct sql_field *field, struct text_limit limit, struct buf *out)
{
    size_t mark = wire_begin(out, field->is_tag ? PB_ALTER_TABLE_REQUEST_ADD_TAG
                                                : PB_ALTER_TABLE_REQUEST_ADD_COLUMN);
    uint64_t without_zone = field->written.type == SQL_TIMESTAMP ? 1 : 0;
    if (field->is_tag) {
        wire_put_str(out, PB_TAG_DEFINITION_NAME, field->name);
        wire_put_uint(out, PB_TAG_DEFINITION_TYPE, field->type);
        wire_put_uint(out, PB_TAG_DEFINITION_PRIMARY, field->primary ? 1 : 0);
        wire_put_uint(out, PB_TAG_DEFINITION_SIZE_MAX, limit.size_max);
        wire_put_uint(out, PB_TAG_DEFINITION_CHARACTERS_MAX, limit.characters_max);
        wire_put_uint(out, PB_TAG_DEFINITION_WITHOUT_ZONE, without_zone);
    } else {
        wire_put_str(out, PB_COLUMN_DEFINITION_NAME, field->name);
        wire_put_uint(out, PB_COLUMN_DEFINITION_TYPE, field->type);
        wire_put_uint(out, PB_COLUMN_DEFINITION_SIZE_MAX, limit.size_max);
        wire_put_uint(out, PB_COLUMN_DEFINITION_CHARACTERS_MAX, limit.characters_max);
        wire_put_uint(out, PB_COLUMN_DEFINITION_WITHOUT_ZONE, without_zone);
    }
    wire_end(out, mark);
}

static void encode(struct sql_context *c, const struct table *t, const struct table_action *a,
                   struct buf *out)
{
    wire_put_str(out, PB_ALTER_TABLE_REQUEST_DATABASE, t->database);
    wire_put_str(out, PB_ALTER_TABLE_REQUEST_TABLE, t->name);
    if (a->kind == ACTION_ADD_COLUMN) {
        encode_field(&a->column.field, limit_of(c, t, &a->column.field), out);
    } else if (a->kind == ACTION_DROP_COLUMN) {
        wire_put_str(out, PB_ALTER_TABLE_REQUEST_DROP, a->column.field.name);
    } else if (a->kind == ACTION_RENAME_COLUMN) {
        wire_put_str(out, PB_ALTER_TABLE_REQUEST_RENAME, a->column.field.name);
        wire_put_str(out, PB_ALTER_TABLE_REQUEST_RENAME_TO, a->text);
    } else if (a->kind == ACTION_RETYPE) {
        struct text_limit limit = limit_of(c, t, &a->column.field);
        wire_put_str(out, PB_ALTER_TABLE_REQUEST_WIDEN, a->column.field.name);
        wire_put_uint(out, PB_ALTER_TABLE_REQUEST_WIDEN_TYPE, a->column.field.type);
        wire_put_uint(out, PB_ALTER_TABLE_REQUEST_WIDEN_SIZE_MAX, limit.size_max);
        wire_put_uint(out, PB_ALTER_TABLE_REQUEST_WIDEN_CHARACTERS_MAX, limit.characters_max);
    } else {
        size_t mark = wire_begin(out, PB_ALTER_TABLE_REQUEST_RETENTION);
        wire_put_uint(out, PB_RETENTION_MS, a->retention_ms);
        wire_end(out, mark);
    }
}

/* Returns the error code that means that the action has nothing to change, or ERR_OK if no error is
 * tolerated. */
static enum err_code tolerated_by(const struct table_action *a)
{
    if (a->kind == ACTION_RETYPE || a->kind == ACTION_RETAIN ||
        (a->kind == ACTION_ADD_COLUMN && a->tolerant)) {
        return ERR_EXISTS;
    }
    return a->tolerant ? ERR_NOT_FOUND : ERR_OK;
}

static void explain_refusal(struct sql_execution *x, const struct table *t,
                            const struct table_action *a, const struct err *e)
{
    struct sql_context *c = x->context;
    if (a->kind == ACTION_RETAIN || (e->code != ERR_EXISTS && e->code != ERR_NOT_FOUND)) {
        if (a->kind == ACTION_RETYPE && e->code == ERR_INVALID) {
            sql_fail_at(c, a->column.field.position, SQLSTATE_FEATURE_NOT_SUPPORTED, "%s", e->text);
            sql_hint(c, "A type can only become wider: smallint to integer to bigint, real to "
                        "double precision, or a greater length.");
        } else if (e->code != tolerated_by(a)) {
            sql_fail_definition(c, e);
        }
        return;
    }
    bool exists = e->code == ERR_EXISTS;
    const char *name = exists && a->kind == ACTION_RENAME_COLUMN ? a->text : a->column.field.name;
    const char *fact = exists ? "already exists" : "does not exist";
    if (e->code != tolerated_by(a)) {
        sql_fail_at(c, a->column.field.position,
                    exists ? SQLSTATE_DUPLICATE_COLUMN : SQLSTATE_UNDEFINED_COLUMN,
                    "column \"%s\" of relation \"%s\" %s", name, t->name, fact);
    } else if (a->tolerant) {
        sql_session_notice(x->session, "NOTICE",
                           exists ? SQLSTATE_DUPLICATE_COLUMN : SQLSTATE_SUCCESSFUL_COMPLETION,
                           "column \"%s\" of relation \"%s\" %s, skipping", name, t->name, fact);
    }
}

/* Applies the action to a copy of 't', which the caller then owns. Returns NULL if the action
 * changes nothing or fails. */
static struct table *try_action(struct sql_execution *x, const struct table *t,
                                const struct table_action *a)
{
    if (a->kind == ACTION_IGNORED) {
        sql_notice_ignored(x, a->text);
        return NULL;
    }
    if (a->kind != ACTION_RETAIN && a->column.field.precision > 0 &&
        a->column.field.precision != t->precision) {
        sql_fail_at(x->context, a->column.field.position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "all times of a table have one precision, and \"%s\" has %u", t->name,
                    t->precision);
        return NULL;
    }
    struct buf body = {0};
    struct table *next = NULL;
    struct err e;
    encode(x->context, t, a, &body);
    if (!sql_failed(x->context) &&
        alteration_make(t, buf_bytes(&body), catalog_cluster_version(x->context->catalog), &next,
                        &e) != ERR_OK) {
        explain_refusal(x, t, a, &e);
    }
    buf_deinit(&body);
    return next;
}

static bool loses_data(const struct table *t, const struct table_action *a)
{
    return a->kind == ACTION_DROP_COLUMN ||
           (a->kind == ACTION_RETAIN && a->retention_ms > 0 &&
            (t->retention_ms == 0 || a->retention_ms < t->retention_ms));
}

/* Removes the actions that change nothing from 'actions'. Returns whether a remaining one discards
 * data. Sets *expiring to the result of expiring_rows_describe(). */
static bool try_actions(struct sql_execution *x, const struct table *t, struct sql_list *actions,
                        const char **expiring)
{
    struct sql_list effective = {0};
    struct table *tried = NULL;
    bool destructive = false;
    for (uint32_t i = 0; i < actions->count && sql_continue(x->context); i++) {
        struct table *next = try_action(x, tried != NULL ? tried : t, actions->items[i]);
        if (next != NULL) {
            sql_list_add(x->arena, &effective, actions->items[i]);
            destructive |= loses_data(t, actions->items[i]);
            table_unref(tried);
            tried = next;
        }
    }
    *expiring = tried != NULL ? expiring_rows_describe(x, t, tried) : NULL;
    table_unref(tried);
    *actions = effective;
    return destructive;
}

/* Applies the actions atomically. Returns false if the state machine rejects them. */
static bool define_actions(struct sql_execution *x, const struct table *t, struct sql_list *actions,
                           struct err *refusal)
{
    struct sql_context *c = x->context;
    const char *expiring = NULL;
    bool destructive = try_actions(x, t, actions, &expiring);
    struct sql_definition *steps = sql_new(x->arena, actions->count, sizeof *steps);
    for (uint32_t i = 0; i < actions->count && !sql_failed(c); i++) {
        struct buf body = {0};
        encode(c, t, actions->items[i], &body);
        steps[i] = (struct sql_definition){
            COMMAND_ALTER_TABLE, *sql_text(x->arena, buf_bytes(&body)).text, x->tag, destructive,
            i + 1 < actions->count ? &steps[i + 1] : NULL};
        buf_deinit(&body);
    }
    bool has_ended = actions->count == 0 || sql_failed(c) ||
                     sql_transaction_define(x->transaction, c, steps, refusal) || sql_failed(c);
    if (has_ended) {
        expiring_rows_report(x, expiring);
    }
    return has_ended;
}

static bool await_others(struct sql_execution *x, const struct table *t, struct sql_list actions)
{
    bool breaks = false;
    for (uint32_t i = 0; i < actions.count; i++) {
        enum action_kind kind = ((const struct table_action *)actions.items[i])->kind;
        breaks |=
            kind == ACTION_DROP_COLUMN || kind == ACTION_RENAME_COLUMN || kind == ACTION_RETYPE;
    }
    return breaks ? sql_lock_out_inserts(x, t) : sql_await_definitions(x, t);
}

bool alter_plain_table(struct sql_execution *x, struct sql_named *named, struct alter_table *alter)
{
    while (are_plain(x->context, *named, alter->actions)) {
        const struct table *tried = named->table;
        struct err refusal = {0};
        if (!await_others(x, tried, alter->actions) ||
            define_actions(x, tried, &alter->actions, &refusal)) {
            return true;
        }
        sql_execution_newest_catalog(x, false);
        *named = sql_named_find(x, alter->name, SQL_RELATION_ANY, alter->if_exists);
        if (named->table != NULL && named->table->id == tried->id &&
            named->table->version == tried->version) {
            sql_fail_definition(x->context, &refusal);
            return true;
        }
    }
    return false;
}
