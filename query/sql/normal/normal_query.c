/* SPDX-License-Identifier: Apache-2.0 */
/* The normal form of FROM, of the select list, and of the clauses that refer to that list. */
#include <stdio.h>

#include "sql/core/sql_guard.h"
#include "sql/normal/normalizer.h"
#include "tsdb/catalog/catalog.h"

enum { NUMBER_SIZE = 12 }; /* bytes of a decimal number with a separator and the terminating zero */

static struct sql_note *note_of(struct sql_normalizer *n, const void *part)
{
    return sql_note_of(&n->notes, part);
}

/* --- FROM --- */

static bool is_taken(const struct sql_normalizer *n, const char *alias)
{
    if (strcmp(alias, "asof") == 0) {
        /* Never use "asof": such a qualifier would make ASOF JOIN parse as an alias and a plain
         * join. */
        return true;
    }
    for (uint32_t i = 0; i < n->aliases.count; i++) {
        sql_charge(SQL_WORK_STEP);
        if (strcmp(n->aliases.items[i], alias) == 0) {
            return true;
        }
    }
    return false;
}

static const char *take_alias(struct sql_normalizer *n, const char *wanted)
{
    char alias[SQL_LIMIT_NAME_SIZE + 1];
    const char *stem = strlen(wanted) + NUMBER_SIZE < sizeof alias ? wanted : "item";
    (void)snprintf(alias, sizeof alias, "%s", wanted);
    for (unsigned number = 1; is_taken(n, alias); number++) {
        (void)snprintf(alias, sizeof alias, "%s_%u", stem, number);
    }
    sql_names_add(n->parser.arena, &n->aliases, alias);
    return n->aliases.items[n->aliases.count - 1];
}

/* Normalizes the table name and column aliases of a FROM item. Returns the name that the item has
 * without an alias. */
static const char *name_item(struct sql_normalizer *n, struct sql_from *from,
                             const struct sql_note *note)
{
    const struct sql_relation *r = &note->relation;
    if (r->stored != NULL) {
        const char *name = sql_normal_depend(n, r->stored, NULL, from->table.position);
        from->table = (struct sql_table_name){.schema = "public", .name = name};
        from->column_aliases = (struct sql_list){0};
    } else if (r->virtual != NULL) {
        from->table = (struct sql_table_name){.schema = sql_virtual_schema(r->virtual),
                                              .name = r->virtual->name};
    } else if (from->kind == SQL_FROM_FUNCTION) {
        from->column_aliases = (struct sql_list){0};
        for (uint32_t i = 0; i < note->names.count; i++) {
            sql_names_add(n->parser.arena, &from->column_aliases,
                          ((struct sql_name *)note->names.items[i])->name);
        }
        return sql_column_label(from->function->args.items[0]);
    }
    return from->kind == SQL_FROM_TABLE ? from->table.name : "unnamed_subquery";
}

static void name_items(struct sql_normalizer *n, struct sql_from *from)
{
    if (from->kind == SQL_FROM_JOIN) {
        from->alias = NULL;
        from->column_aliases = (struct sql_list){0};
        name_items(n, from->left);
        name_items(n, from->right);
        return;
    }
    struct sql_note *note = note_of(n, from);
    const char *own = name_item(n, from, note);
    note->alias = take_alias(n, from->alias != NULL ? from->alias : own);
    bool is_needless = from->kind == SQL_FROM_TABLE && from->column_aliases.count == 0 &&
                       strcmp(note->alias, own) == 0;
    from->alias = is_needless ? NULL : note->alias;
}

/* Returns the ON condition equivalent to USING or NATURAL, or NULL if the join has no common
 * columns. */
static struct sql_node *condition_of_merged(struct sql_normalizer *n, const struct sql_from *from)
{
    struct sql_list merged = note_of(n, from)->names;
    struct sql_node *all = sql_node_new(&n->parser, SQL_NODE_AND, 0, NULL, NULL, NULL);
    for (uint32_t i = 0; i < merged.count; i++) {
        const struct sql_reference *r = ((const struct sql_name *)merged.items[i])->reference;
        sql_node_add(&n->parser, all,
                     sql_node_new(&n->parser, SQL_NODE_OPERATOR, 0,
                                  from->asof && i + 1 == merged.count ? ">=" : "=",
                                  sql_normal_column(n, r->sides[0]),
                                  sql_normal_column(n, r->sides[1])));
    }
    if (merged.count <= 1) {
        return merged.count == 1 ? all->args.items[0] : NULL;
    }
    return all;
}

