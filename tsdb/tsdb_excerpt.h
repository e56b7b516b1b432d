/* SPDX-License-Identifier: Apache-2.0 */
/* An excerpt is a second, read-only state with some tables of a checkpoint or backup.
 *
 * It has the whole catalog, but only the wanted tables have their series and rows. It writes no file
 * and applies no entry. A corrupt part fails the reads that need it. One thread. */
#ifndef TIDEMARK_TSDB_TSDB_EXCERPT_H
#define TIDEMARK_TSDB_TSDB_EXCERPT_H

#include "tsdb/tsdb.h"

struct table;

enum { EXCERPT_CACHE_SIZE = 4 * LIMIT_MIB };

struct tsdb_excerpt {
    struct io *io; /* only opens files for reading; outlives the state */
    const char *dir;
    uint64_t index;
    struct cold_store *cold; /* may be NULL */
    bool has_cold_files;     /* the cold parts are files in 'dir', as in a backup */
    size_t file_memory_size; /* bytes that 'io' holds for each open file */

    void *self;
    bool (*wants)(void *self, const struct catalog *c, const struct table *t);
    /* Announces about so many more bytes. False ends the opening with ERR_FULL. */
    bool (*reserve)(void *self, size_t size);
};

/* The caller closes *out with tsdb_close(). ERR_CORRUPT, ERR_IO, ERR_UNSUPPORTED, ERR_FULL. */
MUST_CHECK enum err_code tsdb_open_excerpt(const struct tsdb_excerpt *x, struct tsdb **out,
                                           struct err *e);

#endif
