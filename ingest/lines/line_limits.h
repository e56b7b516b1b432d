/* SPDX-License-Identifier: Apache-2.0 */
/* What lines may still make before tables, columns or series are as many as there may be.
 * So only the lines for which there is no room are refused, and not, later, the whole
 * request that they came in.
 *
 *   line_limits_init ──► (line_limits_begin ── take ... ── line_limits_keep, if it is stored) ...
 *
 * Others may take the same room meanwhile: then the log refuses the command. One thread. */
#ifndef TIDEMARK_TSDB_LINES_LINE_LIMITS_H
#define TIDEMARK_TSDB_LINES_LINE_LIMITS_H

#include "base/bytes.h"
#include "base/err.h"
#include "ingest/lines/row_draft.h"
#include "tsdb/catalog/catalog.h"
#include "tsdb/series/series_limits.h"
#include "tsdb/store/extent.h"

struct line_limits_share {
    size_t tables;
    size_t columns; /* and tags */
};

struct line_limits {
    struct line_limits_share left;
    struct line_limits_share taken; /* by the line that is being read */
    const struct catalog *catalog;
    struct series_limits series_limits;
    struct series_usage series;       /* of the catalog and the stored lines */
    struct series_usage series_taken; /* by the line */
    struct extents table_series;      /* counts the new series of each table as its rows */
    uint64_t table_taken;             /* the id of the table that the line adds one to, or 0 */
    bool series_counted;              /* else there is room for any that the text can name */
    struct buf key;
};

/* For lines of so many bytes. A room of zeros may be given; it keeps its memory. */
void line_limits_init(struct line_limits *r, const struct catalog *c, size_t text_size);
/* Replaces the default limits on series, right after line_limits_init(). */
void line_limits_set_series(struct line_limits *r, const struct series_limits *limits,
                            size_t text_size);
void line_limits_deinit(struct line_limits *r);

void line_limits_begin(struct line_limits *r); /* a line; what the one before took is free again */
void line_limits_keep(struct line_limits *r);  /* the line is stored */

/* ERR_FULL, with the reason to refuse the line. The table's timestamp is taken with it. */
MUST_CHECK enum err_code line_limits_take_table(struct line_limits *r, struct err *e);
MUST_CHECK enum err_code line_limits_take_column(struct line_limits *r, struct err *e); /* or tag */
/* If there is none yet with these tags: stored forms, by their places in the draft; data
 * NULL: null. */
MUST_CHECK enum err_code line_limits_take_series(struct line_limits *r, const struct row_draft *d,
                                                 const struct bytes *tags, struct err *e);

#endif
