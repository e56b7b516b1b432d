/* SPDX-License-Identifier: Apache-2.0 */
/* What io_posix.c shares with the other sources of this component that make system calls. */
#ifndef TIDEMARK_IO_IO_POSIX_PARTS_H
#define TIDEMARK_IO_IO_POSIX_PARTS_H

#include <dirent.h>

#include "io/io.h"

/* "PATH: CALL: No such file or directory", from errno. */
enum err_code io_posix_fail(struct err *e, const char *path, const char *call);
/* Wraps 'fd' in a file and takes ownership of it. 'path' is for messages. */
struct file *io_posix_file(int fd, const char *path);
/* Like io_list(), for an open directory. Closes 'dir'. */
enum err_code io_posix_list(DIR *dir, const char *path, struct io_name **names, size_t *count,
                            struct err *e);

#endif
