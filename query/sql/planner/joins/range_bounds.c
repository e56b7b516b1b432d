/* SPDX-License-Identifier: Apache-2.0 */
/* Derives the bounds of a range join from its conditions, and chooses two of them.
 *
 * A comparison gives a bound directly, and AND gives the bounds of its operands. OR gives a bound
 * that can be widened to hold in every branch. OVERLAPS, greatest(), least() and differences give
 * bounds that are weaker than their condition. */
#include "sql/planner/joins/range_bounds.h"

#include "base/fast_path.h"
#include "sql/planner/joins/join_planning.h"

enum { CANDIDATES_MAX = 16, CONDITION_SIZE_MAX = 256 };

struct finder {
    struct sql_program *program;
    struct sql_list left;
    struct sql_list bounds; /* struct sql_range_bound */
};

static void derive(struct finder *f, const struct sql_expr *e, bool is_negated);

static bool is_less(const struct sql_range_bound *b)
{
    return (b->comparison & SQL_LESS) != 0;
}

static struct sql_expr *extreme_of(struct sql_program *p, bool is_least, struct sql_expr *a,
                                   struct sql_expr *b)
{
    return sql_call_new(p, sql_function_named(is_least ? "least" : "greatest"), a->type,
                        sql_list_of(p, a, b));
}

/* --- comparisons --- */

/* Returns the only input that 'e' reads, or SIZE_MAX. */
static size_t side_of(const struct finder *f, const struct sql_expr *e)
{
    /* The executor can recover from the failure of a call, but not from that of a subquery. */
    if ((e->traits & SQL_HAS_COLUMN) == 0 || e->type >= SQL_INT2VECTOR ||
        ((e->traits & SQL_HAS_SUBQUERY) != 0 && sql_may_fail_with(e, SQL_OVERFLOWS_NONE))) {
        return SIZE_MAX;
    }
    if (sql_reads_only(e, f->left)) {
        return 0;
    }
    return sql_reads_any(e, f->left) ? SIZE_MAX : 1;
}

static struct sql_range_bound mirrored(struct sql_range_bound b)
{
    return (struct sql_range_bound){.values = {b.values[1], b.values[0]},
                                    .comparison = sql_mirror_comparison(b.comparison),
                                    .is_open = {b.is_open[1], b.is_open[0]},
                                    .is_exact = b.is_exact};
}

/* Adds a bound whose values may be in either order. Returns false unless each reads one input. */
static bool add_bound(struct finder *f, struct sql_range_bound b)
{
    size_t first = side_of(f, b.values[0]);
    if (first == SIZE_MAX || side_of(f, b.values[1]) != 1 - first) {
        return false;
    }
    if (f->bounds.count < CANDIDATES_MAX) {
        struct sql_range_bound *added = sql_take(f->program->arena, sizeof *added);
        *added = first == 0 ? b : mirrored(b);
        sql_list_add(f->program->arena, &f->bounds, added);
    }
    return true;
}

static void add_pair(struct finder *f, struct sql_ordered_pair pair)
{
    (void)add_bound(f, (struct sql_range_bound){.values = {pair.low, pair.high},
                                                .comparison = SQL_LESS | SQL_EQUAL});
}

/* Counts the leading arguments of an operand that satisfy its inequality too, unless they are
 * null. */
static uint32_t count_bounded_args(const struct sql_expr *e, bool is_low)
{
    if (e->kind == SQL_EXPR_COALESCE) {
        return 1;
    }
    return sql_is_call(e, is_low ? "greatest" : "least") ? e->args.count : 0;
}

/* The first value of 'b' is the lesser. Each value may read both inputs. */
static void derive_from_less(struct finder *f, struct sql_range_bound b)
{
    if (add_bound(f, b)) {
        return;
    }
    b.is_exact = false;
    for (size_t at = 0; at < 2; at++) {
        const struct sql_expr *e = b.values[at];
        uint32_t count = side_of(f, e) == SIZE_MAX ? count_bounded_args(e, at == 0) : 0;
        for (uint32_t i = 0; i < count; i++) {
            b.values[at] = e->args.items[i];
            b.is_open[at] = true;
            derive_from_less(f, b);
        }
        if (count > 0) {
            return;
        }
    }
    struct sql_ordered_pair solved[2];
    struct sql_ordered_pair known = {b.values[0], b.values[1]};
    size_t count = b.is_open[0] || b.is_open[1] ? 0 : sql_solve_distance(f->program, known, solved);
    for (size_t i = 0; i < count; i++) {
        add_pair(f, solved[i]);
    }
}

