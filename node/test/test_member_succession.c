/* SPDX-License-Identifier: Apache-2.0 */
/* What must not start a succession. The simulator's disasters play those that start. */
#include "node/member/membership/member_succession.h"

#include "node/test/solo.h"
#include "proto/cluster_version.h"
#include "testkit/test.h"

TEST(member_succession, a_notice_against_another_cluster_changes_nothing)
{
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 3});
    solo_run(&s, 1500);
    uint64_t id = member_status(s.member).directory_id;
    member_succession_hear(s.member, &(struct succession_notice){7, {1, {5}}, {1, {id}}, "b:1"});
    EXPECT_OK(solo_make_table(&s));
    solo_close(&s);
}

TEST(member_succession, the_node_itself_refuses_a_needless_or_malformed_request)
{
    struct solo s;
    struct err e;
    solo_open(&s, (struct solo_options){.wal_level = 3});
    solo_run(&s, 1500);
    uint64_t id = member_status(s.member).directory_id;
    Tidemark__V1__RecoverRequest request = TIDEMARK__V1__RECOVER_REQUEST__INIT;
    request.action = TIDEMARK__V1__RECOVER_ACTION__RECOVER_SEED;
    EXPECT(member_succession_act(s.member, &request, &e) == ERR_STATE);
    EXPECT_CONTAINS(e.text, "include this one");
    request.survivors = &id;
    request.n_survivors = 1;
    EXPECT(member_succession_act(s.member, &request, &e) == ERR_STATE);
    EXPECT_CONTAINS(e.text, "has a leader");
    EXPECT_OK(solo_make_table(&s));
    solo_close(&s);
}
