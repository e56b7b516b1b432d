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
    struct tsdb *db; /* open in 'dir', and stays so for the call; NULL: none is */
    /* To read what is here may take minutes. Once another thread has set *stop, this and later
     * calls end soon with ERR_CANCELLED; the install is only to be closed then, and what was
     * fetched stays. Outlives the install. NULL: nobody will. */
    const atomic_bool *stop;
};

/* Any one thread. Takes over what is whole in dir/ and dir/incoming/ (resume): parts that
 * 'db' uses and no read has found damaged, parts that were fetched, and all others that have
 * their size. The latter are read once nothing else is missing; one that is damaged is fetched
 * then. ERR_CORRUPT: the manifest does not verify. */
MUST_CHECK enum err_code tsdb_install_begin(const struct tsdb_install_options *o,
                                            struct tsdb_install **out, struct err *e);
/* The next file to fetch and from which offset; false: all are here. */
bool tsdb_install_next(struct tsdb_install *t, struct tsdb_file *file, uint64_t *offset);
/* How far it is: what was here already counts as done. */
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
/* After ERR_NO_SPACE, of a chunk or of finish: finds anew what is missing. */
MUST_CHECK enum err_code tsdb_install_again(struct tsdb_install *t, struct err *e);
/* All files are here: puts the manifest in place, durable. The control file may
 * name the checkpoint after this, and tsdb_open() it. ERR_STATE: one of them is gone,
 * and is the next to fetch. */
MUST_CHECK enum err_code tsdb_install_finish(struct tsdb_install *t, uint64_t *index,
                                             uint64_t *term, struct err *e);
void tsdb_install_close(struct tsdb_install *t);
/* Removes what installs and refills that were given up have left in dir/incoming/. One that
 * is under way fetches it again. */
MUST_CHECK enum err_code tsdb_install_forget(struct io *io, const char *dir, struct err *e);

#endif
