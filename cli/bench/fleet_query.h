/* SPDX-License-Identifier: Apache-2.0 */
/* What a bench asks about its fleet (fleet.h), as bench/fleet_queries.py does to compare the
 * answers with another database's:
 *
 *   last-point               the newest row of each host
 *   single-group-by          of one host and an hour, the most of each minute
 *   double-group-by          of all hosts and 12 hours, the mean of each host and hour
 *   high-cpu                 of all hosts and 12 hours, the rows above 90
 *   group-by-order-by-limit  of all hosts, the most of each minute, the newest 5 before some time
 *
 * Host and hours are chosen anew each time. Of data that spans less, all is asked for. */
#ifndef TIDEMARK_CLI_BENCH_FLEET_QUERY_H
#define TIDEMARK_CLI_BENCH_FLEET_QUERY_H

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/random.h"

enum { FLEET_QUESTIONS = 5 };

const char *fleet_query_name(size_t question);
/* Appends the fields of a tidemark.v1.ScanRequest, all but database and table. The data has
 * 'steps' rows of each host; both above 0. */
void fleet_query_put(size_t question, uint64_t hosts, uint64_t steps, struct random *choice,
                     struct buf *out);

#endif
