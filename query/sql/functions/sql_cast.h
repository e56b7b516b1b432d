/* SPDX-License-Identifier: Apache-2.0 */
/* Conversions between types. A new conversion is one row of the table in sql_cast.c. */
#ifndef TIDEMARK_SQL_FUNCTIONS_SQL_CAST_H
#define TIDEMARK_SQL_FUNCTIONS_SQL_CAST_H

#include "sql/types/sql_type.h"

/* Where a conversion may happen. Each level includes those before it. */
enum sql_cast_level { SQL_CAST_IMPLICIT, SQL_CAST_ASSIGNMENT, SQL_CAST_EXPLICIT, SQL_CAST_NEVER };

enum sql_cast_level sql_cast_level(enum sql_type from, enum sql_type to);
/* Whether the conversion leaves every value as it is. */
bool sql_cast_is_free(enum sql_type from, enum sql_type to);
/* Converts a value that is not null, in place. The conversion must exist. */
bool sql_cast(struct sql_arena *a, enum sql_type from, enum sql_type to, union sql_value *value);
/* Rounds, pads or truncates a value to a type modifier, as an explicit cast does. */
bool sql_apply_modifier(struct sql_arena *a, enum sql_type type, int32_t modifier,
                        union sql_value *value);
/* Like sql_apply_modifier(), but with the rules of an assignment: a text that is too long fails
 * with SQLSTATE 22001. */
bool sql_assign_modifier(struct sql_arena *a, enum sql_type type, int32_t modifier,
                         union sql_value *value);

struct sql_function;

/* The function that expressions call to convert: from its argument's type to its result's. */
extern const struct sql_function sql_cast_function;

#endif
