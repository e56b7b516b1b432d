/* SPDX-License-Identifier: Apache-2.0 */
/* Evaluates the condition of a partial unique index for rows, and matches it against the WHERE of
 * an ON CONFLICT target. */
#include "sql/constraints/index_condition.h"

#include "base/mem.h"
#include "sql/constraints/key_checks.h"
#include "sql/core/sql_strings.h"
#include "sql/describe/sql_describe.h"
#include "sql/dml/row_changes.h"
#include "sql/dml/row_rules.h"
#include "sql/normal/sql_normal_form.h"

struct sql_index_filter {
    struct sql_context *outer;
    struct sql_inner inner;
    struct sql_arena scratch; /* for the rows of one evaluation */
    const struct table *table;
    const struct sql_query *query; /* NULL after an error */
    struct key_condition condition;
};

/* --- evaluating --- */

static bool pass_error(struct sql_index_filter *f)
{
    if (sql_failed(&f->inner.context) && !sql_failed(f->outer)) {
        f->outer->error = f->inner.context.error;
        /* The position refers to the index condition, not to the statement. */
        f->outer->error.position = 0;
    }
    return !sql_failed(&f->inner.context);
}

/* Evaluates the condition, and appends 1 or 0 to 'out' for each row. Stops early after an error. */
static void evaluate(struct sql_index_filter *f, struct sql_batch rows, struct buf *out)
{
    if (pass_error(f)) {
        struct sql_cursor *cursor = sql_cursor_open(&f->inner.context, f->query, NULL, NULL);
        struct sql_batch result;
        sql_cursor_supply(cursor, rows);
        while (sql_cursor_next(cursor, &result)) {
            for (size_t row = 0; row < result.row_count; row++) {
                struct sql_datum holds = sql_datum_at(result.columns[0], row);
                buf_put_u8(out, !holds.null && holds.value.integer != 0 ? 1 : 0);
            }
        }
        sql_cursor_close(cursor);
        (void)pass_error(f);
    }
    sql_arena_reset(&f->scratch);
}

static bool holds_for_found(void *filter, const struct found_row *row)
{
    struct sql_index_filter *f = filter;
    struct sql_arena *a = &f->scratch;
    size_t width = table_field_count(f->table);
    struct sql_datum *datums = sql_new(a, width, sizeof *datums);
    struct sql_vector *vectors = sql_new(a, width, sizeof *vectors);
    uint8_t *nulls = sql_take(a, width);
    for (size_t i = 0; i < width; i++) {
        datums[i].null = true;
    }
    sql_read_found(a, f->table, row, datums);
    for (size_t i = 0; i < width; i++) {
        nulls[i] = datums[i].null ? 1 : 0;
        vectors[i] = (struct sql_vector){&datums[i].value, &nulls[i]};
    }
    struct buf result = {0};
    evaluate(f, (struct sql_batch){1, vectors}, &result);
    bool holds = sql_index_filter_passes(f, &result, 0);
    buf_deinit(&result);
    return holds;
}

struct sql_index_filter *sql_index_filter_open(struct sql_context *c, const struct table *t,
                                               const struct constraint *k)
{
    if (!k->is_partial) {
        return NULL;
    }
    struct sql_index_filter *f = mem_zalloc(sizeof *f);
    f->outer = c;
    f->table = t;
    f->condition = (struct key_condition){holds_for_found, f, key_condition_fields_of(t, k)};
    sql_inner_init(&f->inner, c);
    f->scratch.context = &f->inner.context;
    struct sql_arena *a = &f->inner.arena;
    struct sql_list values = {0};
    sql_list_add(a, &values, sql_parse_stored_expression(a, sql_index_condition(a, k)));
    f->query = sql_bind_stored(a, values, t, NULL);
    (void)pass_error(f);
    return f;
}

void sql_index_filter_close(struct sql_index_filter *f)
{
    if (f != NULL) {
        sql_arena_deinit(&f->scratch);
        (void)sql_inner_deinit(&f->inner, f->outer);
        mem_free(f);
    }
}

