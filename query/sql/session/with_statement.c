/* SPDX-License-Identifier: Apache-2.0 */
/* Parses the statements that begin like a query, and binds and runs those that combine WITH with
 * INSERT, UPDATE or DELETE. */
#include "sql/session/with_statement.h"

#include "sql/access/rights_table.h"
#include "sql/parser/with_order.h"
#include "sql/session/session_state.h"

enum { INLINED_DEPTH_MAX = SQL_LIMIT_DEPTH / 4 };

struct with_tree {
    struct sql_list items;    /* struct sql_with */
    struct sql_parsed *parts; /* one for each WITH item, and then the main statement */
};

/* --- a query as a part --- */

static void bind_query(struct sql_binding *b)
{
    const struct sql_query *query = sql_binding_statement(b, b->tree, NULL, 0);
    if (query != NULL) {
        b->plan = query;
        b->columns = query->columns;
        b->origins = query->origins;
        b->column_count = query->column_count;
    }
}

static void run_query(struct sql_execution *x)
{
    struct sql_cursor *cursor = sql_cursor_open(x->context, x->plan, x->view, x->parameters);
    struct sql_batch batch;
    while (sql_cursor_next(cursor, &batch) && sql_continue(x->context)) {
        sql_execution_add_batch(x, batch);
        x->row_count += batch.row_count;
    }
    sql_cursor_close(cursor);
}

static const struct sql_statement_kind query_part = {"", "SELECT", 0, NULL, bind_query, run_query};

/* --- binding --- */

static unsigned target_rights_of(const struct sql_with_part *part)
{
    return sql_rule_of_statement(part->parsed->kind->words)->target_rights;
}

/* Binds one part, and copies its result columns and parameter types to 'b'. */
static void bind_part(struct sql_binding *b, struct sql_with_part *part,
                      struct sql_outer_with *visible)
{
    struct sql_context *c = b->arena->context;
    struct sql_binding own = {.session = b->session,
                              .arena = b->arena,
                              .tree = part->parsed->tree,
                              .is_part = true,
                              .outer_with = visible,
                              .parameter_types = b->parameter_types,
                              .parameter_count = b->parameter_count};
    if (!sql_continue(c)) {
        return;
    }
    c->target_rights = target_rights_of(part);
    c->own_scan_position = 0;
    part->parsed->kind->bind(&own);
    b->parameter_types = own.parameter_types;
    b->parameter_count = own.parameter_count;
    b->columns = part->item.columns = own.columns;
    b->column_count = part->item.column_count = own.column_count;
    b->origins = own.origins;
    b->needs_view |= own.needs_view;
    b->reads_replacing |= own.reads_replacing;
    b->has_nanoseconds |= own.has_nanoseconds;
    part->plan = own.plan;
    part->item.has_nanoseconds = own.has_nanoseconds;
    b->first_query = part->query = own.first_query;
}

static void bind_parts(struct sql_binding *b, const struct sql_with_plan *plan)
{
    struct sql_outer_with *visible = b->outer_with;
    for (struct sql_with_part *part = plan->parts; part < plan->parts + plan->count; part++) {
        const struct sql_with *with = part->item.with;
        part->item.previous = visible;
        if (part->item.inlined == NULL) {
            bind_part(b, part, visible);
        }
        if (with != NULL && with->columns.count > part->item.column_count) {
            sql_fail_at(b->arena->context, with->position, SQLSTATE_INVALID_COLUMN_REFERENCE,
                        "WITH query \"%s\" has %zu columns available but %u columns specified",
                        with->name, part->item.column_count, with->columns.count);
        }
        visible = &part->item;
    }
}

static bool may_inline(const struct sql_with_part *part)
{
    return part->parsed->kind == &query_part && part->item.read_position != 0 &&
           !part->item.is_read_again && !part->query->is_volatile && !part->query->locks_rows;
}

/* The inlined queries may all nest in each other, so the sum of their depths is limited. */
static bool choose_inlined(const struct sql_with_plan *plan)
{
    size_t depth = 0;
    for (struct sql_with_part *part = plan->parts; part < plan->parts + plan->count; part++) {
        const struct sql_statement *query = may_inline(part) ? part->parsed->tree : NULL;
        if (query != NULL && depth + query->select->depth <= INLINED_DEPTH_MAX) {
            depth += query->select->depth;
            part->item.inlined = query->select;
        }
    }
    return depth > 0;
}

