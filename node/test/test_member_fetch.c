/* SPDX-License-Identifier: Apache-2.0 */
#include "node/member/repair/member_fetch.h"

#include "base/crc32c.h"
#include "node/member/member_internal.h"
#include "node/test/solo.h"
#include "testkit/test.h"

enum { PEER = 78 };

static struct member_fetch start(struct solo *s)
{
    solo_open(s, (struct solo_options){.wal_level = 3});
    solo_run(s, 1500);
    struct peer_hello hello = {.directory_id = PEER,
                               .start_counter = 1,
                               .nonce = 5,
                               .cluster_id = member_status(s->member).cluster_id};
    member_peer_up(s->member, &hello);
    struct member_fetch f = {.peer_id = PEER, .index = 3, .offset = 10, .size = 4};
    member_fetch_start(s->member, &f);
    return f;
}

static Tidemark__Peer__V1__FetchAnswer answer_to(const struct member_fetch *f, size_t size)
{
    static uint8_t data[] = "abcdefgh";
    Tidemark__Peer__V1__FetchAnswer a;
    tidemark__peer__v1__fetch_answer__init(&a);
    a.token = f->token;
    a.offset = f->offset;
    a.data = (ProtobufCBinaryData){size, data};
    a.crc = crc32c(0, data, size);
    return a;
}

/* The peer reports its progress, as it does while its link works. */
static bool tick_after(struct solo *s, struct member_fetch *f, uint64_t ms)
{
    solo_run(s, ms);
    member_peer(s->member, PEER)->clock_at_ms = s->now_ms;
    return member_fetch_tick(s->member, f);
}

TEST(member_fetch, only_an_intact_response_to_the_request_ends_it)
{
    struct solo s;
    struct member_fetch f = start(&s);
    Tidemark__Peer__V1__FetchAnswer a = answer_to(&f, 4);
    EXPECT_INT(member_fetch_take(s.member, &f, PEER + 1, &a), FETCH_NOT_OURS);
    a.crc ^= 1;
    EXPECT_INT(member_fetch_take(s.member, &f, PEER, &a), FETCH_GOES_ON);
    EXPECT(tick_after(&s, &f, 1000));
    EXPECT_INT(member_fetch_take(s.member, &f, PEER, &a), FETCH_NOT_OURS);
    a = answer_to(&f, 5);
    EXPECT_INT(member_fetch_take(s.member, &f, PEER, &a), FETCH_GOES_ON);
    EXPECT(tick_after(&s, &f, 1000));
    a = answer_to(&f, 3);
    EXPECT_INT(member_fetch_take(s.member, &f, PEER, &a), FETCH_ENDED);
    EXPECT_INT(member_fetch_take(s.member, &f, PEER, &a), FETCH_NOT_OURS);
    solo_close(&s);
}

TEST(member_fetch, a_busy_peer_is_waited_for_and_a_silent_one_is_given_up)
{
    struct solo s;
    struct member_fetch f = start(&s);
    for (int i = 0; i < 10; i++) {
        Tidemark__Peer__V1__FetchAnswer a = answer_to(&f, 0);
        a.wait_ms = 1000;
        EXPECT_INT(member_fetch_take(s.member, &f, PEER, &a), FETCH_GOES_ON);
        EXPECT(tick_after(&s, &f, 1000));
    }
    EXPECT(tick_after(&s, &f, 4000));
    EXPECT(!tick_after(&s, &f, 1000));
    solo_close(&s);
}
