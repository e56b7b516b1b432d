/* SPDX-License-Identifier: Apache-2.0 */
/* Leadership transfers that must be refused. The simulator runs those that
 * succeed. */
#include "node/test/solo.h"
#include "testkit/test.h"

static void expect_refused(struct solo *s, const char *name, enum err_code code, const char *text)
{
    struct solo_ask ask;
    member_transfer(s->member, name, solo_request(&ask));
    REQUIRE(ask.answered);
    EXPECT_ERR(ask.reply.code, code);
    EXPECT_CONTAINS(ask.text, text);
}

TEST(member_leadership, a_standalone_node_has_no_leadership_to_transfer)
{
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 2});
    expect_refused(&s, "", ERR_STATE, "a standalone node");
    solo_close(&s);
}

TEST(member_leadership, only_another_voter_can_take_over)
{
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 3});
    solo_run(&s, 1500);
    solo_add_standby(&s);
    struct member_status status = member_status(s.member);
    expect_refused(&s, "n2", ERR_NOT_FOUND, "'n2'");
    expect_refused(&s, "nobody", ERR_NOT_FOUND, "'nobody'");
    expect_refused(&s, status.name, ERR_STATE, status.name);
    EXPECT_OK(solo_make_table(&s));
    solo_close(&s);
}
