/* SPDX-License-Identifier: Apache-2.0 */
/* Reports the refused lines and the losses of an import, its progress and its summary.
 *
 * If the user named a file with --rejects, every refused line is written there as CSV
 * (line,reason). Otherwise the first IMPORT_REJECTS_SHOWN go to standard error. */
#ifndef TIDEMARK_CLI_IMPORT_IMPORT_REPORT_H
#define TIDEMARK_CLI_IMPORT_IMPORT_REPORT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "base/err.h"
#include "cli/cli.h"
#include "cli/text/record_writer.h"
#include "cli/text/text_sink.h"
#include "csv/row_set.h"

enum { IMPORT_REJECTS_SHOWN = 20, IMPORT_PROGRESS_SIZE = 160, IMPORT_PROGRESS_EVERY_MS = 100 };
enum { IMPORT_TAG_SHOWN_SIZE = 64 };

struct import_rejects {
    uint64_t count;
    uint64_t count_max; /* the import stops when 'count' exceeds this */
    FILE *err;          /* borrowed */
    FILE *file;         /* the --rejects file; owned; NULL: none */
    struct text_sink sink;
    struct record_writer *writer;
    /* For lines that do not come from a file: appends a description of the line, which is printed
     * before the reason. */
    void (*describe)(void *context, uint64_t line, struct buf *out);
    void *context;
};

/* Creates the rejects file, unless 'path' is NULL. Returns ERR_IO if that fails. */
MUST_CHECK enum err_code import_rejects_open(struct import_rejects *r, const char *path,
                                             uint64_t count_max, FILE *err, struct err *e);
/* Closes the rejects file. Returns ERR_IO if it was not fully written. Call it once. It accepts a
 * zeroed struct. */
MUST_CHECK enum err_code import_rejects_close(struct import_rejects *r, struct err *e);
/* Records a rejected line. Returns false once count_max is exceeded. */
bool import_rejects_add(struct import_rejects *r, uint64_t line, const char *reason);
/* Like import_rejects_add(), for a JSON record. The reason includes the record's number, because a
 * line may hold many records. */
bool import_rejects_add_record(struct import_rejects *r, uint64_t line, uint64_t number,
                               const char *reason);

/* Counts JSON records that were stored, but perhaps not as intended, and keeps an example. */
struct import_doubt {
    uint64_t count;
    char example[ERR_TEXT_SIZE];
};

/* The statistics of an import. It starts zeroed, and the reader and the sender update it. */
struct import_report {
    struct import_rejects rejects;
    bool is_brief; /* the node parses the rows, so the summary has fewer fields */
    bool is_json;
    uint64_t size;      /* file size in bytes; 0: unknown */
    uint64_t size_read; /* bytes read so far */
    uint64_t rows_read;
    uint64_t rows_sent; /* rows sent at least once */
    uint64_t rows_acknowledged;
    struct row_set distinct; /* the distinct (series, time) keys of acknowledged rows */
    uint64_t retries;        /* attempts beyond the first of each request */
    uint64_t sessions;       /* number of write sessions opened */
    uint64_t gap_ms_max;     /* longest wait for the next acknowledgement */
    uint64_t started_ms, shown_ms;
    /* Data that the cluster acknowledged but discarded. */
    uint64_t expired_rows, dropped_tag_values;
    uint64_t frozen_rows;      /* stored in the table, but not reflected in a materialized view */
    uint64_t future_rows;      /* stored, with a suspicious time in the future */
    uint64_t rows_in_1970;     /* stored, but the time's unit may be wrong */
    uint64_t renamed_tag_rows; /* rows with a tag that was renamed because a column has its name */
    uint64_t replaced_lines;   /* lines replaced by another line of the same request */
    /* The first name in --tags that no record of a batch has had; "": none. */
    char absent_tag[IMPORT_TAG_SHOWN_SIZE];
    struct import_doubt partial, text_numbers;
};

void import_report_lose(struct import_report *r, uint64_t expired_rows, uint64_t tag_values,
                        uint64_t frozen_rows);
/* Prints a warning for each loss. --quiet does not hide these. */
void import_losses_warn(const struct import_report *r, FILE *err);

enum { IMPORT_BAR_SIZE = 40 };

/* Formats a bar like " 45% [=========           ]  ", or "" if the size is 0. */
const char *import_progress_bar(uint64_t done, uint64_t size, char dst[IMPORT_BAR_SIZE]);
/* Formats " 45% [=========           ]  30,000 rows  123,456 rows/s  2 retries" */
const char *import_progress_text(const struct import_report *r, uint64_t elapsed_ms,
                                 char dst[IMPORT_PROGRESS_SIZE]);
/* Redraws the progress line if it is due. 'last' ends the line. */
void import_progress_show(struct import_report *r, struct cli *cli, bool last);

/* Warns of discarded data, closes the rejects file and prints the summary. 'code' and 'e' are the
 * result of sending. Returns the result of the whole import. */
MUST_CHECK enum err_code import_report_finish(struct import_report *r, struct cli *cli,
                                              enum err_code code, struct err *e);

#endif
