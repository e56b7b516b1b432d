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

/* A level begins with MIN and MAX of the time. */
enum { WORD_EARLIEST = 1, WORD_LATEST = 3 };

struct mapping {
    bool exists;
    size_t word; /* the first word in an old bucket */
    enum value_type type;
    int32_t exponent;
    bucket_cast *cast; /* may be NULL; the next two fields are its arguments */
    void *self;
    size_t place;
};

struct bucket_converter {
    const struct rollup_definition *from;
    const struct rollup_definition *to;
    const struct table *table;
    struct mapping *mappings; /* for each measure of 'to' */
    int64_t time_factor;
    struct buf record;
    struct rollup_run run;
    uint64_t words[ROLLUP_WORDS_MAX + 1]; /* this and 'strings' are of the new bucket */
    struct buf strings;
    struct bytes old_strings[ROLLUP_WORDS_MAX]; /* by the first word of a measure */
};

/* A view from before 0.6.0 has no COUNT for a NOT NULL column. Another measure or the rows give it. */
static struct mapping map_count(const struct bucket_converter *c,
                                const struct rollup_measure *wanted, struct bucket_origin origin)
{
    const struct rollup_measure old = {.function = MEASURE_COUNT, .column_id = origin.column_id};
    size_t word = origin.exists ? rollup_find_word(c->from, &old) : 0;
    size_t place = table_place_of_id(c->table, wanted->column_id);
    return (struct mapping){.exists = word != 0 || c->table->columns[place].not_null, .word = word};
}

/* A level also takes a FIRST or LAST that counts nulls, wherever that has a value. */
static struct mapping map_measure(const struct bucket_converter *c,
                                  const struct rollup_measure *wanted, struct bucket_origin origin)
{
    size_t word = 1;
    for (size_t i = 0; origin.exists && i < c->from->measure_count; i++) {
        const struct rollup_measure *m = &c->from->measures[i];
        /* A number that becomes a string has its count in the first word of its sum. */
        bool counts = wanted->function == MEASURE_COUNT && value_is_long(wanted->type) &&
                      m->function == MEASURE_SUM;
        if (m->column_id == origin.column_id && (m->function == wanted->function || counts) &&
            (m->with_nulls == wanted->with_nulls || c->to->history.is_level)) {
            return (struct mapping){
                .exists = true, .word = word, .type = m->type, .exponent = origin.exponent};
        }
        word += rollup_measure_word_count(m);
    }
    return wanted->function == MEASURE_COUNT && !c->to->history.is_level
               ? map_count(c, wanted, origin)
               : (struct mapping){0};
}

