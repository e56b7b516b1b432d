/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the time of each row from one field, or from several that hold its parts.
 *
 * csv_time_field.h and csv_time_format.h fill in a struct csv_time. A struct csv_time_state
 * remembers what earlier rows have shown, and belongs to one pass over the file. */
#ifndef TIDEMARK_CSV_CSV_TIME_H
#define TIDEMARK_CSV_CSV_TIME_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "csv/csv_reader.h"
#include "csv/time_text.h"

enum { CSV_TIME_PARTS_MAX = 6, CSV_TIME_TEXT_SIZE = 128 };

struct csv_time {
    size_t fields[CSV_TIME_PARTS_MAX];
    size_t count; /* 0: the file has no time */
    /* How many leading fields form the date: 1, 2 (year and month) or 3. The remaining fields are
     * the time of day, in one field or as hour, minute and second. */
    size_t date_count;
    struct time_format format;
    unsigned precision;
    /* When a clock change repeats an hour, assume its first occurrence until the series' local time
     * steps back. */
    bool by_order;
};

struct csv_time_visit;

struct csv_time_state {  /* all zeros before the first row */
    enum time_kind unit; /* the unit of the epoch times so far, as inferred from their magnitude */
    struct csv_time_visit *visits; /* owned; a hash table of series in repeated hours */
    size_t visit_count, visit_capacity;
};

/* Joins a row's time fields into the text to parse. For a pattern, the parts are joined with
 * blanks. The result points into the row or into 'dst'. */
struct bytes csv_time_text(const struct csv_time *t, const struct csv_record *row,
                           char dst[CSV_TIME_TEXT_SIZE]);

/* Parses a row's time. 'series' identifies the row's series, and matters only with 'by_order'.
 * Errors are those of time_text_parse(), plus a hint at a flag that helps. */
MUST_CHECK enum err_code csv_time_read(const struct csv_time *t, struct csv_time_state *state,
                                       const struct csv_record *row, uint64_t series, int64_t *out,
                                       struct err *e);
void csv_time_state_deinit(struct csv_time_state *state);

#endif
