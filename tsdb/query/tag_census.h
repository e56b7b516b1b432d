/* SPDX-License-Identifier: Apache-2.0 */
/* Counts the values of a table's primary tags, over its series of all kinds. Any one thread. */
#ifndef TIDEMARK_TSDB_QUERY_TAG_CENSUS_H
#define TIDEMARK_TSDB_QUERY_TAG_CENSUS_H

#include "tsdb/query/query.h"
#include "tsdb/view.h"

/* Sets counts[i] for each primary tag i. It reads all ended files of the table. Very large counts are
 * estimates. ERR_CANCELLED, and the errors of ended_scan_end(). */
MUST_CHECK enum err_code tag_census_take(const struct tsdb_view *v, const struct table *t,
                                         struct scan_stop stop, uint64_t *counts, struct err *e);

#endif
