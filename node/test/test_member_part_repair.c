/* SPDX-License-Identifier: Apache-2.0 */
/* A node alone whose parts go bad: there is nobody to refill them from, so it says
 * what is lost, refuses reads of it, and loses nothing else. Clusters are played in
 * sim/test/test_part_damage.c. */
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/crc32c.h"
#include "base/limits.h"
#include "base/mem.h"
#include "node/member/member_internal.h"
#include "node/test/solo.h"
#include "proto/wire.h"
#include "testkit/fake_disk_damage.h"
#include "testkit/test.h"
#include "tsdb/store/part.h"
#include "tsdb/tsdb_repair.h"

enum { ROWS = 5 };

/* Where a byte of a part flips: found by a read, or by a start. */
enum place { IN_BLOCK, IN_FOOTER };

static void make_checkpoint(struct solo *s)
{
    EXPECT_OK(solo_propose(s, COMMAND_CHECKPOINT, (struct bytes){0}));
    solo_run(s, 1000);
}

/* The first 'max' of them. */
static void flip_some(struct solo *s, enum place place, unsigned max)
{
    struct io_name *names = NULL;
    size_t count = 0;
    unsigned flipped = 0;
    struct err e;
    REQUIRE_OK(io_list(fake_disk_io(s->disk), "/data/tsdb", &names, &count, &e));
    for (size_t i = 0; i < count && flipped < max; i++) {
        char path[IO_PATH_MAX];
        REQUIRE_OK(io_join(path, "/data/tsdb", names[i].name, &e));
        if (strncmp(names[i].name, "part-", 5) == 0) {
            uint64_t size = fake_disk_file_size(s->disk, path);
            fake_disk_flip_bit(s->disk, path, place == IN_BLOCK ? PART_HEADER_SIZE + 5 : size - 10,
                               2);
            flipped++;
        }
    }
    mem_free(names);
    EXPECT(flipped > 0);
}

static void flip_parts(struct solo *s, enum place place)
{
    flip_some(s, place, UINT_MAX);
}

static void expect_lost(struct solo *s)
{
    EXPECT_INT(solo_count(s), -1);
    member_damage_seen(s->member);
    solo_run(s, 3000);
    struct member_status status = member_status(s->member);
    EXPECT(status.healthy);
    EXPECT_UINT(status.damage.parts_found, 1);
    EXPECT_UINT(status.damage.parts_waiting, 1);
    EXPECT_UINT(status.damage.parts_refilled, 0);
    EXPECT_CONTAINS(status.message, "is corrupt");
    EXPECT_CONTAINS(status.message, "its rows cannot be read; all other rows can");
}

static void open_with_part(struct solo *s, unsigned level)
{
    solo_open(s, (struct solo_options){.wal_level = level});
    solo_run(s, 1500);
    EXPECT_OK(solo_make_table(s));
    for (int64_t i = 1; i <= ROWS; i++) {
        EXPECT_OK(solo_write(s, i));
    }
    make_checkpoint(s);
}

/* With Raft or without. The bytes come back: so do the rows. */
TEST(member_part_repair, a_node_alone_says_what_it_lost_and_goes_on)
{
    for (unsigned level = 2; level <= 3; level++) {
        for (int start = 0; start < 2; start++) {
            struct solo s;
            open_with_part(&s, level);
            enum place place = start != 0 ? IN_FOOTER : IN_BLOCK;
            if (start != 0) {
                solo_crash(&s, false);
            }
            flip_parts(&s, place);
            if (start != 0) {
                solo_start(&s);
                solo_run(&s, 3000);
            }
            expect_lost(&s);
            EXPECT_OK(solo_write(&s, 1000)); /* writes go on */
            flip_parts(&s, place);
            solo_run(&s, 70000);
            EXPECT_UINT(member_status(s.member).damage.parts_waiting, 0);
            EXPECT_INT(solo_count(&s), ROWS + 1);
            solo_close(&s);
        }
    }
}

/* The loop takes the state away when a checkpoint of a peer is to replace it; the lane closes it
 * behind what was asked before. */
