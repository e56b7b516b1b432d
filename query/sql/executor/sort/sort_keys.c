/* SPDX-License-Identifier: Apache-2.0 */
/* Sorts row numbers by a radix sort on order-preserving 64-bit codes, with a merge sort for types
 * that have no such code. Also classifies rows by splitters, for the sample sort. */
#include "sql/executor/sort/sort_keys.h"

#include <math.h>

#include "sql/core/sql_guard.h"
#include "sql/types/sql_numeric.h"

enum {
    COMPARED_COUNT_MAX = 8,  /* up to this many rows, the merge sort uses insertion sort */
    INSERTED_COUNT_MAX = 16, /* up to this many rows, the radix sort uses insertion sort */
    DIGIT_BITS_MAX = 11,
    PREFIX_SIZE = 7, /* text bytes in one sort code; the code's last byte holds their count */
    ROUNDS_MAX = 32, /* most sort codes per row, which bounds the recursion */
};

#define SIGN_BIT (UINT64_C(1) << 63)

/* A range of row numbers with their sort codes, and scratch arrays of the same length. */
struct range {
    uint32_t *rows;
    uint32_t *spare_rows;
    uint64_t *codes;
    uint64_t *spare_codes;
    size_t count;
};

/* The next part of the order that can tell the rows of a range apart. */
struct round {
    struct sort_keys keys; /* the remaining keys; the rows are equal in all earlier keys */
    bool not_null;         /* the rows are known to be non-null in the first remaining key */
    size_t offset; /* leading bytes of the first remaining key in which the rows are equal */
    unsigned number;
};

static struct range range_of(struct sort_rows r)
{
    uint64_t *codes = r.space;
    return (struct range){r.rows, (uint32_t *)(codes + (2 * r.count)), codes, codes + r.count,
                          r.count};
}

static struct range part_of(const struct range *r, size_t start, size_t end)
{
    return (struct range){r->rows + start, r->spare_rows + start, r->codes + start,
                          r->spare_codes + start, end - start};
}

/* --- comparisons --- */

struct sort_key sort_key_of(const struct sql_sort_key *key, enum sql_type type,
                            struct sql_vector vector)
{
    enum sql_storage storage = sql_type_storage(type);
    enum sort_code code = SORT_BY_COMPARISON;
    if (sql_is_by_value(storage)) {
        code = storage == SQL_AS_INTEGER ? SORT_BY_INTEGER : SORT_BY_REAL;
    } else if (storage == SQL_AS_TEXT && sql_orders_as_bytes(type)) {
        code = SORT_BY_TEXT;
    }
    return (struct sort_key){vector, type, code, key->descending, key->nulls_first};
}

void sort_key_simplify(struct sort_key *key, size_t count)
{
    if (key->type != SQL_NUMERIC) {
        return;
    }
    int64_t any = 1;
    int64_t all = -1;
    for (size_t i = 0; i < count; i++) {
        if (!sql_is_null(key->vector, i)) {
            any |= key->vector.values[i].integer;
            all &= key->vector.values[i].integer;
        }
    }
    sql_charge(count);
    if (((any ^ all) & SQL_SHORT_TAG_MASK) == 0) {
        key->code = SORT_BY_INTEGER;
    }
}

static int compare_values(const struct sort_key *key, union sql_value a, union sql_value b)
{
    if (a.integer == b.integer) {
        return 0;
    }
    if (key->code == SORT_BY_INTEGER) {
        return a.integer < b.integer ? -1 : 1;
    }
    return key->code == SORT_BY_REAL ? sql_compare_reals(a.real, b.real)
                                     : sql_compare(key->type, a, b);
}

int sort_keys_compare(struct sort_keys a, size_t i, struct sort_keys b, size_t k)
{
    for (size_t at = 0; at < a.count; at++) {
        const struct sort_key *key = &a.items[at];
        struct sql_datum x = sql_datum_at(key->vector, i);
        struct sql_datum y = sql_datum_at(b.items[at].vector, k);
        if (x.null != y.null) {
            return x.null == key->nulls_first ? -1 : 1;
        }
        int order = x.null ? 0 : compare_values(key, x.value, y.value);
        if (order != 0) {
            return key->descending ? -order : order;
        }
    }
    return 0;
}

