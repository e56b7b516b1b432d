/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/test/keep_fixture.h"

TEST(late_reader, a_backfill_of_many_runs_and_slices_counts_once)
{
    struct fixture f = fixture_open(false);
    start_keeping(&f);
    EXPECT_OK(raise_cluster_version(&f, CLUSTER_VERSION_6));
    put_many(&f, "a", 4000, 3000);
    advance(&f, 20000000);
    (void)refresh(&f);
    expire(&f, 20000000);
    EXPECT_OK(retain(&f, 30000000));
    put_many_from(&f, "a", 100001, 9000, 2000);
    put_many(&f, "b", 9000, 1000);
    const struct tsdb_query query = bucket_query(0, finest_level(&f)->id);
    EXPECT_OK(ask_view(&f, "m", ROLLUP_ABSORB, 0, 15000000));
    struct rollup_pass pass = {0};
    size_t count = 0;
    for (struct buf body = make_slice(&f, &pass); body.size > 0; body = make_slice(&f, &pass)) {
        EXPECT_OK(apply_slice(&f, &body));
        EXPECT_STR(buckets_of(&f, query, NULL), "a 0 13000 13000\nb 0 9000 9000\n");
        REQUIRE(count++ < 100);
    }
    EXPECT(count > 1);
    EXPECT_UINT(state_of(&f, query.rollup_id)->coverage.count, 0);
    fixture_close(&f);
}
