/* SPDX-License-Identifier: Apache-2.0 */
/* How a node alone merges its parts in the background. Clusters are played in sim/. */
#include <string.h>

#include "base/limits.h"
#include "base/mem.h"
#include "node/member/member_internal.h"
#include "node/test/solo.h"
#include "testkit/fake_disk_damage.h"
#include "testkit/test.h"
#include "tsdb/store/part.h"
#include "tsdb/tsdb.h"
#include "tsdb/tsdb_checkpoint.h"

enum { INTERVAL_MS = 10000, INTERVALS = 12 };

static uint64_t part_count(struct solo *s)
{
    return tsdb_storage(member_tsdb(s->member)).parts;
}

static void make_checkpoint(struct solo *s)
{
    uint64_t before = member_status(s->member).checkpoint_index;
    EXPECT_OK(solo_propose(s, COMMAND_CHECKPOINT, (struct bytes){0}));
    for (uint64_t ms = 0; member_status(s->member).checkpoint_index == before; ms += 50) {
        REQUIRE(ms < INTERVAL_MS);
        solo_run(s, 50);
    }
}

/* As many parts of one series as there may be: the next checkpoint decides to merge them. */
static long open_before_merge(struct solo *s, unsigned level)
{
    solo_open(s, (struct solo_options){.wal_level = level});
    solo_run(s, 1500);
    EXPECT_OK(solo_make_table(s));
    EXPECT_OK(solo_set(s, "checkpoint_completion_target", "0"));
    EXPECT_OK(solo_set(s, "ts.wal.checkpoint_interval", "10s"));
    for (int64_t i = 0; i < LIMIT_PARTS_PER_VGROUP; i++) {
        EXPECT_OK(solo_write_rows(s, i * SOLO_ROWS_MAX, SOLO_ROWS_MAX));
        if (i < LIMIT_PARTS_PER_VGROUP - 1) {
            make_checkpoint(s);
        }
    }
    EXPECT_UINT(part_count(s), LIMIT_PARTS_PER_VGROUP - 1);
    return (long)LIMIT_PARTS_PER_VGROUP * SOLO_ROWS_MAX;
}

/* Writers need the disk too. */
TEST(member_compaction, takes_as_long_as_the_checkpoints_leave_it)
{
    enum { BETWEEN_MS = 8000, SHARE_MS = INTERVAL_MS / 2 };
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 2, .checkpoint_step = 1});
    solo_run(&s, 1500);
    EXPECT_OK(solo_make_table(&s));
    EXPECT_OK(solo_set(&s, "ts.wal.checkpoint_interval", "10s"));
    for (int64_t i = 0; tsdb_compaction_index(member_tsdb(s.member)) == 0; i++) {
        REQUIRE(i <= LIMIT_PARTS_PER_VGROUP);
        uint64_t end_ms = s.now_ms + BETWEEN_MS;
        solo_write_blocks(&s, i);
        solo_run(&s, end_ms - s.now_ms);
        make_checkpoint(&s);
    }
    solo_run(&s, SHARE_MS / 2);
    EXPECT(!member_compaction_is_complete(s.member));
    uint64_t index = tsdb_compaction_index(member_tsdb(s.member));
    solo_run(&s, SHARE_MS);
    EXPECT(tsdb_compaction_index(member_tsdb(s.member)) != index); /* its part is in use */
    solo_close(&s);
}

/* Else the parts would stay as they are until the next write. */
TEST(member_compaction, that_is_done_gets_a_checkpoint_of_its_own_and_then_there_is_peace)
{
    struct solo s;
    long rows = open_before_merge(&s, 2);
    make_checkpoint(&s);
    EXPECT_UINT(part_count(&s), LIMIT_PARTS_PER_VGROUP);
    solo_run(&s, 2 * INTERVAL_MS);
    EXPECT_UINT(part_count(&s), 1);
    uint64_t index = member_status(s.member).checkpoint_index;
    solo_run(&s, INTERVALS * INTERVAL_MS);
    EXPECT_UINT(member_status(s.member).checkpoint_index, index);
    EXPECT_INT(solo_count(&s), rows);
    solo_close(&s);
}

