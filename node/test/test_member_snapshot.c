/* SPDX-License-Identifier: Apache-2.0 */
/* A node that takes a checkpoint while disks are slow, full, or hold less than they
 * should. Whole clusters are played in sim/test/test_snapshot.c. */
#include <stdio.h>
#include <string.h>

#include "base/crc32c.h"
#include "base/mem.h"
#include "base/random.h"
#include "node/member/member_internal.h"
#include "node/test/solo.h"
#include "testkit/fake_disk_damage.h"
#include "testkit/test.h"
#include "tsdb/test/verify_files.h"
#include "tsdb/tsdb_install.h"
#include "tsdb/tsdb_repair.h"

enum { LEADER = 77, OTHER = 78, CHECKPOINTS = 3, ROWS = 400, STEP_MS = 5, LIMIT_MS = 60000 };

struct scene {
    struct solo giver; /* whose disk both peers read from */
    struct solo taker;
    uint64_t index; /* of the checkpoint */
    size_t sent_count;
    size_t files_given;
    char file[TSDB_NAME_SIZE]; /* the last one */
    uint32_t wait_ms;          /* the next answer says so; once */
    bool cut_short;            /* the parts of OTHER */
    size_t chunk_size;         /* of an answer, at most; 0: all there is */
    uint64_t answer_ms;        /* that each one takes ... */
    bool link_is_slow;         /* ... on its way: nothing else comes meanwhile */
    size_t repeats;            /* of questions, before their answer came */
};

static void add_peer(struct solo *s, uint64_t id, uint64_t checkpoint_index)
{
    struct peer_hello hello = {.directory_id = id,
                               .start_counter = 1,
                               .nonce = 5,
                               .cluster_id = member_status(s->member).cluster_id};
    (void)snprintf(hello.name, sizeof hello.name, "n%u", (unsigned)id);
    member_peer_up(s->member, &hello);
    member_peer(s->member, id)->checkpoint_index = checkpoint_index;
}

static void start(struct scene *s)
{
    member_install_start(s->taker.member, LEADER, s->index, 1, false);
}

static void make_checkpoint(struct scene *s)
{
    EXPECT_OK(solo_propose(&s->giver, COMMAND_CHECKPOINT, (struct bytes){0}));
    solo_run(&s->giver, 1000);
    s->index = member_status(s->giver.member).checkpoint_index;
}

/* A checkpoint with a new part, whose rows take their bytes. */
static void make_part(struct scene *s, struct random *random)
{
    for (size_t i = 0; i < ROWS; i++) {
        EXPECT_OK(solo_write(&s->giver, (int64_t)random_below(random, UINT64_C(1) << 40)));
    }
    make_checkpoint(s);
}

/* What is taken is not put to use: a view is open. */
static void open_scene(struct scene *s)
{
    *s = (struct scene){0};
    struct random random = random_seeded(3);
    solo_open(&s->giver, (struct solo_options){.wal_level = 3});
    solo_run(&s->giver, 1500);
    EXPECT_OK(solo_make_table(&s->giver));
    for (size_t i = 0; i < CHECKPOINTS; i++) {
        make_part(s, &random);
    }
    solo_open(&s->taker, (struct solo_options){.wal_level = 3});
    solo_run(&s->taker, 1500);
    add_peer(&s->taker, LEADER, 0);
    member_view_opened(s->taker.member);
}

static void close_scene(struct scene *s)
{
    EXPECT(!s->taker.stopped);
    member_view_closed(s->taker.member);
    solo_close(&s->taker);
    solo_close(&s->giver);
}

