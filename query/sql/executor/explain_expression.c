/* SPDX-License-Identifier: Apache-2.0 */
/* Prints expressions for EXPLAIN. The text is for people, and need not parse. */
#include <ctype.h>
#include <inttypes.h>

#include "sql/executor/executor.h"
#include "sql/types/sql_text.h"

enum { LINE_SIZE_MAX = 4096 }; /* output beyond this many bytes is omitted */

static void print_list(const struct sql_run *run, struct sql_list args, const char *separator,
                       struct buf *out)
{
    for (uint32_t i = 0; i < args.count && out->size < LINE_SIZE_MAX; i++) {
        buf_printf(out, "%s", i > 0 ? separator : "");
        sql_print_expression(run, args.items[i], out);
    }
}

static void print_constant(const struct sql_run *run, const struct sql_expr *e, struct buf *out)
{
    if (e->constant.null || e->type == SQL_BOOL) {
        const char *truth = e->constant.value.integer != 0 ? "true" : "false";
        buf_printf(out, "%s", e->constant.null ? "NULL" : truth);
        return;
    }
    const char *quote = sql_type_category(e->type) == 'N' ? "" : "'";
    buf_printf(out, "%s", quote);
    sql_format(run->context, e->type, e->constant.value, out);
    buf_printf(out, "%s", quote);
}

static void print_operator(const struct sql_run *run, const struct sql_expr *e, const char *name,
                           struct buf *out)
{
    const char *quantifier = e->kind == SQL_EXPR_ANY ? "ANY " : "";
    buf_printf(out, "(");
    if (e->args.count > 1) {
        sql_print_expression(run, e->args.items[0], out);
        buf_printf(out, " ");
    }
    buf_printf(out, "%s %s", name, e->kind == SQL_EXPR_ALL ? "ALL " : quantifier);
    sql_print_expression(run, sql_expr_at(e->args, e->args.count - 1), out);
    buf_printf(out, ")");
}

/* Prints texts[0], the arguments separated by texts[1], and texts[2]. */
static void print_between(const struct sql_run *run, const struct sql_expr *e,
                          const char *const texts[3], struct buf *out)
{
    buf_printf(out, "%s", texts[0]);
    print_list(run, e->args, texts[1], out);
    buf_printf(out, "%s", texts[2]);
}

static void print_call(const struct sql_run *run, const struct sql_expr *e, struct buf *out)
{
    const char *name = e->function->name;
    if (sql_is_call(e, "cast")) {
        sql_print_expression(run, e->args.items[0], out);
        buf_printf(out, "::%s", sql_type_name(e->type));
    } else if (sql_is_call(e, "array of")) {
        print_between(run, e, (const char *[]){"ARRAY[", ", ", "]"}, out);
    } else if (ispunct((unsigned char)name[0]) != 0 && name[0] != '_') {
        print_operator(run, e, name, out);
    } else {
        bool star = e->args.count == 0 && e->function->aggregate != NULL;
        buf_printf(out, "%.*s", (int)strcspn(name, " "), name);
        print_between(run, e, (const char *[]){star ? "(*" : "(", ", ", ")"}, out);
    }
}

static void print_case(const struct sql_run *run, const struct sql_expr *e, struct buf *out)
{
    buf_printf(out, "CASE");
    for (uint32_t i = 0; i < e->args.count && out->size < LINE_SIZE_MAX; i++) {
        const char *word = i % 2 == 0 ? "WHEN" : "THEN";
        buf_printf(out, " %s ", i + 1 == e->args.count ? "ELSE" : word);
        sql_print_expression(run, e->args.items[i], out);
    }
    buf_printf(out, " END");
}

void sql_print_expression(const struct sql_run *run, const struct sql_expr *e, struct buf *out)
{
    static const char *const texts[SQL_EXPR_SUBQUERY][3] = {
        [SQL_EXPR_AND] = {"(", " AND ", ")"},
        [SQL_EXPR_OR] = {"(", " OR ", ")"},
        [SQL_EXPR_NOT] = {"(NOT ", "", ")"},
        [SQL_EXPR_IS_NULL] = {"(", "", " IS NULL)"},
        [SQL_EXPR_COALESCE] = {"coalesce(", ", ", ")"}};
    if (out->size >= LINE_SIZE_MAX) {
        buf_printf(out, "...");
    } else if (e->kind == SQL_EXPR_CONSTANT) {
        print_constant(run, e, out);
    } else if (e->kind == SQL_EXPR_PARAMETER || e->kind == SQL_EXPR_OUTER) {
        buf_printf(out, "$%s%" PRIu32, e->kind == SQL_EXPR_OUTER ? "outer" : "", e->id + 1);
    } else if (e->kind == SQL_EXPR_COLUMN) {
        const char *name = sql_info(run->program, e)->name;
        buf_printf(out, "%s", name != NULL ? name : "?column?");
    } else if (e->kind == SQL_EXPR_CALL) {
        print_call(run, e, out);
    } else if (e->kind <= SQL_EXPR_ALL) {
        print_operator(run, e,
                       e->function != NULL ? e->function->name : sql_comparison_name(e->comparison),
                       out);
    } else if (e->kind == SQL_EXPR_CASE) {
        print_case(run, e, out);
    } else if (e->kind == SQL_EXPR_SUBQUERY) {
        buf_printf(out, "(subquery %" PRIu32 ")", e->subquery->number);
    } else {
        print_between(run, e, texts[e->kind], out);
    }
}
