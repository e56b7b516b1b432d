/* SPDX-License-Identifier: Apache-2.0 */
/* Stores the pieces of an export (export_layout.h) as files.
 *
 *   open ──► put ... ──► finish ──► close
 *
 * A new export has the file "incomplete" until finish() has synced all others. If it is closed
 * before that, the writer removes what it has written. No file is ever replaced. One thread. */
#ifndef TIDEMARK_CSV_EXPORT_WRITER_H
#define TIDEMARK_CSV_EXPORT_WRITER_H

#include "csv/export_layout.h"
#include "io/confined_dir.h"

#define EXPORT_LEFT_FILES                                                                          \
    "the failed export could not remove its files; delete them before you export to that path "    \
    "again"

struct export_writer;

struct export_writer_options {
    struct confined_dir dir; /* its root must outlive the writer */
    const char *path;        /* the export's directory, which is created if it is missing */
    bool adds;               /* add files to an existing export, and keep them after a failure */
    uint64_t free_size_min;  /* bytes that must stay free on the file system */
};

/* ERR_EXISTS: the directory of a new export is not empty. */
MUST_CHECK enum err_code export_writer_open(const struct export_writer_options *options,
                                            struct export_writer **out, struct err *e);
/* Removes the files of an unfinished export now; only close may follow. False: some could not be
 * removed, and EXPORT_LEFT_FILES tells the user so. 'w' may be NULL. */
bool export_writer_discard(struct export_writer *w);
void export_writer_close(struct export_writer *w); /* accepts NULL */

MUST_CHECK enum err_code export_writer_put(struct export_writer *w, struct export_piece piece,
                                           struct err *e);
MUST_CHECK enum err_code export_writer_finish(struct export_writer *w, struct err *e);

#endif
