/* SPDX-License-Identifier: Apache-2.0 */
/* Finds out which columns an expression reads, by binding it where only those columns are readable. The
 * binder's own rules then decide about aliases and about names inside subqueries. */
#include "sql/dml/row_changes.h"

enum visible { NO_COLUMN, THE_TIME, THE_TAGS, COLUMNS_AND_KEY, TAGS_AND_OTHERS };

static struct sql_from *make_source(struct sql_arena *a, const struct sql_changed_table *t,
                                    enum visible visible)
{
    if (visible == TAGS_AND_OTHERS) {
        return sql_make_join(a, make_source(a, t, THE_TAGS), t->others);
    }
    struct sql_list columns = {0};
    if (visible == THE_TIME) {
        sql_list_add(a, &columns, sql_make_name(a, t->table->columns[0].name));
    } else if (visible == THE_TAGS) {
        sql_add_tag_names(a, t->table, false, &columns);
    } else if (visible == COLUMNS_AND_KEY) {
        for (size_t i = 0; i < t->table->column_count; i++) {
            sql_list_add(a, &columns, sql_make_name(a, t->table->columns[i].name));
        }
        sql_add_tag_names(a, t->table, true, &columns);
    }
    const char *alias = t->from->alias != NULL ? t->from->alias : t->from->table.name;
    struct sql_from *source = sql_make_subquery(a, columns, columns.count > 0 ? t->from : NULL,
                                                alias, (struct sql_list){0});
    source->supplied = t->table; /* so that the binder refuses its other columns */
    return source;
}

/* Whether 'value' reads only the 'visible' columns. A volatile expression does not qualify, because
 * it may differ from row to row. */
static bool reads_only(const struct sql_changed_table *t, struct sql_node *value,
                       enum visible visible)
{
    const struct sql_context *outer = t->binding->arena->context;
    struct sql_context c;
    sql_context_init(&c, outer->settings, outer->catalog);
    c.target_rights = outer->target_rights;
    c.own_scan_position = outer->own_scan_position;
    struct sql_arena a = {.context = &c};
    struct sql_list one = {0};
    sql_list_add(&a, &one, sql_make_node(&a, SQL_NODE_NUMBER, "1", NULL, NULL));
    struct sql_statement probe = {.select = sql_select_of(&a, one)};
    probe.select->from = make_source(&a, t, visible);
    probe.select->where = sql_make_node(&a, SQL_NODE_IS, "null", value, NULL);
    struct sql_bind_options options = {.parameter_types = t->binding->parameter_types,
                                       .parameter_count = t->binding->parameter_count,
                                       .outer_with = t->binding->outer_with};
    const struct sql_query *query = sql_bind(&a, &probe, &options);
    bool found = query != NULL && !query->is_volatile;
    sql_arena_deinit(&a);
    sql_context_deinit(&c);
    return found;
}

bool sql_depends_only_on_tags(const struct sql_changed_table *t, struct sql_node *value)
{
    return reads_only(t, value, t->others != NULL ? TAGS_AND_OTHERS : THE_TAGS);
}

bool sql_may_read_changing_tag(const struct sql_changed_table *t, struct sql_node *where)
{
    return where != NULL && t->table->tag_count > t->table->primary_count &&
           !reads_only(t, where, COLUMNS_AND_KEY);
}

static bool is_comparison(const struct sql_node *node)
{
    static const char *const operators[] = {"=", "<", "<=", ">", ">="};
    bool found = false;
    for (size_t i = 0; i < SQL_COUNT(operators) && node->kind == SQL_NODE_OPERATOR; i++) {
        found = found || strcmp(node->text, operators[i]) == 0;
    }
    return found && node->args.count == 2;
}

