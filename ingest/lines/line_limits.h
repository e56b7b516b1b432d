/* SPDX-License-Identifier: Apache-2.0 */
/* Tracks how many more tables, columns and series a batch of lines may create. This lets the batch
 * refuse only the lines that exceed a limit, instead of the whole request failing later.
 *
 *   line_limits_init ──► (line_limits_begin ── take ... ── line_limits_keep, if it is stored) ...
 *
 * Concurrent writers may use up the same capacity. The command is then refused in the log. One
 * thread. */
#ifndef TIDEMARK_TSDB_LINES_LINE_LIMITS_H
#define TIDEMARK_TSDB_LINES_LINE_LIMITS_H

#include "base/bytes.h"
#include "base/err.h"
#include "ingest/lines/row_draft.h"
#include "tsdb/catalog/catalog.h"
#include "tsdb/catalog/quota.h"
#include "tsdb/series/series_limits.h"
#include "tsdb/store/extent.h"

struct line_limits {
    struct catalog_share left;
    struct catalog_share taken; /* reserved by the current line */
    struct catalog_share kept;  /* added by the accepted lines */
    uint64_t series_kept;
    const struct catalog *catalog;
    struct quota_meter quotas[QUOTA_COUNT];
    struct series_limits series_limits;
    struct series_usage series;       /* used by the catalog and the accepted lines */
    struct series_usage series_taken; /* reserved by the current line */
    /* The number of new series of each table, stored as the extent's row count. */
    struct extents table_series;
    uint64_t table_taken; /* id of the table to which the current line adds a series, or 0 */
    bool series_counted;  /* false if the text is too short to reach any series limit */
    struct buf key;
};

/* Initializes the limits for a text of 'text_size' bytes. 'r' may be zeroed, or reused with its
 * memory. If 'limits' is NULL or zeroed, the default limits on series apply. */
void line_limits_init(struct line_limits *r, const struct catalog *c, struct bytes database,
                      const struct series_limits *limits, size_t text_size);
void line_limits_deinit(struct line_limits *r);

/* Starts a line, and releases reservations that were not kept. */
void line_limits_begin(struct line_limits *r);
void line_limits_keep(struct line_limits *r); /* keeps the reservations of an accepted line */

/* Reserves a new table and its timestamp column. ERR_FULL: a limit is reached, and the line must be
 * refused. ERR_RANGE: the same for a quota. */
MUST_CHECK enum err_code line_limits_take_table(struct line_limits *r, struct err *e);
/* Also used for a tag. */
MUST_CHECK enum err_code line_limits_take_column(struct line_limits *r, struct err *e);
/* Reserves a series, unless one with these tags exists. 'tags' holds the stored values by their
 * position in the draft. A NULL data pointer is a null tag. */
MUST_CHECK enum err_code line_limits_take_series(struct line_limits *r, const struct row_draft *d,
                                                 const struct bytes *tags, struct err *e);

#endif
