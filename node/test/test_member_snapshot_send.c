/* SPDX-License-Identifier: Apache-2.0 */
/* What a node that gives a checkpoint to others has in memory for it. */
#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "node/member/member_internal.h"
#include "node/test/solo.h"
#include "proto/tidemark/peer/v1/peer.pb-c.h"
#include "testkit/fake_disk_damage.h"
#include "testkit/test.h"
#include "tsdb/tsdb_install.h"

enum { PEER = 77, QUESTIONS = 100, CHUNKS_MAX = 8 };

/* A node whose pool stands still, and another one that is connected to it. */
static void open_with_peer(struct solo *s)
{
    solo_open(s, (struct solo_options){.wal_level = 3});
    solo_run(s, 1500);
    EXPECT_OK(solo_make_table(s));
    EXPECT_OK(solo_propose(s, COMMAND_CHECKPOINT, (struct bytes){0}));
    solo_run(s, 1000);
    struct peer_hello hello = {.directory_id = PEER,
                               .start_counter = 1,
                               .nonce = 5,
                               .cluster_id = member_status(s->member).cluster_id};
    (void)snprintf(hello.name, sizeof hello.name, "n2");
    member_peer_up(s->member, &hello);
    s->hold[LANE_POOL] = true;
    s->sent_count = 0;
}

static void send(struct solo *s, const Tidemark__Peer__V1__PeerMessage *message)
{
    struct buf b = {0};
    (void)tidemark__peer__v1__peer_message__pack(
        message, buf_extend(&b, tidemark__peer__v1__peer_message__get_packed_size(message)));
    member_peer_message(s->member, PEER, buf_bytes(&b));
    buf_deinit(&b);
}

/* 'file' "": the manifest of that checkpoint. */
static void ask_of(struct solo *s, uint64_t token, uint64_t index, char *file, uint64_t offset)
{
    Tidemark__Peer__V1__FetchQuestion question;
    Tidemark__Peer__V1__PeerMessage message;
    tidemark__peer__v1__fetch_question__init(&question);
    tidemark__peer__v1__peer_message__init(&message);
    question.token = token;
    question.file = file;
    question.index = index;
    question.offset = offset;
    question.size_max = 1 << 30;
    message.body_case = TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_FETCH_QUESTION;
    message.fetch_question = &question;
    send(s, &message);
}

static void ask_for(struct solo *s, uint64_t token, char *file, uint64_t offset)
{
    ask_of(s, token, member_status(s->member).checkpoint_index, file, offset);
}

static void ask_at(struct solo *s, uint64_t token, uint64_t offset)
{
    char manifest[] = "";
    ask_for(s, token, manifest, offset);
}

static void ask(struct solo *s, uint64_t token)
{
    ask_at(s, token, 0);
}

static size_t count_jobs(const struct job_queue *q)
{
    size_t count = 0;
    for (const struct job *j = q->first; j != NULL; j = j->next) {
        count++;
    }
    return count;
}

TEST(member_snapshot_send, few_chunks_are_in_memory_however_many_are_asked_for)
{
    struct solo s;
    open_with_peer(&s);
    for (uint64_t i = 1; i <= QUESTIONS; i++) {
        ask(&s, i);
    }
    EXPECT_UINT(count_jobs(&s.lanes[LANE_POOL]), CHUNKS_MAX);
    EXPECT_UINT(s.sent_count, QUESTIONS - CHUNKS_MAX); /* "ask again" */
    Tidemark__Peer__V1__PeerMessage *last =
        tidemark__peer__v1__peer_message__unpack(NULL, s.sent.size, s.sent.data);
    REQUIRE(last != NULL);
    EXPECT_UINT(last->fetch_answer->token, QUESTIONS);
    EXPECT(last->fetch_answer->wait_ms > 0);
    tidemark__peer__v1__peer_message__free_unpacked(last, NULL);

    s.hold[LANE_POOL] = false;
    while (solo_turn(&s)) {
    }
    EXPECT(s.sent_count >= QUESTIONS);
    ask(&s, QUESTIONS + 1);
    while (solo_turn(&s)) {
    }
    last = tidemark__peer__v1__peer_message__unpack(NULL, s.sent.size, s.sent.data);
    REQUIRE(last != NULL);
    EXPECT_UINT(last->fetch_answer->wait_ms, 0);
    EXPECT_UINT(last->fetch_answer->data.len, last->fetch_answer->file_size);
    tidemark__peer__v1__peer_message__free_unpacked(last, NULL);
    solo_close(&s);
}

