/* SPDX-License-Identifier: Apache-2.0 */
/* Converts and checks single values, and appends them to a row writer. The common text forms are
 * parsed here without allocation, and sql_input() judges all others. */
#include <inttypes.h>
#include <math.h>

#include "base/text/ascii.h"
#include "base/text/digits.h"
#include "proto/number_text.h"
#include "proto/wire.h"
#include "sql/dml/row_writer_state.h"
#include "sql/functions/sql_cast.h"
#include "sql/types/plain_jsonb.h"
#include "sql/types/sql_skipped_times.h"
#include "sql/types/sql_text.h"
#include "sql/types/sql_time.h"

enum { TIME_TEXT_SIZE_MIN = 19 };

struct sql_arena *sql_row_writer_scratch(struct sql_row_writer *w)
{
    w->scratch_used = true;
    return &w->scratch;
}

static bool put_tag(struct sql_row_writer *w, struct bytes text)
{
    write_builder_put_tag(&w->request, text);
    return true;
}

/* Appends an integer or boolean tag. Write requests carry tags as text. */
static bool put_tag_word(struct sql_row_writer *w, const struct row_field *f, uint64_t word)
{
    uint8_t text[DIGITS_SIZE];
    if (f->stored == VALUE_BOOL) {
        return put_tag(w, bytes_str(word != 0 ? "true" : "false"));
    }
    size_t size = value_is_unsigned(f->stored) ? digits_of_unsigned(word, text)
                                               : digits_of_integer((int64_t)word, text);
    return put_tag(w, bytes_of(text, size));
}

static inline bool put_word(struct sql_row_writer *w, struct row_field *f, uint64_t word)
{
    if (f->column == NULL) {
        return put_tag_word(w, f, word);
    }
    write_builder_put_word(&w->request, f->column, word);
    return true;
}

static bool put_real(struct sql_row_writer *w, struct row_field *f, double real)
{
    float narrow = f->stored == VALUE_FLOAT ? (float)real : 0;
    if (f->column == NULL) {
        char text[DIGITS_SIZE];
        if (!isfinite(real)) {
            return sql_fail(w->context, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
                            "tag \"%s\" must be a finite number", f->name);
        }
        return put_tag(w,
                       bytes_str(digits_print_real(f->stored == VALUE_FLOAT ? (double)narrow : real,
                                                   f->stored == VALUE_FLOAT, text)));
    }
    if (f->stored == VALUE_FLOAT) {
        uint32_t bits = 0;
        memcpy(&bits, &narrow, sizeof bits);
        return put_word(w, f, bits);
    }
    uint64_t bits = 0;
    memcpy(&bits, &real, sizeof bits);
    return put_word(w, f, bits);
}

static bool put_long(struct sql_row_writer *w, struct row_field *f, struct bytes value)
{
    if (value.size > f->size_max) {
        return sql_fail(w->context, SQLSTATE_STRING_DATA_RIGHT_TRUNCATION,
                        "value too long for column \"%s\": it has %zu bytes, the limit is %u",
                        f->name, value.size, f->size_max);
    }
    if (f->column != NULL) {
        write_builder_put_long(&w->request, f->column, value);
        return true;
    }
    if (value_kind(f->stored) == VALUE_KIND_TEXT) {
        return put_tag(w, value);
    }
    struct buf hex = {0};
    value_print_tag(VALUE_BYTES, value, &hex);
    put_tag(w, buf_bytes(&hex));
    buf_deinit(&hex);
    return true;
}

static bool fail_time_range(struct sql_row_writer *w, const struct row_field *f)
{
    return sql_fail(w->context, SQLSTATE_DATETIME_FIELD_OVERFLOW,
                    "timestamp out of range for column \"%s\"", f->name);
}

static bool put_nanos(struct sql_row_writer *w, struct row_field *f, sql_wide nanos)
{
    sql_wide units = sql_floor_divide(nanos + (w->time_unit / 2), w->time_unit);
    if (units <= INT64_MIN || units >= INT64_MAX ||
        !sql_time_is_finite(sql_time_clamp(units * w->time_unit))) {
        return fail_time_range(w, f);
    }
    return put_word(w, f, (uint64_t)(int64_t)units);
}

