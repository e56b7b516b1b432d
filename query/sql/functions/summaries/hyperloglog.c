/* SPDX-License-Identifier: Apache-2.0 */
/* hyperloglog(), approx_count_distinct() and their accessors. The estimate is that of Ertl, "New
 * cardinality estimation algorithms for HyperLogLog sketches", 2017.
 *
 * A value becomes an entry of 32 bits: the first 26 bits of its hash, then in 6 bits the position
 * of the first set bit among the remaining bits, from 1 to 39. A sketch is the set of its entries
 * while they are at most an eighth of its buckets. Then it has a register for each bucket. Both
 * forms depend only on the set of values. Sketches are stored, so hash_of() must never change.
 *
 *   body:  log2 of the buckets u8 | entry count varint | distance from the entry before varint ...
 *          log2 of the buckets u8 | 0 u8 | register u8 ... */
#include <math.h>
#include <stdlib.h>

#include "base/hash.h"
#include "sql/core/sql_guard.h"
#include "sql/functions/summaries/sql_summary.h"
#include "sql/types/sql_jsonb.h"
#include "sql/types/sql_time.h"

enum {
    PRECISION_MIN = 4,
    PRECISION_MAX = 18,
    DEFAULT_PRECISION = 15,
    PREFIX_BITS = 26,
    RANK_BITS = 6,
    RANK_MASK = (1 << RANK_BITS) - 1,
    RANK_MAX = 64 - PREFIX_BITS + 1,
    SLOTS_MIN = 8,
};

struct distinct {
    unsigned precision; /* log2 of the buckets; 0: there was no row */
    uint32_t count;     /* number of entries in 'slots' */
    uint32_t slot_count;
    uint32_t *slots;    /* a hash table of entries, at most half full; 0 is free */
    uint8_t *registers; /* NULL while the sketch is sparse and uses 'slots' */
};

/* --- hashing; equal values hash alike, even integers of different types --- */

static uint64_t hash_words(uint64_t first, uint64_t second)
{
    uint8_t words[2 * sizeof first];
    bytes_put_u64(words, first);
    bytes_put_u64(words + sizeof first, second);
    return hash64(bytes_of(words, sizeof words));
}

static uint64_t hash_numeric(const struct sql_numeric *x)
{
    struct buf text = {0};
    sql_numeric_print(x, &text);
    if (sql_numeric_kind(x) == SQL_NUMERIC_FINITE && sql_numeric_scale(x) > 0) {
        while (text.data[text.size - 1] == '0') {
            text.size--;
        }
        text.size -= text.data[text.size - 1] == '.' ? 1 : 0;
    }
    uint64_t hash = hash64(buf_bytes(&text));
    buf_deinit(&text);
    return hash;
}

static uint64_t hash_of(enum sql_type type, union sql_value value)
{
    switch (sql_type_storage(type)) {
    case SQL_AS_INTEGER:
        return hash_words((uint64_t)value.integer, 0);
    case SQL_AS_REAL:
        return isnan(value.real) ? hash_words(0, 1)
                                 : hash_words(value.real == 0 ? 0 : (uint64_t)value.integer, 0);
    case SQL_AS_TEXT:
        sql_charge(value.text->size);
        return type == SQL_JSONB
                   ? sql_jsonb_hash(*value.text)
                   : hash64(type == SQL_BPCHAR ? sql_unpadded(*value.text) : *value.text);
    case SQL_AS_NUMERIC:
        return hash_numeric(value.numeric);
    case SQL_AS_INTERVAL: {
        sql_wide span = sql_interval_span(value.interval);
        return hash_words((uint64_t)span, (uint64_t)(span >> 64));
    }
    case SQL_AS_ARRAY:
        break;
    }
    const struct sql_array *array = value.array;
    uint64_t hash = hash_words(array->count, 0);
    sql_charge(array->count * SQL_WORK_STEP);
    for (size_t i = 0; i < array->count; i++) {
        enum sql_type item = array->types != NULL ? array->types[i] : array->element;
        hash = hash_words(hash, array->nulls[i] != 0 ? 0 : hash_of(item, array->values[i]));
    }
    return hash;
}

static uint32_t entry_of(uint64_t hash)
{
    uint64_t rest = hash << PREFIX_BITS;
    uint32_t rank = rest != 0 ? (uint32_t)__builtin_clzll(rest) + 1 : RANK_MAX;
    return (uint32_t)(hash >> (64 - PREFIX_BITS)) << RANK_BITS | rank;
}

/* --- building --- */

static size_t bucket_count(const struct distinct *d)
{
    return (size_t)1 << d->precision;
}

static size_t entries_max(const struct distinct *d)
{
    return bucket_count(d) / 8;
}

static void set_register(struct distinct *d, uint32_t entry)
{
    uint32_t rest = (entry & ~(uint32_t)RANK_MASK) << d->precision;
    uint32_t rank = rest != 0 ? (uint32_t)__builtin_clz(rest) + 1
                              : PREFIX_BITS - d->precision + (entry & RANK_MASK);
    uint8_t *r = &d->registers[entry >> (32 - d->precision)];
    *r = rank > *r ? (uint8_t)rank : *r;
}