static void normal_from(struct sql_normalizer *n, struct sql_from *from)
{
    if (from->kind == SQL_FROM_SUBQUERY) {
        sql_normal_select(n, from->select, true);
    } else if (from->kind == SQL_FROM_FUNCTION) {
        sql_normal_nodes(n, from->function->args);
    } else if (from->sample != NULL) {
        sql_normal_nodes(n, from->sample->args);
    } else if (from->kind == SQL_FROM_JOIN) {
        normal_from(n, from->left);
        normal_from(n, from->right);
        from->on = from->on != NULL ? sql_normal_node(n, from->on) : condition_of_merged(n, from);
        if (from->on == NULL && from->join != SQL_JOIN_INNER) {
            from->on = sql_node_new(&n->parser, SQL_NODE_BOOL, 0, "true", NULL, NULL);
        }
        from->natural = false;
        from->using = (struct sql_list){0};
    }
}

/* --- the select list --- */

static void set_label(struct sql_target *t, const char *label)
{
    bool is_own = t->value->kind == SQL_NODE_NAME && strcmp(t->value->text, label) == 0;
    t->alias = is_own ? NULL : label;
}

static struct sql_target *add_target(struct sql_normalizer *n, struct sql_list *targets,
                                     struct sql_node *value, const char *label)
{
    struct sql_target *t = sql_take(n->parser.arena, sizeof *t);
    t->value = value;
    set_label(t, label);
    sql_list_add(n->parser.arena, targets, t);
    return t;
}

/* Expands * into one target per column, or a call such as last(*) into one call per column. */
static void expand_star(struct sql_normalizer *n, struct sql_node *node, struct sql_list *targets)
{
    struct sql_list names = note_of(n, node)->names;
    if (node->kind == SQL_NODE_CALL) {
        node->call->star = false;
        node = sql_normal_node(n, node);
    }
    for (uint32_t i = 0; i < names.count; i++) {
        const struct sql_name *name = names.items[i];
        struct sql_node *value = sql_normal_column(n, name->reference);
        if (node->kind == SQL_NODE_CALL) {
            value = sql_node_new(&n->parser, SQL_NODE_CALL, 0, node->text, value, NULL);
            value->call = node->call;
        }
        add_target(n, targets, value, name->name);
    }
}

static void expand_record(struct sql_normalizer *n, struct sql_node *node, struct sql_list *targets)
{
    struct sql_list labels = note_of(n, node)->labels;
    struct sql_node *record = sql_normal_node(n, node->args.items[0]);
    for (uint32_t i = 0; i < labels.count; i++) {
        add_target(n, targets,
                   sql_node_new(&n->parser, SQL_NODE_FIELD, 0, labels.items[i], record, NULL),
                   labels.items[i]);
    }
}

static void normal_targets(struct sql_normalizer *n, struct sql_select *s, bool has_labels)
{
    static const char unnamed[] = "?column?";
    struct sql_list targets = {0};
    for (uint32_t i = 0; i < s->targets.count; i++) {
        const struct sql_target *t = s->targets.items[i];
        if (t->value->kind == SQL_NODE_FIELD && t->value->selects_all_fields) {
            expand_record(n, t->value, &targets);
        } else if (t->value->kind == SQL_NODE_STAR || sql_is_call_for_all_columns(t->value)) {
            expand_star(n, t->value, &targets);
        } else {
            const char *label = t->alias != NULL ? t->alias : sql_column_label(t->value);
            struct sql_target *added = add_target(n, &targets, sql_normal_item(n, t->value), label);
            if (!has_labels && strcmp(label, unnamed) == 0 &&
                strcmp(sql_column_label(added->value), unnamed) == 0) {
                added->alias = NULL;
            }
        }
    }
    s->targets = targets;
}

/* --- keys --- */

/* Normalizes a key of ORDER BY, DISTINCT ON or GROUP BY. If 'targets' is empty, a reference to the
 * select list always becomes an ordinal number. */
static struct sql_node *normal_key(struct sql_normalizer *n, struct sql_node *node,
                                   struct sql_list targets)
{
    uint32_t number = note_of(n, node)->target;
    if (number == 0) {
        return sql_normal_node(n, node);
    }
    const struct sql_target *t = number <= targets.count ? targets.items[number - 1] : NULL;
    if (t != NULL && t->value->kind == SQL_NODE_NAME) {
        return t->value;
    }
    return sql_node_new(&n->parser, SQL_NODE_NUMBER, 0, sql_printf(n->parser.arena, "%u", number),
                        NULL, NULL);
}

