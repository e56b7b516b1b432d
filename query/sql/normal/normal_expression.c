/* SPDX-License-Identifier: Apache-2.0 */
/* The normal form of names, literals, casts and predicates. */
#include "sql/catalog/sql_class.h"
#include "sql/catalog/sql_temporary_names.h"
#include "sql/functions/summaries/sql_summary.h"
#include "sql/normal/normalizer.h"
#include "sql/parser/grammar.h"

/* Which implicit conversions of a node are spelled out. A quoted literal always gets its type. */
enum casts {
    CASTS_NONE,
    /* Only the casts that PostgreSQL also needs; it has operators for mixed integer types. */
    CASTS_OF_OPERAND,
    CASTS_ALL,
};

static struct sql_node *normal(struct sql_normalizer *n, struct sql_node *node, enum casts casts);

static struct sql_context *context_of(const struct sql_normalizer *n)
{
    return n->parser.arena->context;
}

static struct sql_note *note_of(struct sql_normalizer *n, const void *part)
{
    return sql_note_of(&n->notes, part);
}

static struct sql_node *node_of(struct sql_normalizer *n, enum sql_node_kind kind, const char *text,
                                struct sql_node *first, struct sql_node *second)
{
    return sql_node_new(&n->parser, kind, 0, text, first, second);
}

static struct sql_node *cast_of(struct sql_normalizer *n, struct sql_node *value,
                                enum sql_type type)
{
    return sql_cast_node(&n->parser, value,
                         (struct sql_type_name){type, -1, sql_type_info(type)->name}, 0);
}

static void refuse(struct sql_normalizer *n, const struct sql_node *node, const char *what)
{
    sql_fail_at(context_of(n), node->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                "%s is not supported in a view", what);
}

/* --- names --- */

const char *sql_normal_depend(struct sql_normalizer *n, const struct table *t, const char *field,
                              uint32_t position)
{
    if (table_is_temporary(t) && !database_is_temporary(n->database)) {
        (void)sql_refuse_temporary(context_of(n), t, "be read by a view");
    } else if (strcmp(t->database, n->database) != 0 && !database_is_temporary(n->database)) {
        sql_fail_at(context_of(n), position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "a view in database \"%s\" cannot read %s.%s", n->database, t->database,
                    t->name);
        sql_hint(context_of(n), "Create the view in the database of its tables.");
    }
    const char *name = field != NULL ? field : t->name;
    for (const struct sql_renaming *r = &n->renaming; r != NULL; r = r->next) {
        if (r->relation != NULL && r->relation->id == t->id &&
            (field == NULL || r->field == NULL ? field == r->field
                                               : strcmp(field, r->field) == 0)) {
            name = r->name;
        }
    }
    struct stored_index index;
    bool is_listed = field != NULL && table_find_field(t, bytes_str(field), &index) &&
                     !table_field_is_hidden(t, index);
    struct dependency *d = sql_take(n->parser.arena, sizeof *d);
    *d = (struct dependency){table_relation_id(t), is_listed ? name : NULL};
    sql_list_add(n->parser.arena, &n->dependencies, d);
    return name;
}

static void add_part(struct sql_normalizer *n, struct sql_node *node, const char *part)
{
    sql_list_add(n->parser.arena, &node->args, (void *)(uintptr_t)part);
    node->text = part;
}

static struct sql_node *merged_column(struct sql_normalizer *n, const struct sql_reference *r)
{
    if (r->from->join == SQL_JOIN_FULL) {
        return node_of(n, SQL_NODE_CALL, "coalesce", sql_normal_column(n, r->sides[0]),
                       sql_normal_column(n, r->sides[1]));
    }
    const struct sql_reference *side = r->sides[r->from->join == SQL_JOIN_RIGHT ? 1 : 0];
    struct sql_node *column = sql_normal_column(n, side);
    return side->type != r->type ? cast_of(n, column, r->type) : column;
}