static void answer(struct scene *s, uint64_t peer, const Tidemark__Peer__V1__FetchQuestion *q)
{
    Tidemark__Peer__V1__FetchAnswer a;
    Tidemark__Peer__V1__PeerMessage message;
    char name[TSDB_NAME_SIZE];
    char path[IO_PATH_MAX];
    struct buf file = {0};
    struct buf packed = {0};
    struct err e;
    tidemark__peer__v1__fetch_answer__init(&a);
    tidemark__peer__v1__peer_message__init(&message);
    a.index = q->for_repair ? s->index : q->index;
    tsdb_manifest_name(a.index, name);
    REQUIRE_OK(io_join(path, "/data/tsdb", q->file[0] == '\0' ? name : q->file, &e));
    a.gone = !fake_disk_has(s->giver.disk, path);
    if (!a.gone) {
        REQUIRE_OK(io_read_file(fake_disk_io(s->giver.disk), path, LIMIT_MIB, &file, &e));
    }
    file.size -= s->cut_short && peer == OTHER ? 10 : 0;
    a.token = q->token;
    a.offset = q->offset;
    a.file_size = file.size;
    a.wait_ms = s->wait_ms;
    if (a.wait_ms == 0 && q->offset < file.size) {
        a.data.data = file.data + q->offset;
        a.data.len = file.size - q->offset;
        a.data.len = s->chunk_size > 0 && a.data.len > s->chunk_size ? s->chunk_size : a.data.len;
    }
    a.crc = crc32c(0, a.data.data, a.data.len);
    message.body_case = TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_FETCH_ANSWER;
    message.fetch_answer = &a;
    (void)tidemark__peer__v1__peer_message__pack(
        &message, buf_extend(&packed, tidemark__peer__v1__peer_message__get_packed_size(&message)));
    member_peer_message(s->taker.member, peer, buf_bytes(&packed));
    buf_deinit(&packed);
    buf_deinit(&file);
}

/* NULL: nothing was asked since the last time. */
static Tidemark__Peer__V1__PeerMessage *take_question(struct scene *s)
{
    if (s->taker.sent_count == s->sent_count) {
        return NULL;
    }
    s->sent_count = s->taker.sent_count;
    Tidemark__Peer__V1__PeerMessage *m =
        tidemark__peer__v1__peer_message__unpack(NULL, s->taker.sent.size, s->taker.sent.data);
    REQUIRE(m != NULL);
    if (m->body_case == TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_FETCH_QUESTION &&
        m->fetch_question->size_max > 0) {
        return m;
    }
    tidemark__peer__v1__peer_message__free_unpacked(m, NULL);
    return NULL;
}

/* Who is connected tells how far it is, unless its link is busy. */
static void step(struct scene *s, bool busy)
{
    struct member *m = s->taker.member;
    s->taker.now_ms += STEP_MS;
    for (size_t i = 0; i < m->peers.count && !busy; i++) {
        m->peers.items[i].clock_at_ms = s->taker.now_ms;
    }
    solo_run(&s->taker, 0);
}

/* Nobody answers. How often the taker asks (again). */
static size_t run_unanswered(struct scene *s, uint64_t ms)
{
    size_t count = 0;
    for (uint64_t passed = 0; passed < ms; passed += STEP_MS) {
        step(s, s->link_is_slow);
        Tidemark__Peer__V1__PeerMessage *m = take_question(s);
        count += m != NULL ? 1 : 0;
        tidemark__peer__v1__peer_message__free_unpacked(m, NULL);
    }
    return count;
}

/* Both answer; the taker heeds the one that it asked. */
static void answer_question(struct scene *s)
{
    Tidemark__Peer__V1__PeerMessage *m = take_question(s);
    if (m == NULL) {
        return;
    }
    s->repeats += run_unanswered(s, s->answer_ms);
    answer(s, OTHER, m->fetch_question);
    answer(s, LEADER, m->fetch_question);
    s->wait_ms = 0;
    if (m->fetch_question->file[0] != '\0') {
        (void)snprintf(s->file, sizeof s->file, "%s", m->fetch_question->file);
        s->files_given++;
    }
    tidemark__peer__v1__peer_message__free_unpacked(m, NULL);
}

