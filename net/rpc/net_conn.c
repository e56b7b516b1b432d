/* SPDX-License-Identifier: Apache-2.0 */
/* A TCP connection on libuv: reading, batched writing, optional TLS, and the lingering close. */
#include "rpc/net_conn.h"

#include "base/check.h"
#include "base/mem.h"
#include "rpc/net_dial.h"

enum {
    KEEP_CAPACITY_MAX = 64 * 1024,
    KEEP_LARGE_CAPACITY_MAX = 8 * 1024 * 1024,
    KEEP_LARGE_MS = 1000,
    BULK_SIZE = 256 * 1024,
    /* Plaintext encrypted at once; the result fits a buffer that empty() keeps. */
    PIECE_SIZE = 7 * TLS_RECORD_SIZE_MAX
};

static const unsigned allowed[] = {
    [NET_CONN_DIALING] = 1U << NET_CONN_OPEN | 1U << NET_CONN_ENDED | 1U << NET_CONN_CLOSING,
    [NET_CONN_OPEN] = 1U << NET_CONN_LINGERING | 1U << NET_CONN_ENDED | 1U << NET_CONN_CLOSING,
    [NET_CONN_LINGERING] = 1U << NET_CONN_ENDED | 1U << NET_CONN_CLOSING,
    [NET_CONN_ENDED] = 1U << NET_CONN_CLOSING,
    [NET_CONN_CLOSING] = 0,
};

static void set_state(struct net_conn *c, enum net_conn_state next)
{
    CHECK((allowed[c->state] & 1U << next) != 0);
    c->state = next;
}

static void unmark(struct net_conn *c)
{
    if (c->is_dirty) {
        TAILQ_REMOVE(&c->loop->dirty, c, dirty_entry);
        c->is_dirty = false;
    }
}

static void leave_lingering(struct net_conn *c)
{
    if (c->state == NET_CONN_LINGERING) {
        TAILQ_REMOVE(&c->loop->lingering, c, linger_entry);
    }
}

static void free_dial(struct net_conn *c)
{
    if (c->dial != NULL) {
        net_dial_free(c->dial);
        c->dial = NULL;
    }
}

static void end(struct net_conn *c, int status)
{
    if (c->dial != NULL && c->tls.phase == NET_HANDSHAKE && c->state == NET_CONN_OPEN &&
        c->tls.failure == NULL) {
        c->tls.failure = status == UV_ETIMEDOUT
                             ? "TLS: the handshake timed out"
                             : "TLS: it closed the connection during the handshake; it may run "
                               "without --certs-dir";
    }
    free_dial(c);
    leave_lingering(c);
    set_state(c, NET_CONN_ENDED);
    unmark(c);
    (void)uv_read_stop((uv_stream_t *)&c->tcp);
    c->ops->ended(c, status);
}

static void on_alloc(uv_handle_t *handle, size_t suggested, uv_buf_t *out)
{
    (void)suggested;
    struct net_conn *c = handle->data;
    *out = uv_buf_init((char *)c->loop->input, NET_INPUT_SIZE);
    if (c->ops->input_place == NULL || c->state != NET_CONN_OPEN || c->tls.phase != NET_READY ||
        c->tls.session != NULL) {
        return;
    }
    uint64_t size = 0;
    struct buf *place = c->ops->input_place(c, &size);
    if (place != NULL) {
        size_t room = place->capacity - place->size;
        size = size < room ? size : room;
        size = size < BULK_SIZE ? size : BULK_SIZE;
    }
    if (place != NULL && size >= NET_INPUT_SIZE) {
        *out = uv_buf_init((char *)place->data + place->size, (unsigned)size);
    }
}

static void end_input(struct net_conn *c)
{
    if (c->state == NET_CONN_OPEN && c->tls.phase == NET_READY && c->ops->input_ended != NULL) {
        (void)uv_read_stop((uv_stream_t *)&c->tcp);
        c->ops->input_ended(c);
    } else {
        end(c, 0);
    }
}

