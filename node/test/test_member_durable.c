/* SPDX-License-Identifier: Apache-2.0 */
/* The setters of hard state and control file, and when a change is on disk. */
#include "node/member/member_durable.h"

#include "node/test/solo.h"
#include "testkit/test.h"

/* No replica runs at this level, so the test owns term and vote. */
static void open_standalone(struct solo *s)
{
    solo_open(s, (struct solo_options){.wal_level = 2});
    solo_run(s, 100);
}

TEST(member_durable, a_higher_term_clears_the_vote_and_a_lower_one_changes_nothing)
{
    struct solo s;
    open_standalone(&s);
    member_set_vote(s.member, 5, 77);
    EXPECT(!member_raise_term(s.member, 4));
    EXPECT(!member_raise_term(s.member, 5));
    EXPECT_UINT(member_hard(s.member)->voted_for, 77);
    EXPECT(member_raise_term(s.member, 6));
    EXPECT_UINT(member_hard(s.member)->term, 6);
    EXPECT_UINT(member_hard(s.member)->voted_for, 0);
    solo_close(&s);
}

TEST(member_durable, a_change_survives_a_power_failure_only_after_it_is_put)
{
    for (int put = 0; put < 2; put++) {
        struct solo s;
        open_standalone(&s);
        uint64_t before = member_hard(s.member)->term;
        member_set_vote(s.member, 5, 77);
        EXPECT_UINT(member_term_durable(s.member), before);
        if (put != 0) {
            member_put_hard(s.member);
        }
        solo_run(&s, 100);
        solo_crash(&s, true);
        solo_start(&s);
        EXPECT_UINT(member_hard(s.member)->term, put != 0 ? 5 : before);
        EXPECT_UINT(member_term_durable(s.member), put != 0 ? 5 : before);
        solo_close(&s);
    }
}

TEST(member_durable, a_committed_configuration_clears_a_pending_one_unless_that_is_newer)
{
    struct solo s;
    struct err e;
    open_standalone(&s);
    EXPECT_OK(member_set_pending_configuration(s.member, 9, bytes_str("nine"), &e));
    EXPECT_OK(member_set_committed_configuration(s.member, 8, bytes_str("eight"), &e));
    EXPECT_UINT(member_hard(s.member)->pending.index, 9);
    EXPECT_OK(member_set_committed_configuration(s.member, 9, bytes_str("nine"), &e));
    EXPECT_UINT(member_hard(s.member)->pending.index, 0);
    EXPECT_UINT(member_hard(s.member)->committed.index, 9);
    solo_close(&s);
}
