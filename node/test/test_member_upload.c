/* SPDX-License-Identifier: Apache-2.0 */
#include "node/member/commit/member_upload.h"
#include "testkit/test.h"

static struct buf whole;

/* A piece of the 6 bytes that 'peer' sends. */
static enum upload_verdict add(struct member_uploads *u, uint64_t peer, uint64_t offset,
                               const char *data)
{
    return member_uploads_add(u, &(struct upload_piece){peer, 1, offset, 6, bytes_str(data)}, 100,
                              &whole);
}

TEST(member_upload, pieces_of_two_peers_are_joined_apart_and_repeats_are_ignored)
{
    struct member_uploads u = {0};
    EXPECT_INT(add(&u, 1, 0, "ab"), UPLOAD_MORE);
    EXPECT_INT(add(&u, 2, 0, "xy"), UPLOAD_MORE);
    EXPECT_INT(add(&u, 1, 2, "cd"), UPLOAD_MORE);
    EXPECT_INT(add(&u, 1, 2, "cd"), UPLOAD_REPEATED);
    EXPECT_INT(add(&u, 1, 4, "ef"), UPLOAD_WHOLE);
    EXPECT(bytes_equal(buf_bytes(&whole), bytes_str("abcdef")));
    EXPECT_INT(add(&u, 1, 4, "ef"), UPLOAD_UNKNOWN);
    EXPECT_UINT(u.size, 6);
    buf_deinit(&whole);
    member_uploads_close(&u);
}

TEST(member_upload, a_gap_or_a_surplus_ends_the_upload)
{
    struct member_uploads u = {0};
    EXPECT_INT(add(&u, 1, 0, "ab"), UPLOAD_MORE);
    EXPECT_INT(add(&u, 1, 4, "ef"), UPLOAD_UNKNOWN);
    EXPECT_INT(add(&u, 1, 0, "abcdefg"), UPLOAD_UNKNOWN);
    EXPECT_UINT(u.size, 0);
}

TEST(member_upload, a_lost_link_or_silence_frees_the_room)
{
    struct member_uploads u = {0};
    struct upload_piece huge = {1, 2, 0, MEMBER_UPLOADS_SIZE_MAX, bytes_str("a")};
    EXPECT_INT(member_uploads_add(&u, &huge, 100, &whole), UPLOAD_MORE);
    EXPECT_INT(add(&u, 2, 0, "ab"), UPLOAD_FULL);
    member_uploads_drop(&u, 1, 100);
    EXPECT_INT(add(&u, 2, 0, "ab"), UPLOAD_MORE);
    member_uploads_drop(&u, 0, 99 + MEMBER_UPLOAD_IDLE_MS);
    EXPECT_UINT(u.size, 6);
    member_uploads_drop(&u, 0, 100 + MEMBER_UPLOAD_IDLE_MS);
    EXPECT_UINT(u.size, 0);
}
