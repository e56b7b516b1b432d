/* SPDX-License-Identifier: Apache-2.0 */
/* Writes the frozen buckets of a user's materialized view as records (rollup_export.h) for a level
 * of history of the same table.
 *
 * Where both have a bucket, the level keeps each measure that has values, unless the view has it
 * too and has counted more rows. Loading the records again, or those of a second view, therefore
 * counts nothing twice. One thread at a time. */
#ifndef TIDEMARK_TSDB_ROLLUP_HISTORY_ADOPT_H
#define TIDEMARK_TSDB_ROLLUP_HISTORY_ADOPT_H

#include "tsdb/view.h"

struct history_adoption;

/* Storage must compute 'view', and its buckets must divide those of 'level'. The records freeze
 * the level up to 'end', which is the start of a bucket. 'v' must outlive the adoption. */
struct history_adoption *history_adoption_open(const struct tsdb_view *v, const struct table *view,
                                               const struct table *level, int64_t end);
void history_adoption_close(struct history_adoption *a);

/* Gets the next record, like rollup_export_next(). */
MUST_CHECK enum err_code history_adoption_next(struct history_adoption *a, struct bytes *record,
                                               bool *done, struct err *e);

#endif
