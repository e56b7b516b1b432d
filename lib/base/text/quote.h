/* SPDX-License-Identifier: Apache-2.0 */
/* Text between quotes, as SQL and CSV write it, and bytes in hexadecimal. All functions append to
 * 'out'. */
#ifndef TIDEMARK_BASE_TEXT_QUOTE_H
#define TIDEMARK_BASE_TEXT_QUOTE_H

#include "base/bytes.h"

/* Puts 'escape' before each quote and each escape in the text. Where the two are the same, quotes
 * are doubled. */
void quote_put(struct buf *out, struct bytes text, uint8_t quote, uint8_t escape);

/* For a quoted value of a log line, in which a quote could end the value and forge further pairs.
 * A double quote becomes a backquote, and a control character a space. */
void quote_put_logged(struct buf *out, struct bytes text);

/* Percent-encodes all bytes except ASCII letters, digits and those in 'kept'. */
void quote_put_percent(struct buf *out, struct bytes text, const char *kept);

/* The prefix, and then two lower-case digits for each byte. */
void quote_put_hex(struct buf *out, const char *prefix, struct bytes data);
/* Decodes \x followed by pairs of hex digits. Returns false for other text, possibly after
 * appending some bytes. */
bool quote_read_hex(struct bytes text, struct buf *out);

#endif
