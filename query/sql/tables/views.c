/* SPDX-License-Identifier: Apache-2.0 */
/* CREATE VIEW, and the rewriting of views when something that they read is renamed.
 *
 * A view stores its query in normal form, and has a field for each column. Whoever may read the
 * view gets its rows without a right on its tables. So only a user with ALL on the database, who may
 * read all of it, can give a view its query. */
#include "sql/catalog/sql_class.h"
#include "sql/functions/summaries/sql_summary.h"
#include "sql/tables/table_changes.h"
#include "tsdb/catalog/temporary_catalog.h"

struct create_view {
    struct sql_table_name name;
    bool replaces;
    struct sql_list labels;
    struct view_query query;
};

/* --- syntax --- */

static void refuse_check_option(struct sql_parser *p)
{
    refuse_clause(p, "WITH CHECK OPTION",
                  "Views are read-only. Give the table a CHECK constraint.");
}

static void parse_option(struct sql_parser *p)
{
    struct sql_parser option = *p;
    const char *name = sql_parse_label(p);
    union sql_value is_on = sql_integer(true);
    if (strcmp(name, "check_option") == 0) {
        refuse_check_option(&option);
    } else if (strcmp(name, "security_barrier") != 0 && strcmp(name, "security_invoker") != 0) {
        sql_fail_at(p->arena->context, option.token.position, SQLSTATE_INVALID_PARAMETER_VALUE,
                    "unrecognized parameter \"%s\"", name);
    } else if ((!sql_accept(p, "=") ||
                sql_input(p->arena, SQL_BOOL, bytes_str(sql_advance(p).text), &is_on)) &&
               is_on.integer != 0) {
        refuse_clause(
            &option, name,
            strcmp(name, "security_barrier") == 0
                ? "End the query with OFFSET 0. No condition of a reader then sees the "
                  "rows that the view leaves out."
                : "Grant the privilege on the view only to users who may read its tables.");
    }
}

struct view_query parse_view_query(struct sql_parser *p)
{
    sql_expect(p, "as");
    struct view_query query = {.at = *p};
    query.select = sql_parse_select(p);
    if (!sql_failed(p->arena->context) &&
        p->previous_end - query.at.previous_end > TABLE_DECLARATIONS_SIZE_MAX) {
        sql_fail(p->arena->context, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                 "the query of a view may have at most %d KiB",
                 TABLE_DECLARATIONS_SIZE_MAX / LIMIT_KIB);
    }
    return query;
}

static void *parse_create(struct sql_parser *p)
{
    struct create_view *v = sql_new(p->arena, 1, sizeof *v);
    v->name = sql_parse_table_name(p);
    if (sql_at(p, "(")) {
        v->labels = sql_parse_names(p);
    }
    if (sql_accept(p, "with (")) {
        do {
            parse_option(p);
        } while (sql_accept(p, ","));
        sql_expect(p, ")");
    }
    v->query = parse_view_query(p);
    if (sql_at(p, "with check") || sql_at(p, "with local") || sql_at(p, "with cascaded")) {
        refuse_check_option(p);
    }
    return v;
}

static void *parse_replace(struct sql_parser *p)
{
    struct create_view *v = parse_create(p);
    v->replaces = true;
    return v;
}

/* --- the definition --- */

static void set_query(struct table *view, const struct sql_normal_query *query)
{
    view->declared.query = declarations_keep_text(view, query->text);
    if (table_is_rollup(view)) {
        /* A materialized view gets here only for a rename, and keeps dependencies that its text
         * does not name. */
        return;
    }
    view->declared.dependency_count = 0;
    for (size_t i = 0; i < query->dependency_count; i++) {
        table_edit_add_dependency(view, query->dependencies[i].relation_id,
                                  query->dependencies[i].field);
    }
}

static int32_t modifier_of(struct sql_column column)
{
    return column.modifier > 0 || (column.type >= SQL_TIMESTAMP && column.type <= SQL_INTERVAL)
               ? column.modifier
               : -1;
}

