/* SPDX-License-Identifier: Apache-2.0 */
/* cluster-tests/backup/kept.py has the causes of SQL. */
#include "tsdb/kept/kept_search.h"

#include "tsdb/test/fixture.h"

enum { HOUR_MS = 3600 * 1000 };

static struct fixture open_collecting(uint32_t version, struct kept_causes *causes)
{
    struct fixture f = fixture_open(false);
    EXPECT_OK(raise_cluster_version(&f, version));
    EXPECT_OK(put(&f, "a,1,-", "10 1 - - -\n"));
    EXPECT_OK(checkpoint(&f, NULL));
    kept_search_collect(f.db, causes);
    return f;
}

TEST(kept_search, a_drop_counts_from_version_5_if_the_checkpoint_has_the_table)
{
    for (uint32_t version = 4; version <= 5; version++) {
        struct kept_causes causes = {0};
        struct fixture f = open_collecting(version, &causes);
        EXPECT_OK(create_table(&f, "scratch"));
        EXPECT_OK(drop_table(&f, "scratch"));
        EXPECT_OK(put(&f, "a,1,-", "20 1 - - -\n"));
        EXPECT_OK(drop_table(&f, "m"));
        EXPECT_UINT(causes.count, version - 4);
        for (size_t i = 0; i < causes.count; i++) {
            EXPECT_STR(causes.items[i].name, "m");
            EXPECT_UINT(causes.items[i].row_count, 2);
            EXPECT(causes.items[i].has_gap);
        }
        kept_causes_deinit(&causes);
        fixture_close(&f);
    }
}

TEST(kept_search, an_expiry_counts_only_if_it_is_overdue)
{
    for (uint64_t hours = 2; hours <= 3; hours++) {
        struct kept_causes causes = {0};
        struct fixture f = open_collecting(5, &causes);
        EXPECT_OK(retain(&f, HOUR_MS));
        expire(&f, hours * HOUR_MS);
        EXPECT_STR(scan_all(&f), "");
        REQUIRE(causes.count == hours - 1);
        EXPECT(causes.items[causes.count - 1].kind == (hours == 2 ? KEPT_RETENTION : KEPT_EXPIRY));
        kept_causes_deinit(&causes);
        fixture_close(&f);
    }
}
