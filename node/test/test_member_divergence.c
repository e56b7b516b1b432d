/* SPDX-License-Identifier: Apache-2.0 */
/* What one node makes of what the others say of their checkpoints. Clusters in which they differ
 * are played in sim/test/test_divergence.c. */
#include "node/member/member_internal.h"
#include "node/test/solo.h"
#include "testkit/test.h"

enum { PEER = 100, OTHER = 101, ASK_MS = 1100 };

/* Of its newest checkpoint; what it does not say is 0. */
struct said {
    uint64_t index;
    uint64_t manifest;
    uint64_t reading_index;
    uint64_t read_index;
    struct hash128 content;
};

static void say(struct solo *s, uint64_t id, const struct said *said)
{
    Tidemark__Peer__V1__Progress progress;
    tidemark__peer__v1__progress__init(&progress);
    progress.checkpoint_index = said->index;
    progress.manifest_low = said->manifest;
    progress.reading_index = said->reading_index;
    progress.read_index = said->read_index;
    progress.content_low = said->content.low;
    progress.content_high = said->content.high;
    Tidemark__Peer__V1__PeerMessage message;
    tidemark__peer__v1__peer_message__init(&message);
    message.body_case = TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_PROGRESS;
    message.progress = &progress;
    solo_say(s, id, &message);
}

static uint64_t make_checkpoint(struct solo *s)
{
    EXPECT_OK(solo_write(s, (int64_t)s->now_ms));
    EXPECT_OK(solo_propose(s, COMMAND_CHECKPOINT, (struct bytes){0}));
    solo_run(s, ASK_MS);
    return member_status(s->member).checkpoint_index;
}

/* A leader, which commits alone whatever the configuration says, and voters that only say what
 * a test has them say. */
static void open_with_voters(struct solo *s, size_t count)
{
    solo_open(s, (struct solo_options){.wal_level = 3});
    solo_run(s, 1500);
    EXPECT_OK(solo_make_table(s));
    struct configuration *c = &s->member->configuration;
    for (size_t i = 0; i < count; i++) {
        c->servers[c->count++] = (struct server){.id = PEER + i, .role = SERVER_VOTER};
        solo_connect(s, PEER + i, i == 0 ? "n2" : "n3");
    }
}

/* Our manifest is worded in another way, and the others never read theirs. */
TEST(member_divergence, a_majority_that_agrees_without_us_holds_a_checkpoint)
{
    struct solo s;
    open_with_voters(&s, 2);
    uint64_t index = make_checkpoint(&s);
    EXPECT(index > 0);
    say(&s, PEER, &(struct said){.index = index, .manifest = 1});
    EXPECT_UINT(member_checkpoint_majority(s.member), 0);
    say(&s, OTHER, &(struct said){.index = index, .manifest = 2});
    EXPECT_UINT(member_checkpoint_majority(s.member), 0);
    say(&s, OTHER, &(struct said){.index = index, .manifest = 1});
    EXPECT_UINT(member_checkpoint_majority(s.member), index);
    solo_close(&s);
}

/* One checkpoint was compared, and says the same in other words. How many ms we read it. */
static uint64_t compare_once(struct solo *s, struct said *peer)
{
    enum { READ_MS = 1000 };
    peer->index = make_checkpoint(s);
    peer->reading_index = peer->index;
    peer->manifest = 1;
    s->hold[LANE_POOL] = true;
    say(s, PEER, peer);
    solo_run(s, READ_MS);
    s->hold[LANE_POOL] = false;
    solo_run(s, 0);
    EXPECT_UINT(s->member->divergence.read_index, peer->index);
    peer->content = s->member->divergence.content;
    return READ_MS;
}

/* ... to which a fifth of the time may go, on each node. */
TEST(member_divergence, who_reads_fast_waits_as_long_as_who_reads_slowly)
{
    enum { SLOW_MS = 10000 };
    struct solo s;
    struct said peer = {0};
    open_with_voters(&s, 1);
    uint64_t begun_ms = s.now_ms + compare_once(&s, &peer);
    solo_run(&s, SLOW_MS);
    say(&s, PEER, &peer);
    peer.read_index = peer.reading_index;
    peer.reading_index = 0;
    say(&s, PEER, &peer);
    uint64_t read_index = peer.index;
    uint64_t slow_ms = s.now_ms - begun_ms;
    peer.index = make_checkpoint(&s);
    while (s.member->divergence.read_index == read_index && s.now_ms < begun_ms + 10 * slow_ms) {
        say(&s, PEER, &peer);
        solo_run(&s, ASK_MS);
    }
    EXPECT(s.now_ms - begun_ms > 5 * slow_ms);
    EXPECT_UINT(s.member->divergence.read_index, peer.index);
    solo_close(&s);
}

/* Its files stay while they are read, also those of tables that somebody dropped for room. */
TEST(member_divergence, nothing_is_read_again_on_a_full_disk)
{
    struct solo s;
    struct said peer = {0};
    open_with_voters(&s, 1);
    (void)compare_once(&s, &peer);
    peer.read_index = peer.reading_index;
    peer.reading_index = 0;
    say(&s, PEER, &peer);
    uint64_t read_index = peer.index;
    solo_run(&s, 10 * ASK_MS);
    peer.index = make_checkpoint(&s);
    say(&s, PEER, &peer);
    EXPECT(solo_turn(&s)); /* it is opened */
    s.hold[LANE_POOL] = true;
    EXPECT(s.member->divergence.view != NULL);
    fake_disk_set_capacity(s.disk, fake_disk_used(s.disk));
    solo_run(&s, ASK_MS);
    say(&s, PEER, &peer);
    s.hold[LANE_POOL] = false;
    solo_run(&s, 0);
    EXPECT(s.member->divergence.view == NULL);
    EXPECT_UINT(s.member->divergence.read_index, read_index);
    solo_close(&s);
}