/* Decrypts all buffered TLS input, and passes it to the owner in one read() call. */
static void decrypt(struct net_conn *c)
{
    struct buf *plain = &c->loop->plain;
    enum tls_result result = TLS_DONE;
    buf_reset(plain);
    while (result == TLS_DONE) {
        size_t size = 0;
        buf_reserve(plain, TLS_RECORD_SIZE_MAX);
        result =
            tls_session_read(c->tls.session, plain->data + plain->size, TLS_RECORD_SIZE_MAX, &size);
        plain->size += size;
    }
    if (plain->size > 0) {
        c->ops->read(c, buf_bytes(plain));
    }
    if (c->state == NET_CONN_OPEN && result == TLS_FAILED) {
        c->tls.failure = tls_session_failure(c->tls.session);
        end(c, UV_EPROTO);
    } else if (c->state == NET_CONN_OPEN && result == TLS_CLOSED) {
        end_input(c);
    }
}

/* Rejects the connection with a lingering close, so that the peer can read the reason. */
static void refuse(struct net_conn *c, const char *why)
{
    c->tls.phase = NET_REFUSED;
    c->tls.failure = why;
    net_conn_finish(c);
}

static void begin_plain(struct net_conn *c)
{
    struct buf first = c->tls.held;
    c->tls.held = (struct buf){0};
    if (!tls_context_is_required(c->tls.context)) {
        c->tls.phase = NET_READY;
        net_conn_mark(c);
        c->ops->read(c, buf_bytes(&first));
    } else {
        if (c->ops->lacks_tls != NULL) {
            c->ops->lacks_tls(c, buf_bytes(&first), &c->tls.held);
        }
        refuse(c, "it does not use TLS, which this node requires");
    }
    buf_deinit(&first);
}

/* Buffers input that arrives before TLS is ready. The handshake runs in net_conn_flush(), so that
 * the loop can limit its steps per iteration. */
static void hold(struct net_conn *c, struct bytes input)
{
    buf_put_bytes(&c->tls.held, input);
    if (c->tls.phase == NET_DETECTING) {
        enum tls_result detected = tls_session_detect(buf_bytes(&c->tls.held));
        if (detected == TLS_FAILED) {
            begin_plain(c);
        }
        if (detected != TLS_DONE) {
            return;
        }
        c->tls.phase = NET_HANDSHAKE;
    }
    (void)uv_read_stop((uv_stream_t *)&c->tcp);
    net_conn_mark(c);
}

static void on_read(uv_stream_t *stream, ssize_t size, const uv_buf_t *buf)
{
    struct net_conn *c = stream->data;
    bool reads = c->state == NET_CONN_OPEN || c->state == NET_CONN_LINGERING;
    if (!reads || size == 0 || (size > 0 && c->finishing)) {
        return;
    }
    if (size == UV_EOF) {
        end_input(c);
    } else if (size < 0) {
        end(c, (int)size);
    } else if (c->tls.phase != NET_READY) {
        hold(c, bytes_of(buf->base, (size_t)size));
    } else if (c->tls.session != NULL) {
        tls_session_feed(c->tls.session, bytes_of(buf->base, (size_t)size));
        decrypt(c);
    } else {
        c->ops->read(c, bytes_of(buf->base, (size_t)size));
    }
}

void net_conn_opened(struct net_conn *c)
{
    (void)uv_tcp_nodelay(&c->tcp, 1);
    struct sockaddr_storage sa;
    int size = sizeof sa;
    if (uv_tcp_getpeername(&c->tcp, (struct sockaddr *)&sa, &size) == 0) {
        net_address_format((struct sockaddr *)&sa, c->peer);
    }
    CHECK(uv_read_start((uv_stream_t *)&c->tcp, on_alloc, on_read) == 0);
    if (c->dial == NULL) {
        return;
    }
    set_state(c, NET_CONN_OPEN);
    if (c->tls.phase == NET_HANDSHAKE) {
        net_dial_await_handshake(c->dial);
        net_conn_mark(c);
    } else {
        free_dial(c);
        c->ops->connected(c);
    }
}

