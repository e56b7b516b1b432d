/* SPDX-License-Identifier: Apache-2.0 */
/* Processes the changed rows of a statement: tests CHECK constraints, records key checks and row
 * locks, and evaluates RETURNING. */
#include "sql/dml/row_rules.h"

#include <stdlib.h>

#include "base/mem.h"
#include "sql/access/sql_rights.h"
#include "sql/constraints/index_condition.h"
#include "sql/constraints/key_checks.h"
#include "sql/constraints/series_tags.h"
#include "sql/core/sql_check.h"
#include "sql/dml/row_changes.h"
#include "sql/types/sql_rows.h"
#include "tsdb/catalog/references.h"
#include "tsdb/query/row_key.h"

/* The CHECK constraints of the table that the statement has changed last. */
struct sql_row_rules {
    uint64_t table_id;
    uint32_t version;
    /* One result column for each constraint; NULL if there are none. */
    const struct sql_query *query;
    struct sql_list constraints;
};

/* --- expressions over the rows --- */

typedef void result_taker(void *self, struct sql_batch result);

/* The rows of one step, as the input of a query. */
struct changed_rows {
    const struct write_batch *batch;
    int64_t xmax; /* for RETURNING */
};

/* Appends the other columns that RETURNING reads: those of the joined tables, then xmax. 'rows'
 * start at number 'from' among the changed rows. */
static void add_returned(struct sql_arena *a, const struct sql_statement_run *s,
                         struct changed_rows changed, size_t from, struct sql_batch *rows)
{
    size_t width = table_field_count(changed.batch->table);
    size_t joined_width = s->joined != NULL ? s->joined->width : 0;
    struct sql_vector *columns = sql_new(a, width + joined_width + 1, sizeof *columns);
    memcpy(columns, rows->columns, width * sizeof *columns);
    for (size_t i = 0; i < joined_width; i++) {
        columns[width + i] =
            sql_gather(a, sql_rows_vector(s->joined, i, 0), s->joined_rows + from, rows->row_count);
    }
    union sql_value *xmax = sql_take(a, rows->row_count * sizeof *xmax);
    for (size_t i = 0; i < rows->row_count; i++) {
        xmax[i].integer = changed.xmax;
    }
    columns[width + joined_width].values = xmax;
    rows->columns = columns;
}

static void evaluate(struct sql_transaction *t, struct sql_context *c,
                     const struct sql_query *query, struct changed_rows changed, result_taker *take,
                     void *self)
{
    const struct write_batch *w = changed.batch;
    const struct sql_execution *x = t->statement->execution;
    const struct tsdb_view *view_before = c->view;
    struct sql_arena scratch = {.context = c};
    for (size_t from = 0; from < w->row_count && sql_continue(c); from += SQL_LIMIT_BATCH_ROWS) {
        size_t left = w->row_count - from;
        struct sql_batch rows = sql_read_written(
            &scratch, w, from, left < SQL_LIMIT_BATCH_ROWS ? left : SQL_LIMIT_BATCH_ROWS);
        if (query == t->statement->returning) {
            add_returned(&scratch, t->statement, changed, from, &rows);
        }
        struct sql_cursor *cursor = sql_cursor_open(c, query, x->view, x->parameters);
        struct sql_batch result;
        sql_cursor_supply(cursor, rows);
        while (sql_cursor_next(cursor, &result)) {
            take(self, result);
        }
        sql_cursor_close(cursor);
        sql_arena_reset(&scratch);
    }
    sql_arena_deinit(&scratch);
    c->view = view_before;
}

static int compare_names(const void *a, const void *b)
{
    return strcmp((*(const struct constraint *const *)a)->name,
                  (*(const struct constraint *const *)b)->name);
}

/* Returns the table's bound CHECK constraints, cached in the statement. They are sorted by name,
 * the order in which PostgreSQL tests them. */