static bool put_time(struct sql_row_writer *w, struct row_field *f, int64_t code)
{
    if (w->context->skipped.count > 0 && f->type == SQL_TIMESTAMPTZ) {
        sql_skipped_times_compare(w->context, code);
    }
    if (code >= 0 && code < SQL_TIME_EXACT) {
        /* The divisors are spelled out so that the compiler turns the divisions into
         * multiplications. */
        int64_t units = w->time_unit == 1000 ? (code + 500) / 1000 : (code + 500000) / 1000000;
        return put_word(w, f, (uint64_t)(w->time_unit == 1 ? code : units));
    }
    if (!sql_time_is_finite(code)) {
        return f->takes_infinity ? put_word(w, f, (uint64_t)code) : fail_time_range(w, f);
    }
    return put_nanos(w, f, sql_time_nanos(code));
}

static bool put_epoch(struct sql_row_writer *w, struct row_field *f, int64_t count)
{
    if (put_nanos(w, f, (sql_wide)count * (w->time_unit == 1 ? 1 : 1000000))) {
        return true;
    }
    sql_hint(w->context, "An integer counts %s since 1970. Use to_timestamp() for seconds.",
             w->time_unit == 1 ? "nanoseconds" : "milliseconds");
    return false;
}

static bool put_unsigned(struct sql_row_writer *w, struct row_field *f, const struct sql_numeric *x)
{
    x = sql_numeric_round(sql_row_writer_scratch(w), x, 0, SQL_ROUND_HALF_AWAY);
    uint64_t word = 0;
    bool overflow = sql_numeric_kind(x) != SQL_NUMERIC_FINITE || sql_numeric_is_negative(x);
    for (uint32_t i = sql_numeric_limb_count(x); i > 0 && !overflow; i--) {
        overflow = __builtin_mul_overflow(word, UINT64_C(1000000000), &word) ||
                   __builtin_add_overflow(word, sql_numeric_limb(x, i - 1), &word);
    }
    return overflow || !value_word_is_valid(f->stored, word)
               ? sql_fail(w->context, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
                          "value out of range for column \"%s\": it holds 0 to %" PRIu64, f->name,
                          UINT64_MAX >> (64 - value_types[f->stored].bits))
               : put_word(w, f, word);
}

/* Fast test that a text fits varchar(n): its byte count is an upper bound on its character
 * count. */
static bool surely_fits(const struct row_field *f, struct bytes text)
{
    return f->form.type == SQL_VARCHAR &&
           (f->form.modifier < 0 || text.size + SQL_MODIFIER_BIAS <= (size_t)f->form.modifier);
}

/* Whether the value is a timestamp that can be stored without rounding. */
static bool is_plain_time(const struct sql_row_writer *w, const struct row_field *f,
                          union sql_value value)
{
    return f->stored == VALUE_TIMESTAMP && value.integer >= 0 && value.integer < SQL_TIME_EXACT &&
           value.integer % w->time_unit == 0 &&
           (f->form.modifier < 0 || f->form.modifier == (int32_t)w->table->precision);
}

static bool put_declared(struct sql_row_writer *w, struct row_field *f, union sql_value value)
{
    struct sql_arena *scratch = sql_row_writer_scratch(w);
    if (!sql_stored_assign(scratch, &f->form, &value)) {
        if (sqlstate_is(w->context->error.state, SQLSTATE_STRING_DATA_RIGHT_TRUNCATION)) {
            sql_hint(w->context, "The value is for the column \"%s\".", f->name);
        }
        return false;
    }
    if (f->stored == VALUE_TIMESTAMP) {
        return put_time(w, f, value.integer);
    }
    struct sql_stored_value stored = sql_stored_encode(scratch, &f->form, value);
    return value_is_long(f->stored) ? put_long(w, f, stored.bytes) : put_word(w, f, stored.word);
}

static bool put_typed(struct sql_row_writer *w, struct row_field *f, union sql_value value)
{
    if (f->form.is_declared && is_plain_time(w, f, value)) {
        return put_time(w, f, value.integer);
    }
    if (f->form.is_declared && (f->type != SQL_TEXT || !surely_fits(f, *value.text))) {
        return put_declared(w, f, value);
    }
    if (value_is_real(f->stored)) {
        return put_real(w, f, value.real);
    }
    if (f->stored == VALUE_TIMESTAMP) {
        return put_time(w, f, value.integer);
    }
    if (value_is_long(f->stored)) {
        return put_long(w, f, *value.text);
    }
    return value_is_unsigned(f->stored) ? put_unsigned(w, f, value.numeric)
                                        : put_word(w, f, (uint64_t)value.integer);
}

static bool counts_time(enum sql_type from, enum sql_type to)
{
    return to == SQL_TIMESTAMPTZ && sql_type_is_integer(from);
}

