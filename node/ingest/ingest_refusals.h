/* SPDX-License-Identifier: Apache-2.0 */
/* The refused records of one request that are reported with their reasons. These are the
 * LINE_REFUSALS_MAX with the lowest positions, in whatever order they are found. One thread. */
#ifndef TIDEMARK_NODE_INGEST_INGEST_REFUSALS_H
#define TIDEMARK_NODE_INGEST_INGEST_REFUSALS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct ingest_refusal {
    uint64_t position;
    char *reason;          /* UTF-8 */
    bool is_type_conflict; /* a value has another type than its column */
};

/* A struct of zeros is empty and ready. */
struct ingest_refusals {
    struct ingest_refusal *items; /* by rising position */
    size_t count;
    size_t capacity;
    size_t share; /* the most refusals that are kept per group; 0: there are no groups */
    unsigned group_shift;
};

/* Divides the limit of LINE_REFUSALS_MAX refusals equally among 'group_count' groups, which must
 * not exceed that limit. Each group keeps its lowest positions. The group of a position is position
 * >> shift. */
void ingest_refusals_share(struct ingest_refusals *r, size_t group_count, unsigned shift);
void ingest_refusals_deinit(struct ingest_refusals *r);
/* Copies the reason, which may be any text. */
void ingest_refusals_add(struct ingest_refusals *r, uint64_t position, const char *reason,
                         bool is_type_conflict);
/* Drops all refusals but the first 'count'. */
void ingest_refusals_keep(struct ingest_refusals *r, size_t count);

#endif
