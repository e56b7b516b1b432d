/* SPDX-License-Identifier: Apache-2.0 */
/* Converts text between UTF-8 and the Chinese character sets GBK, GB18030 and BIG5, with iconv.
 * The text may be cut into pieces anywhere. One thread. */
#ifndef TIDEMARK_CSV_CSV_CHARSET_H
#define TIDEMARK_CSV_CSV_CHARSET_H

#include "base/bytes.h"

struct csv_charset;

/* Returns the canonical spelling of UTF-8, GBK, GB18030 or BIG5, or NULL for any other name. */
const char *csv_charset_name(const char *name);

/* Both names are from csv_charset_name(). ERR_UNSUPPORTED: the C library lacks the conversion. */
MUST_CHECK enum err_code csv_charset_open(const char *from, const char *to,
                                          struct csv_charset **out, struct err *e);
void csv_charset_close(struct csv_charset *c); /* accepts NULL */

/* Converts the next piece. An empty piece ends the text. *out is valid until the next call. A byte
 * that cannot be converted becomes 0xff, which is invalid in all supported character sets, and the
 * result is then false. */
bool csv_charset_convert(struct csv_charset *c, struct bytes piece, struct bytes *out);

#endif