static void run_for(struct scene *s, uint64_t ms)
{
    for (uint64_t passed = 0; passed < ms && !s->taker.stopped; passed += STEP_MS) {
        step(s, false);
        answer_question(s);
    }
}

static void run_until_given(struct scene *s, size_t files)
{
    for (uint64_t passed = 0; passed < LIMIT_MS && s->files_given < files; passed += STEP_MS) {
        run_for(s, STEP_MS);
    }
    EXPECT_UINT(s->files_given, files);
}

static bool is_taken(struct scene *s)
{
    char name[TSDB_NAME_SIZE];
    char path[IO_PATH_MAX];
    struct err e;
    tsdb_manifest_name(s->index, name);
    REQUIRE_OK(io_join(path, "/data/tsdb", name, &e));
    struct member_snapshot taken = member_snapshot(s->taker.member);
    return taken.index == s->index && taken.progress.files_done == CHECKPOINTS &&
           fake_disk_has(s->taker.disk, path);
}

/* --- who is silent --- */

TEST(member_snapshot, a_giver_is_not_silent_while_the_taker_is_at_work)
{
    struct scene s;
    open_scene(&s);
    start(&s);
    run_until_given(&s, 1);
    s.taker.hold[LANE_POOL] = true; /* a large part is read back and synced */
    run_for(&s, 8000);
    s.taker.hold[LANE_POOL] = false;
    run_for(&s, 5000);
    EXPECT(is_taken(&s));
    close_scene(&s);
}

TEST(member_snapshot, a_giver_that_asks_for_patience_is_not_silent)
{
    struct scene s;
    open_scene(&s);
    start(&s);
    run_until_given(&s, 1);
    s.wait_ms = 8000;
    run_for(&s, 15000);
    EXPECT(is_taken(&s));
    close_scene(&s);
}

/* It asks for patience again and again, for longer than a giver may be silent. */
TEST(member_snapshot, a_slow_pace_makes_no_giver_silent)
{
    struct scene s;
    open_scene(&s);
    start(&s);
    run_until_given(&s, 1);
    for (size_t i = 0; i < 10; i++) {
        s.wait_ms = 1000;
        run_for(&s, 1000);
    }
    EXPECT(!is_taken(&s));
    run_for(&s, 3000);
    EXPECT(is_taken(&s));
    close_scene(&s);
}

/* Its own settings are those of before it was away. */
TEST(member_snapshot, the_giver_alone_sets_the_pace)
{
    struct scene s;
    open_scene(&s);
    EXPECT_OK(solo_set(&s.taker, "ts.snapshot.rate", "300"));
    start(&s);
    run_for(&s, 2000);
    EXPECT(is_taken(&s));
    close_scene(&s);
}

/* What it asks again comes too, and is in the way of all else. */
TEST(member_snapshot, a_link_may_take_longer_for_a_chunk_than_a_giver_may_be_silent)
{
    struct scene s;
    open_scene(&s);
    s.answer_ms = 8000;
    s.link_is_slow = true;
    start(&s);
    run_for(&s, 5000);
    EXPECT(is_taken(&s));
    EXPECT_UINT(s.repeats, 0);
    close_scene(&s);
}

TEST(member_snapshot, an_answer_counts_that_comes_after_the_question_was_repeated)
{
    struct scene s;
    open_scene(&s);
    s.answer_ms = 3000;
    start(&s);
    run_for(&s, 5000);
    EXPECT(is_taken(&s));
    EXPECT(s.repeats > 0);
    close_scene(&s);
}

TEST(member_snapshot, a_giver_that_is_silent_is_asked_no_more)
{
    struct scene s;
    open_scene(&s);
    start(&s);
    run_until_given(&s, 1);
    (void)run_unanswered(&s, 8000);
    EXPECT_UINT(member_snapshot(s.taker.member).index, 0);
    close_scene(&s);
}

/* --- who has less than it should --- */

