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
    uint64_t count_max; /* more end the import */
    FILE *err;          /* borrowed */
    FILE *file;         /* owned; NULL: none was named */
    struct text_sink sink;
    struct record_writer *writer;
    /* For lines that are in no file: appends what identifies one. It goes before the reason. */
    void (*describe)(void *context, uint64_t line, struct buf *out);
    void *context;
};

/* 'path' NULL: no file. ERR_IO: it can't be made. */
MUST_CHECK enum err_code import_rejects_open(struct import_rejects *r, const char *path,
                                             uint64_t count_max, FILE *err, struct err *e);
/* ERR_IO: the file could not be written whole. Once, also for a struct of zeros. */
MUST_CHECK enum err_code import_rejects_close(struct import_rejects *r, struct err *e);
/* False: that was one too many. */
bool import_rejects_add(struct import_rejects *r, uint64_t line, const char *reason);
/* The same for a record of JSON. A line may have many, so the reason gets its number. */
bool import_rejects_add_record(struct import_rejects *r, uint64_t line, uint64_t number,
                               const char *reason);

/* Records of JSON that are stored, but perhaps not as they were meant. */
struct import_doubt {
    uint64_t count;
    char example[ERR_TEXT_SIZE];
};

/* Begins as zeros. The reader and the sender add to it. */
struct import_report {
    struct import_rejects rejects;
    bool is_brief; /* the node parses the rows, so the summary has fewer fields */
    bool is_json;
    uint64_t size;      /* of the file; 0: not known */
    uint64_t size_read; /* of it */
    uint64_t rows_read;
    uint64_t rows_sent; /* in requests that were sent at least once */
    uint64_t rows_acknowledged;
    struct row_set distinct; /* of those acknowledged, by series and time */
    uint64_t retries;        /* attempts beyond the first of each request */
    uint64_t sessions;       /* opened */
    uint64_t gap_ms_max;     /* longest time without an acknowledgement while some were awaited */
    uint64_t started_ms, shown_ms;
    /* What the cluster has acknowledged and does not keep. */
    uint64_t expired_rows, dropped_tag_values;
    uint64_t frozen_rows;      /* the table keeps them, and a materialized view does not */
    uint64_t future_rows;      /* the table keeps them, with a time that may be wrong */
    uint64_t rows_in_1970;     /* the table keeps them, with a time whose unit may be wrong */
    uint64_t renamed_tag_rows; /* with a tag that has the name of a column */
    uint64_t replaced_lines;   /* by another one of the same request */
    /* The first name in --tags that no record of a batch has had; "": none. */
    char absent_tag[IMPORT_TAG_SHOWN_SIZE];
    struct import_doubt partial, text_numbers;
};

void import_report_lose(struct import_report *r, uint64_t expired_rows, uint64_t tag_values,
                        uint64_t frozen_rows);
/* Prints a warning for each loss. --quiet does not hide these. */
void import_losses_warn(const struct import_report *r, FILE *err);

enum { IMPORT_BAR_SIZE = 40 };

/* " 45% [=========           ]  ", or "" if the size is 0. */
const char *import_progress_bar(uint64_t done, uint64_t size, char dst[IMPORT_BAR_SIZE]);
/* " 45% [=========           ]  30,000 rows  123,456 rows/s  2 retries" */
const char *import_progress_text(const struct import_report *r, uint64_t elapsed_ms,
                                 char dst[IMPORT_PROGRESS_SIZE]);
/* Draws the progress line if it is due. The last one ends the line. */
void import_progress_show(struct import_report *r, struct cli *cli, bool last);

/* Warns of the losses, closes the rejects and prints the summary.
 * 'code' and 'e' say how the sending has ended. Returns how the import ends. */
MUST_CHECK enum err_code import_report_finish(struct import_report *r, struct cli *cli,
                                              enum err_code code, struct err *e);

#endif