TEST(member_part_repair, a_look_keeps_to_the_state_that_it_was_asked_of)
{
    struct solo s;
    open_with_part(&s, 2);
    flip_parts(&s, IN_BLOCK);
    EXPECT_INT(solo_count(&s), -1);
    member_damage_seen(s.member);
    struct job *look = job_queue_pop(&s.lanes[LANE_APPLY]);
    REQUIRE(look != NULL);
    struct tsdb *db = s.member->db;
    s.member->db = NULL;
    look->work(look);
    s.member->db = db;
    look->done(look);
    EXPECT_UINT(member_status(s.member).damage.parts_found, 1);
    solo_close(&s);
}

/* Who is connected tells how far it is, and answers nothing. */
static void run_beside_others(struct solo *s, uint64_t ms)
{
    for (uint64_t passed = 0; passed < ms; passed += MEMBER_PROGRESS_MS) {
        for (size_t i = 0; i < s->member->peers.count; i++) {
            s->member->peers.items[i].clock_at_ms = s->now_ms;
        }
        solo_run(s, MEMBER_PROGRESS_MS);
    }
}

static struct peer *add_spare(struct solo *s)
{
    struct configuration *c = &s->member->configuration;
    struct peer_hello hello = {.directory_id = 78,
                               .start_counter = 1,
                               .nonce = 5,
                               .cluster_id = member_status(s->member).cluster_id};
    c->servers[c->count++] = (struct server){.id = 78, .role = SERVER_SPARE};
    member_peer_up(s->member, &hello);
    return member_peer(s->member, 78);
}

/* Rows that are there already are looked up in the damaged part: who might have it whole is
 * waited for, and memory fills meanwhile. */
TEST(member_part_repair, a_checkpoint_does_not_wait_for_a_newcomer_that_has_nothing)
{
    enum { HOLDS_SOME, EMPTY, NEVER_SEEN, CASES };
    for (int is = 0; is < CASES; is++) {
        struct solo s;
        open_with_part(&s, 3);
        EXPECT_OK(solo_set(&s, "ts.dedup.rule", "discard"));
        make_checkpoint(&s);
        if (is == NEVER_SEEN) {
            struct configuration *c = &s.member->configuration;
            c->servers[c->count++] = (struct server){.id = 78, .role = SERVER_SPARE};
        } else {
            struct peer *spare = add_spare(&s);
            spare->clock_ms = 1; /* it has told how far it is */
            spare->checkpoint_index = is == EMPTY ? 0 : 3;
        }
        flip_parts(&s, IN_BLOCK);
        EXPECT_OK(solo_write(&s, 1));
        uint64_t index = member_status(s.member).checkpoint_index;
        EXPECT_OK(solo_propose(&s, COMMAND_CHECKPOINT, (struct bytes){0}));
        run_beside_others(&s, 20000);
        EXPECT((member_status(s.member).checkpoint_index > index) == (is != HOLDS_SOME));
        EXPECT_UINT(member_status(s.member).damage.parts_waiting, 1);
        solo_close(&s);
    }
}

/* As a crash leaves them that comes between the last byte of a refill and its move. */
static void copy_parts_to_incoming(struct solo *s)
{
    struct io *io = fake_disk_io(s->disk);
    struct io_name *names = NULL;
    size_t count = 0;
    struct err e;
    REQUIRE_OK(io_list(io, "/data/tsdb", &names, &count, &e));
    REQUIRE_OK(io_mkdir(io, "/data/tsdb/incoming", &e));
    for (size_t i = 0; i < count; i++) {
        char path[IO_PATH_MAX];
        struct buf bytes = {0};
        REQUIRE_OK(io_join(path, "/data/tsdb", names[i].name, &e));
        if (strncmp(names[i].name, "part-", 5) == 0) {
            REQUIRE_OK(io_read_file(io, path, LIMIT_MIB, &bytes, &e));
            REQUIRE_OK(
                io_replace_file(io, "/data/tsdb/incoming", names[i].name, buf_bytes(&bytes), &e));
        }
        buf_deinit(&bytes);
    }
    mem_free(names);
}

/* It is read back where it is used, not where it lies: else the node takes the damaged
 * one for mended, for ever (simulator, seed 16733). */
