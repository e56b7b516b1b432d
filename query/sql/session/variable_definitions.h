/* SPDX-License-Identifier: Apache-2.0 */
/* The definitions of the session settings. Internal to this folder. */
#ifndef TIDEMARK_SQL_SESSION_VARIABLE_DEFINITIONS_H
#define TIDEMARK_SQL_SESSION_VARIABLE_DEFINITIONS_H

#include "sql/core/sql_context.h"

struct sql_variable_definition {
    const char *name;
    const char *initial;
    /* Appends the canonical form of a value, or fails. NULL: the setting is read-only. */
    bool (*read)(struct sql_context *c, const struct sql_variable_definition *d, const char *text,
                 struct buf *out);
    const char *choices; /* the supported values, separated by | */
    bool reported;       /* changes are sent to the client in ParameterStatus */
    const char *description;
};

/* NULL after the last. */
const struct sql_variable_definition *sql_variable_definition_at(size_t index);
/* Normalizes a Boolean value to "on" or "off". Returns NULL for any other text. */
const char *sql_variable_switch_word(const char *text);
/* Parses a timeout such as "250", "1.5s" or "2 min". Returns false if the text is invalid. */
bool sql_variable_read_ms(const char *text, uint64_t *ms);

#endif
