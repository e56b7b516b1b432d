/* SPDX-License-Identifier: Apache-2.0 */
/* Names of fields: lists of them ("a,b,c"), comparison, and their form in messages. */
#ifndef TIDEMARK_CSV_CSV_NAME_H
#define TIDEMARK_CSV_CSV_NAME_H

#include <stdbool.h>
#include <stddef.h>

#include "base/bytes.h"
#include "base/err.h"

#define CSV_NO_FIELD SIZE_MAX

enum { CSV_SHOWN_SIZE_MAX = 48 };

/* Takes the next item of a comma-separated list, trimmed and possibly empty. Returns false at the
 * end, or if *list is NULL. */
bool csv_name_next(const char **list, struct bytes *item);
bool csv_name_is_in(const char *list, struct bytes name);

/* Returns the index of 'name' in 'names', or CSV_NO_FIELD. Unless 'exact' is set, it falls back to
 * a unique case-insensitive match. */
size_t csv_name_find(char *const *names, size_t count, struct bytes name, bool exact);
/* Sets and returns ERR_INVALID for a field that the file lacks. The message suggests a name or
 * lists the names. */
MUST_CHECK enum err_code csv_name_unknown(char *const *names, size_t count, const char *flag,
                                          struct bytes name, struct err *e);

/* A user's text for a message: shortened, and with '?' for control characters. */
struct csv_shown {
    char text[CSV_SHOWN_SIZE_MAX + sizeof "..."];
};
struct csv_shown csv_name_shown(struct bytes text);

#endif
