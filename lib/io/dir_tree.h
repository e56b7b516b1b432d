/* SPDX-License-Identifier: Apache-2.0 */
/* A directory with everything below it. Any thread. */
#ifndef TIDEMARK_IO_DIR_TREE_H
#define TIDEMARK_IO_DIR_TREE_H

#include "io/io.h"

/* Removes 'root', which may also be a file or missing. Symbolic links are removed, not followed.
 * After an error, a part of the tree may remain. Sync the parent to make the removal durable. */
MUST_CHECK enum err_code dir_tree_remove(struct io *io, const char *root, struct err *e);

#endif