struct bucket_converter *bucket_converter_open(const struct rollup_definition *from,
                                               const struct rollup_definition *to,
                                               const struct table *table,
                                               const struct bucket_origin *origins)
{
    CHECK(from->states.signature == to->states.signature);
    struct bucket_converter *c = mem_zalloc(sizeof *c);
    c->from = from;
    c->to = to;
    c->table = table;
    c->time_factor = 1;
    for (int32_t i = 0; origins != NULL && i < origins[0].exponent; i++) {
        c->time_factor *= 10;
    }
    c->mappings = mem_array(to->measure_count + 1, sizeof *c->mappings);
    for (size_t i = 0; i < to->measure_count && !rollup_has_states(to); i++) {
        const struct rollup_measure *m = &to->measures[i];
        c->mappings[i] =
            map_measure(c, m,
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
        buf_deinit(&c->strings);
        mem_free(c);
    }
}

void bucket_converter_set_cast(struct bucket_converter *c, size_t place, bucket_cast *cast,
                               void *self)
{
    for (size_t i = 0; i < c->to->measure_count; i++) {
        const struct rollup_measure *m = &c->to->measures[i];
        if (m->column_id == c->table->columns[place].id && m->function != MEASURE_COUNT) {
            CHECK(!m->with_nulls);
            c->mappings[i].cast = cast;
            c->mappings[i].self = self;
            c->mappings[i].place = place;
        }
    }
}

bool bucket_converter_has(const struct bucket_converter *c, size_t measure)
{
    CHECK(measure < c->to->measure_count);
    return rollup_has_states(c->to) || c->mappings[measure].exists;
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

int64_t bucket_convert_time(const struct bucket_converter *c, int64_t time)
{
    int64_t product = 0;
    if (__builtin_mul_overflow(time, c->time_factor, &product)) {
        return time < 0 ? INT64_MIN : INT64_MAX;
    }
    return product;
}

static void split_strings(struct bucket_converter *c, const struct bucket_words *old)
{
    struct cursor in = cursor_of(old->strings);
    for (size_t i = 0, word = 1; i < c->from->measure_count; i++) {
        c->old_strings[word] = rollup_take_string(&c->from->measures[i], old->words + word, &in);
        word += rollup_measure_word_count(&c->from->measures[i]);
    }
    CHECK(!in.bad);
    CHECK(in.size == 0);
}

static bool cast_value(struct bucket_converter *c, const struct mapping *from,
                       const struct rollup_measure *m, uint64_t *word)
{
    struct bytes string = c->old_strings[from->word];
    if (!from->cast(from->self, from->place, m->function == MEASURE_SUM, word, &string)) {
        return false;
    }
    if (!value_is_long(m->type)) {
        return m->function == MEASURE_SUM || value_word_is_valid(m->type, *word);
    }
    *word = string.size;
    buf_put_bytes(&c->strings, string);
    return string.size <= LIMIT_STRING_SIZE_MAX;
}

static bool convert_measure(struct bucket_converter *c, size_t i, const uint64_t *words,
                            uint64_t *out)
{
    const struct rollup_measure *m = &c->to->measures[i];
    const struct mapping *from = &c->mappings[i];
    size_t size = rollup_measure_word_count(m) * sizeof *out;
    bool is_null = rollup_measure_is_end(m) && words[from->word] != 1;
    if (!from->exists || words[from->word] == 0 || (is_null && !m->with_nulls)) {
        memset(out, 0, size);
        return true;
    }
    /* An old sum may have one word more, which the next measure overwrites. */
    const struct rollup_measure old = {.function = m->function, .type = from->type};
    memcpy(out, words + from->word, rollup_measure_word_count(&old) * sizeof *out);
    if (m->function == MEASURE_COUNT) {
        return true;
    }
    if (rollup_measure_is_end(m)) {
        out[2] *= (uint64_t)c->time_factor;
    }
    if (from->cast != NULL) {
        return cast_value(c, from, m, out + 1);
    }
    CHECK(value_is_long(from->type) == value_is_long(m->type));
    buf_put_bytes(&c->strings, c->old_strings[from->word]);
    return value_is_long(m->type) || convert_number(from, m, out + 1);
}

/* The first() and last() of a user's view tell a level the times of the first and the last row. */
static void take_times(struct bucket_converter *c, const struct bucket_words *old)
{
    const uint64_t *at = old->words + 1;
    for (size_t i = 0; i < c->from->measure_count; i++) {
        const struct rollup_measure *m = &c->from->measures[i];
        if (m->with_nulls && at[0] != 0) {
            uint64_t *time =
                c->words + (m->function == MEASURE_FIRST ? WORD_EARLIEST : WORD_LATEST);
            time[0] = 1; /* fewer than the rows, by which a read knows an adopted bucket */
            time[1] = ((uint64_t)old->start + at[2]) * (uint64_t)c->time_factor;
        }
        at += rollup_measure_word_count(m);
    }
}

enum err_code bucket_convert(struct bucket_converter *c, struct bucket_words *b, struct err *e)
{
    const struct bucket_words old = *b;
    b->start = bucket_convert_time(c, old.start);
    if (old.words == NULL || rollup_has_states(c->to)) {
        return ERR_OK;
    }
    split_strings(c, &old);
    buf_reset(&c->strings);
    c->words[0] = old.words[0];
    for (size_t i = 0, word = 1; i < c->to->measure_count; i++) {
        const struct rollup_measure *m = &c->to->measures[i];
        if (!convert_measure(c, i, old.words, c->words + word)) {
            return err_set(
                e, ERR_RANGE,
                "the history of column \"%.63s\" has a value that its new type cannot hold: choose "
                "a wider type%s",
                c->table->columns[table_place_of_id(c->table, m->column_id)].name,
                c->to->history.is_level ? ", or leave the column out with KEEP ... EXCEPT" : "");
        }
        word += rollup_measure_word_count(m);
    }
    if (c->to->history.is_level && !c->from->history.is_level) {
        take_times(c, &old);
    }
    b->words = c->words;
    b->strings = buf_bytes(&c->strings);
    return ERR_OK;
}

static void put_head(struct bucket_converter *c, struct cursor *in)
{
    (void)cursor_u8(in);
    (void)cursor_u64(in);
    rollup_record_begin(&c->record, c->to, bucket_convert_time(c, (int64_t)cursor_u64(in)));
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
        struct bucket_words b = {.start = c->run.start};
        if (c->run.words[0] != 0) {
            b = (struct bucket_words){b.start, c->run.words, c->run.states};
        }
        if (bucket_convert(c, &b, e) != ERR_OK) {
            return ERR_RANGE;
        }
        rollup_run_put(&c->record, &before, b.start, b.words, word_count);
        buf_put_bytes(&c->record, b.strings);
    }
    CHECK(!c->run.in.bad);
    *record = buf_bytes(&c->record);
    return ERR_OK;
}
