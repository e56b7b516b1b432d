/* SPDX-License-Identifier: Apache-2.0 */
/* Quotes and escapes JSON strings. */
#ifndef TIDEMARK_BASE_TEXT_JSON_TEXT_H
#define TIDEMARK_BASE_TEXT_JSON_TEXT_H

#include "base/bytes.h"

/* The escaping styles. A control character that a style does not list is written as \u00XX. */
enum json_escapes {
    JSON_ESCAPES_USUAL,    /* \n and \t; a byte that is not UTF-8 becomes U+FFFD */
    JSON_ESCAPES_POSTGRES, /* \b, \f, \n, \r and \t; DEL and all bytes above it are not escaped */
    JSON_ESCAPES_LOG,      /* no letter escapes; invalid UTF-8 becomes '?' */
};

enum { JSON_ESCAPE_SIZE = sizeof "\\u0000" };

/* Consumes the first character of the non-empty *text and returns its JSON form, which may point
 * into 'room'. */
struct bytes json_text_escape(struct bytes *text, enum json_escapes escapes,
                              char room[JSON_ESCAPE_SIZE]);
/* Appends 'text' with its quotes. PostgreSQL's form is charged to the thread's work meter. */
void json_text_put_with(struct buf *out, struct bytes text, enum json_escapes escapes);
void json_text_put(struct buf *out, struct bytes text); /* with the usual escapes */

#endif
