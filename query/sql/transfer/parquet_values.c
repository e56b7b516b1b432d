/* SPDX-License-Identifier: Apache-2.0 */
/* The Parquet type of each SQL type, and the conversion of values. */
#include <inttypes.h>

#include "base/text/calendar.h"
#include "sql/session/sql_session.h"
#include "sql/transfer/export_parquet.h"
#include "sql/types/sql_text.h"
#include "sql/types/sql_time.h"

enum { MICROSECOND = 1000, UINT64_DIGITS = 20, LIMB_BASE = 1000000000 };

#define COLUMN_FORMAT "column \"%s\" of %s%s%s"
#define COLUMN_OF(k)                                                                               \
    (k)->field.name, (k)->table != NULL ? "table \"" : "the query",                                \
        (k)->table != NULL ? (k)->table : "", (k)->table != NULL ? "\"" : ""

/* --- types --- */

/* The SQL types that have a Parquet equivalent. Every other type is written as text. */
static const struct {
    enum sql_type sql;
    enum parquet_type parquet;
} own_types[] = {
    {SQL_BOOL, PARQUET_BOOL},
    {SQL_INT2, PARQUET_INT16},
    {SQL_INT4, PARQUET_INT32},
    {SQL_INT8, PARQUET_INT64},
    {SQL_OID, PARQUET_INT64},
    {SQL_FLOAT4, PARQUET_FLOAT},
    {SQL_FLOAT8, PARQUET_DOUBLE},
    {SQL_BYTEA, PARQUET_BYTES},
    {SQL_DATE, PARQUET_DATE},
    {SQL_TIME, PARQUET_TIME},
    {SQL_TIMESTAMP, PARQUET_TIMESTAMP_MICROS},
    {SQL_TIMESTAMPTZ, PARQUET_TIMESTAMP_MICROS},
    {SQL_INTERVAL, PARQUET_INTERVAL},
    {SQL_JSON, PARQUET_JSON},
    {SQL_JSONB, PARQUET_JSON},
    {SQL_UUID, PARQUET_UUID},
};

static enum sql_type item_type_of(const struct export_column *k)
{
    return k->form.type >= SQL_ARRAY ? sql_type_element(k->form.type) : k->form.type;
}

/* Chooses a Parquet decimal, whose scale must be between 0 and its precision. A numeric with more
 * than 38 digits stays text, because readers would round it. */
static void choose_decimal(struct parquet_field *field, struct sql_numeric_limit limit)
{
    int32_t scale = limit.scale > 0 ? limit.scale : 0;
    int32_t whole = limit.precision > limit.scale ? limit.precision - limit.scale : 0;
    if (whole + scale <= PARQUET_WIDE_DIGITS_MAX) {
        field->precision = (uint32_t)(whole + scale);
        field->scale = (uint32_t)scale;
        field->type =
            field->precision <= PARQUET_DECIMAL_DIGITS_MAX ? PARQUET_DECIMAL : PARQUET_WIDE_DECIMAL;
    }
}

/* Spark refuses UUID and TIME. Trino's Hive tables have neither of them, and no JSON. */
static bool is_unknown_to_hive(enum parquet_type type)
{
    return type == PARQUET_UUID || type == PARQUET_TIME || type == PARQUET_JSON;
}

void export_column_choose(struct export_column *k, bool for_hive)
{
    enum sql_type type = item_type_of(k);
    struct parquet_field *field = &k->field;
    field->is_list = k->form.type >= SQL_ARRAY;
    field->is_utc = type == SQL_TIMESTAMPTZ;
    field->has_plain_integers = for_hive;
    field->type = PARQUET_STRING;
    for (size_t i = 0; i < SQL_COUNT(own_types); i++) {
        if (own_types[i].sql == type && !(for_hive && is_unknown_to_hive(own_types[i].parquet))) {
            field->type = own_types[i].parquet;
        }
    }
    if (k->form.stored == VALUE_UINT64) {
        choose_decimal(field, (struct sql_numeric_limit){.precision = UINT64_DIGITS});
    } else if (type == SQL_NUMERIC && k->form.modifier > SQL_MODIFIER_BIAS) {
        choose_decimal(field, sql_numeric_limit_of(k->form.modifier));
    } else if (k->form.stored == VALUE_TIMESTAMP && k->form.precision == 3) {
        field->type = PARQUET_TIMESTAMP_MILLIS;
    }
    k->has_nanos |=
        field->type == PARQUET_TIMESTAMP_MICROS && !field->is_list && k->form.precision == 9;
}

bool export_column_takes_words(const struct export_column *k)
{
    return k->field.type <= PARQUET_DECIMAL && !value_is_long(k->form.stored);
}

/* --- values --- */