static const struct sql_row_rules *rules_of(struct sql_statement_run *s, const struct table *table)
{
    struct sql_arena *a = s->execution->arena;
    struct sql_row_rules *r = s->row_rules;
    if (r != NULL && r->table_id == table->id && r->version == table->version) {
        return r;
    }
    r = s->row_rules = sql_new(a, 1, sizeof *r);
    *r = (struct sql_row_rules){.table_id = table->id, .version = table->version};
    for (size_t i = 0; i < table->declared.constraint_count; i++) {
        if (table->declared.constraints[i].kind == CONSTRAINT_CHECK) {
            sql_list_add(a, &r->constraints, &table->declared.constraints[i]);
        }
    }
    if (r->constraints.count == 0) {
        return r;
    }
    qsort((void *)r->constraints.items, r->constraints.count, sizeof(void *), compare_names);
    struct sql_list violations = {0};
    for (uint32_t i = 0; i < r->constraints.count; i++) {
        const struct constraint *k = r->constraints.items[i];
        sql_list_add(
            a, &violations,
            sql_make_node(a, SQL_NODE_NOT, NULL, sql_parse_stored_expression(a, k->text), NULL));
    }
    r->query = sql_bind_stored(a, violations, table, NULL);
    return r;
}

struct checking {
    struct sql_context *context;
    const struct table *table;
    const struct sql_row_rules *rules;
    struct sql_violations *violations; /* NULL: the first violation fails the statement */
    size_t row_next;
};

static void take_violations(void *checking, struct sql_batch result)
{
    struct checking *k = checking;
    for (size_t row = 0; row < result.row_count && !sql_failed(k->context); row++) {
        for (uint32_t i = 0; i < k->rules->constraints.count; i++) {
            struct sql_datum violates = sql_datum_at(result.columns[i], row);
            if (!violates.null && violates.value.integer != 0) {
                const struct constraint *violated = k->rules->constraints.items[i];
                sql_fail(k->context, SQLSTATE_CHECK_VIOLATION,
                         "new row for relation \"%s\" violates check constraint \"%s\"",
                         k->table->name, violated->name);
                (void)sql_name_constraint(k->context, k->table, violated);
                break;
            }
        }
        if (k->violations != NULL && sql_failed(k->context)) {
            k->violations->take_error(k->violations, k->row_next);
        }
        k->row_next++;
    }
}

static bool check_rows(struct sql_transaction *t, struct sql_context *c,
                       const struct write_batch *rows, struct sql_violations *violations)
{
    struct sql_context *own = t->statement->execution->context;
    const struct sql_row_rules *rules = rules_of(t->statement, rows->table);
    if (sql_failed(own) && !sql_failed(c)) {
        c->error = own->error;
    }
    if (rules->query != NULL) {
        evaluate(t, c, rules->query, (struct changed_rows){.batch = rows}, take_violations,
                 &(struct checking){c, rows->table, rules, violations, 0});
    }
    return !sql_failed(c);
}

bool sql_row_rules_check(struct sql_transaction *t, struct sql_context *c,
                         const struct write_batch *rows)
{
    return check_rows(t, c, rows, NULL);
}

/* --- RETURNING --- */

struct sql_list sql_parse_returning(struct sql_parser *p)
{
    struct sql_list targets = {0};
    if (sql_accept(p, "returning")) {
        do {
            sql_list_add(p->arena, &targets, sql_parse_target(p));
        } while (sql_accept(p, ","));
    }
    return targets;
}

const struct sql_query *sql_bind_returning(struct sql_binding *b, struct sql_list targets,
                                           const struct table *table, const char *alias,
                                           struct sql_from *join)
{
    struct sql_arena *a = b->arena;
    if (targets.count == 0 || sql_failed(a->context) ||
        !sql_need_rights(a->context, ACCESS_SELECT, table->database, table->name)) {
        return NULL;
    }
    struct sql_select *select = sql_select_of(a, (struct sql_list){0});
    select->targets = targets;
    select->from = sql_make_supplied(a, table, alias);
    select->from->left = join;
    select->from->has_xmax = true;
    const struct sql_query *query = sql_binding_query(b, select, NULL, 0);
    if (query == NULL) {
        return NULL;
    }
    struct sql_list values = {0};
    for (uint32_t i = 0; i < targets.count; i++) {
        struct sql_node *value = ((const struct sql_target *)targets.items[i])->value;
        if (value->kind != SQL_NODE_STAR &&
            !(value->kind == SQL_NODE_FIELD && value->selects_all_fields)) {
            sql_list_add(a, &values, value);
        }
    }
    sql_check_single_values(b, select->from, values, "RETURNING");
    b->columns = query->columns;
    b->column_count = query->column_count;
    return query;
}

void sql_return_rows(struct sql_execution *x, const struct sql_query *returning)
{
    x->transaction->statement->returning = returning;
}

