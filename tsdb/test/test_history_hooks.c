/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/tidemark/v1/admin.fields.h"
#include "tsdb/test/keep_fixture.h"

TEST(history_hooks, a_refresh_of_the_older_definition_is_refused)
{
    struct fixture f = open_keeping();
    struct buf slice = make_slice(&f, &(struct rollup_pass){0});
    struct buf body = {0};
    wire_put_str(&body, PB_ALTER_TABLE_REQUEST_DATABASE, "d");
    wire_put_str(&body, PB_ALTER_TABLE_REQUEST_TABLE, "m");
    wire_put_str(&body, PB_ALTER_TABLE_REQUEST_DROP, "x");
    EXPECT_OK(apply_body(&f, COMMAND_ALTER_TABLE, buf_bytes(&body)));
    EXPECT(apply_slice(&f, &slice) == ERR_STATE);
    (void)refresh(&f);
    expire(&f, 11000);
    EXPECT_STR(content(&f, finest_level(&f)->id), KEPT_BUCKETS);
    buf_deinit(&body);
    fixture_close(&f);
}
