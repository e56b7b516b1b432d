/* SPDX-License-Identifier: Apache-2.0 */
/* Generates the data of `tidemark bench`: simulated hosts that each report ten CPU metrics
 * every ten seconds.
 *
 * Each metric is a random walk between 0 and 100 with two decimals. The seed determines all
 * data, and a host's tags and values do not depend on the number of hosts.
 *
 * Row k belongs to host k % hosts, at k / hosts steps after FLEET_START_MS. The rows are
 * generated once and in that order, as tidemark.v1 requests or as line protocol. Within a
 * request they are grouped by host.
 *
 * The table has ten tags, of which only the host name is primary. The other tags appear only in
 * requests that hold the first rows of hosts. The caller must wait for the responses to those
 * requests before it sends later ones, or a series could be created without its tags. */
#ifndef TIDEMARK_CLI_BENCH_FLEET_H
#define TIDEMARK_CLI_BENCH_FLEET_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"

#define FLEET_START_MS INT64_C(1767225600000) /* 2026-01-01 */

enum { FLEET_STEP_MS = 10000, FLEET_FIGURES = 10, FLEET_TAGS = 10 };

struct fleet;

/* 'hosts' must be positive. The caller closes the result. */
struct fleet *fleet_open(uint64_t seed, uint64_t hosts);
void fleet_close(struct fleet *f); /* accepts NULL */
/* Returns the number of rows generated so far, which is the number of the next row. */
uint64_t fleet_row_next(const struct fleet *f);

/* Appends the table's tidemark.v1.TableDefinition to 'out'. */
void fleet_put_definition(const char *database, const char *table, struct buf *out);
/* Appends the next 'count' rows as a WriteRequest. 'count' must be positive. */
void fleet_put_request(struct fleet *f, const char *database, const char *table, size_t count,
                       struct buf *out);
/* Appends the next 'count' rows as line protocol, times in nanoseconds. */
void fleet_put_lines(struct fleet *f, const char *measurement, size_t count, struct buf *out);

#endif