/* Whether a condition that reads only the time column selects one contiguous time range. */
static bool is_range(const struct sql_changed_table *t, const struct sql_node *node)
{
    if (!is_comparison(node) && node->kind != SQL_NODE_BETWEEN) {
        return false;
    }
    size_t names = 0;
    for (uint32_t i = 0; i < node->args.count; i++) {
        struct sql_node *operand = node->args.items[i];
        if (operand->kind == SQL_NODE_NAME) {
            names++;
        } else if (!reads_only(t, operand, NO_COLUMN)) {
            return false;
        }
    }
    return names == 1;
}

/* --- conditions by what they select --- */

static struct sql_node *make_bound(struct sql_arena *a, const char *comparison,
                                   struct sql_node *time, struct sql_node *value)
{
    return sql_make_node(a, SQL_NODE_OPERATOR, comparison, time, value);
}

/* Adds a comparison or a BETWEEN to out->starts, out->upper_bounds or both. 'is_left': the time is its
 * first operand. Returns the upper bound, or NULL. */
static struct sql_node *add_bounds(struct sql_arena *a, struct sql_node *node, bool is_left,
                                   struct sql_condition_parts *out)
{
    bool is_between = node->kind == SQL_NODE_BETWEEN;
    if (is_between || node->text[0] == '=') {
        struct sql_node *time = node->args.items[is_left ? 0 : 1];
        struct sql_node *low = node->args.items[is_left ? 1 : 0];
        sql_list_add(a, &out->starts, make_bound(a, ">=", time, low));
        node = make_bound(a, "<=", time, is_between ? node->args.items[2] : low);
    } else if ((node->text[0] == '<') != is_left) {
        sql_list_add(a, &out->starts, node);
        return NULL;
    }
    sql_list_add(a, &out->upper_bounds, node);
    return node;
}

/* Adds a condition that reads only the time column to out->starts, out->ends or both. Returns
 * whether it is only an upper bound. */
static bool sort_time_condition(const struct sql_changed_table *t, struct sql_node *node,
                                struct sql_condition_parts *out)
{
    struct sql_arena *a = t->binding->arena;
    bool is_between = node->kind == SQL_NODE_BETWEEN;
    bool has_range = is_range(t, node);
    bool is_left = has_range && ((struct sql_node *)node->args.items[0])->kind == SQL_NODE_NAME;
    out->is_range &= has_range;
    if (!has_range || (is_between && (node->is_symmetric || !is_left))) {
        out->has_odd_times = true;
        sql_list_add(a, &out->inexact, node);
        sql_list_add(a, &out->ends, node);
        return false;
    }
    /* Deleting one exact time, even the oldest, is a correction and not a purge of old rows. */
    out->is_of_time &= is_between || node->text[0] != '=';
    uint32_t start_count = out->starts.count;
    struct sql_node *end = add_bounds(a, node, is_left, out);
    if (end != NULL) {
        sql_list_add(a, &out->ends, end);
    }
    return out->starts.count == start_count;
}

static void sort_condition(const struct sql_changed_table *t, struct sql_node *node,
                           struct sql_condition_parts *out)
{
    if (node->kind == SQL_NODE_AND) {
        for (uint32_t i = 0; i < node->args.count; i++) {
            sort_condition(t, node->args.items[i], out);
        }
    } else if (reads_only(t, node, THE_TAGS)) {
        sql_list_add(t->binding->arena, &out->of_tags, node);
        out->selects_series |= !reads_only(t, node, NO_COLUMN);
        out->is_of_time &= !out->selects_series;
    } else if (reads_only(t, node, THE_TIME)) {
        out->is_prefix &= sort_time_condition(t, node, out);
    } else {
        out->has_others = true;
        out->is_range = false;
        sql_list_add(t->binding->arena, &out->inexact, node);
    }
}

struct sql_condition_parts sql_sort_conditions(const struct sql_changed_table *t,
                                               struct sql_node *where)
{
    struct sql_condition_parts out = {
        .has_others = t->others != NULL, .is_range = true, .is_of_time = true, .is_prefix = true};
    if (where != NULL) {
        sort_condition(t, where, &out);
    }
    out.is_of_time &= out.ends.count > 0 && !out.has_others;
    out.is_prefix &= out.is_of_time;
    return out;
}