/* Adds a column to a view. Its storage type is a placeholder that is never used. */
static void add_column(struct table_draft *d, struct sql_column column)
{
    struct sql_context *c = d->x->context;
    struct stored_index index;
    if (sql_type_info(column.type)->category == 'P') {
        sql_fail(c, SQLSTATE_INVALID_TABLE_DEFINITION, "column \"%s\" has pseudo-type %s",
                 column.name, sql_type_name(column.type));
    } else if (find_column(d->table, column.name, &index)) {
        sql_fail(c, SQLSTATE_DUPLICATE_COLUMN, "column \"%s\" specified more than once",
                 column.name);
    } else if (d->table->column_count == LIMIT_COLUMNS_MAX) {
        sql_fail(c, SQLSTATE_TOO_MANY_COLUMNS, "a view may have at most %d columns",
                 LIMIT_COLUMNS_MAX - 1);
    } else if (check_new_column(c, d->table, column.name)) {
        struct column *added = table_edit_add_column(d->table, column.name, VALUE_BOOL);
        added->declared.type_oid = sql_type_oid(column.type);
        added->declared.modifier = modifier_of(column);
    }
}

/* Checks that CREATE OR REPLACE VIEW keeps the existing columns, on which other views and prepared
 * statements rely. */
static void check_replacement(struct sql_arena *a, const struct table *view,
                              const struct sql_normal_query *query)
{
    if (query->column_count < table_declared_count(view)) {
        sql_fail(a->context, SQLSTATE_INVALID_TABLE_DEFINITION, "cannot drop columns from view");
    }
    for (size_t i = 0; i < table_declared_count(view) && !sql_failed(a->context); i++) {
        struct stored_index index = table_stored_index(view, (struct declared_index){i});
        struct sql_column old = sql_stored_attribute(view, index).column;
        struct sql_column now = query->columns[i];
        if (strcmp(old.name, now.name) != 0) {
            sql_fail(a->context, SQLSTATE_INVALID_TABLE_DEFINITION,
                     "cannot change name of view column \"%s\" to \"%s\"", old.name, now.name);
            sql_hint(a->context, "Use ALTER VIEW ... RENAME COLUMN.");
        } else if (old.type != now.type || old.modifier != modifier_of(now)) {
            struct buf types = {0};
            sql_print_type(old.type, old.modifier, &types);
            buf_printf(&types, " to ");
            sql_print_type(now.type, modifier_of(now), &types);
            sql_fail(a->context, SQLSTATE_INVALID_TABLE_DEFINITION,
                     "cannot change data type of view column \"%s\" from %s", old.name,
                     sql_keep_buf(a, &types));
        }
    }
    for (uint32_t i = 0; i < query->tables.count; i++) {
        if (((const struct table *)query->tables.items[i])->id == view->id) {
            sql_fail(a->context, SQLSTATE_INVALID_OBJECT_DEFINITION,
                     "view \"%s\" would read itself", view->name);
        }
    }
}

/* Locks the relations that the query reads, so that none is renamed or dropped before the commit.
 * Indirectly read views are locked too, so that two transactions cannot create a cycle. */
void view_lock_sources(struct sql_execution *x, const struct sql_normal_query *query)
{
    struct sql_list tables = {0};
    sql_list_extend(x->arena, &tables, query->tables);
    for (size_t i = 0; i < query->dependency_count; i++) {
        if (query->dependencies[i].field == NULL) {
            sql_list_add(x->arena, &tables,
                         catalog_relation(x->context->catalog, query->dependencies[i].relation_id));
        }
    }
    for (uint32_t i = 0; i < tables.count && sql_continue(x->context); i++) {
        sql_relation_lock(x, tables.items[i], LOCK_ACCESS_SHARE);
    }
}

bool view_may_create(struct sql_execution *x, const char *database, const char *what)
{
    struct sql_context *c = x->context;
    if (database != NULL && database_is_temporary(database)) {
        sql_fail(c, SQLSTATE_FEATURE_NOT_SUPPORTED, "%s cannot be temporary", what);
        sql_hint(c, "Use a WITH query, or a temporary table.");
        return false;
    }
    return database != NULL && sql_execution_newest_catalog(x, false) != NULL &&
           sql_need_rights(c, c->target_rights, database, "");
}

