/* SPDX-License-Identifier: Apache-2.0 */
/* Binds a materialized view as the target of a DELETE, which selects what the view stores.
 *
 *   projection ── the upper levels' conditions on tags ── lowest aggregation, also by all tags
 *
 * Windows, DISTINCT and the upper aggregations are left out, so that every condition on groups can
 * reach the scan. A column that is no function of the groups has no value, and a condition that
 * reads it stays above the projection. The caller must refuse such a plan. */
#ifndef TIDEMARK_SQL_BINDER_BIND_BUCKETS_H
#define TIDEMARK_SQL_BINDER_BIND_BUCKETS_H

#include "sql/binder/binder.h"

/* Rebuilds the bound materialized view for a DELETE. The result has the view's columns, followed by
 * the source table's tags and grouped columns whose names are not yet taken. The caller checks the
 * right to read these extra columns. */
struct sql_result sql_bind_stored_groups(struct sql_binder *b, struct sql_result view);

#endif