static void derive_from_comparison(struct finder *f, const struct sql_expr *e, bool is_negated)
{
    static const uint8_t all = SQL_LESS | SQL_EQUAL | SQL_GREATER;
    struct sql_range_bound b = {.values = {e->args.items[0], e->args.items[1]},
                                .comparison = is_negated ? e->comparison ^ all : e->comparison,
                                .is_exact = true};
    if (is_less(&b) != ((b.comparison & SQL_GREATER) != 0)) {
        derive_from_less(f, is_less(&b) ? b : mirrored(b));
    }
}

/* The ends of a period may be in either order. A period with one null end overlaps only what
 * contains its other end. */
static void derive_from_overlaps(struct finder *f, struct sql_list ends)
{
    for (size_t own = 0; own <= 2; own += 2) {
        size_t other = 2 - own;
        struct sql_ordered_pair pair = {
            extreme_of(f->program, true, ends.items[own], ends.items[own + 1]),
            extreme_of(f->program, false, ends.items[other], ends.items[other + 1])};
        add_pair(f, pair);
    }
}

/* --- OR --- */

/* Returns x if the condition means "x IS NULL", or else NULL. */
static struct sql_expr *tested_for_null(const struct sql_expr *e, bool is_negated)
{
    for (; e->kind == SQL_EXPR_NOT; e = e->args.items[0]) {
        is_negated = !is_negated;
    }
    return e->kind == SQL_EXPR_IS_NULL && !is_negated ? e->args.items[0] : NULL;
}

/* Makes a bound hold whenever 'tested' is null. Returns false if that is impossible. */
static bool open_bound(struct sql_program *p, struct sql_range_bound *b, struct sql_expr *tested)
{
    for (size_t side = 0; side < 2; side++) {
        const struct sql_expr *value = b->values[side];
        bool is_same = sql_expr_equal(value, tested);
        if (is_same || (value->kind == SQL_EXPR_CALL &&
                        sql_rejects_nulls(value, sql_list_of(p, tested, NULL)))) {
            b->is_open[side] = true;
            b->is_exact &= is_same;
            return true;
        }
    }
    return false;
}

static bool has_open_value(const struct sql_range_bound *b)
{
    return b->is_open[0] || b->is_open[1];
}

/* Makes a bound hold whenever all of 'others' hold. Returns false if none of them is similar. */
static bool widen_bound(struct sql_program *p, struct sql_range_bound *b, struct sql_list others)
{
    for (uint32_t i = 0; i < others.count && !has_open_value(b); i++) {
        const struct sql_range_bound *other = others.items[i];
        if (is_less(other) != is_less(b) || has_open_value(other) ||
            other->values[0]->type != b->values[0]->type) {
            continue;
        }
        for (size_t side = 0; side < 2; side++) {
            if (!sql_expr_equal(b->values[side], other->values[side])) {
                b->values[side] =
                    extreme_of(p, is_less(b) == (side == 0), b->values[side], other->values[side]);
            }
        }
        b->comparison |= other->comparison;
        b->is_exact = false;
        return true;
    }
    return false;
}

static void derive_from_any(struct finder *f, struct sql_list branches, bool is_negated)
{
    struct sql_program *p = f->program;
    struct sql_list *found = sql_new(p->arena, branches.count, sizeof *found);
    struct sql_list nulls = {0};
    size_t count = 0;
    for (uint32_t i = 0; i < branches.count; i++) {
        struct sql_expr *tested = tested_for_null(branches.items[i], is_negated);
        if (tested != NULL) {
            sql_list_add(p->arena, &nulls, tested);
        } else {
            struct finder branch = {.program = p, .left = f->left};
            derive(&branch, branches.items[i], is_negated);
            found[count++] = branch.bounds;
        }
    }
    for (uint32_t i = 0; i < found[0].count; i++) {
        struct sql_range_bound *b = found[0].items[i];
        bool holds = true;
        for (size_t k = 1; k < count && holds; k++) {
            holds = widen_bound(p, b, found[k]);
        }
        for (uint32_t k = 0; k < nulls.count && holds; k++) {
            holds = open_bound(p, b, nulls.items[k]);
        }
        if (holds) {
            (void)add_bound(f, *b);
        }
    }
}

/* --- conditions --- */