static uint64_t word_of_wide(struct export_column *k, sql_wide value)
{
    uint8_t bytes[PARQUET_FIXED_SIZE];
    bytes_put_u64(bytes, __builtin_bswap64((uint64_t)(value >> 64)));
    bytes_put_u64(bytes + sizeof(uint64_t), __builtin_bswap64((uint64_t)value));
    return parquet_column_word_of(k->out, bytes_of(bytes, sizeof bytes));
}

static void refuse_number(const struct export_column *k, const struct sql_numeric *x)
{
    buf_reset(k->scratch);
    sql_numeric_print(x, k->scratch);
    sql_fail(k->values->context, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
             COLUMN_FORMAT " has the value %.*s, which a Parquet DECIMAL(%" PRIu32 ", %" PRIu32
                           ") cannot hold",
             COLUMN_OF(k), (int)k->scratch->size, (const char *)k->scratch->data,
             k->field.precision, k->field.scale);
    sql_hint(k->values->context, "Export a query that casts the column to text, or that replaces "
                                 "the value, as nullif(x, 'NaN') does.");
}

static uint64_t word_of_decimal(struct export_column *k, const struct sql_numeric *x)
{
    int32_t scale = (int32_t)k->field.scale;
    sql_wide scaled = 0;
    if (sql_numeric_kind(x) != SQL_NUMERIC_FINITE ||
        (sql_numeric_scale(x) > scale && sql_numeric_least_scale(x) > scale) ||
        (sql_numeric_limb_count(x) > 0 &&
         sql_numeric_magnitude(x) + scale > (int32_t)k->field.precision)) {
        refuse_number(k, x);
        return 0;
    }
    if (sql_numeric_scale(x) != scale) {
        x = sql_numeric_round(k->values, x, scale, SQL_ROUND_TRUNCATE);
    }
    for (uint32_t i = sql_numeric_limb_count(x); i-- > 0;) {
        scaled = (scaled * LIMB_BASE) + sql_numeric_limb(x, i);
    }
    if (sql_numeric_is_negative(x)) {
        scaled = -scaled;
    }
    return k->field.type == PARQUET_DECIMAL ? (uint64_t)scaled : word_of_wide(k, scaled);
}

/* Parquet has no infinity. Use the type's greatest value or its negative, which DuckDB reads as
 * infinity. */
static uint64_t word_of_infinity(struct export_column *k, int64_t sign, size_t count)
{
    int64_t greatest = k->field.type == PARQUET_DATE ? INT32_MAX : INT64_MAX;
    k->infinite_count += count;
    return (uint64_t)(sign < 0 ? -greatest : greatest);
}

static void add_nanos(struct export_column *k, int64_t nanos, size_t count)
{
    if (k->nanos != NULL) {
        parquet_column_add(k->nanos, PARQUET_VALUE, (uint64_t)nanos, count);
    } else if (nanos != 0) {
        sql_fail(k->values->context, SQLSTATE_DATETIME_FIELD_OVERFLOW,
                 COLUMN_FORMAT " has a value with nanoseconds, but its Parquet type holds only "
                               "microseconds",
                 COLUMN_OF(k));
        sql_hint(k->values->context,
                 "Round it with a cast such as ::timestamptz(6), or select epoch_ns() of a "
                 "timestamp, which keeps all digits.");
    }
}

static uint64_t word_of_time(struct export_column *k, int64_t code, size_t count)
{
    if (!sql_time_is_finite(code)) {
        add_nanos(k, 0, count);
        return word_of_infinity(k, code, count);
    }
    sql_wide nanos = sql_time_nanos(code);
    sql_wide micros = sql_floor_divide(nanos, MICROSECOND);
    add_nanos(k, (int64_t)(nanos - (micros * MICROSECOND)), count);
    return (uint64_t)micros;
}

static uint64_t word_of_text(struct export_column *k, union sql_value value)
{
    enum sql_type type = item_type_of(k);
    bool is_printed = sql_type_is_summary(type) || type == SQL_INET || type == SQL_CIDR ||
                      (type == SQL_UUID && k->field.type != PARQUET_UUID);
    if (sql_type_storage(type) == SQL_AS_TEXT && !is_printed) {
        return parquet_column_word_of(k->out, *value.text);
    }
    struct sql_context *c = k->values->context;
    bool had_all_digits = c->all_digits;
    buf_reset(k->scratch);
    c->all_digits = true; /* print the times inside a record with full precision */
    sql_format(c, type, value, k->scratch);
    c->all_digits = had_all_digits;
    return parquet_column_word_of(k->out, buf_bytes(k->scratch));
}

static uint64_t word_of_value(struct export_column *k, union sql_value value, size_t count)
{
    enum parquet_type type = k->field.type;
    if (type == PARQUET_DECIMAL || type == PARQUET_WIDE_DECIMAL) {
        return word_of_decimal(k, value.numeric);
    }
    if (type > PARQUET_WIDE_DECIMAL) {
        return word_of_text(k, value);
    }
    if (type == PARQUET_TIME || type == PARQUET_TIMESTAMP_MICROS) {
        return word_of_time(k, value.integer, count);
    }
    if (type == PARQUET_DATE && !sql_time_is_finite(value.integer)) {
        return word_of_infinity(k, value.integer, count);
    }
    return type == PARQUET_FLOAT ? export_float_bits(value) : (uint64_t)value.integer;
}

