/* SPDX-License-Identifier: Apache-2.0 */
/* The values that a row gets without the statement giving them: defaults and row ids.
 *
 * A writer has these fields after those of its targets. A default that is not volatile is computed
 * once. A volatile one is computed for all rows of a request together, so that nextval() needs one
 * draw for many rows. Several defaults whose order matters are the columns of one query, which
 * computes them row by row in the order of the table's columns. */
#include <inttypes.h>

#include "sql/catalog/sql_catalog.h"
#include "sql/core/sql_strings.h"
#include "sql/dml/row_changes.h"
#include "sql/dml/row_rules.h"
#include "sql/dml/row_writer_state.h"
#include "sql/transaction/transaction_state.h"

enum {
    ROW_IDS_AT_ONCE_MAX = 64 * ROW_IDS_PER_SERIES,
    VOLATILE_VALUE_SIZE = 48 /* estimated bytes of one volatile default value */
};

struct row_default {
    const struct sql_query *query; /* NULL for a hidden field, such as the row id */
    bool is_known;
    bool is_joint; /* computed together with other defaults, by sql_row_writer.joint */
    struct sql_datum value;
};

struct joint_defaults {
    const struct sql_query *query;
    size_t *targets; /* the writer's target index for each column of the query */
    bool has_tag;    /* one of the defaults is for a tag, so they are needed before each row ends */
};

struct sql_node *sql_parse_stored_expression(struct sql_arena *a, const char *text)
{
    struct sql_parser p;
    sql_parser_init(&p, a, bytes_str(sql_string(a, bytes_str(text))));
    return sql_parse_expression(&p);
}

static void replace_relations(struct sql_node *n, const char *oid)
{
    for (uint32_t i = 0; n->kind != SQL_NODE_NAME && n->kind != SQL_NODE_STAR && i < n->args.count;
         i++) {
        struct sql_node *argument = n->args.items[i];
        if (n->kind == SQL_NODE_CAST && n->type->type == SQL_REGCLASS &&
            argument->kind == SQL_NODE_STRING) {
            argument->text = oid;
        }
        replace_relations(argument, oid);
    }
}

/* A sequence in the default is referenced by OID, so that neither its database name nor a right to
 * see it is needed. */
struct sql_node *sql_default_of(struct sql_arena *a, const struct table *t,
                                struct stored_index index)
{
    const struct declared_field *f = table_field(t, index).declared;
    if (!declared_has_default(f)) {
        return sql_make_node(a, SQL_NODE_NULL, NULL, NULL, NULL);
    }
    struct sql_node *value = sql_parse_stored_expression(
        a, f->default_text != NULL ? f->default_text : "nextval('identity'::regclass)");
    if (f->sequence_id != 0) {
        replace_relations(value, sql_printf(a, "%" PRIu64, SQL_OID_FIRST_TABLE + f->sequence_id));
    }
    return value;
}

bool sql_may_assign(struct sql_context *c, const struct table *t, struct stored_index index)
{
    struct table_field field = table_field(t, index);
    if (field.declared->identity != IDENTITY_ALWAYS) {
        return true;
    }
    sql_fail(c, SQLSTATE_GENERATED_ALWAYS,
             "column \"%s\" can only be set to DEFAULT, because it is GENERATED ALWAYS",
             field.name);
    sql_hint(c, "Leave the column out, or insert with OVERRIDING SYSTEM VALUE.");
    return false;
}

const struct sql_query *sql_bind_stored(struct sql_arena *a, struct sql_list values,
                                        const struct table *table, const struct sql_column *targets)
{
    struct sql_statement *statement = sql_new(a, 1, sizeof *statement);
    statement->select = sql_select_of(a, values);
    statement->select->from = sql_make_supplied(a, table, NULL);
    /* Tells the binder that the expressions come from the catalog. */
    statement->select->from->table.name = NULL;
    const struct sql_bind_options options = {.targets = targets,
                                             .target_count = targets != NULL ? values.count : 0};
    const struct sql_query *bound =
        sql_failed(a->context) ? NULL : sql_bind(a, statement, &options);
    if (bound == NULL) {
        /* The position refers to the stored expression, not to the statement. */
        a->context->error.position = 0;
        return NULL;
    }
    struct sql_query *query = sql_take(a, sizeof *query);
    *query = *bound;
    /* No read view is needed: relation names resolve in the context's catalog. */
    query->reads_tables = false;
    return query;
}

static const struct sql_query *bind_default(struct sql_arena *a, const struct table *t,
                                            struct stored_index index,
                                            const struct sql_column *target)
{
    struct sql_list values = {0};
    sql_list_add(a, &values, sql_default_of(a, t, index));
    return sql_bind_stored(a, values, NULL, target);
}

