/* SPDX-License-Identifier: Apache-2.0 */
/* cluster-tests/influx/influx_policies.py tests the statements that the setting refuses. */
#include "influxql/influx_sharing.h"

#include "testkit/test.h"

TEST(influx_sharing, the_longest_former_retention_stays)
{
    static const uint64_t cases[][2] = {{5, 5}, {3, 5}, {8, 8}, {0, 0}};
    static const char settings[] = "shared_tables\0"
                                   "1/5/m";
    struct catalog *c = catalog_new();
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct database d = {
            .name = "d", .retention_ms = cases[i][0], .settings_size = sizeof settings};
        struct buf request = {0};
        memcpy(d.settings, settings, sizeof settings);
        influx_sharing_put(c, &d, 6500000, &request);
        EXPECT(database_change_setting(buf_bytes(&request), &d, NULL) == ERR_OK);
        EXPECT_UINT(influx_sharing_of(&d).retention_ms, cases[i][1]);
        EXPECT_INT(influx_sharing_of(&d).until_ns, 7000000);
        buf_deinit(&request);
    }
    catalog_unref(c);
}

TEST(influx_sharing, a_malformed_setting_protects_nothing)
{
    static const char settings[] = "shared_tables\0m";
    struct database d = {.settings_size = sizeof settings};
    memcpy(d.settings, settings, sizeof settings);
    EXPECT_UINT(influx_sharing_of(&d).tables.size, 0);
}