bool sql_returns_rows(const struct sql_execution *x)
{
    return x->transaction->statement->returning != NULL;
}

bool sql_returns_by_row(const struct sql_execution *x, const struct sql_query *rows)
{
    return sql_returns_rows(x) && x->transaction->statement->returning->depends_on_order &&
           rows->depends_on_order;
}

static void take_returned(void *statement, struct sql_batch result)
{
    const struct sql_statement_run *s = statement;
    sql_execution_add_batch(s->execution, result);
}

/* --- keys --- */

/* The key of one row before and after a change. A key is empty if that version of the row does not
 * exist or the key contains a null. */
struct key_pair {
    struct sql_transaction *transaction;
    struct sql_context *context;
    const struct write_batch *old; /* 'old' or 'new' may be NULL */
    const struct write_batch *new;
    const struct table *table;
    size_t row_count;
    bool locks;
    struct sql_violations *violations; /* NULL: key checks are recorded for the statement */
    size_t row;                        /* the row that old_key and new_key belong to */
    struct key_fields fields;
    struct buf old_key;
    struct buf new_key;
    size_t new_null_count;
};

static size_t read_key(const struct key_pair *p, const struct write_batch *w, size_t row,
                       struct buf *key)
{
    buf_reset(key);
    size_t null_count = w != NULL ? key_of_written(w, row, &p->fields, key) : p->fields.count;
    if (null_count != 0) {
        key->size = 0;
    }
    return null_count;
}

/* Reads the old and the new key of a row, and returns whether they differ. */
static bool read_keys(struct key_pair *p, size_t row)
{
    p->row = row;
    (void)read_key(p, p->old, row, &p->old_key);
    p->new_null_count = read_key(p, p->new, row, &p->new_key);
    return !bytes_equal(buf_bytes(&p->old_key), buf_bytes(&p->new_key));
}

static void note(const struct key_pair *p, struct sql_key_check check, bool locks)
{
    if (check.key.size == 0 || sql_failed(p->context)) {
        return;
    }
    if (p->violations != NULL) {
        p->violations->take_key(p->violations, p->row, &check);
    } else {
        (void)sql_key_checks_note(p->transaction, p->context, &check, locks);
    }
}

static void note_unique(struct key_pair *p, const struct constraint *k)
{
    struct sql_index_filter *filter = sql_index_filter_open(p->context, p->table, k);
    struct buf old_results = {0};
    struct buf new_results = {0};
    sql_index_filter_read(filter, p->old, &old_results);
    sql_index_filter_read(filter, p->new, &new_results);
    p->fields = key_fields_of(p->table, k);
    for (size_t row = 0; row < p->row_count; row++) {
        bool had_key = sql_index_filter_passes(filter, &old_results, row);
        bool has_key = sql_index_filter_passes(filter, &new_results, row);
        p->row = row;
        (void)read_key(p, had_key ? p->old : NULL, row, &p->old_key);
        (void)read_key(p, has_key ? p->new : NULL, row, &p->new_key);
        if (bytes_equal(buf_bytes(&p->old_key), buf_bytes(&p->new_key))) {
            continue;
        }
        if (p->locks && p->old_key.size > 0) {
            sql_key_checks_want_lock(p->transaction, p->table, k, buf_bytes(&p->old_key));
        }
        note(p, (struct sql_key_check){SQL_KEY_ADDED, p->table, k, buf_bytes(&p->new_key), {0}},
             p->locks);
    }
    buf_deinit(&old_results);
    buf_deinit(&new_results);
    sql_index_filter_close(filter);
}

static bool has_only_tags(const struct key_pair *p)
{
    for (size_t i = 0; i < p->fields.count; i++) {
        if (p->fields.indexes[i].in_storage < p->table->column_count) {
            return false;
        }
    }
    return true;
}

