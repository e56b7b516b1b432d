/* SPDX-License-Identifier: Apache-2.0 */
/* The layout of a cold part's objects under the URL of --object-store.
 *
 *   CLUSTER/identity               shows that the place is the right one (rule O14)
 *   CLUSTER/HASH-RANDOM/000000 ..  the part's file, cut into objects of one size
 *   CLUSTER/HASH-RANDOM/summary    its page heads and series ids (part_summary.h)
 *
 *   key:       cluster id u64 | hash low u64 | hash high u64 | random u64
 *   location:  key | object size varint | summary size varint | summary hash low u64, high u64
 *
 * CLUSTER and RANDOM have 16 hexadecimal digits, and HASH has 32. A key is used for one upload only
 * (rule O2). It names its cluster, so a salvaged cluster can read the keys of its parent. */
#ifndef TIDEMARK_TSDB_COLD_COLD_LAYOUT_H
#define TIDEMARK_TSDB_COLD_COLD_LAYOUT_H

#include "base/hash.h"
#include "io/object_store.h"

enum {
    COLD_OBJECT_SIZE = 64 * 1024 * 1024, /* default and maximum size of an object */
    COLD_SUMMARY_SIZE_MAX = 256 * 1024 * 1024,
    COLD_KEY_TEXT_SIZE = 16 + 1 + 32 + 1 + 16 + 1,
};

#define COLD_SUMMARY UINT64_MAX /* the object number that denotes a part's summary */

struct cold_key {
    uint64_t cluster_id;
    struct hash128 hash; /* content hash of the part */
    uint64_t random;
};

/* Locates the objects of a cold part, together with the part's size. It is known once the upload
 * has finished. */
struct cold_location {
    struct cold_key key;
    uint32_t object_size;
    uint32_t summary_size;
    struct hash128 summary_hash;
};

/* A handle and the URL of --object-store, both borrowed. It belongs to the handle's thread. */
struct cold_place {
    struct object_store *store;
    const char *url; /* without a final slash */
};

bool cold_key_equal(const struct cold_key *a, const struct cold_key *b);
int cold_key_compare(const struct cold_key *a, const struct cold_key *b);
void cold_key_text(const struct cold_key *k,
                   char dst[COLD_KEY_TEXT_SIZE]); /* CLUSTER/HASH-RANDOM */
void cold_key_encode(const struct cold_key *k, struct buf *out);
struct cold_key cold_key_decode(struct cursor *in);
void cold_location_encode(const struct cold_location *l, struct buf *out);
struct cold_location cold_location_decode(struct cursor *in); /* sets in->bad if it is malformed */

/* Returns how many data objects a part of that size has, excluding the summary. */
uint64_t cold_object_count(const struct cold_location *l, uint64_t part_size);
/* Returns the size of data object 'number', or of the summary for COLD_SUMMARY. */
size_t cold_object_size(const struct cold_location *l, uint64_t part_size, uint64_t number);
void cold_object_url(const char *url, const struct cold_key *k, uint64_t number,
                     char dst[IO_PATH_MAX]);
/* Formats "URL/CLUSTER/NAME". The name may be empty. */
void cold_cluster_url(const char *url, uint64_t cluster_id, const char *name,
                      char dst[IO_PATH_MAX]);
/* Parses a name from a listing of "URL/CLUSTER/". Returns false if it does not name an object of a
 * part. */
bool cold_object_parse(uint64_t cluster_id, const char *name, struct cold_key *key,
                       uint64_t *number);

#endif