TEST(member_snapshot, a_part_that_is_too_short_is_taken_from_another_node)
{
    struct scene s;
    open_scene(&s);
    add_peer(&s.taker, OTHER, s.index); /* is asked first: it does not lead */
    s.cut_short = true;
    start(&s);
    run_for(&s, 20000);
    EXPECT(is_taken(&s));
    close_scene(&s);
}

/* The giver makes another one meanwhile, with another manifest. */
TEST(member_snapshot, a_repair_takes_the_checkpoint_that_it_began_with)
{
    struct scene s;
    open_scene(&s);
    uint64_t index = s.index;
    s.chunk_size = 100;
    member_install_start(s.taker.member, LEADER, index, 1, true);
    run_for(&s, STEP_MS);
    EXPECT(member_snapshot(s.taker.member).size_fetched > 0);
    EXPECT_UINT(member_snapshot(s.taker.member).progress.files, 0);
    EXPECT_OK(solo_write(&s.giver, 1));
    make_checkpoint(&s);
    EXPECT(s.index > index);
    run_for(&s, 20000);
    s.index = index;
    EXPECT(is_taken(&s));
    close_scene(&s);
}

/* --- a disk that is full for a while --- */

static void expect_taken_once_there_is_room(struct scene *s, struct fake_disk_fault fault)
{
    fault.for_ever = true;
    fault.code = ERR_NO_SPACE;
    fake_disk_fail(s->taker.disk, fault);
    start(s);
    run_for(s, 10000);
    EXPECT(!is_taken(s));
    EXPECT(!s->taker.stopped);
    EXPECT(fake_disk_faults_seen(s->taker.disk) > 1); /* it tries again */
    fake_disk_clear_faults(s->taker.disk);
    run_for(s, 5000);
    EXPECT(is_taken(s));
}

TEST(member_snapshot, waits_for_room_wherever_the_disk_is_full)
{
    static const struct fake_disk_fault faults[] = {
        {.call = FAKE_DISK_WRITE, .path = ".partial", .nth = 2},
        {.call = FAKE_DISK_OPEN, .path = ".partial", .nth = 2},
        {.call = FAKE_DISK_RENAME, .path = ".partial", .nth = 2},
        {.call = FAKE_DISK_WRITE, .path = "/tsdb/checkpoint-", .nth = 1},
    };
    for (size_t i = 0; i < sizeof faults / sizeof faults[0]; i++) {
        test_context("fault %zu", i);
        struct scene s;
        open_scene(&s);
        expect_taken_once_there_is_room(&s, faults[i]);
        close_scene(&s);
    }
}

/* As after a restart: all parts are here, only the manifest finds no room. */
TEST(member_snapshot, waits_for_room_for_the_manifest_alone)
{
    struct scene s;
    struct err e;
    char name[TSDB_NAME_SIZE];
    char path[IO_PATH_MAX];
    open_scene(&s);
    start(&s);
    run_for(&s, 5000);
    EXPECT(is_taken(&s));
    tsdb_manifest_name(s.index, name);
    REQUIRE_OK(io_join(path, "/data/tsdb", name, &e));
    REQUIRE_OK(io_unlink(fake_disk_io(s.taker.disk), path, &e));
    size_t given = s.files_given;
    expect_taken_once_there_is_room(
        &s, (struct fake_disk_fault){.call = FAKE_DISK_WRITE, .path = "/checkpoint-", .nth = 1});
    EXPECT_UINT(s.files_given, given);
    close_scene(&s);
}

TEST(member_snapshot, a_part_that_vanished_meanwhile_is_taken_again)
{
    struct scene s;
    struct err e;
    char path[IO_PATH_MAX];
    open_scene(&s);
    start(&s);
    run_until_given(&s, CHECKPOINTS - 1);
    solo_run(&s.taker, 0);
    REQUIRE_OK(io_join(path, "/data/tsdb/incoming", s.file, &e));
    REQUIRE_OK(io_unlink(fake_disk_io(s.taker.disk), path, &e));
    run_for(&s, 5000);
    EXPECT(is_taken(&s));
    EXPECT_UINT(s.files_given, CHECKPOINTS + 1);
    close_scene(&s);
}

