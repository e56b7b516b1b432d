/* SPDX-License-Identifier: Apache-2.0 */
/* A node fetches a large manifest over a link with a delay and a bandwidth. */
#include "node/member/checkpoint/fetch_ahead.h"

#include "base/crc32c.h"
#include "node/member/member_internal.h"
#include "node/test/solo.h"
#include "testkit/test.h"

enum {
    PEER = 78,
    INDEX = 900,
    CHUNKS = 100,
    REQUESTS_MAX = 1000,
    ROUND_TRIP_MS = 30,
    LIMIT_MS = 60000
};

struct link {
    struct solo solo;  /* first: the host's context leads back to the link */
    uint64_t chunk_ms; /* how long one chunk occupies the link */
    size_t lost;       /* the number of a request that gets no response, or 0 */
    uint64_t busy_ms;
    struct {
        uint64_t token;
        uint64_t offset;
        uint64_t due_ms;
    } requests[REQUESTS_MAX];
    size_t asked;
    size_t answered;
    size_t open_max;
};

static bool take_request(void *context, uint64_t peer_id, struct bytes message)
{
    struct link *l = context;
    Tidemark__Peer__V1__PeerMessage *p =
        tidemark__peer__v1__peer_message__unpack(NULL, message.size, message.data);
    CHECK(p != NULL);
    if (p->body_case == TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_FETCH_QUESTION &&
        p->fetch_question->size_max > 0) {
        CHECK(l->asked < REQUESTS_MAX);
        l->busy_ms = (l->busy_ms > l->solo.now_ms ? l->busy_ms : l->solo.now_ms) + l->chunk_ms;
        l->requests[l->asked].token = p->fetch_question->token;
        l->requests[l->asked].offset = p->fetch_question->offset;
        l->requests[l->asked++].due_ms = l->busy_ms + ROUND_TRIP_MS;
        l->open_max = l->asked - l->answered > l->open_max ? l->asked - l->answered : l->open_max;
    }
    tidemark__peer__v1__peer_message__free_unpacked(p, NULL);
    return peer_id == PEER;
}

static void respond(struct link *l)
{
    static uint8_t data[LIMIT_CHUNK_SIZE_MAX];
    Tidemark__Peer__V1__FetchAnswer a;
    tidemark__peer__v1__fetch_answer__init(&a);
    a.token = l->requests[l->answered].token;
    a.offset = l->requests[l->answered++].offset;
    a.index = INDEX;
    a.file_size = 2 * sizeof data * CHUNKS;
    a.data = (ProtobufCBinaryData){sizeof data, data};
    a.crc = crc32c(0, data, sizeof data);
    if (l->answered != l->lost) {
        fetch_ahead_response(l->solo.member, PEER, &a);
    }
}

/* Returns the simulated milliseconds that CHUNKS chunks take. */
static uint64_t fetch(struct link *l)
{
    struct solo *s = &l->solo;
    solo_open(s, (struct solo_options){.wal_level = 3});
    solo_run(s, 1500);
    solo_connect(s, PEER, "n2");
    CHECK(s->member->host.context == l);
    s->member->host.send = take_request;
    member_install_start(s->member, PEER, INDEX, 1, false);
    uint64_t ms = 0;
    for (; ms < LIMIT_MS && member_snapshot(s->member).size_fetched / LIMIT_CHUNK_SIZE_MAX < CHUNKS;
         ms++) {
        member_peer(s->member, PEER)->clock_at_ms = ++s->now_ms;
        solo_run(s, 0);
        if (l->answered < l->asked && l->requests[l->answered].due_ms <= s->now_ms) {
            respond(l);
        }
    }
    solo_close(s);
    return ms;
}

TEST(fetch_ahead, fills_a_long_link_within_its_window)
{
    struct link l = {.chunk_ms = 2};
    EXPECT(fetch(&l) < CHUNKS * l.chunk_ms + UINT64_C(5) * ROUND_TRIP_MS);
    EXPECT(l.open_max <= FETCH_AHEAD_CHUNKS_MAX + 1);
}

TEST(fetch_ahead, fills_a_narrow_link_without_a_long_queue)
{
    struct link l = {.chunk_ms = 100};
    EXPECT(fetch(&l) < CHUNKS * l.chunk_ms * 11 / 10);
    EXPECT(l.open_max <= 8);
}

TEST(fetch_ahead, asks_again_for_a_lost_chunk)
{
    struct link l = {.chunk_ms = 2, .lost = 40};
    EXPECT(fetch(&l) < 2000);
}
