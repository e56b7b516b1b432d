/* SPDX-License-Identifier: Apache-2.0 */
/* Parses operands, calls and operators, and checks their types. */
#include "base/text/ascii.h"
#include "base/utf8.h"
#include "promql/syntax/promql_syntax.h"

static struct promql_node *parse_expression(struct promql_parser *p, int precedence_min);

static const char *type_name(enum promql_type type)
{
    switch (type) {
    case PROMQL_SCALAR:
        return "scalar";
    case PROMQL_STRING:
        return "string";
    case PROMQL_VECTOR:
        return "instant vector";
    case PROMQL_MATRIX:
        break;
    }
    return "range vector";
}

static void check_depth(struct promql_parser *p, uint32_t depth)
{
    if (depth > SQL_LIMIT_DEPTH) {
        promql_refuse(p, p->token.position, "the query has more than %d levels", SQL_LIMIT_DEPTH);
    }
}

void promql_descend(struct promql_parser *p)
{
    check_depth(p, ++p->depth);
}

struct promql_node *promql_node_make(struct promql_parser *p, enum promql_kind kind,
                                     enum promql_type type, uint32_t position)
{
    struct promql_node *n = sql_take(p->arena, sizeof *n);
    *n = (struct promql_node){
        .kind = kind, .type = type, .position = position, .depth = 1, .has_one_name = true};
    return n;
}

void promql_node_add(struct promql_parser *p, struct promql_node *n, struct promql_node *arg)
{
    sql_list_add(p->arena, &n->args, arg);
    n->has_one_name &= arg->has_one_name;
    n->depth = arg->depth >= n->depth ? arg->depth + 1 : n->depth;
    check_depth(p, n->depth);
}

static struct sql_list parse_labels(struct promql_parser *p)
{
    struct sql_list names = {0};
    p->in_bare_labels = p->request->has_bare_labels;
    promql_expect(p, "(");
    while (!promql_accept(p, ")")) {
        struct bytes *name = sql_take(p->arena, sizeof *name);
        *name = promql_parse_label_name(p);
        sql_list_add(p->arena, &names, name);
        if (!promql_accept(p, ",") && !promql_sees(p, ")")) {
            promql_unexpected(p, "\",\" or \")\"");
        }
    }
    return names;
}

/* Parses an optional label clause: by or without, or on or ignoring. Returns whether there was
 * one. */
static bool accept_labels(struct promql_parser *p, struct promql_node *n, const char *keeping,
                          const char *dropping)
{
    if (!promql_sees(p, keeping) && !promql_sees(p, dropping)) {
        return false;
    }
    n->keeps_labels = promql_sees(p, keeping);
    promql_advance(p);
    n->labels = parse_labels(p);
    return true;
}

static bool is_one_of(struct bytes word, const char *const *words, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (ascii_is_word(word, words[i])) {
            return true;
        }
    }
    return false;
}

/* --- calls --- */

static _Noreturn void refuse_function(struct promql_parser *p, struct promql_token name)
{
    static const char *const experimental[] = {"double_exponential_smoothing",
                                               "end",
                                               "histogram_quantiles",
                                               "info",
                                               "integral",
                                               "limit_ratio",
                                               "limitk",
                                               "mad_over_time",
                                               "max_of",
                                               "min_of",
                                               "range",
                                               "sort_by_label",
                                               "sort_by_label_desc",
                                               "start",
                                               "step",
                                               "ts_of_first_over_time",
                                               "ts_of_last_over_time",
                                               "ts_of_max_over_time",
                                               "ts_of_min_over_time"};
    const char *quoted = promql_quote(p->arena, name.text);
    if (is_one_of(name.text, experimental, SQL_COUNT(experimental))) {
        promql_refuse(p, name.position, "function %s is experimental and not supported", quoted);
    }
    promql_refuse(p, name.position, "unknown function with name %s", quoted);
}

static void check_arguments(struct promql_parser *p, const struct promql_node *n)
{
    const struct promql_function *f = n->function;
    size_t declared = strlen(f->signature) - 1;
    size_t required = declared - f->optional_count;
    bool has_few = n->args.count < required;
    if (has_few || (n->args.count > declared && (f->flags & PROMQL_VARIADIC) == 0)) {
        const char *bound = has_few ? "at least " : "at most ";
        promql_refuse(p, n->position, "expected %s%zu argument(s) in call to \"%s\", got %u",
                      f->optional_count > 0 ? bound : "", has_few ? required : declared, f->name,
                      n->args.count);
    }
    for (size_t i = 0; i < n->args.count; i++) {
        const struct promql_node *arg = promql_arg(n, i);
        enum promql_type type = (enum promql_type)f->signature[i < declared ? i + 1 : declared];
        if (arg->type != type) {
            promql_refuse(p, arg->position, "expected type %s in call to function \"%s\", got %s",
                          type_name(type), f->name, type_name(arg->type));
        }
    }
}

