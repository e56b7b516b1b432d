/* SPDX-License-Identifier: Apache-2.0 */
/* Formats and copies strings into an arena, and manages lists of names. */
#include "sql/core/sql_strings.h"

#include <stdarg.h>
#include <stdio.h>

#include "base/check.h"

char *sql_printf(struct sql_arena *a, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    int size = vsnprintf(NULL, 0, format, arguments);
    va_end(arguments);
    CHECK(size >= 0);
    char *text = sql_take(a, (size_t)size + 1);
    va_start(arguments, format);
    (void)vsnprintf(text, (size_t)size + 1, format, arguments);
    va_end(arguments);
    return text;
}

char *sql_keep_buf(struct sql_arena *a, struct buf *text)
{
    char *kept = sql_string(a, buf_bytes(text));
    buf_deinit(text);
    return kept;
}

void sql_names_add(struct sql_arena *a, struct sql_list *names, const char *name)
{
    sql_list_add(a, names, sql_string(a, bytes_str(name)));
}

bool sql_names_have(struct sql_list names, const char *name)
{
    for (uint32_t i = 0; i < names.count; i++) {
        if (strcmp(sql_name_at(names, i), name) == 0) {
            return true;
        }
    }
    return false;
}
