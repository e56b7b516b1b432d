/* SPDX-License-Identifier: Apache-2.0 */
/* Detects the format of a real-world CSV file and reads it as normalized rows. Importers need only
 * this header.
 *
 *   open ──► SAMPLING ── csv_source_detect ──► READING ── close ──► (freed)
 *             feed until csv_source_has_sample   csv_source_next; feed after CSV_MORE
 *
 * Detection reads a bounded sample from the start of the file. An ambiguous file is refused there,
 * before any row is returned. A later row that contradicts the sample is CSV_BAD.
 *
 * The source does no input or output: the caller feeds it the bytes of the file, compressed or not.
 * It belongs to one thread. */
#ifndef TIDEMARK_CSV_CSV_SOURCE_H
#define TIDEMARK_CSV_CSV_SOURCE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "base/limits.h"
#include "csv/csv_layout.h"
#include "csv/csv_options.h"
#include "csv/csv_reader.h"

enum {
    CSV_SAMPLE_SIZE = 1 * LIMIT_MIB,     /* bytes of decoded text */
    CSV_SAMPLE_SIZE_MAX = 8 * LIMIT_MIB, /* limit of the sample if the lines are very long */
};

struct csv_row {
    /* One field for each column of the layout. Numbers are in the plain form of value_text.h,
     * and a missing value is an empty field without quotes. */
    struct csv_record record;
    int64_t time; /* in the layout's precision; 0 if the file has none */
};

struct csv_source;

/* Borrows 'options' until csv_source_close(). */
struct csv_source *csv_source_open(const struct csv_options *options);
void csv_source_close(struct csv_source *s); /* accepts NULL */

void csv_source_feed(struct csv_source *s, struct bytes piece); /* copies 'piece' */
void csv_source_end(struct csv_source *s);

/* Whether the sample is complete, so that more input would not change the detection. */
bool csv_source_has_sample(const struct csv_source *s);

/* Detects the format. ERR_INVALID: the file is rejected; the message names the line, the cause and
 * the flag that settles it. A caller with a slow input may try before the sample is complete. After
 * a failure it may then feed more and try again. */
MUST_CHECK enum err_code csv_source_detect(struct csv_source *s, struct err *e);

/* --- after detection --- */

const struct csv_layout *csv_source_layout(const struct csv_source *s);
/* Appends lines that describe the detected format: dialect, time, types, skipped lines. */
void csv_source_describe(const struct csv_source *s, struct buf *out);

/* As csv_reader_next(). *row is valid until the next call of any function. */
enum csv_result csv_source_next(struct csv_source *s, struct csv_row *row, struct err *e);
/* After CSV_END: ERR_INVALID if the file ended early because it could not be decoded. */
MUST_CHECK enum err_code csv_source_status(const struct csv_source *s, struct err *e);

/* While the source is held, it returns CSV_MORE at the end of the sample and must not be fed.
 * Releasing it starts again from the first row, so that a caller can try the sample first. */
void csv_source_hold(struct csv_source *s);
void csv_source_release(struct csv_source *s);

/* Appends lines about the rows read so far: skipped rows and missing values. */
void csv_source_report(const struct csv_source *s, struct buf *out);

#endif
