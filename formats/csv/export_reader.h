/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the files of an export as pieces (export_layout.h).
 *
 * The order is meta.sql, the directory's own CSV files, and those of each table. The tables of
 * order.txt come first. Numbers in names count by their value, so n1.10.csv follows n1.9.csv. One thread. */
#ifndef TIDEMARK_CSV_EXPORT_READER_H
#define TIDEMARK_CSV_EXPORT_READER_H

#include "csv/export_layout.h"
#include "io/confined_dir.h"

struct export_reader;

/* 'path' is a directory or one file. The root of 'dir' must outlive the reader. ERR_NOT_FOUND: there
 * is nothing to import. ERR_STATE: the export is incomplete. */
MUST_CHECK enum err_code export_reader_open(struct confined_dir dir, const char *path,
                                            struct export_reader **out, struct err *e);
void export_reader_close(struct export_reader *r); /* accepts NULL */

/* The directory to which the paths of the pieces are relative. */
const char *export_reader_dir(const struct export_reader *r);
uint64_t export_reader_size(const struct export_reader *r); /* total bytes of all files */

/* The piece is valid until the next call. After the last one, its kind is EXPORT_END. */
MUST_CHECK enum err_code export_reader_next(struct export_reader *r, struct export_piece *out,
                                            struct err *e);

#endif
