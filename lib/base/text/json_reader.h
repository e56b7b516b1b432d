/* SPDX-License-Identifier: Apache-2.0 */
/* Reads JSON (RFC 8259) in place. json_reader_check() comes first, because the other functions take
 * only texts that pass it. The reader does not check that a text is UTF-8. */
#ifndef TIDEMARK_BASE_TEXT_JSON_READER_H
#define TIDEMARK_BASE_TEXT_JSON_READER_H

#include "base/bytes.h"

enum { JSON_READER_DEPTH_MAX = 400 }; /* nesting of arrays and objects */

enum json_fault {
    JSON_FINE,
    JSON_SYNTAX,
    JSON_TOO_DEEP,
    JSON_ZERO,           /* json_reader_unquote() found \u0000 */
    JSON_LONE_SURROGATE, /* json_reader_unquote() found an unpaired surrogate */
};

/* Whether the text is one value. Sets '*offset' to the number of bytes that were read. */
enum json_fault json_reader_check(struct bytes text, size_t *offset);
/* Strips the whitespace around a value, so that its first character shows its type. */
struct bytes json_reader_trim(struct bytes text);

/* An iterator over an array or object. Initialize it as {.text = trimmed value}. */
struct json_members {
    struct bytes text;
    size_t at;
    struct bytes key; /* objects only; includes the quotes */
    struct bytes value;
};

bool json_reader_next(struct json_members *m);
/* Appends the unescaped content of a string. Fails for \u0000 and for unpaired surrogates. */
enum json_fault json_reader_unquote(struct bytes string, struct buf *out);
/* Whether a quoted JSON string, such as a key, equals 'text' after unescaping. */
bool json_reader_is(struct bytes string, const char *text);

#endif