static bool sorts_after(struct sort_keys keys, uint32_t a, uint32_t b)
{
    return sort_keys_compare(keys, a, keys, b) > 0;
}

static void merge_sort(struct sort_keys keys, uint32_t *rows, size_t count, uint32_t *spare)
{
    if (count <= COMPARED_COUNT_MAX) {
        for (size_t i = 1; i < count; i++) {
            uint32_t row = rows[i];
            size_t at = i;
            for (; at > 0 && sorts_after(keys, rows[at - 1], row); at--) {
                rows[at] = rows[at - 1];
            }
            rows[at] = row;
        }
        return;
    }
    size_t half = count / 2;
    merge_sort(keys, rows, half, spare);
    sql_charge(count * keys.count);
    merge_sort(keys, rows + half, count - half, spare);
    if (!sorts_after(keys, rows[half - 1], rows[half])) {
        return;
    }
    memcpy(spare, rows, half * sizeof *rows);
    for (size_t left = 0, right = half, to = 0; left < half; to++) {
        rows[to] = right < count && sorts_after(keys, spare[left], rows[right]) ? rows[right++]
                                                                                : spare[left++];
    }
}

/* --- codes --- */

static bool codes_nulls(const struct round *round)
{
    return round->keys.items->vector.nulls != NULL && !round->not_null;
}

static bool has_codes(const struct round *round)
{
    return round->keys.items->code != SORT_BY_COMPARISON && round->number < ROUNDS_MAX;
}

static uint64_t code_of_real(double real)
{
    uint64_t bits = (uint64_t)sql_real(real + 0.0).integer; /* -0 becomes 0 */
    uint64_t code = bits ^ ((0 - (bits >> 63)) | SIGN_BIT);
    return isnan(real) ? UINT64_MAX : code;
}

/* Packs seven bytes of a text, from 'offset' on, into a sort code. The low byte is their count, or
 * PREFIX_SIZE + 1 if the text continues. */
static uint64_t code_of_text(const struct bytes *text, size_t offset)
{
    size_t rest = text->size - offset;
    if (rest > PREFIX_SIZE) {
        const uint8_t *p = text->data + offset;
        uint64_t word = (uint64_t)p[0] << 56 | (uint64_t)p[1] << 48 | (uint64_t)p[2] << 40 |
                        (uint64_t)p[3] << 32 | (uint64_t)p[4] << 24 | (uint64_t)p[5] << 16 |
                        (uint64_t)p[6] << 8 | p[7]; /* compiles to a single load */
        return (word & ~(uint64_t)UINT8_MAX) | (PREFIX_SIZE + 1);
    }
    uint64_t code = rest;
    for (size_t i = 0; i < rest; i++) {
        code |= (uint64_t)text->data[offset + i] << (56 - (8 * i));
    }
    return code;
}

uint64_t sort_key_code(const struct sort_key *key, size_t row)
{
    if (sql_is_null(key->vector, row)) {
        return key->nulls_first ? 0 : UINT64_MAX;
    }
    union sql_value value = key->vector.values[row];
    uint64_t code = (uint64_t)value.integer ^ SIGN_BIT;
    if (key->code != SORT_BY_INTEGER) {
        code = key->code == SORT_BY_REAL ? code_of_real(value.real) : code_of_text(value.text, 0);
    }
    return key->descending ? ~code : code;
}

static void make_codes(const struct round *round, const uint32_t *rows, size_t count,
                       uint64_t *codes)
{
    const struct sort_key *key = round->keys.items;
    const union sql_value *values = key->vector.values;
    uint64_t flip = key->descending ? UINT64_MAX : 0;
    if (codes_nulls(round)) {
        for (size_t i = 0; i < count; i++) {
            codes[i] = (key->vector.nulls[rows[i]] != 0) != key->nulls_first;
        }
    } else if (key->code == SORT_BY_INTEGER) {
        for (size_t i = 0; i < count; i++) {
            codes[i] = (uint64_t)values[rows[i]].integer ^ SIGN_BIT ^ flip;
        }
    } else if (key->code == SORT_BY_REAL) {
        for (size_t i = 0; i < count; i++) {
            codes[i] = code_of_real(values[rows[i]].real) ^ flip;
        }
    } else {
        size_t offset = round->offset;
        for (size_t i = 0; i < count; i++) {
            codes[i] = code_of_text(values[rows[i]].text, offset) ^ flip;
        }
    }
}