bool sql_targets_accept(struct sql_context *c, const struct sql_targets *targets, size_t target,
                        enum sql_type type)
{
    const struct sql_column *column = &targets->columns[target];
    bool is_declared =
        table_field(targets->table, targets->indexes[target]).declared->type_oid != 0;
    if ((counts_time(type, column->type) && !is_declared) ||
        sql_cast_level(type, column->type) <= SQL_CAST_ASSIGNMENT) {
        return true;
    }
    sql_fail(c, SQLSTATE_DATATYPE_MISMATCH,
             "column \"%s\" is of type %s but expression is of type %s", column->name,
             sql_type_name(column->type), sql_type_name(type));
    sql_hint(c, "Rewrite or cast the expression.");
    return false;
}

bool sql_row_writer_put(struct sql_row_writer *w, size_t target, enum sql_type type,
                        union sql_value value)
{
    struct row_field *f = &w->fields[target];
    if (type == f->type) {
        return put_typed(w, f, value);
    }
    if (counts_time(type, f->type) && !f->form.is_declared) {
        return put_epoch(w, f, value.integer);
    }
    return sql_targets_accept(w->context, w->targets, target, type) &&
           sql_cast(sql_row_writer_scratch(w), type, f->type, &value) && put_typed(w, f, value);
}

bool sql_row_writer_tag_text(struct sql_row_writer *w, size_t target, enum sql_type type,
                             union sql_value value, struct bytes *out)
{
    sql_row_writer_drop_row(w);
    if (!sql_row_writer_put(w, target, type, value)) {
        return false;
    }
    struct cursor item = cursor_of(buf_bytes(&w->request.tags));
    struct wire_field f;
    *out = wire_next(&item, &f) ? f.bytes : (struct bytes){0};
    return true;
}

bool sql_row_writer_put_null(struct sql_row_writer *w, size_t target)
{
    struct row_field *f = &w->fields[target];
    if (f->not_null) {
        return sql_row_writer_fail_null(w, f->name);
    }
    if (f->column == NULL) {
        write_builder_put_null_tag(&w->request);
    } else {
        write_builder_put_null(&w->request, f->column);
    }
    return true;
}

bool sql_row_writer_put_word(struct sql_row_writer *w, size_t target, uint64_t word)
{
    return put_word(w, &w->fields[target], word);
}

void sql_row_writer_drop_row(struct sql_row_writer *w)
{
    write_builder_drop_row(&w->request);
    sql_arena_reset(&w->scratch);
}

/* --- text forms. Each returns false for a text that it leaves to sql_input(). --- */

static inline bool read_integer(struct bytes text, int64_t *out)
{
    size_t start = text.size > 0 && text.data[0] == '-' ? 1 : 0;
    uint64_t value = 0;
    if (text.size == start || text.size - start > 19) {
        return false;
    }
    for (size_t i = start; i < text.size; i++) {
        unsigned digit = text.data[i] - (unsigned)'0';
        if (digit > 9) {
            return false;
        }
        value = (value * 10) + digit;
    }
    *out = (int64_t)(start > 0 ? 0 - value : value);
    return value <= INT64_MAX;
}

/* Parses two decimal digits. Returns 100 if either byte is not a digit. */
static unsigned read_pair(const uint8_t *at)
{
    unsigned high = at[0] - (unsigned)'0';
    unsigned low = at[1] - (unsigned)'0';
    return high <= 9 && low <= 9 ? (high * 10) + low : 100;
}

static bool read_date(struct sql_row_writer *w, const uint8_t *at)
{
    if (memcmp(at, w->date, ROW_DATE_SIZE) == 0) {
        return true;
    }
    unsigned century = read_pair(at);
    unsigned year = read_pair(at + 2);
    unsigned month = read_pair(at + 5);
    unsigned day = read_pair(at + 8);
    /* Accept only the years 1700 to 2199, in which a timestamp is represented directly as
     * nanoseconds. */
    if (century < 17 || century > 21 || year > 99 || at[4] != '-' || at[7] != '-' || month < 1 ||
        month > 12 || day < 1 || (int)day > sql_days_in_month((century * 100) + year, (int)month)) {
        return false;
    }
    memcpy(w->date, at, ROW_DATE_SIZE);
    w->date_s = sql_days_of((century * 100) + year, (int)month, (int)day) * 86400;
    return true;
}

