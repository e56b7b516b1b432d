/* SPDX-License-Identifier: Apache-2.0 */
/* Creates, removes and lists claims: the marker objects that show which clusters use a prefix in
 * the object store. */
#include "tsdb/cold/cold_claims.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "tsdb/cold/cold_objects.h"

#define CLAIMS_DIR "claims/"

enum { CLAIM_DIGITS = 16 };

static void print_url(const struct cold_place *p, uint64_t cluster_id, uint64_t claim,
                      char url[IO_PATH_MAX])
{
    char name[sizeof CLAIMS_DIR + CLAIM_DIGITS];
    (void)snprintf(name, sizeof name, CLAIMS_DIR "%016" PRIx64, claim);
    cold_cluster_url(p->url, cluster_id, name, url);
}

enum err_code cold_claim_put(const struct cold_place *p, uint64_t cluster_id, uint64_t claim,
                             struct err *e)
{
    char url[IO_PATH_MAX];
    print_url(p, cluster_id, claim, url);
    return cold_objects_result(object_store_put(p->store, url, bytes_str(""), e), e);
}

enum err_code cold_claim_remove(const struct cold_place *p, uint64_t cluster_id, uint64_t claim,
                                struct err *e)
{
    char url[IO_PATH_MAX];
    print_url(p, cluster_id, claim, url);
    return cold_objects_result(object_store_remove(p->store, url, e), e);
}

enum err_code cold_claims_list(const struct cold_place *p, uint64_t cluster_id,
                               struct cold_claims *out, struct err *e)
{
    char prefix[IO_PATH_MAX];
    struct object_listing found = {0};
    cold_cluster_url(p->url, cluster_id, CLAIMS_DIR, prefix);
    enum err_code code = object_store_list(p->store, prefix, true, &found, e);
    out->count = 0;
    for (size_t i = 0; i < found.count && code == ERR_OK; i++) {
        const char *name = found.items[i].name;
        if (strlen(name) == CLAIM_DIGITS && strspn(name, "0123456789abcdef") == CLAIM_DIGITS) {
            out->items = mem_grow(out->items, &out->capacity, out->count + 1, sizeof *out->items);
            out->items[out->count++] = strtoull(name, NULL, 16);
        }
    }
    object_listing_deinit(&found);
    return cold_objects_result(code, e);
}
