/* SPDX-License-Identifier: Apache-2.0 */
/* Installing a checkpoint that a peer sends as a Raft snapshot.
 *
 * These functions work on files only and may run on any one thread. Files are
 * fetched into dir/incoming/, verified, and moved into place. */
#ifndef TIDEMARK_TSDB_TSDB_INSTALL_H
#define TIDEMARK_TSDB_TSDB_INSTALL_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "io/io.h"

struct tsdb;

/* File name of a manifest. */
enum { TSDB_NAME_SIZE = 64 };
void tsdb_manifest_name(uint64_t index, char dst[TSDB_NAME_SIZE]);
/* Whether a peer may be given a file of that name from 'dir' (no paths, no other files). */
bool tsdb_name_is_valid(const char *name);

#define TSDB_INCOMING_DIR "incoming"

struct tsdb_install; /* a checkpoint being fetched into dir/incoming/ */

struct tsdb_file {
    char name[TSDB_NAME_SIZE];
    uint64_t size;
};

struct tsdb_install_options {
    struct io *io;
    const char *dir;
    uint64_t index;
    struct bytes manifest;
    struct tsdb *db; /* the state that is open in 'dir', or NULL; must stay open during the call */
    /* Cancellation flag, or NULL. Verifying local files can take minutes. Once another thread sets
     * *stop, the current and later calls soon return ERR_CANCELLED. The install can then only be
     * closed, and the fetched files remain. The flag must outlive the install. */
    const atomic_bool *stop;
};

/* Begins or resumes an install. It reuses these files in dir/ and dir/incoming/: parts that 'db'
 * uses and that are not known to be corrupt, parts already fetched, and other parts of the expected
 * size. The last kind is verified once nothing else is missing, and fetched if corrupt.
 * ERR_CORRUPT: the manifest fails verification. Any one thread. */
MUST_CHECK enum err_code tsdb_install_begin(const struct tsdb_install_options *o,
                                            struct tsdb_install **out, struct err *e);
/* Gets the next file to fetch and the offset to start at. Returns false if no file is missing. */
bool tsdb_install_next(struct tsdb_install *t, struct tsdb_file *file, uint64_t *offset);
/* Progress of an install. Files that were already present count as done. */
struct tsdb_install_progress {
    size_t files;
    size_t files_done;
    uint64_t size;
    uint64_t size_done;
};
struct tsdb_install_progress tsdb_install_progress(const struct tsdb_install *t);
/* Writes a chunk; when the file is complete it is verified against its hash,
 * synced and moved into place. ERR_CORRUPT: fetch that file again from 0. */
MUST_CHECK enum err_code tsdb_install_chunk(struct tsdb_install *t, const char *name,
                                            uint64_t offset, struct bytes data, struct err *e);
/* Determines again which files are missing. Call it after tsdb_install_chunk() or
 * tsdb_install_finish() returned ERR_NO_SPACE. */
MUST_CHECK enum err_code tsdb_install_again(struct tsdb_install *t, struct err *e);
/* Durably installs the manifest once all files are present. The control file may then name the
 * checkpoint, and tsdb_open() may load it. ERR_STATE: a file has disappeared and is the next to
 * fetch. */
MUST_CHECK enum err_code tsdb_install_finish(struct tsdb_install *t, uint64_t *index,
                                             uint64_t *term, struct err *e);
void tsdb_install_close(struct tsdb_install *t);
/* Removes the files that abandoned installs and part repairs left in dir/incoming/. A running
 * install or repair has to fetch its files again. */
MUST_CHECK enum err_code tsdb_install_forget(struct io *io, const char *dir, struct err *e);

#endif
