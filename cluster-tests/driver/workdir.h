/* SPDX-License-Identifier: Apache-2.0 */
/* The temporary directory of a test, and helpers that copy, remove and corrupt the files of a
 * stopped node.
 *
 * workdir_close() removes the directory. If the test dies, a watcher process does. TIDEMARK_KEEP=1
 * keeps the directory and prints its path. Any I/O error here ends the program. */
#ifndef TIDEMARK_CLUSTER_TESTS_WORKDIR_H
#define TIDEMARK_CLUSTER_TESTS_WORKDIR_H

#include "io/io.h"

struct workdir;

/* Creates the directory under $TMPDIR, or else under /tmp. */
struct workdir *workdir_open(const char *name);
void workdir_close(struct workdir *w);
/* Writes the path of 'name' inside the directory to 'dst'. 'name' may contain slashes. */
void workdir_path(const struct workdir *w, const char *name, char dst[IO_PATH_MAX]);

/* Removes 'path' recursively, if it exists. */
void tree_remove(const char *path);
/* Copies a directory tree to 'to', which must not exist. Sparse files stay sparse. */
void tree_copy(const char *from, const char *to);
/* Inverts 'count' bytes. */
void tree_flip(const char *path, uint64_t offset, size_t count);

#endif