struct sql_node *sql_normal_column(struct sql_normalizer *n, const struct sql_reference *r)
{
    if (r->from != NULL && r->from->kind == SQL_FROM_JOIN) {
        return merged_column(n, r);
    }
    struct sql_node *node = node_of(n, SQL_NODE_NAME, NULL, NULL, NULL);
    const struct sql_note *item = r->from != NULL ? note_of(n, r->from) : NULL;
    if (item != NULL) {
        add_part(n, node, item->alias);
    }
    add_part(n, node,
             item != NULL && item->relation.stored != NULL
                 ? sql_normal_depend(n, item->relation.stored, r->column, 0)
                 : r->column);
    return node;
}

static struct sql_node *whole_row(struct sql_normalizer *n, struct sql_node *node,
                                  struct sql_list names)
{
    const struct sql_name *first = names.count > 0 ? names.items[0] : NULL;
    bool is_one_item = first != NULL;
    for (uint32_t i = 0; is_one_item && i < names.count; i++) {
        const struct sql_name *name = names.items[i];
        is_one_item = name->reference->from == first->reference->from &&
                      name->reference->sides[0] == NULL &&
                      strcmp(name->reference->column, name->name) == 0;
    }
    if (!is_one_item) {
        refuse(n, node, "the whole row of a join, or of a table with aliases for its columns,");
        return node;
    }
    if (first->is_function) {
        return sql_normal_column(n, first->reference);
    }
    struct sql_node *star = node_of(n, SQL_NODE_STAR, NULL, NULL, NULL);
    add_part(n, star, note_of(n, first->reference->from)->alias);
    return star;
}

/* Normalizes a column reference. A name that the binder did not annotate is a keyword, such as the
 * method of interpolate(), and stays unchanged. */
static struct sql_node *normal_name(struct sql_normalizer *n, struct sql_node *node)
{
    const struct sql_note *note = note_of(n, node);
    if (note->is_whole_row) {
        return whole_row(n, node, note->names);
    }
    const struct sql_name *name = note->names.count > 0 ? note->names.items[0] : NULL;
    if (name != NULL && name->reference == NULL) {
        refuse(n, node, "an expression in the ORDER BY of VALUES or of a set operation");
        return node;
    }
    return name != NULL ? sql_normal_column(n, name->reference) : node;
}

/* --- literals --- */

static const char *relation_text(struct sql_normalizer *n, const struct sql_node *node,
                                 const struct sql_expr *value)
{
    struct sql_relation r = {0};
    if (value->type == SQL_REGCLASS) {
        r = sql_relation_of_oid(context_of(n), value->constant.value.integer);
    }
    struct buf text = {0};
    if (r.stored != NULL) {
        buf_printf(&text, "%s.", sql_schema_of(r.stored));
        sql_quote_name(bytes_str(sql_normal_depend(n, r.stored, NULL, node->position)), &text);
    } else if (r.virtual != NULL) {
        buf_printf(&text, "%s.%s", sql_virtual_schema(r.virtual), r.virtual->name);
    } else {
        refuse(n, node, "a constant of type regclass that is no table, view or sequence");
    }
    return sql_keep_buf(n->parser.arena, &text);
}

/* The text of a constant, in a form that no setting affects. */
static const char *constant_text(struct sql_normalizer *n, const struct sql_node *node,
                                 const struct sql_expr *value)
{
    enum sql_type item = value->type >= SQL_ARRAY ? sql_type_element(value->type) : value->type;
    if (item == SQL_REGCLASS && !n->is_of_table) {
        return relation_text(n, node, value);
    }
    if (item == SQL_REGCLASS || (item >= SQL_REGTYPE && item <= SQL_REGROLE)) {
        return node->text;
    }
    struct sql_settings settings = *context_of(n)->settings;
    settings.zone = NULL;
    settings.interval_style = SQL_INTERVAL_POSTGRES;
    const struct sql_context neutral = {
        .settings = &settings, .catalog = context_of(n)->catalog, .all_digits = true};
    struct buf text = {0};
    sql_format(&neutral, value->type, value->constant.value, &text);
    return sql_keep_buf(n->parser.arena, &text);
}

