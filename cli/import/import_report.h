/* SPDX-License-Identifier: Apache-2.0 */
/* Reports the refused lines and the losses of an import, and formats its progress line.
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
#include "cli/text/record_writer.h"
#include "cli/text/text_sink.h"

enum { IMPORT_REJECTS_SHOWN = 20, IMPORT_PROGRESS_SIZE = 160, IMPORT_PROGRESS_EVERY_MS = 100 };

struct import_rejects {
    uint64_t count;
    uint64_t count_max; /* more end the import */
    FILE *err;          /* borrowed */
    FILE *file;         /* owned; NULL: none was named */
    struct text_sink sink;
    struct record_writer *writer;
};

/* 'path' NULL: no file. ERR_IO: it can't be made. */
MUST_CHECK enum err_code import_rejects_open(struct import_rejects *r, const char *path,
                                             uint64_t count_max, FILE *err, struct err *e);
/* ERR_IO: the file could not be written whole. Once, also for a struct of zeros. */
MUST_CHECK enum err_code import_rejects_close(struct import_rejects *r, struct err *e);
/* At the end of an import. ERR_INVALID: it has rejected rows and stored none. */
MUST_CHECK enum err_code import_rejects_check_stored(const struct import_rejects *r,
                                                     uint64_t stored_count, struct err *e);
/* False: that was one too many. */
bool import_rejects_add(struct import_rejects *r, uint64_t line, const char *reason);

/* What the cluster has acknowledged and does not keep. */
struct import_losses {
    uint64_t expired_rows;
    uint64_t tag_values;
    uint64_t frozen_rows; /* the table keeps them, and a materialized view does not */
};

/* Prints a warning for each count above 0. --quiet does not hide these. */
void import_losses_warn(struct import_losses losses, FILE *err);

struct import_progress {
    uint64_t size; /* of the file, 0: not known */
    uint64_t read; /* bytes of it */
    uint64_t rows; /* acknowledged */
    uint64_t retries;
    uint64_t elapsed_ms;
};

enum { IMPORT_BAR_SIZE = 40 };

/* " 45% [=========           ]  ", or "" if the size is 0. */
const char *import_progress_bar(uint64_t done, uint64_t size, char dst[IMPORT_BAR_SIZE]);
/* " 45% [=========           ]  30,000 rows  123,456 rows/s  2 retries" */
const char *import_progress_text(const struct import_progress *p, char dst[IMPORT_PROGRESS_SIZE]);

#endif