struct sql_targets sql_with_ordered_defaults(struct sql_arena *a, const struct sql_targets *given)
{
    const struct table *t = given->table;
    struct stored_index *indexes = sql_new(a, table_field_count(t), sizeof *indexes);
    bool *is_given = sql_new(a, table_field_count(t), sizeof *is_given);
    size_t count = given->count;
    for (size_t i = 0; i < count; i++) {
        indexes[i] = given->indexes[i];
        is_given[indexes[i].in_storage] = true;
    }
    for (size_t i = 0; i < table_declared_count(t) && !table_is_rollup(t); i++) {
        struct stored_index index = table_stored_index(t, (struct declared_index){i});
        if (is_given[index.in_storage] || !declared_has_default(table_field(t, index).declared)) {
            continue;
        }
        const struct sql_query *query = bind_default(a, t, index, NULL);
        if (query != NULL && query->depends_on_order) {
            indexes[count++] = index;
        }
    }
    return sql_targets_of(a, t, indexes, count);
}

size_t *sql_declared_order(struct sql_arena *a, const struct sql_targets *targets)
{
    const struct table *t = targets->table;
    /* 1-based target position, by storage index. */
    size_t *places = sql_new(a, table_field_count(t), sizeof *places);
    size_t *order = sql_new(a, targets->count, sizeof *order);
    for (size_t i = 0; i < targets->count; i++) {
        places[targets->indexes[i].in_storage] = i + 1;
    }
    size_t count = 0;
    for (size_t i = 0; i < table_declared_count(t); i++) {
        size_t *place = &places[table_stored_index(t, (struct declared_index){i}).in_storage];
        if (*place > 0) {
            order[count++] = *place - 1;
            *place = 0;
        }
    }
    for (size_t i = 0; i < table_field_count(t); i++) { /* hidden fields come last */
        if (places[i] > 0) {
            order[count++] = places[i] - 1;
        }
    }
    return order;
}

/* --- filling in defaults for a row writer --- */

struct sql_targets sql_row_defaults_extend(struct sql_arena *a, const struct sql_targets *given)
{
    const struct table *t = given->table;
    size_t total = table_field_count(t);
    struct stored_index *indexes = sql_new(a, total, sizeof *indexes);
    bool *is_given = sql_new(a, total, sizeof *is_given);
    size_t count = given->count;
    for (size_t i = 0; i < count; i++) {
        indexes[i] = given->indexes[i];
        is_given[indexes[i].in_storage] = true;
    }
    for (struct stored_index i = {0}; i.in_storage < total; i.in_storage++) {
        if (!is_given[i.in_storage] &&
            (table_field_is_hidden(t, i) || declared_has_default(table_field(t, i).declared))) {
            indexes[count++] = i;
        }
    }
    return sql_targets_of(a, t, indexes, count);
}

static void bind_joint(struct sql_row_writer *w)
{
    struct sql_arena *a = &w->arena;
    const size_t *order = sql_declared_order(a, w->targets);
    struct joint_defaults *j = w->joint = sql_new(a, 1, sizeof *j);
    struct sql_column *columns = sql_new(a, w->targets->count, sizeof *columns);
    struct sql_list values = {0};
    j->targets = sql_new(a, w->targets->count, sizeof *j->targets);
    for (size_t i = 0; i < w->targets->count; i++) {
        size_t target = order[i];
        struct row_default *d = &w->defaults[target];
        if (d->query != NULL && d->query->depends_on_order) {
            d->is_joint = true;
            j->has_tag |= w->fields[target].column == NULL;
            j->targets[values.count] = target;
            columns[values.count] = w->targets->columns[target];
            sql_list_add(a, &values, sql_default_of(a, w->table, w->targets->indexes[target]));
        }
    }
    j->query = sql_bind_stored(a, values, NULL, columns);
}

void sql_row_defaults_bind(struct sql_row_writer *w)
{
    struct sql_arena *a = &w->arena;
    w->defaults = sql_new(a, w->targets->count, sizeof *w->defaults);
    size_t ordered_count = 0;
    for (size_t i = w->given_count; i < w->targets->count; i++) {
        struct stored_index index = w->targets->indexes[i];
        if (table_field_is_hidden(w->table, index)) {
            continue;
        }
        const struct sql_query *query = bind_default(a, w->table, index, &w->targets->columns[i]);
        w->defaults[i].query = query;
        w->pending_row_size += query != NULL && query->is_volatile ? VOLATILE_VALUE_SIZE : 0;
        ordered_count += query != NULL && query->depends_on_order ? 1 : 0;
    }
    if (ordered_count > 1) {
        bind_joint(w);
    }
}

