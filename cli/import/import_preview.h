/* SPDX-License-Identifier: Apache-2.0 */
/* Prints the first rows of a CSV file as an import would store them, for `import --dry-run`.
 * The columns are the time, the tags and the values. */
#ifndef TIDEMARK_CLI_IMPORT_IMPORT_PREVIEW_H
#define TIDEMARK_CLI_IMPORT_IMPORT_PREVIEW_H

#include "cli/text/record_writer.h"
#include "csv/csv_source.h"
#include "csv/import_plan.h"

enum { IMPORT_PREVIEW_ROWS = 10 };

/* The names of the columns. The caller frees the array with mem_free(); the plan owns the names. */
const char **import_preview_names(const struct import_plan *plan, size_t *count);

/* Writes a row that import_batch_add() has accepted. */
void import_preview_row(const struct import_plan *plan, const struct csv_row *row,
                        struct record_writer *w);

#endif
