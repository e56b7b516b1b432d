/* SPDX-License-Identifier: Apache-2.0 */
/* Turns a continuous query, as SHOW CONTINUOUS QUERIES prints it, into materialized views.
 *
 *   ... BEGIN SELECT call [AS name], ... INTO db.policy.name FROM db.policy.name [WHERE tags]
 *       GROUP BY time(width), tag, ... [fill(...)] [TZ('zone')] END
 *
 * A call is count, sum, mean, min, max, first or last of a field or of all fields. The source may
 * be the pattern of all measurements, which gives one view for each. */
#ifndef TIDEMARK_CLI_INFLUX_COPY_VIEW_H
#define TIDEMARK_CLI_INFLUX_COPY_VIEW_H

#include "cli/influx/copy_plan.h"

/* Appends the statements that create the views, and sets *database to their database. If the query
 * cannot be translated, appends nothing and returns ERR_UNSUPPORTED with the reason. */
MUST_CHECK enum err_code copy_view_put(const struct copy_plan *plan, const char *query,
                                       struct buf *out, const char **database, struct err *e);

#endif