/* --- what an inexact condition implies --- */

enum { BRANCHES_MAX = 64 }; /* each branch is bound several times */

/* Whether a value that reads only the time never falls as the time rises. */
static bool is_rounded_time(const struct sql_changed_table *t, const struct sql_node *node)
{
    bool rounds = node->kind == SQL_NODE_CAST
                      ? node->type->type == SQL_DATE
                      : node->kind == SQL_NODE_CALL && node->args.count == 2 &&
                            (strcmp(node->text, "date_trunc") == 0 ||
                             strcmp(node->text, "time_bucket") == 0) &&
                            reads_only(t, node->args.items[0], NO_COLUMN);
    return rounds &&
           ((struct sql_node *)node->args.items[node->args.count - 1])->kind == SQL_NODE_NAME;
}

static bool bounds_rounded_time(const struct sql_changed_table *t, struct sql_node *node)
{
    bool bounds =
        (is_comparison(node) || (node->kind == SQL_NODE_BETWEEN && !node->is_symmetric)) &&
        is_rounded_time(t, node->args.items[0]) && reads_only(t, node, THE_TIME);
    for (uint32_t i = 1; bounds && i < node->args.count; i++) {
        bounds = reads_only(t, node->args.items[i], NO_COLUMN);
    }
    return bounds;
}

/* Returns the alternatives of an OR, or of an IN on the time. Any other condition has none. */
static struct sql_list branches_of(const struct sql_changed_table *t, struct sql_node *node)
{
    struct sql_arena *a = t->binding->arena;
    struct sql_list branches = {0};
    if (node->args.count > BRANCHES_MAX) {
        return branches;
    }
    bool lists_times = node->kind == SQL_NODE_IN && reads_only(t, node, THE_TIME);
    for (uint32_t i = 1; lists_times && i < node->args.count; i++) {
        sql_list_add(a, &branches, make_bound(a, "=", node->args.items[0], node->args.items[i]));
    }
    return node->kind == SQL_NODE_OR ? node->args : branches;
}

/* If every branch has a lower bound, one of those holds. The same goes for the other two lists. */
static void add_alternatives(const struct sql_changed_table *t, struct sql_list branches,
                             struct sql_condition_parts *out)
{
    struct sql_arena *a = t->binding->arena;
    struct sql_list *const implied[] = {&out->of_tags, &out->starts, &out->upper_bounds};
    struct sql_list found[SQL_COUNT(implied)] = {{0}};
    for (uint32_t i = 0; i < branches.count; i++) {
        struct sql_condition_parts branch = sql_sort_conditions(t, branches.items[i]);
        sql_add_implied_conditions(t, &branch);
        const struct sql_list own[] = {branch.of_tags, branch.starts, branch.upper_bounds};
        for (size_t k = 0; k < SQL_COUNT(own); k++) {
            if (own[k].count > 0) {
                sql_list_add(a, &found[k], sql_make_and(a, own[k]));
            }
        }
    }
    for (size_t k = 0; k < SQL_COUNT(implied); k++) {
        if (branches.count > 0 && found[k].count == branches.count) {
            struct sql_node *any = sql_make_node(a, SQL_NODE_OR, NULL, NULL, NULL);
            any->args = found[k];
            sql_list_add(a, implied[k], branches.count > 1 ? any : found[k].items[0]);
        }
    }
}

void sql_add_implied_conditions(const struct sql_changed_table *t,
                                struct sql_condition_parts *parts)
{
    for (uint32_t i = 0; i < parts->inexact.count; i++) {
        struct sql_node *node = parts->inexact.items[i];
        if (bounds_rounded_time(t, node)) {
            (void)add_bounds(t->binding->arena, node, true, parts);
        } else {
            add_alternatives(t, branches_of(t, node), parts);
        }
    }
}
