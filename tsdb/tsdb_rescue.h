/* SPDX-License-Identifier: Apache-2.0 */
/* Copying what is intact from a corrupt checkpoint directory, for salvage.
 *
 * These functions work on files only and need no open tsdb. */
#ifndef TIDEMARK_TSDB_TSDB_RESCUE_H
#define TIDEMARK_TSDB_TSDB_RESCUE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "io/io.h"

struct part_info;

/* What tsdb_rescue() could take from a damaged directory. */
struct tsdb_rescued {
    uint64_t index; /* of the checkpoint, 0: none could be read */
    uint64_t term;
    unsigned manifests_bad; /* newer ones, up to 'index_max' */
    unsigned parts_kept;
    unsigned parts_dropped; /* damaged or missing */
    uint64_t rows_kept;
    uint64_t rows_dropped;   /* a dropped row may uncover an older one of its series and time */
    uint64_t series_dropped; /* of corrupt series files; their rows count as kept, but are lost */
    uint64_t cold_dropped;   /* parts that corrupt list files name; their rows are not counted */
    char reason[ERR_TEXT_SIZE]; /* of the last manifest or part that was left out */
};

struct tsdb_rescue_options {
    struct io *io;
    const char *from;
    const char *to;
    uint64_t index_max;
    bool strict; /* ERR_CORRUPT at the first part that does not check */
    /* Called after each part, with the bytes of all parts so far. May be NULL. */
    void (*progress)(void *context, uint64_t done, uint64_t size);
    void *context;
};

/* Copies the newest checkpoint of 'from' whose manifest checks and that holds no entry
 * above 'index_max' to 'to' (which has none), with those of its parts that check, and
 * without members: as the state of a new cluster. Nothing in 'from' is changed. Other
 * errors are those of 'to'. Cold parts stay listed, and so do thawed ones without a file. */
MUST_CHECK enum err_code tsdb_rescue(const struct tsdb_rescue_options *options,
                                     struct tsdb_rescued *out, struct err *e);
/* Copies one more part, but does not sync the directory. ERR_CORRUPT: 'from' has no intact file. */
MUST_CHECK enum err_code tsdb_rescue_part(const struct tsdb_rescue_options *options,
                                          const struct part_info *info, struct err *e);
/* Index of the oldest checkpoint in 'dir', whether it checks or not; 0: there is none, or the
 * directory can't be read. */
uint64_t tsdb_rescue_oldest(struct io *io, const char *dir);

#endif
