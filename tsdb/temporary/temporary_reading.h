/* SPDX-License-Identifier: Apache-2.0 */
/* The rows of a session's temporary tables in a form that scans can read: an overlay
 * (tsdb/transaction/overlay.h) on an empty snapshot. It shares nothing with the node's state, so it
 * lasts across transactions and keeps no old version alive. One thread. */
#ifndef TIDEMARK_TSDB_TEMPORARY_TEMPORARY_READING_H
#define TIDEMARK_TSDB_TEMPORARY_TEMPORARY_READING_H

#include "tsdb/transaction/overlay.h"
#include "tsdb/view.h"

/* The log index of the empty snapshot, at which all temporary tables count as created. */
enum { TEMPORARY_INDEX = 1 };

struct temporary_reading {
    unsigned references;
    struct overlay *overlay;
    size_t steps_size; /* bytes of steps that the overlay includes */
    struct tsdb_view empty;
    struct version version;
};

/* Creates a readable view in which all tables of 'catalog' are empty. The caller owns one
 * reference. */
struct temporary_reading *temporary_reading_open(struct catalog *catalog,
                                                 struct settings *settings);
void temporary_reading_unref(struct temporary_reading *r); /* NULL is fine */
/* Adds the new steps to the overlay. 'steps' must begin with the steps that it already has. No scan
 * of the overlay may be open. */
MUST_CHECK enum err_code temporary_reading_extend(struct temporary_reading *r, struct bytes steps,
                                                  struct err *e);

typedef void temporary_request_taker(void *self, const struct table *table, struct bytes request);

/* Encodes all rows of all tables as WriteRequests of about a mebibyte. */
MUST_CHECK enum err_code temporary_reading_copy(struct temporary_reading *r,
                                                temporary_request_taker *take, void *self,
                                                struct err *e);

#endif
