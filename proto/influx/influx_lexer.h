/* SPDX-License-Identifier: Apache-2.0 */
/* The tokens of InfluxQL. The parsers say which one they expect, because a slash begins a pattern in
 * some places and divides in others.
 *
 * Each function takes its token off the front of *text, with the blanks and comments after it.
 * One that returns false leaves the text as it was. */
#ifndef TIDEMARK_PROTO_INFLUX_INFLUX_LEXER_H
#define TIDEMARK_PROTO_INFLUX_INFLUX_LEXER_H

#include "base/bytes.h"

void influx_skip_blanks(struct bytes *text);
/* Takes a run of letters, digits and underscores, which may be empty. */
struct bytes influx_take_plain(struct bytes *text);
bool influx_take_word(struct bytes *text, const char *word); /* matches 'word' ignoring case */
bool influx_take_symbol(struct bytes *text, const char *symbol);
/* Takes a token in single quotes, double quotes or slashes, with which the text must begin, and
 * appends its content to 'out'. Returns false if the closing delimiter is missing or a zero byte
 * comes first. */
bool influx_take_quoted(struct bytes *text, struct buf *out);
/* Takes a string literal if 'quote' is the single quote. Otherwise takes a non-empty name, with or
 * without double quotes. Also returns false if the result and its terminator do not fit in
 * 'dst'. */
bool influx_take_text(struct bytes *text, uint8_t quote, char *dst, size_t dst_size);
/* Takes a duration: integers with the units ns u ms s m h d w, as in 1h30m. Also returns false on
 * overflow. */
bool influx_take_duration(struct bytes *text, int64_t *ns);

#endif
