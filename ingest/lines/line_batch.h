/* SPDX-License-Identifier: Apache-2.0 */
/* Turns lines of the line protocol (proto/influx/line_protocol.h) into commands for the log: first the
 * changes that the catalog needs, then write requests, each for one table.
 *
 *   measurement  a table (line_table.h). A table created here has nanosecond precision.
 *   tag          a tag (line_series.h). A new tag is a primary string tag that may be null.
 *   field        a column (line_fields.h), with the types of line_value.h
 *   time         converted exactly to the table's precision, or the line is refused
 *
 * Consecutive lines of one series and time become one row. A line that cannot be stored is
 * skipped and counted, and the first such line is reported with its number and the reason.
 * The reason depends only on the line and the catalog, so sending the line again does not help.
 *
 * The lines of a table that is not plain (decision 47) are neither read nor counted. The batch
 * lists their spans, for SQL's writer.
 *
 * Write requests can be far larger than their lines, for example for a wide table. A batch
 * therefore ends at LINE_BATCH_SIZE, and the next batch continues in the same text.
 *
 *   read ──► changes; read again, until there are none ──► writes ──► .before = counts; read ...
 *
 * A batch borrows from the text and the catalog while it reads. One thread. */
#ifndef TIDEMARK_TSDB_LINES_LINE_BATCH_H
#define TIDEMARK_TSDB_LINES_LINE_BATCH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "base/limits.h"
#include "proto/command.h"
#include "tsdb/apply/future_rows.h"
#include "tsdb/catalog/catalog.h"
#include "tsdb/series/series_limits.h"
#include "tsdb/store/row_overlap.h"

/* What a batch holds when it leaves the lines that follow to the next one. */
enum { LINE_BATCH_SIZE = 16 * LIMIT_MIB };

struct extents;
struct line_batch;
struct line_reader;
struct line_source;
struct parsed_write;
struct write_tally;

struct line_counts {
    uint64_t lines;     /* that hold something */
    uint64_t refused;   /* of them */
    struct err reason;  /* of the first one: "line 17: ..." */
    bool type_conflict; /* that reason is a value of another type than its column */
    bool uses_clock;    /* a stored line has no time */
    size_t size;        /* of the text that was read; less than all: another batch is needed */
    uint64_t number;    /* of the first line behind it */
};

/* Consecutive lines, by their offsets in the text. */
struct line_span {
    size_t start;
    size_t end;
    uint64_t number; /* of the first */
};

struct line_options {
    struct bytes database;
    int64_t unit_ns; /* of the times in the lines */
    int64_t now_ns;  /* since 1970 UTC; for lines without a time, truncated to the unit */
    bool create;     /* what lines name and the catalog lacks is made */
    size_t size_max; /* of a write request, about; 0: as large as one log entry */
    struct series_limits series_limits; /* zeros: the defaults */
    struct future_rule future;
    struct overlap_rule overlap;
    uint32_t doubts; /* of write_reason_bit(): every stored line is counted under these */
    /* Of the batches that read the text in front of this one: it goes on, and counts on, there. */
    struct line_counts before;
    /* 0, or where the batch ended when it was read before: it ends no later, but for lines of a
     * row that goes on there. */
    size_t end;
    /* The lines within these times of their tables are skipped (line_outage.h). May be NULL. */
    const struct extents *left_out;
    /* NULL, or it gives points in place of the lines. Only the size of the text counts then. */
    const struct line_source *source;
    /* Told of each line that is refused. NULL: nobody is. */
    void (*refused)(void *context, uint64_t line, const char *reason);
    void *context;
};

struct line_command {
    enum command_kind kind;
    struct buf body;
    struct parsed_write *parsed; /* of a write, after line_batch_parse_writes(); may be NULL */
};

struct line_batch *line_batch_open(void);
void line_batch_close(struct line_batch *b); /* NULL is fine */

/* ERR_NOT_FOUND: there is no such database, and it may not be made. ERR_INVALID, ERR_RANGE: it
 * can't be, for its name or for how many there are. */
MUST_CHECK enum err_code line_batch_read(struct line_batch *b, const struct catalog *catalog,
                                         const struct line_options *options, struct bytes text,
                                         struct err *e);
const struct line_counts *line_batch_counts(const struct line_batch *b);
/* Completes the tally of a batch that has a source. It is cheaper after line_batch_parse_writes(). */
void line_batch_compare_writes(struct line_batch *b);
/* The lost and doubtful lines of this batch alone, without those that only storage can tell. */
const struct write_tally *line_batch_tally(const struct line_batch *b);
/* To be carried out one after the other, then read again with the new catalog: writes that name
 * the table by its id, and all its primary tags, come of that. ERR_EXISTS: somebody else was
 * quicker; read again as well. */
const struct line_command *line_batch_changes(const struct line_batch *b, size_t *count);
/* In this order, once no change is needed. What is one row is in one of them. ERR_STATE: the table
 * was made anew meanwhile. */
const struct line_command *line_batch_writes(const struct line_batch *b, size_t *count);
/* The lines for tables that are not plain. */
const struct line_span *line_batch_spans(const struct line_batch *b, size_t *count);
/* Moves a write to an earlier place. Those between the two follow it. */
void line_batch_move_write(struct line_batch *b, size_t from, size_t to);
/* Parses the writes (store/parsed_write.h), which spares that work to the thread that proposes
 * them. It does nothing while changes are needed. */
void line_batch_parse_writes(struct line_batch *b, const struct catalog *catalog);
/* Hands the parsed write at that place, or NULL, to the caller. */
struct parsed_write *line_batch_take_parsed(struct line_batch *b, size_t place);
/* Takes the writes of a batch that has read the next lines of the same text without a refusal or
 * a change. 'b' is newly opened, or has only been given other batches in this way. */
void line_batch_append(struct line_batch *b, struct line_batch *next);
/* Before the batch is read again: that can take a while, and they are large. */
void line_batch_drop_writes(struct line_batch *b);

/* How many lines go with the reader's line, which is refused for the reason in 'e'. If there are
 * several, it adds that to the reason. */
size_t line_batch_count_refused(struct line_reader *r, struct err *e);

#endif
