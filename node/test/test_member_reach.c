/* SPDX-License-Identifier: Apache-2.0 */
/* What a node concludes from hellos. The simulator's disasters play the consequences. */
#include "node/member/membership/member_reach.h"

#include "node/test/solo.h"
#include "testkit/test.h"

static struct peer_hello hello_from(uint64_t cluster_id, const char *address)
{
    struct peer_hello h = {.protocol = PEER_PROTOCOL,
                           .cluster_id = cluster_id,
                           .directory_id = 77,
                           .start_counter = 1,
                           .nonce = 5,
                           .name = "n2"};
    (void)snprintf(h.peer_address, sizeof h.peer_address, "%s", address);
    return h;
}

static size_t count_answers(const struct solo *s)
{
    size_t count = 0;
    for (size_t i = 0; i < MEMBER_ANSWERS_MAX; i++) {
        count += member_reach_answer(s->member, i) != NULL ? 1 : 0;
    }
    return count;
}

TEST(member_reach, a_node_of_this_cluster_counts_until_it_is_silent_or_its_link_ends)
{
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 3});
    solo_run(&s, 1500);
    const struct peer_hello own = hello_from(member_status(s.member).cluster_id, "b:1");
    const struct peer_hello other = hello_from(own.cluster_id + 1, "b:1");
    member_peer_answered(s.member, &other);
    EXPECT_UINT(count_answers(&s), 0);
    member_peer_answered(s.member, &own);
    member_peer_answered(s.member, &own);
    solo_run(&s, 2500);
    EXPECT_UINT(count_answers(&s), 1);
    solo_run(&s, 1000);
    EXPECT_UINT(count_answers(&s), 0);
    member_peer_answered(s.member, &own);
    member_peer_up(s.member, &own);
    member_peer_down(s.member, own.directory_id);
    EXPECT_UINT(count_answers(&s), 0);
    solo_close(&s);
}

TEST(member_reach, only_an_unlisted_node_with_a_cluster_bars_the_founding)
{
    struct solo s;
    solo_open(&s, (struct solo_options){.peer_count = 2});
    solo_run(&s, 100);
    const struct peer_hello harmless[] = {hello_from(0, "z:1"), hello_from(7, "b:1")};
    for (size_t i = 0; i < 2; i++) {
        member_hello(s.member, 1, &harmless[i]);
        EXPECT(!member_reach_bars_founding(s.member));
    }
    const struct peer_hello survivor = hello_from(7, "z:1");
    member_hello(s.member, 1, &survivor);
    solo_run(&s, 10000);
    EXPECT(member_reach_bars_founding(s.member));
    struct member_status status = member_status(s.member);
    EXPECT_CONTAINS(status.message, "z:1 in --peers");
    solo_close(&s);
}
