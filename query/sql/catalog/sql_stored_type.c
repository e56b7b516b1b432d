/* SPDX-License-Identifier: Apache-2.0 */
/* Maps SQL types to storage types, and converts values in both directions. sql_stored_type.h lists
 * the stored forms. */
#include "sql/catalog/sql_stored_type.h"

#include "sql/functions/sql_cast.h"
#include "sql/types/sql_binary.h"
#include "sql/types/sql_inet.h"
#include "sql/types/sql_json.h"
#include "sql/types/sql_text.h"
#include "sql/types/sql_time.h"
#include "sql/types/sql_uuid.h"
#include "tsdb/catalog/series.h"
#include "tsdb/catalog/time_unit.h"

enum { INTEGER_DIGITS_MAX = 18, MICROSECOND_DIGITS = 6, INTERVAL_SIZE = 16, UTF8_SIZE_MAX = 4 };

/* --- types --- */

static const struct form {
    enum sql_type type;
    enum value_type stored;
    uint32_t size_max; /* maximum bytes of a variable-length value; 0: the largest size allowed */
    bool is_opaque;
} forms[] = {
    {SQL_DATE, VALUE_INT64, 0, false},
    {SQL_TIME, VALUE_INT64, 0, false},
    {SQL_TIMESTAMP, VALUE_TIMESTAMP, 0, false},
    {SQL_TIMESTAMPTZ, VALUE_TIMESTAMP, 0, false},
    {SQL_NUMERIC, VALUE_STRING, 0, true},
    {SQL_VARCHAR, VALUE_STRING, 0, false},
    {SQL_BPCHAR, VALUE_STRING, 0, false},
    {SQL_JSON, VALUE_STRING, 0, true},
    {SQL_JSONB, VALUE_STRING, 0, true},
    {SQL_UUID, VALUE_BYTES, SQL_UUID_SIZE, false},
    {SQL_INET, VALUE_BYTES, SQL_INET_SIZE_MAX, false},
    {SQL_CIDR, VALUE_BYTES, SQL_INET_SIZE_MAX, false},
    {SQL_INTERVAL, VALUE_BYTES, INTERVAL_SIZE, true},
};

/* Returns the stored type that maps to this SQL type and can hold all its values, or 0 if there is
 * none. */
static enum value_type plain_type_of(enum sql_type type)
{
    for (enum value_type stored = VALUE_TIMESTAMP; stored < VALUE_TYPE_END; stored++) {
        if (value_types[stored].sql_oid == sql_type_oid(type) &&
            !value_types[stored].sql_is_wider) {
            return stored;
        }
    }
    return 0;
}

static struct form form_of(enum sql_type type, int32_t modifier)
{
    if (type >= SQL_ARRAY) {
        enum sql_type item = sql_type_element(type);
        bool storable = plain_type_of(item) != 0 || form_of(item, -1).stored != 0;
        return storable ? (struct form){type, VALUE_BYTES, 0, true} : (struct form){0};
    }
    if (sql_type_is_summary(type)) {
        return (struct form){type, VALUE_BYTES, 0, true};
    }
    if (type == SQL_NUMERIC && modifier >= 0) {
        struct sql_numeric_limit limit = sql_numeric_limit_of(modifier);
        if (limit.precision - (limit.scale < 0 ? limit.scale : 0) <= INTEGER_DIGITS_MAX) {
            return (struct form){type, VALUE_INT64, 0, false};
        }
    }
    for (size_t i = 0; i < SQL_COUNT(forms); i++) {
        if (forms[i].type == type) {
            return forms[i];
        }
    }
    return (struct form){0};
}

struct sql_stored_type sql_stored_type_plain(enum value_type stored, uint32_t precision)
{
    return (struct sql_stored_type){.type = sql_type_of_oid(value_types[stored].sql_oid),
                                    .modifier = -1,
                                    .stored = stored,
                                    .size_max = value_is_long(stored) ? LIMIT_STRING_SIZE_MAX : 0,
                                    .precision = precision};
}

/* Returns how many fractional digits of a second a field of this type can store, or 0 for a type
 * without seconds. */