static void note_child(struct key_pair *p, const struct constraint *k)
{
    p->fields = key_fields_of(p->table, k);
    bool by_series = has_only_tags(p) && p->violations == NULL;
    const struct table *parent = catalog_relation(p->context->catalog, k->parent_id);
    bool *seen = by_series ? mem_array(p->new->series_count + 1, sizeof *seen) : NULL;
    for (size_t row = 0; row < p->row_count && !sql_failed(p->context); row++) {
        size_t series = (size_t)(write_batch_series(p->new, row) - p->new->series);
        if (seen != NULL && seen[series]) {
            continue;
        }
        bool differs = read_keys(p, row);
        if (k->matches_full && p->new_null_count > 0 && p->new_null_count < p->fields.count) {
            sql_fail(p->context, SQLSTATE_FOREIGN_KEY_VIOLATION,
                     "insert or update on table \"%s\" violates foreign key constraint \"%s\"",
                     p->table->name, k->name);
            sql_hint(p->context, "With MATCH FULL, all columns of the key are null, or none.");
            (void)sql_name_constraint(p->context, p->table, k);
            if (p->violations != NULL) {
                p->violations->take_error(p->violations, row);
            }
        } else if (differs && p->new_key.size > 0) {
            if (p->locks && parent != NULL) {
                sql_transaction_want_table(p->transaction, parent, LOCK_ROW_SHARE);
            }
            note(p,
                 (struct sql_key_check){SQL_KEY_REFERRED, p->table, k, buf_bytes(&p->new_key), {0}},
                 p->locks);
        }
        if (seen != NULL) {
            seen[series] = true;
        }
    }
    mem_free(seen);
}

/* Restores the exact value of a floating-point key field in 'word'. Keys treat -0 as 0, but a
 * cascading update must pass on the sign. */
static void restore_real(const struct write_batch *w, size_t row, struct stored_index index,
                         uint8_t *word)
{
    for (size_t i = 0; i < w->column_count; i++) {
        const struct write_column *c = &w->columns[i];
        if (c->place == index.in_storage && value_is_real(c->type)) {
            uint64_t written = bytes_get_u64(c->values.data + (row * sizeof written));
            bytes_put_u64(word, value_widen(c->type, VALUE_DOUBLE, written));
        }
    }
}

static void put_with_nulls(const struct key_pair *p, size_t row, struct buf *out)
{
    buf_reset(out);
    for (size_t i = 0; i < p->fields.count; i++) {
        const struct key_fields one = {1, {p->fields.indexes[i]}};
        size_t start = out->size;
        buf_put_u8(out, 0);
        if (key_of_written(p->new, row, &one, out) > 0) {
            out->data[start] = 1;
            out->size = start + 1;
        } else {
            restore_real(p->new, row, one.indexes[0], out->data + start + 1);
        }
    }
}

/* Records the foreign key checks for referenced keys that are updated or deleted. Takes no lock,
 * because each key is already locked as a unique key. */
static void note_parent(struct key_pair *p, const struct referrer *r)
{
    const struct constraint *k = r->key;
    bool cascades = p->new != NULL && k->on_update == REFERENCE_CASCADE;
    struct buf moved_to = {0};
    p->fields = key_fields_of(p->table, declarations_constraint(p->table, k->parent_key));
    for (size_t row = 0; row < p->row_count; row++) {
        if (!read_keys(p, row) || p->old_key.size == 0) {
            continue;
        }
        if (cascades) {
            put_with_nulls(p, row, &moved_to);
        }
        note(p,
             (struct sql_key_check){p->new != NULL ? SQL_KEY_UPDATED : SQL_KEY_DELETED, r->table, k,
                                    buf_bytes(&p->old_key), buf_bytes(&moved_to)},
             false);
        if (cascades) {
            note(p,
                 (struct sql_key_check){
                     SQL_KEY_UPDATED_TO, r->table, k, buf_bytes(&p->new_key), {0}},
                 false);
        }
    }
    buf_deinit(&moved_to);
}

static void note_keys(struct key_pair *p)
{
    const struct declarations *d = &p->table->declared;
    for (size_t i = 0; i < d->constraint_count; i++) {
        if (constraint_is_unique(&d->constraints[i])) {
            note_unique(p, &d->constraints[i]);
        }
    }
    struct referrer r = {0};
    while (p->old != NULL && table_traits(p->table)->can_be_referenced &&
           references_next_referrer(p->context->catalog, table_relation_id(p->table), &r)) {
        note_parent(p, &r);
    }
    for (size_t i = 0; p->new != NULL &&i < d->constraint_count; i++) {
        if (d->constraints[i].kind == CONSTRAINT_FOREIGN_KEY) {
            note_child(p, &d->constraints[i]);
        }
    }
    buf_deinit(&p->old_key);
    buf_deinit(&p->new_key);
}

/* --- applying the rules to one step --- */