static struct sql_node *constant_node(struct sql_normalizer *n, struct sql_node *node,
                                      const struct sql_expr *value)
{
    if (node->kind == SQL_NODE_NULL) {
        return cast_of(n, node, value->type);
    }
    if (value->type == SQL_BOOL) {
        return node_of(n, SQL_NODE_BOOL, value->constant.value.integer != 0 ? "true" : "false",
                       NULL, NULL);
    }
    const char *text = constant_text(n, node, value);
    bool is_bare = text[0] != '-' && (value->type == SQL_INT4 ||
                                      (value->type == SQL_NUMERIC && strchr(text, '.') != NULL));
    struct sql_node *literal =
        node_of(n, is_bare ? SQL_NODE_NUMBER : SQL_NODE_STRING, text, NULL, NULL);
    return is_bare ? literal : cast_of(n, literal, value->type);
}

/* Returns the typed constant that the binder made of a quoted literal or SQL NULL. Returns NULL if
 * the literal has no single type. */
static const struct sql_expr *typed_literal(const struct sql_note *note)
{
    const struct sql_expr *e = note->has_several_types ? NULL : note->converted;
    return e != NULL && sql_type_info(e->type)->category != 'P' ? e : NULL;
}

static void normal_cast(struct sql_normalizer *n, struct sql_node *node)
{
    struct sql_node *operand = node->args.items[0];
    const struct sql_expr *value = typed_literal(note_of(n, operand));
    if (operand->kind == SQL_NODE_STRING && value != NULL) {
        operand->text = constant_text(n, operand, value);
    } else if (operand->kind != SQL_NODE_NULL) {
        node->args.items[0] = normal(n, operand, CASTS_NONE);
    }
}

/* --- predicates --- */

static void normal_args(struct sql_normalizer *n, struct sql_node *node, uint32_t first,
                        enum casts casts)
{
    for (uint32_t i = first; i < node->args.count; i++) {
        node->args.items[i] = normal(n, node->args.items[i], casts);
    }
}

/* Normalizes BETWEEN. The tested value gets no cast, because it is compared several times, possibly
 * as different types. */
static struct sql_node *normal_between(struct sql_normalizer *n, struct sql_node *node)
{
    struct sql_node *value = normal(n, node->args.items[0], CASTS_NONE);
    node->args.items[0] = value;
    normal_args(n, node, 1, CASTS_OF_OPERAND);
    if (node->is_symmetric || value->kind != SQL_NODE_NAME) {
        return node;
    }
    return node_of(n, SQL_NODE_AND, NULL,
                   node_of(n, SQL_NODE_OPERATOR, ">=", value, node->args.items[1]),
                   node_of(n, SQL_NODE_OPERATOR, "<=", value, node->args.items[2]));
}

/* The type of the items of IN, if they read no column and can form an array. Else SQL_NONE. */
static enum sql_type list_type(struct sql_normalizer *n, const struct sql_node *in)
{
    enum sql_type type = SQL_NONE;
    for (uint32_t i = 1; i < in->args.count; i++) {
        const struct sql_note *note = note_of(n, in->args.items[i]);
        const struct sql_expr *e = note->converted != NULL ? note->converted : note->value;
        if (e == NULL || e->traits != 0 || note->has_several_types || (i > 1 && e->type != type) ||
            sql_type_storage(e->type) == SQL_AS_ARRAY) {
            return SQL_NONE;
        }
        type = e->type;
    }
    return type;
}

/* For a varchar IN a list of string literals, PostgreSQL prints a varchar array cast to text[].
 * Rewrites 'array' into that form. */
static struct sql_node *as_varchars(struct sql_normalizer *n, struct sql_node *array)
{
    for (uint32_t i = 0; i < array->args.count; i++) {
        const struct sql_node *item = array->args.items[i];
        if (item->kind != SQL_NODE_CAST || item->type->type != SQL_TEXT ||
            ((const struct sql_node *)item->args.items[0])->kind != SQL_NODE_STRING) {
            return array;
        }
    }
    for (uint32_t i = 0; i < array->args.count; i++) {
        const struct sql_node *item = array->args.items[i];
        array->args.items[i] = cast_of(n, item->args.items[0], SQL_VARCHAR);
    }
    return cast_of(n, array, SQL_ARRAY_OF(SQL_TEXT));
}