void draft_set_view_query(struct table_draft *d, const struct sql_normal_query *query)
{
    for (size_t i = table_declared_count(d->table);
         i < query->column_count && sql_continue(d->x->context); i++) {
        add_column(d, query->columns[i]);
    }
    set_query(d->table, query);
}

/* Returns the existing view that the statement replaces, or NULL for a new view or after an
 * error. */
static const struct table *prepare(struct sql_execution *x, const struct create_view *v,
                                   const char *database)
{
    struct sql_context *c = x->context;
    if (!view_may_create(x, database, "a view")) {
        return NULL;
    }
    struct sql_table_name name = {.schema = "public", .name = v->name.name};
    const struct table *t = v->replaces ? sql_relation_in(c, database, name).stored : NULL;
    if (t == NULL) {
        sql_name_prepare(x, database, name.name, false);
    } else if (!table_is_view(t) || table_is_rollup(t)) {
        sql_fail(c, SQLSTATE_WRONG_OBJECT_TYPE, "\"%s\" is not a view", t->name);
    }
    return t;
}

static void run_create(struct sql_execution *x)
{
    const struct create_view *v = x->tree;
    const char *database = sql_database_by_path(x, v->name, false);
    const struct table *old = prepare(x, v, database);
    struct sql_normal_query query;
    if (sql_failed(x->context) ||
        !sql_normal_query_of(x->arena, v->query.at, database, v->labels, &query)) {
        return;
    }
    if (old != NULL) {
        check_replacement(x->arena, old, &query);
    }
    view_lock_sources(x, &query);
    struct table_draft d;
    if (old != NULL ? !table_draft_change(&d, x, old)
                    : !table_draft_create(&d, x, TABLE_VIEW, database, v->name.name)) {
        return;
    }
    draft_set_view_query(&d, &query);
    table_draft_put(&d);
}

/* --- renaming --- */

struct rewritten {
    const struct table *view;
    struct sql_normal_query query;
};

/* Renames a column in a materialized view's dependencies. The list cannot be rebuilt, because it
 * has entries that the view's text does not name. */
static void rename_in_dependencies(struct table *view, struct sql_renaming r)
{
    for (size_t i = 0; r.field != NULL && i < view->declared.dependency_count; i++) {
        struct dependency *d = &view->declared.dependencies[i];
        if (d->relation_id == table_relation_id(r.relation) && d->field != NULL &&
            strcmp(d->field, r.field) == 0) {
            d->field = declarations_keep_text(view, r.name);
        }
    }
}

void draft_rename_in_views(struct table_draft *d, const char *field, const char *name)
{
    struct sql_execution *x = d->x;
    const struct sql_renaming renaming = {d->before, field, name, NULL};
    struct sql_normal_query own;
    if (field != NULL && table_is_view(d->before) &&
        sql_normal_query_renamed(x->arena, d->before, renaming, &own)) {
        set_query(d->table, &own);
    }
    /* Rewrite all dependent views before storing any, because binding one view may need the old
     * text of another. */
    struct sql_list views = {0};
    const struct table *t = NULL;
    size_t place = 0;
    while (sql_continue(x->context) &&
           (t = sql_next_dependent(x->context->catalog, table_relation_id(d->before), field,
                                   &place)) != NULL) {
        struct rewritten *r = sql_new(x->arena, 1, sizeof *r);
        r->view = t;
        if (table_is_view(t) && sql_normal_query_renamed(x->arena, t, renaming, &r->query)) {
            sql_list_add(x->arena, &views, r);
        }
    }
    for (uint32_t i = 0; i < views.count; i++) {
        const struct rewritten *r = views.items[i];
        struct table_draft view;
        if (table_draft_change(&view, x, r->view)) {
            view.authority = d->authority;
            rename_in_dependencies(view.table, renaming);
            set_query(view.table, &r->query);
            table_draft_put(&view);
        }
    }
}

static const struct sql_statement_kind kinds[] = {
    {"create view", "CREATE VIEW", SQL_STATEMENT_WRITES, parse_create, NULL, run_create},
    {"create or replace view", "CREATE VIEW", SQL_STATEMENT_WRITES, parse_replace, NULL,
     run_create},
};
const struct sql_statement_set sql_view_statements = {kinds, SQL_COUNT(kinds)};
