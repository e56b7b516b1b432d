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
/* Letters, digits and underscores. The result may be empty. */
struct bytes influx_take_plain(struct bytes *text);
bool influx_take_word(struct bytes *text, const char *word); /* in any letter case */
bool influx_take_symbol(struct bytes *text, const char *symbol);
/* The text begins with a single quote, a double quote or a slash. Appends what is between that
 * character and its partner. False: the partner is missing, or a zero byte comes first. */
bool influx_take_quoted(struct bytes *text, struct buf *out);
/* A string if 'quote' is the single quote. Otherwise a name, which is not empty and may lack its
 * double quotes. False also if 'dst' has no room for the text and a zero. */
bool influx_take_text(struct bytes *text, uint8_t quote, char *dst, size_t dst_size);
/* Integers with the units ns u ms s m h d w, as in 1h30m. False also if the sum is too large. */
bool influx_take_duration(struct bytes *text, int64_t *ns);

#endif
