/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/command_handlers.h"

#include "proto/cluster_version.h"
#include "tsdb/test/fixture.h"

TEST(command_handlers, every_kind_that_shares_entries_refuses_a_malformed_body)
{
    struct fixture f = fixture_open(false);
    EXPECT_OK(raise_cluster_version(&f, CLUSTER_VERSION_MAX));
    for (enum command_kind kind = 1; kind < COMMAND_KIND_COUNT; kind++) {
        test_context("%s", command_name(kind));
        if (!command_has(kind, COMMAND_STANDS_ALONE)) {
            EXPECT(apply_body(&f, kind, bytes_str("\xff\xff")) != ERR_OK);
        }
    }
    fixture_close(&f);
}