static void add_level(struct export_column *k, unsigned level, size_t count)
{
    for (size_t part = 0; part < parquet_column_count(&k->field); part++) {
        parquet_column_add(&k->out[part], level, 0, count);
    }
}

static void add_item(struct export_column *k, unsigned level, union sql_value value, size_t count)
{
    if (k->field.type != PARQUET_INTERVAL) {
        parquet_column_add(k->out, level, word_of_value(k, value, count), count);
        return;
    }
    const struct sql_interval *interval = value.interval;
    const int64_t parts[] = {interval->months, interval->days, interval->micros};
    add_nanos(k, interval->nanos, count);
    for (size_t part = 0; part < SQL_COUNT(parts); part++) {
        parquet_column_add(&k->out[part], level, (uint64_t)parts[part], count);
    }
}

void export_column_add_nulls(struct export_column *k, size_t count)
{
    add_level(k, PARQUET_NULL, count);
    if (k->nanos != NULL) {
        parquet_column_add(k->nanos, PARQUET_NULL, 0, count);
    }
}

void export_column_add_value(struct export_column *k, union sql_value value, size_t count)
{
    if (!k->field.is_list) {
        add_item(k, PARQUET_VALUE, value, count);
        return;
    }
    const struct sql_array *array = value.array;
    if (array->count == 0) {
        add_level(k, PARQUET_EMPTY_LIST, 1);
    }
    k->shifted_count += array->count > 0 && array->lower != 1 ? 1 : 0;
    for (size_t i = 0; i < array->count; i++) {
        unsigned later = i > 0 ? PARQUET_LATER : 0;
        if (array->nulls[i] != 0) {
            add_level(k, PARQUET_NULL_ITEM + later, 1);
        } else {
            add_item(k, PARQUET_ITEM + later, array->values[i], 1);
        }
    }
}

/* Converts a stored time directly, because a SQL timestamp cannot hold every stored time. */
static uint64_t word_of_stored_time(struct export_column *k, int64_t word, size_t count)
{
    if (k->has_nanos) {
        add_nanos(k, calendar_floor_rest(word, MICROSECOND), count);
        return (uint64_t)calendar_floor_div(word, MICROSECOND);
    }
    return word == INT64_MAX || word <= -INT64_MAX ? word_of_infinity(k, word, count)
                                                   : (uint64_t)word;
}

void export_column_add_stored(struct export_column *k, struct sql_stored_value value, size_t count)
{
    const struct sql_stored_type *form = &k->form;
    uint64_t word = value.word;
    if (form->stored == VALUE_TIMESTAMP) {
        word = word_of_stored_time(k, (int64_t)word, count);
    } else if (form->stored == VALUE_UINT64) {
        word = word_of_wide(k, word);
    } else if (form->type == SQL_TEXT || form->type == SQL_VARCHAR || form->type == SQL_BYTEA) {
        word = parquet_column_word_of(k->out, value.bytes);
    } else if (!export_column_takes_words(k)) {
        struct sql_datum datum = sql_stored_decode(k->values, form, value);
        if (!datum.null) {
            export_column_add_value(k, datum.value, count);
        }
        return;
    }
    parquet_column_add(k->out, PARQUET_VALUE, word, count);
}

/* --- messages --- */

void export_column_report(const struct export_column *k, struct sql_session *session)
{
    if (item_type_of(k) == SQL_NUMERIC && k->field.type == PARQUET_STRING) {
        sql_session_notice(session, "NOTICE", SQLSTATE_SUCCESSFUL_COMPLETION,
                           COLUMN_FORMAT " is written as text; a decimal needs the type "
                                         "numeric(p, s) with at most %d digits",
                           COLUMN_OF(k), PARQUET_WIDE_DIGITS_MAX);
    }
    if (k->infinite_count > 0) {
        sql_session_notice(session, "WARNING", SQLSTATE_WARNING,
                           COLUMN_FORMAT " has infinite values (%" PRIu64 "), which Parquet lacks; "
                                         "DuckDB reads them back, and other readers see the "
                                         "greatest number of the type or its negative",
                           COLUMN_OF(k), k->infinite_count);
    }
    if (k->shifted_count > 0) {
        sql_session_notice(session, "WARNING", SQLSTATE_WARNING,
                           COLUMN_FORMAT " has arrays (%" PRIu64 ") whose first subscript is not "
                                         "1; Parquet keeps their items, but no subscripts",
                           COLUMN_OF(k), k->shifted_count);
    }
}