/* --- what is left of it --- */

static size_t count_fetched(struct scene *s)
{
    struct io_name *names = NULL;
    size_t count = 0;
    struct err e;
    REQUIRE_OK(io_list(fake_disk_io(s->taker.disk), "/data/tsdb/incoming", &names, &count, &e));
    mem_free(names);
    return count;
}

/* It is of use to the next attempt, until the node gets on by the log. */
TEST(member_snapshot, what_was_fetched_in_vain_goes_with_the_next_checkpoint)
{
    struct scene s;
    open_scene(&s);
    EXPECT_OK(solo_make_table(&s.taker));
    start(&s);
    run_until_given(&s, 1);
    (void)run_unanswered(&s, 8000);
    EXPECT_UINT(member_snapshot(s.taker.member).index, 0);
    EXPECT(count_fetched(&s) > 0);
    EXPECT_OK(solo_propose(&s.taker, COMMAND_CHECKPOINT, (struct bytes){0}));
    solo_run(&s.taker, 1000);
    EXPECT_UINT(count_fetched(&s), 0);
    close_scene(&s);
}

TEST(member_snapshot, a_checkpoint_that_was_begun_before_leaves_what_was_fetched)
{
    struct scene s;
    open_scene(&s);
    EXPECT_OK(solo_make_table(&s.taker));
    start(&s);
    run_until_given(&s, 1);
    s.taker.hold[LANE_POOL] = true;
    EXPECT_OK(solo_propose(&s.taker, COMMAND_CHECKPOINT, (struct bytes){0}));
    EXPECT(member_install_drop(s.taker.member));
    s.taker.hold[LANE_POOL] = false;
    solo_run(&s.taker, 1000);
    EXPECT(member_status(s.taker.member).checkpoint_index > 0);
    EXPECT(count_fetched(&s) > 0);
    close_scene(&s);
}

/* What it removes was found out before the files came. */
TEST(member_snapshot, the_clean_of_our_own_checkpoint_leaves_what_comes_in)
{
    struct scene s;
    open_scene(&s);
    EXPECT_OK(solo_make_table(&s.taker));
    s.taker.hold[LANE_POOL] = true;
    EXPECT_OK(solo_propose(&s.taker, COMMAND_CHECKPOINT, (struct bytes){0}));
    s.taker.hold[LANE_APPLY] = true;
    s.taker.hold[LANE_POOL] = false;
    solo_run(&s.taker, 0);
    EXPECT(s.taker.member->checkpointer.cleaning);
    start(&s);
    run_for(&s, 5000);
    s.taker.hold[LANE_APPLY] = false;
    run_for(&s, 5000);
    EXPECT(is_taken(&s));
    close_scene(&s);
}

/* --- putting it in place --- */

static void use(struct scene *s)
{
    member_view_closed(s->taker.member);
    solo_run(&s->taker, 100);
}

static size_t count_files(struct scene *s, const char *start)
{
    struct io_name *names = NULL;
    size_t count = 0;
    size_t found = 0;
    struct err e;
    REQUIRE_OK(io_list(fake_disk_io(s->taker.disk), "/data/tsdb", &names, &count, &e));
    for (size_t i = 0; i < count; i++) {
        found += strncmp(names[i].name, start, strlen(start)) == 0 ? 1 : 0;
    }
    mem_free(names);
    return found;
}