/* A merge takes room before it gives some back. */
TEST(member_compaction, waits_while_there_is_no_room)
{
    enum { WRITES = 2, TRIES_MAX = 8 }; /* writes: of the checkpoint's own part */
    struct solo s;
    long rows = open_before_merge(&s, 2);
    fake_disk_fail(s.disk, (struct fake_disk_fault){.call = FAKE_DISK_WRITE,
                                                    .path = "/tsdb/writing-",
                                                    .nth = WRITES + 1,
                                                    .for_ever = true,
                                                    .code = ERR_NO_SPACE});
    make_checkpoint(&s);
    solo_run(&s, INTERVALS * INTERVAL_MS);
    EXPECT(!s.stopped);
    EXPECT_UINT(part_count(&s), LIMIT_PARTS_PER_VGROUP);
    EXPECT(fake_disk_faults_seen(s.disk) <= TRIES_MAX); /* each may write all of it */
    fake_disk_clear_faults(s.disk);
    solo_run(&s, 2 * INTERVAL_MS);
    EXPECT_UINT(part_count(&s), 1);
    EXPECT_INT(solo_count(&s), rows);
    solo_close(&s);
}

/* The second is proposed before the first one has decided what to merge, and is not to wait
 * for that: here it would for ever. */
TEST(member_compaction, is_not_demanded_by_a_checkpoint_that_was_proposed_before_it_was_decided)
{
    enum { WRITES = 2 }; /* of the checkpoint's own part */
    struct solo s;
    struct solo_ask asks[2] = {0};
    struct buf bodies[2] = {0};
    (void)open_before_merge(&s, 2);
    fake_disk_fail(s.disk, (struct fake_disk_fault){.call = FAKE_DISK_WRITE,
                                                    .path = "/tsdb/writing-",
                                                    .nth = WRITES + 1,
                                                    .for_ever = true,
                                                    .code = ERR_NO_SPACE});
    for (size_t i = 0; i < 2; i++) {
        member_checkpoint_body(s.member, &bodies[i]);
        const struct command command = {.kind = COMMAND_CHECKPOINT, .body = buf_bytes(&bodies[i])};
        solo_ask_command(&s, &command, &asks[i]);
    }
    solo_run(&s, INTERVAL_MS / 2);
    for (size_t i = 0; i < 2; i++) {
        EXPECT(asks[i].answered);
        EXPECT_INT(asks[i].reply.code, ERR_OK);
        buf_deinit(&bodies[i]);
    }
    EXPECT_UINT(part_count(&s), LIMIT_PARTS_PER_VGROUP);
    fake_disk_clear_faults(s.disk);
    solo_close(&s);
}

static void flip_one_part(struct solo *s)
{
    struct io_name *names = NULL;
    size_t count = 0;
    struct err e;
    bool flipped = false;
    REQUIRE_OK(io_list(fake_disk_io(s->disk), "/data/tsdb", &names, &count, &e));
    for (size_t i = 0; i < count && !flipped; i++) {
        char path[IO_PATH_MAX];
        REQUIRE_OK(io_join(path, "/data/tsdb", names[i].name, &e));
        flipped = strncmp(names[i].name, "part-", 5) == 0;
        if (flipped) {
            fake_disk_flip_bit(s->disk, path, PART_HEADER_SIZE + 5, 2);
        }
    }
    mem_free(names);
    EXPECT(flipped);
}

/* There is nobody to refill it from: it stays, and nothing waits for it. */
TEST(member_compaction, that_meets_damage_is_given_up_where_no_other_node_is)
{
    struct solo s;
    (void)open_before_merge(&s, 2);
    flip_one_part(&s);
    make_checkpoint(&s);
    for (int64_t i = 0; i < INTERVALS; i++) {
        uint64_t index = member_status(s.member).checkpoint_index;
        EXPECT_OK(solo_write(&s, 10000 + i));
        solo_run(&s, INTERVAL_MS + 1000);
        EXPECT(member_status(s.member).checkpoint_index > index);
    }
    EXPECT(!s.stopped);
    EXPECT_UINT(member_status(s.member).damage.parts_waiting, 1);
    EXPECT(part_count(&s) > 1);
    EXPECT(part_count(&s) < LIMIT_PARTS_PER_VGROUP + INTERVALS);
    solo_close(&s);
}

/* No node could obey: the checkpoint would wait for ever, and all others behind it. */
TEST(member_compaction, is_not_demanded_while_parts_are_damaged)
{
    enum { MANY = 1000 };
    struct solo s;
    (void)open_before_merge(&s, 3);
    flip_one_part(&s);
    struct configuration *c = &s.member->configuration; /* another node, that is away */
    c->servers[c->count++] = (struct server){.id = 78, .role = SERVER_VOTER};
    make_checkpoint(&s);
    solo_run(&s, INTERVAL_MS);
    EXPECT_UINT(member_status(s.member).damage.parts_waiting, 1);
    s.member->compaction.passed = MANY;
    s.member->compaction.stuck = false; /* it begins anew, in case that the part is whole again */
    EXPECT_UINT(member_compaction_that_joins(s.member), 0);
    solo_close(&s);
}

