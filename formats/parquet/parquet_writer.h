/* SPDX-License-Identifier: Apache-2.0 */
/* Writes rows as Parquet files, from front to back and in bounded memory.
 *
 *   file:       "PAR1" | row group ... | footer | size of the footer u32 | "PAR1"
 *   row group:  a chunk of each column (parquet_column.h)
 *
 *   open ──► add to each column, end_rows ... ──► end_file ──► close
 *                   ▲                                │
 *                   └──────── the next file ─────────┘
 *
 * A row group stays in memory until end_rows() finds it full. It therefore exceeds its limits by the
 * rows of one call, which must need less than 1 GiB. A function that returns false has had a write
 * refused, and the writer can then only be closed. One thread. */
#ifndef TIDEMARK_PARQUET_PARQUET_WRITER_H
#define TIDEMARK_PARQUET_PARQUET_WRITER_H

#include "parquet/parquet_column.h"

struct parquet_writer;

/* Everything that the options point to must outlive the writer. */
struct parquet_options {
    const struct parquet_field *fields;
    size_t field_count;  /* at least 1 */
    const char *program; /* the footer's created_by: "NAME version 1.2.3" */
    bool compresses;     /* compress pages with zstd */
    size_t group_rows_max;
    size_t group_size_max; /* limit of a row group's bytes in memory */
    bool (*write)(void *owner, struct bytes bytes);
    void *owner;
};

struct parquet_writer *parquet_writer_open(const struct parquet_options *options);
void parquet_writer_close(struct parquet_writer *w); /* accepts NULL */

/* The columns of a field: an array of parquet_column_count(). It is valid as long as the writer. */
struct parquet_column *parquet_writer_columns(struct parquet_writer *w, size_t field_index);
/* Call it after adding 'count' rows to every column. It writes the row group if that is full. */
MUST_CHECK bool parquet_writer_end_rows(struct parquet_writer *w, size_t count);
/* Writes the remaining rows and the footer. A file may have no rows. */
MUST_CHECK bool parquet_writer_end_file(struct parquet_writer *w);

/* These return the bytes written to the current file, and the size of its footer so far. */
uint64_t parquet_writer_file_size(const struct parquet_writer *w);
size_t parquet_writer_footer_size(const struct parquet_writer *w);
size_t parquet_writer_memory(const struct parquet_writer *w);

#endif