/* No checkpoint of its own may come for long, and the next one of a peer needs the room. */
TEST(member_snapshot, what_it_replaces_is_removed_at_once)
{
    struct scene s;
    struct err e;
    unsigned parts = 0;
    open_scene(&s);
    EXPECT_OK(solo_make_table(&s.taker));
    EXPECT_OK(solo_write(&s.taker, 1));
    EXPECT_OK(solo_propose(&s.taker, COMMAND_CHECKPOINT, (struct bytes){0}));
    solo_run(&s.taker, 1000);
    EXPECT_UINT(count_files(&s, "part-"), 1);
    start(&s);
    run_for(&s, 5000);
    EXPECT_UINT(count_files(&s, "part-"), 1 + CHECKPOINTS);
    use(&s);
    EXPECT_UINT(member_status(s.taker.member).checkpoint_index, s.index);
    EXPECT_OK(verify_files(fake_disk_io(s.taker.disk), "/data/tsdb", s.index, &parts, &e));
    EXPECT_UINT(parts, CHECKPOINTS);
    EXPECT_UINT(count_files(&s, "part-"), CHECKPOINTS);
    EXPECT_UINT(count_files(&s, "checkpoint-"), 1);
    member_view_opened(s.taker.member);
    close_scene(&s);
}

TEST(member_snapshot, a_disk_that_can_not_remove_what_it_replaces_stops_the_node)
{
    struct scene s;
    open_scene(&s);
    EXPECT_OK(solo_make_table(&s.taker));
    EXPECT_OK(solo_propose(&s.taker, COMMAND_CHECKPOINT, (struct bytes){0}));
    start(&s);
    run_for(&s, 5000);
    fake_disk_fail(s.taker.disk,
                   (struct fake_disk_fault){
                       .call = FAKE_DISK_UNLINK, .path = "/tsdb/", .nth = 1, .code = ERR_IO});
    use(&s);
    EXPECT(s.taker.stopped);
    EXPECT_CONTAINS(s.taker.reason, "removing old checkpoints");
    solo_end(&s.taker);
    EXPECT_UINT(fake_disk_open_files(s.taker.disk), 0);
    solo_start(&s.taker);
    solo_run(&s.taker, 1500);
    EXPECT_UINT(member_status(s.taker.member).checkpoint_index, s.index);
    solo_close(&s.taker);
    solo_close(&s.giver);
}

/* Where the log has moved on meanwhile, the next checkpoint follows at once. */
TEST(member_snapshot, parts_that_are_in_use_are_not_read_for_the_next_one)
{
    struct scene s;
    open_scene(&s);
    start(&s);
    run_for(&s, 5000);
    EXPECT(is_taken(&s));
    use(&s);
    EXPECT_UINT(member_status(s.taker.member).checkpoint_index, s.index);
    member_view_opened(s.taker.member);
    size_t given = s.files_given;
    fake_disk_fail(s.taker.disk, (struct fake_disk_fault){.call = FAKE_DISK_READ,
                                                          .path = "/tsdb/part-",
                                                          .nth = 1,
                                                          .for_ever = true,
                                                          .code = ERR_IO});
    start(&s);
    run_for(&s, 1000);
    EXPECT(is_taken(&s));
    EXPECT_UINT(s.files_given, given);
    fake_disk_clear_faults(s.taker.disk);
    close_scene(&s);
}

/* Of a large database that takes minutes, and the process would be killed for it. */
TEST(member_snapshot, a_stop_does_not_wait_for_parts_to_be_read)
{
    struct scene s;
    open_scene(&s);
    start(&s);
    run_for(&s, 5000);
    EXPECT(is_taken(&s));
    EXPECT(member_install_drop(s.taker.member));
    start(&s); /* all parts are here, but are not in use */
    s.taker.hold[LANE_POOL] = true;
    run_for(&s, 1000);
    EXPECT(s.taker.lanes[LANE_POOL].first != NULL);
    fake_disk_fail(s.taker.disk, (struct fake_disk_fault){.call = FAKE_DISK_READ,
                                                          .path = "/tsdb/part-",
                                                          .nth = 1,
                                                          .for_ever = true,
                                                          .code = ERR_IO});
    member_abort(s.taker.member);
    s.taker.hold[LANE_POOL] = false;
    member_view_closed(s.taker.member);
    solo_run(&s.taker, 0);
    EXPECT(s.taker.stopped);
    EXPECT_UINT(fake_disk_faults_seen(s.taker.disk), 0);
    solo_end(&s.taker);
    solo_close(&s.taker);
    solo_close(&s.giver);
}

