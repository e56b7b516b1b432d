/* SPDX-License-Identifier: Apache-2.0 */
/* The line protocol of InfluxDB, read in place: no memory is taken, nothing is
 * changed, and what is handed out are views of the text as it was written.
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
 * Text in quotes may hold newlines. A byte order mark at the start of the text, blanks, a
 * carriage return before the newline, empty lines and lines that begin with # are skipped.
 *
 *   struct line_reader r;
 *   line_reader_init(&r, text);
 *   while (line_next(&r)) {
 *       look at r.number, r.series
 *       while ((step = line_step(&r, &field)) == LINE_FIELD) ...
 *       LINE_DONE: look at r.has_time, r.time.  LINE_BAD: r.why says what is wrong.
 *   }
 *
 * A line may be left at any point: line_next() finds the next one. The time it takes
 * grows with the text alone, whatever stands in it. */
#ifndef TIDEMARK_PROTO_LINE_PROTOCOL_H
#define TIDEMARK_PROTO_LINE_PROTOCOL_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"

enum line_type { LINE_FLOAT, LINE_INTEGER, LINE_UNSIGNED, LINE_BOOL, LINE_STRING };

const char *line_type_name(enum line_type type); /* "float" */

struct line_field {
    struct bytes name; /* as written */
    enum line_type type;
    uint64_t word;     /* the bits of a double, int64 or uint64; 0 or 1 */
    struct bytes text; /* STRING: between the quotes, as written */
};

enum line_step { LINE_FIELD, LINE_DONE, LINE_BAD };

struct line_reader {
    uint64_t number;     /* of the line, from 1, as an editor counts them */
    struct bytes series; /* measurement and tags, as written */
    bool has_time;
    int64_t time;
    const char *why;
    /* The caller's: the name that the next field probably has, as it was written before.
     * It is quicker to compare than to find. */
    struct bytes expected;

    /* The reader's own. */
    const uint8_t *at;
    const uint8_t *end;
    const uint8_t *first;   /* newline of the line; others in its texts may follow */
    const uint8_t *newline; /* that ends it, or the end */
    const uint8_t *limit;   /* the newline, or the carriage return before it */
    bool in_time;
};

void line_reader_init(struct line_reader *r, struct bytes text);
/* Before the first line: on to line 'number', whose text begins at 'at'. */
void line_reader_go_to(struct line_reader *r, const uint8_t *at, uint64_t number);
/* Goes to the next line that holds something; false: there is none. */
bool line_next(struct line_reader *r);
/* A line has one field at least, or it is bad. */
enum line_step line_step(struct line_reader *r, struct line_field *field);
/* A field that lines are likely to have. Its name has no byte that would be escaped. */
struct line_usual {
    struct bytes name;
    enum line_type type; /* FLOAT or INTEGER */
};

/* A quicker way through the fields of a line, before its first line_step(). It takes them if they
 * are the usual ones in their order, of which a few may be missing. Sets the word and the place in
 * 'usual' of each, and returns their number; line_step() then reads the time. 0: nothing is taken. */
size_t line_take_usual(struct line_reader *r, const struct line_usual *usual, size_t count,
                       uint64_t *words, uint32_t *places);
/* How many lines more than one the text takes that was just found BAD: a quote that is missing
 * in one line makes all up to the next quote one text. */
size_t line_swallowed(struct line_reader *r);
/* The newline that ends the current line, after any quoted text; or the end of the text. */
const uint8_t *line_end(struct line_reader *r);

/* --- a text that comes in pieces --- */

/* The size of the first 'lines_max' lines at most that are whole whatever may follow 'text'.
 * Lines of one series and time are one row and stay together, unless there are more than
 * 'lines_max'. 'more': the text goes on, perhaps with the last row, which is left out. */
size_t line_whole(struct bytes text, size_t lines_max, bool more);

/* Refused lines of one request that are told with their reasons. */
enum { LINE_REFUSALS_MAX = 5000 };

/* --- a series, as written --- */

/* Takes the measurement off the front: what is left are the tags. */
struct bytes line_take_measurement(struct bytes *series);
/* Takes a tag off the front of what is left, which must not be empty. ERR_INVALID. */
MUST_CHECK enum err_code line_take_tag(struct bytes *left, struct bytes *name, struct bytes *value,
                                       struct err *e);

/* --- escapes --- */

enum line_part { LINE_MEASUREMENT, LINE_TAG, LINE_FIELD_NAME, LINE_TEXT };

/* What was meant by 'written': itself, or put into 'scratch' (its old content is gone). */
struct bytes line_unescape(enum line_part part, struct bytes written, struct buf *scratch);

/* --- times --- */

/* Nanoseconds of a unit: "ns" "n" "us" "u" "ms" "s" "m" "h", "" is "ns". False: no such unit. */
bool line_precision(struct bytes name, int64_t *unit_ns);

#endif