static void want_rows(struct sql_transaction *t, const struct write_batch *old)
{
    for (size_t row = 0; row < old->row_count; row++) {
        uint64_t key = sql_row_lock_key(old->table, write_batch_time(old, row),
                                        write_batch_series(old, row)->hash);
        sql_transaction_want_lock(t, (struct lock){key, (uint32_t)table_relation_id(old->table),
                                                   LOCK_SPACE_ROW, LOCK_EXCLUSIVE});
    }
    t->statement->changes_rows = true;
}

/* Parses 'request' into 'w' and returns 'w'. Returns NULL if the request is empty, or on error. */
static const struct write_batch *read_rows(struct sql_context *c, struct bytes request,
                                           struct write_batch *w)
{
    struct err e;
    if (request.size == 0) {
        return NULL;
    }
    return write_batch_read(w, c->catalog, request, &e) == ERR_OK || sql_fail_with(c, &e) ? w
                                                                                          : NULL;
}

/* Applies all rules to the rows of 'p'. 'new' is the writable form of p->new, or an empty batch. */
static void apply(struct key_pair *p, struct write_batch *new)
{
    struct sql_transaction *t = p->transaction;
    struct sql_statement_run *s = t->statement;
    const struct write_batch *rows = p->new != NULL ? p->new : p->old;
    if (rows == NULL || sql_failed(p->context) ||
        (p->new != NULL && !sql_row_rules_check(t, p->context, p->new))) {
        return;
    }
    p->row_count = rows->row_count;
    if (p->locks && p->old != NULL) {
        want_rows(t, p->old);
    }
    if (p->old != NULL) {
        s->changed = p->table;
    }
    note_keys(p);
    /* RETURNING needs the series' stored tags for inserted rows. For UPDATE, the row editor has
     * already supplied them. */
    if (s->returning != NULL && p->new != NULL && (p->old == NULL || s->upsert != NULL)) {
        sql_take_series_tags(t, p->context, new);
    }
    if (s->returning != NULL) {
        /* In PostgreSQL, xmax is 0 unless the row was deleted, or updated by ON CONFLICT. */
        bool has_xmax = p->new == NULL || s->overwrites_rows;
        evaluate(t, p->context, s->returning, (struct changed_rows){rows, has_xmax ? 1 : 0},
                 take_returned, s);
    }
}

bool sql_row_rules_sift(struct sql_transaction *t, struct sql_context *c, struct bytes new_rows,
                        struct sql_violations *v)
{
    struct write_batch rows = {0};
    if (read_rows(c, new_rows, &rows) != NULL && check_rows(t, c, &rows, v)) {
        note_keys(&(struct key_pair){.transaction = t,
                                     .context = c,
                                     .new = &rows,
                                     .table = rows.table,
                                     .row_count = rows.row_count,
                                     .violations = v});
    }
    write_batch_deinit(&rows);
    return !sql_failed(c);
}

bool sql_row_rules_apply(struct sql_transaction *t, struct sql_context *c,
                         const struct table *table, struct bytes old_rows, struct bytes new_rows)
{
    const struct declarations *d = &table->declared;
    if (!sql_transaction_await_open(t, c, table)) {
        return false;
    }
    if (t->statement == NULL) {
        return SQL_CHECK(c, !d->needs_sql);
    }
    bool appends = old_rows.size == 0 && t->statement->upsert_index == 0;
    bool locks =
        (appends ? table_traits(table)->inserts_lock : table_traits(table)->writers_lock) &&
        !sql_transaction_has_created(t, table_relation_id(table));
    if (locks) {
        sql_transaction_want_table(t, table, LOCK_ROW_EXCLUSIVE);
    }
    bool has_rules = locks && old_rows.size > 0;
    for (size_t i = 0; i < d->constraint_count; i++) {
        has_rules |= d->constraints[i].kind < CONSTRAINT_INDEX;
    }
    if (!has_rules && t->statement->returning == NULL) {
        return true;
    }
    struct write_batch old = {0};
    struct write_batch new = {0};
    apply(&(struct key_pair){.transaction = t,
                             .context = c,
                             .old = read_rows(c, old_rows, &old),
                             .new = read_rows(c, new_rows, &new),
                             .table = table,
                             .locks = locks},
          &new);
    write_batch_deinit(&old);
    write_batch_deinit(&new);
    return !sql_failed(c);
}