/* Returns the next sorting round for the rows that tied with 'code' in this round. */
static struct round round_after(const struct round *round, uint64_t code)
{
    const struct sort_key *key = round->keys.items;
    struct round next = {round->keys, true, round->offset, round->number + 1};
    if (codes_nulls(round)) {
        if ((code != 0) == key->nulls_first) {
            return next;
        }
    } else if (key->code == SORT_BY_TEXT &&
               (uint8_t)(key->descending ? ~code : code) > PREFIX_SIZE) {
        next.offset += PREFIX_SIZE;
        return next;
    }
    return (struct round){{key + 1, round->keys.count - 1}, false, 0, next.number};
}

/* --- the radix sort --- */

static void insert_codes(uint64_t *codes, uint32_t *rows, size_t count)
{
    for (size_t i = 1; i < count; i++) {
        uint64_t code = codes[i];
        if (codes[i - 1] <= code) {
            continue;
        }
        uint32_t row = rows[i];
        size_t at = i;
        for (; at > 0 && codes[at - 1] > code; at--) {
            codes[at] = codes[at - 1];
            rows[at] = rows[at - 1];
        }
        codes[at] = code;
        rows[at] = row;
    }
}

static unsigned bits_of(uint64_t number)
{
    return 64 - (unsigned)__builtin_clzll(number | 1);
}

/* Orders the rows by the highest bits in which their codes differ, and continues in each group of
 * more than INSERTED_COUNT_MAX rows. Returns whether smaller groups may be out of order. */
static bool distribute_codes(const struct range *r)
{
    const size_t count = r->count;
    uint64_t *restrict codes = r->codes;
    uint32_t *restrict rows = r->rows;
    uint64_t low = codes[0];
    uint64_t high = low;
    size_t descents = 0;
    for (size_t i = 1; i < count; i++) {
        low = codes[i] < low ? codes[i] : low;
        high = codes[i] > high ? codes[i] : high;
        descents += codes[i] < codes[i - 1];
    }
    if (descents == 0) {
        return false;
    }
    sql_charge(count * SQL_WORK_STEP);
    unsigned bits = bits_of(count) < DIGIT_BITS_MAX ? bits_of(count) + 1 : DIGIT_BITS_MAX;
    unsigned shift = bits_of(high - low) > bits ? bits_of(high - low) - bits : 0;
    size_t digits = (size_t)((high - low) >> shift) + 1;
    uint32_t ends[1U << DIGIT_BITS_MAX];
    memset(ends, 0, digits * sizeof *ends);
    uint64_t *restrict spare_codes = memcpy(r->spare_codes, codes, count * sizeof *codes);
    uint32_t *restrict spare_rows = memcpy(r->spare_rows, rows, count * sizeof *rows);
    for (size_t i = 0; i < count; i++) {
        ends[(spare_codes[i] - low) >> shift]++;
    }
    uint32_t largest = 0;
    for (uint32_t digit = 0, place = 0; digit < digits; digit++) {
        uint32_t size = ends[digit];
        largest = size > largest ? size : largest;
        ends[digit] = place;
        place += size;
    }
    for (size_t i = 0; i < count; i++) {
        uint32_t place = ends[(spare_codes[i] - low) >> shift]++;
        codes[place] = spare_codes[i];
        rows[place] = spare_rows[i];
    }
    for (size_t digit = 0, start = 0; shift > 0 && largest > INSERTED_COUNT_MAX && digit < digits;
         start = ends[digit++]) {
        if (ends[digit] - start > INSERTED_COUNT_MAX) {
            struct range part = part_of(r, start, ends[digit]);
            distribute_codes(&part);
        }
    }
    return shift > 0;
}

static void sort_codes(const struct range *r)
{
    if (r->count <= INSERTED_COUNT_MAX || distribute_codes(r)) {
        insert_codes(r->codes, r->rows, r->count);
    }
}

/* Returns the end of the run of equal codes that begins at 'start'. */
static size_t end_of_equal(const uint64_t *codes, size_t count, size_t start)
{
    size_t end = start + 1;
    while (end < count && codes[end] == codes[start]) {
        end++;
    }
    return end;
}