static int32_t second_digits_max(enum sql_type type, uint32_t precision)
{
    enum sql_type item = type >= SQL_ARRAY ? sql_type_element(type) : type;
    if (type == SQL_TIMESTAMP || type == SQL_TIMESTAMPTZ) {
        return (int32_t)precision;
    }
    return item >= SQL_TIMESTAMP && item <= SQL_INTERVAL ? MICROSECOND_DIGITS : 0;
}

bool sql_stored_type_choose(enum sql_type type, int32_t modifier, uint32_t precision,
                            struct sql_stored_type *out)
{
    if (plain_type_of(type) != 0 && modifier < 0) {
        *out = sql_stored_type_plain(plain_type_of(type), precision);
        return true;
    }
    struct form form = form_of(type, modifier);
    uint64_t size = form.size_max > 0 ? form.size_max : LIMIT_STRING_SIZE_MAX;
    if ((type == SQL_VARCHAR || type == SQL_BPCHAR) && modifier > SQL_MODIFIER_BIAS) {
        size = (uint64_t)(modifier - SQL_MODIFIER_BIAS) * UTF8_SIZE_MAX;
    }
    size = size < LIMIT_STRING_SIZE_MAX ? size : LIMIT_STRING_SIZE_MAX;
    *out = (struct sql_stored_type){.type = type,
                                    .modifier = modifier,
                                    .stored = form.stored,
                                    .size_max = value_is_long(form.stored) ? (uint32_t)size : 0,
                                    .precision = precision,
                                    .is_declared = true,
                                    .is_opaque = form.is_opaque};
    int32_t digits_max = second_digits_max(type, precision);
    return form.stored != 0 && (digits_max == 0 || modifier <= digits_max);
}

void sql_stored_type_declare(const struct sql_stored_type *s, struct declared_field *field)
{
    field->type_oid = s->is_declared ? sql_type_oid(s->type) : 0;
    field->modifier = s->is_declared ? s->modifier : 0;
    field->is_opaque = s->is_opaque;
}

struct sql_stored_type sql_stored_type_of(const struct table *t, struct stored_index index)
{
    struct table_field field = table_field(t, index);
    struct sql_stored_type s = sql_stored_type_plain(field.type, t->precision);
    s.size_max = field.size_max;
    if (field.declared->type_oid == 0) {
        return s;
    }
    struct form form = form_of(sql_type_of_oid(field.declared->type_oid), field.declared->modifier);
    /* Ignore a declaration that contradicts the stored type. SQL never writes one, and trusting it
     * would be unsafe. */
    if (form.stored == field.type) {
        s.type = form.type;
        s.modifier = field.declared->modifier;
        s.is_declared = true;
        s.is_opaque = form.is_opaque;
    }
    return s;
}

int32_t sql_stored_scale(const struct sql_stored_type *s)
{
    if (s->type != SQL_NUMERIC || s->stored != VALUE_INT64) {
        return -1;
    }
    int32_t scale = sql_numeric_limit_of(s->modifier).scale;
    return scale > 0 ? scale : 0;
}

bool sql_stored_is_value(const struct sql_stored_type *s)
{
    return !value_is_long(s->stored) && s->stored != VALUE_TIMESTAMP && s->stored != VALUE_FLOAT &&
           s->type != SQL_NUMERIC;
}

/* --- values --- */

static int64_t time_of_word(const struct sql_stored_type *s, sql_wide word)
{
    return sql_time_clamp(word * time_unit_of_precision(s->precision));
}

static sql_wide word_of_time(const struct sql_stored_type *s, int64_t code)
{
    return sql_time_is_finite(code)
               ? sql_floor_divide(sql_time_nanos(code), time_unit_of_precision(s->precision))
               : code;
}

/* Sets *out to x * 10^scale, rounded. Returns false if the result does not fit. */
static bool scale_up(struct sql_arena *a, const struct sql_numeric *x, int32_t scale,
                     enum sql_rounding rounding, int64_t *out)
{
    if (sql_numeric_kind(x) != SQL_NUMERIC_FINITE ||
        (sql_numeric_limb_count(x) > 0 && sql_numeric_magnitude(x) + scale > INTEGER_DIGITS_MAX)) {
        return false;
    }
    if (sql_numeric_scale(x) != scale) {
        x = sql_numeric_round(a, x, scale, rounding);
    }
    *out = 0;
    for (uint32_t i = sql_numeric_limb_count(x); i-- > 0;) {
        *out = (*out * 1000000000) + sql_numeric_limb(x, i);
    }
    if (sql_numeric_is_negative(x)) {
        *out = -*out;
    }
    return true;
}

