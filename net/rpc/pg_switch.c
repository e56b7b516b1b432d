/* SPDX-License-Identifier: Apache-2.0 */
/* Both sides of the handshake that turns a connection to the gRPC port into a SQL connection. */
#include "rpc/pg_switch.h"

#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <stdio.h>
#include <sys/time.h>
#include <unistd.h>

#include "rpc/net_address.h"

enum { FRAME_HEAD_SIZE = 9, FRAME_SIZE_MAX = 255, FRAMES_MAX = 8 };

static const char request[] = "TIDEMARK SQL/1\r\n";
static const uint8_t answer[FRAME_HEAD_SIZE] = {0, 0, 0, 0xf1};

void pg_switch_set_timeout(int fd, uint64_t ms)
{
    const struct timeval timeout = {(time_t)(ms / 1000), (suseconds_t)(ms % 1000 * 1000)};
    (void)setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout);
    (void)setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
}

/* connect_to() and dial() return the socket, or -1 after setting the error. */
static int connect_to(const struct addrinfo *a, uint64_t timeout_ms, struct err *e)
{
    int fd = socket(a->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0) {
        (void)err_set(e, ERR_UNAVAILABLE, "socket: %s", strerror(errno));
        return -1;
    }
    pg_switch_set_timeout(fd, timeout_ms);
    if (connect(fd, a->ai_addr, a->ai_addrlen) == 0) {
        return fd;
    }
    (void)err_set(e, ERR_UNAVAILABLE, "%s", strerror(errno == EINPROGRESS ? ETIMEDOUT : errno));
    (void)close(fd);
    return -1;
}

static int dial(const struct net_address *address, uint64_t timeout_ms, struct err *e)
{
    char port[8];
    (void)snprintf(port, sizeof port, "%u", address->port);
    struct addrinfo *found = NULL;
    int status =
        getaddrinfo(address->host, port, &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &found);
    if (status != 0) {
        (void)err_set(e, ERR_UNAVAILABLE, "%s", gai_strerror(status));
        return -1;
    }
    int fd = -1;
    for (const struct addrinfo *a = found; a != NULL && fd < 0; a = a->ai_next) {
        fd = connect_to(a, timeout_ms, e);
    }
    freeaddrinfo(found);
    return fd;
}

static enum err_code receive(int fd, uint8_t *data, size_t size)
{
    ssize_t received = size == 0 ? 0 : recv(fd, data, size, MSG_WAITALL);
    if (received < 0 && errno == EAGAIN) {
        return ERR_DEADLINE;
    }
    return received == (ssize_t)size ? ERR_OK : ERR_IO;
}

static enum err_code negotiate(int fd, struct err *e)
{
    uint8_t frame[FRAME_SIZE_MAX] = {0};
    enum err_code code = send(fd, request, sizeof request - 1, MSG_NOSIGNAL) > 0 ? ERR_OK : ERR_IO;
    for (size_t i = 0; code == ERR_OK && i < FRAMES_MAX; i++) {
        code = receive(fd, frame, FRAME_HEAD_SIZE);
        if (code == ERR_OK && memcmp(frame, answer, sizeof answer) == 0) {
            return ERR_OK;
        }
        if (code == ERR_OK) {
            code = frame[0] == 0 && frame[1] == 0 ? receive(fd, frame, frame[2]) : ERR_INVALID;
        }
    }
    if (code == ERR_DEADLINE) {
        return err_set(e, ERR_UNAVAILABLE, "no answer in time");
    }
    return err_set(e, ERR_UNSUPPORTED,
                   "it does not serve SQL: it runs with --listen-sql off, is an older release, or "
                   "is not the client port of a node");
}

enum err_code pg_switch_connect(const char *address, uint64_t timeout_ms, int *fd, struct err *e)
{
    struct net_address parsed;
    enum err_code code = net_address_parse(address, &parsed, e);
    if (code != ERR_OK) {
        return code;
    }
    *fd = dial(&parsed, timeout_ms, e);
    if (*fd < 0) {
        return ERR_UNAVAILABLE;
    }
    code = negotiate(*fd, e);
    if (code != ERR_OK) {
        (void)close(*fd);
    }
    return code;
}

bool pg_switch_is_request(struct bytes input)
{
    return bytes_equal(input, bytes_str(request));
}

int pg_switch_accept(int fd)
{
    bool sent = send(fd, answer, sizeof answer, MSG_NOSIGNAL | MSG_DONTWAIT) == sizeof answer;
    return sent ? fcntl(fd, F_DUPFD_CLOEXEC, 0) : -1;
}