static void use_registers(struct sql_call *call, struct distinct *d)
{
    d->registers = sql_new(call->arena, bucket_count(d), 1);
    for (size_t i = 0; i < d->slot_count; i++) {
        if (d->slots[i] != 0) {
            set_register(d, d->slots[i]);
        }
    }
}

/* The slot of the entry, or the free one where it belongs. */
static uint32_t *find_slot(const struct distinct *d, uint32_t entry)
{
    size_t at = (size_t)((entry * UINT64_C(0x9e3779b97f4a7c15)) >> 32) & (d->slot_count - 1);
    while (d->slots[at] != 0 && d->slots[at] != entry) {
        sql_charge(1);
        at = (at + 1) & (d->slot_count - 1);
    }
    return &d->slots[at];
}

static void grow(struct sql_call *call, struct distinct *d)
{
    struct distinct old = *d;
    d->slot_count = old.slot_count > 0 ? 2 * old.slot_count : SLOTS_MIN;
    d->slots = sql_new(call->arena, d->slot_count, sizeof *d->slots);
    for (size_t i = 0; i < old.slot_count; i++) {
        if (old.slots[i] != 0) {
            *find_slot(d, old.slots[i]) = old.slots[i];
        }
    }
}

static void add_entry(struct sql_call *call, struct distinct *d, uint32_t entry)
{
    if (d->registers == NULL && d->count > 0 && *find_slot(d, entry) == entry) {
        return;
    }
    if (d->registers == NULL && d->count == entries_max(d)) {
        use_registers(call, d);
    }
    if (d->registers != NULL) {
        set_register(d, entry);
        return;
    }
    if (d->count == d->slot_count / 2) {
        grow(call, d);
    }
    *find_slot(d, entry) = entry;
    d->count++;
}

static bool adopt_precision(struct sql_call *call, struct distinct *d, unsigned precision)
{
    if (d->precision != 0 && d->precision != precision) {
        return sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                        "%s() needs the same number of buckets for all rows of a group",
                        call->function->name);
    }
    d->precision = precision;
    return true;
}

/* Adds rows to the sketches. The value is the last argument, optionally preceded by the number of
 * buckets. */
static bool step_rows(struct sql_call *call, struct sql_states states,
                      const union sql_value *const *args, size_t count)
{
    size_t last = call->count - 1;
    for (size_t i = 0; i < count; i++) {
        int64_t buckets = last > 0 ? args[0][i].integer : 1 << DEFAULT_PRECISION;
        if (buckets < 1 << PRECISION_MIN || buckets > 1 << PRECISION_MAX) {
            return sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                            "hyperloglog() needs %d to %d buckets", 1 << PRECISION_MIN,
                            1 << PRECISION_MAX);
        }
        struct distinct *d = sql_state_of(states, i);
        if (!adopt_precision(call, d, 64 - (unsigned)__builtin_clzll((uint64_t)buckets - 1))) {
            return false;
        }
        add_entry(call, d, entry_of(hash_of(call->types[last], args[last][i])));
    }
    return !sql_failed(call->context);
}

static bool step(struct sql_call *call, void *state)
{
    const union sql_value *args[] = {call->args, call->args + call->count - 1};
    return step_rows(call, (struct sql_states){.first = state}, args, 1);
}

/* --- serialization --- */

static int compare_entries(const void *a, const void *b)
{
    return (*(const uint32_t *)a > *(const uint32_t *)b) -
           (*(const uint32_t *)a < *(const uint32_t *)b);
}

static void put_entries(struct sql_call *call, const struct distinct *d, struct buf *out)
{
    uint32_t *entries = sql_resize(call->context, NULL, d->count * sizeof *entries);
    size_t count = 0;
    for (size_t i = 0; i < d->slot_count; i++) {
        if (d->slots[i] != 0) {
            entries[count++] = d->slots[i];
        }
    }
    sql_charge(count * SQL_WORK_STEP);
    qsort(entries, count, sizeof *entries, compare_entries);
    buf_put_varint(out, count);
    for (size_t i = 0; i < count; i++) {
        buf_put_varint(out, entries[i] - (i > 0 ? entries[i - 1] : 0));
    }
    sql_free(call->context, entries);
}

static void encode(struct sql_call *call, const void *state, struct buf *out)
{
    const struct distinct *d = state;
    if (d->precision == 0) {
        return;
    }
    buf_put_u8(out, (uint8_t)d->precision);
    if (d->registers == NULL) {
        put_entries(call, d, out);
        return;
    }
    buf_put_u8(out, 0);
    buf_put(out, d->registers, bucket_count(d));
}

/* Reads the precision and the entry count. */
static struct distinct read_head(struct cursor *in)
{
    struct distinct head = {.precision = cursor_u8(in)};
    uint64_t count = cursor_varint(in);
    in->bad |= head.precision < PRECISION_MIN || head.precision > PRECISION_MAX ||
               count > entries_max(&head);
    head.count = (uint32_t)count;
    return head;
}

