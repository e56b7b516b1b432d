/* SPDX-License-Identifier: Apache-2.0 */
/* The type jsonb. A value is JSON text in the normal form, which is what PostgreSQL prints:
 *
 *   - One blank follows each comma and colon, and there are no others.
 *   - The keys of an object are distinct, and sorted by their size and then by their bytes.
 *   - A number is written as a numeric is. It has no exponent, and keeps its trailing zeros.
 *   - A string escapes only the quote, the backslash and the control characters.
 *
 * So each part of a value is a value too, and whatever reads json can read jsonb. Equal values
 * differ at most in trailing zeros. Columns store this form, so it must not change. */
#ifndef TIDEMARK_SQL_TYPES_SQL_JSONB_H
#define TIDEMARK_SQL_TYPES_SQL_JSONB_H

#include "sql/types/sql_type.h"

/* In the order in which values of different kinds are sorted. */
enum sql_json_kind {
    SQL_JSON_NULL,
    SQL_JSON_STRING,
    SQL_JSON_NUMBER,
    SQL_JSON_BOOLEAN,
    SQL_JSON_ARRAY,
    SQL_JSON_OBJECT,
};

/* These three also work for the type json, if the value has no surrounding white space. */
enum sql_json_kind sql_json_kind_of(struct bytes value);
const char *sql_json_kind_name(enum sql_json_kind kind);
int64_t sql_json_member_count(struct bytes value);

/* Parses UTF-8 text into jsonb's normal form. For duplicate keys, the last value wins. On failure
 * the error is in the arena's context. */
bool sql_jsonb_input(struct sql_arena *a, struct bytes text, union sql_value *out);

int sql_jsonb_compare(struct bytes a, struct bytes b);
/* This hash must never change, because stored results of hyperloglog() depend on it. */
uint64_t sql_jsonb_hash(struct bytes value);
/* The operator @>. */
bool sql_jsonb_contains(struct bytes whole, struct bytes part);

#endif