static struct sql_node *normal_in(struct sql_normalizer *n, struct sql_node *node, bool negated)
{
    const struct sql_expr *left = note_of(n, node->args.items[0])->value;
    bool is_array = node->args.count > 2 && left != NULL && list_type(n, node) != SQL_NONE;
    node->args.items[0] = normal(n, node->args.items[0], CASTS_NONE);
    normal_args(n, node, 1, is_array ? CASTS_ALL : CASTS_NONE);
    const char *comparison = negated ? "<>" : "=";
    if (node->args.count == 2) {
        return node_of(n, SQL_NODE_OPERATOR, comparison, node->args.items[0], node->args.items[1]);
    }
    if (!is_array) {
        return negated ? node_of(n, SQL_NODE_NOT, NULL, node, NULL) : node;
    }
    struct sql_node *array = node_of(n, SQL_NODE_ARRAY, NULL, NULL, NULL);
    array->args = (struct sql_list){node->args.items + 1, node->args.count - 1, 0};
    struct sql_node *test = node_of(n, SQL_NODE_QUANTIFIED, comparison, node->args.items[0],
                                    left->type == SQL_VARCHAR ? as_varchars(n, array) : array);
    test->is_for_all = negated;
    return test;
}

/* --- calls and the other kinds --- */

void sql_normal_nodes(struct sql_normalizer *n, struct sql_list nodes)
{
    for (uint32_t i = 0; i < nodes.count; i++) {
        nodes.items[i] = sql_normal_node(n, nodes.items[i]);
    }
}

static void normal_order(struct sql_normalizer *n, struct sql_list order)
{
    for (uint32_t i = 0; i < order.count; i++) {
        struct sql_order *item = order.items[i];
        item->value = sql_normal_node(n, item->value);
    }
}

void sql_normal_window(struct sql_normalizer *n, struct sql_window *w)
{
    sql_normal_nodes(n, w->partition);
    normal_order(n, w->order);
    for (size_t i = 0; i < SQL_COUNT(w->offsets); i++) {
        w->offsets[i] = sql_normal_node(n, w->offsets[i]);
    }
}

static void normal_call(struct sql_normalizer *n, struct sql_node *node)
{
    bool unifies = strcmp(node->text, "coalesce") == 0 || strcmp(node->text, "greatest") == 0 ||
                   strcmp(node->text, "least") == 0;
    bool has_order = node->call != NULL && node->call->order.count > 0;
    /* With DISTINCT, an argument must stay equal to its sort key. */
    enum casts casts = has_order && node->call->distinct ? CASTS_NONE : CASTS_OF_OPERAND;
    for (uint32_t i = 0; i < node->args.count; i++) {
        struct sql_node *arg = node->args.items[i];
        /* Two arguments must not get a cast: the field of EXTRACT, and the literal time limit in
         * last(value, 'time'), which a cast would turn into the ordering argument of last(value,
         * ts). */
        bool stays = (i == 0 && strcmp(node->text, "extract") == 0) ||
                     (i == 1 && strcmp(node->text, "last") == 0 && arg->kind <= SQL_NODE_STRING);
        const struct sql_expr *value = typed_literal(note_of(n, arg));
        if (!stays) {
            node->args.items[i] = normal(n, arg, unifies ? CASTS_ALL : casts);
        } else if (arg->kind == SQL_NODE_STRING && value != NULL) {
            arg->text = constant_text(n, arg, value);
        }
    }
    if (node->call != NULL) {
        normal_order(n, node->call->order);
        node->call->filter = sql_normal_node(n, node->call->filter);
    }
    if (node->call != NULL && node->call->over != NULL) {
        sql_normal_window(n, node->call->over);
    }
}

