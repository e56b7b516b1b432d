/* SPDX-License-Identifier: Apache-2.0 */
/* The syntax of columns, stored types and retention periods. */
#include <stdlib.h>

#include "base/text/duration.h"
#include "sql/catalog/sql_procedure.h"
#include "sql/core/sql_hints.h"
#include "sql/functions/summaries/sql_summary.h"
#include "sql/statements/definitions.h"
#include "tsdb/catalog/catalog.h"

enum { UTF8_SIZE_MAX = 4, PRECISION_MAX = 9 };

/* Returns the native storage type that a type name means in a replacing table, or 0 if the type
 * needs a SQL declaration. */
static enum value_type plain_type_of(struct sql_type_name t)
{
    if (t.type == SQL_NONE) {
        return value_type_find_in_sql(bytes_str(t.name));
    }
    enum sql_type shown = t.type == SQL_VARCHAR || t.type == SQL_BPCHAR ? SQL_TEXT : t.type;
    struct sql_stored_type s;
    return sql_stored_type_choose(shown == SQL_TIMESTAMP ? SQL_TIMESTAMPTZ : shown, -1,
                                  SQL_DEFAULT_PRECISION, &s) &&
                   !s.is_declared
               ? s.stored
               : 0;
}

static void refuse_type(struct sql_context *c, struct sql_type_name t, uint32_t position)
{
    struct buf name = {0};
    if (!sql_type_print(sql_type_oid(t.type), t.modifier, &name)) {
        buf_put_bytes(&name, bytes_str(t.name));
    }
    sql_fail_at(c, position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                "a column of type %.*s is not supported", (int)name.size, (const char *)name.data);
    buf_deinit(&name);
    if (strcmp(t.name, "tsvector") == 0 || strcmp(t.name, "tsquery") == 0) {
        sql_hint(c, SQL_HINT_TEXT_SEARCH);
        return;
    }
    char types[VALUE_TYPE_LIST_SIZE];
    sql_hint(c, "Use %s; or numeric, date, time, interval, uuid, inet, json, jsonb or an array.",
             value_type_list(true, types));
}

void sql_parse_stored_type(struct sql_parser *p, struct sql_field *field)
{
    struct sql_context *c = p->arena->context;
    uint32_t position = p->token.position;
    bool is_national = sql_at(p, "nchar") || sql_at(p, "nvarchar");
    struct sql_type_name t = sql_parse_type(p);
    field->written = t;
    field->type = plain_type_of(t);
    struct sql_stored_type declared;
    if (field->type == 0 && !sql_stored_type_choose(t.type, t.modifier, PRECISION_MAX, &declared)) {
        refuse_type(c, t, position);
    } else if (field->type == 0) {
        field->type = declared.stored;
        field->size_max = declared.size_max;
    } else if (field->type == VALUE_TIMESTAMP) {
        int32_t bias = t.type == SQL_NONE && t.modifier >= 0 ? SQL_MODIFIER_BIAS : 0;
        int32_t digits = t.modifier - bias;
        field->written.type = t.type == SQL_NONE ? SQL_TIMESTAMPTZ : t.type;
        field->written.modifier = digits;
        field->precision = digits == 3 || digits == 6 || digits == 9 ? (uint32_t)digits : 0;
    } else if (value_is_long(field->type) && t.modifier > SQL_MODIFIER_BIAS) {
        uint32_t size =
            (uint32_t)(t.modifier - SQL_MODIFIER_BIAS) * (is_national ? UTF8_SIZE_MAX : 1);
        field->size_max = size < LIMIT_STRING_SIZE_MAX ? size : 0;
        field->written.type = is_national || t.type == SQL_BYTEA ? SQL_NONE : t.type;
    }
}

/* Returns the SQL type to declare for a field of a replacing table, or SQL_NONE if its native
 * storage type is enough. */
static enum sql_type replacing_type_of(const struct sql_field *field)
{
    enum sql_type type = field->written.type;
    if (type == SQL_VARCHAR || type == SQL_BPCHAR) {
        return field->size_max > 0 ? SQL_VARCHAR : SQL_NONE;
    }
    if (field->type == VALUE_TIMESTAMP) {
        int32_t digits = field->written.modifier;
        bool is_plain = digits < 0 || digits == 3 || digits == 6 || digits == 9;
        return is_plain ? SQL_NONE : SQL_TIMESTAMPTZ;
    }
    return type;
}

