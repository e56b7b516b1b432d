/* SPDX-License-Identifier: Apache-2.0 */
#include "rpc/pg_stream.h"

#include <sys/socket.h>
#include <unistd.h>

#include "testkit/test.h"

static void open_pair(struct pg_stream pair[2])
{
    int fds[2];
    REQUIRE_INT(socketpair(AF_UNIX, SOCK_STREAM, 0, fds), 0);
    pg_stream_init(&pair[0], fds[0]);
    pg_stream_init(&pair[1], fds[1]);
}

static void close_pair(struct pg_stream pair[2])
{
    for (size_t i = 0; i < 2; i++) {
        (void)close(pair[i].fd);
        pg_stream_deinit(&pair[i]);
    }
}

static void put_zeros(struct pg_stream *s, size_t size)
{
    size_t mark = pg_begin(&s->out, PG_COPY_DATA);
    buf_put_zeros(&s->out, size);
    pg_end(&s->out, mark);
}

TEST(pg_stream, the_buffer_grows_for_one_large_message_only)
{
    struct pg_stream pair[2];
    struct pg_message m;
    open_pair(pair);
    put_zeros(&pair[0], PG_STREAM_BUFFER_SIZE + 1);
    pg_put_message(&pair[0].out, PG_QUERY, bytes_str("next"));
    EXPECT(pg_stream_flush(&pair[0]));
    EXPECT_OK(pg_stream_read(&pair[1], false, INT32_MAX, &m));
    EXPECT_UINT(m.body.size, PG_STREAM_BUFFER_SIZE + 1);
    EXPECT(bytes_is_zero(m.body));
    EXPECT_OK(pg_stream_read(&pair[1], false, INT32_MAX, &m));
    EXPECT(bytes_equal(m.body, bytes_str("next")));
    EXPECT_UINT(pair[1].in.capacity, PG_STREAM_BUFFER_SIZE);
    pg_stream_finish(&pair[0]);
    EXPECT_ERR(pg_stream_read(&pair[1], false, INT32_MAX, &m), ERR_IO);
    close_pair(pair);
}

static bool never(void *owner)
{
    (void)owner;
    return false;
}

static bool never_buffer(void *owner, size_t capacity)
{
    (void)capacity;
    return never(owner);
}

TEST(pg_stream, refused_messages_can_be_skipped)
{
    struct pg_stream pair[2];
    struct pg_message m;
    open_pair(pair);
    pair[1].may_buffer = never_buffer;
    put_zeros(&pair[0], 11);
    put_zeros(&pair[0], PG_STREAM_BUFFER_SIZE + 1);
    buf_put(&pair[0].out, "Q\0\0\0\3", 5);
    EXPECT(pg_stream_flush(&pair[0]));
    EXPECT_ERR(pg_stream_read(&pair[1], false, 10, &m), ERR_RANGE);
    EXPECT(pg_stream_skip(&pair[1], m.body.size));
    EXPECT_ERR(pg_stream_read(&pair[1], false, INT32_MAX, &m), ERR_FULL);
    EXPECT(pg_stream_skip(&pair[1], m.body.size));
    EXPECT_ERR(pg_stream_read(&pair[1], false, INT32_MAX, &m), ERR_INVALID);
    close_pair(pair);
}

TEST(pg_stream, a_flush_gives_up_when_its_owner_says_so)
{
    struct pg_stream pair[2];
    open_pair(pair);
    pair[0].keep_waiting = never;
    put_zeros(&pair[0], (size_t)256 * PG_STREAM_BUFFER_SIZE);
    EXPECT(!pg_stream_flush(&pair[0]));
    close_pair(pair);
}