void net_conn_dial_failed(struct net_conn *c, int status)
{
    end(c, status);
}

void net_conn_dial(struct net_conn *c, struct net_loop *l, const struct net_conn_ops *ops,
                   const struct net_address *address, unsigned timeout_ms)
{
    void *owner = c->owner;
    *c = (struct net_conn){.loop = l, .ops = ops, .owner = owner, .state = NET_CONN_DIALING};
    net_loop_hold(l);
    net_dial_start(c, address, timeout_ms);
}

int net_conn_take(struct net_conn *c, struct net_loop *l, const struct net_conn_ops *ops,
                  uv_stream_t *listener)
{
    void *owner = c->owner;
    *c = (struct net_conn){.loop = l, .ops = ops, .owner = owner, .state = NET_CONN_OPEN};
    net_loop_hold(l);
    CHECK(uv_tcp_init(l->uv, &c->tcp) == 0);
    c->tcp.data = c;
    int status = uv_accept(listener, (uv_stream_t *)&c->tcp);
    if (status < 0) {
        net_conn_close(c);
        return status;
    }
    net_conn_opened(c);
    return 0;
}

void net_conn_connect_tls(struct net_conn *c, struct tls_context *context,
                          enum tls_protocol protocol, const char *host)
{
    CHECK(c->state == NET_CONN_DIALING);
    if (context != NULL) {
        c->tls.phase = NET_HANDSHAKE;
        c->tls.session = tls_session_connect(context, protocol, host);
    }
}

void net_conn_accept_tls(struct net_conn *c, struct tls_context *context,
                         enum tls_protocol protocol)
{
    CHECK(c->state == NET_CONN_OPEN);
    if (context != NULL) {
        c->tls = (struct net_tls){.phase = NET_DETECTING,
                                  .context = context,
                                  .protocol = protocol,
                                  .due_ms = net_loop_now_ms(c->loop) + NET_HANDSHAKE_MS};
    }
}

/* If TLS is optional, a silent client may be an idle plaintext client, so it does not time out
 * here. */
bool net_conn_handshake_is_late(const struct net_conn *c)
{
    bool waits = c->tls.phase == NET_DETECTING ? tls_context_is_required(c->tls.context)
                                               : c->tls.phase != NET_READY;
    return waits && net_loop_now_ms(c->loop) > c->tls.due_ms;
}

void net_conn_mark(struct net_conn *c)
{
    if (c->state == NET_CONN_OPEN && !c->is_dirty && !c->writing) {
        net_loop_wake(c->loop);
        TAILQ_INSERT_TAIL(&c->loop->dirty, c, dirty_entry);
        c->is_dirty = true;
    }
}

size_t net_conn_queued(const struct net_conn *c)
{
    return c->out.size + c->tls.unsealed.size + (c->writing ? c->tcp.write_queue_size : 0);
}

/* Empties an output buffer. A stream of large messages would take fresh pages from the system for
 * each of them, so a large buffer is kept until only small messages have been sent for a while. */
static void empty(struct net_conn *c, struct buf *out, size_t capacity_max)
{
    uint64_t now_ms = net_loop_now_ms(c->loop);
    if (out->size > capacity_max) {
        c->large_ms = now_ms;
    }
    bool is_stream = c->ops->fill == NULL && now_ms < c->large_ms + KEEP_LARGE_MS;
    if (out->capacity > (is_stream ? KEEP_LARGE_CAPACITY_MAX : capacity_max)) {
        buf_deinit(out);
    }
    buf_reset(out);
}

