/* SPDX-License-Identifier: Apache-2.0 */
/* The test plays the only peer of a node that has lost its checkpoint.
 * cluster-tests/scenarios/parts.c covers three real nodes. */
#include "node/member/repair/member_manifest_repair.h"

#include "base/crc32c.h"
#include "node/member/member_internal.h"
#include "node/test/solo.h"
#include "proto/cluster_version.h"
#include "testkit/fake_disk_damage.h"
#include "testkit/test.h"
#include "tsdb/checkpoint/manifest.h"

enum { PEER = 78, CHUNK = 100, FLIPPED_AT = 40 };

/* The series file of the checkpoint if it has one, or else its manifest. */
static void find_file(struct solo *s, uint64_t index, char name[TSDB_NAME_SIZE])
{
    struct manifest m;
    REQUIRE_OK(manifest_read(fake_disk_io(s->disk), "/data/tsdb", index, true, &m, NULL));
    tsdb_manifest_name(index, name);
    if (m.parts[m.part_count - 1].vgroup == PART_GROUP_SERIES) {
        part_name(m.parts[m.part_count - 1].hash, name);
    }
    manifest_deinit(&m);
}

/* Returns the index of the checkpoint, and the intact content of the corrupt file. */
static uint64_t open_without_checkpoint(struct solo *s, bool series_file, struct buf *manifest)
{
    char name[TSDB_NAME_SIZE];
    char path[IO_PATH_MAX];
    solo_open(s, (struct solo_options){.wal_level = 3});
    solo_run(s, 1500);
    EXPECT_OK(series_file ? solo_set(s, "ts.series.per_file", "2") : ERR_OK);
    EXPECT_OK(solo_make_table(s));
    EXPECT_OK(solo_write(s, 1));
    EXPECT_OK(solo_propose(s, COMMAND_CHECKPOINT, (struct bytes){0}));
    solo_run(s, 1000);
    solo_connect(s, PEER, "n2");
    uint64_t index = member_control(s->member)->checkpoint_index;
    find_file(s, index, name);
    EXPECT(series_file == (strncmp(name, "part-", 5) == 0));
    REQUIRE_OK(io_join(path, "/data/tsdb", name, NULL));
    REQUIRE_OK(io_read_file(fake_disk_io(s->disk), path, LIMIT_MIB, manifest, NULL));
    fake_disk_flip_bit(s->disk, path, FLIPPED_AT, 0);
    REQUIRE(member_raft_stop(s->member));
    member_set_state(s->member, MEMBER_REPAIRING);
    member_forget_checkpoint(s->member);
    member_put_control(s->member);
    return index;
}

/* Returns whether the last message was a request for the manifest. */
static bool serve(struct solo *s, struct buf *manifest)
{
    Tidemark__Peer__V1__PeerMessage *m =
        tidemark__peer__v1__peer_message__unpack(NULL, s->sent.size, s->sent.data);
    REQUIRE(m != NULL);
    buf_reset(&s->sent);
    bool asked = m->body_case == TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_FETCH_QUESTION;
    if (asked) {
        Tidemark__Peer__V1__FetchAnswer a;
        tidemark__peer__v1__fetch_answer__init(&a);
        size_t left = manifest->size - m->fetch_question->offset;
        a.token = m->fetch_question->token;
        a.index = m->fetch_question->index;
        a.offset = m->fetch_question->offset;
        a.file_size = manifest->size;
        a.data = (ProtobufCBinaryData){left < CHUNK ? left : CHUNK, manifest->data + a.offset};
        a.crc = crc32c(0, a.data.data, a.data.len);
        EXPECT(member_manifest_repair_response(s->member, PEER, &a));
    }
    tidemark__peer__v1__peer_message__free_unpacked(m, NULL);
    return asked;
}

static unsigned run_beside_peer(struct solo *s, struct buf *manifest, uint64_t ms)
{
    unsigned requests = 0;
    for (uint64_t passed = 0; passed < ms && !s->stopped; passed += 10) {
        member_peer(s->member, PEER)->clock_at_ms = s->now_ms;
        solo_run(s, 10);
        requests += serve(s, manifest) ? 1 : 0;
    }
    return requests;
}

TEST(member_manifest_repair, waits_for_a_copy_that_helps_and_restarts_with_the_checkpoint)
{
    struct solo s;
    struct buf manifest = {0};
    uint64_t index = open_without_checkpoint(&s, false, &manifest);
    manifest.data[FLIPPED_AT] ^= 2;
    EXPECT(run_beside_peer(&s, &manifest, 4000) > 1);
    EXPECT(!s.stopped);
    manifest.data[FLIPPED_AT] ^= 2;
    (void)run_beside_peer(&s, &manifest, 10000);
    REQUIRE(s.stopped);
    EXPECT_INT(s.exit_code, MEMBER_EXIT_AGAIN);
    solo_crash(&s, true);
    solo_start(&s);
    solo_run(&s, 3000);
    EXPECT_UINT(member_control(s.member)->checkpoint_index, index);
    EXPECT_INT(solo_count(&s), 1);
    buf_deinit(&manifest);
    solo_close(&s);
}

TEST(member_manifest_repair, repairs_a_series_file_from_a_copy_that_is_corrupt_elsewhere)
{
    struct solo s;
    struct buf file = {0};
    uint64_t index = open_without_checkpoint(&s, true, &file);
    file.data[file.size - 1] ^= 1;
    (void)run_beside_peer(&s, &file, 10000);
    REQUIRE(s.stopped);
    EXPECT_INT(s.exit_code, MEMBER_EXIT_AGAIN);
    solo_crash(&s, true);
    solo_start(&s);
    solo_run(&s, 3000);
    EXPECT_UINT(member_control(s.member)->checkpoint_index, index);
    EXPECT_INT(solo_count(&s), 1);
    buf_deinit(&file);
    solo_close(&s);
}
