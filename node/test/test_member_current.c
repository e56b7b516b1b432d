/* SPDX-License-Identifier: Apache-2.0 */
#include "node/member/member_current.h"
#include "node/test/solo.h"
#include "testkit/test.h"

TEST(member_current, a_node_that_waits_for_its_peers_has_not_caught_up)
{
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 3, .peer_count = 3});
    solo_run(&s, 2000);
    EXPECT(!member_has_caught_up(s.member));
    EXPECT(!member_has_joined_before(s.member));
    solo_run(&s, MEMBER_CUT_OFF_MS);
    EXPECT(member_is_cut_off(s.member));
    solo_close(&s);
}

TEST(member_current, a_node_alone_catches_up_by_itself)
{
    for (unsigned level = 2; level <= 3; level++) {
        struct solo s;
        solo_open(&s, (struct solo_options){.wal_level = level});
        solo_run(&s, 2000);
        EXPECT(member_has_caught_up(s.member));
        EXPECT(member_has_joined_before(s.member));
        solo_run(&s, MEMBER_CUT_OFF_MS);
        EXPECT(!member_is_cut_off(s.member));
        solo_close(&s);
    }
}
