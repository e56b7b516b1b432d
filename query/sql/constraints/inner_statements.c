/* SPDX-License-Identifier: Apache-2.0 */
/* Statements that the engine runs on its own behalf (key_checks.h). A referential action is such a
 * DELETE or UPDATE of the child, so the child's own constraints and locks apply to it. */
#include "sql/catalog/sql_catalog.h"
#include "sql/constraints/key_checks.h"
#include "sql/sql.h"

void sql_inner_init(struct sql_inner *inner, const struct sql_context *outer)
{
    inner->settings = *outer->settings;
    inner->settings.access = NULL;
    sql_context_init(&inner->context, &inner->settings, outer->catalog);
    inner->arena = (struct sql_arena){.context = &inner->context};
    inner->text = (struct buf){0};
}

bool sql_inner_deinit(struct sql_inner *inner, struct sql_context *outer)
{
    if (sql_failed(&inner->context) && !sql_failed(outer)) {
        outer->error = inner->context.error;
        /* The position refers to the internal statement, not to the user's. */
        outer->error.position = 0;
        outer->error.detail[0] = 0; /* the detail could reveal values that the user may not read */
    }
    buf_deinit(&inner->text);
    sql_arena_deinit(&inner->arena);
    sql_context_deinit(&inner->context);
    return !sql_failed(outer);
}

void sql_inner_put_name(struct sql_inner *inner, const char *name)
{
    sql_quote_name(bytes_str(name), &inner->text);
}

void sql_inner_put_table(struct sql_inner *inner, const struct table *t)
{
    sql_inner_put_name(inner, t->database);
    buf_printf(&inner->text, ".public.");
    sql_inner_put_name(inner, t->name);
}

/* --- referential actions --- */

/* The internal statement of a referential action. Its parameters are the fields of the old key,
 * followed by those of the new key. */
struct action {
    struct sql_inner inner;
    enum sql_type types[2 * KEY_FIELDS_MAX];
    struct sql_datum parameters[2 * KEY_FIELDS_MAX];
    size_t parameter_count;
};

static void add_parameters(struct action *a, const struct table *parent,
                           const struct constraint *key, struct bytes values, bool has_nulls)
{
    struct cursor in = cursor_of(values);
    for (size_t i = 0; i < key->field_count; i++) {
        struct stored_index index = {0};
        (void)table_find_field(parent, bytes_str(key->fields[i]), &index);
        a->types[a->parameter_count] = sql_stored_column(parent, index).type;
        a->parameters[a->parameter_count++] =
            has_nulls && cursor_u8(&in) != 0
                ? (struct sql_datum){.null = true}
                : sql_key_next_value(&a->inner.arena, parent, key->fields[i], &in);
    }
}

static void write_action(struct sql_inner *inner, const struct sql_key_check *check)
{
    const struct constraint *k = check->constraint;
    enum referential_action action = check->change == SQL_KEY_DELETED ? k->on_delete : k->on_update;
    bool deletes = check->change == SQL_KEY_DELETED && action == REFERENCE_CASCADE;
    buf_printf(&inner->text, "%s", deletes ? "DELETE FROM " : "UPDATE ");
    sql_inner_put_table(inner, check->table);
    for (size_t i = 0; !deletes && i < k->field_count; i++) {
        buf_printf(&inner->text, "%s", i == 0 ? " SET " : ", ");
        sql_inner_put_name(inner, k->fields[i]);
        if (action == REFERENCE_CASCADE) {
            buf_printf(&inner->text, " = $%zu", k->field_count + i + 1);
        } else {
            buf_printf(&inner->text, " = %s", action == REFERENCE_SET_NULL ? "NULL" : "DEFAULT");
        }
    }
    for (size_t i = 0; i < k->field_count; i++) {
        buf_printf(&inner->text, "%s", i == 0 ? " WHERE " : " AND ");
        sql_inner_put_name(inner, k->fields[i]);
        buf_printf(&inner->text, " = $%zu", i + 1);
    }
}

static void release_catalog(void *catalog)
{
    catalog_unref(catalog);
}

static void attempt(struct action *a, const struct sql_parsed *parsed, struct sql_execution *x)
{
    struct sql_context *c = x->context;
    x->view = sql_transaction_own_view(x->transaction, c);
    if (x->view == NULL) {
        return;
    }
    struct catalog *catalog = catalog_ref((struct catalog *)(uintptr_t)sql_view_catalog(x->view));
    sql_defer(c, release_catalog, catalog);
    c->catalog = catalog;
    struct sql_binding b = {.session = x->session,
                            .arena = x->arena,
                            .tree = parsed->tree,
                            .parameter_types = a->types,
                            .parameter_count = a->parameter_count};
    parsed->kind->bind(&b);
    if (b.reads_replacing) {
        sql_transaction_fix_snapshot(x->transaction);
    }
    if (!sql_failed(c)) {
        x->plan = b.plan;
        parsed->kind->run(x);
    }
    sql_transaction_release(x->transaction, x->view);
    c->view = NULL;
}

bool sql_run_referential_action(struct sql_transaction *t, struct sql_context *c,
                                const struct table *parent, const struct sql_key_check *check)
{
    struct action a = {.parameter_count = 0};
    const struct constraint *key = declarations_constraint(parent, check->constraint->parent_key);
    struct sql_list statements = {0};
    sql_inner_init(&a.inner, c);
    add_parameters(&a, parent, key, check->key, false);
    if (check->new_key.size > 0) {
        add_parameters(&a, parent, key, check->new_key, true);
    }
    write_action(&a.inner, check);
    if (sql_continue(c) &&
        sql_parse_statements(&a.inner.arena, buf_bytes(&a.inner.text), &statements)) {
        const struct sql_parsed *parsed = statements.items[0];
        struct sql_execution x = {.session = t->session,
                                  .backend = t->backend,
                                  .transaction = t,
                                  .context = &a.inner.context,
                                  .arena = &a.inner.arena,
                                  .tree = parsed->tree,
                                  .parameters = a.parameters,
                                  .tag = parsed->kind->tag};
        const struct table *cause = t->statement->changed;
        sql_transaction_begin_action(t, &x);
        t->statement->parent = cause != NULL ? cause : parent;
        do {
            attempt(&a, parsed, &x);
        } while (sql_transaction_end_attempt(t));
        sql_transaction_end_statement(t);
    }
    return sql_inner_deinit(&a.inner, c);
}
