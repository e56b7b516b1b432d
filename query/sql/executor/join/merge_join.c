/* SPDX-License-Identifier: Apache-2.0 */
/* The merge join, for ASOF joins and for unique right keys (struct sql_merge). It reads both inputs
 * once, holds a batch of each, and keeps the order of the left one.
 *
 * Rows form a group if they agree in all keys but the last, and in whether that is null. Within a
 * group, a cursor passes the right rows whose last key is below that of the left row. The partner
 * is then the row before the cursor for >= and >, and the row at the cursor for =, <= and <.
 *
 * A full join has no conditions besides its keys. It outputs the rows of a right batch that have no
 * partner before it leaves that batch, also in the middle of a left batch. */
#include "sql/executor/join/joins.h"

/* Consecutive rows of the left batch that belong to one group. */
struct run {
    size_t row;
    size_t end;
};

struct merge {
    struct sql_operator op;
    struct sql_join_input left;
    struct sql_join_input right;
    uint32_t last;      /* the index of the last key */
    uint8_t comparison; /* how the left last key must compare with the right last key */
    bool is_integer;    /* the last key is an integer */
    bool looks_back;
    bool passes_equal; /* the cursor also passes rows whose last key is equal */

    size_t cursor;          /* current row of the right batch */
    size_t run_end;         /* the right rows in [cursor, run_end) belong to one group */
    struct sql_rows before; /* the last row of the previous right batch, if the join looks back */

    struct run run;  /* the left rows that are being paired */
    bool is_pairing; /* the left batch has not been output */
    struct sql_pairs pairs;
    struct sql_rows partners; /* the right columns of each pair */
    /* Pairs whose right columns are copied to 'partners'; the others still refer to the right
     * batch. */
    size_t copied;

    /* Used only by a full join. */
    bool is_done[SQL_LIMIT_BATCH_ROWS]; /* a row of the right batch has a partner, or was output */
    struct sql_pairs unmatched;
};

static void start(struct merge *m)
{
    struct sql_operator *op = &m->op;
    const struct sql_plan *plan = op->plan;
    m->last = plan->values.count - 1;
    m->comparison = plan->merge.asof != 0 ? plan->merge.asof : SQL_EQUAL;
    m->is_integer = sql_type_storage(sql_expr_at(plan->values, m->last)->type) == SQL_AS_INTEGER;
    m->looks_back = (m->comparison & SQL_GREATER) != 0;
    m->passes_equal = m->looks_back == ((m->comparison & SQL_EQUAL) != 0);
    sql_join_input_init(&m->left, op, false, plan->values);
    sql_join_input_init(&m->right, op, true, plan->right_values);
    struct sql_list values = m->right.values;
    sql_rows_init_for(op, &m->before, values);
    sql_rows_init_for(
        op, &m->partners,
        (struct sql_list){values.items + m->right.key_count, values.count - m->right.key_count, 0});
    if (plan->key_source == SQL_KEYS_OF_LEFT) {
        sql_join_announce(&m->left);
    }
}

/* --- groups --- */

/* Returns the first row in (first, end) whose null flag differs from row 'first', or 'end'. With
 * 'by_value', a different 64-bit value also counts. */
static size_t find_change(struct sql_vector v, bool by_value, size_t first, size_t end)
{
    by_value = by_value && memcmp(v.values + first, v.values + first + 1,
                                  (end - first - 1) * sizeof *v.values) != 0;
    size_t row = by_value || v.nulls != NULL ? first + 1 : end;
    while (row < end && sql_is_null(v, row) == sql_is_null(v, first) &&
           (!by_value || v.values[row].integer == v.values[first].integer)) {
        row++;
    }
    return row;
}

/* Returns the end of the run of one group's rows that starts at 'first'. Values are compared
 * bitwise, so a group may split into several runs. Later keys are tested first, because they change
 * sooner. */
static size_t run_end(const struct sql_join_input *in, size_t first)
{
    size_t end = in->count;
    for (uint32_t i = in->key_count - 1; i-- > 0;) {
        end = find_change(in->batch[i], true, first, end);
    }
    return find_change(in->batch[in->key_count - 1], false, first, end);
}

static bool can_match(const struct merge *m, size_t row)
{
    const bool *nulls_match = m->op.plan->merge.nulls_match;
    bool can = true;
    for (uint32_t i = 0; i <= m->last && can; i++) {
        can = !sql_is_null(m->left.batch[i], row) || (nulls_match != NULL && nulls_match[i]);
    }
    return can;
}

/* Compares the group of a right row with the group of a left row whose last key is not null. */
static int compare_groups(const struct merge *m, const struct sql_vector *right, size_t right_row,
                          size_t row)
{
    int order = 0;
    for (uint32_t i = 0; i < m->last && order == 0; i++) {
        struct sql_sort_key key = {.value = m->op.plan->values.items[i]};
        order = sql_compare_datums(&key, sql_datum_at(right[i], right_row),
                                   sql_datum_at(m->left.batch[i], row));
    }
    return order == 0 && sql_is_null(right[m->last], right_row) ? 1 : order;
}

/* --- partners --- */

