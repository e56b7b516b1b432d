/* SPDX-License-Identifier: Apache-2.0 */
/* Detects the line ends and the separator of a CSV file, and finds its header.
 *
 *   Plant report             lines before the header
 *   #datatype,string,double  annotations, as InfluxDB writes them
 *   time,site,temp           the header
 *   ,,°C                     rows of units
 *   2026-03-14,Lyon,21.5     data
 *
 * Each usual separator is tried on the first records. The header is the row of about the
 * data's width that holds the most names which the options mention, and then the most
 * different words. The separator that gives the best header wins. */
#ifndef TIDEMARK_CSV_CSV_DIALECT_H
#define TIDEMARK_CSV_CSV_DIALECT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "csv/csv_options.h"
#include "csv/csv_reader.h"

/* Names that suggest the time column, the strongest first. */
#define CSV_TIME_NAMES "time,timestamp,ts,date,datetime,_time"

enum csv_annotation { CSV_DATATYPE, CSV_GROUP, CSV_DEFAULT, CSV_ANNOTATION_COUNT };

struct csv_dialect {
    struct csv_syntax syntax; /* 'line_first' is the first line that may hold data */
    size_t field_count;
    size_t surplus;           /* empty fields that the data rows have beyond the header's */
    struct csv_record header; /* owned; no fields if the file has no header */
    struct csv_record annotations[CSV_ANNOTATION_COUNT]; /* owned; no fields if absent */
    bool annotated;
};

/* Detects the dialect. 'text' is the start of the file, in whole lines. Appends a line to 'notes'
 * for whatever is skipped. ERR_INVALID: there is no header. *out needs csv_dialect_deinit() in any
 * case. */
MUST_CHECK enum err_code csv_dialect_detect(struct bytes text, const struct csv_options *options,
                                            struct csv_dialect *out, struct buf *notes,
                                            struct err *e);
void csv_dialect_deinit(struct csv_dialect *d);

/* Which annotation the record is, or CSV_ANNOTATION_COUNT. */
enum csv_annotation csv_dialect_annotation_of(const struct csv_record *record);
/* What the annotation says about a field; empty if nothing. */
struct bytes csv_dialect_annotation(const struct csv_record *annotation, size_t field);

#endif
