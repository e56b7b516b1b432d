/* SPDX-License-Identifier: Apache-2.0 */
/* Parses and runs EXPORT. All rows and definitions come from one snapshot. */
#include <inttypes.h>

#include "sql/access/sql_rights.h"
#include "sql/catalog/sql_bucket_tables.h"
#include "sql/core/sql_strings.h"
#include "sql/describe/keep_text.h"
#include "sql/parser/sql_print.h"
#include "sql/session/sql_rule_hooks.h"
#include "sql/session/sql_session.h"
#include "sql/statements/definitions.h"
#include "sql/tables/sql_dependents.h"
#include "sql/tables/sql_relation_names.h"
#include "sql/transfer/export_parquet.h"
#include "tsdb/catalog/catalog.h"
#include "tsdb/catalog/history.h"
#include "tsdb/catalog/policy_links.h"
#include "tsdb/catalog/table_role.h"
#include "tsdb/catalog/temporary_catalog.h"

struct export_tree {
    const char *path; /* NULL: the export is sent to the client */
    bool is_parquet;
    const char *database;
    struct sql_table_name table;
    struct sql_select *select;
    struct transfer_options options;
    struct sql_copy_format format;
};

struct export_plan {
    const struct sql_query *query;
    struct sql_list tables; /* struct table, with views and sequences */
};

static void *parse_source(struct sql_parser *p, const char *path, bool is_parquet)
{
    struct sql_context *c = p->arena->context;
    struct export_tree *tree = sql_new(p->arena, 1, sizeof *tree);
    tree->path = path;
    tree->is_parquet = is_parquet;
    sql_expect(p, "from");
    if (sql_accept(p, "database")) {
        tree->database = sql_parse_name(p);
    } else if (sql_accept(p, "table")) {
        tree->table = sql_parse_table_name(p);
    } else {
        tree->select = sql_parse_select(p);
    }
    if (sql_accept(p, "with")) {
        transfer_parse_options(p, is_parquet ? TRANSFER_PARQUET : TRANSFER_EXPORT, &tree->options);
    }
    if (tree->select != NULL && (transfer_has(&tree->options, TRANSFER_META_ONLY) ||
                                 transfer_has(&tree->options, TRANSFER_DATA_ONLY))) {
        sql_fail(c, SQLSTATE_SYNTAX_ERROR,
                 "cannot use meta_only or data_only in the export of a query");
    }
    transfer_format(c, &tree->options, &tree->format);
    return tree;
}

static void *parse_to_files(struct sql_parser *p)
{
    return parse_source(p, transfer_parse_url(p), false);
}

static void *parse_to_client(struct sql_parser *p)
{
    return parse_source(p, NULL, false);
}

static void *parse_parquet_to_files(struct sql_parser *p)
{
    return parse_source(p, transfer_parse_url(p), true);
}

static void *parse_parquet_to_client(struct sql_parser *p)
{
    return parse_source(p, NULL, true);
}

/* Lists the database's tables, and fails unless the user may export them all. The error names no
 * table that the user may not see. */
static void bind_database(struct sql_arena *a, const char *name, struct sql_list *tables)
{
    struct sql_context *c = a->context;
    bool as_whole = !sql_may_see(c->settings, name, "") ||
                    (sql_rights_on(c->settings, name, "") & ACCESS_SELECT) != 0;
    if (as_whole && !sql_need_rights(c, ACCESS_SELECT, name, "")) {
        return;
    }
    if (!catalog_has_database(c->catalog, bytes_str(name)) &&
        strcmp(name, SQL_DEFAULT_DATABASE) != 0) {
        sql_fail(c, SQLSTATE_INVALID_CATALOG_NAME, "database \"%s\" does not exist", name);
    }
    struct table *t = NULL;
    for (size_t at = 0;
         !sql_failed(c) && (t = catalog_next(c->catalog, TABLES_DUMPED, name, &at)) != NULL;) {
        sql_list_add(a, tables, t);
        if (!as_whole && sql_owner_of(c->catalog, t) == NULL) {
            sql_need_rights(c, ACCESS_SELECT, name,
                            sql_may_see(c->settings, name, t->name) ? t->name : "");
        }
    }
}