static uint32_t read_entry(struct cursor *in, uint32_t previous)
{
    uint64_t distance = cursor_varint(in);
    uint32_t entry = previous + (uint32_t)distance;
    in->bad |= distance == 0 || distance > UINT32_MAX - previous || (entry & RANK_MASK) == 0 ||
               (entry & RANK_MASK) > RANK_MAX;
    return entry;
}

static struct bytes read_registers(struct cursor *in, const struct distinct *head)
{
    struct bytes registers = cursor_take(in, bucket_count(head));
    uint8_t highest = 0;
    for (size_t i = 0; i < registers.size; i++) {
        highest = registers.data[i] > highest ? registers.data[i] : highest;
    }
    in->bad |= highest == 0 || highest > 65 - head->precision;
    return registers;
}

static void decode(struct sql_call *call, void *state, struct cursor *in)
{
    struct distinct *d = state;
    struct distinct head = read_head(in);
    if (in->bad || !adopt_precision(call, d, head.precision)) {
        return;
    }
    for (uint32_t i = 0, entry = 0; i < head.count; i++) {
        entry = read_entry(in, entry);
        if (in->bad) {
            return;
        }
        add_entry(call, d, entry);
    }
    if (head.count > 0) {
        return;
    }
    struct bytes more = read_registers(in, &head);
    if (d->registers == NULL) {
        use_registers(call, d);
    }
    uint8_t *registers = d->registers;
    for (size_t i = 0; i < more.size; i++) {
        registers[i] = more.data[i] > registers[i] ? more.data[i] : registers[i];
    }
}

/* --- accessors --- */

/* The function sigma of Ertl's paper, which corrects for empty registers. 'x' is their fraction,
 * and must be below 1. */
static double weigh_empty(double x)
{
    enum { TERMS = 32 };
    double sum = x;
    for (int i = 0; i < TERMS; i++) {
        x *= x;
        sum += ldexp(x, i);
    }
    return sum;
}

static int64_t estimate(struct bytes registers)
{
    uint32_t counts[RANK_MASK + 1] = {0};
    for (size_t i = 0; i < registers.size; i++) {
        counts[registers.data[i]]++;
    }
    double sum = 0;
    for (size_t rank = RANK_MASK; rank > 0; rank--) {
        sum = (sum + counts[rank]) / 2;
    }
    double m = (double)registers.size;
    double alpha = 0.7213475204444817 / (1 + (1.079 / m));
    return llround(fmin(alpha * m * m / (sum + (m * weigh_empty(counts[0] / m))), 0x1p62));
}

static bool access_sketch(struct sql_call *call)
{
    struct cursor in = sql_state_body(sql_text_arg(call, 0), SQL_FORMAT_HYPERLOGLOG);
    struct distinct head = read_head(&in);
    struct bytes registers = {0};
    if (!in.bad && head.count == 0) {
        registers = read_registers(&in, &head);
    }
    for (uint32_t i = 0, entry = 0; i < head.count && !in.bad; i++) {
        entry = read_entry(&in, entry);
    }
    if (!cursor_done(&in)) {
        return sql_state_fail_malformed(call);
    }
    if (call->result_type == SQL_FLOAT8) {
        return sql_return_real(call, 1.04 / sqrt((double)bucket_count(&head)));
    }
    return sql_return_integer(call, head.count > 0 ? head.count : estimate(registers));
}

static const struct sql_state_codec codec = {
    .format = SQL_FORMAT_HYPERLOGLOG, .encode = encode, .merge = decode};
static const struct sql_aggregate of_rows = {.state_size = sizeof(struct distinct),
                                             .step = step,
                                             .finish = sql_summary_finish,
                                             .step_rows = step_rows,
                                             .merge = sql_summary_merge,
                                             .codec = &codec,
                                             .grows = true};
static const struct sql_aggregate of_summaries = {.state_size = sizeof(struct distinct),
                                                  .step = sql_summary_roll_up,
                                                  .finish = sql_summary_finish,
                                                  .merge = sql_summary_merge,
                                                  .codec = &codec,
                                                  .grows = true};

static const struct sql_function functions[] = {
    {"hyperloglog",
     SQL_HYPERLOGLOG,
     {SQL_INT4, SQL_ANY},
     .parameters = "buckets,value",
     .aggregate = &of_rows},
    {"approx_count_distinct", SQL_HYPERLOGLOG, {SQL_ANY}, .aggregate = &of_rows},
    {"rollup", SQL_HYPERLOGLOG, {SQL_HYPERLOGLOG}, .aggregate = &of_summaries},
    {"distinct_count", SQL_INT8, {SQL_HYPERLOGLOG}, .call = access_sketch},
    {"stderror", SQL_FLOAT8, {SQL_HYPERLOGLOG}, .call = access_sketch},
};

const struct sql_function_set sql_hyperloglog_functions = {functions, SQL_COUNT(functions)};
