/* SPDX-License-Identifier: Apache-2.0 */
/* Reads and writes PostgreSQL protocol messages on a blocking socket, with buffering and optional
 * TLS. */
#include "rpc/pg_stream.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>

#include "base/check.h"
#include "base/mem.h"
#include "rpc/net_address.h"

enum {
    KEEP_ALIVE_IDLE_S = 60,
    KEEP_ALIVE_INTERVAL_S = 10,
    OUT_CAPACITY_KEPT = 16 * PG_STREAM_BUFFER_SIZE,
    FINISH_READS_MAX = 16,
    SEAL_SIZE = 2 * PG_STREAM_BUFFER_SIZE,
    SEALED_IN_SIZE = 2 * TLS_RECORD_SIZE_MAX,
};

static void set_option(int fd, int level, int name, int value)
{
    /* Errors are ignored, because a socketpair() lacks the TCP options. */
    (void)setsockopt(fd, level, name, &value, sizeof value);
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
    buf_deinit(&s->sealed_in);
    buf_deinit(&s->sealed_out);
    tls_session_close(s->tls);
    s->tls = NULL;
}

static size_t unread_size(const struct pg_stream *s)
{
    return s->in.size - s->in_used;
}

static bool wait_for(const struct pg_stream *s, short event)
{
    struct pollfd wanted = {.fd = s->fd, .events = event};
    return poll(&wanted, 1, PG_STREAM_WAIT_MS) > 0;
}

static bool receive_into(const struct pg_stream *s, struct buf *in)
{
    while (s->watches_input && !wait_for(s, POLLIN)) {
        if (!s->keep_waiting(s->owner)) {
            return false;
        }
    }
    ssize_t size;
    do {
        size = recv(s->fd, in->data + in->size, in->capacity - in->size, 0);
    } while (size < 0 && errno == EINTR);
    in->size += size > 0 ? (size_t)size : 0;
    return size > 0;
}

static bool feed_session(struct pg_stream *s)
{
    buf_reset(&s->sealed_in);
    bool open = receive_into(s, &s->sealed_in);
    tls_session_feed(s->tls, buf_bytes(&s->sealed_in));
    return open;
}

static bool receive(struct pg_stream *s)
{
    if (s->tls == NULL) {
        return receive_into(s, &s->in);
    }
    size_t size = 0;
    enum tls_result result;
    do {
        result =
            tls_session_read(s->tls, s->in.data + s->in.size, s->in.capacity - s->in.size, &size);
    } while (result == TLS_MORE && feed_session(s));
    s->in.size += size;
    return result == TLS_DONE;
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
 * never to the size that its header claims, and shrinks again for the next message. */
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

static bool send_all(struct pg_stream *s, struct bytes data)
{
    size_t sent = 0;
    bool open = true;
    while (open && sent < data.size) {
        ssize_t size = send(s->fd, data.data + sent, data.size - sent, MSG_NOSIGNAL | MSG_DONTWAIT);
        if (size >= 0) {
            sent += (size_t)size;
        } else if (errno != EAGAIN && errno != EINTR) {
            open = false;
        } else if (!wait_for(s, POLLOUT) && s->keep_waiting != NULL) {
            open = s->keep_waiting(s->owner);
        }
    }
    return open;
}

/* Encrypts and sends data in pieces, so that a large message is not in memory twice. */
static bool send_sealed(struct pg_stream *s, struct bytes plain)
{
    bool open = true;
    size_t sent = 0;
    do {
        size_t size = plain.size - sent < SEAL_SIZE ? plain.size - sent : SEAL_SIZE;
        buf_reset(&s->sealed_out);
        bool good = tls_session_write(s->tls, bytes_of(size > 0 ? plain.data + sent : NULL, size),
                                      &s->sealed_out);
        open = send_all(s, buf_bytes(&s->sealed_out)) && good;
        sent += size;
    } while (open && sent < plain.size);
    return open;
}

bool pg_stream_begins_with_tls(const struct pg_stream *s)
{
    uint8_t first = 0;
    ssize_t size;
    do {
        size = recv(s->fd, &first, 1, MSG_PEEK);
    } while (size < 0 && errno == EINTR);
    return size == 1 && tls_session_detect(bytes_of(&first, 1)) != TLS_FAILED;
}

enum err_code pg_stream_start_tls(struct pg_stream *s, struct tls_session *session, struct err *e)
{
    CHECK(s->tls == NULL);
    CHECK(!pg_stream_has_input(s));
    s->tls = session;
    buf_reserve(&s->sealed_in, SEALED_IN_SIZE);
    enum tls_result result;
    bool open;
    do {
        result = tls_session_handshake(session);
        open = send_sealed(s, (struct bytes){0});
    } while (open && result == TLS_MORE && feed_session(s));
    if (open && result == TLS_DONE) {
        return ERR_OK;
    }
    return err_set(e, ERR_IO, "%s",
                   result == TLS_FAILED ? tls_session_failure(session)
                                        : "TLS: the handshake was not completed");
}

enum err_code pg_stream_request_tls(struct pg_stream *s, struct tls_context *context,
                                    const char *address, struct err *e)
{
    struct net_address parsed;
    if (context == NULL) {
        return ERR_OK;
    }
    if (net_address_parse(address, &parsed, e) != ERR_OK) {
        return ERR_INVALID;
    }
    pg_put_u32(&s->out, 2 * sizeof(uint32_t));
    pg_put_u32(&s->out, PG_CODE_SSL);
    uint8_t answer = 0;
    if (!pg_stream_flush(s) || !receive_into(s, &(struct buf){&answer, 0, 1})) {
        return err_set(e, ERR_UNAVAILABLE, "no answer to the request for TLS");
    }
    if (answer != 'S') {
        return err_set(e, ERR_UNAVAILABLE, "%s",
                       answer == 'N' ? "TLS: it does not use TLS; a node needs --certs-dir for that"
                                     : "it accepts no more connections");
    }
    struct err cause;
    return pg_stream_start_tls(s, tls_session_connect(context, TLS_SQL, parsed.host), &cause) ==
                   ERR_OK
               ? ERR_OK
               : err_set(e, ERR_UNAVAILABLE, "%s", cause.text);
}

bool pg_stream_flush(struct pg_stream *s)
{
    bool open = (s->tls != NULL ? send_sealed : send_all)(s, buf_bytes(&s->out));
    if (s->out.capacity > OUT_CAPACITY_KEPT) {
        buf_deinit(&s->out);
    }
    buf_reset(&s->out);
    return open;
}

void pg_stream_finish(struct pg_stream *s)
{
    if (s->tls != NULL) {
        tls_session_finish(s->tls);
        (void)send_sealed(s, (struct bytes){0});
    }
    (void)shutdown(s->fd, SHUT_WR);
    bool open = true;
    for (size_t i = 0; open && i < FINISH_READS_MAX; i++) {
        s->in.size = 0;
        s->in_used = 0;
        open = wait_for(s, POLLIN) && receive_into(s, &s->in);
    }
}
