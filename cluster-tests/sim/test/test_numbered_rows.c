/* SPDX-License-Identifier: Apache-2.0 */
#include "sim/numbered_rows.h"

#include "sim/test/scene_case.h"
#include "testkit/test.h"

static void ignore_row_reply(struct member_request *r, const struct member_reply *reply)
{
    (void)r;
    EXPECT_OK(reply->code);
}

TEST(numbered_rows, only_the_written_rows_are_found)
{
    struct world *w = open_scene(&(struct world_options){.seed = 1, .versions = WORLD_NEWEST});
    struct node *others[2];
    struct node *leader = wait_for_leader(w, others);
    struct member_request request = {.done = ignore_row_reply};
    struct buf body = {0};
    numbered_row_put(&body, 5);
    member_propose(leader->member,
                   &(struct command){.kind = COMMAND_WRITE, .body = buf_bytes(&body)}, &request);
    world_run_for(w, WORLD_SECOND);
    bool has[NUMBERED_ROWS_MAX] = {0};
    numbered_rows_mark(others[0], has);
    for (size_t i = 0; i < NUMBERED_ROWS_MAX; i++) {
        EXPECT(has[i] == (i == 5));
    }
    buf_deinit(&body);
    world_destroy(w);
}