/* The rate may be raised while it waits. */
TEST(member_snapshot_send, who_is_put_off_may_soon_ask_again_however_low_the_rate)
{
    struct solo s;
    open_with_peer(&s);
    EXPECT_OK(solo_set(&s, "ts.snapshot.rate", "1"));
    rate_limiter_take(&s.member->snapshot.sender.limiter, s.member->now_ms, LIMIT_CHUNK_SIZE_MAX,
                      1);
    ask(&s, 1);
    Tidemark__Peer__V1__PeerMessage *last =
        tidemark__peer__v1__peer_message__unpack(NULL, s.sent.size, s.sent.data);
    REQUIRE(last != NULL);
    EXPECT_UINT(last->fetch_answer->token, 1);
    EXPECT(last->fetch_answer->wait_ms > 0);
    EXPECT(last->fetch_answer->wait_ms <= 1000);
    tidemark__peer__v1__peer_message__free_unpacked(last, NULL);
    solo_close(&s);
}

static void expect_answer(struct solo *s, uint64_t token, char *file, bool gone)
{
    ask_for(s, token, file, 0);
    while (solo_turn(s)) {
    }
    Tidemark__Peer__V1__PeerMessage *m =
        tidemark__peer__v1__peer_message__unpack(NULL, s->sent.size, s->sent.data);
    REQUIRE(m != NULL);
    REQUIRE(m->body_case == TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_FETCH_ANSWER);
    EXPECT_UINT(m->fetch_answer->token, token);
    EXPECT_INT(m->fetch_answer->gone, gone);
    EXPECT_UINT(m->fetch_answer->file_size, 0);
    EXPECT_UINT(m->fetch_answer->data.len, 0);
    tidemark__peer__v1__peer_message__free_unpacked(m, NULL);
}

/* safety-rules.md E4: a node whose twin is damaged would give up its whole checkpoint for it. */
TEST(member_snapshot_send, a_file_that_can_not_be_read_is_not_gone)
{
    static const enum fake_disk_call calls[] = {FAKE_DISK_OPEN, FAKE_DISK_READ};
    struct solo s;
    struct err e;
    char name[TSDB_NAME_SIZE];
    char path[IO_PATH_MAX];
    char manifest[] = "";
    open_with_peer(&s);
    s.hold[LANE_POOL] = false;
    for (size_t i = 0; i < 2; i++) {
        fake_disk_fail(
            s.disk, (struct fake_disk_fault){
                        .call = calls[i], .path = "/tsdb/checkpoint-", .nth = 1, .code = ERR_IO});
        expect_answer(&s, i + 1, manifest, false);
    }
    tsdb_manifest_name(member_status(s.member).checkpoint_index, name);
    REQUIRE_OK(io_join(path, "/data/tsdb", name, &e));
    REQUIRE_OK(io_unlink(fake_disk_io(s.disk), path, &e));
    expect_answer(&s, 3, manifest, true);
    solo_close(&s);
}

/* The same where somebody removed it: our state has it still, so nobody has merged it away. */
TEST(member_snapshot_send, a_part_that_is_missing_and_in_use_is_not_gone)
{
    struct solo s;
    struct err e;
    struct io_name *names = NULL;
    size_t count = 0;
    size_t parts = 0;
    char other[] = "part-00000000000000000000000000000000";
    open_with_peer(&s);
    s.hold[LANE_POOL] = false;
    EXPECT_OK(solo_write(&s, 1));
    EXPECT_OK(solo_propose(&s, COMMAND_CHECKPOINT, (struct bytes){0}));
    solo_run(&s, 1000);
    REQUIRE_OK(io_list(fake_disk_io(s.disk), "/data/tsdb", &names, &count, &e));
    for (size_t i = 0; i < count; i++) {
        char path[IO_PATH_MAX];
        if (strncmp(names[i].name, "part-", 5) == 0) {
            REQUIRE_OK(io_join(path, "/data/tsdb", names[i].name, &e));
            fake_disk_remove(s.disk, path);
            expect_answer(&s, ++parts, names[i].name, false);
        }
    }
    mem_free(names);
    EXPECT_UINT(parts, 1);
    expect_answer(&s, ++parts, other, true);
    solo_close(&s);
}

/* What is asked for next of that checkpoint's manifest is there. */
static bool gives(struct solo *s, uint64_t index)
{
    char manifest[] = "";
    ask_of(s, 1, index, manifest, 0);
    while (solo_turn(s)) {
    }
    Tidemark__Peer__V1__PeerMessage *m =
        tidemark__peer__v1__peer_message__unpack(NULL, s->sent.size, s->sent.data);
    REQUIRE(m != NULL);
    REQUIRE(m->body_case == TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_FETCH_ANSWER);
    bool there = !m->fetch_answer->gone && m->fetch_answer->data.len > 0;
    tidemark__peer__v1__peer_message__free_unpacked(m, NULL);
    return there;
}

