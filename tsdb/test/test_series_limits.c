/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/series/series_limits.h"

#include "testkit/test.h"
#include "tsdb/test/fixture_series.h"

TEST(series_limits, the_refusal_names_the_table_and_tag_and_removal_makes_room)
{
    struct fixture f = open_with_files("65536");
    EXPECT_OK(create_table(&f, "n"));
    EXPECT_OK(set_setting(&f, "ts.series.max_count", "12"));
    EXPECT_OK(put_hosts(&f, 0, 10, 1));
    EXPECT_ERR(put_hosts_in(&f, "n", 0, 3, 1), ERR_FULL);
    EXPECT_STR(f.results.items[0].text,
               "cannot add series: the limit is 12; d.m has 10, and its tag host has 10 values: "
               "delete rows or raise ts.series.max_count");
    EXPECT_OK(set_setting(&f, "ts.series.max_count", "11"));
    EXPECT_OK(put_hosts(&f, 0, 10, 2));
    EXPECT_OK(delete_rows(&f, "rack", "0", 0, 10));
    remove_empty_series(&f);
    EXPECT_OK(put_hosts_in(&f, "n", 0, 5, 1));
    fixture_close(&f);
}

TEST(series_limits, version_1_keeps_its_limits)
{
    struct fixture f = fixture_open(false);
    const struct version *v = f.db->versions.current;
    EXPECT_UINT(series_limits_of(v->catalog, v->settings).count_max, 1048576);
    EXPECT_OK(raise_cluster_version(&f, CLUSTER_VERSION_2));
    v = f.db->versions.current;
    EXPECT_UINT(series_limits_of(v->catalog, v->settings).count_max, 20000000);
    fixture_close(&f);
}

TEST(series_limits, a_refusal_can_lose_the_name_of_another_table)
{
    static const char *const cases[][2] = {
        {"cannot add series: the limit is 2; d.a: delete rows or b for each table has 2, and its "
         "tag c has 2 values: delete rows or add memory",
         "cannot add series: the limit is 2: delete rows or add memory"},
        {"cannot add series: the limit is 2; d.m has 2, and i",
         "cannot add series: the limit is 2"},
        {"cannot add series: the limit is 2 for each table; d.m has 2",
         "cannot add series: the limit is 2 for each table; d.m has 2"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        char text[ERR_TEXT_SIZE];
        (void)snprintf(text, sizeof text, "%s", cases[i][0]);
        series_limits_hide_table(text, NULL);
        EXPECT_STR(text, cases[i][1]);
    }
}
