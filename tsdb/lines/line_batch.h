/* SPDX-License-Identifier: Apache-2.0 */
/* Lines of the line protocol (proto/line_protocol.h) as commands for the log: the
 * changes that the catalog needs first, then the write requests, each of one table.
 *
 *   measurement  table; all tags of one that is made here are primary, strings, and may
 *                be missing; its precision is 9
 *   tag          tag in its text form; one that the table lacks is added as a primary one
 *   field        column: float is DOUBLE, integer and unsigned INT64, boolean BOOL, text
 *                STRING. One that is there also takes integers as INT32, INT16 or TIMESTAMP, floats as
 *                FLOAT, texts as BYTES; nothing else is converted
 *   time         in the table's precision, exactly, or the line is refused
 *
 * Lines of one series and time that follow each other are one row. A line that can't be
 * stored is left out, alone, and counted; the first one is told with its number and the
 * reason. A reason always lies in the line and the catalog: no line is refused for what
 * may be otherwise tomorrow, but that there are as many series, columns or tables as there
 * may be (tsdb/lines/line_limits.h).
 *
 * A few lines for a wide table, or a new series in each, are far larger as write requests:
 * a batch ends when it holds LINE_BATCH_SIZE, and another one reads on.
 *
 *   read ──► changes; read again, until there are none ──► writes ──► .before = counts; read ...
 *
 * A batch borrows from lines and catalog while it reads. One thread. */
#ifndef TIDEMARK_TSDB_LINES_LINE_BATCH_H
#define TIDEMARK_TSDB_LINES_LINE_BATCH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "base/limits.h"
#include "proto/command.h"
#include "tsdb/catalog/catalog.h"

/* What a batch holds when it leaves the lines that follow to the next one. */
enum { LINE_BATCH_SIZE = 16 * LIMIT_MIB };

struct line_batch;

struct line_counts {
    uint64_t lines;    /* that hold something */
    uint64_t refused;  /* of them */
    struct err reason; /* of the first one: "line 17: ..." */
    size_t size;       /* of the text that was read; less than all: another batch is needed */
    uint64_t number;   /* of the first line behind it */
};

struct line_options {
    struct bytes database;
    int64_t unit_ns; /* of the times in the lines */
    int64_t now_ns;  /* since 1970 UTC; for lines without one */
    bool create;     /* what lines name and the catalog lacks is made */
    size_t size_max; /* of a write request, about; 0: as large as one log entry */
    /* Of the batches that read the text in front of this one: it goes on, and counts on, there. */
    struct line_counts before;
    /* 0, or where the batch ended when it was read before: it ends no later, but for lines of a
     * row that goes on there. */
    size_t end;
    /* Told of each line that is refused. NULL: nobody is. */
    void (*refused)(void *context, uint64_t line, const char *reason);
    void *context;
};

struct line_command {
    enum command_kind kind;
    struct buf body;
};

struct line_batch *line_batch_open(void);
void line_batch_close(struct line_batch *b); /* NULL is fine */

/* ERR_NOT_FOUND: there is no such database, and it may not be made. ERR_INVALID, ERR_RANGE: it
 * can't be, for its name or for how many there are. */
MUST_CHECK enum err_code line_batch_read(struct line_batch *b, const struct catalog *catalog,
                                         const struct line_options *options, struct bytes text,
                                         struct err *e);
const struct line_counts *line_batch_counts(const struct line_batch *b);
/* To be carried out one after the other, then read again with the new catalog: writes that name
 * the table by its id, and all its primary tags, come of that. ERR_EXISTS: somebody else was
 * quicker; read again as well. */
const struct line_command *line_batch_changes(const struct line_batch *b, size_t *count);
/* In this order, once no change is needed. What is one row is in one of them. ERR_STATE: the table
 * was made anew meanwhile. */
const struct line_command *line_batch_writes(const struct line_batch *b, size_t *count);
/* Before the batch is read again: that can take a while, and they are large. */
void line_batch_drop_writes(struct line_batch *b);

#endif
