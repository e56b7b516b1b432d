/* SPDX-License-Identifier: Apache-2.0 */
/* Converts text from one encoding to another with iconv, for files and for SQL clients. A
 * conversion belongs to one thread. */
#ifndef TIDEMARK_CSV_CSV_CHARSET_H
#define TIDEMARK_CSV_CSV_CHARSET_H

#include "base/bytes.h"

struct csv_charset;

bool csv_charset_is_utf8(const char *name);
/* ERR_INVALID: text in this encoding cannot be read. */
MUST_CHECK enum err_code csv_charset_check(const char *name, struct err *e);

/* The names are those of `iconv -l`, in any case. ERR_INVALID: one of them is unknown. */
MUST_CHECK enum err_code csv_charset_open(const char *from, const char *to,
                                          struct csv_charset **out, struct err *e);
void csv_charset_close(struct csv_charset *c); /* accepts NULL */

/* Appends the converted text to 'out', and leaves the rest in *text. Unless 'is_last', that may be
 * the start of a character, to be passed again. False: the rest begins with a character that is
 * invalid, or that has no equivalent. */
bool csv_charset_convert(struct csv_charset *c, struct bytes *text, bool is_last, struct buf *out);

#endif
