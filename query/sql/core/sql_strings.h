/* SPDX-License-Identifier: Apache-2.0 */
/* NUL-terminated strings in an arena, and lists of them. */
#ifndef TIDEMARK_SQL_CORE_SQL_STRINGS_H
#define TIDEMARK_SQL_CORE_SQL_STRINGS_H

#include "sql/core/sql_context.h"

char *sql_printf(struct sql_arena *a, const char *format, ...) ERR_FORMAT(2, 3);
/* Returns an arena copy of the buffer's text, and frees the buffer. */
char *sql_keep_buf(struct sql_arena *a, struct buf *text);

/* Appends a copy of 'name' to the list. */
void sql_names_add(struct sql_arena *a, struct sql_list *names, const char *name);
bool sql_names_have(struct sql_list names, const char *name);

static inline const char *sql_name_at(struct sql_list names, size_t index)
{
    return names.items[index];
}

#endif
