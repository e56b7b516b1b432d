/* SPDX-License-Identifier: Apache-2.0 */
/* The character sets of clients, and the conversion between them and UTF-8.
 *
 * Every supported set has one byte for each character and contains ASCII. So data may be converted
 * to UTF-8 in pieces, and delimiters and escapes mean the same before and after a conversion. */
#ifndef TIDEMARK_SQL_TYPES_SQL_ENCODING_H
#define TIDEMARK_SQL_TYPES_SQL_ENCODING_H

#include "sql/types/sql_type.h"

#define SQL_ENCODING_NAMES "UTF8, LATIN1, WIN1250, WIN1251, WIN1252 and SQL_ASCII"
#define SQL_ENCODING_HINT                                                                          \
    "The text is probably in a code page such as WIN1252: name it in client_encoding."

struct sql_encoding {
    const char *name;
    int number;        /* PostgreSQL's number for the encoding */
    bool converts;     /* false: the bytes pass as they are, and must be UTF-8 */
    const char *alias; /* another name; iconv knows it if the encoding converts */
};

/* Looks up an encoding, ignoring case and punctuation, as in "utf_8". Returns NULL if it is not
 * supported. */
const struct sql_encoding *sql_encoding_find(struct bytes name);
const struct sql_encoding *sql_encoding_of_number(int64_t number);

enum sql_direction {
    SQL_TO_UTF8,
    SQL_FROM_UTF8,
    SQL_FROM_UTF8_LOSSY, /* for messages: a character without an equivalent becomes ? */
};

/* Appends the converted text. ERR_INVALID: a character has no equivalent, and 'out' has the text
 * before it. The encoding must be one that converts. 'e' may be NULL. */
MUST_CHECK enum err_code sql_encoding_convert(const struct sql_encoding *encoding,
                                              enum sql_direction direction, struct bytes text,
                                              struct buf *out, struct err *e);
/* Like sql_encoding_convert(), for the texts inside a value in binary form (sql_binary.h). Bytes
 * that are malformed for the type are copied unchanged. */
MUST_CHECK enum err_code sql_encoding_convert_binary(const struct sql_encoding *encoding,
                                                     enum sql_direction direction,
                                                     enum sql_type type, struct bytes value,
                                                     struct buf *out, struct err *e);

/* Replaces a client's value by a copy in UTF-8 in the arena, unless it is ASCII. 'binary_type' is SQL_NONE for a value in
 * text form. On failure the error is in the arena's context. */
bool sql_encoding_import(struct sql_arena *a, const struct sql_encoding *encoding,
                         enum sql_type binary_type, struct bytes *value);

#endif
