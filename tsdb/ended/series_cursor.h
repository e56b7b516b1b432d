/* SPDX-License-Identifier: Apache-2.0 */
/* Iterates over the active, woken and ended series of a table by ascending id, in bounded memory.
 *
 * The choice narrows only the series that are not active. A cursor ends early if it cannot read an
 * ended file, and closing it returns the error. One thread at a time. */
#ifndef TIDEMARK_TSDB_ENDED_SERIES_CURSOR_H
#define TIDEMARK_TSDB_ENDED_SERIES_CURSOR_H

#include "tsdb/ended/ended_scan.h"

struct series_cursor;

/* The view must outlive the cursor. */
struct series_cursor *series_cursor_open(const struct tsdb_view *v, const struct table *t,
                                         struct series_choice choice);
/* Skips the series below 'id'. */
void series_cursor_seek(struct series_cursor *c, uint64_t id);
/* The id of the next series; UINT64_MAX at the end. */
uint64_t series_cursor_peek(struct series_cursor *c);
/* The result is valid until this function returns another series. NULL: the end, or a failure. */
const struct series *series_cursor_next(struct series_cursor *c);
/* ERR_CORRUPT, ERR_IO: the cursor has missed series. */
MUST_CHECK enum err_code series_cursor_check(const struct series_cursor *c, struct err *e);
/* Returns 'code' if the caller has failed with it, and otherwise what series_cursor_check() does. */
MUST_CHECK enum err_code series_cursor_close(struct series_cursor *c, enum err_code code,
                                             struct err *e);

#endif
