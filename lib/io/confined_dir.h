/* SPDX-License-Identifier: Apache-2.0 */
/* File access that is confined to one directory, for paths from a client or a remote server.
 *
 * A path is relative to the root, and "" is the root itself. Each path component is opened
 * relative to its parent's descriptor, so even a concurrent rename or a new link cannot lead
 * outside.
 *
 * All functions return ERR_PERMISSION for a path with "..", or with a symbolic link unless
 * 'follows_links' is set. The root itself may be a link. New files and directories get the modes
 * that the umask allows. Any thread.
 *
 * If 'store' is set, the files are objects (object_file.h), and only the store's thread may make
 * calls. Directories then need no creation. A new file appears at file_sync() and replaces any
 * object of that name. */
#ifndef TIDEMARK_IO_CONFINED_DIR_H
#define TIDEMARK_IO_CONFINED_DIR_H

#include "io/io.h"

struct object_store;

struct confined_dir {
    const char *root;           /* borrowed */
    bool follows_links;         /* allow symbolic links; for a directory chosen by the local user */
    struct object_store *store; /* borrowed; if set, the root is "" and each path is a URL */
};

/* Opens a regular file for reading. The caller owns *out. */
MUST_CHECK enum err_code confined_dir_open(struct confined_dir d, const char *path,
                                           struct file **out, struct err *e);
/* Creates a file for writing. The caller owns *out. ERR_EXISTS: the name is taken. */
MUST_CHECK enum err_code confined_dir_create(struct confined_dir d, const char *path,
                                             struct file **out, struct err *e);
/* Creates the directory and its missing parents durably, including the root. */
MUST_CHECK enum err_code confined_dir_make(struct confined_dir d, const char *path, struct err *e);
/* Like io_list(). Returns ERR_INVALID if the path is not a directory. */
MUST_CHECK enum err_code confined_dir_list(struct confined_dir d, const char *path,
                                           struct io_name **names, size_t *count, struct err *e);
/* Makes a file or a directory durable. */
MUST_CHECK enum err_code confined_dir_sync(struct confined_dir d, const char *path, struct err *e);
/* Removes a file or an empty directory. */
MUST_CHECK enum err_code confined_dir_remove(struct confined_dir d, const char *path,
                                             struct err *e);

#endif