static void on_written(uv_write_t *write, int status)
{
    struct net_conn *c = write->handle->data;
    c->writing = false;
    empty(c, &c->flight, KEEP_CAPACITY_MAX);
    if (c->state != NET_CONN_OPEN) {
        return;
    }
    if (status < 0) {
        end(c, status);
        return;
    }
    net_conn_mark(c);
}

/* Moves the bytes that the kernel did not accept to 'flight', and writes them asynchronously. */
static void write_rest(struct net_conn *c, struct buf *out, size_t taken)
{
    CHECK(!c->writing);
    size_t rest = out->size - taken;
    if (out == &c->out) {
        struct buf swapped = c->flight;
        c->flight = c->out;
        c->out = swapped;
        buf_reset(&c->out);
    } else {
        buf_reset(&c->flight);
        buf_put(&c->flight, out->data + taken, rest);
        buf_reset(out);
        taken = 0;
    }
    uv_buf_t piece = uv_buf_init((char *)c->flight.data + taken, (unsigned)rest);
    c->writing = true;
    int status = uv_write(&c->write, (uv_stream_t *)&c->tcp, &piece, 1, on_written);
    if (status < 0) {
        c->writing = false;
        end(c, status);
    }
}

/* Writes 'out' with one system call. Returns true if the kernel accepted all of it. */
static bool write_out(struct net_conn *c, struct buf *out)
{
    uv_buf_t piece = uv_buf_init((char *)out->data, (unsigned)out->size);
    int taken = uv_try_write((uv_stream_t *)&c->tcp, &piece, 1);
    if (taken < 0 && taken != UV_EAGAIN) {
        buf_reset(out);
        end(c, taken);
        return false;
    }
    size_t size = taken < 0 ? 0 : (size_t)taken;
    if (size < out->size) {
        write_rest(c, out, size);
        return false;
    }
    empty(c, out, (size_t)2 * KEEP_CAPACITY_MAX);
    if (!c->writing && c->flight.capacity > KEEP_CAPACITY_MAX) {
        empty(c, &c->flight, KEEP_CAPACITY_MAX);
    }
    return true;
}

/* Like write_out(), for the TLS session's pending output followed by 'plain', encrypted. */
static bool write_sealed(struct net_conn *c, struct bytes plain)
{
    struct buf *sealed = &c->loop->sealed;
    if (!tls_session_write(c->tls.session, plain, sealed) && plain.size > 0) {
        buf_reset(sealed);
        c->tls.failure = tls_session_failure(c->tls.session);
        end(c, UV_EPROTO);
        return false;
    }
    return sealed->size == 0 || write_out(c, sealed);
}

static bool write_next_piece(struct net_conn *c)
{
    struct bytes rest = c->tls.unsealed;
    size_t size = rest.size < PIECE_SIZE ? rest.size : PIECE_SIZE;
    c->tls.unsealed = bytes_of(rest.data + size, rest.size - size);
    bool taken = write_sealed(c, bytes_of(rest.data, size));
    if (c->tls.unsealed.size == 0) {
        buf_deinit(&c->tls.large);
    }
    return taken;
}

/* Like write_out(), with TLS. A large output is encrypted in pieces as the kernel takes them, so
 * that the ciphertext stays in the cache and needs no memory of its own. */
static bool write_tls(struct net_conn *c, struct buf *out)
{
    if (out->size > PIECE_SIZE) {
        c->tls.large = *out;
        c->tls.unsealed = buf_bytes(out);
        *out = (struct buf){0};
        return write_next_piece(c);
    }
    struct bytes plain = buf_bytes(out);
    buf_reset(out); /* keeps the memory, so 'plain' stays valid */
    return write_sealed(c, plain);
}

static void on_shutdown(uv_shutdown_t *shutdown, int status)
{
    (void)shutdown;
    (void)status; /* on_read() sees any error as well */
}

