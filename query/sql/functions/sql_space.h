/* SPDX-License-Identifier: Apache-2.0 */
/* Memory in the state of an aggregate that is replaced or extended again and again.
 *
 * A space starts as zeros and lives in the arena of the aggregate's call. It grows by doubling. */
#ifndef TIDEMARK_SQL_FUNCTIONS_SQL_SPACE_H
#define TIDEMARK_SQL_FUNCTIONS_SQL_SPACE_H

#include "sql/functions/sql_function.h"

struct sql_space {
    uint8_t *data; /* NULL until something is kept or appended */
    size_t size;   /* bytes appended */
    size_t capacity;
};

/* Copies a value into the space, overwriting the previous value, so that an aggregate's state does
 * not grow with its rows. */
union sql_value sql_space_keep(struct sql_call *call, struct sql_space *s, enum sql_type type,
                               union sql_value value);
/* Appends bytes. False after an error, such as the limit of the statement's memory. */
bool sql_space_append(struct sql_call *call, struct sql_space *s, struct bytes more);

#endif
