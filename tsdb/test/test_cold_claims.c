/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/cold/cold_claims.h"

#include "base/mem.h"
#include "testkit/fake_store.h"
#include "testkit/test.h"

TEST(cold_claims, a_listing_has_the_claims_of_one_cluster_and_nothing_else)
{
    struct fake_disk *disk = fake_disk_create(1);
    struct fake_store store;
    fake_store_init(&store, disk);
    const struct cold_place place = {fake_store_open(&store), "s3://abc/x"};
    struct cold_claims claims = {0};
    struct err e;
    EXPECT_OK(cold_claim_put(&place, 1, UINT64_MAX, &e));
    EXPECT_OK(cold_claim_put(&place, 1, 5, &e));
    EXPECT_OK(cold_claim_put(&place, 2, 6, &e));
    EXPECT_OK(object_store_put(place.store, "s3://abc/x/0000000000000001/claims/README",
                               bytes_str(""), &e));
    EXPECT_OK(cold_claim_remove(&place, 1, 5, &e));
    EXPECT_OK(cold_claims_list(&place, 1, &claims, &e));
    REQUIRE_UINT(claims.count, 1);
    EXPECT_UINT(claims.items[0], UINT64_MAX);
    fake_store_fail(&store, 0, 1, FAKE_STORE_DROPPED);
    EXPECT_ERR(cold_claims_list(&place, 1, &claims, &e), ERR_UNAVAILABLE);
    mem_free(claims.items);
    object_store_close(place.store);
    fake_store_deinit(&store);
    fake_disk_destroy(disk);
}