static void mark_resets(struct promql_node *n)
{
    n->marks_resets = true;
    if (n->kind == PROMQL_SUBQUERY ||
        (n->kind == PROMQL_CALL && (n->function->flags & PROMQL_READS_BUCKETS) != 0)) {
        return;
    }
    for (size_t i = 0; i < n->args.count; i++) {
        if (!promql_arg(n, i)->marks_resets) {
            mark_resets(promql_arg(n, i));
        }
    }
}

static struct promql_node *parse_call(struct promql_parser *p, const struct promql_function *f,
                                      uint32_t position)
{
    struct promql_node *n =
        promql_node_make(p, PROMQL_CALL, (enum promql_type)f->signature[0], position);
    bool aggregates = (f->flags & PROMQL_AGGREGATES) != 0;
    n->function = f;
    n->keeps_labels = true;
    bool is_grouped = aggregates && accept_labels(p, n, "by", "without");
    promql_expect(p, "(");
    for (bool has_more = !promql_sees(p, ")"); has_more; has_more = promql_accept(p, ",")) {
        promql_node_add(p, n, parse_expression(p, 0));
    }
    promql_expect(p, ")");
    if (aggregates && !is_grouped) {
        accept_labels(p, n, "by", "without");
    }
    check_arguments(p, n);
    if ((f->flags & PROMQL_READS_TOTALS) != 0) {
        mark_resets(n);
    }
    bool keeps_name = (f->flags & PROMQL_KEEPS_NAME) != 0 ||
                      (aggregates && n->keeps_labels && promql_names_have(n->labels, PROMQL_NAME));
    n->has_one_name = (f->flags & PROMQL_RELABELS) == 0 && (n->has_one_name || !keeps_name);
    return n;
}

/* --- operands --- */

static struct promql_node *parse_named(struct promql_parser *p)
{
    static const char *const reserved[] = {"atan2",       "bool",     "group_left",
                                           "group_right", "ignoring", "on"};
    if (is_one_of(p->token.text, reserved, SQL_COUNT(reserved))) {
        promql_unexpected(p, "an expression");
    }
    struct promql_token name = promql_advance(p);
    if (!promql_sees(p, "(") && !promql_sees(p, "by") && !promql_sees(p, "without")) {
        return promql_parse_matchers(p, name.text, name.position);
    }
    const struct promql_function *f = promql_function_named(name.text);
    if (f == NULL) {
        refuse_function(p, name);
    }
    return parse_call(p, f, name.position);
}

static struct promql_node *make_number(struct promql_parser *p, double number, uint32_t position)
{
    struct promql_node *n = promql_node_make(p, PROMQL_NUMBER, PROMQL_SCALAR, position);
    n->number = number;
    return n;
}

static struct promql_node *parse_operand(struct promql_parser *p)
{
    uint32_t position = p->token.position;
    if (p->token.kind == PROMQL_TOKEN_NUMBER) {
        return make_number(p, promql_advance(p).number, position);
    }
    if (p->token.kind == PROMQL_TOKEN_STRING) {
        struct promql_node *n = promql_node_make(p, PROMQL_TEXT, PROMQL_STRING, position);
        n->text = promql_advance(p).text;
        return n;
    }
    if (p->token.kind == PROMQL_TOKEN_WORD) {
        return parse_named(p);
    }
    if (promql_sees(p, "{")) {
        return promql_parse_matchers(p, (struct bytes){0}, position);
    }
    if (!promql_accept(p, "(")) {
        promql_unexpected(p, "an expression");
    }
    struct promql_node *n = parse_expression(p, 0);
    promql_expect(p, ")");
    n->is_enclosed = true;
    return n;
}

/* --- operators --- */

static void parse_matching(struct promql_parser *p, struct promql_node *n)
{
    n->returns_bool = promql_accept(p, "bool");
    if (accept_labels(p, n, "on", "ignoring")) {
        n->many_side = promql_accept(p, "group_left") ? -1 : promql_accept(p, "group_right");
    }
    if (n->many_side != 0 && promql_sees(p, "(")) {
        n->included = parse_labels(p);
    }
    struct promql_parser ahead = *p;
    if ((promql_accept(&ahead, "fill") || promql_accept(&ahead, "fill_left") ||
         promql_accept(&ahead, "fill_right")) &&
        promql_sees(&ahead, "(")) {
        promql_refuse(p, p->token.position, "fill modifiers are experimental and not supported");
    }
}

/* Returns the error message for an invalid binary expression, or NULL if it is valid. */
static const char *problem_of(const struct promql_node *n)
{
    enum promql_type left = promql_arg(n, 0)->type;
    enum promql_type right = promql_arg(n, 1)->type;
    bool has_scalar = left == PROMQL_SCALAR || right == PROMQL_SCALAR;
    enum promql_operator_class class = n->op->class;
    const struct {
        bool applies;
        const char *text;
    } problems[] = {
        {left == PROMQL_STRING || left == PROMQL_MATRIX || right == PROMQL_STRING ||
             right == PROMQL_MATRIX,
         "binary expression must contain only scalar and instant vector types"},
        {n->returns_bool && class != PROMQL_COMPARISON,
         "bool modifier can only be used on comparison operators"},
        {n->type == PROMQL_SCALAR && class == PROMQL_COMPARISON && !n->returns_bool,
         "comparisons between scalars must use BOOL modifier"},
        {n->type == PROMQL_SCALAR && class == PROMQL_TRIM,
         "trim operators need a histogram on the left side"},
        {has_scalar && class == PROMQL_SET, "set operator not allowed in binary scalar expression"},
        {has_scalar && n->labels.count > 0, "vector matching only allowed between instant vectors"},
        {n->many_side != 0 && class == PROMQL_SET, "no grouping allowed for set operations"},
    };
    for (size_t i = 0; i < SQL_COUNT(problems); i++) {
        if (problems[i].applies) {
            return problems[i].text;
        }
    }
    return NULL;
}