/* Validates a json value before it is stored. The functions that build json do not limit nesting,
 * and a value that is nested too deeply could not be read back. */
static bool check_json(struct sql_context *c, enum sql_type type, union sql_value value)
{
    bool ok = type != SQL_JSON || sql_json_check(c, *value.text);
    for (size_t i = 0; ok && type == SQL_ARRAY_OF(SQL_JSON) && i < value.array->count; i++) {
        ok = value.array->nulls[i] != 0 || sql_json_check(c, *value.array->values[i].text);
    }
    return ok;
}

bool sql_stored_assign(struct sql_arena *a, const struct sql_stored_type *s, union sql_value *value)
{
    struct sql_context *c = a->context;
    int32_t digits = second_digits_max(s->type, s->precision);
    if (!sql_assign_modifier(a, s->type, s->modifier < 0 && digits > 0 ? digits : s->modifier,
                             value)) {
        return false;
    }
    if (s->type == SQL_BPCHAR && s->modifier < 0) {
        *value = sql_text_ref(a, sql_unpadded(*value->text));
    }
    if (sql_stored_scale(s) >= 0 && sql_numeric_kind(value->numeric) == SQL_NUMERIC_NAN) {
        sql_fail(c, SQLSTATE_FEATURE_NOT_SUPPORTED,
                 "NaN is not supported in a numeric column of up to %d digits", INTEGER_DIGITS_MAX);
        sql_hint(c, "Store null, or declare the column as numeric without a precision.");
        return false;
    }
    if (s->stored == VALUE_TIMESTAMP) {
        sql_wide word = word_of_time(s, value->integer);
        return (word == (int64_t)word && time_of_word(s, word) == value->integer) ||
               sql_fail(c, SQLSTATE_DATETIME_FIELD_OVERFLOW, "timestamp out of range");
    }
    return check_json(c, s->type, *value);
}

struct sql_stored_value sql_stored_encode(struct sql_arena *a, const struct sql_stored_type *s,
                                          union sql_value value)
{
    if (s->stored == VALUE_TIMESTAMP) {
        return (struct sql_stored_value){.word = (uint64_t)word_of_time(s, value.integer)};
    }
    if (s->stored == VALUE_INT64) {
        if (s->type == SQL_NUMERIC) {
            (void)scale_up(a, value.numeric, sql_stored_scale(s), SQL_ROUND_HALF_AWAY,
                           &value.integer);
        }
        return (struct sql_stored_value){.word = (uint64_t)value.integer};
    }
    if (sql_type_storage(s->type) == SQL_AS_TEXT) {
        return (struct sql_stored_value){.bytes = s->type == SQL_BPCHAR ? sql_unpadded(*value.text)
                                                                        : *value.text};
    }
    struct buf form = {0};
    if (s->type == SQL_NUMERIC) {
        sql_numeric_print(value.numeric, &form);
    } else {
        sql_binary_format(s->type, value, &form);
    }
    struct bytes copy = *sql_text(a, buf_bytes(&form)).text;
    buf_deinit(&form);
    return (struct sql_stored_value){.bytes = copy};
}

static union sql_value value_of_word(struct sql_arena *a, const struct sql_stored_type *s,
                                     uint64_t word)
{
    union sql_value value = sql_integer((int64_t)word);
    if (s->stored == VALUE_TIMESTAMP) {
        value.integer = time_of_word(s, value.integer);
    } else if (s->stored == VALUE_FLOAT) {
        value.integer = (int64_t)value_widen(VALUE_FLOAT, VALUE_DOUBLE, word);
    } else if (value_is_unsigned(s->stored)) {
        value.numeric = sql_numeric_of(a, word, 0);
    } else if (s->type == SQL_NUMERIC) {
        value.numeric = sql_numeric_of(a, value.integer, sql_stored_scale(s));
    }
    return value;
}

/* Decodes a stored variable-length value. JSON is not validated again, because that would be slow
 * and storage checksums protect it. */