static void sort_range(const struct round *round, const struct range *r)
{
    if (!has_codes(round)) {
        merge_sort(round->keys, r->rows, r->count, r->spare_rows);
        return;
    }
    sql_charge(r->count * SQL_WORK_STEP);
    make_codes(round, r->rows, r->count, r->codes);
    sort_codes(r);
    if (round->keys.count == 1 && round->keys.items->code != SORT_BY_TEXT && !codes_nulls(round)) {
        return;
    }
    for (size_t start = 0, end = 0; start < r->count; start = end) {
        end = end_of_equal(r->codes, r->count, start);
        if (end - start == 1) {
            continue;
        }
        struct round next = round_after(round, r->codes[start]);
        if (next.keys.count > 0) {
            struct range part = part_of(r, start, end);
            sort_range(&next, &part);
        }
    }
}

void sort_keys_sort(struct sort_keys keys, struct sort_rows r)
{
    if (keys.count > 0 && r.count > 1) {
        struct range range = range_of(r);
        sort_range(&(struct round){.keys = keys}, &range);
    }
}

/* --- classification --- */

struct splitters {
    const uint32_t *rows;
    size_t count; /* at least one */
    size_t first; /* number of splitters that sort before this subset */
    uint16_t *classes;
};

/* Counts the sorted codes that are below 'code', by branch-free binary search. */
static size_t count_below(const uint64_t *codes, size_t count, uint64_t code)
{
    size_t below = 0;
    for (; count > 1; count -= count / 2) {
        below += codes[below + (count / 2) - 1] < code ? count / 2 : 0;
    }
    return below + (codes[below] < code);
}

static void classify_by_comparison(struct sort_keys keys, const struct range *r,
                                   const struct splitters *s)
{
    for (size_t i = 0; i < r->count; i++) {
        uint32_t row = r->rows[i];
        size_t low = 0;
        for (size_t high = s->count; low < high;) {
            size_t middle = (low + high) / 2;
            int order = sort_keys_compare(keys, s->rows[middle], keys, row);
            if (order < 0 || (order == 0 && s->rows[middle] < row)) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        s->classes[row] = (uint16_t)(s->first + low);
    }
}

static void classify_range(const struct round *round, const struct range *r,
                           const struct splitters *s)
{
    if (round->keys.count == 0 || !has_codes(round)) {
        classify_by_comparison(round->keys, r, s);
        return;
    }
    uint64_t bounds[SORT_SPLITTERS_MAX + 1];
    make_codes(round, s->rows, s->count, bounds);
    /* Sentinel that never equals a code above all splitters. */
    bounds[s->count] = bounds[s->count - 1];
    make_codes(round, r->rows, r->count, r->codes);
    struct range tied = part_of(r, 0, 0);
    for (size_t i = 0; i < r->count; i++) {
        uint64_t code = r->codes[i];
        uint32_t row = r->rows[i];
        size_t below = count_below(bounds, s->count, code);
        s->classes[row] = (uint16_t)(s->first + below);
        if (bounds[below] == code) {
            tied.codes[tied.count] = code;
            tied.rows[tied.count++] = row;
        }
    }
    sort_codes(&tied);
    for (size_t start = 0, end = 0; start < tied.count; start = end) {
        end = end_of_equal(tied.codes, tied.count, start);
        size_t below = count_below(bounds, s->count, tied.codes[start]);
        CHECK(below < s->count);
        struct splitters equal = {s->rows + below, end_of_equal(bounds, s->count, below) - below,
                                  s->first + below, s->classes};
        struct round next = round_after(round, tied.codes[start]);
        struct range part = part_of(&tied, start, end);
        classify_range(&next, &part, &equal);
    }
}

void sort_keys_classify(struct sort_keys keys, struct sort_rows r, const uint32_t *splitters,
                        size_t splitter_count, uint16_t *classes)
{
    CHECK(splitter_count > 0);
    CHECK(splitter_count <= SORT_SPLITTERS_MAX);
    struct range range = range_of(r);
    classify_range(&(struct round){.keys = keys}, &range,
                   &(struct splitters){splitters, splitter_count, 0, classes});
}
