/* SPDX-License-Identifier: Apache-2.0 */
/* A fenced node that needs no peer to commit. The simulator's disasters fence clusters. */
#include "node/member/membership/member_fence.h"

#include "node/member/membership/member_succession.h"
#include "node/test/solo.h"
#include "testkit/test.h"

TEST(member_fence, a_single_node_stays_fenced_and_has_its_whole_log_in_a_checkpoint)
{
    for (unsigned level = 1; level <= 3; level++) {
        struct solo s;
        test_context("level %u", level);
        solo_open(&s, (struct solo_options){.wal_level = level});
        solo_run(&s, 1500);
        solo_fill(&s, 5);
        struct member_status before = member_status(s.member);
        member_succession_hear(
            s.member,
            &(struct succession_notice){.cluster_id = 7, .replaced = {1, {before.cluster_id}}});
        solo_run(&s, 100);
        for (unsigned start = 0; start < 2; start++) {
            struct solo_ask ask;
            solo_crash(&s, start > 0);
            solo_start(&s);
            solo_run(&s, 3000);
            EXPECT(member_fence_is_readable(s.member));
            EXPECT_UINT(member_status(s.member).checkpoint_index, before.applied_index + 1);
            EXPECT(solo_write(&s, 9) == ERR_UNAVAILABLE);
            EXPECT_CONTAINS(s.text, "is fenced");
            member_read(s.member, true, 0, solo_request(&ask));
            EXPECT(ask.answered && ask.reply.code == ERR_OK);
            member_read(s.member, false, 0, solo_request(&ask));
            EXPECT(ask.answered && ask.reply.code == ERR_UNAVAILABLE);
        }
        solo_close(&s);
    }
}
