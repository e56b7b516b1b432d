/* SPDX-License-Identifier: Apache-2.0 */
/* Maps the measures of one bucket layout to those of another, and converts their numbers. */
#include "tsdb/rollup/bucket_convert.h"

#include <math.h>

#include "base/check.h"
#include "base/extended.h"
#include "base/mem.h"
#include "tsdb/codec/column_loops.h"
#include "tsdb/rollup/rollup_export.h"

#define WORD_RANGE ((extended_integer)1 << 64)

struct mapping {
    size_t word; /* the first word in an old bucket; 0: there is none */
    enum value_type type;
    int32_t exponent;
};

struct bucket_converter {
    const struct rollup_definition *from;
    const struct rollup_definition *to;
    const struct table *table;
    struct mapping *mappings; /* for each measure of 'to' */
    struct buf record;
    struct rollup_run run;
    uint64_t words[ROLLUP_WORDS_MAX];
    struct bytes strings[ROLLUP_WORDS_MAX]; /* of the old bucket, by the first word of a measure */
};

static struct mapping map_measure(const struct rollup_definition *from,
                                  const struct rollup_measure *wanted, struct bucket_origin origin)
{
    size_t word = 1;
    for (size_t i = 0; origin.exists && i < from->measure_count; i++) {
        const struct rollup_measure *m = &from->measures[i];
        if (m->column_id == origin.column_id && m->function == wanted->function) {
            CHECK(value_is_long(m->type) == value_is_long(wanted->type));
            return (struct mapping){word, m->type, origin.exponent};
        }
        word += rollup_measure_word_count(m);
    }
    return (struct mapping){0};
}

struct bucket_converter *bucket_converter_open(const struct rollup_definition *from,
                                               const struct rollup_definition *to,
                                               const struct table *table,
                                               const struct bucket_origin *origins)
{
    CHECK(!rollup_has_states(from));
    CHECK(to->history.is_level);
    struct bucket_converter *c = mem_zalloc(sizeof *c);
    c->from = from;
    c->to = to;
    c->table = table;
    c->mappings = mem_array(to->measure_count, sizeof *c->mappings);
    for (size_t i = 0; i < to->measure_count; i++) {
        const struct rollup_measure *m = &to->measures[i];
        c->mappings[i] =
            map_measure(from, m,
                        origins != NULL ? origins[table_place_of_id(table, m->column_id)]
                                        : (struct bucket_origin){true, m->column_id, 0});
    }
    return c;
}

void bucket_converter_close(struct bucket_converter *c)
{
    if (c != NULL) {
        mem_free(c->mappings);
        buf_deinit(&c->record);
        mem_free(c);
    }
}

bool bucket_converter_has(const struct bucket_converter *c, size_t measure)
{
    CHECK(measure < c->to->measure_count);
    return c->mappings[measure].word != 0;
}

/* --- numbers. A sum of integers has two words, with the low word first. --- */

static extended_integer read_integer(enum value_type type, bool is_sum, const uint64_t *words)
{
    if (is_sum) {
        return ((int64_t)words[1] * WORD_RANGE) + words[0];
    }
    return value_is_unsigned(type) ? (extended_integer)words[0] : (int64_t)words[0];
}

static uint64_t word_of_real(bool is_float, double real)
{
    if (is_float) {
        uint32_t bits = 0;
        memcpy(&bits, &(float){(float)real}, sizeof bits);
        return bits;
    }
    uint64_t word = 0;
    memcpy(&word, &real, sizeof word);
    return word;
}

static bool put_integer(enum value_type type, bool is_sum, struct extended v, uint64_t *words)
{
    extended_integer n = 0;
    if (!extended_to_integer(v, EXTENDED_TIES_TO_EVEN, &n)) {
        return false;
    }
    words[0] = (uint64_t)n;
    if (is_sum) {
        words[1] = (uint64_t)(n >> 64);
        return true;
    }
    return read_integer(type, false, words) == n && value_word_is_valid(type, words[0]);
}

