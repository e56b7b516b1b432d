/* SPDX-License-Identifier: Apache-2.0 */
/* Puts the values and the time of a record into a row writer.
 *
 *   value              columns that take it
 *   text, tag          any, as its text form
 *   string             any but those of booleans, integers and floats; bytea takes its bytes
 *   integer, unsigned  integers, numeric, json, floats that hold it exactly, timestamps
 *   float              floats, numeric, json
 *   boolean            boolean, json
 *
 * For the types of plain tables these are the rules of ingest/lines/line_value.h, so a default or a
 * check does not change which lines a table takes. The exception is a text with a zero byte,
 * which only a plain table takes. A number for a timestamp, also as a tag, counts the
 * units of the table's precision. */
#include <math.h>

#include "base/text/digits.h"
#include "base/utf8.h"
#include "ingest/lines/line_value.h"
#include "ingest/records/record_parts.h"
#include "sql/types/sql_text.h"
#include "sql/types/sql_time.h"
#include "tsdb/catalog/time_unit.h"

enum { NANOS_DIGITS = 9 };

static enum sql_type type_of(const struct record_target *to)
{
    return to->targets->columns[to->place].type;
}

static enum value_type stored_type_of(const struct record_target *to)
{
    return table_field(to->targets->table, to->targets->indexes[to->place]).type;
}

static bool is_json(enum sql_type type)
{
    return type == SQL_JSON || type == SQL_JSONB;
}

/* Whether the target is an integer column. That includes unsigned columns, whose SQL type is
 * numeric. */
static bool holds_integers(const struct record_target *to)
{
    return sql_type_is_integer(type_of(to)) || value_is_unsigned(stored_type_of(to));
}

static bool put(const struct record_target *to, union sql_value value)
{
    return sql_row_writer_put(to->writer, to->place, type_of(to), value);
}

static bool fail_conflict(const struct record_target *to, const char *what)
{
    return sql_fail(to->context, SQLSTATE_DATATYPE_MISMATCH,
                    "it is %s, but the column's type is %s", what, sql_type_name(type_of(to)));
}

static bool put_text(const struct record_target *to, struct bytes text)
{
    if (text.size > 0 && (!utf8_is_valid(text) || memchr(text.data, 0, text.size) != NULL)) {
        return sql_fail(to->context, SQLSTATE_CHARACTER_NOT_IN_REPERTOIRE,
                        "it is not UTF-8, or has a zero byte");
    }
    return sql_row_writer_put_text(to->writer, to->place, text);
}

/* Returns the precision of the target timestamp column, in nanoseconds. */
static int64_t timestamp_unit_of(const struct record_target *to)
{
    int64_t unit = 1;
    for (int32_t digits = to->targets->columns[to->place].modifier; digits < NANOS_DIGITS;
         digits++) {
        unit *= 10;
    }
    int64_t stored = line_value_unit(to->targets->table->precision);
    return unit > stored ? unit : stored;
}

/* Whether the target is a key of a replacing table, where rounding could make one row replace
 * another. */
static bool must_be_exact(const struct record_target *to)
{
    const struct table *t = to->targets->table;
    return table_traits(t)->replaces_duplicates &&
           table_field(t, to->targets->indexes[to->place]).is_key;
}

static bool check_digits(const struct record_target *to, sql_wide nanos)
{
    return !must_be_exact(to) || nanos % timestamp_unit_of(to) == 0 ||
           sql_fail(to->context, SQLSTATE_DATETIME_FIELD_OVERFLOW,
                    "it has more digits than the column's precision");
}

/* Like put_text(), but fails if a key timestamp would be rounded. */
static bool put_exact_text(const struct record_target *to, struct bytes text)
{
    union sql_value time;
    if (!put_text(to, text)) {
        return false;
    }
    if (!sql_type_is_timestamp(type_of(to)) || !must_be_exact(to) ||
        memchr(text.data, '.', text.size) == NULL) {
        return true;
    }
    return sql_input(sql_row_writer_scratch(to->writer), type_of(to), text, &time) &&
           check_digits(to, sql_time_nanos(time.integer));
}

static bool put_nanos(const struct record_target *to, sql_wide nanos)
{
    int64_t code = sql_time_make(to->context, nanos);
    return !sql_failed(to->context) && check_digits(to, nanos) && put(to, sql_integer(code));
}

static bool put_time_units(const struct record_target *to, sql_wide count)
{
    return put_nanos(to, count * line_value_unit(to->targets->table->precision));
}

static bool put_tag(const struct record_target *to, struct bytes text)
{
    size_t sign_size = text.size > 0 && text.data[0] == '-' ? 1 : 0;
    uint64_t count = 0;
    if (sql_type_is_timestamp(type_of(to)) && text.size > 0 &&
        digits_read(bytes_of(text.data + sign_size, text.size - sign_size), INT64_MAX, &count)) {
        return put_time_units(to, sign_size > 0 ? -(sql_wide)count : (sql_wide)count);
    }
    return put_exact_text(to, text);
}

static bool put_string(const struct record_target *to, const struct bytes *text)
{
    if (type_of(to) == SQL_BYTEA) {
        return put(to, (union sql_value){.text = text});
    }
    if (type_of(to) == SQL_BOOL || holds_integers(to) || value_is_real(stored_type_of(to))) {
        return fail_conflict(to, "a string");
    }
    return put_text(to, *text);
}

