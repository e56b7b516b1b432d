/* SPDX-License-Identifier: Apache-2.0 */
/* Builds the queries that `tidemark bench` runs on the data of fleet.h. The script
 * bench/fleet_queries.py runs the same queries to compare the results with another database's.
 *
 *   last-point               the newest row of each host
 *   single-group-by          the maximum per minute, for one host over one hour
 *   double-group-by          the mean per host and hour, for all hosts over 12 hours
 *   high-cpu                 the rows above 90, for all hosts over 12 hours
 *   group-by-order-by-limit  the maximum per minute over all hosts, for the last 5 before a time
 *
 * Each query picks a new host and time range. If the data spans less time, it covers all of it. */
#ifndef TIDEMARK_CLI_BENCH_FLEET_QUERY_H
#define TIDEMARK_CLI_BENCH_FLEET_QUERY_H

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/random.h"

enum { FLEET_QUESTIONS = 5 };

const char *fleet_query_name(size_t question);
/* Appends the fields of a tidemark.v1.ScanRequest except database and table. The data has 'steps'
 * rows per host. 'hosts' and 'steps' must be positive. */
void fleet_query_put(size_t question, uint64_t hosts, uint64_t steps, struct random *choice,
                     struct buf *out);

#endif
