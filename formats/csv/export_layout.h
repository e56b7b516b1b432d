/* SPDX-License-Identifier: Apache-2.0 */
/* The files of an export, and their form on a connection.
 *
 *   a table                a database
 *   meta.sql               meta.sql
 *   n1.0.csv, n1.1.csv     public/TABLE/n1.0.csv, n1.1.csv
 *                          order.txt, if there are foreign keys: a line for each table's directory
 *
 * An export as Parquet has n1.0.parquet and so on, for a time-series table in directories by date. Its
 * other files are _meta.sql and, last of all, an empty _SUCCESS. Its readers skip such names.
 *
 * An export moves as a sequence of pieces. A piece either begins a file and holds its path, or
 * holds the next bytes of that file. The pieces of an import begin with meta.sql, if there is one.
 *
 *   encoded piece:  kind u8 | size varint | bytes */
#ifndef TIDEMARK_CSV_EXPORT_LAYOUT_H
#define TIDEMARK_CSV_EXPORT_LAYOUT_H

#include "io/io.h"

#define EXPORT_META_NAME "meta.sql"
#define EXPORT_ORDER_NAME "order.txt"
#define EXPORT_PARQUET_META_NAME "_meta.sql"
#define EXPORT_PARQUET_END_NAME "_SUCCESS"
#define EXPORT_TABLES_DIR "public"
#define EXPORT_INCOMPLETE_NAME "incomplete" /* present until an export is complete and durable */

enum { EXPORT_PIECE_SIZE = 256 * 1024, EXPORT_TABLE_DIR_SIZE = IO_NAME_MAX + 8 };

enum export_piece_kind { EXPORT_END = 0, EXPORT_FILE = 'F', EXPORT_DATA = 'D' };

struct export_piece {
    enum export_piece_kind kind; /* EXPORT_END is never encoded */
    struct bytes bytes;
};

void export_piece_put(struct buf *out, struct export_piece piece);
/* Decodes the next piece. False: the input has ended, or it is malformed and the cursor is bad. A
 * path is not empty, has no zero byte and is shorter than IO_PATH_MAX. */
bool export_piece_next(struct cursor *in, struct export_piece *out);

/* Writes a table's directory name, "public/TABLE". A slash, a percent sign and a leading dot are
 * written as %XX. A name that is then too long ends with a hash. Different tables get different
 * directories. */
void export_table_dir(const char *table, char out[EXPORT_TABLE_DIR_SIZE]);
/* Like export_table_dir(), but also escapes the characters that Parquet readers treat as a glob
 * pattern or as a partition value, as in "a=b". */
void export_parquet_table_dir(const char *table, char out[EXPORT_TABLE_DIR_SIZE]);
/* Whether an import reads a file of that name when it is given the directory. */
bool export_is_data_name(const char *name);
/* The part of a path before its last slash; empty if it has none. */
struct bytes export_dir_of(struct bytes path);

#endif
