/* SPDX-License-Identifier: Apache-2.0 */
/* cluster-tests/archive.py has a leader that gets the entries from a real peer. */
#include "node/test/solo_archive.h"

/* The node leads, has a second member, and has lost a write that the open file needs. */
static void open_lacking(struct solo *s)
{
    solo_open_archiving(s, 3);
    EXPECT_OK(solo_set(s, "ts.scrub.rate", "0"));
    EXPECT_OK(solo_write(s, 2));
    uint64_t lsn = wal_lsn_at(storage_wal(s->storage, STORAGE_RAFT), s->reply.index);
    solo_checkpoint(s);
    solo_add_standby(s);
    fake_disk_flip_bit(s->disk, "/data/raft/000000010000000000000001", lsn % 65536 + 100, 0);
    solo_point(s, "p");
}

static void respond_to_request(struct solo *s, bool lacks)
{
    Tidemark__Peer__V1__ArchiveResponse response = TIDEMARK__PEER__V1__ARCHIVE_RESPONSE__INIT;
    for (int turn = 0; turn < 1000 && response.token == 0; turn++) {
        s->now_ms += solo_turn(s) ? 0 : 1;
        Tidemark__Peer__V1__PeerMessage *sent =
            tidemark__peer__v1__peer_message__unpack(NULL, s->sent.size, s->sent.data);
        if (sent->body_case == TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_ARCHIVE_REQUEST) {
            response.token = sent->archive_request->token;
        }
        tidemark__peer__v1__peer_message__free_unpacked(sent, NULL);
    }
    EXPECT(response.token != 0);
    response.lacks = lacks;
    archiver_response(s->member, s->sent_to, &response);
    solo_run(s, 100);
}

TEST(archive_copy, a_file_is_given_up_only_when_every_member_lacks_it)
{
    struct solo s;
    open_lacking(&s);
    respond_to_request(&s, false);
    EXPECT_CONTAINS(archiver_status(s.member).failure, "no reachable node");
    solo_run(&s, 15000); /* and a peer that is silent */
    EXPECT_UINT(archiver_status(s.member).stats.failed_count, 2);
    EXPECT_UINT(archiver_status(s.member).gaps.count, 0);
    EXPECT(!fake_disk_has(s.disk, "/archive/000000010000000000000001"));
    solo_close(&s);

    open_lacking(&s);
    respond_to_request(&s, true);
    EXPECT_UINT(archiver_status(s.member).gaps.count, 1);
    solo_close(&s);
}

TEST(archive_copy, a_hung_archive_delays_no_write_and_no_checkpoint)
{
    struct solo s;
    solo_open_archiving(&s, 3);
    s.hold[LANE_ARCHIVE] = true;
    solo_point(&s, "p");
    solo_run(&s, 10000);
    EXPECT_OK(solo_write(&s, 2));
    solo_checkpoint(&s);
    EXPECT_CONTAINS(member_status(s.member).raft_retained_by, "the archive");
    s.hold[LANE_ARCHIVE] = false;
    solo_run(&s, 100);
    EXPECT_UINT(archiver_status(s.member).stats.stored_count, 1);
    solo_close(&s);
}
