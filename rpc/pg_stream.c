/* SPDX-License-Identifier: Apache-2.0 */
#include "rpc/pg_stream.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>

#include "base/mem.h"

enum {
    KEEP_ALIVE_IDLE_S = 60,
    KEEP_ALIVE_INTERVAL_S = 10,
    OUT_CAPACITY_KEPT = 16 * PG_STREAM_BUFFER_SIZE,
    FINISH_READS_MAX = 16,
};

static void set_option(int fd, int level, int name, int value)
{
    (void)setsockopt(fd, level, name, &value, sizeof value); /* a socket pair lacks some */
}

void pg_stream_init(struct pg_stream *s, int fd)
{
    *s = (struct pg_stream){.fd = fd};
    s->in = (struct buf){mem_alloc(PG_STREAM_BUFFER_SIZE), 0, PG_STREAM_BUFFER_SIZE};
    (void)fcntl(fd, F_SETFL, fcntl(fd, F_GETFL) & ~O_NONBLOCK);
    set_option(fd, IPPROTO_TCP, TCP_NODELAY, 1);
    set_option(fd, SOL_SOCKET, SO_KEEPALIVE, 1);
    set_option(fd, IPPROTO_TCP, TCP_KEEPIDLE, KEEP_ALIVE_IDLE_S);
    set_option(fd, IPPROTO_TCP, TCP_KEEPINTVL, KEEP_ALIVE_INTERVAL_S);
}

void pg_stream_deinit(struct pg_stream *s)
{
    buf_deinit(&s->in);
    buf_deinit(&s->out);
}

static size_t unread_size(const struct pg_stream *s)
{
    return s->in.size - s->in_used;
}

static bool receive(struct pg_stream *s)
{
    ssize_t size;
    do {
        size = recv(s->fd, s->in.data + s->in.size, s->in.capacity - s->in.size, 0);
    } while (size < 0 && errno == EINTR);
    s->in.size += size > 0 ? (size_t)size : 0;
    return size > 0;
}

static bool resize(struct pg_stream *s, size_t capacity)
{
    if (capacity == s->in.capacity) {
        return true;
    }
    if (s->may_buffer != NULL && !s->may_buffer(s->owner, capacity)) {
        return false;
    }
    s->in.data = mem_resize(s->in.data, capacity);
    s->in.capacity = capacity;
    return true;
}

/* Waits until 'size' unread bytes are in the buffer. The buffer grows as a large message arrives,
 * never by what its head claims, and shrinks for the next head. */
static enum err_code fill(struct pg_stream *s, size_t size)
{
    if (unread_size(s) >= size) {
        return ERR_OK;
    }
    memmove(s->in.data, s->in.data + s->in_used, unread_size(s));
    s->in.size = unread_size(s);
    s->in_used = 0;
    if (size <= PG_STREAM_BUFFER_SIZE && !resize(s, PG_STREAM_BUFFER_SIZE)) {
        return ERR_FULL;
    }
    while (s->in.size < size) {
        size_t doubled = 2 * s->in.capacity;
        if (s->in.size == s->in.capacity && !resize(s, doubled < size ? doubled : size)) {
            return ERR_FULL;
        }
        if (!receive(s)) {
            return ERR_IO;
        }
    }
    return ERR_OK;
}

enum err_code pg_stream_read(struct pg_stream *s, bool first, size_t size_max,
                             struct pg_message *out)
{
    size_t head_size = first ? 4 : 5;
    if (fill(s, head_size) != ERR_OK) {
        return ERR_IO;
    }
    struct cursor head = cursor_of(bytes_of(s->in.data + s->in_used, head_size));
    s->in_used += head_size;
    out->type = first ? 0 : cursor_u8(&head);
    uint32_t size = pg_take_u32(&head);
    if (size < 4 || size > INT32_MAX) {
        return ERR_INVALID;
    }
    out->body = bytes_of(NULL, size - 4);
    enum err_code code = out->body.size > size_max ? ERR_RANGE : fill(s, out->body.size);
    if (code == ERR_OK) {
        out->body.data = s->in.data + s->in_used;
        s->in_used += out->body.size;
    }
    return code;
}

bool pg_stream_skip(struct pg_stream *s, size_t size)
{
    while (size > 0 && fill(s, 1) == ERR_OK) {
        size_t some = size < unread_size(s) ? size : unread_size(s);
        s->in_used += some;
        size -= some;
    }
    return size == 0;
}

bool pg_stream_has_input(const struct pg_stream *s)
{
    return unread_size(s) > 0;
}

static bool wait_for(const struct pg_stream *s, short event)
{
    struct pollfd wanted = {.fd = s->fd, .events = event};
    return poll(&wanted, 1, PG_STREAM_WAIT_MS) > 0;
}

bool pg_stream_flush(struct pg_stream *s)
{
    size_t sent = 0;
    bool open = true;
    while (open && sent < s->out.size) {
        ssize_t size =
            send(s->fd, s->out.data + sent, s->out.size - sent, MSG_NOSIGNAL | MSG_DONTWAIT);
        if (size >= 0) {
            sent += (size_t)size;
        } else if (errno != EAGAIN && errno != EINTR) {
            open = false;
        } else if (!wait_for(s, POLLOUT) && s->keep_waiting != NULL) {
            open = s->keep_waiting(s->owner);
        }
    }
    if (s->out.capacity > OUT_CAPACITY_KEPT) {
        buf_deinit(&s->out);
    }
    buf_reset(&s->out);
    return open;
}

void pg_stream_finish(struct pg_stream *s)
{
    (void)shutdown(s->fd, SHUT_WR);
    bool open = true;
    for (size_t i = 0; open && i < FINISH_READS_MAX; i++) {
        s->in.size = 0;
        s->in_used = 0;
        open = wait_for(s, POLLIN) && receive(s);
    }
}