static void normal_case(struct sql_normalizer *n, struct sql_node *node)
{
    uint32_t first = node->has_operand ? 1 : 0;
    for (uint32_t i = 0; i < node->args.count; i++) {
        bool is_result = i + 1 == node->args.count || (i >= first && (i - first) % 2 == 1);
        node->args.items[i] = normal(n, node->args.items[i], is_result ? CASTS_ALL : CASTS_NONE);
    }
}

static void normal_parts(struct sql_normalizer *n, struct sql_node *node)
{
    if (node->kind == SQL_NODE_CAST) {
        normal_cast(n, node);
    } else if (node->kind == SQL_NODE_CALL) {
        normal_call(n, node);
    } else if (node->kind == SQL_NODE_CASE) {
        normal_case(n, node);
    } else if (node->kind == SQL_NODE_ROW) {
        for (uint32_t i = 0; i < node->args.count; i++) {
            node->args.items[i] = sql_normal_item(n, node->args.items[i]);
        }
    } else if (node->kind == SQL_NODE_ARRAY) {
        normal_args(n, node, 0, CASTS_ALL);
    } else {
        bool has_operands = node->kind == SQL_NODE_OPERATOR || node->kind == SQL_NODE_DISTINCT ||
                            node->kind == SQL_NODE_QUANTIFIED || node->kind == SQL_NODE_NAMED;
        normal_args(n, node, 0, has_operands ? CASTS_OF_OPERAND : CASTS_NONE);
    }
    if (sql_node_has_query(node)) {
        sql_normal_select(n, node->select, false);
    }
}

static struct sql_node *normal_value(struct sql_normalizer *n, struct sql_node *node)
{
    const struct sql_note *note = note_of(n, node);
    if (node->kind == SQL_NODE_NAME || node->kind == SQL_NODE_STAR) {
        return normal_name(n, node);
    }
    if (n->is_of_table) {
        normal_parts(n, node);
        return node;
    }
    if (node->kind == SQL_NODE_NUMBER && note->value != NULL) {
        return constant_node(n, node, note->value);
    }
    if (node->kind == SQL_NODE_PARAMETER) {
        sql_fail_at(context_of(n), node->position, SQLSTATE_UNDEFINED_PARAMETER,
                    "there is no parameter $%s", node->text);
    }
    if (node->kind == SQL_NODE_BETWEEN) {
        return normal_between(n, node);
    }
    bool negated = node->kind == SQL_NODE_NOT;
    struct sql_node *inner = negated ? node->args.items[0] : node;
    if (inner->kind == SQL_NODE_IN) {
        return normal_in(n, inner, negated);
    }
    normal_parts(n, node);
    return node;
}

static bool operand_shows_cast(enum sql_type from, enum sql_type to)
{
    if (from == SQL_VARCHAR || from == SQL_BPCHAR) {
        return to == SQL_TEXT;
    }
    return from >= SQL_INT2 && from <= SQL_NUMERIC && to >= SQL_NUMERIC && to <= SQL_FLOAT8;
}

static struct sql_node *normal(struct sql_normalizer *n, struct sql_node *node, enum casts casts)
{
    if (node == NULL || !sql_continue(context_of(n))) {
        return node;
    }
    const struct sql_note *note = note_of(n, node);
    const struct sql_expr *converted = typed_literal(note);
    if (node->kind == SQL_NODE_STRING || (node->kind == SQL_NODE_NULL && !n->is_of_table)) {
        return converted != NULL ? constant_node(n, node, converted) : node;
    }
    struct sql_node *result = normal_value(n, node);
    bool shows = converted != NULL && note->is_implicit && !n->is_of_table &&
                 (casts == CASTS_ALL || (casts == CASTS_OF_OPERAND &&
                                         operand_shows_cast(note->value->type, converted->type)));
    return shows ? cast_of(n, result, converted->type) : result;
}

struct sql_node *sql_normal_node(struct sql_normalizer *n, struct sql_node *node)
{
    return normal(n, node, CASTS_NONE);
}

struct sql_node *sql_normal_item(struct sql_normalizer *n, struct sql_node *node)
{
    node = sql_normal_node(n, node);
    return node->kind == SQL_NODE_STAR ? cast_of(n, node, SQL_RECORD) : node;
}