static void derive_from_all(struct finder *f, struct sql_list conditions, bool is_negated)
{
    uint32_t first = f->bounds.count;
    for (uint32_t i = 0; i < conditions.count; i++) {
        derive(f, conditions.items[i], is_negated);
    }
    for (uint32_t i = first; i < f->bounds.count; i++) {
        ((struct sql_range_bound *)f->bounds.items[i])->is_exact = false;
    }
}

static void derive(struct finder *f, const struct sql_expr *e, bool is_negated)
{
    if (e->kind == SQL_EXPR_NOT) {
        derive(f, e->args.items[0], !is_negated);
    } else if (e->kind == SQL_EXPR_COMPARE) {
        derive_from_comparison(f, e, is_negated);
    } else if (e->kind == (is_negated ? SQL_EXPR_OR : SQL_EXPR_AND)) {
        derive_from_all(f, e->args, is_negated);
    } else if (e->kind == SQL_EXPR_OR || e->kind == SQL_EXPR_AND) {
        derive_from_any(f, e->args, is_negated);
    } else if (sql_is_call(e, "overlaps") && !is_negated) {
        derive_from_overlaps(f, e->args);
    }
}

/* --- the choice --- */

static bool share_column(const struct sql_expr *a, struct sql_expr *b)
{
    void *item = b;
    bool shares = b->kind == SQL_EXPR_COLUMN && sql_reads_any(a, (struct sql_list){&item, 1, 1});
    for (uint32_t i = 0; i < b->args.count && !shares; i++) {
        shares = share_column(a, b->args.items[i]);
    }
    return shares;
}

static bool enclose(const struct sql_range_bound *a, const struct sql_range_bound *b)
{
    return is_less(a) != is_less(b) &&
           sql_type_category(a->values[0]->type) == sql_type_category(b->values[0]->type);
}

/* Two bounds probably leave few pairs if they enclose a value. Ranges of times are preferred,
 * because ranges of measured values or of identifiers tend to be wide. */
static int score_of(const struct sql_range_bound *a, const struct sql_range_bound *b)
{
    if (!enclose(a, b)) {
        return 1;
    }
    bool is_time = sql_type_category(a->values[0]->type) == 'D';
    bool is_shared =
        share_column(a->values[0], b->values[0]) || share_column(a->values[1], b->values[1]);
    return 2 + (is_time ? 2 : 0) + (is_shared ? 1 : 0);
}

static struct sql_range choose_bounds(struct sql_list bounds)
{
    struct sql_range range = {.bounds = {*(struct sql_range_bound *)bounds.items[0]}, .count = 1};
    int best = 0;
    for (uint32_t i = 0; i < bounds.count; i++) {
        for (uint32_t k = i + 1; k < bounds.count; k++) {
            const struct sql_range_bound *a = bounds.items[i];
            const struct sql_range_bound *b = bounds.items[k];
            int score = score_of(a, b);
            if (score > best) {
                best = score;
                range = (struct sql_range){{*a, *b}, 2, .is_closed = enclose(a, b)};
            }
        }
    }
    return range;
}

static bool is_covered(const struct sql_range *range, const struct sql_expr *condition)
{
    bool covered = false;
    for (uint32_t i = 0; i < range->count; i++) {
        covered |= range->bounds[i].is_exact && range->bounds[i].condition == condition;
    }
    return covered;
}

struct sql_range *sql_find_range(struct sql_program *p, struct sql_list conditions,
                                 struct sql_list left)
{
    struct finder f = {.program = p, .left = left};
    for (uint32_t i = 0, named = 0; i < conditions.count; i++) {
        const struct sql_expr *e = conditions.items[i];
        if (sql_is_unstable(p, e)) {
            return NULL;
        }
        if (e->size <= CONDITION_SIZE_MAX) {
            derive(&f, e, false);
        }
        for (; named < f.bounds.count; named++) {
            ((struct sql_range_bound *)f.bounds.items[named])->condition = e;
        }
    }
    if (f.bounds.count == 0 || !fast_path_take(FAST_PATH_RANGE_JOINS)) {
        return NULL;
    }
    struct sql_range *range = sql_take(p->arena, sizeof *range);
    *range = choose_bounds(f.bounds);
    for (uint32_t i = 0; i < conditions.count; i++) {
        if (!is_covered(range, conditions.items[i])) {
            sql_list_add(p->arena, &range->rest, conditions.items[i]);
        }
    }
    return range;
}
