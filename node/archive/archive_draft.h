/* SPDX-License-Identifier: Apache-2.0 */
/* Writes one archive file (proto/archive_file.h) and stores it: in a directory or a bucket, through a shell
 * command, or both. A file appears in the directory only when it is complete and synced.
 *
 * Without a directory, the file is in DATA_DIR/archive-outgoing/ while it is stored.
 * Every call may wait for a slow disk. One thread at a time. */
#ifndef TIDEMARK_NODE_ARCHIVE_ARCHIVE_DRAFT_H
#define TIDEMARK_NODE_ARCHIVE_ARCHIVE_DRAFT_H

#include "node/archive/archive_place.h"
#include "proto/archive_file.h"

/* Where archive files are stored. The pointers are borrowed until the draft is closed. */
struct archive_target {
    struct archive_place place; /* the archive directory; place.dir is "" if there is none */
    const char *command;        /* the shell command that stores a file; "": none */
    /* Goes into the name of the unfinished file, since nodes may share the directory. */
    uint64_t node_id;
};

struct archive_draft;

/* On success the caller owns *out. The errors of archive_place_check() apply too. */
MUST_CHECK enum err_code archive_draft_open(const struct archive_target *target,
                                            const struct archive_header *header,
                                            struct archive_draft **out, struct err *e);
/* Returns the range of the records added so far. */
struct archive_range archive_draft_range(const struct archive_draft *d);
MUST_CHECK enum err_code archive_draft_add(struct archive_draft *d,
                                           const struct archive_record *record, struct err *e);
/* The draft must have the records that its header describes. An earlier copy of the same file is
 * replaced. ERR_EXISTS: the directory has another file of that name. */
MUST_CHECK enum err_code archive_draft_store(struct archive_draft *d, struct err *e);
/* Frees the draft and deletes its file, unless the file was stored. Accepts NULL. */
void archive_draft_close(struct archive_draft *d);

/* Removes what a crash has left in DATA_DIR/archive-outgoing/. A draft that is open there fails. */
void archive_draft_clean(struct io *io, const char *data_dir);

#endif
