/* SPDX-License-Identifier: Apache-2.0 */
/* Makes the body of a ROLLUP_REFRESH command: the dirty buckets of a slice of the series, as far as
 * they differ from the stored ones. Only the leader makes it, and every node applies it.
 *
 *   body:    [0 | gaps blob] | view id | index | series first | series last | time last i64 | series ...
 *   series:  key blob | run blob (rollup_words.h)
 *
 * Numbers without a size are varints. The gaps (rollup_coverage.h) come from late rows, and need cluster version 6. 'index' is that of the state that was read. The key is that of
 * a series of the source.
 *
 * A pass goes through the views by id, and through the series of each by id. New marks behind it
 * wait for the next pass, so they cannot starve the later series. Any one thread. */
#ifndef TIDEMARK_TSDB_ROLLUP_ROLLUP_REFRESH_H
#define TIDEMARK_TSDB_ROLLUP_ROLLUP_REFRESH_H

#include "tsdb/rollup/refresh_wakes.h"
#include "tsdb/rollup/rollup_compute.h"

/* The position of a refresh pass. All zero at its start. */
struct rollup_pass {
    uint64_t view_id;
    uint64_t series_id;
};

/* Appends the body for the next slice, and moves the pass on. The next call needs a view in which
 * that command has been applied or is lost. An empty body: the pass has ended, and is at its start
 * again. ERR_CORRUPT, ERR_IO, ERR_UNAVAILABLE: a block cannot be read; the pass goes on with the
 * next view. ERR_INVALID: the buckets of some series of a state view cannot be computed. They stay
 * dirty, and the pass goes on with the next series. */
MUST_CHECK enum err_code rollup_refresh_make(const struct tsdb_view *v,
                                             struct rollup_engine *engine, struct rollup_pass *pass,
                                             struct buf *body, struct err *e);
/* The same within a round of woken series. The slice ends before a series that must wait, and the
 * pass goes on with the next view. ERR_FULL: such a slice would be empty. */
MUST_CHECK enum err_code rollup_refresh_make_within(const struct tsdb_view *v,
                                                    struct rollup_engine *engine,
                                                    struct rollup_pass *pass,
                                                    struct refresh_wakes *wakes, struct buf *body,
                                                    struct err *e);

/* The position of a walk over the series of a state view, for a caller that waits until the dirty
 * marks up to 'index' are cleared. */
struct rollup_walk {
    uint64_t view_id;
    uint64_t index;
    uint64_t series_id; /* the next series; 0 at the start, UINT64_MAX at the end */
};

/* Advances the walk past the series that have no awaited mark or are stuck. A series is stuck if
 * its first dirty bucket cannot be computed. Appends the keys of stuck series to the body of a
 * ROLLUP. Stops at a series that a refresh can advance, or after one slice of work. Fails if a
 * block cannot be read. */
MUST_CHECK enum err_code rollup_refresh_find_stuck(const struct tsdb_view *v,
                                                   struct rollup_engine *engine,
                                                   struct rollup_walk *walk, struct buf *body,
                                                   struct err *e);

struct rollup_refresh {
    uint64_t view_id;
    uint64_t index;
    struct rollup_slice slice;
    struct bytes series; /* borrowed from the body */
    struct bytes gaps;   /* likewise; empty without any */
};

/* Decodes the header of a ROLLUP_REFRESH body, and leaves the series encoded. ERR_INVALID: it is
 * malformed. */
MUST_CHECK enum err_code rollup_refresh_read(struct bytes body, struct rollup_refresh *out,
                                             struct err *e);

#endif
