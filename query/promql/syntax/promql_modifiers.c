/* SPDX-License-Identifier: Apache-2.0 */
/* Parses ranges, subqueries, offset, @, anchored and smoothed. Duration expressions are evaluated
 * during parsing. */
#include "promql/syntax/promql_syntax.h"

static double parse_arithmetic(struct promql_parser *p, int precedence_min);

static bool accept_call(struct promql_parser *p, const char *name)
{
    if (!promql_accept(p, name)) {
        return false;
    }
    promql_expect(p, "(");
    promql_expect(p, ")");
    return true;
}

/* Parses one operand of a duration expression, and returns its value in seconds. */
static double parse_term(struct promql_parser *p)
{
    bool is_min = promql_sees(p, "min_of");
    if (is_min || promql_sees(p, "max_of")) {
        promql_advance(p);
        promql_expect(p, "(");
        double first = parse_arithmetic(p, 0);
        promql_expect(p, ",");
        double second = parse_arithmetic(p, 0);
        promql_expect(p, ")");
        return is_min ? fmin(first, second) : fmax(first, second);
    }
    if (promql_accept(p, "(")) {
        double seconds = parse_arithmetic(p, 0);
        promql_expect(p, ")");
        return seconds;
    }
    if (accept_call(p, "step")) {
        return (double)p->request->step_ms / 1000;
    }
    if (accept_call(p, "range")) {
        return (double)(p->request->end_ms - p->request->start_ms) / 1000;
    }
    if (p->token.kind != PROMQL_TOKEN_NUMBER) {
        promql_unexpected(p, "a duration such as 5m");
    }
    return promql_advance(p).number;
}

/* Consumes a sign and returns -1 or 1. Returns 0 if there is no sign. */
static double accept_sign(struct promql_parser *p)
{
    return promql_accept(p, "-") ? -1 : promql_accept(p, "+");
}

static double parse_arithmetic(struct promql_parser *p, int precedence_min)
{
    const struct promql_operator *power = promql_operator_named(bytes_str("^"));
    promql_descend(p);
    double sign = accept_sign(p);
    double seconds = sign != 0 ? sign * parse_arithmetic(p, power->precedence) : parse_term(p);
    while (p->token.kind == PROMQL_TOKEN_SYMBOL) {
        const struct promql_operator *op = promql_operator_named(p->token.text);
        if (op == NULL || op->class != PROMQL_ARITHMETIC || op->precedence < precedence_min) {
            break;
        }
        uint32_t position = promql_advance(p).position;
        double right = parse_arithmetic(p, op->precedence + (op != power));
        if (right == 0 && (op->name[0] == '/' || op->name[0] == '%')) {
            promql_refuse(p, position, "division by zero");
        }
        seconds = op->apply(seconds, right);
    }
    p->depth--;
    return seconds;
}

static int64_t to_ms(struct promql_parser *p, uint32_t position, double seconds, int64_t ms_max)
{
    if (!(fabs(seconds * 1000) <= (double)ms_max)) {
        promql_refuse(p, position, "the time or duration is out of range");
    }
    return llround(seconds * 1000);
}

static int64_t parse_length(struct promql_parser *p)
{
    uint32_t position = p->token.position;
    int64_t ms = to_ms(p, position, parse_arithmetic(p, 0), PROMQL_LIMIT_DURATION_MS);
    if (ms <= 0) {
        promql_refuse(p, position, "duration must be greater than 0");
    }
    return ms;
}

static struct promql_node *parse_range(struct promql_parser *p, struct promql_node *n)
{
    uint32_t position = promql_advance(p).position;
    int64_t range_ms = parse_length(p);
    if (promql_accept(p, ":")) {
        if (n->type != PROMQL_VECTOR) {
            promql_refuse(p, position, "subquery is only allowed on instant vector");
        }
        struct promql_node *inner = n;
        n = promql_node_make(p, PROMQL_SUBQUERY, PROMQL_MATRIX, inner->position);
        promql_node_add(p, n, inner);
        n->step_ms = promql_sees(p, "]") ? PROMQL_SUBQUERY_STEP_MS : parse_length(p);
    } else if (n->kind != PROMQL_SELECTOR || n->type != PROMQL_VECTOR || n->is_enclosed) {
        promql_refuse(p, position,
                      "ranges only allowed for vector selectors; write [5m:] for a subquery");
    } else if (n->has_offset || n->has_at) {
        promql_refuse(p, position, "no offset or @ modifiers allowed before range");
    }
    promql_expect(p, "]");
    n->type = PROMQL_MATRIX;
    n->range_ms = range_ms;
    return n;
}

/* Consumes a modifier's keyword and returns its position. A modifier must follow a selector or
 * subquery, and may appear only once. */
static uint32_t begin_modifier(struct promql_parser *p, const struct promql_node *n, bool *is_set)
{
    struct promql_token t = promql_advance(p);
    if ((n->kind != PROMQL_SELECTOR && n->kind != PROMQL_SUBQUERY) || n->is_enclosed) {
        promql_refuse(
            p, t.position,
            "%.*s modifier must be preceded by an instant vector selector or range vector "
            "selector or a subquery",
            (int)t.text.size, t.text.data);
    }
    if (*is_set) {
        promql_refuse(p, t.position, "%.*s may not be set multiple times", (int)t.text.size,
                      t.text.data);
    }
    *is_set = true;
    return t.position;
}

static void parse_offset(struct promql_parser *p, struct promql_node *n)
{
    uint32_t position = begin_modifier(p, n, &n->has_offset);
    double sign = accept_sign(p) < 0 ? -1 : 1;
    n->offset_ms = to_ms(p, position, sign * parse_term(p), PROMQL_LIMIT_DURATION_MS);
}

static void parse_at(struct promql_parser *p, struct promql_node *n)
{
    uint32_t position = begin_modifier(p, n, &n->has_at);
    if (accept_call(p, "start")) {
        n->at_ms = p->request->start_ms;
    } else if (accept_call(p, "end")) {
        n->at_ms = p->request->end_ms;
    } else {
        double sign = accept_sign(p) < 0 ? -1 : 1;
        if (p->token.kind != PROMQL_TOKEN_NUMBER) {
            promql_unexpected(p, "a Unix time, start() or end()");
        }
        n->at_ms = to_ms(p, position, sign * promql_advance(p).number, PROMQL_LIMIT_TIME_MS);
    }
}

static void parse_edges(struct promql_parser *p, struct promql_node *n)
{
    bool is_set = n->edges != PROMQL_EDGES_PLAIN;
    n->edges = promql_sees(p, "anchored") ? PROMQL_ANCHORED : PROMQL_SMOOTHED;
    uint32_t position = begin_modifier(p, n, &is_set);
    if (n->kind == PROMQL_SUBQUERY) {
        promql_refuse(p, position, "anchored and smoothed are not supported for subqueries");
    }
}

struct promql_node *promql_parse_modifiers(struct promql_parser *p, struct promql_node *n)
{
    for (;;) {
        if (promql_sees(p, "[")) {
            n = parse_range(p, n);
        } else if (promql_sees(p, "offset")) {
            parse_offset(p, n);
        } else if (promql_sees(p, "@")) {
            parse_at(p, n);
        } else if (promql_sees(p, "anchored") || promql_sees(p, "smoothed")) {
            parse_edges(p, n);
        } else {
            return n;
        }
    }
}
