/* SPDX-License-Identifier: Apache-2.0 */
/* Reads one text of lines as several pieces, each on its own thread and into its own writes.
 *
 *   open ──► read each piece, on any threads ──► the last to finish: join ──► close
 *
 * The pieces are joined only if their writes store exactly what one batch (line_batch.h) of the
 * whole text would store. Otherwise the caller reads the text as one batch. That happens when a
 * line is refused, the catalog needs a change, a cut fell into a quoted text, or two pieces have
 * lines of one series and time. */
#ifndef TIDEMARK_TSDB_LINES_LINE_PIECES_H
#define TIDEMARK_TSDB_LINES_LINE_PIECES_H

#include "ingest/lines/line_batch.h"

enum {
    LINE_PIECES_MAX = 8,
    LINE_PIECE_SIZE_MIN = 32 * LIMIT_KIB,
    LINE_PIECES_TEXT_SIZE_MAX = 8 * LIMIT_MIB,
};

struct line_pieces;

/* Cuts the text into at most 'count_max' pieces. Borrows the catalog and the text. NULL: the text
 * is too short or too long or is not line protocol, a limit on series is near, or the cluster
 * version is 1. */
struct line_pieces *line_pieces_open(const struct catalog *catalog,
                                     const struct line_options *options, struct bytes text,
                                     size_t count_max);
void line_pieces_close(struct line_pieces *p); /* NULL is fine */
size_t line_pieces_count(const struct line_pieces *p);

/* Reads one piece. Returns true if it was the last piece to finish. Call it once for each piece, on
 * any thread. */
bool line_pieces_read(struct line_pieces *p, size_t place);
/* Moves the parsed writes of all pieces into a newly opened batch. Returns false, and leaves the
 * batch unchanged, if the pieces cannot be joined. */
bool line_pieces_join(struct line_pieces *p, struct line_batch *into);

#endif
