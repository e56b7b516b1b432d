/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the stored text of an index, which is what follows the table in CREATE INDEX, and prints
 * it as PostgreSQL does. */
#include "sql/binder/binder.h"
#include "sql/describe/sql_describe.h"
#include "sql/parser/grammar.h"

static struct sql_index_item *add_item(struct sql_arena *a, struct sql_index *index,
                                       const char *field)
{
    struct sql_index_item *item = sql_new(a, 1, sizeof *item);
    item->field = field;
    item->label = field;
    sql_list_add(a, &index->items, item);
    return item;
}

static void parse_item(struct sql_parser *p, struct sql_index *index)
{
    uint32_t start = p->token.position - 1;
    const struct sql_node *node = sql_parse_primary(p);
    struct sql_index_item *item =
        add_item(p->arena, index, node->kind == SQL_NODE_NAME ? node->text : NULL);
    if (item->field == NULL) {
        const char *label = sql_column_label(node);
        item->expression =
            sql_failed(p->arena->context)
                ? ""
                : sql_string(p->arena, bytes_of(p->text.data + start, p->previous_end - start));
        item->label = label[0] == '?' ? "expr" : label;
        item->is_call = node->kind == SQL_NODE_CALL;
    }
    if (sql_at_name(p) && !sql_at(p, "nulls first") && !sql_at(p, "nulls last")) {
        item->operator_class = sql_parse_name(p);
    }
    item->descending = !sql_accept(p, "asc") && sql_accept(p, "desc");
    item->nulls_first =
        sql_accept(p, "nulls first") || (!sql_accept(p, "nulls last") && item->descending);
}

static void parse_index(struct sql_parser *p, struct sql_index *index)
{
    if (sql_accept(p, "using")) {
        index->method = sql_parse_name(p);
    }
    sql_expect(p, "(");
    do {
        parse_item(p, index);
    } while (sql_accept(p, ","));
    sql_expect(p, ")");
    if (sql_accept(p, "where")) {
        index->predicate = (const char *)p->text.data + p->token.position - 1;
    }
}

struct sql_index sql_index_of(struct sql_arena *a, const struct sql_constraint *k)
{
    struct sql_index index = {.constraint = *k, .method = "btree"};
    if (k->declared->text != NULL) {
        struct sql_parser p;
        sql_parser_init(&p, a, bytes_str(k->declared->text));
        parse_index(&p, &index);
    }
    for (size_t i = 0; k->declared->text == NULL && i < k->field_count; i++) {
        add_item(a, &index, table_field(k->table, sql_constraint_field(k, i)).name);
    }
    return index;
}

struct sql_index sql_index_of_class(struct sql_arena *a, const struct sql_class *k)
{
    struct sql_constraint constraint = sql_constraint_of(a->context->catalog, k->stored, k->index);
    return sql_index_of(a, &constraint);
}

const char *sql_index_condition(struct sql_arena *a, const struct constraint *k)
{
    struct sql_index index = {0};
    if (k->text != NULL) {
        struct sql_parser p;
        sql_parser_init(&p, a, bytes_str(k->text));
        parse_index(&p, &index);
    }
    return sql_failed(a->context) ? "" : index.predicate;
}

enum sql_type sql_index_print_item(struct sql_arena *a, const struct sql_index *index, size_t place,
                                   struct sql_print_style style, struct buf *out)
{
    const struct table *t = index->constraint.table;
    const struct sql_index_item *item = index->items.items[place];
    struct stored_index field;
    if (item->field != NULL) {
        sql_quote_name(bytes_str(item->field), out);
        return table_find_field(t, bytes_str(item->field), &field)
                   ? sql_stored_attribute(t, field).column.type
                   : SQL_NONE;
    }
    buf_put(out, "(", item->is_call ? 0 : 1);
    enum sql_type type = sql_normal_print_expression(a, t, item->expression, style, out);
    buf_put(out, ")", item->is_call ? 0 : 1);
    return type;
}

static void print_items(struct sql_arena *a, const struct sql_index *index,
                        struct sql_print_style style, struct buf *out)
{
    for (uint32_t i = 0; i < index->items.count; i++) {
        const struct sql_index_item *item = index->items.items[i];
        buf_printf(out, "%s", i == 0 ? " (" : ", ");
        sql_index_print_item(a, index, i, style, out);
        if (item->operator_class != NULL) {
            buf_printf(out, " %s", item->operator_class);
        }
        buf_printf(out, "%s", item->descending ? " DESC" : "");
        if (item->nulls_first != item->descending) {
            buf_printf(out, " NULLS %s", item->nulls_first ? "FIRST" : "LAST");
        }
    }
    buf_put_u8(out, ')');
}

void sql_index_print(struct sql_arena *a, const struct sql_index *index, const char *schema,
                     struct sql_print_style style, struct buf *out)
{
    const struct sql_constraint *k = &index->constraint;
    buf_printf(out, "CREATE %sINDEX ", constraint_is_unique(k->declared) ? "UNIQUE " : "");
    sql_quote_name(bytes_str(k->name), out);
    buf_printf(out, " ON ");
    if (schema != NULL) {
        sql_quote_name(bytes_str(schema), out);
        buf_put_u8(out, '.');
    }
    sql_quote_name(bytes_str(k->table->name), out);
    buf_printf(out, " USING ");
    sql_quote_name(bytes_str(index->method), out);
    print_items(a, index, style, out);
    if (index->predicate != NULL) {
        buf_printf(out, " WHERE ");
        sql_normal_print_expression(a, k->table, index->predicate, style, out);
    }
}
