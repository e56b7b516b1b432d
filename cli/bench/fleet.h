/* SPDX-License-Identifier: Apache-2.0 */
/* The rows that a bench writes: a fleet of hosts, each of which reports ten figures
 * of its processor every ten seconds. A figure walks between 0 and 100, with two
 * decimals. Everything follows from the seed: a host's tags and walks do not
 * depend on how many others there are.
 *
 * Row k is of host k % hosts, k / hosts steps after FLEET_START_MS. Rows are made in
 * this order, once, as a request of tidemark.v1 or as line protocol. In a request
 * they stand host by host.
 *
 * The table has the ten tags of a host; the name alone is primary, and the others
 * stand only in requests that hold first rows of hosts. These requests must be
 * answered before later ones are sent, or a series begins without its tags. */
#ifndef TIDEMARK_CLI_BENCH_FLEET_H
#define TIDEMARK_CLI_BENCH_FLEET_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"

#define FLEET_START_MS INT64_C(1767225600000) /* 2026-01-01 */

enum { FLEET_STEP_MS = 10000, FLEET_FIGURES = 10, FLEET_TAGS = 10 };

struct fleet;

/* hosts > 0. The caller closes it. */
struct fleet *fleet_open(uint64_t seed, uint64_t hosts);
void fleet_close(struct fleet *f); /* NULL is fine */
/* Rows made so far; the number of the next one. */
uint64_t fleet_row_next(const struct fleet *f);

/* The definition, a tidemark.v1.TableDefinition. Appended, as everything here. */
void fleet_put_definition(const char *database, const char *table, struct buf *out);
/* The next 'count' rows as a WriteRequest. count > 0. */
void fleet_put_request(struct fleet *f, const char *database, const char *table, size_t count,
                       struct buf *out);
/* The next 'count' rows as line protocol, times in nanoseconds. */
void fleet_put_lines(struct fleet *f, const char *measurement, size_t count, struct buf *out);

#endif
