/* SPDX-License-Identifier: Apache-2.0 */
/* Buffers the output of a command and writes it to a file in large pieces. Tests pass no file
 * and read the buffer.
 *
 * The sink remembers a failed write, such as to a closed pipe, and discards all later output.
 * The producer therefore needs to check for failure only occasionally.
 *
 * One thread. */
#ifndef TIDEMARK_CLI_TEXT_TEXT_SINK_H
#define TIDEMARK_CLI_TEXT_TEXT_SINK_H

#include <stdbool.h>
#include <stdio.h>

#include "base/bytes.h"
#include "base/err.h"

enum { TEXT_SINK_FLUSH_SIZE = 64 * 1024 };

struct text_sink {
    struct buf text;
    FILE *file; /* borrowed; NULL: all output stays in 'text' */
    bool failed;
};

void text_sink_init(struct text_sink *s, FILE *file);
void text_sink_deinit(struct text_sink *s); /* does not flush */

void text_sink_put(struct text_sink *s, struct bytes text);
void text_sink_str(struct text_sink *s, const char *text);
void text_sink_char(struct text_sink *s, char c);
void text_sink_printf(struct text_sink *s, const char *format, ...) ERR_FORMAT(2, 3);
/* Writes the buffer to the file if it has grown large. Call it after appending directly to
 * 'text'. */
void text_sink_write_if_large(struct text_sink *s);

/* Writes all buffered output to the file. Returns false if this or an earlier write failed. */
bool text_sink_flush(struct text_sink *s);

/* Returns the buffered output as a string, for tests without a file. */
const char *text_sink_text(struct text_sink *s);

#endif
