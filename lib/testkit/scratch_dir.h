/* SPDX-License-Identifier: Apache-2.0 */
/* A real temporary directory, for tests of code that cannot run on the fake disk. */
#ifndef TIDEMARK_TESTKIT_SCRATCH_DIR_H
#define TIDEMARK_TESTKIT_SCRATCH_DIR_H

#include "io/io.h"

struct scratch_dir {
    char root[IO_PATH_MAX];
    char path[IO_PATH_MAX];
    struct buf content;
};

void scratch_dir_init(struct scratch_dir *d);
void scratch_dir_deinit(struct scratch_dir *d); /* deletes the directory and its contents */

/* Names are relative to the root. Results are valid until the next call. */
const char *scratch_dir_path(struct scratch_dir *d, const char *name);
/* Replaces the file, and creates its parents. */
void scratch_dir_write(struct scratch_dir *d, const char *name, struct bytes content);
/* The content of a file, or the sorted names in a directory with a blank after each. "(missing)"
 * if it is neither. */
const char *scratch_dir_read(struct scratch_dir *d, const char *name);

#endif
