/* SPDX-License-Identifier: Apache-2.0 */
/* Groups the rows of a batch that are bitwise equal, one column at a time, so that an expression is
 * evaluated only once for each group. */
#include "sql/executor/repeats.h"

#include "base/fast_path.h"

enum {
    SLOT_BITS = 12,
    SLOT_COUNT = 1 << SLOT_BITS,
    SAMPLE_ROWS = 32, /* if nearly all of the first rows differ, the search ends */
    SAMPLE_FIRSTS_MAX = 29,
    LONG_SAMPLE_ROWS = 128,
    LONG_SAMPLE_FIRSTS_MAX = 104,
    EXPRESSION_SIZE_MAX = 64,
};

/* A hash key: a row's value in the current column, and its group according to the earlier
 * columns. */
struct pair {
    int64_t word;
    uint32_t earlier; /* twice the group number, plus 1 if the value is null */
};

struct search {
    uint16_t slots[SLOT_COUNT]; /* 1 + an index into 'pairs'; 0: free */
    struct pair pairs[SQL_REPEATS_FIRSTS_MAX];
    size_t count_max;
};

/* Splits the groups of equal rows by one more column. Returns false if there are too many
 * groups. */
static bool refine(struct search *s, struct sql_vector v, size_t count, struct sql_repeats *out)
{
    memset(s->slots, 0, sizeof s->slots);
    size_t found = 0;
    for (size_t row = 0; row < count; row++) {
        bool null = sql_is_null(v, row);
        struct pair p = {null ? 0 : v.values[row].integer, (2 * out->places[row]) + (null ? 1 : 0)};
        size_t at = (((uint64_t)p.word ^ (uint64_t)p.earlier << 47) * 0x9e3779b97f4a7c15U) >>
                    (64 - SLOT_BITS);
        size_t slot = s->slots[at];
        while (slot != 0 &&
               (s->pairs[slot - 1].word != p.word || s->pairs[slot - 1].earlier != p.earlier)) {
            at = (at + 1) % SLOT_COUNT;
            slot = s->slots[at];
        }
        if (slot == 0) {
            if (found == s->count_max || (found == SAMPLE_FIRSTS_MAX && row < SAMPLE_ROWS) ||
                (found == LONG_SAMPLE_FIRSTS_MAX && row < LONG_SAMPLE_ROWS)) {
                return false;
            }
            s->pairs[found] = p;
            out->firsts[found] = (uint32_t)row;
            slot = ++found;
            s->slots[at] = (uint16_t)slot;
        }
        out->places[row] = (uint32_t)slot - 1;
    }
    out->count = found;
    return true;
}

/* A faster search for one column of texts that lie in a small array, as those of a scan do. Their
 * addresses then need no hash. Returns false for other values, and for too many groups. */
static bool group_by_address(const union sql_value *values, size_t count, size_t count_max,
                             struct sql_repeats *out)
{
    uint16_t groups[2 * SQL_REPEATS_FIRSTS_MAX] = {0}; /* 1 + a group number; 0: none */
    const uint64_t size = sizeof *values->text;
    const uint64_t origin = (uint64_t)values[0].integer - (SQL_REPEATS_FIRSTS_MAX * size);
    size_t found = 0;
    for (size_t row = 0; row < count; row++) {
        uint64_t offset = (uint64_t)values[row].integer - origin;
        if (offset % size != 0 || offset / size >= SQL_COUNT(groups)) {
            return false;
        }
        uint16_t *group = &groups[offset / size];
        if (*group == 0) {
            if (found == count_max) {
                return false;
            }
            out->firsts[found++] = (uint32_t)row;
            *group = (uint16_t)found;
        }
        out->places[row] = *group - 1U;
    }
    out->count = found;
    return true;
}

bool sql_find_repeats(const struct sql_vector *vectors, size_t width, size_t count,
                      struct sql_repeats *out)
{
    if (count < SQL_REPEATS_ROWS_MIN || count > SQL_LIMIT_BATCH_ROWS ||
        !fast_path_take(FAST_PATH_REPEATS)) {
        return false;
    }
    struct search s;
    s.count_max = count / 2 < SQL_REPEATS_FIRSTS_MAX ? count / 2 : SQL_REPEATS_FIRSTS_MAX;
    bool has_first =
        vectors->nulls == NULL && group_by_address(vectors->values, count, s.count_max, out);
    if (!has_first) {
        memset(out->places, 0, count * sizeof *out->places);
    }
    bool found = true;
    for (size_t i = has_first ? 1 : 0; i < width && found; i++) {
        found = refine(&s, vectors[i], count, out);
    }
    return found;
}

/* --- expressions --- */

struct inputs {
    size_t count;
    const struct sql_expr *columns[SQL_REPEATS_WIDTH_MAX];
};

static bool add_inputs(struct inputs *in, const struct sql_expr *e)
{
    if (e->kind != SQL_EXPR_COLUMN) {
        bool fits = true;
        for (uint32_t i = 0; fits && i < e->args.count && (e->traits & SQL_HAS_COLUMN) != 0; i++) {
            fits = add_inputs(in, e->args.items[i]);
        }
        return fits;
    }
    for (size_t i = 0; i < in->count; i++) {
        if (in->columns[i]->id == e->id) {
            return true;
        }
    }
    if (in->count == SQL_REPEATS_WIDTH_MAX || sql_type_storage(e->type) != SQL_AS_TEXT) {
        return false;
    }
    in->columns[in->count++] = e;
    return true;
}

bool sql_eval_repeats(struct sql_operator *op, const struct sql_expr *e, struct sql_selection s,
                      struct sql_vector *out)
{
    unsigned excluded = SQL_HAS_VOLATILE | SQL_HAS_SUBQUERY | SQL_HAS_EFFECT | SQL_HAS_OBSERVER;
    struct inputs in = {0};
    if (s.count < SQL_REPEATS_ROWS_MIN || e->size > EXPRESSION_SIZE_MAX ||
        e->kind == SQL_EXPR_IS_NULL || (e->traits & excluded) != 0 || !add_inputs(&in, e) ||
        in.count == 0) {
        return false;
    }
    struct sql_vector vectors[SQL_REPEATS_WIDTH_MAX];
    for (size_t i = 0; i < in.count; i++) {
        vectors[i] = sql_eval(op, in.columns[i], s);
    }
    struct sql_repeats *r = sql_take(&op->scratch, sizeof *r);
    if (!sql_find_repeats(vectors, in.count, s.count, r)) {
        return false;
    }
    for (size_t i = 0; s.rows != NULL && i < r->count; i++) {
        r->firsts[i] = s.rows[r->firsts[i]];
    }
    struct sql_vector results = sql_eval(op, e, (struct sql_selection){r->firsts, r->count});
    *out = sql_gather(&op->scratch, results, r->places, s.count);
    return true;
}