/* Half-closes the connection after its last output, and waits for the peer to close. */
static void linger(struct net_conn *c)
{
    uv_stream_t *stream = (uv_stream_t *)&c->tcp;
    if (c->tls.session != NULL) {
        tls_session_finish(c->tls.session);
        if (!write_sealed(c, (struct bytes){0})) {
            return;
        }
    }
    set_state(c, NET_CONN_LINGERING);
    unmark(c);
    net_loop_linger(c->loop, c);
    int status = uv_shutdown(&c->shutdown, stream, on_shutdown);
    if (status < 0) {
        end(c, status);
        return;
    }
    (void)uv_read_stop(stream); /* restart reading, whether or not it was paused */
    CHECK(uv_read_start(stream, on_alloc, on_read) == 0);
}

void net_conn_linger_over(struct net_conn *c)
{
    end(c, UV_ETIMEDOUT);
}

static void complete_handshake(struct net_conn *c)
{
    c->tls.phase = NET_READY;
    net_conn_mark(c);
    if (c->dial != NULL) {
        free_dial(c);
        c->ops->connected(c);
    }
    if (c->state == NET_CONN_OPEN) {
        decrypt(c);
    }
}

static void step_handshake(struct net_conn *c)
{
    if (c->tls.session == NULL) {
        c->tls.session = tls_session_accept(c->tls.context, c->tls.protocol);
    }
    tls_session_feed(c->tls.session, buf_bytes(&c->tls.held));
    enum tls_result result = tls_session_handshake(c->tls.session);
    c->tls.failure = tls_session_failure(c->tls.session);
    (void)write_sealed(c, (struct bytes){0});
    if (c->state != NET_CONN_OPEN) {
        return;
    }
    /* Fails harmlessly if already reading. */
    (void)uv_read_start((uv_stream_t *)&c->tcp, on_alloc, on_read);
    if (result == TLS_DONE) {
        complete_handshake(c);
    } else if (result == TLS_FAILED && c->dial != NULL) {
        end(c, UV_EPROTO);
    } else if (result == TLS_FAILED) {
        refuse(c, c->tls.failure);
    }
    buf_deinit(&c->tls.held);
}

static void flush_before_ready(struct net_conn *c)
{
    if (c->writing) {
        return;
    }
    if (c->finishing) {
        bool has_refusal = c->tls.phase == NET_REFUSED && c->tls.held.size > 0;
        if (!has_refusal || write_out(c, &c->tls.held)) {
            linger(c);
        }
    } else if (c->tls.phase != NET_HANDSHAKE) {
        return;
    } else if (c->loop->handshake_steps++ < NET_HANDSHAKE_STEPS_MAX) {
        step_handshake(c);
    } else {
        net_conn_mark(c);
    }
}

/* Does one write. Returns its approximate size, or 0 if writing should stop for now. */
static size_t write_more(struct net_conn *c)
{
    if (c->tls.unsealed.size > 0) {
        return write_next_piece(c) ? PIECE_SIZE : 0;
    }
    struct buf *out = c->ops->fill == NULL ? &c->out : &c->loop->output;
    if (c->ops->fill != NULL) {
        CHECK(out->size == 0);
        c->ops->fill(c, out);
        if (c->state != NET_CONN_OPEN) {
            buf_reset(out);
            return 0;
        }
    }
    size_t size = out->size;
    if (size == 0) {
        if (c->finishing) {
            linger(c);
        }
        return 0;
    }
    bool taken = c->tls.session != NULL ? write_tls(c, out) : write_out(c, out);
    return taken ? size - c->tls.unsealed.size : 0;
}

void net_conn_flush(struct net_conn *c)
{
    unmark(c);
    CHECK(c->state == NET_CONN_OPEN);
    if (c->tls.phase != NET_READY) {
        flush_before_ready(c);
        return;
    }
    size_t written = 0;
    while (!c->writing) {
        size_t size = write_more(c);
        if (size == 0) {
            return;
        }
        written += size;
        if (written >= NET_TURN_SIZE_MAX) {
            net_conn_mark(c);
            return;
        }
    }
}

