/* SPDX-License-Identifier: Apache-2.0 */
#include "node/service/readiness.h"

#include "testkit/test.h"

static struct member_status status_of(bool healthy, uint64_t commit, uint64_t applied)
{
    struct member_status s = {.healthy = healthy, .applied_index = applied};
    s.replica.commit_heard = commit;
    return s;
}

static void expect_checks(const struct readiness *r, const char *text)
{
    struct buf out = {0};
    readiness_put_checks(r, &out);
    buf_put_u8(&out, 0);
    EXPECT_STR((const char *)out.data, text);
    buf_deinit(&out);
}

TEST(readiness, node_that_serves_and_keeps_up_is_ready)
{
    struct readiness r;
    struct member_status s = status_of(true, 20000, 20000 - READINESS_LAG_MAX);
    readiness_judge(&s, false, &r);
    EXPECT(r.ready);
    EXPECT_STR(readiness_why(&r), "");
    expect_checks(&r, "[+]leader ok\n[+]applied ok\n[+]draining ok\n");
}

TEST(readiness, each_check_can_fail_and_says_why)
{
    struct readiness r;
    struct member_status s = status_of(false, 20001, 20000 - READINESS_LAG_MAX);
    readiness_judge(&s, true, &r);
    EXPECT(!r.ready);
    EXPECT_STR(readiness_why(&r), "no leader is known");
    expect_checks(&r, "[-]leader failed: no leader is known\n"
                      "[-]applied failed: 10001 committed changes are not applied\n"
                      "[-]draining failed: the node is stopping\n");
    s = status_of(true, 20001, 20000 - READINESS_LAG_MAX);
    readiness_judge(&s, false, &r);
    EXPECT(!r.ready);
    s = status_of(true, 0, 5); /* a node that applied what it does not yet know as committed */
    readiness_judge(&s, true, &r);
    EXPECT(!r.ready);
    EXPECT_STR(readiness_why(&r), "the node is stopping");
}

/* If the leader failed now, this node would not vote before its grace period ends. */
TEST(readiness, node_in_doubt_is_not_ready)
{
    struct readiness r;
    struct member_status s = status_of(true, 7, 7);
    s.in_doubt = true;
    readiness_judge(&s, false, &r);
    EXPECT(!r.ready);
    EXPECT_CONTAINS(readiness_why(&r), "after a power failure");
}

/* Reads go on there: no load balancer should turn them away. */
TEST(readiness, node_whose_disk_is_full_is_ready_but_not_healthy)
{
    struct readiness r;
    struct member_status s = status_of(true, 0, 0);
    EXPECT(readiness_is_healthy(&s, false));
    EXPECT(!readiness_is_healthy(&s, true));
    s.disk_full = true;
    EXPECT(!readiness_is_healthy(&s, false));
    readiness_judge(&s, false, &r);
    EXPECT(r.ready);
    s = status_of(true, READINESS_LAG_MAX + 1, 0);
    EXPECT(!readiness_is_healthy(&s, false));
}

TEST(readiness, own_words_of_the_node_are_the_reason)
{
    struct readiness r;
    struct member_status s = status_of(false, 0, 0);
    (void)memcpy(s.message, "cluster is forming, 1 of 3", 27);
    readiness_judge(&s, false, &r);
    EXPECT_STR(readiness_why(&r), "cluster is forming, 1 of 3");
}

TEST(readiness, a_stalled_follower_is_not_ready_however_small_its_lag)
{
    struct readiness r;
    struct member_status s = status_of(true, 270, 58);
    s.stalled = true;
    readiness_judge(&s, false, &r);
    EXPECT(!r.ready && !readiness_is_healthy(&s, false));
    EXPECT_STR(readiness_why(&r),
               "212 committed changes are not applied, and this node makes no progress");
    (void)memcpy(s.message, "the store is down", 18);
    readiness_judge(&s, false, &r);
    EXPECT_CONTAINS(readiness_why(&r), "makes no progress: the store is down");
}

TEST(readiness, a_contradiction_makes_a_node_unhealthy_but_leaves_it_ready)
{
    struct readiness r;
    struct member_status s = status_of(true, 0, 0);
    s.contradicted = true;
    readiness_judge(&s, false, &r);
    EXPECT(r.ready && !readiness_is_healthy(&s, false));
}

TEST(readiness, a_slow_or_stalled_node_is_unhealthy_and_only_a_lagging_one_is_not_ready)
{
    struct readiness r;
    struct member_status s = status_of(true, 5, 3);
    (void)memcpy(s.message, "check its disk", 15);
    for (unsigned i = 0; i < 2; i++) {
        s.sickness = (struct member_sickness){.is_slow = i == 0, .is_stalled = i == 1};
        readiness_judge(&s, false, &r);
        EXPECT(r.ready && !readiness_is_healthy(&s, false));
    }
    s.sickness.is_lagging = true;
    readiness_judge(&s, false, &r);
    EXPECT_STR(readiness_why(&r), "2 committed changes are not applied: check its disk");
}
