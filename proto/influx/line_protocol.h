/* SPDX-License-Identifier: Apache-2.0 */
/* A zero-copy parser for InfluxDB's line protocol. It allocates nothing and does not change the
 * input. Its results point into the text, and are still escaped.
 *
 *   text:   line | newline | line ...
 *   line:   measurement[,tag=value ...] field=value[,field=value ...] [time]
 *   value:  1.5 1 -2e3 (float)  7i (integer)  7u (unsigned)  "text"
 *           t T true True TRUE f F false False FALSE
 *
 *   escaped by a backslash                        elsewhere a backslash is itself
 *     measurement              comma, blank, =, quote
 *     tag, its value           comma, blank, =
 *     field                    comma, blank, =, quote
 *     "text"                   quote, backslash
 *
 * Text in quotes may hold newlines. A byte order mark at the start of the text, blanks, a carriage
 * return before the newline, empty lines and lines that begin with # are skipped.
 *
 *   struct line_reader r;
 *   line_reader_init(&r, text);
 *   while (line_next(&r)) {
 *       look at r.number, r.series
 *       while ((step = line_step(&r, &field)) == LINE_FIELD) ...
 *       LINE_DONE: look at r.has_time, r.time.  LINE_BAD: r.why says what is wrong.
 *   }
 *
 * A line may be left at any point: line_next() finds the next one. Parsing takes linear time for
 * any input. */
#ifndef TIDEMARK_PROTO_LINE_PROTOCOL_H
#define TIDEMARK_PROTO_LINE_PROTOCOL_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"

enum line_type { LINE_FLOAT, LINE_INTEGER, LINE_UNSIGNED, LINE_BOOL, LINE_STRING };

const char *line_type_name(enum line_type type); /* such as "float" */

struct line_field {
    struct bytes name; /* still escaped */
    enum line_type type;
    uint64_t word;     /* the bits of a double, int64 or uint64; 0 or 1 for a bool */
    struct bytes text; /* for LINE_STRING: the text between the quotes, still escaped */
};

enum line_step { LINE_FIELD, LINE_DONE, LINE_BAD };

struct line_reader {
    uint64_t number;     /* the current line number, from 1, as an editor counts lines */
    struct bytes series; /* measurement and tags, still escaped */
    bool has_time;
    int64_t time;
    const char *why;
    /* A hint that the caller may set: the probable name of the next field, escaped as in an earlier
     * line. Comparing it is faster than scanning for the name's end. */
    struct bytes expected;

    /* The following fields are private. */
    const uint8_t *at;
    const uint8_t *end;
    const uint8_t *first;   /* the line's first newline, which may be inside a quoted string */
    const uint8_t *newline; /* the newline that ends the line, or the end of the text */
    /* The end of the line's content: 'newline', or the carriage return before it. */
    const uint8_t *limit;
    bool in_time;
};

void line_reader_init(struct line_reader *r, struct bytes text);
/* Skips to line 'number', which begins at 'at'. Call it only before the first line_next(). */
void line_reader_go_to(struct line_reader *r, const uint8_t *at, uint64_t number);
/* Advances to the next line that is neither empty nor a comment. Returns false at the end of the
 * text. */
bool line_next(struct line_reader *r);
/* Reads the next field, or the time after the last field. A line without any field is LINE_BAD. */
enum line_step line_step(struct line_reader *r, struct line_field *field);
/* A field that lines are likely to have. Its name has no byte that would be escaped. */
struct line_usual {
    struct bytes name;
    enum line_type type; /* LINE_FLOAT or LINE_INTEGER */
};

/* A fast path for the fields of a line, to be tried before its first line_step(). It succeeds if
 * the fields are those of 'usual' in the same order, with at most a few missing. It stores each
 * value in 'words' and its index within 'usual' in 'places', and returns their number. line_step()
 * then reads the time. 0: nothing was consumed. */
size_t line_take_usual(struct line_reader *r, const struct line_usual *usual, size_t count,
                       uint64_t *words, uint32_t *places);
/* Returns how many further lines a LINE_BAD line has swallowed. A missing closing quote makes
 * everything up to the next quote one string. */
size_t line_swallowed(struct line_reader *r);
/* The newline that ends the current line, after any quoted text; or the end of the text. */
const uint8_t *line_end(struct line_reader *r);

/* --- splitting streamed input --- */

/* Returns the size of the prefix of 'text' that holds up to 'lines_max' lines and is complete
 * whatever follows. Lines of one series and time form one row and stay together, unless there are
 * more than 'lines_max'. With 'more', further input may continue the last row, so that row is left
 * out. */
size_t line_whole(struct bytes text, size_t lines_max, bool more);

/* The most refused lines of one request that are reported with their reasons. */
enum { LINE_REFUSALS_MAX = 5000 };

/* --- parsing the measurement and tags --- */

/* Removes the measurement from the front of *series and returns it. The tags remain. */
struct bytes line_take_measurement(struct bytes *series);
/* Removes one tag from the front of *left, which must not be empty. ERR_INVALID: the tag is
 * malformed. */
MUST_CHECK enum err_code line_take_tag(struct bytes *left, struct bytes *name, struct bytes *value,
                                       struct err *e);

/* --- escapes --- */

enum line_part { LINE_MEASUREMENT, LINE_TAG, LINE_FIELD_NAME, LINE_TEXT };

/* Removes the escapes. Returns 'written' itself, or a copy that overwrites the content of
 * 'scratch'. */
struct bytes line_unescape(enum line_part part, struct bytes written, struct buf *scratch);

/* --- times --- */

/* Converts a precision name to nanoseconds per unit. The names are "ns", "n", "us", "u", "ms", "s",
 * "m" and "h", and "" means "ns". Returns false for any other. */
bool line_precision(struct bytes name, int64_t *unit_ns);

#endif
