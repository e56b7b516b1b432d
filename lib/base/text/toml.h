/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the part of TOML that a configuration needs: comments, tables (also inline), bare,
 * quoted and dotted keys; strings (basic and literal, one line), integers, booleans,
 * arrays of strings. Anything else of TOML is refused with line and column, never
 * skipped. A key given twice is an error. A leading UTF-8 byte order mark is ignored.
 *
 * Flat: "[wal]" and "segment-size = 1" give the key "wal.segment-size". A part with a dot or a
 * quote stands in double quotes, and its own quotes are doubled. */
#ifndef TIDEMARK_BASE_TEXT_TOML_H
#define TIDEMARK_BASE_TEXT_TOML_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"

enum {
    TOML_KEYS_MAX = 256,
    TOML_KEY_SIZE_MAX = 127,
    TOML_ITEMS_MAX = 64, /* of one array */
};

enum toml_type { TOML_STRING, TOML_INTEGER, TOML_BOOLEAN, TOML_ARRAY };

struct toml_entry {
    const char *key;
    enum toml_type type;
    unsigned line;
    int64_t integer;
    bool boolean;
    const char *string;       /* STRING */
    const char *const *items; /* ARRAY of strings */
    size_t item_count;
};

struct toml;

/* ERR_INVALID: "line 3, column 7: ...". *out is the caller's. */
MUST_CHECK enum err_code toml_parse(struct bytes text, struct toml **out, struct err *e);
/* In the order of the file; borrowed until toml_close(). */
const struct toml_entry *toml_entries(const struct toml *t, size_t *count);
void toml_close(struct toml *t); /* NULL is fine */

/* The size of the first part of a flat key. */
size_t toml_part_size(const char *key);

#endif