static uint64_t make_checkpoint(struct solo *s)
{
    EXPECT_OK(solo_write(s, (int64_t)s->now_ms));
    EXPECT_OK(solo_propose(s, COMMAND_CHECKPOINT, (struct bytes){0}));
    solo_run(s, 1000);
    return member_status(s->member).checkpoint_index;
}

/* A list of a million series takes minutes at a low rate, and can't be resumed in another one: who
 * needs it would begin anew for ever. */
TEST(member_snapshot_send, a_checkpoint_stays_for_as_long_as_it_is_fetched)
{
    enum { CHECKPOINTS = 5, INTERVAL_MS = 10000 };
    struct solo s;
    open_with_peer(&s);
    s.hold[LANE_POOL] = false;
    EXPECT_OK(solo_set(&s, "ts.wal.checkpoint_interval", "10s"));
    uint64_t index = make_checkpoint(&s);
    for (unsigned i = 0; i < CHECKPOINTS; i++) {
        EXPECT(gives(&s, index));
        (void)make_checkpoint(&s);
    }
    EXPECT(gives(&s, index));
    uint64_t newest = member_status(s.member).checkpoint_index;
    EXPECT(gives(&s, newest)); /* it begins anew */
    solo_run(&s, 2 * INTERVAL_MS);
    EXPECT(!gives(&s, index)); /* though nothing has changed */
    solo_close(&s);
}

TEST(member_snapshot_send, a_full_disk_keeps_no_checkpoint_for_who_fetches_it)
{
    struct solo s;
    open_with_peer(&s);
    s.hold[LANE_POOL] = false;
    uint64_t index = make_checkpoint(&s);
    for (unsigned i = 0; i < 3; i++) {
        EXPECT(gives(&s, index));
        (void)make_checkpoint(&s);
    }
    fake_disk_set_capacity(s.disk, fake_disk_used(s.disk));
    solo_run(&s, 12000);
    EXPECT(!gives(&s, index));
    solo_close(&s);
}

/* Numbers that no node of ours ever says. */
TEST(member_snapshot_send, nonsense_of_another_node_does_no_harm)
{
    struct solo s;
    open_with_peer(&s);
    s.hold[LANE_POOL] = false;
    ask_at(&s, 1, UINT64_C(1) << 63);
    ask_at(&s, 2, INT64_MAX);
    ask_at(&s, 3, INT64_MAX / 2);
    Tidemark__Peer__V1__HelloStored stored;
    Tidemark__Peer__V1__PeerMessage message;
    tidemark__peer__v1__hello_stored__init(&stored);
    tidemark__peer__v1__peer_message__init(&message);
    stored.start_counter = UINT64_MAX;
    stored.cluster_id = member_status(s.member).cluster_id;
    message.body_case = TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_HELLO_STORED;
    message.hello_stored = &stored;
    send(&s, &message);
    solo_run(&s, 1000);
    EXPECT(!s.stopped);
    EXPECT(member_status(s.member).healthy);
    solo_close(&s);
}

/* Others compare it with theirs: one with the hash of another looks like a divergence. */
TEST(member_snapshot_send, a_checkpoint_is_told_with_its_own_hash)
{
    enum { CHECKPOINTS = 4, TURNS = 40 };
    struct solo s;
    struct solo_ask ask;
    uint64_t index = 0;
    uint64_t hash = 0;
    size_t told = 0;
    open_with_peer(&s);
    s.hold[LANE_POOL] = false;
    for (size_t i = 0; i < (size_t)CHECKPOINTS * TURNS; i++) {
        if (i % TURNS == 0) {
            const struct command command = {.kind = COMMAND_CHECKPOINT};
            EXPECT_OK(solo_write(&s, (int64_t)i));
            solo_ask_command(&s, &command, &ask);
        }
        s.hold[LANE_LOG] = i % 2 == 0;
        s.now_ms += 600; /* each time it tells how far it is */
        (void)solo_turn(&s);
        Tidemark__Peer__V1__PeerMessage *m =
            tidemark__peer__v1__peer_message__unpack(NULL, s.sent.size, s.sent.data);
        REQUIRE(m != NULL);
        if (m->body_case == TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_PROGRESS) {
            bool same = m->progress->checkpoint_index == index;
            EXPECT(told == 0 || same == (m->progress->manifest_low == hash));
            index = m->progress->checkpoint_index;
            hash = m->progress->manifest_low;
            told++;
        }
        tidemark__peer__v1__peer_message__free_unpacked(m, NULL);
    }
    EXPECT(told > TURNS);
    EXPECT(!s.stopped);
    solo_close(&s);
}