static void bind_table(struct sql_arena *a, struct sql_table_name name, struct sql_list *tables)
{
    struct sql_relation relation;
    if (!sql_relation_find(a->context, name, &relation)) {
        return;
    }
    const struct table *t = relation.stored;
    if (t == NULL) {
        sql_fail_at(a->context, name.position, SQLSTATE_WRONG_OBJECT_TYPE,
                    "\"%s\" is a system catalog", name.name);
        sql_hint(a->context, "Export its rows with FROM SELECT.");
        return;
    }
    if (sql_failed(a->context) ||
        !sql_need_rights(a->context, ACCESS_SELECT, t->database, t->name)) {
        return;
    }
    if (table_is_temporary(t)) {
        sql_fail_at(a->context, name.position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "temporary table \"%s\" cannot be exported as a table", t->name);
        sql_hint(a->context, "Export its rows with FROM SELECT.");
        return;
    }
    if (!table_is_base_table(t)) {
        sql_fail_at(a->context, name.position, SQLSTATE_WRONG_OBJECT_TYPE, "\"%s\" is not a table",
                    name.name);
        sql_hint(a->context, "Export its rows with FROM SELECT, or export its database.");
        return;
    }
    sql_list_add(a, tables, (void *)(uintptr_t)t);
    export_add_sequences(a, t, tables);
}

static void bind_export(struct sql_binding *b)
{
    static const struct sql_column result = {"result", SQL_TEXT, -1};
    const struct export_tree *tree = b->tree;
    struct export_plan *plan = sql_new(b->arena, 1, sizeof *plan);
    if (tree->select != NULL) {
        plan->query = sql_binding_query(b, tree->select, NULL, 0);
    } else if (tree->database != NULL) {
        bind_database(b->arena, tree->database, &plan->tables);
    } else {
        bind_table(b->arena, tree->table, &plan->tables);
    }
    if (plan->query != NULL && plan->query->column_count == 0) {
        sql_fail(b->arena->context, SQLSTATE_SYNTAX_ERROR, "the query of an export needs a column");
    }
    b->plan = plan;
    b->needs_view |= tree->select == NULL;
    b->columns = tree->path != NULL ? &result : NULL;
    b->column_count = tree->path != NULL ? 1 : 0;
}

static void print_settings(struct sql_arena *a, const struct database *d, struct buf *out)
{
    const char *keep = keep_text_of_database(a, d);
    if (d != NULL && keep != NULL) {
        buf_printf(out, "ALTER DATABASE ");
        sql_quote_name(bytes_str(d->name), out);
        buf_printf(out, " SET " KEEP_SETTING " = '%s';\n", keep);
    }
    struct database_setting setting;
    for (size_t offset = 0; d != NULL && database_next_setting(d, &offset, &setting);) {
        buf_printf(out, "ALTER DATABASE ");
        sql_quote_name(bytes_str(d->name), out);
        buf_printf(out, " SET ");
        sql_quote_name(bytes_str(setting.name), out);
        buf_printf(out, " = ");
        sql_print_string(setting.value, out);
        buf_printf(out, ";\n");
    }
}

static void warn_of_linked(struct sql_execution *x, const char *database)
{
    const struct database *d = NULL;
    for (size_t place = 0;
         (d = policy_next_linked(x->context->catalog, bytes_str(database), &place)) != NULL;) {
        sql_session_notice(x->session, "WARNING", SQLSTATE_WARNING,
                           "the export lacks the retention policy in the linked database \"%s\": "
                           "export that database too",
                           d->name);
    }
}