static bool read_bytes(struct sql_arena *a, const struct sql_stored_type *s, struct bytes bytes,
                       union sql_value *out)
{
    if (s->type == SQL_NUMERIC) {
        return sql_input(a, s->type, bytes, out);
    }
    if (sql_type_storage(s->type) != SQL_AS_TEXT) {
        return sql_binary_input(a, s->type, bytes, out);
    }
    *out = sql_text_ref(a, bytes);
    if (s->type == SQL_BPCHAR) {
        return sql_apply_modifier(a, s->type, s->modifier, out);
    }
    if (s->type == SQL_INET || s->type == SQL_CIDR) {
        return sql_inet_is_valid(s->type, bytes);
    }
    if (s->type == SQL_UUID) {
        return bytes.size == SQL_UUID_SIZE;
    }
    return bytes.size > 0 || (s->type != SQL_JSON && s->type != SQL_JSONB);
}

struct sql_datum sql_stored_decode(struct sql_arena *a, const struct sql_stored_type *s,
                                   struct sql_stored_value stored)
{
    struct sql_context *c = a->context;
    struct sql_datum datum = {0};
    bool had_failed = sql_failed(c);
    if (!value_is_long(s->stored)) {
        datum.value = value_of_word(a, s, stored.word);
    } else if (!read_bytes(a, s, stored.bytes, &datum.value)) {
        if (!had_failed && sqlstate_is(c->error.state, SQLSTATE_CLASS_DATA_EXCEPTION)) {
            c->error = (struct sql_error){0};
        }
        sql_fail(c, SQLSTATE_DATA_CORRUPTED, "a stored value is not a valid %s",
                 sql_type_name(s->type));
        datum = (struct sql_datum){.null = true};
    }
    return datum;
}

bool sql_stored_format(struct sql_arena *a, const struct sql_stored_type *s,
                       struct sql_stored_value stored, struct buf *out)
{
    struct sql_datum datum = sql_stored_decode(a, s, stored);
    if (!datum.null) {
        sql_format(a->context, s->type, datum.value, out);
    }
    return !datum.null;
}

/* Returns the lowest stored word whose SQL timestamp is at least 'code'. Far from 1970, several
 * words map to one timestamp, so binary search is needed there. */
static sql_wide first_word_from(const struct sql_stored_type *s, sql_wide code)
{
    if (code > -SQL_TIME_EXACT && code < SQL_TIME_EXACT) {
        return -sql_floor_divide(-code, time_unit_of_precision(s->precision));
    }
    sql_wide low = INT64_MIN;
    sql_wide high = (sql_wide)INT64_MAX + 1;
    while (low < high) {
        sql_wide middle = low + ((high - low) / 2);
        if (time_of_word(s, middle) >= code) {
            high = middle;
        } else {
            low = middle + 1;
        }
    }
    return low;
}

struct sql_word_range sql_stored_words_of(struct sql_arena *a, const struct sql_stored_type *s,
                                          union sql_value value)
{
    sql_wide next = (sql_wide)value.integer + 1;
    if (s->stored == VALUE_TIMESTAMP) {
        return (struct sql_word_range){first_word_from(s, value.integer), first_word_from(s, next)};
    }
    if (s->type != SQL_NUMERIC) {
        return (struct sql_word_range){value.integer, next};
    }
    int64_t ceiling = 0;
    int64_t floor = 0;
    if (scale_up(a, value.numeric, sql_stored_scale(s), SQL_ROUND_CEILING, &ceiling) &&
        scale_up(a, value.numeric, sql_stored_scale(s), SQL_ROUND_FLOOR, &floor)) {
        return (struct sql_word_range){ceiling, (sql_wide)floor + 1};
    }
    sql_wide outside = sql_numeric_is_negative(value.numeric) ? INT64_MIN : (sql_wide)INT64_MAX + 1;
    return (struct sql_word_range){outside, outside};
}

void sql_read_tags(struct sql_arena *a, const struct table *t, struct bytes tags,
                   struct sql_datum *out)
{
    for (size_t i = 0; i < t->tag_count; i++) {
        struct sql_stored_type type = sql_stored_type_of(t, table_tag_index(t, i));
        struct sql_stored_value stored = {0};
        out[i] = (struct sql_datum){.null = true};
        if (tags_find(tags, t->tags[i].id, &stored.bytes)) {
            stored.word =
                value_is_long(type.stored) ? 0 : value_word_of_tag(type.stored, stored.bytes);
            out[i] = sql_stored_decode(a, &type, stored);
        }
    }
}