static bool put_real(const struct record_target *to, enum line_type type, uint64_t word)
{
    enum value_type stored = stored_type_of(to);
    struct line_field f = {.type = type, .word = word};
    struct err e;
    if (line_value_convert(stored, 0, &f, &e) != ERR_OK) {
        return sql_fail_with(to->context, &e);
    }
    uint64_t bits = value_widen(stored, VALUE_DOUBLE, f.word);
    double real = 0;
    memcpy(&real, &bits, sizeof real);
    return put(to, sql_real(real));
}

static bool put_whole(const struct record_target *to, const struct sql_record_value *v)
{
    bool is_signed = v->type == SQL_RECORD_INTEGER;
    enum sql_type type = type_of(to);
    if (value_is_real(stored_type_of(to))) {
        return put_real(to, is_signed ? LINE_INTEGER : LINE_UNSIGNED, v->word);
    }
    if (sql_type_is_timestamp(type)) {
        return put_time_units(to, is_signed ? (sql_wide)(int64_t)v->word : (sql_wide)v->word);
    }
    if (!sql_type_is_integer(type) && type != SQL_NUMERIC && !is_json(type)) {
        return fail_conflict(to, "an integer");
    }
    uint8_t text[DIGITS_SIZE];
    size_t size =
        is_signed ? digits_of_integer((int64_t)v->word, text) : digits_of_unsigned(v->word, text);
    return sql_row_writer_put_text(to->writer, to->place, bytes_of(text, size));
}

static bool put_float(const struct record_target *to, uint64_t word)
{
    if (value_is_real(stored_type_of(to))) {
        return put_real(to, LINE_FLOAT, word);
    }
    if (holds_integers(to) || (type_of(to) != SQL_NUMERIC && !is_json(type_of(to)))) {
        return fail_conflict(to, "a float");
    }
    char text[DIGITS_SIZE];
    double real = 0;
    memcpy(&real, &word, sizeof real);
    return put_text(to, bytes_str(digits_print_real(real, false, text)));
}

bool sql_record_put_value(const struct record_target *to, const struct sql_record_value *v)
{
    switch (v->type) {
    case SQL_RECORD_NULL:
        return sql_row_writer_put_null(to->writer, to->place);
    case SQL_RECORD_TEXT:
        return put_exact_text(to, v->text);
    case SQL_RECORD_TAG:
        return put_tag(to, v->text);
    case SQL_RECORD_STRING:
        return put_string(to, &v->text);
    case SQL_RECORD_INTEGER:
    case SQL_RECORD_UNSIGNED:
        return put_whole(to, v);
    case SQL_RECORD_FLOAT:
        return put_float(to, v->word);
    case SQL_RECORD_BOOL:
        break;
    }
    return type_of(to) == SQL_BOOL || is_json(type_of(to))
               ? put_text(to, bytes_str(v->word != 0 ? "true" : "false"))
               : fail_conflict(to, "a boolean");
}

/* --- the time of a point --- */

bool sql_record_find_time(const struct table *t, struct stored_index *out)
{
    if (table_traits(t)->is_stored_by_time) {
        *out = table_column_index(0);
        return true;
    }
    if (table_find_field(t, bytes_str("time"), out)) {
        enum sql_type type = sql_stored_column(t, *out).type;
        if (sql_type_is_timestamp(type) || type == SQL_DATE || sql_type_is_integer(type)) {
            return true;
        }
    }
    for (size_t i = 0; i < table_declared_count(t); i++) {
        *out = table_stored_index(t, (struct declared_index){i});
        if (sql_type_is_timestamp(sql_stored_column(t, *out).type)) {
            return true;
        }
    }
    return false;
}

/* Returns the nanoseconds per unit of the target column, or 0 for an integer without a unit. */
static int64_t unit_of(const struct record_target *to)
{
    const struct table *t = to->targets->table;
    if (sql_type_is_timestamp(type_of(to))) {
        return timestamp_unit_of(to);
    }
    if (type_of(to) == SQL_DATE) {
        return SQL_DAY;
    }
    return table_traits(t)->is_stored_by_time ? table_time_unit_ns(t) : 0;
}

/* Stores a time. A timestamp is rounded as by INSERT. A date or an integer is rounded down to its
 * unit. */
static bool put_instant(const struct record_target *to, sql_wide nanos)
{
    if (sql_type_is_timestamp(type_of(to))) {
        return put_nanos(to, nanos);
    }
    sql_wide count = sql_floor_divide(nanos, unit_of(to));
    if (type_of(to) == SQL_DATE) {
        int64_t date = sql_date_make(to->context, count);
        return !sql_failed(to->context) && put(to, sql_integer(date));
    }
    if (count < INT64_MIN || count > INT64_MAX) {
        return sql_fail(to->context, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE, "it is out of range");
    }
    return sql_row_writer_put(to->writer, to->place, SQL_INT8, sql_integer((int64_t)count));
}

bool sql_record_put_time(const struct record_target *to, int64_t time, int64_t unit_ns)
{
    if (unit_of(to) == 0) {
        return sql_row_writer_put(to->writer, to->place, SQL_INT8, sql_integer(time));
    }
    return put_instant(to, (sql_wide)time * unit_ns);
}

bool sql_record_put_clock(const struct record_target *to, int64_t now_ns)
{
    if (unit_of(to) == 0) {
        return sql_fail(to->context, SQLSTATE_NOT_NULL_VIOLATION,
                        "it is missing, and the clock cannot fill an integer without a unit");
    }
    return put_instant(to, now_ns - (now_ns % unit_of(to)));
}