static void normal_group(struct sql_normalizer *n, struct sql_list items, struct sql_list targets)
{
    for (uint32_t i = 0; i < items.count; i++) {
        struct sql_node *item = items.items[i];
        if (item->kind == SQL_NODE_GROUPING || item->kind == SQL_NODE_ROW) {
            normal_group(n, item->args, targets);
        } else {
            items.items[i] = normal_key(n, item, targets);
        }
    }
}

static void normal_clauses(struct sql_normalizer *n, struct sql_select *s)
{
    /* With grouping sets, two equal items of the select list are different keys. */
    struct sql_list targets = sql_has_grouping_sets(s->group) ? (struct sql_list){0} : s->targets;
    s->where = sql_normal_node(n, s->where);
    normal_group(n, s->group, targets);
    s->having = sql_normal_node(n, s->having);
    for (uint32_t i = 0; i < s->windows.count; i++) {
        sql_normal_window(n, s->windows.items[i]);
    }
    for (uint32_t i = 0; i < s->distinct_on.count; i++) {
        s->distinct_on.items[i] = normal_key(n, s->distinct_on.items[i], targets);
    }
    for (uint32_t i = 0; i < s->order.count; i++) {
        struct sql_order *item = s->order.items[i];
        item->value = normal_key(n, item->value, targets);
    }
    s->limit = sql_normal_node(n, s->limit);
    s->offset = sql_normal_node(n, s->offset);
}

void sql_normal_select(struct sql_normalizer *n, struct sql_select *s, bool has_labels)
{
    uint32_t alias_count = n->aliases.count;
    if (s->lockings.count > 0) {
        sql_fail_at(n->parser.arena->context,
                    ((const struct sql_locking *)s->lockings.items[0])->position,
                    SQLSTATE_FEATURE_NOT_SUPPORTED, "locking rows is not supported in a view");
    }
    if (s->from != NULL) {
        name_items(n, s->from);
        normal_from(n, s->from);
    }
    for (uint32_t i = 0; i < s->with.count; i++) {
        sql_normal_select(n, ((struct sql_with *)s->with.items[i])->select, true);
    }
    normal_targets(n, s, has_labels);
    for (uint32_t i = 0; i < s->rows.count; i++) {
        sql_normal_nodes(n, ((struct sql_node *)s->rows.items[i])->args);
    }
    if (s->left != NULL) {
        sql_normal_select(n, s->left, has_labels);
    }
    if (s->right != NULL) {
        sql_normal_select(n, s->right, has_labels);
    }
    normal_clauses(n, s);
    n->aliases.count = alias_count;
}

/* --- the names of a view's columns --- */

/* VALUES cannot name its columns, so it becomes a subquery. */
static void wrap_values(struct sql_normalizer *n, struct sql_select *s, size_t count)
{
    static const char alias[] = "*VALUES*";
    struct sql_arena *a = n->parser.arena;
    struct sql_from *from = sql_new(a, 1, sizeof *from);
    from->kind = SQL_FROM_SUBQUERY;
    from->alias = alias;
    from->select = memcpy(sql_take(a, sizeof *s), s, sizeof *s);
    *s = (struct sql_select){.kind = SQL_SELECT_PLAIN, .from = from};
    for (size_t i = 0; i < count; i++) {
        const char *name = sql_printf(a, "column%zu", i + 1);
        struct sql_node *node = sql_node_new(&n->parser, SQL_NODE_NAME, 0, name, NULL, NULL);
        sql_names_add(n->parser.arena, &node->args, alias);
        sql_names_add(n->parser.arena, &node->args, name);
        add_target(n, &s->targets, node, name);
    }
}

static bool has_default_names(struct sql_arena *a, const struct sql_column *columns, size_t count)
{
    bool same = true;
    for (size_t i = 0; same && i < count; i++) {
        same = strcmp(sql_printf(a, "column%zu", i + 1), columns[i].name) == 0;
    }
    return same;
}

void sql_normal_relabel(struct sql_normalizer *n, struct sql_select *s,
                        const struct sql_column *columns, size_t count)
{
    if (s->kind == SQL_SELECT_VALUES && !has_default_names(n->parser.arena, columns, count)) {
        wrap_values(n, s, count);
    }
    for (uint32_t i = 0; i < s->targets.count && i < count; i++) {
        set_label(s->targets.items[i], columns[i].name);
    }
    if (s->left != NULL) {
        sql_normal_relabel(n, s->left, columns, count);
    }
    if (s->right != NULL && s->right->kind != SQL_SELECT_VALUES) {
        sql_normal_relabel(n, s->right, columns, count);
    }
}