void net_conn_pause(struct net_conn *c, bool pause)
{
    CHECK(c->state == NET_CONN_OPEN);
    uv_stream_t *stream = (uv_stream_t *)&c->tcp;
    int status = pause ? uv_read_stop(stream) : uv_read_start(stream, on_alloc, on_read);
    CHECK(status == 0);
}

/* Raises SO_RCVLOWAT for bulk input. A TLS client sends 16 KiB records, and a wakeup for each costs
 * both sides more than the cipher. The margin allows for a partial record that TLS has already
 * buffered. */
void net_conn_expect(struct net_conn *c, uint64_t size)
{
    bool is_bulk = size >= BULK_SIZE + 2 * TLS_RECORD_SIZE_MAX;
    uv_os_fd_t fd = -1;
    if (is_bulk == c->is_bulk || uv_fileno((uv_handle_t *)&c->tcp, &fd) != 0) {
        return;
    }
    int low_water = is_bulk ? BULK_SIZE : 1;
    if (setsockopt(fd, SOL_SOCKET, SO_RCVLOWAT, &low_water, sizeof low_water) == 0) {
        c->is_bulk = is_bulk;
    }
}

void net_conn_reset_at_close(struct net_conn *c)
{
    const struct linger none = {.l_onoff = 1};
    uv_os_fd_t fd = -1;
    if (uv_fileno((uv_handle_t *)&c->tcp, &fd) == 0) {
        (void)setsockopt(fd, SOL_SOCKET, SO_LINGER, &none, sizeof none);
    }
}

/* All fields are 0 if the kernel does not answer. */
static struct tcp_info tcp_info_of(const struct net_conn *c)
{
    struct tcp_info info = {0};
    socklen_t size = sizeof info;
    uv_os_fd_t fd = -1;
    if (uv_fileno((const uv_handle_t *)&c->tcp, &fd) == 0) {
        (void)getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &size);
    }
    return info;
}

bool net_conn_was_reset(const struct net_conn *c)
{
    return tcp_info_of(c).tcpi_state == TCP_CLOSE;
}

bool net_conn_is_delivering(const struct net_conn *c, unsigned ms)
{
    struct tcp_info info = tcp_info_of(c);
    /* A single segment may merely wait for a delayed acknowledgement. */
    return info.tcpi_unacked > 1 && info.tcpi_last_ack_recv < ms;
}

void net_conn_finish(struct net_conn *c)
{
    if (c->state != NET_CONN_OPEN) {
        return;
    }
    c->finishing = true;
    net_conn_mark(c);
}

void net_conn_closed(uv_handle_t *handle)
{
    struct net_conn *c = handle->data;
    struct net_loop *l = c->loop;
    buf_deinit(&c->out);
    buf_deinit(&c->flight);
    buf_deinit(&c->tls.held);
    buf_deinit(&c->tls.large);
    tls_session_close(c->tls.session);
    c->ops->closed(c); /* may free 'c' */
    net_loop_release(l);
}

void net_conn_close(struct net_conn *c)
{
    if (c->state == NET_CONN_CLOSING) {
        return;
    }
    leave_lingering(c);
    set_state(c, NET_CONN_CLOSING);
    unmark(c);
    free_dial(c);
    if (!uv_is_closing((uv_handle_t *)&c->tcp)) {
        uv_close((uv_handle_t *)&c->tcp, net_conn_closed);
    }
}

bool net_conn_is_open(const struct net_conn *c)
{
    return c->state == NET_CONN_OPEN;
}

const char *net_conn_reason(int status)
{
    return status == 0 ? "closed by the other side" : uv_strerror(status);
}

const char *net_conn_explain(const struct net_conn *c, int status)
{
    return c->tls.failure != NULL ? c->tls.failure : net_conn_reason(status);
}
