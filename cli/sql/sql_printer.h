/* SPDX-License-Identifier: Apache-2.0 */
/* Prints the rows of a SQL result in the client's formats, from the protocol's messages.
 *
 * Numbers and booleans keep their types in JSON. A repeated column name gets a suffix there, as in
 * "count_2". The functions return false if a message is malformed or out of place. */
#ifndef TIDEMARK_CLI_SQL_SQL_PRINTER_H
#define TIDEMARK_CLI_SQL_SQL_PRINTER_H

#include "cli/text/record_writer.h"

/* The caller sets the first three fields and zeroes the rest. */
struct sql_printer {
    struct text_sink *out;
    struct record_style style;
    bool escape_formulas;

    struct record_writer *writer; /* NULL: no result is open, or it has no columns */
    size_t column_count;
    char **names;
    uint32_t *types;
    struct buf number;
};

MUST_CHECK bool sql_printer_begin(struct sql_printer *p, struct bytes row_description);
MUST_CHECK bool sql_printer_row(struct sql_printer *p, struct bytes data_row);
/* Ends the current result and frees its memory. 'complete' is false if an error has cut it short.
 * Returns whether a result was open. */
bool sql_printer_end(struct sql_printer *p, bool complete);

#endif