void sql_index_filter_read(struct sql_index_filter *f, const struct write_batch *w, struct buf *out)
{
    buf_reset(out);
    if (f == NULL || w == NULL) {
        return;
    }
    for (size_t from = 0; from < w->row_count && pass_error(f); from += SQL_LIMIT_BATCH_ROWS) {
        size_t left = w->row_count - from;
        size_t count = left < SQL_LIMIT_BATCH_ROWS ? left : SQL_LIMIT_BATCH_ROWS;
        evaluate(f, sql_read_written(&f->scratch, w, from, count), out);
    }
}

bool sql_index_filter_passes(const struct sql_index_filter *f, const struct buf *results,
                             size_t row)
{
    return f == NULL || (row < results->size && results->data[row] != 0);
}

const struct key_condition *sql_index_filter_condition(const struct sql_index_filter *f)
{
    return f != NULL ? &f->condition : NULL;
}

/* --- comparing with the condition of ON CONFLICT --- */

static const char *print_node(struct sql_arena *a, const struct sql_node *node)
{
    struct buf text = {0};
    sql_print_node(node, (struct sql_print_style){0}, &text);
    return sql_keep_buf(a, &text);
}

/* Removes table qualifiers from column names, because stored conditions have none. */
static const char *drop_qualifiers(struct sql_arena *a, const char *text)
{
    struct buf out = {0};
    struct sql_parser p;
    sql_parser_init(&p, a, bytes_str(text));
    while (p.token.kind != SQL_TOKEN_END && !sql_failed(a->context)) {
        struct sql_token token = sql_advance(&p);
        if (!sql_accept(&p, ".")) {
            buf_put(&out, text + token.position - 1, token.end - (token.position - 1));
            buf_put_u8(&out, ' ');
        }
    }
    return sql_keep_buf(a, &out);
}

/* Appends the text of each part between ANDs. "x = true" counts as "x", and "x = false" as "NOT x". */
static void list_parts(struct sql_arena *a, const struct sql_node *node, struct sql_list *out)
{
    if (node->kind == SQL_NODE_AND) {
        for (uint32_t i = 0; i < node->args.count; i++) {
            list_parts(a, node->args.items[i], out);
        }
        return;
    }
    if (node->kind == SQL_NODE_OPERATOR && node->args.count == 2 && strcmp(node->text, "=") == 0) {
        const struct sql_node *right = node->args.items[1];
        if (right->kind == SQL_NODE_BOOL) {
            struct sql_node *left = node->args.items[0];
            node = strcmp(right->text, "true") == 0
                       ? left
                       : sql_make_node(a, SQL_NODE_NOT, NULL, left, NULL);
        }
    }
    sql_list_add(a, out, (void *)(uintptr_t)print_node(a, node));
}

static struct sql_list normal_parts(struct sql_arena *a, const struct table *t, const char *text)
{
    struct buf normal = {0};
    struct sql_list parts = {0};
    (void)sql_normal_print_expression(a, t, text, (struct sql_print_style){0}, &normal);
    const struct sql_node *node = sql_parse_stored_expression(a, sql_keep_buf(a, &normal));
    if (!sql_failed(a->context)) {
        list_parts(a, node, &parts);
    }
    return parts;
}

bool sql_index_condition_follows(struct sql_arena *a, const struct table *t,
                                 const struct constraint *k, const struct sql_node *given)
{
    if (!k->is_partial || given == NULL) {
        return !k->is_partial;
    }
    struct sql_list needed = normal_parts(a, t, sql_index_condition(a, k));
    struct sql_list known = normal_parts(a, t, drop_qualifiers(a, print_node(a, given)));
    bool follows = !sql_failed(a->context);
    for (uint32_t i = 0; follows && i < needed.count; i++) {
        follows = false;
        for (uint32_t j = 0; !follows && j < known.count; j++) {
            follows = strcmp(needed.items[i], known.items[j]) == 0;
        }
    }
    return follows;
}
