/* SPDX-License-Identifier: Apache-2.0 */
/* The steps in which opening an excerpt (tsdb/tsdb_excerpt.h) differs from opening the state. */
#ifndef TIDEMARK_TSDB_STATE_EXCERPT_H
#define TIDEMARK_TSDB_STATE_EXCERPT_H

#include "tsdb/state/db.h"
#include "tsdb/tsdb_excerpt.h"

struct manifest;

/* Takes the other tables out of the extents of the manifest, and reserves the memory for the
 * rest. */
MUST_CHECK enum err_code excerpt_narrow(const struct tsdb_excerpt *x, struct manifest *m,
                                        struct err *e);
/* Whether the part at 'position' of a narrowed manifest must be opened. */
bool excerpt_needs_part(const struct manifest *m, size_t position);
/* Replaces *parts by a set that has files in place of the cold parts. */
MUST_CHECK enum err_code excerpt_open_cold_files(const struct tsdb_excerpt *x,
                                                 const struct tsdb *db, const struct catalog *c,
                                                 struct part_set **parts, struct err *e);

#endif
