/* SPDX-License-Identifier: Apache-2.0 */
/* The user's options for reading a CSV file. An option that is zero or NULL is detected.
 *
 * All pointers are borrowed. Lists are written "a,b,c". Each option is named after the flag of
 * `tidemark import` that sets it, and error messages name those flags. */
#ifndef TIDEMARK_CSV_CSV_OPTIONS_H
#define TIDEMARK_CSV_CSV_OPTIONS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "csv/csv_decoder.h"
#include "csv/time_text.h"
#include "proto/value_type.h"

enum csv_line_ends { CSV_LINE_ENDS_AUTO, CSV_LINE_ENDS_LF, CSV_LINE_ENDS_CR };

/* A column or tag of the table that receives the rows. */
struct csv_target {
    const char *name;
    enum value_type type;
    bool tag;
    const char *type_name; /* for messages; NULL: use the name of 'type' */
};

enum csv_time_need {
    CSV_TIME_REQUIRED,
    CSV_TIME_OPTIONAL, /* the file has no time if all its fields match other columns */
    CSV_TIME_NONE,     /* no time: targets[0] is an ordinary column */
};

struct csv_options {
    enum csv_compression compression;
    const char *encoding; /* never detected; see csv_decoder_open() */
    enum csv_line_ends line_ends;
    char separator;
    char decimal;         /* '.' or ',' */
    uint64_t header_line; /* line number of the header, from 1 */
    uint64_t data_line;   /* line number of the first data row, from 1 */
    bool no_header;       /* needs 'names' */
    const char *names;    /* field names that replace the header's, in order */
    bool exact_names;     /* match names case-sensitively */
    bool keep_blanks;
    bool keep_rows; /* blank rows, comments, units, totals and repeated headers are data */
    bool no_annotations;
    const char *missing; /* more markers for a missing value; "" turns the built-in ones off */

    const char *time_column;        /* one field, or a list of the time's parts */
    struct time_format time_format; /* includes the time zone; TIME_AUTO: detect the format */
    bool time_by_order; /* use the row order to resolve an hour that a clock change repeats */
    enum csv_time_need time_need;
    unsigned precision; /* fractional digits of a second: 3, 6 or 9 */

    const char *tags;
    const char *types; /* "a:double,b:int64" */
    const char *skip;
    uint64_t rejects_max; /* how many rows may contradict the rest of the sample */

    /* The table's columns and tags, time first; empty for a new table. */
    const struct csv_target *targets;
    size_t target_count;
};

/* Reads "auto", "tab" or one character. False: it is none of these. */
static inline bool csv_options_read_separator(const char *text, char *separator)
{
    if (strcmp(text, "tab") == 0 || strcmp(text, "\t") == 0 || strcmp(text, "\\t") == 0) {
        *separator = '\t';
    } else if (strlen(text) == 1 && text[0] >= ' ' && text[0] <= '~' && text[0] != '"') {
        *separator = text[0];
    } else {
        return strcmp(text, "auto") == 0;
    }
    return true;
}

#endif
