/* SPDX-License-Identifier: Apache-2.0 */
/* Builds the index of a range join, and maintains its tree of greatest ends. */
#include "sql/executor/join/range_index.h"

#include "sql/core/sql_guard.h"
#include "sql/executor/sort/sort_keys.h"

enum {
    BUILDING_ROW_SIZE = 44, /* the most bytes for each row while the index is built */
    /* A join within both limits tests all pairs, which keeps the order of its rows. */
    SMALL_ROWS_MAX = 32,
    SMALL_PAIRS_MAX = 1024,
};

/* --- the tree --- */

static size_t count_at(const struct sql_range_index *x, size_t level)
{
    size_t shift = level * SQL_RANGE_FANOUT_BITS;
    return (x->count + ((size_t)1 << shift) - 1) >> shift;
}

static int64_t greatest_below(const struct sql_range_index *x, size_t level, size_t item)
{
    const int64_t *below = x->ends[level - 1];
    size_t count = count_at(x, level - 1);
    int64_t greatest = INT64_MIN;
    for (size_t i = item * SQL_RANGE_FANOUT; i < (item + 1) * SQL_RANGE_FANOUT && i < count; i++) {
        greatest = below[i] > greatest ? below[i] : greatest;
    }
    return greatest;
}

static void build_tree(struct sql_range_index *x, struct sql_arena *a)
{
    size_t level = 1;
    for (; count_at(x, level - 1) > SQL_RANGE_FANOUT; level++) {
        CHECK(level < SQL_RANGE_LEVELS_MAX);
        size_t count = count_at(x, level);
        x->ends[level] = sql_take(a, count * sizeof(int64_t));
        for (size_t item = 0; item < count; item++) {
            x->ends[level][item] = greatest_below(x, level, item);
        }
    }
    x->level_count = level;
}

void sql_range_index_remove(struct sql_range_index *x, size_t position)
{
    x->ends[0][position] = INT64_MIN;
    for (size_t level = 1; level < x->level_count; level++) {
        position /= SQL_RANGE_FANOUT;
        int64_t greatest = greatest_below(x, level, position);
        if (x->ends[level][position] == greatest) {
            return;
        }
        x->ends[level][position] = greatest;
    }
}

struct sql_range_index *sql_range_index_fork(struct sql_arena *a, const struct sql_range_index *x)
{
    struct sql_range_index *copy = memcpy(sql_take(a, sizeof *x), x, sizeof *x);
    size_t size = x->count * sizeof(int64_t);
    copy->ends[0] = memcpy(sql_take(a, size), x->ends[0], size);
    build_tree(copy, a);
    return copy;
}

/* --- building --- */

static bool pays(const struct sql_join_input *build, const uint32_t *keys, size_t key_count)
{
    struct sql_context *c = build->join->run->context;
    const struct sql_plan *plan = build->join->plan;
    size_t count = build->rows.count;
    double pairs = (double)count * (build->is_right ? plan->left : plan->right)->rows;
    if (count <= key_count || count * BUILDING_ROW_SIZE > sql_memory_left(c) ||
        (count <= SMALL_ROWS_MAX && pairs <= (double)SMALL_PAIRS_MAX)) {
        return false;
    }
    /* The sum of the squares of the keys' row counts also reveals a single frequent key. */
    struct sql_arena work = {.context = c};
    uint32_t *counts = sql_new(&work, key_count, sizeof *counts);
    uint64_t squares = 0;
    for (size_t row = 0; row < count; row++) {
        squares += (2 * (uint64_t)counts[keys[row]]++) + 1;
    }
    sql_arena_deinit(&work);
    return key_count == 1 || squares >= (uint64_t)count * SQL_RANGE_KEY_ROWS_MIN;
}

static void choose_coders(struct sql_range_index *x, struct sql_arena *a,
                          struct sql_join_input *build)
{
    const struct sql_range *range = build->join->plan->range;
    size_t side = build->is_right ? 1 : 0;
    bool swaps = sql_range_start(range, side) == 1;
    x->coders[1] = (struct sql_range_coder){.build_side = side};
    for (uint32_t i = 0; i < range->count; i++) {
        sql_range_coder_init(&x->coders[swaps ? 1 - i : i], a, &range->bounds[i], build);
    }
}

static int64_t *encode_rows(struct sql_range_index *x, size_t bound, struct sql_arena *a,
                            struct sql_join_input *build, uint32_t *keys)
{
    size_t count = build->rows.count;
    int64_t *codes = sql_take(a, count * sizeof *codes);
    for (size_t first = 0; first < count; first += SQL_LIMIT_BATCH_ROWS) {
        struct sql_coded_batch batch = {sql_join_stored_batch(build, first),
                                        sql_batch_size(count - first), codes + first, keys + first};
        x->is_exact &= sql_range_encode(&x->coders[bound], build, batch);
    }
    return codes;
}