TEST(member_part_repair, a_twin_that_a_crash_left_beside_a_damaged_part_takes_its_place)
{
    struct solo s;
    open_with_part(&s, 3);
    copy_parts_to_incoming(&s);
    flip_parts(&s, IN_BLOCK);
    EXPECT_INT(solo_count(&s), -1);
    member_damage_seen(s.member);
    solo_run(&s, 3000);
    EXPECT_INT(solo_count(&s), ROWS);
    struct member_status status = member_status(s.member);
    EXPECT_UINT(status.damage.parts_found, 1);
    EXPECT_UINT(status.damage.parts_refilled, 1);
    EXPECT_UINT(status.damage.parts_waiting, 0);
    solo_close(&s);
}

/* An operator who sees no waiting part may wipe the node that has the only intact copy. */
TEST(member_part_repair, damage_counts_as_waiting_before_the_parts_are_searched)
{
    struct solo s;
    open_with_part(&s, 3);
    flip_parts(&s, IN_BLOCK);
    EXPECT_INT(solo_count(&s), -1);
    EXPECT_UINT(member_status(s.member).damage.parts_waiting, 0);
    member_damage_seen(s.member);
    struct member_damage damage = member_status(s.member).damage;
    EXPECT_UINT(damage.parts_found, 0);
    EXPECT_UINT(damage.parts_waiting, 1);
    solo_close(&s);
}

/* Checkpoints leave a damaged part as it is, with its rows for who can mend it, and
 * keep all that is written after it. */
TEST(member_part_repair, checkpoints_of_a_node_alone_spare_a_damaged_part)
{
    struct solo s;
    open_with_part(&s, 2);
    flip_parts(&s, IN_BLOCK);
    expect_lost(&s);
    for (int64_t i = 0; i < 3 * LIMIT_PARTS_PER_VGROUP; i++) {
        EXPECT_OK(solo_write(&s, 1000 + i));
        uint64_t index = member_status(s.member).checkpoint_index;
        make_checkpoint(&s);
        EXPECT(member_status(s.member).checkpoint_index > index);
    }
    solo_crash(&s, true);
    solo_start(&s);
    solo_run(&s, 3000);
    EXPECT_INT(solo_count(&s), -1);
    struct member_status status = member_status(s.member);
    EXPECT(status.healthy);
    solo_close(&s);
}

/* --- a disk that is nearly full --- */

/* The only part of a node, and its twin on another one, which gives so much at a time. */
struct twin {
    char path[IO_PATH_MAX];
    char refill[IO_PATH_MAX]; /* what is fetched of it */
    struct buf bytes;
    size_t chunk_size;
};

static void open_with_twin(struct solo *s, struct twin *t)
{
    struct io *io = fake_disk_io(s->disk);
    struct io_name *names = NULL;
    size_t count = 0;
    struct err e;
    *t = (struct twin){.chunk_size = 20};
    REQUIRE_OK(io_list(io, "/data/tsdb", &names, &count, &e));
    for (size_t i = 0; i < count; i++) {
        if (strncmp(names[i].name, "part-", 5) == 0) {
            REQUIRE_OK(io_join(t->path, "/data/tsdb", names[i].name, &e));
            (void)snprintf(t->refill, sizeof t->refill, "/data/tsdb/incoming/%.60s.refill",
                           names[i].name);
        }
    }
    mem_free(names);
    REQUIRE_OK(io_read_file(io, t->path, LIMIT_MIB, &t->bytes, &e));
    add_spare(s)->checkpoint_index = 3;
}

/* If it was asked for some. */
static void give_chunk(struct solo *s, const struct twin *t)
{
    Tidemark__Peer__V1__PeerMessage *m =
        tidemark__peer__v1__peer_message__unpack(NULL, s->sent.size, s->sent.data);
    REQUIRE(m != NULL);
    buf_reset(&s->sent);
    if (m->body_case == TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_FETCH_QUESTION) {
        Tidemark__Peer__V1__FetchAnswer a;
        Tidemark__Peer__V1__PeerMessage message;
        tidemark__peer__v1__fetch_answer__init(&a);
        tidemark__peer__v1__peer_message__init(&message);
        a.token = m->fetch_question->token;
        a.offset = m->fetch_question->offset;
        a.file_size = t->bytes.size;
        a.data.data = t->bytes.data + a.offset;
        a.data.len = m->fetch_question->size_max;
        a.data.len = a.data.len < t->chunk_size ? a.data.len : t->chunk_size;
        a.crc = crc32c(0, a.data.data, a.data.len);
        message.body_case = TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_FETCH_ANSWER;
        message.fetch_answer = &a;
        solo_say(s, 78, &message);
        solo_run(s, 0);
    }
    tidemark__peer__v1__peer_message__free_unpacked(m, NULL);
}