static bool convert_number(const struct mapping *from, const struct rollup_measure *m,
                           uint64_t *words)
{
    bool is_sum = m->function == MEASURE_SUM;
    if (from->exponent == 0 && (from->type == m->type ||
                                (is_sum && value_is_real(from->type) == value_is_real(m->type)))) {
        return true;
    }
    double real = 0;
    struct extended v = {0};
    if (value_is_real(from->type)) {
        real = decimal_value(is_sum ? DECIMAL_DOUBLE : decimal_kind_of(from->type), words[0]);
        v = isfinite(real) ? extended_of_double(real) : v;
    } else {
        v = extended_of_integer(read_integer(from->type, is_sum, words));
    }
    v = extended_scale(v, from->exponent);
    if (!value_is_real(m->type)) {
        return isfinite(real) && put_integer(m->type, is_sum, v, words);
    }
    if (is_sum) {
        words[1] = 0;
    }
    bool is_float = !is_sum && m->type == VALUE_FLOAT;
    double converted = is_float ? (double)extended_to_float(v) : extended_to_double(v);
    /* An infinity or a NaN stays. The addition makes a signalling NaN quiet. */
    words[0] = word_of_real(is_float, isfinite(real) ? converted : real + real);
    return isfinite(converted);
}

/* --- buckets and records --- */

enum err_code bucket_convert_words(const struct bucket_converter *c, const uint64_t *words,
                                   uint64_t *out, struct err *e)
{
    *out++ = words[0];
    for (size_t i = 0; i < c->to->measure_count; i++) {
        const struct rollup_measure *m = &c->to->measures[i];
        const struct mapping *from = &c->mappings[i];
        size_t count = rollup_measure_word_count(m);
        /* A level has no FIRST or LAST that is a null. */
        bool has_value = from->word != 0 && (rollup_measure_is_end(m) ? words[from->word] == 1
                                                                      : words[from->word] > 0);
        for (size_t k = 0; k < count; k++) {
            out[k] = has_value ? words[from->word + k] : 0;
        }
        if (has_value && !value_is_long(m->type) && !convert_number(from, m, out + 1)) {
            return err_set(
                e, ERR_RANGE,
                "the history of column \"%.63s\" has a value that its new type cannot hold: choose "
                "a wider type, or leave the column out with KEEP ... EXCEPT",
                c->table->columns[table_place_of_id(c->table, m->column_id)].name);
        }
        out += count;
    }
    return ERR_OK;
}

static void put_strings(struct bucket_converter *c)
{
    struct cursor in = cursor_of(c->run.states);
    size_t word = 1;
    for (size_t i = 0; i < c->from->measure_count; i++) {
        if (rollup_measure_has_string(&c->from->measures[i])) {
            c->strings[word] = cursor_take(&in, c->run.words[word + 1]);
        }
        word += rollup_measure_word_count(&c->from->measures[i]);
    }
    for (size_t i = 0; i < c->to->measure_count; i++) {
        if (rollup_measure_has_string(&c->to->measures[i])) {
            buf_put_bytes(&c->record, c->strings[c->mappings[i].word]);
        }
    }
}

static void put_head(struct bucket_converter *c, struct cursor *in)
{
    (void)cursor_u8(in);
    (void)cursor_u64(in);
    rollup_record_begin(&c->record, c->to, (int64_t)cursor_u64(in));
    uint64_t tag_count = cursor_varint(in);
    buf_put_varint(&c->record, tag_count);
    for (uint64_t i = 0; i < 2 * tag_count; i++) {
        buf_put_blob(&c->record, cursor_blob(in));
    }
    CHECK(!in->bad);
}

enum err_code bucket_convert_record(struct bucket_converter *c, struct bytes *record, struct err *e)
{
    if (record->size == 0) {
        return ERR_OK;
    }
    struct cursor in = cursor_of(*record);
    buf_reset(&c->record);
    put_head(c, &in);
    rollup_run_begin(&c->run, c->from, cursor_take(&in, in.size));
    size_t word_count = rollup_word_count(c->to);
    int64_t before = INT64_MIN;
    while (rollup_run_next(&c->run)) {
        bool has_rows = c->run.words[0] != 0;
        if (has_rows && bucket_convert_words(c, c->run.words, c->words, e) != ERR_OK) {
            return ERR_RANGE;
        }
        rollup_run_put(&c->record, &before, c->run.start, has_rows ? c->words : NULL, word_count);
        if (has_rows) {
            put_strings(c);
        }
    }
    CHECK(!c->run.in.bad);
    *record = buf_bytes(&c->record);
    return ERR_OK;
}
