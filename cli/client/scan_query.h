/* SPDX-License-Identifier: Apache-2.0 */
/* Parses the conditions and aggregates that a user types into fields of a tidemark.v1.ScanRequest.
 *
 *   condition:   COLUMN OPERATOR VALUE | COLUMN is null | COLUMN is not null
 *   operator:    = == != <> < <= > >=; blanks around it don't count
 *   value:       written like a tag value; '...' or "..." keeps blanks at its ends
 *   aggregates:  FUNCTION(COLUMN),...   count, sum, avg, min, max, first, last, stddev
 *                count, count() and count(*) all count the rows */
#ifndef TIDEMARK_CLI_CLIENT_SCAN_QUERY_H
#define TIDEMARK_CLI_CLIENT_SCAN_QUERY_H

#include <stdbool.h>
#include <stddef.h>

#include "base/bytes.h"
#include "base/err.h"
#include "base/limits.h"

/* Leaves space for a function name, as in "stddev(...)". */
enum { SCAN_COLUMN_NAME_SIZE = LIMIT_SCHEMA_NAME_SIZE_MAX + 17 };

/* The name of an aggregate's column in the response. */
struct scan_aggregate_name {
    char text[SCAN_COLUMN_NAME_SIZE];
};

/* The value of a condition as it was typed, quotes included. Empty: it has none. */
struct bytes scan_condition_value(const char *text);
/* Removes a pair of quotes around the whole of 'b'. */
struct bytes scan_unquote(struct bytes b);

/* Parses a condition and appends it as the field 'where'. Returns ERR_INVALID if it is
 * malformed. */
MUST_CHECK enum err_code scan_put_condition(struct buf *request, const char *text, struct err *e);
/* Parses the next aggregate in *text, advances *text, and appends the field 'aggregates'. *text is
 * "" after the last aggregate. Returns ERR_INVALID if it is malformed. */
MUST_CHECK enum err_code scan_put_aggregate(struct buf *request, const char **text,
                                            struct scan_aggregate_name *name, struct err *e);

#endif
