/* SPDX-License-Identifier: Apache-2.0 */
/* Sends a test's HTTP request over a blocking loopback socket. */
#include "testkit/http_ask.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include "base/check.h"

enum { LIMIT_SECONDS = 20, PIECE_SIZE = 16 * 1024 };

static int open_socket(uint16_t port)
{
    struct sockaddr_in to = {.sin_family = AF_INET, .sin_port = htons(port)};
    struct timeval limit = {.tv_sec = LIMIT_SECONDS};
    to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    CHECK(fd >= 0);
    int rv = setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
    rv |= setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);
    CHECK(rv == 0);
    if (connect(fd, (const struct sockaddr *)&to, sizeof to) != 0) {
        (void)close(fd);
        return -1;
    }
    return fd;
}

static void exchange(int fd, const struct buf *request, struct buf *answer)
{
    ssize_t size = send(fd, request->data, request->size, MSG_NOSIGNAL);
    while (size > 0) {
        buf_reserve(answer, PIECE_SIZE);
        size = recv(fd, answer->data + answer->size, PIECE_SIZE, 0);
        answer->size += size > 0 ? (size_t)size : 0;
    }
}

int http_ask(uint16_t port, const char *what, struct buf *answer)
{
    return http_send(port, what, (struct bytes){0}, answer);
}

int http_send(uint16_t port, const char *what, struct bytes body, struct buf *answer)
{
    return http_send_headers(port, what, "Host: localhost\r\n", body, answer);
}

int http_send_headers(uint16_t port, const char *what, const char *headers, struct bytes body,
                      struct buf *answer)
{
    static const char start[] = "HTTP/1.1 ";
    struct buf request = {0};
    buf_printf(&request, "%s HTTP/1.1\r\n%sConnection: close\r\n", what, headers);
    if (body.size > 0) {
        buf_printf(&request, "Content-Length: %zu\r\n", body.size);
    }
    buf_printf(&request, "\r\n");
    buf_put_bytes(&request, body);
    buf_reset(answer);
    int fd = open_socket(port);
    if (fd >= 0) {
        exchange(fd, &request, answer);
        (void)close(fd);
    }
    buf_deinit(&request);
    buf_put_u8(answer, 0);
    const char *text = (const char *)answer->data;
    return strncmp(text, start, sizeof start - 1) == 0
               ? (int)strtol(text + sizeof start - 1, NULL, 10)
               : 0;
}

const char *http_ask_body(const struct buf *answer)
{
    const char *text = (const char *)answer->data;
    const char *end = strstr(text, "\r\n\r\n");
    return end == NULL ? text + strlen(text) : end + 4;
}