static void print_head(struct sql_execution *x, struct buf *out)
{
    const struct export_tree *tree = x->tree;
    const struct export_plan *plan = x->plan;
    buf_printf(out, TRANSFER_OPTIONS_LINE);
    transfer_print_dialect(&tree->options, out);
    buf_put_u8(out, '\n');
    if (tree->database != NULL) {
        static const struct database unstored = {.name = SQL_DEFAULT_DATABASE};
        const struct database *d =
            catalog_find_database(x->context->catalog, bytes_str(tree->database));
        sql_print_database(d != NULL ? d : &unstored, out);
        buf_printf(out, ";\n");
        print_settings(x->arena, d, out);
        warn_of_linked(x, tree->database);
    } else {
        buf_printf(out, TRANSFER_DATABASE_LINE);
        sql_quote_name(bytes_str(((const struct table *)plan->tables.items[0])->database), out);
        buf_put_u8(out, '\n');
    }
}

/* Writes 'text' as the file 'name' unless it is empty, and frees 'text'. */
static void put_file(struct exporter *e, const char *name, struct buf *text)
{
    if (text->size > 0 && !sql_failed(e->x->context) &&
        transfer_output_put(&e->output, EXPORT_FILE, bytes_str(name))) {
        export_put_data(e, buf_bytes(text));
    }
    buf_deinit(text);
}

static void print_count(const struct table *t, uint64_t rows, struct buf *meta)
{
    buf_printf(meta, TRANSFER_ROWS_LINE "%" PRIu64 " ", rows);
    sql_quote_name(bytes_str(t->name), meta);
    buf_put_u8(meta, '\n');
}

/* Exports the buckets of all materialized views. Their counts go into 'meta' in the order of the
 * CREATE statements. */
static void export_buckets(struct exporter *e, struct buf *meta)
{
    struct sql_arena *a = e->x->arena;
    struct sql_list relations =
        sql_order_relations(a, ((const struct export_plan *)e->x->plan)->tables);
    bool is_database = ((const struct export_tree *)e->x->tree)->database != NULL;
    for (uint32_t i = 0; is_database && i < relations.count; i++) {
        const struct table *levels[ROLLUP_LEVELS_MAX];
        size_t count = history_levels_of(a->context->catalog, relations.items[i], levels);
        for (size_t k = 0; k < count; k++) {
            sql_list_add(a, &relations, (void *)(uintptr_t)levels[k]);
        }
    }
    for (uint32_t i = 0; i < relations.count && sql_continue(a->context); i++) {
        const struct table *t = relations.items[i];
        struct sql_list statements = {0};
        char dir[EXPORT_TABLE_DIR_SIZE];
        if (!table_is_rollup(t)) {
            continue;
        }
        const char *text = sql_printf(
            a, "SELECT " SQL_BUCKETS_FUNCTION "(%u::regclass) AS \"" SQL_BUCKETS_COLUMN "\"",
            sql_relation_oid(t));
        const struct sql_query *query = sql_parse(a, bytes_str(text), &statements)
                                            ? sql_bind(a, statements.items[0], NULL)
                                            : NULL;
        export_table_dir(t->name, dir);
        print_count(t, query != NULL ? export_query_rows(e, query, dir) : 0, meta);
    }
}

static void export_rules(struct sql_execution *x, struct buf *meta)
{
    const struct export_tree *tree = x->tree;
    if (tree->database != NULL && sql_rule_hooks()->export != NULL) {
        sql_rule_hooks()->export(x, tree->database, meta);
    }
}

static void warn_of_history(struct sql_execution *x, const struct table *t)
{
    const struct export_tree *tree = x->tree;
    if (table_has_history(t) && (tree->is_parquet || tree->database == NULL)) {
        sql_session_notice(
            x->session, "WARNING", SQLSTATE_WARNING,
            "the history of \"%s\" is left out; export the database as CSV to keep it", t->name);
    }
}

