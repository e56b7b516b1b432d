/* SPDX-License-Identifier: Apache-2.0 */
/* A growable columnar buffer of rows, and helpers that gather or repeat the values of vectors. */
#include "sql/types/sql_rows.h"

#include "base/hash.h"
#include "sql/types/sql_loops.h"
#include "sql/types/sql_numeric.h"

enum { SLOT_BITS = 8, FEW_ROWS = 32, SHORT_TEXT_SIZE_MAX = 32 };
/* Only a short table recalls texts, because a join may repeat its rows many times. */
enum { RECALLED_ROWS = 128, RECALLING_ROWS_MAX = 128 * 1024 };

void sql_rows_init(struct sql_rows *r, struct sql_context *c, const enum sql_type *types,
                   size_t width)
{
    *r = (struct sql_rows){.arena = {.context = c}, .width = width};
    r->columns = sql_resize(c, NULL, (width + 1) * sizeof *r->columns);
    for (size_t i = 0; i < width; i++) {
        r->columns[i] = (struct sql_rows_column){.type = types[i]};
    }
}

void sql_rows_deinit(struct sql_rows *r)
{
    if (r->columns == NULL) {
        return;
    }
    for (size_t i = 0; i < r->width; i++) {
        sql_free(r->arena.context, r->columns[i].values);
        sql_free(r->arena.context, r->columns[i].nulls);
    }
    sql_free(r->arena.context, r->columns);
    sql_arena_deinit(&r->arena);
    *r = (struct sql_rows){0};
}

static bool set_capacity(struct sql_rows *r, size_t capacity)
{
    struct sql_context *c = r->arena.context;
    for (size_t i = 0; i < r->width; i++) {
        struct sql_rows_column *column = &r->columns[i];
        union sql_value *values = sql_try_resize(c, column->values, capacity * sizeof *values);
        if (values == NULL) {
            return false;
        }
        column->values = values;
        uint8_t *nulls = sql_try_resize(c, column->nulls, capacity);
        if (nulls == NULL) {
            return false;
        }
        column->nulls = nulls;
    }
    r->capacity = capacity;
    return true;
}

/* Reserves capacity for 'more' rows. At the memory limit it returns false, or does not return under
 * sql_guard_run(). */
static bool reserve(struct sql_rows *r, size_t more)
{
    if (r->count + more > INT32_MAX) {
        sql_fail(r->arena.context, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                 "too many rows to hold in memory");
    }
    return r->count + more <= r->capacity || set_capacity(r, r->count + more + (r->count / 2) + 8);
}

void sql_rows_reserve(struct sql_rows *r, size_t count)
{
    if (count > r->capacity) {
        (void)set_capacity(r, count);
    }
}

void sql_rows_trim(struct sql_rows *r)
{
    if (r->capacity > r->count + (r->count / 2) + SQL_LIMIT_BATCH_ROWS) {
        r->capacity = r->count;
        (void)set_capacity(r, r->count);
    }
}

/* Whether stored values, of which a null is 0, point to nothing that must be copied. */
static bool are_self_contained(enum sql_type type, const union sql_value *values, size_t count)
{
    bool all = true;
    for (size_t i = 0; type == SQL_NUMERIC && i < count; i++) {
        all &= values[i].integer == 0 || sql_numeric_is_short(values[i].numeric);
    }
    return type == SQL_NUMERIC ? all : sql_is_by_value(sql_type_storage(type));
}

/* A cache of the short texts already copied from a batch, so that duplicates share one copy. */
struct short_texts {
    const struct bytes *copies[1 << SLOT_BITS];
    size_t credit; /* a miss subtracts 1 and a hit adds 1; at 0 the cache is no longer used */
};

/* Returns the one of two slots that has this text, or else that in which to put it. */
static const struct bytes **slot_of_text(struct short_texts *known, struct bytes text, bool *has)
{
    size_t at = hash64(text) % SQL_COUNT(known->copies);
    *has = known->copies[at] != NULL && bytes_equal(*known->copies[at], text);
    if (!*has && known->copies[at] != NULL) {
        at ^= 1;
        *has = known->copies[at] != NULL && bytes_equal(*known->copies[at], text);
    }
    return &known->copies[at];
}

/* Lets a batch share the copies of the RECALLED_ROWS rows before it, if those repeat. */
static void recall_texts(struct short_texts *known, const union sql_value *earlier)
{
    bool repeats = false;
    for (size_t i = 1; i < RECALLED_ROWS; i++) {
        repeats |= earlier[i].text == earlier[0].text;
    }
    for (size_t i = 1; repeats && i < RECALLED_ROWS; i++) {
        const struct bytes *text = earlier[i].text;
        if (text != NULL && text != earlier[i - 1].text && text->size <= SHORT_TEXT_SIZE_MAX) {
            *slot_of_text(known, *text, &(bool){false}) = text;
        }
    }
}

static union sql_value copy_text(struct sql_arena *a, struct short_texts *known, struct bytes text)
{
    if (text.size == 0 || text.size > SHORT_TEXT_SIZE_MAX) {
        known->credit--;
        return sql_text(a, text);
    }
    bool has = false;
    const struct bytes **copy = slot_of_text(known, text, &has);
    if (has) {
        known->credit++;
    } else {
        known->credit--;
        *copy = sql_text(a, text).text;
    }
    return (union sql_value){.text = *copy};
}

/* Replaces pointers by those of copies. Repeated short texts and repeated pointers, such as a tag or
 * the text of a joined row, mostly share one copy. */