void sql_bind_with_statement(struct sql_binding *b)
{
    const struct with_tree *tree = b->tree;
    struct sql_with_plan *plan = sql_new(b->arena, 1, sizeof *plan);
    plan->count = tree->items.count + 1;
    plan->parts = sql_new(b->arena, plan->count, sizeof *plan->parts);
    for (size_t i = 0; i < plan->count; i++) {
        plan->parts[i].parsed = &tree->parts[i];
        plan->parts[i].item.with = i < tree->items.count ? tree->items.items[i] : NULL;
    }
    b->plan = plan;
    bind_parts(b, plan);
    if (!sql_failed(b->arena->context) && choose_inlined(plan)) {
        bind_parts(b, plan);
    }
}

/* --- running --- */

bool sql_with_part_runs(const struct sql_with_part *part)
{
    const struct sql_outer_with *item = &part->item;
    return item->with == NULL || item->with->change != NULL ||
           (item->read_position != 0 && item->inlined == NULL);
}

static void init_rows(struct sql_execution *x, const struct sql_outer_with *item,
                      struct sql_with_rows *out)
{
    enum sql_type *types = sql_new(x->arena, item->column_count, sizeof *types);
    for (size_t i = 0; i < item->column_count; i++) {
        types[i] = item->columns[i].type;
    }
    *out = (struct sql_with_rows){.previous = x->context->with_rows, .with = item->with};
    sql_rows_init(&out->rows, x->context, types, item->column_count);
}

static bool changes_rows(const struct sql_with_part *part)
{
    return part->item.with != NULL ? part->item.with->change != NULL
                                   : part->parsed->kind != &query_part;
}

static bool has_several_changes(const struct sql_with_plan *plan)
{
    size_t count = 0;
    for (size_t i = 0; i < plan->count; i++) {
        count += changes_rows(&plan->parts[i]) ? 1 : 0;
    }
    return count > 1;
}

static void run_part(struct sql_execution *x, const struct sql_with_part *part)
{
    x->context->target_rights = target_rights_of(part);
    x->tree = part->parsed->tree;
    x->plan = part->plan;
    x->row_count = 0;
    part->parsed->kind->run(x);
}

void sql_run_with_statement(struct sql_execution *x, bool keeps_rows, uint64_t *row_counts)
{
    const void *tree = x->tree;
    const struct sql_with_plan *plan = x->plan;
    const struct sql_with_rows *outer_rows = x->context->with_rows;
    struct sql_rows *result = x->kept;
    bool has_several = has_several_changes(plan);
    struct sql_with_rows *rows = sql_new(x->arena, plan->count, sizeof *rows);
    for (size_t i = 0; i < plan->count && sql_continue(x->context); i++) {
        const struct sql_with_part *part = &plan->parts[i];
        if (!sql_with_part_runs(part)) {
            continue;
        }
        init_rows(x, &part->item, &rows[i]);
        x->kept = keeps_rows && part->item.with == NULL ? result : &rows[i].rows;
        sql_transaction_begin_part(x->transaction, has_several);
        run_part(x, part);
        x->context->with_rows = &rows[i];
        if (row_counts != NULL) {
            row_counts[i] = x->row_count;
        }
    }
    for (size_t i = 0; i < plan->count; i++) {
        sql_rows_deinit(&rows[i].rows);
    }
    x->context->with_rows = outer_rows;
    x->kept = result;
    x->tree = tree;
    x->plan = plan;
}

static void run_with(struct sql_execution *x)
{
    sql_run_with_statement(x, true, NULL);
}

/* --- parsing --- */

static struct sql_parsed make_query(struct sql_arena *a, struct sql_select *select)
{
    struct sql_statement *statement = sql_new(a, 1, sizeof *statement);
    statement->select = select;
    return (struct sql_parsed){.kind = &query_part, .tree = statement};
}

/* Builds the query "WITH [RECURSIVE] item SELECT * FROM item". */
static struct sql_select *select_item(struct sql_parser *p, struct sql_with *item, bool recursive)
{
    struct sql_list all = {0};
    sql_list_add(p->arena, &all, sql_node_new(p, SQL_NODE_STAR, item->position, NULL, NULL, NULL));
    struct sql_select *select = sql_select_of(p->arena, all);
    select->from = sql_new(p->arena, 1, sizeof *select->from);
    select->from->table = (struct sql_table_name){.name = item->name, .position = item->position};
    sql_list_add(p->arena, &select->with, item);
    select->recursive = recursive;
    select->depth = (uint16_t)(item->select->depth + 1);
    return select;
}