static void copy_partners(struct merge *m)
{
    const uint32_t *rows = m->pairs.partners + m->copied;
    size_t count = m->pairs.count - m->copied;
    if (count == 0) {
        return;
    }
    bool are_adjacent = true;
    for (size_t i = 1; i < count; i++) {
        are_adjacent &= rows[i] == rows[i - 1] + 1;
    }
    for (size_t i = 0; m->right.keeps_unmatched && i < count; i++) {
        m->is_done[rows[i]] = true;
    }
    size_t first = are_adjacent ? rows[0] : 0;
    struct sql_vector *columns = sql_take(&m->op.scratch, m->partners.width * sizeof *columns);
    for (size_t i = 0; i < m->partners.width; i++) {
        struct sql_vector v = m->right.batch[m->right.key_count + i];
        columns[i] =
            (struct sql_vector){v.values + first, v.nulls != NULL ? v.nulls + first : NULL};
    }
    sql_rows_append(&m->partners, columns, are_adjacent ? NULL : rows, count);
    m->copied = m->pairs.count;
}

/* Ensures that the cursor is on a right row, loading the next batch if needed. Returns false if no
 * right row is left. */
static bool load_cursor(struct merge *m)
{
    if (m->cursor == m->right.count && !m->right.ended) {
        copy_partners(m);
        if (m->looks_back && m->cursor > 0) {
            sql_clear_rows(&m->before);
            sql_rows_append(&m->before, m->right.batch, &(uint32_t){(uint32_t)m->cursor - 1}, 1);
        }
        (void)sql_join_advance(&m->right);
        memset(m->is_done, 0, m->right.count);
        m->cursor = 0;
        m->run_end = 0;
    }
    if (m->cursor == m->run_end && m->cursor < m->right.count) {
        m->run_end = run_end(&m->right, m->cursor);
    }
    return m->cursor < m->right.count;
}

/* Pairs the left rows of a run with the right row before the cursor, if that row is in their
 * group. */
static void pair_with_previous(struct merge *m, struct run r)
{
    if (!m->looks_back || r.row == r.end || (m->cursor == 0 && m->before.count == 0)) {
        return;
    }
    const struct sql_vector *right = m->right.batch;
    struct sql_vector *before = NULL;
    if (m->cursor == 0) {
        right = before = sql_take(&m->op.scratch, m->before.width * sizeof *before);
        for (size_t i = 0; i < m->before.width; i++) {
            before[i] = sql_rows_vector(&m->before, i, 0);
        }
    }
    size_t partner = m->cursor > 0 ? m->cursor - 1 : 0;
    if (compare_groups(m, right, partner, r.row) != 0) {
        return;
    }
    for (size_t row = r.row; row < r.end; row++) {
        sql_pairs_add(&m->pairs, (uint32_t)row, (uint32_t)partner);
    }
    /* The partner is from the previous right batch, so copy it now; no pair refers to the current
     * batch yet. */
    if (before != NULL) {
        sql_rows_append(&m->partners, before + m->right.key_count, m->pairs.partners + m->copied,
                        r.end - r.row);
        m->copied = m->pairs.count;
    }
}

/* --- the walk through one group --- */

static inline int compare_last(const struct merge *m, union sql_value right, union sql_value left)
{
    return m->is_integer ? (right.integer > left.integer) - (right.integer < left.integer)
                         : sql_compare(sql_expr_at(m->op.plan->values, m->last)->type, right, left);
}

static inline bool passes(const struct merge *m, union sql_value right, union sql_value left)
{
    return compare_last(m, right, left) < (m->passes_equal ? 1 : 0);
}

/* Fast path that pairs rows one to one if both sides have the same sequence of last keys, as series
 * that are written together do. Returns whether it applied. */
static bool pair_identical(struct merge *m, struct run *r)
{
    size_t count = r->end - r->row;
    count = m->run_end - m->cursor < count ? m->run_end - m->cursor : count;
    if (m->comparison != SQL_EQUAL || count < 2 ||
        memcmp(m->left.batch[m->last].values + r->row, m->right.batch[m->last].values + m->cursor,
               count * sizeof(union sql_value)) != 0) {
        return false;
    }
    uint32_t *rows = m->pairs.rows + m->pairs.count;
    uint32_t *partners = m->pairs.partners + m->pairs.count;
    uint32_t row = (uint32_t)r->row;
    uint32_t partner = (uint32_t)m->cursor;
    for (uint32_t i = 0; i < count; i++) {
        rows[i] = row + i;
        partners[i] = partner + i;
    }
    m->pairs.count += count;
    r->row += count;
    m->cursor += count - 1; /* the next left row may have the same key */
    return true;
}

/* Merges the left run with the right rows at the cursor, which are in the same group, until either
 * side's run ends. */