bool sql_field_stored_type(struct sql_context *c, const struct sql_field *field,
                           enum table_kind kind, uint32_t precision, struct sql_stored_type *out)
{
    enum sql_type type =
        table_kinds[kind].replaces_duplicates ? replacing_type_of(field) : field->written.type;
    *out = sql_stored_type_plain(field->type, precision);
    if (field->size_max > 0) {
        out->size_max = field->size_max;
    }
    if (type == SQL_NONE) {
        return true;
    }
    if (!sql_stored_type_choose(type, field->written.modifier, precision, out)) {
        return sql_fail_at(c, field->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                           "\"%s\" cannot keep %d digits of a second: its table keeps %u",
                           field->name, field->written.modifier, precision);
    }
    if (out->is_opaque && field->is_tag) {
        sql_fail_at(c, field->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "a tag of type %s is not supported, because equal values can be stored "
                    "differently",
                    sql_type_name(type));
        sql_hint(c, "Make \"%s\" a column, or use text or a numeric of up to 18 digits.",
                 field->name);
        return false;
    }
    return true;
}

uint64_t sql_parse_period(struct sql_parser *p)
{
    if (!sql_accept(p, "=")) {
        (void)sql_accept(p, "to");
    }
    sql_accept(p, "interval");
    struct sql_token token = sql_advance(p);
    const struct duration_rules rules = {.ms_max = UINT64_MAX, .capital_m = true};
    /* Rejoins a period such as 1h30m, which is lexed as a number and a word. */
    struct buf joined = {0};
    uint64_t ms = 0;
    if (token.kind == SQL_TOKEN_NUMBER && p->token.kind == SQL_TOKEN_WORD) {
        buf_printf(&joined, "%s %s%c", token.text, p->token.text, 0);
    }
    bool has_unit = joined.size > 0 && duration_parse((const char *)joined.data, rules, &ms);
    buf_deinit(&joined);
    if (has_unit) {
        sql_advance(p);
    } else if (!duration_parse(token.text, rules, &ms)) {
        sql_fail_at(p->arena->context, token.position, SQLSTATE_INVALID_PARAMETER_VALUE,
                    "invalid period \"%.40s\"", token.text);
        sql_hint(p->arena->context,
                 "Write a number and one of the units ms, s, m, h, d, w, "
                 "mon and y, such as 30d. For no limit, write FOREVER in KEEP, or else 0.");
        return 0;
    }
    /* Check the original text for a capital M, because the lexer lowercases an unquoted unit. */
    size_t start = token.position - 1;
    struct bytes written = token.kind != SQL_TOKEN_STRING && token.kind != SQL_TOKEN_QUOTED
                               ? bytes_of(p->text.data + start, p->previous_end - start)
                               : bytes_str(token.text);
    char *warning = sql_new(p->arena, DURATION_WARNING_SIZE, 1);
    if (!sql_failed(p->arena->context) && duration_warn_of_capital_m(written, warning)) {
        p->warning = warning;
    }
    return ms;
}

void sql_print_period(uint64_t ms, struct buf *out)
{
    char text[DURATION_TEXT_SIZE];
    buf_put_bytes(out, bytes_str(ms > 0 ? duration_print(ms, text) : "0d"));
}

const char *sql_parse_ignored_clause(struct sql_parser *p)
{
    if (sql_accept(p, "partition interval")) {
        sql_parse_period(p);
        return "PARTITION INTERVAL";
    }
    if (sql_accept(p, "activetime")) {
        sql_parse_period(p);
        return "ACTIVETIME";
    }
    if (sql_accept(p, "comment")) {
        sql_accept(p, "=");
        sql_parse_string(p);
        return "COMMENT";
    }
    if (sql_accept(p, "with hash (")) {
        sql_parse_integer(p);
        sql_expect(p, ")");
        return "WITH HASH";
    }
    return NULL;
}
