/* SPDX-License-Identifier: Apache-2.0 */
/* Runs the import of one CSV file.
 *
 *   look up the table ──► read a sample ──► detect ──► report the format
 *                     ──► create the table ──► send all rows ──► summary
 *
 * A new table is created only after a row of the sample has been accepted, so a refused file leaves
 * no empty table behind. A dry run checks the sample and stops before the creation. */
#ifndef TIDEMARK_CLI_IMPORT_IMPORT_CSV_H
#define TIDEMARK_CLI_IMPORT_IMPORT_CSV_H

#include "cli/cli.h"
#include "csv/csv_options.h"

/* Runs the import. 'cli' must have the flags of `import` and an open cluster client. */
MUST_CHECK enum err_code import_csv_run(struct cli *cli, const struct cli_table *table,
                                        const struct csv_options *options, struct err *e);

#endif