/* Parses a UTC offset (Z, +HH or +HH:MM) and converts *seconds to UTC. */
static bool read_offset(const uint8_t *at, size_t size, int64_t *seconds)
{
    if (size == 1 && at[0] == 'Z') {
        return true;
    }
    if ((size != 3 && (size != 6 || at[3] != ':')) || (at[0] != '+' && at[0] != '-')) {
        return false;
    }
    unsigned hours = read_pair(at + 1);
    unsigned minutes = size == 6 ? read_pair(at + 4) : 0;
    *seconds += (int64_t)((hours * 3600) + (minutes * 60)) * (at[0] == '+' ? -1 : 1);
    return hours <= 15 && minutes <= 59;
}

/* Parses 2024-01-02 03:04:05[.fraction][offset], also with a T before the time. The offset is
 * ignored unless 'has_zone' is set. */
static bool read_time(struct sql_row_writer *w, struct bytes text, bool has_zone, int64_t *out)
{
    const uint8_t *at = text.data;
    if (text.size < TIME_TEXT_SIZE_MIN || !read_date(w, at) || (at[10] != ' ' && at[10] != 'T') ||
        at[13] != ':' || at[16] != ':') {
        return false;
    }
    unsigned hour = read_pair(at + 11);
    unsigned minute = read_pair(at + 14);
    unsigned second = read_pair(at + 17);
    int64_t seconds = w->date_s + ((int64_t)hour * 3600) + ((int64_t)minute * 60) + second;
    int64_t nanos = 0;
    size_t i = TIME_TEXT_SIZE_MIN;
    if (i + 1 < text.size && at[i] == '.') {
        uint32_t weight = 100000000;
        for (i++; i < text.size && ascii_is_digit(at[i]) && weight > 0; i++, weight /= 10) {
            nanos += (int64_t)(at[i] - '0') * weight;
        }
    }
    int64_t offset = 0;
    bool known = i < text.size ? read_offset(at + i, text.size - i, &offset)
                               : !has_zone || w->context->settings->zone == NULL;
    *out = ((seconds + (has_zone ? offset : 0)) * SQL_SECOND) + nanos;
    return known && hour <= 23 && minute <= 59 && second <= 59;
}

static bool read_double(struct bytes text, uint64_t *bits)
{
    struct number n = number_read(text);
    *bits = n.word;
    /* A zero with an exponent may be an underflow, which is an error. */
    return n.type == NUMBER_FLOAT && n.size == text.size && (n.word << 1 != 0 || text.size <= 4);
}

static bool put_any_text(struct sql_row_writer *w, struct row_field *f, struct bytes text)
{
    union sql_value value = {0};
    return sql_input(sql_row_writer_scratch(w), f->type, text, &value) && put_typed(w, f, value);
}

/* Not inlined, because its buffer would slow down the other types. */
__attribute__((noinline)) static bool put_jsonb_text(struct sql_row_writer *w, struct row_field *f,
                                                     struct bytes text)
{
    uint8_t normal[PLAIN_JSONB_SIZE_MAX];
    size_t size = plain_jsonb_normalize(text, normal);
    return size > 0 ? put_long(w, f, bytes_of(normal, size)) : put_any_text(w, f, text);
}

/* Not inlined, so that integers and strings need no stack frame. */
__attribute__((noinline)) static bool put_parsed_text(struct sql_row_writer *w, struct row_field *f,
                                                      struct bytes text)
{
    union sql_value value = {0};
    uint64_t bits = 0;
    if (f->stored == VALUE_DOUBLE && f->column != NULL && read_double(text, &bits)) {
        return put_word(w, f, bits);
    }
    if (f->stored == VALUE_TIMESTAMP &&
        read_time(w, text, f->type == SQL_TIMESTAMPTZ, &value.integer)) {
        return f->form.is_declared ? put_typed(w, f, value) : put_time(w, f, value.integer);
    }
    if (f->type == SQL_DATE && text.size == ROW_DATE_SIZE && text.data[4] == '-' &&
        read_date(w, text.data)) {
        return put_word(w, f, (uint64_t)(w->date_s / 86400));
    }
    return f->tries_plain_jsonb ? put_jsonb_text(w, f, text) : put_any_text(w, f, text);
}

bool sql_row_writer_put_text(struct sql_row_writer *w, size_t target, struct bytes text)
{
    struct row_field *f = &w->fields[target];
    int64_t integer = 0;
    if (f->integer_max > 0 && read_integer(text, &integer) && integer <= f->integer_max &&
        integer >= -f->integer_max) {
        return put_word(w, f, (uint64_t)integer);
    }
    if (f->stored == VALUE_STRING && (!f->form.is_declared || surely_fits(f, text))) {
        return put_long(w, f, text);
    }
    return put_parsed_text(w, f, text);
}