/* meta.sql comes last, because it holds the number of rows of each table. */
static uint64_t export_tables(struct exporter *e)
{
    struct sql_context *c = e->x->context;
    const struct export_tree *tree = e->x->tree;
    const struct export_plan *plan = e->x->plan;
    struct buf meta = {0};
    uint64_t total = 0;
    bool has_rows = !transfer_has(e->options, TRANSFER_META_ONLY);
    print_head(e->x, &meta);
    export_print_relations(e, plan->tables, tree->database == NULL, &meta);
    export_rules(e->x, &meta);
    for (uint32_t i = 0; has_rows && i < plan->tables.count && sql_continue(c); i++) {
        const struct table *t = plan->tables.items[i];
        char dir[EXPORT_TABLE_DIR_SIZE] = "";
        if (tree->is_parquet && table_is_rollup(t)) {
            export_parquet_table_dir(t->name, dir);
            uint64_t rows = export_parquet_view(e, t, dir);
            print_count(t, rows, &meta);
            total += rows;
        } else if (tree->is_parquet && table_is_view(t)) {
            sql_session_notice(e->x->session, "NOTICE", SQLSTATE_SUCCESSFUL_COMPLETION,
                               "view \"%s\" gets no Parquet file; export its rows with FROM SELECT",
                               t->name);
        }
        if (!table_is_base_table(t)) {
            continue;
        }
        if (tree->database != NULL) {
            (tree->is_parquet ? export_parquet_table_dir : export_table_dir)(t->name, dir);
        } else if (sql_dependent_rollup(c->catalog, t, NULL) != NULL) {
            sql_session_notice(e->x->session, "NOTICE", SQLSTATE_SUCCESSFUL_COMPLETION,
                               "the materialized views of \"%s\" are left out; export the database "
                               "to keep their buckets",
                               t->name);
        }
        warn_of_history(e->x, t);
        uint64_t rows = (tree->is_parquet ? export_parquet_table : export_table_rows)(e, t, dir);
        print_count(t, rows, &meta);
        total += rows;
    }
    if (has_rows && !tree->is_parquet) {
        export_buckets(e, &meta);
    }
    struct buf order = {0};
    if (has_rows && tree->database != NULL && !tree->is_parquet) {
        export_print_order(e->x->arena, plan->tables, &order);
    }
    put_file(e, EXPORT_ORDER_NAME, &order);
    if (transfer_has(e->options, TRANSFER_DATA_ONLY)) {
        buf_reset(&meta);
    }
    put_file(e, tree->is_parquet ? EXPORT_PARQUET_META_NAME : EXPORT_META_NAME, &meta);
    return total;
}

static uint64_t export_source(struct exporter *e)
{
    const struct export_tree *tree = e->x->tree;
    const struct export_plan *plan = e->x->plan;
    if (!tree->is_parquet) {
        return plan->query != NULL ? export_query_rows(e, plan->query, "") : export_tables(e);
    }
    uint64_t rows = plan->query != NULL ? export_parquet_query(e, plan->query) : export_tables(e);
    if (!sql_failed(e->x->context)) {
        transfer_output_put(&e->output, EXPORT_FILE, bytes_str(EXPORT_PARQUET_END_NAME));
    }
    return rows;
}

static void run_export(struct sql_execution *x)
{
    const struct export_tree *tree = x->tree;
    const struct sql_client *client = sql_session_client(x->session);
    struct exporter e = {x, &tree->options, tree->format, {.x = x}};
    if (!transfer_may_run(x, "EXPORT")) {
        return;
    }
    transfer_notice_ignored(x, e.options);
    if (tree->path != NULL ? !transfer_output_open(&e.output, tree->path, false)
                           : !client->copy_begin(client->self, false, true, 1)) {
        sql_fail_without_client(x->context);
        return;
    }
    uint64_t rows = export_source(&e);
    transfer_output_close(&e.output);
    if (tree->path != NULL) {
        sql_execution_add_texts(x, (const char *const[]){"succeed"});
    } else if (!sql_failed(x->context)) {
        client->copy_end(client->self);
        x->row_count = rows;
    }
}

static const struct sql_statement_kind kinds[] = {
    {"export into csv", "EXPORT", 0, parse_to_files, bind_export, run_export},
    {"export into csv stdout", "EXPORT", SQL_STATEMENT_COUNTS, parse_to_client, bind_export,
     run_export},
    {"export into parquet", "EXPORT", 0, parse_parquet_to_files, bind_export, run_export},
    {"export into parquet stdout", "EXPORT", SQL_STATEMENT_COUNTS, parse_parquet_to_client,
     bind_export, run_export},
};
const struct sql_statement_set sql_export_statements = {kinds, SQL_COUNT(kinds)};