static void copy_objects(struct sql_rows *r, enum sql_type type, union sql_value *values,
                         size_t count)
{
    struct sql_arena *a = &r->arena;
    struct {
        union sql_value source, copy;
    } known[1 << SLOT_BITS];
    size_t mask = count > FEW_ROWS ? SQL_COUNT(known) - 1 : 0;
    memset(known, 0, (mask + 1) * sizeof *known);
    struct short_texts texts;
    texts.credit = 0;
    if (mask > 0 && sql_type_storage(type) == SQL_AS_TEXT) {
        for (size_t i = 0; i < count; i++) {
            __builtin_prefetch(values[i].text);
        }
        texts = (struct short_texts){.credit = FEW_ROWS};
        if (count >= RECALLED_ROWS && r->count >= RECALLED_ROWS && r->count <= RECALLING_ROWS_MAX &&
            !sql_failed(a->context)) {
            recall_texts(&texts, values - RECALLED_ROWS);
        }
    }
    for (size_t i = 0; i < count && !sql_failed(a->context); i++) {
        union sql_value value = values[i];
        if (value.integer == 0) {
            continue;
        }
        size_t slot = (uint64_t)value.integer * 0x9e3779b97f4a7c15U >> (64 - SLOT_BITS) & mask;
        if (known[slot].source.integer != value.integer) {
            known[slot].source = value;
            known[slot].copy =
                texts.credit > 0 ? copy_text(a, &texts, *value.text) : sql_copy(a, type, value);
        }
        values[i] = known[slot].copy;
    }
}

/* A null is stored with the value 0, on which the key table relies. */
static void append_column(struct sql_rows *r, struct sql_rows_column *column, struct sql_vector v,
                          const uint32_t *selection, size_t count)
{
    union sql_value *values = column->values + r->count;
    uint8_t *nulls = memset(column->nulls + r->count, 0, count);
    if (selection == NULL) {
        memcpy(values, v.values, count * sizeof *values);
    }
    for (size_t i = 0; selection != NULL && i < count; i++) {
        values[i] = v.values[selection[i]];
    }
    size_t null_count = 0;
    for (size_t i = 0; v.nulls != NULL && i < count; i++) {
        uint8_t null = v.nulls[selection != NULL ? selection[i] : i] != 0;
        nulls[i] = null;
        values[i].integer &= (int64_t)null - 1;
        null_count += null;
    }
    column->has_nulls |= null_count > 0;
    if (null_count < count && !are_self_contained(column->type, values, count)) {
        copy_objects(r, column->type, values, count);
    }
}

void sql_rows_append(struct sql_rows *r, const struct sql_vector *vectors,
                     const uint32_t *selection, size_t count)
{
    if (count == 0 || !reserve(r, count)) {
        return;
    }
    for (size_t i = 0; i < r->width; i++) {
        append_column(r, &r->columns[i], vectors[i], selection, count);
    }
    r->count += count;
}

void sql_rows_adopt(struct sql_rows *r, struct sql_rows *other)
{
    enum { STEP_ROWS = 64 * 1024 };
    sql_rows_reserve(r, r->count + other->count);
    if (!reserve(r, other->count)) {
        return;
    }
    sql_arena_adopt(&r->arena, &other->arena);
    for (size_t first = 0; first < other->count && sql_continue(r->arena.context);
         first += STEP_ROWS) {
        size_t count = other->count - first < STEP_ROWS ? other->count - first : STEP_ROWS;
        for (size_t i = 0; i < r->width; i++) {
            struct sql_rows_column *to = &r->columns[i];
            const struct sql_rows_column *from = &other->columns[i];
            memcpy(to->values + r->count, from->values + first, count * sizeof *to->values);
            memcpy(to->nulls + r->count, from->nulls + first, count);
            to->has_nulls |= from->has_nulls;
        }
        r->count += count;
    }
}

void sql_rows_add(struct sql_rows *r, const struct sql_datum *row)
{
    if (!reserve(r, 1)) {
        return;
    }
    for (size_t i = 0; i < r->width; i++) {
        uint8_t null = row[i].null;
        append_column(r, &r->columns[i], (struct sql_vector){&row[i].value, &null}, NULL, 1);
    }
    r->count++;
}

struct sql_vector sql_rows_vector(const struct sql_rows *r, size_t column, size_t first)
{
    const struct sql_rows_column *c = &r->columns[column];
    if (r->count == 0) {
        return (struct sql_vector){0};
    }
    return (struct sql_vector){c->values + first, c->has_nulls ? c->nulls + first : NULL};
}

struct sql_vector sql_gather(struct sql_arena *a, struct sql_vector v, const uint32_t *selection,
                             size_t count)
{
    union sql_value *values = sql_take(a, count * sizeof *values);
    bool is_padded = sql_loop_largest_row(selection, count) == SQL_NO_ROW;
    uint8_t *nulls = is_padded || v.nulls != NULL ? sql_take(a, count) : NULL;
    size_t unpadded = is_padded ? 0 : count;
#pragma GCC unroll 4
    for (size_t i = 0; i < unpadded; i++) {
        values[i] = v.values[selection[i]];
    }
    for (size_t i = 0; is_padded && i < count; i++) {
        values[i] = selection[i] != SQL_NO_ROW ? v.values[selection[i]] : sql_integer(0);
        nulls[i] = selection[i] == SQL_NO_ROW || sql_is_null(v, selection[i]);
    }
    size_t flagged = v.nulls != NULL ? unpadded : 0;
#pragma GCC unroll 4
    for (size_t i = 0; i < flagged; i++) {
        nulls[i] = v.nulls[selection[i]];
    }
    return (struct sql_vector){values, nulls};
}

struct sql_vector sql_repeat(struct sql_arena *a, struct sql_datum datum, size_t count)
{
    union sql_value *values = sql_take(a, count * sizeof *values);
    sql_loop_fill(datum.value, count, values);
    return (struct sql_vector){values, datum.null ? memset(sql_take(a, count), 1, count) : NULL};
}