static void walk(struct merge *m, struct run *r)
{
    const union sql_value *left = m->left.batch[m->last].values;
    const union sql_value *right = m->right.batch[m->last].values;
    struct run early = {r->row, r->row};
    while (m->looks_back && early.end < r->end && !passes(m, right[m->cursor], left[early.end])) {
        early.end++;
    }
    pair_with_previous(m, early);
    size_t row = early.end;
    size_t cursor = m->cursor;
    for (; row < r->end; row++) {
        while (cursor < m->run_end && passes(m, right[cursor], left[row])) {
            cursor++;
        }
        if (cursor == m->run_end) {
            break;
        }
        if (m->comparison != SQL_EQUAL || compare_last(m, right[cursor], left[row]) == 0) {
            sql_pairs_add(&m->pairs, (uint32_t)row, (uint32_t)(cursor - (m->looks_back ? 1 : 0)));
        }
    }
    r->row = row;
    m->cursor = cursor;
}

/* Does one merge step, which advances the left run, the right cursor, or both. */
static void pair_some(struct merge *m, struct run *r)
{
    int order = load_cursor(m) ? compare_groups(m, m->right.batch, m->cursor, r->row) : 1;
    if (order > 0) {
        pair_with_previous(m, *r);
        r->row = r->end;
        return;
    }
    if (order < 0) {
        m->cursor = m->run_end;
        return;
    }
    /* pair_identical() leaves the cursor on its last partner. Step past that row, so that the fast
     * path can apply again. */
    bool is_behind =
        m->cursor + 1 < m->run_end && m->comparison == SQL_EQUAL &&
        passes(m, m->right.batch[m->last].values[m->cursor], m->left.batch[m->last].values[r->row]);
    m->cursor += is_behind ? 1 : 0;
    if (!pair_identical(m, r)) {
        walk(m, r);
    }
}

/* --- the output --- */

static void pad(struct merge *m)
{
    struct sql_pairs *p = &m->pairs;
    size_t size = m->left.count * sizeof *p->partners;
    uint32_t *partners = memset(sql_take(&m->op.scratch, size), 0xff, size);
    for (size_t i = 0; i < p->count; i++) {
        partners[p->rows[i]] = sql_pair_partner(p, i);
    }
    memcpy(p->partners, partners, size);
    p->count = m->left.count;
    p->is_whole = true;
    p->form = SQL_PARTNERS_LISTED;
}

static size_t emit_batch(struct merge *m)
{
    struct sql_pairs *p = &m->pairs;
    struct sql_stored_side stored = {&m->right, &m->partners};
    copy_partners(m);
    if (sql_failed(m->op.run->context)) {
        return 0;
    }
    p->is_whole = p->count == m->left.count;
    p->form = SQL_PARTNERS_IN_ORDER;
    sql_pairs_filter(p, &m->left, stored);
    if (m->left.keeps_unmatched && !p->is_whole) {
        pad(m);
    }
    size_t count = sql_pairs_emit(p, &m->left, stored);
    sql_pairs_clear(p);
    m->copied = 0;
    return count;
}

/* In a full join, outputs the unmatched rows of the right batch once the cursor has reached its
 * end. */
static size_t emit_unmatched(struct merge *m)
{
    if (!m->right.keeps_unmatched || m->cursor < m->right.count) {
        return 0;
    }
    copy_partners(m);
    sql_pairs_clear(&m->unmatched);
    for (uint32_t row = 0; row < m->right.count; row++) {
        if (!m->is_done[row]) {
            sql_pairs_add(&m->unmatched, row, SQL_NO_ROW);
        }
    }
    memset(m->is_done, true, m->right.count);
    return sql_pairs_emit(&m->unmatched, &m->right,
                          (struct sql_stored_side){&m->left, &m->left.rows});
}

/* Continues pairing the left batch, and returns the row count of the next output batch. */
static size_t pair_batch(struct merge *m)
{
    struct run *r = &m->run;
    while (r->row < m->left.count) {
        if (r->row == r->end) {
            r->end = run_end(&m->left, r->row);
            if (!can_match(m, r->row)) {
                r->row = r->end;
            }
            continue;
        }
        size_t count = emit_unmatched(m);
        if (count > 0) {
            return count;
        }
        pair_some(m, r);
    }
    m->is_pairing = false;
    return emit_batch(m);
}

static bool load_left(struct merge *m)
{
    sql_clear_rows(&m->partners);
    m->run = (struct run){0};
    m->is_pairing =
        (m->left.keeps_unmatched || m->looks_back || !m->right.ended) && sql_join_advance(&m->left);
    return m->is_pairing;
}

static size_t merge_next(struct sql_operator *op)
{
    struct merge *m = (struct merge *)op;
    if (!op->started) {
        start(m);
    }
    size_t count = 0;
    while (count == 0 && (m->is_pairing || load_left(m))) {
        sql_arena_reset(&op->scratch);
        count = pair_batch(m);
    }
    for (bool more = m->right.keeps_unmatched; count == 0 && more;) {
        m->cursor = m->right.count;
        count = emit_unmatched(m);
        more = count == 0 && load_cursor(m);
    }
    return count;
}

static void merge_close(struct sql_operator *op)
{
    struct merge *m = (struct merge *)op;
    sql_join_input_deinit(&m->left);
    sql_join_input_deinit(&m->right);
    sql_rows_deinit(&m->before);
    sql_rows_deinit(&m->partners);
}

const struct sql_operator_type sql_merge_join_operator = {sizeof(struct merge), merge_next,
                                                          merge_close};
