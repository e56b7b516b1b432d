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

/* Reports how much tsdb_rescue() recovered from a corrupt directory. */
struct tsdb_rescued {
    uint64_t index; /* index of the recovered checkpoint; 0: none was readable */
    uint64_t term;
    unsigned manifests_bad; /* number of unusable newer manifests, up to 'index_max' */
    unsigned parts_kept;
    unsigned parts_dropped; /* damaged or missing */
    uint64_t rows_kept;
    /* Dropping a row may expose an older row with the same series and time. */
    uint64_t rows_dropped;
    /* Series in corrupt series files; their rows are lost, but count in 'rows_kept'. */
    uint64_t series_dropped;
    uint64_t cold_dropped; /* cold parts listed in corrupt list files; their rows are not counted */
    char reason[ERR_TEXT_SIZE]; /* why the most recently skipped manifest or part was skipped */
};

struct tsdb_rescue_options {
    struct io *io;
    const char *from;
    const char *to;
    uint64_t index_max;
    bool strict; /* fail with ERR_CORRUPT at the first part that fails verification */
    /* Called after each part, with the bytes of all parts so far. May be NULL. */
    void (*progress)(void *context, uint64_t done, uint64_t size);
    void *context;
};

/* Copies a checkpoint from 'from' to 'to' as the state of a new cluster, without members. It picks
 * the newest checkpoint at or below 'index_max' with an intact manifest, and copies its intact
 * parts. 'to' must not contain a checkpoint, and 'from' is not modified. Apart from 'strict',
 * errors concern 'to'. Cold parts stay listed, and so do thawed parts without a file. */
MUST_CHECK enum err_code tsdb_rescue(const struct tsdb_rescue_options *options,
                                     struct tsdb_rescued *out, struct err *e);
/* Copies one more part, but does not sync the directory. ERR_CORRUPT: 'from' has no intact file. */
MUST_CHECK enum err_code tsdb_rescue_part(const struct tsdb_rescue_options *options,
                                          const struct part_info *info, struct err *e);
/* Index of the oldest checkpoint in 'dir', intact or not; 0: there is none, or the directory can't
 * be read. */
uint64_t tsdb_rescue_oldest(struct io *io, const char *dir);
uint64_t tsdb_rescue_newest(struct io *io, const char *dir); /* likewise */

#endif
