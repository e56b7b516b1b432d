/* SPDX-License-Identifier: Apache-2.0 */
/* The places where a restore looks for archive files: directories, and then a command that
 * fetches one file at a time. The archive is never written to. */
#ifndef TIDEMARK_NODE_ARCHIVE_ARCHIVE_SHELF_H
#define TIDEMARK_NODE_ARCHIVE_ARCHIVE_SHELF_H

#include "io/io.h"
#include "proto/archive_file.h"

enum { ARCHIVE_SHELF_DIRS_MAX = 32 };

/* The locations of an archive. All strings are borrowed. */
struct archive_shelf {
    const char *dirs[ARCHIVE_SHELF_DIRS_MAX];
    size_t dir_count;
    const char *command; /* copies the file %f to the path %p; NULL: none */

    /* Set the following fields before the first file is looked up. */
    struct io *io;
    const char *scratch_dir; /* where 'command' puts the fetched file */
};

struct archive_shelf_file {
    struct file *file;
    char label[IO_PATH_MAX]; /* the name of this copy in messages */
};

/* Returns the number of archive locations: the directories plus the command. 0: there is no
 * archive. */
size_t archive_shelf_places(const struct archive_shelf *s);
/* Returns ERR_NOT_FOUND if one of the archive directories does not exist. */
MUST_CHECK enum err_code archive_shelf_check(const struct archive_shelf *s, struct err *e);
/* Opens the file 'name' at the archive location number 'place'. The caller closes out->file.
 * ERR_NOT_FOUND: that location does not have the file. */
MUST_CHECK enum err_code archive_shelf_open(const struct archive_shelf *s, size_t place,
                                            const char *name, struct archive_shelf_file *out,
                                            struct err *e);
/* Calls 'visit' for each archive file in the directories. 'named' has only the header fields that
 * the file's name encodes. */
MUST_CHECK enum err_code archive_shelf_list(const struct archive_shelf *s,
                                            void (*visit)(void *context,
                                                          const struct archive_header *named),
                                            void *context, struct err *e);
/* Reads the header of the first usable copy of a file. ERR_NOT_FOUND: there is no such copy. Other
 * errors mean that the restore command failed. */
MUST_CHECK enum err_code archive_shelf_read_header(const struct archive_shelf *s,
                                                   const struct archive_header *named,
                                                   struct archive_header *out, struct err *e);
/* Checks whether the archive continues after the file 'missing'. Sets 'name' to a gap marker or a
 * later file if it does, and otherwise to "". 'number_first' is the first file of the restore. */
MUST_CHECK enum err_code archive_shelf_find_later(const struct archive_shelf *s,
                                                  const struct archive_header *missing,
                                                  uint64_t number_first,
                                                  char name[ARCHIVE_NAME_SIZE], struct err *e);
/* Raises *timeline above all timelines that have files in the archive. */
MUST_CHECK enum err_code archive_shelf_free_timeline(const struct archive_shelf *s,
                                                     uint32_t *timeline, struct err *e);

#endif