static struct peer *add_voter(struct solo *s)
{
    struct configuration *c = &s->member->configuration;
    const struct peer_hello hello = {.directory_id = 78,
                                     .start_counter = 1,
                                     .nonce = 5,
                                     .cluster_id = member_status(s->member).cluster_id};
    c->servers[c->count++] = (struct server){.id = 78, .role = SERVER_VOTER};
    member_peer_up(s->member, &hello);
    return member_peer(s->member, 78);
}

/* That node could not write the checkpoint, and would stand still with the next one. */
TEST(member_compaction, waits_for_a_node_that_has_no_room_for_it_but_not_for_ever)
{
    enum { LEFT_OUT_MAX = 32 };
    struct solo s;
    (void)open_before_merge(&s, 3);
    make_checkpoint(&s);
    solo_run(&s, INTERVAL_MS / 4);
    uint64_t index = tsdb_compaction_index(member_tsdb(s.member));
    EXPECT(member_compaction_is_complete(s.member));
    struct peer *p = add_voter(&s);
    EXPECT_UINT(member_compaction_that_joins(s.member), index);
    p->compaction_blocked = true;
    EXPECT_UINT(member_compaction_that_joins(s.member), 0);
    s.member->compaction.passed = LEFT_OUT_MAX;
    EXPECT_UINT(member_compaction_that_joins(s.member), index);
    solo_close(&s);
}

static bool says_no_merge_room(struct solo *s)
{
    member_send_progress(s->member);
    Tidemark__Peer__V1__PeerMessage *m =
        tidemark__peer__v1__peer_message__unpack(NULL, s->sent.size, s->sent.data);
    REQUIRE(m != NULL);
    REQUIRE(m->body_case == TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_PROGRESS);
    bool says = m->progress->no_merge_room;
    tidemark__peer__v1__peer_message__free_unpacked(m, NULL);
    return says;
}

TEST(member_compaction, that_finds_no_room_is_told_to_the_others)
{
    enum { WRITES = 2, ASK_MS = 1100 }; /* of the checkpoint's own part */
    struct solo s;
    (void)open_before_merge(&s, 3);
    fake_disk_fail(s.disk, (struct fake_disk_fault){.call = FAKE_DISK_WRITE,
                                                    .path = "/tsdb/writing-",
                                                    .nth = WRITES + 1,
                                                    .for_ever = true,
                                                    .code = ERR_NO_SPACE});
    make_checkpoint(&s);
    (void)add_voter(&s);
    EXPECT(!says_no_merge_room(&s)); /* somebody else took it, and gives it back */
    fake_disk_set_capacity(s.disk, fake_disk_used(s.disk));
    solo_run(&s, ASK_MS);
    EXPECT(says_no_merge_room(&s));
    fake_disk_clear_faults(s.disk);
    fake_disk_set_capacity(s.disk, 0);
    solo_run(&s, 2 * ASK_MS);
    EXPECT(member_compaction_is_complete(s.member));
    EXPECT(!says_no_merge_room(&s));
    solo_close(&s);
}

static void count_line(void *context, const char *line)
{
    int *lines = context;
    *lines += strstr(line, " merge-waits reason=\"disk nearly full: ") != NULL ? 1 : 0;
}

static int64_t no_time(void *context)
{
    (void)context;
    return 0;
}

/* Nothing else shows it until there are very many files. */
TEST(member_compaction, that_waits_for_room_is_told_to_the_operator)
{
    enum { WRITES = 2, LOOKS = 3, STEP_SIZE = 100 }; /* writes: of the checkpoint's own part */
    struct solo s;
    int lines = 0;
    const struct log log = {
        .level = LOG_WARN, .wall_us = no_time, .write = count_line, .context = &lines};
    (void)open_before_merge(&s, 2);
    fake_disk_fail(s.disk, (struct fake_disk_fault){.call = FAKE_DISK_WRITE,
                                                    .path = "/tsdb/writing-",
                                                    .nth = WRITES + 1,
                                                    .for_ever = true,
                                                    .code = ERR_NO_SPACE});
    make_checkpoint(&s);
    struct member *m = s.member;
    EXPECT_STR(member_status(m).message, "");
    m->log = &log;
    m->disk_space.measured.free = 0;
    while (!member_disk_space_beside(m, 0)) { /* writes have just enough */
        m->disk_space.measured.free += STEP_SIZE;
    }
    m->compaction.retry = (struct space_backoff){0};
    for (int i = 0; i < LOOKS; i++) {
        m->compaction.retry_ms = 0;
        member_compaction_tick(m);
    }
    EXPECT_INT(lines, 1);
    EXPECT_CONTAINS(member_status(m).message, "compaction waits until /data has another");
    m->log = NULL;
    solo_close(&s);
}