/* A counting sort by key, which leaves out the rows without a key. */
static uint32_t *group_rows(struct sql_range_index *x, struct sql_arena *a,
                            struct sql_selection keys, size_t key_count)
{
    uint32_t *firsts = sql_new(a, key_count + 1, sizeof *firsts);
    for (size_t row = 0; row < keys.count; row++) {
        if (keys.rows[row] != SQL_NO_ROW) {
            firsts[keys.rows[row]]++;
        }
    }
    for (size_t key = 0; key < key_count; key++) {
        firsts[key + 1] += firsts[key];
    }
    sql_charge(keys.count * SQL_WORK_STEP);
    x->count = firsts[key_count];
    uint32_t *rows = sql_take(a, x->count * sizeof *rows);
    for (size_t row = keys.count; row-- > 0;) {
        if (keys.rows[row] != SQL_NO_ROW) {
            rows[--firsts[keys.rows[row]]] = (uint32_t)row;
        }
    }
    x->firsts = firsts;
    return rows;
}

static void sort_rows(struct sql_context *c, const int64_t *starts, uint32_t *rows, size_t count)
{
    size_t sorted = 1;
    while (sorted < count && starts[rows[sorted - 1]] <= starts[rows[sorted]]) {
        sorted++;
    }
    sql_charge(sorted * SQL_WORK_STEP);
    if (sorted >= count) {
        return;
    }
    struct sort_key key = {.vector.values = (const union sql_value *)starts,
                           .code = SORT_BY_INTEGER};
    void *space = sql_resize(c, NULL, count * SORT_SPACE_SIZE);
    sort_keys_sort((struct sort_keys){&key, 1}, (struct sort_rows){rows, count, space});
    sql_free(c, space);
}

/* Copies codes from the order of the rows to the order of the positions. */
static int64_t *arrange(const struct sql_range_index *x, const int64_t *codes, int64_t flip,
                        int64_t *out)
{
    for (size_t i = 0; i < x->count; i++) {
        out[i] = codes[x->rows[i]] ^ flip;
    }
    sql_charge(x->count * SQL_WORK_STEP);
    return out;
}

static void find_reaches(struct sql_range_index *x, size_t key_count, int64_t *reaches)
{
    const int64_t *ends = x->ends[0];
    bool ascend = true;
    for (size_t key = 0; key < key_count; key++) {
        int64_t reach = INT64_MIN;
        for (size_t i = x->firsts[key]; i < x->firsts[key + 1]; i++) {
            ascend &= ends[i] >= reach;
            reach = ends[i] > reach ? ends[i] : reach;
            reaches[i] = reach;
        }
    }
    x->reaches = reaches;
    x->ends_ascend = ascend;
}

/* Whether one array can hold the starts, the ends and the reaches. Each row must be a point, and
 * none may be removed. */
static bool has_fixed_points(const struct sql_join_input *build)
{
    const struct sql_plan *plan = build->join->plan;
    const struct sql_range_bound *bounds = plan->range->bounds;
    size_t side = build->is_right ? 1 : 0;
    bool has = plan->range->is_closed && (plan->test == SQL_TEST_NONE || build->is_right);
    for (size_t i = 0; i < 2; i++) {
        has = has && !bounds[i].is_open[0] && !bounds[i].is_open[1];
    }
    return has && bounds[0].values[side]->kind == SQL_EXPR_COLUMN &&
           bounds[0].values[0]->type == bounds[1].values[0]->type &&
           sql_expr_equal(bounds[0].values[side], bounds[1].values[side]);
}

static bool keeps_row_order(const struct sql_range_index *x)
{
    size_t i = 0;
    while (i < x->count && x->rows[i] == i) {
        i++;
    }
    return i == x->count;
}

struct sql_range_index *sql_range_index_build(struct sql_arena *a, struct sql_join_input *build,
                                              uint32_t *keys, size_t key_count)
{
    if (build->join->plan->range == NULL || sql_failed(a->context) ||
        !pays(build, keys, key_count)) {
        return NULL;
    }
    struct sql_range_index *x = sql_take(a, sizeof *x);
    *x = (struct sql_range_index){.is_exact = true};
    choose_coders(x, a, build);
    int64_t *first_codes = encode_rows(x, 0, a, build, keys);
    int64_t *second_codes = has_fixed_points(build) ? NULL : encode_rows(x, 1, a, build, keys);
    uint32_t *rows = group_rows(x, a, (struct sql_selection){keys, build->rows.count}, key_count);
    for (size_t key = 0; key < key_count; key++) {
        sort_rows(a->context, first_codes, rows + x->firsts[key],
                  x->firsts[key + 1] - x->firsts[key]);
    }
    x->rows = rows;
    bool is_arranged = second_codes == NULL && keeps_row_order(x);
    int64_t *starts = is_arranged
                          ? first_codes
                          : arrange(x, first_codes, 0, sql_take(a, x->count * sizeof *starts));
    x->starts = starts;
    if (second_codes == NULL) {
        x->reaches = x->ends[0] = starts;
        x->ends_ascend = true;
        x->level_count = 1;
        return x;
    }
    /* Each step reuses the array that the step before it has read. */
    x->ends[0] = arrange(x, second_codes, -1, first_codes);
    find_reaches(x, key_count, second_codes);
    build_tree(x, a);
    return x;
}