/* Its index was in memory: the damage shows once all parts are opened anew. */
TEST(member_snapshot, a_part_in_use_that_can_not_be_opened_again_is_refilled)
{
    struct scene s;
    char path[IO_PATH_MAX];
    struct err e;
    open_scene(&s);
    start(&s);
    run_for(&s, 5000);
    use(&s);
    member_view_opened(s.taker.member);
    REQUIRE_OK(io_join(path, "/data/tsdb", s.file, &e));
    fake_disk_flip_bit(s.taker.disk, path, fake_disk_file_size(s.taker.disk, path) - 10, 2);
    EXPECT_OK(solo_write(&s.giver, 1));
    make_checkpoint(&s);
    start(&s);
    run_for(&s, 5000);
    EXPECT_UINT(member_status(s.taker.member).damage.parts_found, 0);
    use(&s);
    EXPECT_UINT(member_status(s.taker.member).checkpoint_index, s.index);
    run_for(&s, 5000);
    EXPECT_UINT(member_status(s.taker.member).damage.parts_found, 1);
    EXPECT_UINT(member_status(s.taker.member).damage.parts_refilled, 1);
    member_view_opened(s.taker.member);
    close_scene(&s);
}

/* Nobody has it any more, and what is on its way does not need it: to give up the checkpoint
 * would be to begin anew without any part. */
TEST(member_snapshot, a_damaged_part_that_was_merged_away_does_not_end_what_is_on_its_way)
{
    struct random random = random_seeded(4);
    struct scene s;
    char path[IO_PATH_MAX];
    struct err e;
    open_scene(&s);
    start(&s);
    run_for(&s, 5000);
    use(&s);
    member_view_opened(s.taker.member);
    REQUIRE_OK(io_join(path, "/data/tsdb", s.file, &e));
    fake_disk_flip_bit(s.taker.disk, path, fake_disk_file_size(s.taker.disk, path) - 10, 2);
    for (int i = 0; i < 2 * LIMIT_PARTS_PER_VGROUP && fake_disk_has(s.giver.disk, path); i++) {
        make_part(&s, &random);
    }
    EXPECT(!fake_disk_has(s.giver.disk, path));
    member_peer(s.taker.member, LEADER)->checkpoint_index = s.index;
    start(&s);
    member_suspect(s.taker.member, s.file);
    run_for(&s, 10000);
    REQUIRE(!s.taker.stopped);
    EXPECT_UINT(member_status(s.taker.member).damage.parts_found, 1);
    use(&s);
    EXPECT_UINT(member_status(s.taker.member).checkpoint_index, s.index);
    member_view_opened(s.taker.member);
    close_scene(&s);
}

/* safety-rules.md D3: they were changed while the taker was away. */
TEST(member_snapshot, settings_that_come_with_it_are_told_like_others)
{
    struct scene s;
    open_scene(&s);
    EXPECT_OK(solo_set(&s.giver, "ts.wal.recovery_mode", "absolute_consistency"));
    EXPECT_OK(solo_propose(&s.giver, COMMAND_CHECKPOINT, (struct bytes){0}));
    s.index = member_status(s.giver.member).checkpoint_index;
    start(&s);
    run_for(&s, 5000);
    EXPECT(is_taken(&s));
    size_t changes = s.taker.told_count;
    EXPECT_INT(storage_control(s.taker.storage)->recovery_mode, WAL_POINT_IN_TIME_RECOVERY);
    use(&s);
    EXPECT_UINT(member_status(s.taker.member).checkpoint_index, s.index);
    EXPECT_INT(storage_control(s.taker.storage)->recovery_mode, WAL_ABSOLUTE_CONSISTENCY);
    EXPECT(s.taker.told_count > changes);
    member_view_opened(s.taker.member);
    close_scene(&s);
}

