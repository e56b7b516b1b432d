/* SPDX-License-Identifier: Apache-2.0 */
/* What the functions of json and jsonb share. Both types are JSON text, so most functions serve
 * both. They write any valid JSON, and a result of type jsonb is then brought into its normal form.
 *
 * A part is a value inside another, without blanks around it. An empty part stands for none. */
#ifndef TIDEMARK_SQL_FUNCTIONS_JSON_SQL_JSON_VALUES_H
#define TIDEMARK_SQL_FUNCTIONS_JSON_SQL_JSON_VALUES_H

#include "sql/functions/sql_function.h"
#include "sql/types/sql_json.h"
#include "sql/types/sql_jsonb.h"

static inline struct bytes sql_json_arg(const struct sql_call *call, size_t index)
{
    struct bytes text = sql_text_arg(call, index);
    return call->types[index] == SQL_JSONB ? text : json_reader_trim(text);
}

/* Appends the JSON form of a value that is neither an array nor a record. */
void sql_json_put_scalar(struct sql_context *c, enum sql_type type, union sql_value value,
                         struct buf *out);
/* Sets JSON text as the result, and releases the buffer. */
bool sql_return_json(struct sql_call *call, struct buf *text);

/* Returns an item of a JSON array, or empty bytes. A negative index counts from the end. */
struct bytes sql_json_item(struct bytes value, int64_t index);
/* Returns the value of a key in a JSON object, or empty bytes. If the key occurs several times, the
 * last wins. */
struct bytes sql_json_field(struct sql_context *c, struct bytes value, struct bytes key);
/* Whether the JSON value 'part' is a string that equals 'text'. */
bool sql_json_string_is(struct sql_context *c, struct bytes part, struct bytes text);
/* Reads a step of a path as the index of an item. */
bool sql_json_index(struct sql_arena *a, struct bytes step, int64_t *out);
/* Converts the JSON value 'part' to json, jsonb or text. As text, a string loses its quotes and
 * JSON null becomes SQL null. The result may point into 'part'. */
struct sql_datum sql_json_datum(struct sql_arena *a, enum sql_type type, struct bytes part);

/* Appends 'before', a key and a scalar value. For aggregates that return a JSON object. */
void sql_json_put_member(struct sql_call *call, const char *before, const char *key,
                         enum sql_type type, union sql_value value, struct buf *out);
/* Reads a member of an aggregate's JSON result, and fails if it is missing. 'source' names the
 * aggregate that makes such objects. */
struct sql_datum sql_json_read_member(struct sql_call *call, struct bytes object, const char *key,
                                      enum sql_type type, const char *source);

#endif
