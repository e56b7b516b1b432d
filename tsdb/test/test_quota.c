/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/catalog/quota.h"

#include "proto/cluster_version.h"
#include "proto/tidemark/log/v1/log.fields.h"
#include "tsdb/test/fixture.h"

static enum err_code set_quota(struct fixture *f, const char *name, const char *value)
{
    struct buf body = {0};
    wire_put_str(&body, PB_DATABASE_SETTING_DATABASE, "d");
    wire_put_str(&body, PB_DATABASE_SETTING_NAME, name);
    wire_put_str(&body, PB_DATABASE_SETTING_VALUE, value);
    enum err_code code = apply_body(f, COMMAND_DATABASE_SETTING, buf_bytes(&body));
    buf_deinit(&body);
    return code;
}

TEST(quota, counts_the_series_of_all_tables_and_refuses_only_growth)
{
    struct fixture f = fixture_open(false);
    REQUIRE_OK(raise_cluster_version(&f, CLUSTER_VERSION_5));
    EXPECT_ERR(set_quota(&f, "max_series", "-1"), ERR_INVALID);
    EXPECT_OK(set_quota(&f, "max_series", "2"));
    EXPECT_OK(create_table(&f, "n"));
    EXPECT_OK(put(&f, "a", "1 1 - - -"));
    EXPECT_OK(put_in(&f, "n", "a", "1 1 - - -"));
    EXPECT_ERR(put(&f, "b", "1 1 - - -"), ERR_RANGE);
    EXPECT_OK(drop_table(&f, "n"));
    EXPECT_OK(put(&f, "b", "1 1 - - -"));
    EXPECT_OK(set_quota(&f, "max_series", "1"));
    EXPECT_OK(put(&f, "b", "2 1 - - -"));
    fixture_close(&f);
}

TEST(quota, has_no_effect_below_cluster_version_5)
{
    struct fixture f = fixture_open(false);
    REQUIRE_OK(raise_cluster_version(&f, CLUSTER_VERSION_4));
    EXPECT_OK(set_quota(&f, "max_tables", "1"));
    EXPECT_OK(create_table(&f, "n"));
    REQUIRE_OK(raise_cluster_version(&f, CLUSTER_VERSION_5));
    EXPECT_ERR(create_table(&f, "o"), ERR_RANGE);
    EXPECT_OK(retain(&f, 1000000));
    fixture_close(&f);
}