static void run_beside_twin(struct solo *s, const struct twin *t, uint64_t ms)
{
    for (uint64_t passed = 0; passed < ms; passed += 10) {
        member_peer(s->member, 78)->clock_at_ms = s->now_ms;
        solo_run(s, 10);
        give_chunk(s, t);
    }
}

static void fill_disk(struct solo *s)
{
    fake_disk_set_capacity(s->disk, fake_disk_used(s->disk) + LIMIT_ROOM_MARGIN_SIZE / 2);
    solo_run(s, 1100); /* until it has looked */
    EXPECT_ERR(solo_write(s, 1), ERR_NO_SPACE);
}

/* It must not be why writes are refused. */
TEST(member_part_repair, a_part_waits_for_room_and_gives_back_what_it_took)
{
    struct solo s;
    struct twin t;
    open_with_part(&s, 3);
    open_with_twin(&s, &t);
    flip_parts(&s, IN_BLOCK);
    EXPECT_INT(solo_count(&s), -1);
    member_damage_seen(s.member);
    solo_run(&s, 0);
    give_chunk(&s, &t);
    EXPECT_UINT(fake_disk_file_size(s.disk, t.refill), PART_HEADER_SIZE);
    fill_disk(&s);
    for (int i = 0; i < 2; i++) {
        run_beside_twin(&s, &t, 10000);
        REQUIRE_UINT(member_status(s.member).damage.parts_waiting, 1);
        EXPECT_UINT(fake_disk_file_size(s.disk, t.refill), 0);
        t.chunk_size = LIMIT_MIB; /* it could come in one */
    }
    char message[ERR_TEXT_SIZE];
    member_part_repair_message(s.member, message, sizeof message);
    EXPECT_CONTAINS(message, "waiting for disk space");
    fake_disk_set_capacity(s.disk, 0);
    run_beside_twin(&s, &t, 60000);
    EXPECT_UINT(member_status(s.member).damage.parts_refilled, 1);
    EXPECT_INT(solo_count(&s), ROWS);
    buf_deinit(&t.bytes);
    solo_close(&s);
}

/* What is full refuses writes until a checkpoint makes room. */
TEST(member_part_repair, a_part_that_a_checkpoint_waits_for_takes_the_room_that_is_left)
{
    struct solo s;
    struct twin t;
    open_with_part(&s, 3);
    EXPECT_OK(solo_set(&s, "ts.dedup.rule", "discard"));
    make_checkpoint(&s);
    open_with_twin(&s, &t);
    flip_parts(&s, IN_BLOCK);
    EXPECT_OK(solo_write(&s, 1));
    uint64_t index = member_status(s.member).checkpoint_index;
    EXPECT_OK(solo_propose(&s, COMMAND_CHECKPOINT, (struct bytes){0}));
    fill_disk(&s);
    run_beside_twin(&s, &t, 20000);
    EXPECT_UINT(member_status(s.member).damage.parts_refilled, 1);
    EXPECT(member_status(s.member).checkpoint_index > index);
    buf_deinit(&t.bytes);
    solo_close(&s);
}

/* One part each: what is merged meanwhile is left out. */
static void make_parts(struct solo *s, unsigned count)
{
    struct buf body = {0};
    wire_put_uint(&body, 1, 1);
    for (unsigned i = 0; i < count; i++) {
        EXPECT_OK(solo_write(s, 1000 + (int64_t)i));
        EXPECT_OK(solo_propose(s, COMMAND_CHECKPOINT, buf_bytes(&body)));
        solo_run(s, 20);
    }
    buf_deinit(&body);
}

