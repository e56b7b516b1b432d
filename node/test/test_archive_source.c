/* SPDX-License-Identifier: Apache-2.0 */
#include "node/archive/archive_source.h"

#include "node/test/solo_archive.h"

/* The caller frees the response. */
static Tidemark__Peer__V1__PeerMessage *ask(struct solo *s, uint64_t first, uint64_t last)
{
    Tidemark__Peer__V1__ArchiveRequest request = TIDEMARK__PEER__V1__ARCHIVE_REQUEST__INIT;
    request.token = 9;
    request.index_first = first;
    request.index_last = last;
    archive_source_request(s->member, 2, &request);
    solo_run(s, 0);
    return tidemark__peer__v1__peer_message__unpack(NULL, s->sent.size, s->sent.data);
}

TEST(archive_source, a_peer_gets_the_records_of_the_file_and_they_are_synced_first)
{
    struct solo s;
    solo_open_archiving(&s, 2);
    EXPECT_OK(solo_write(&s, 2));
    const struct wal *local = storage_wal(s.storage, STORAGE_LOCAL);
    struct archive_range open = archiver_status(s.member).open;
    EXPECT(wal_index_durable(local) < open.index_last);
    Tidemark__Peer__V1__PeerMessage *p = ask(&s, open.index_first, open.index_last);
    EXPECT_UINT(wal_index_durable(local), open.index_last);
    struct archive_range made = {0};
    struct archive_record record;
    struct cursor in =
        cursor_of(bytes_of(p->archive_response->records.data, p->archive_response->records.len));
    while (in.size > 0) {
        REQUIRE_OK(archive_range_take(&made, &in, &record, NULL));
    }
    EXPECT(archive_range_is_complete(&made, &open));
    tidemark__peer__v1__peer_message__free_unpacked(p, NULL);
    solo_close(&s);
}

TEST(archive_source, entries_that_are_not_applied_are_not_served)
{
    struct solo s;
    solo_open_archiving(&s, 3);
    Tidemark__Peer__V1__PeerMessage *p = ask(&s, 1, member_applied_index(s.member) + 1);
    EXPECT_UINT(p->archive_response->token, 9);
    EXPECT_UINT(p->archive_response->index_next, 0);
    EXPECT(!p->archive_response->lacks);
    tidemark__peer__v1__peer_message__free_unpacked(p, NULL);
    solo_close(&s);
}
