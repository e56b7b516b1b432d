/* SPDX-License-Identifier: Apache-2.0 */
/* The last value that a session obtained from each sequence, for currval() and lastval(). A
 * rollback does not undo it. Sequences are identified by relation id. */
#ifndef TIDEMARK_SQL_SESSION_SQL_DRAWN_VALUES_H
#define TIDEMARK_SQL_SESSION_SQL_DRAWN_VALUES_H

#include "sql/core/sql_context.h"

struct sql_drawn_value;

/* Zero-initialize it. Beyond LIMIT_TABLES_MAX sequences, the least recently set entry is
 * dropped. */
struct sql_drawn_values {
    struct sql_drawn_value *items; /* the most recent last */
    size_t count;
    size_t capacity;
    uint64_t last_id; /* the sequence of the last nextval(); 0 before the first call */
};

/* Returns the sequence values of the context's session, or NULL outside a session. */
struct sql_drawn_values *sql_context_drawn_values(const struct sql_context *c);
/* 'is_drawn' is false for setval(). */
void sql_drawn_values_set(struct sql_drawn_values *v, uint64_t id, int64_t value, bool is_drawn);
bool sql_drawn_values_get(const struct sql_drawn_values *v, uint64_t id, int64_t *value);
void sql_drawn_values_clear(struct sql_drawn_values *v); /* also releases the memory */

#endif