/* One look lists no more than TSDB_DAMAGE_MAX. */
TEST(member_part_repair, any_number_of_damaged_parts_is_refilled)
{
    enum { PARTS = 2 * TSDB_DAMAGE_MAX + 10 };
    struct solo s;
    open_with_part(&s, 3);
    make_parts(&s, PARTS - 1);
    solo_crash(&s, false);
    flip_parts(&s, IN_FOOTER);
    solo_start(&s);
    solo_run(&s, 500);
    EXPECT_UINT(member_status(s.member).damage.parts_waiting, TSDB_DAMAGE_MAX);
    flip_parts(&s, IN_FOOTER);
    solo_run(&s, 3000);
    struct member_damage damage = member_status(s.member).damage;
    EXPECT_UINT(damage.parts_found, PARTS);
    EXPECT_UINT(damage.parts_refilled, PARTS);
    EXPECT_UINT(damage.parts_waiting, 0);
    EXPECT_INT(solo_count(&s), ROWS + PARTS - 1);
    solo_close(&s);
}

/* What waits for one part does not wait for all. */
TEST(member_part_repair, a_merge_goes_on_when_one_of_two_damaged_parts_is_refilled)
{
    struct solo s;
    open_with_part(&s, 3);
    make_parts(&s, 1);
    solo_crash(&s, false);
    flip_parts(&s, IN_FOOTER);
    solo_start(&s);
    solo_run(&s, 500);
    EXPECT_UINT(member_status(s.member).damage.parts_waiting, 2);
    struct configuration *c = &s.member->configuration; /* another node, that is away */
    c->servers[c->count++] = (struct server){.id = 78, .role = SERVER_VOTER};
    s.member->compaction.stuck = true;
    solo_run(&s, 5000);
    EXPECT(s.member->compaction.stuck);
    flip_some(&s, IN_FOOTER, 1);
    solo_run(&s, 10000);
    EXPECT_UINT(member_status(s.member).damage.parts_waiting, 1);
    EXPECT(!s.member->compaction.stuck);
    s.member->compaction.stuck = true; /* by a read of that part before it was refilled */
    solo_run(&s, 130000);
    EXPECT(!s.member->compaction.stuck);
    solo_close(&s);
}

static size_t count_lost(const struct solo *s)
{
    struct tsdb_damage lost[TSDB_DAMAGE_MAX];
    return member_part_repair_lost(s->member, lost);
}

/* Merges are given up for what is called lost. */
TEST(member_part_repair, a_part_that_was_just_found_damaged_is_not_called_lost)
{
    enum { LONG_MS = 130000 };
    struct solo s;
    open_with_part(&s, 3);
    flip_parts(&s, IN_FOOTER);
    make_parts(&s, 1);
    solo_crash(&s, false);
    solo_start(&s);
    solo_run(&s, LONG_MS);
    EXPECT_UINT(count_lost(&s), 1);
    flip_parts(&s, IN_BLOCK);
    struct tsdb_scrub *scrub = tsdb_scrub_open(NULL);
    (void)tsdb_scrub_step(scrub, member_tsdb(s.member), SIZE_MAX);
    tsdb_scrub_close(scrub);
    member_damage_seen(s.member);
    solo_run(&s, 3000);
    EXPECT_UINT(member_status(s.member).damage.parts_waiting, 2);
    EXPECT_UINT(count_lost(&s), 0);
    solo_run(&s, LONG_MS);
    EXPECT_UINT(count_lost(&s), 2);
    solo_close(&s);
}

/* All of its state but the rows is in the manifest: without it the node does not start, and
 * changes nothing. */
TEST(member_part_repair, a_node_alone_does_not_start_without_its_manifest)
{
    struct solo s;
    open_with_part(&s, 2);
    solo_crash(&s, false);
    struct io_name *names = NULL;
    size_t count = 0;
    struct err e;
    char path[IO_PATH_MAX] = "";
    REQUIRE_OK(io_list(fake_disk_io(s.disk), "/data/tsdb", &names, &count, &e));
    for (size_t i = 0; i < count; i++) {
        if (strncmp(names[i].name, "checkpoint-", 11) == 0) {
            REQUIRE_OK(io_join(path, "/data/tsdb", names[i].name, &e));
        }
    }
    mem_free(names);
    fake_disk_flip_bit(s.disk, path, 40, 0);
    solo_start(&s);
    solo_run(&s, 1000);
    EXPECT(s.stopped);
    EXPECT_INT(s.exit_code, 1);
    EXPECT_CONTAINS(s.reason, "checkpoint");
    solo_end(&s);
    fake_disk_flip_bit(s.disk, path, 40, 0);
    solo_start(&s);
    solo_run(&s, 3000);
    EXPECT_INT(solo_count(&s), ROWS);
    solo_close(&s);
}