static bool put_datum(struct sql_row_writer *w, size_t target, struct sql_datum datum)
{
    return datum.null ? sql_row_writer_put_null(w, target)
                      : sql_row_writer_put(w, target, w->defaults[target].query->columns[0].type,
                                           datum.value);
}

/* Evaluates a default 'count' times and appends the values. Caches the value if the default is not
 * volatile. */
static bool compute(struct sql_row_writer *w, size_t target, size_t count)
{
    struct row_default *d = &w->defaults[target];
    const struct tsdb_view *view_before = w->context->view;
    struct sql_cursor *cursor = sql_cursor_open(w->context, d->query, NULL, NULL);
    struct sql_batch batch;
    bool ok = true;
    sql_cursor_supply(cursor, (struct sql_batch){count, NULL});
    while (ok && sql_cursor_next(cursor, &batch)) {
        for (size_t row = 0; ok && row < batch.row_count; row++) {
            d->value = sql_datum_at(batch.columns[0], row);
            ok = put_datum(w, target, d->value);
        }
        d->is_known = !d->query->is_volatile;
        if (d->is_known && !d->value.null) {
            d->value.value = sql_copy(&w->arena, d->query->columns[0].type, d->value.value);
        }
    }
    sql_cursor_close(cursor);
    w->context->view = view_before;
    return !sql_failed(w->context);
}

static bool compute_joint(struct sql_row_writer *w, size_t count)
{
    const struct joint_defaults *j = w->joint;
    const struct tsdb_view *view_before = w->context->view;
    struct sql_cursor *cursor = sql_cursor_open(w->context, j->query, NULL, NULL);
    struct sql_batch batch;
    bool ok = true;
    sql_cursor_supply(cursor, (struct sql_batch){count, NULL});
    while (ok && sql_cursor_next(cursor, &batch)) {
        for (size_t i = 0; i < j->query->column_count; i++) {
            for (size_t row = 0; ok && row < batch.row_count; row++) {
                ok = put_datum(w, j->targets[i], sql_datum_at(batch.columns[i], row));
            }
        }
    }
    sql_cursor_close(cursor);
    w->context->view = view_before;
    return !sql_failed(w->context);
}

/* Appends a hidden field: the row id, or the tag derived from it. A long statement reserves row ids
 * in larger batches. */
static bool put_hidden(struct sql_row_writer *w, size_t target)
{
    /* The hidden tag, which is filled after the row id column. */
    if (w->fields[target].column == NULL) {
        return sql_row_writer_put_word(w, target,
                                       (uint64_t)(w->row_id_next - 1) / ROW_IDS_PER_SERIES);
    }
    if (w->row_id_count == 0) {
        uint64_t wanted = w->row_total < ROW_IDS_AT_ONCE_MAX ? w->row_total : ROW_IDS_AT_ONCE_MAX;
        w->row_id_count =
            sql_transaction_take_row_ids(w->transaction, w->context, w->table,
                                         wanted < ROW_IDS_PER_SERIES ? 1 : wanted, &w->row_id_next);
    }
    if (w->row_id_count == 0) {
        return false;
    }
    w->row_id_count--;
    return sql_row_writer_put_word(w, target, (uint64_t)w->row_id_next++);
}

static bool is_pending(const struct sql_row_writer *w, size_t target)
{
    const struct row_default *d = &w->defaults[target];
    return d->query != NULL && d->query->is_volatile && !d->is_joint &&
           w->fields[target].column != NULL;
}

bool sql_row_defaults_put(struct sql_row_writer *w)
{
    bool ok = !sql_failed(w->context);
    for (size_t i = w->given_count; ok && i < w->targets->count; i++) {
        const struct row_default *d = &w->defaults[i];
        if (d->query == NULL) {
            ok = put_hidden(w, i);
        } else if (!d->is_joint && !is_pending(w, i)) {
            ok = d->is_known ? put_datum(w, i, d->value) : compute(w, i, 1);
        }
    }
    return ok && (w->joint == NULL || !w->joint->has_tag || compute_joint(w, 1));
}

bool sql_row_defaults_put_pending(struct sql_row_writer *w)
{
    bool ok = true;
    for (size_t left = w->request.row_count; ok && left > 0;) {
        size_t count = left < SQL_LIMIT_BATCH_ROWS ? left : SQL_LIMIT_BATCH_ROWS;
        for (size_t i = w->given_count; ok && i < w->targets->count; i++) {
            ok = !is_pending(w, i) || compute(w, i, count);
        }
        ok = ok && (w->joint == NULL || w->joint->has_tag || compute_joint(w, count));
        left -= count;
    }
    return ok;
}
