/* SPDX-License-Identifier: Apache-2.0 */
/* Turns lines of the line protocol (proto/influx/line_protocol.h) into commands for the log: first
 * the changes that the catalog needs, then write requests, each for one table.
 *
 *   measurement  a table (line_table.h). A table created here has nanosecond precision.
 *   tag          a tag (line_series.h). A new tag is a primary string tag that may be null.
 *   field        a column (line_fields.h), with the types of line_value.h
 *   time         converted exactly to the table's precision, or the line is refused
 *
 * Consecutive lines of one series and time become one row. A line that cannot be stored is skipped
 * and counted, and the first such line is reported with its number and the reason. The reason
 * depends only on the line and the catalog, so sending the line again does not help.
 *
 * The lines of a table that only SQL can write (decision 47) are neither read nor counted. The
 * batch lists their spans, for SQL's writer.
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

/* A batch ends when it holds this many bytes. The remaining lines go into the next batch. */
enum { LINE_BATCH_SIZE = 16 * LIMIT_MIB };

struct extents;
struct line_batch;
struct line_reader;
struct line_source;
struct parsed_write;
struct write_tally;

struct line_counts {
    uint64_t lines;     /* lines with data */
    uint64_t refused;   /* how many of 'lines' were refused */
    struct err reason;  /* error of the first refused line: "line 17: ..." */
    bool type_conflict; /* 'reason' is a mismatch between a value's type and its column */
    bool uses_clock;    /* a stored line had no timestamp and got the current time */
    size_t size;        /* bytes of text consumed; if text remains, another batch is needed */
    uint64_t number;    /* line number of the first unread line */
};

/* Consecutive lines, by their offsets in the text. */
struct line_span {
    size_t start;
    size_t end;
    uint64_t number; /* line number of the first line */
};

struct line_options {
    struct bytes database;
    int64_t unit_ns;   /* unit of the timestamps in the lines */
    int64_t now_ns;    /* since 1970 UTC; for lines without a time, truncated to the unit */
    bool guesses_unit; /* the timestamps pass through line_value_guess_ns(); unit_ns is 1 */
    bool create;       /* create missing databases, tables, columns and tags */
    /* A field's name already has the suffix of its column, as in a copy from InfluxDB. */
    bool has_stored_names;
    size_t size_max; /* approximate size limit of a write request; 0: the size of a log entry */
    struct series_limits series_limits; /* zeros: the defaults */
    struct future_rule future;
    struct overlap_rule overlap;
    /* Mask of write_reason_bit(): every stored line is counted under these reasons. */
    uint32_t doubts;
    /* The counts of the earlier batches of the same text. This batch resumes reading and counting
     * from them. */
    struct line_counts before;
    /* The text offset at which the batch ended when it was read before, or 0. The batch ends no
     * later than this, except to finish a row that spans several lines. */
    size_t end;
    /* Per-table time ranges whose lines are skipped (line_outage.h). May be NULL. */
    const struct extents *left_out;
    /* If not NULL, supplies parsed points instead of lines. Only the size of the text is used
     * then. */
    const struct line_source *source;
    /* Called for each refused line. May be NULL. */
    void (*refused)(void *context, uint64_t line, const struct err *reason);
    void *context;
};

struct line_command {
    enum command_kind kind;
    struct buf body;
    struct parsed_write *parsed; /* set for a write by line_batch_parse_writes(); may be NULL */
};

struct line_batch *line_batch_open(void);
void line_batch_close(struct line_batch *b); /* NULL is fine */

/* Reads one batch from the text. ERR_NOT_FOUND: the database does not exist and may not be created.
 * ERR_INVALID, ERR_RANGE: it cannot be created, because its name is invalid or there are too many
 * databases. */
MUST_CHECK enum err_code line_batch_read(struct line_batch *b, const struct catalog *catalog,
                                         const struct line_options *options, struct bytes text,
                                         struct err *e);
const struct line_counts *line_batch_counts(const struct line_batch *b);
/* Completes the loss counts of a batch that was read from a line_source. It is cheaper after
 * line_batch_parse_writes(). */
void line_batch_compare_writes(struct line_batch *b);
/* Returns the counts of this batch's lost and doubtful lines, excluding those that only storage can
 * detect. */
const struct write_tally *line_batch_tally(const struct line_batch *b);
/* Returns the catalog changes that the lines need. Apply them in order, and then read the batch
 * again with the new catalog, so that the writes name the table's id and all its primary tags. If a
 * change fails with ERR_EXISTS, another writer made it first: read again in that case too. */
const struct line_command *line_batch_changes(const struct line_batch *b, size_t *count);
/* Returns the writes, to be applied in order once no catalog change is needed. No row is split
 * between writes. A write fails with ERR_STATE if its table was recreated meanwhile. */
const struct line_command *line_batch_writes(const struct line_batch *b, size_t *count);
/* Returns the spans of the lines for tables that only SQL can write. */
const struct line_span *line_batch_spans(const struct line_batch *b, size_t *count);
/* Moves a write to an earlier position. The writes in between shift back by one. */
void line_batch_move_write(struct line_batch *b, size_t from, size_t to);
/* Parses the writes (store/parsed_write.h), which spares that work to the thread that proposes
 * them. It does nothing while changes are needed. */
void line_batch_parse_writes(struct line_batch *b, const struct catalog *catalog);
/* Returns the parsed write at position 'place', or NULL. The caller takes ownership. */
struct parsed_write *line_batch_take_parsed(struct line_batch *b, size_t place);
/* Moves the writes of 'next' to the end of 'b'. 'next' must have read the following lines of the
 * same text, without a refusal or a catalog change. 'b' must be new, or filled only by this
 * function. */
void line_batch_append(struct line_batch *b, struct line_batch *next);
/* Frees the writes early when the batch must be read again, because they are large and the wait can
 * be long. */
void line_batch_drop_writes(struct line_batch *b);

/* Returns how many lines are refused together with the reader's current line, including that line.
 * A missing quote can swallow several lines, which is then added to the error 'e'. */
size_t line_batch_count_refused(struct line_reader *r, struct err *e);

#endif