static void raise_term(struct solo *s, uint64_t term)
{
    EXPECT(member_raise_term(s->member, term));
    member_put_hard(s->member);
    solo_run(s, 0);
}

/* A node that repairs: the next one's question raises its term meanwhile (safety-rules.md C2.3). */
TEST(member_snapshot, a_term_that_rises_while_the_log_waits_for_room_stays)
{
    struct scene s;
    open_scene(&s);
    struct member *m = s.taker.member;
    uint64_t term = member_hard(m)->term + 1;
    raise_term(&s.giver, term);
    solo_crash(&s.giver, false);
    solo_start(&s.giver);
    solo_run(&s.giver, 1500);
    make_checkpoint(&s);
    term = member_hard(s.giver.member)->term; /* it began one of its own */
    start(&s);
    run_for(&s, 5000);
    fake_disk_fail(s.taker.disk, (struct fake_disk_fault){.call = FAKE_DISK_WRITE,
                                                          .path = "/data/control",
                                                          .nth = 1,
                                                          .for_ever = true,
                                                          .code = ERR_NO_SPACE});
    use(&s);
    EXPECT_CONTAINS(m->message, "installing a snapshot waits for disk space");
    EXPECT_UINT(member_hard(m)->term, term);
    raise_term(&s.taker, ++term);
    fake_disk_clear_faults(s.taker.disk);
    solo_run(&s.taker, 2000);
    EXPECT_UINT(member_status(m).checkpoint_index, s.index);
    EXPECT_UINT(member_hard(m)->term, term);
    solo_close(&s.taker);
    solo_close(&s.giver);
}

static void expect_hang_seen(struct scene *s, uint64_t after_ms)
{
    s->taker.member->options.disk_timeout_ms = MEMBER_DISK_STALL_MS;
    solo_run(&s->taker, after_ms - 100);
    EXPECT(member_state(s->taker.member) == MEMBER_RUNNING);
    solo_run(&s->taker, 200);
    EXPECT(member_state(s->taker.member) == MEMBER_STOPPING);
    s->taker.hold[LANE_LOG] = false;
}

TEST(member_snapshot, a_disk_that_hangs_is_noticed_while_scans_keep_it_from_its_place)
{
    struct scene s;
    open_scene(&s);
    start(&s);
    run_for(&s, 5000);
    EXPECT(is_taken(&s));
    s.taker.hold[LANE_LOG] = true;
    member_put_control(s.taker.member);
    expect_hang_seen(&s, MEMBER_DISK_STALL_MS);
    member_view_closed(s.taker.member);
    solo_run(&s.taker, 100);
    EXPECT_CONTAINS(s.taker.reason, "has not finished a write for 2000 ms");
    solo_end(&s.taker);
    solo_close(&s.taker);
    solo_close(&s.giver);
}

/* The log begins anew in one job, with a new segment: that takes its time. */
TEST(member_snapshot, a_disk_may_take_longer_while_it_is_put_in_place_but_not_for_ever)
{
    struct scene s;
    open_scene(&s);
    start(&s);
    run_for(&s, 5000);
    EXPECT(is_taken(&s));
    s.taker.hold[LANE_LOG] = true;
    member_view_closed(s.taker.member);
    expect_hang_seen(&s, MEMBER_SWAP_STALL_MS);
    solo_run(&s.taker, 100);
    EXPECT_CONTAINS(s.taker.reason, "has not finished a write for 300000 ms");
    solo_end(&s.taker);
    solo_close(&s.taker);
    solo_close(&s.giver);
}
