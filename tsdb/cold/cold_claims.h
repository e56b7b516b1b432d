/* SPDX-License-Identifier: Apache-2.0 */
/* Claims: empty objects that show who uses a cluster's prefix (rules O11 and O13).
 *
 *   CLUSTER/claims/CLAIM    CLAIM has 16 hexadecimal digits
 *
 * Calls block, and fail only with ERR_UNAVAILABLE or ERR_CANCELLED. */
#ifndef TIDEMARK_TSDB_COLD_COLD_CLAIMS_H
#define TIDEMARK_TSDB_COLD_COLD_CLAIMS_H

#include "tsdb/cold/cold_layout.h"

/* A list of claim ids. Zero it before use. The owner frees 'items'. */
struct cold_claims {
    uint64_t *items;
    size_t count;
    size_t capacity;
};

MUST_CHECK enum err_code cold_claim_put(const struct cold_place *p, uint64_t cluster_id,
                                        uint64_t claim, struct err *e);
MUST_CHECK enum err_code cold_claim_remove(const struct cold_place *p, uint64_t cluster_id,
                                           uint64_t claim, struct err *e);
/* Replaces the content of 'out'. Objects with other names are left out. */
MUST_CHECK enum err_code cold_claims_list(const struct cold_place *p, uint64_t cluster_id,
                                          struct cold_claims *out, struct err *e);

#endif
