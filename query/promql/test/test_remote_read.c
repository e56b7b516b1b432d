/* SPDX-License-Identifier: Apache-2.0 */
#include "promql/values/remote_read.h"

#include "testkit/test.h"

#define BYTES(text) bytes_of(text, sizeof(text) - 1)
#define QUERY "\12\13\10\1\20\2\32\5\10\3\22\1a" /* from 1 to 2, a !~ "" */

static struct err err;

TEST(remote_read, a_query_has_its_period_and_its_matchers)
{
    struct cursor c = cursor_of(BYTES(QUERY));
    struct remote_query q;
    struct remote_matcher m;
    REQUIRE_OK(remote_read_check(BYTES(QUERY), &err));
    REQUIRE(remote_read_next_query(&c, &q));
    EXPECT(q.from_ms == 1 && q.to_ms == 2);
    REQUIRE(remote_read_next_matcher(&q, &m));
    EXPECT_STR(m.symbol, "!~");
    EXPECT(bytes_equal(m.label.name, bytes_str("a")) && m.label.value.size == 0);
    EXPECT(!remote_read_next_matcher(&q, &m));
    EXPECT(!remote_read_next_query(&c, &q));
}

TEST(remote_read, a_request_must_be_valid_and_accept_a_known_type)
{
    EXPECT_OK(remote_read_check(BYTES(QUERY "\22\2\1\0"), &err));
    EXPECT_OK(remote_read_check(BYTES(QUERY "\22\1\1"), &err));
    EXPECT_INT(remote_read_check(BYTES(QUERY "\22\1\2"), &err), ERR_INVALID);
    EXPECT_INT(remote_read_check(BYTES("\12\4\32\2\10\4"), &err), ERR_INVALID);
    EXPECT_INT(remote_read_check(BYTES("\12\5\32\3\32\1\377"), &err), ERR_INVALID);
}

TEST(remote_read, the_first_known_response_type_counts)
{
    EXPECT(!remote_read_prefers_chunks(BYTES(QUERY)));
    EXPECT(!remote_read_prefers_chunks(BYTES(QUERY "\22\2\0\1")));
    EXPECT(remote_read_prefers_chunks(BYTES(QUERY "\22\3\7\1\0")));
}

TEST(remote_read, a_frame_has_its_size_and_its_checksum)
{
    struct buf frame = {0};
    remote_read_put_frame(&frame, BYTES("123456789"));
    EXPECT(bytes_equal(buf_bytes(&frame), BYTES("\11\343\6\222\203123456789")));
    buf_deinit(&frame);
}