static struct sql_parsed parse_change(struct sql_parser *p)
{
    const struct sql_statement_kind *kind = sql_statement_kind_at(0);
    for (size_t i = 1; !sql_accept(p, kind->words); i++) {
        kind = sql_statement_kind_at(i);
    }
    return (struct sql_parsed){.kind = kind, .tree = kind->parse(p)};
}

static void check_names(struct sql_context *c, struct sql_list items)
{
    for (uint32_t i = 0; i < items.count && !sql_failed(c); i++) {
        const struct sql_with *item = items.items[i];
        for (uint32_t k = 0; k < i; k++) {
            if (strcmp(((const struct sql_with *)items.items[k])->name, item->name) == 0) {
                sql_fail_at(c, item->position, SQLSTATE_DUPLICATE_ALIAS,
                            "WITH query name \"%s\" specified more than once", item->name);
            }
        }
        if (i == SQL_LIMIT_DEPTH) {
            sql_fail_at(c, item->position, SQLSTATE_STATEMENT_TOO_COMPLEX,
                        "a WITH clause may have at most %d queries", SQL_LIMIT_DEPTH);
        }
    }
}

/* The statement has the command tag of its main part. */
static struct sql_parsed make_with(struct sql_parser *p, struct sql_with_clause clause,
                                   struct sql_parsed last)
{
    struct with_tree *tree = sql_take(p->arena, sizeof *tree);
    tree->items = clause.items;
    tree->parts = sql_new(p->arena, clause.items.count + 1, sizeof *tree->parts);
    tree->parts[clause.items.count] = last;
    check_names(p->arena->context, clause.items);
    for (uint32_t i = 0; i < clause.items.count; i++) {
        struct sql_with *item = clause.items.items[i];
        tree->parts[i] = item->change != NULL
                             ? *item->change
                             : make_query(p->arena, select_item(p, item, clause.recursive));
    }
    struct sql_statement_kind *kind = sql_take(p->arena, sizeof *kind);
    *kind = (struct sql_statement_kind){
        "",   last.kind->tag,          SQL_STATEMENT_COUNTS | SQL_STATEMENT_WRITES,
        NULL, sql_bind_with_statement, run_with};
    return (struct sql_parsed){.kind = kind, .tree = tree};
}

static bool has_change(struct sql_with_clause clause)
{
    bool found = false;
    for (uint32_t i = 0; i < clause.items.count; i++) {
        found |= ((const struct sql_with *)clause.items.items[i])->change != NULL;
    }
    return found;
}

static void parse_item(struct sql_parser *p, struct sql_with *item)
{
    struct sql_with_clause own = sql_parse_with(p, NULL);
    if (!sql_at_change(p)) {
        item->select = sql_parse_select_with(p, own);
        return;
    }
    struct sql_parsed *change = sql_take(p->arena, sizeof *change);
    uint32_t position = p->token.position;
    *change = parse_change(p);
    if (own.items.count > 0) {
        sql_claim_table_uses(p, own.items, position);
        *change = make_with(p, own, *change);
    }
    item->change = change;
}

void sql_parse_with_statement(struct sql_parser *p, struct sql_parsed *out)
{
    struct sql_statement *query = sql_new(p->arena, 1, sizeof *query);
    sql_parse_explain(p, query);
    struct sql_with_clause clause = sql_parse_with(p, parse_item);
    if (sql_at_change(p)) {
        *out = make_with(p, clause, parse_change(p));
    } else if (has_change(clause)) {
        struct sql_select *select = sql_parse_select_with(p, (struct sql_with_clause){0});
        *out = make_with(p, clause, make_query(p->arena, select));
    } else {
        struct sql_into into = {.select_position = p->token.position};
        p->into = query->explain ? NULL : &into;
        into.select = query->select = sql_parse_select_with(p, clause);
        p->into = NULL;
        out->kind = query->explain ? &sql_explain_kind : &sql_query_kind;
        out->tree = query;
        if (into.name.name != NULL) {
            out->kind = &sql_select_into_kind;
            out->tree = memcpy(sql_take(p->arena, sizeof into), &into, sizeof into);
        }
        return;
    }
    if (query->explain) {
        out->kind = sql_explain_changes_kind(query);
    }
}