static void finish_binary(struct promql_parser *p, struct promql_node *n, struct promql_node *left,
                          struct promql_node *right)
{
    promql_node_add(p, n, left);
    promql_node_add(p, n, right);
    bool has_vector = left->type != PROMQL_SCALAR || right->type != PROMQL_SCALAR;
    n->type = has_vector ? PROMQL_VECTOR : PROMQL_SCALAR;
    if (problem_of(n) != NULL) {
        promql_refuse(p, n->position, "%s", problem_of(n));
    }
    for (uint32_t i = 0; i < n->included.count && n->keeps_labels; i++) {
        const struct bytes *name = n->included.items[i];
        if (promql_names_have(n->labels, *name)) {
            promql_refuse(p, n->position, "label %s must not occur in ON and GROUP clause at once",
                          promql_quote(p->arena, *name));
        }
    }
    bool drops_name = n->op->class == PROMQL_ARITHMETIC || n->returns_bool;
    n->has_one_name = (drops_name || n->has_one_name) && strcmp(n->op->name, "or") != 0 &&
                      !promql_names_have(n->included, PROMQL_NAME);
}

/* Parses a unary sign. A minus becomes a multiplication by -1. */
static struct promql_node *parse_signed(struct promql_parser *p, int precedence)
{
    bool is_negative = promql_sees(p, "-");
    uint32_t position = promql_advance(p).position;
    struct promql_node *operand = parse_expression(p, precedence);
    if (operand->type != PROMQL_SCALAR && operand->type != PROMQL_VECTOR) {
        promql_refuse(p, position,
                      "unary expression only allowed on expressions of type scalar or instant "
                      "vector, got %s",
                      type_name(operand->type));
    }
    if (!is_negative) {
        return operand;
    }
    struct promql_node *n = promql_node_make(p, PROMQL_BINARY, operand->type, position);
    n->op = promql_operator_named(bytes_str("*"));
    finish_binary(p, n, operand, make_number(p, -1, position));
    return n;
}

static struct promql_node *parse_expression(struct promql_parser *p, int precedence_min)
{
    const struct promql_operator *power = promql_operator_named(bytes_str("^"));
    promql_descend(p);
    struct promql_node *left = promql_sees(p, "-") || promql_sees(p, "+")
                                   ? parse_signed(p, power->precedence)
                                   : promql_parse_modifiers(p, parse_operand(p));
    while (p->token.kind == PROMQL_TOKEN_SYMBOL || p->token.kind == PROMQL_TOKEN_WORD) {
        const struct promql_operator *op = promql_operator_named(p->token.text);
        if (op == NULL || op->precedence < precedence_min) {
            break;
        }
        promql_advance(p);
        struct promql_node *n = promql_node_make(p, PROMQL_BINARY, PROMQL_VECTOR, left->position);
        n->op = op;
        parse_matching(p, n);
        finish_binary(p, n, left, parse_expression(p, op->precedence + (op != power)));
        left = n;
    }
    p->depth--;
    return left;
}

struct promql_node *promql_parse(struct sql_arena *a, const struct promql_request *request)
{
    struct promql_parser p = {.arena = a, .request = request};
    if (request->text.size > PROMQL_LIMIT_TEXT_SIZE) {
        promql_refuse(&p, 0, "the query has more than %d bytes", PROMQL_LIMIT_TEXT_SIZE);
    }
    if (!utf8_is_valid(request->text)) {
        promql_refuse(&p, 0, "the query is not valid UTF-8");
    }
    promql_advance(&p);
    struct promql_node *n = parse_expression(&p, 0);
    if (p.token.kind != PROMQL_TOKEN_END) {
        promql_unexpected(&p, "an operator or the end of the query");
    }
    if (request->step_ms > 0 && n->type != PROMQL_SCALAR && n->type != PROMQL_VECTOR) {
        promql_refuse(&p, 0,
                      "invalid expression type \"%s\" for range query, must be scalar or instant "
                      "vector",
                      type_name(n->type));
    }
    return n;
}

struct sql_list promql_parse_selector(struct sql_arena *a, struct bytes text)
{
    const struct promql_node *n = promql_parse(a, &(struct promql_request){.text = text});
    if (n->kind != PROMQL_SELECTOR || n->type != PROMQL_VECTOR || n->has_at || n->has_offset) {
        promql_fail(a->context, SQLSTATE_SYNTAX_ERROR,
                    "expected a series selector, such as up{job=\"node\"}");
    }
    return n->matchers;
}
