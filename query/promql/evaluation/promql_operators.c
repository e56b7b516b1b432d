/* SPDX-License-Identifier: Apache-2.0 */
/* The binary operators: their table, their results, and their use with a scalar. */
#include "base/text/ascii.h"
#include "promql/evaluation/promql_evaluation.h"

static double is_equal(double x, double y)
{
    return x == y;
}

static double is_unequal(double x, double y)
{
    return x != y;
}

static double is_less(double x, double y)
{
    return x < y;
}

static double is_greater(double x, double y)
{
    return x > y;
}

static double is_at_most(double x, double y)
{
    return x <= y;
}

static double is_at_least(double x, double y)
{
    return x >= y;
}

static const struct promql_operator operators[] = {
    {"or", 1, PROMQL_SET, NULL},
    {"and", 2, PROMQL_SET, NULL},
    {"unless", 2, PROMQL_SET, NULL},
    {"==", 3, PROMQL_COMPARISON, is_equal},
    {"!=", 3, PROMQL_COMPARISON, is_unequal},
    {"<", 3, PROMQL_COMPARISON, is_less},
    {">", 3, PROMQL_COMPARISON, is_greater},
    {"<=", 3, PROMQL_COMPARISON, is_at_most},
    {">=", 3, PROMQL_COMPARISON, is_at_least},
    {"</", 3, PROMQL_TRIM, NULL},
    {">/", 3, PROMQL_TRIM, NULL},
    {"+", 4, PROMQL_ARITHMETIC, promql_add},
    {"-", 4, PROMQL_ARITHMETIC, promql_subtract},
    {"*", 5, PROMQL_ARITHMETIC, promql_multiply},
    {"/", 5, PROMQL_ARITHMETIC, promql_divide},
    {"%", 5, PROMQL_ARITHMETIC, fmod},
    {"atan2", 5, PROMQL_ARITHMETIC, atan2},
    {"^", 6, PROMQL_ARITHMETIC, pow},
};

const struct promql_operator *promql_operator_named(struct bytes name)
{
    for (size_t i = 0; i < SQL_COUNT(operators); i++) {
        if (ascii_is_word(name, operators[i].name)) {
            return &operators[i];
        }
    }
    return NULL;
}

/* Returns the result of a comparison: 0 or 1 with the bool modifier, and otherwise the vector
 * operand's sample if the comparison holds. */
static struct promql_sample decide(const struct promql_task *t, bool holds,
                                   struct promql_sample left, struct promql_sample right)
{
    if (t->node->returns_bool) {
        return promql_float(holds);
    }
    if (!holds) {
        return PROMQL_NONE;
    }
    return promql_arg(t->node, 0)->type == PROMQL_VECTOR ? left : right;
}

static struct promql_sample add_histograms(struct promql_task *t, const struct metric_histogram *x,
                                           const struct metric_histogram *y)
{
    const struct promql_operator *op = t->node->op;
    const char *action = op->apply == promql_add ? "addition" : "subtraction";
    struct metric_histogram *h = promql_histogram_combine(t->scratch, x, y, op->apply);
    if (h == NULL) {
        promql_note(t, PROMQL_WARNING, t->node,
                    "incompatible bucket layout encountered for binary operator %s", op->name);
        return PROMQL_NONE;
    }
    if (!promql_histogram_same_bounds(x, y)) {
        promql_note(t, PROMQL_INFO, t->node, "mismatched custom buckets were reconciled during %s",
                    action);
    }
    unsigned hints = (1U << x->reset_hint) | (1U << y->reset_hint);
    if (hints == ((1U << METRIC_RESET_YES) | (1U << METRIC_RESET_NO))) {
        promql_note(t, PROMQL_WARNING, t->node, "conflicting counter resets during histogram %s",
                    action);
    }
    if (op->apply == promql_subtract || (hints & (1U << METRIC_RESET_GAUGE)) != 0) {
        h->reset_hint = METRIC_RESET_GAUGE;
    } else if (x->reset_hint != y->reset_hint) {
        h->reset_hint = METRIC_RESET_UNKNOWN;
    }
    return promql_histogram(h);
}

struct promql_sample promql_apply(struct promql_task *t, struct promql_sample left,
                                  struct promql_sample right)
{
    const struct promql_operator *op = t->node->op;
    const struct metric_histogram *x = left.histogram;
    const struct metric_histogram *y = right.histogram;
    if (x == NULL && y == NULL && op->class != PROMQL_TRIM) {
        double value = op->apply(left.value, right.value);
        return op->class == PROMQL_COMPARISON ? decide(t, value != 0, left, right)
                                              : promql_float(value);
    }
    if (x != NULL && y != NULL) {
        if (op->apply == promql_add || op->apply == promql_subtract) {
            return add_histograms(t, x, y);
        }
        if (op->apply == is_equal || op->apply == is_unequal) {
            return decide(t, promql_histogram_equal(x, y) == (op->apply == is_equal), left, right);
        }
    } else if (x != NULL && op->class == PROMQL_TRIM) {
        return promql_histogram(
            promql_histogram_trim(t->scratch, x, right.value, op->name[0] == '<'));
    } else if (x != NULL && (op->apply == promql_multiply || op->apply == promql_divide)) {
        return promql_histogram(promql_histogram_scale(t->scratch, x, op->apply, right.value));
    } else if (y != NULL && op->apply == promql_multiply) {
        return promql_histogram(promql_histogram_scale(t->scratch, y, op->apply, left.value));
    }
    const char *first = x != NULL ? "histogram" : "float";
    promql_note(t, PROMQL_INFO, t->node,
                "incompatible sample types encountered for binary operator \"%s\": %s %s %s",
                op->name, first, op->name, y != NULL ? "histogram" : "float");
    return PROMQL_NONE;
}

struct with_scalar {
    struct promql_task *task;
    const double *values;
    bool is_left;
};

static void apply_scalar(void *with_scalar, const struct promql_series *s)
{
    const struct with_scalar *w = with_scalar;
    struct promql_task *t = w->task;
    struct promql_steps steps = promql_steps_of(s, t->grid);
    struct promql_series *out = promql_begin(t, s->labels, steps);
    if (t->node->op->class == PROMQL_ARITHMETIC || t->node->returns_bool) {
        out->labels = promql_labels_drop_name(t->scratch, s->labels);
    }
    for (size_t i = 0; i < s->count; i++) {
        if (promql_has(s, i)) {
            struct promql_sample scalar = promql_float(w->values[steps.first + i]);
            promql_set(t->scratch, out, i,
                       w->is_left ? promql_apply(t, scalar, promql_at(s, i))
                                  : promql_apply(t, promql_at(s, i), scalar));
        }
    }
    promql_emit(t, out);
}

void promql_run_binary(struct promql_task *t)
{
    const struct promql_node *left = promql_arg(t->node, 0);
    const struct promql_node *right = promql_arg(t->node, 1);
    if (left->type == PROMQL_VECTOR && right->type == PROMQL_VECTOR) {
        promql_run_matching(t);
        return;
    }
    bool is_left = right->type == PROMQL_VECTOR;
    struct with_scalar w = {t, promql_scalar(t, is_left ? left : right), is_left};
    promql_each(t, is_left ? right : left, (struct promql_sink){apply_scalar, &w});
}
