/* SPDX-License-Identifier: Apache-2.0 */
/* An HTTP server on loopback that gives prepared responses, and a clock that a test moves. */
#ifndef TIDEMARK_BUCKET_TEST_LIVE_SERVER_H
#define TIDEMARK_BUCKET_TEST_LIVE_SERVER_H

#include <netinet/in.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "io/io_posix.h"
#include "testkit/test.h"

#define HEAD(status) "HTTP/1.1 " status " X\r\nConnection: close\r\n"
#define SILENCE "" /* in place of a response: the server waits until the client leaves */

/* So many hours after the start of the clock. */
#define HOUR_1 "2001-09-09T02:46:40Z"
#define HOUR_2 "2001-09-09T03:46:40Z"
#define JSON_KEYS(id, expiry)                                                                      \
    HEAD("200")                                                                                    \
    "\r\n{\"AccessKeyId\":\"" id "\",\"SecretAccessKey\":\"secret-" id "\","                       \
    "\"Token\":\"token-" id "\",\"Expiration\":\"" expiry "\"}"

enum { SERVER_REQUESTS_MAX = 8, SERVER_REQUEST_SIZE = 4096, CLOCK_START_S = 1000000000 };

/* Gives one response on each connection. */
static struct {
    int listener;
    pthread_t thread;
    const char *const *responses;                            /* ends with NULL */
    atomic_size_t count;                                     /* of the requests */
    char requests[SERVER_REQUESTS_MAX][SERVER_REQUEST_SIZE]; /* to be read after server_stop() */
    char url[64];
} server;

/* Reads until the client has closed, because a body may come late. */
static inline void server_answer(int fd, const char *response, char request[SERVER_REQUEST_SIZE])
{
    ssize_t got = recv(fd, request, SERVER_REQUEST_SIZE - 1, 0);
    const char *length = strstr(request, "Content-Length: ");
    size_t body_size = length != NULL ? strtoul(length + strlen("Content-Length: "), NULL, 10) : 0;
    if (strstr(request, "Expect: 100") != NULL) {
        static const char go_on[] = "HTTP/1.1 100 Continue\r\n\r\n";
        (void)send(fd, go_on, sizeof go_on - 1, MSG_NOSIGNAL);
    }
    for (const char *end = strstr(request, "\r\n\r\n");
         got > 0 && end != NULL && strlen(end) < 4 + body_size;) {
        got = recv(fd, request + strlen(request), SERVER_REQUEST_SIZE - 1 - strlen(request), 0);
    }
    atomic_fetch_add(&server.count, 1);
    if (response[0] != 0) {
        (void)send(fd, response, strlen(response), MSG_NOSIGNAL);
        (void)shutdown(fd, SHUT_WR);
    }
    for (char rest[256]; got > 0;) {
        got = recv(fd, rest, sizeof rest, 0);
    }
}

/* A request too many is counted and refused. */
static inline void *server_run(void *unused)
{
    const char *const *next = server.responses;
    for (int fd; (fd = accept(server.listener, NULL, NULL)) >= 0; (void)close(fd)) {
        char *request = server.requests[server.count % SERVER_REQUESTS_MAX];
        memset(request, 0, SERVER_REQUEST_SIZE);
        server_answer(fd, *next != NULL ? *next++ : HEAD("418") "\r\n", request);
    }
    return unused;
}

static inline void server_start(const char *const *responses)
{
    static const char *const proxies[] = {"http_proxy", "all_proxy", "ALL_PROXY"};
    for (size_t i = 0; i < sizeof proxies / sizeof proxies[0]; i++) {
        (void)unsetenv(proxies[i]); /* NOLINT(concurrency-mt-unsafe): no other thread runs */
    }
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof address;
    server.listener = socket(AF_INET, SOCK_STREAM, 0);
    server.responses = responses;
    server.count = 0;
    REQUIRE(server.listener >= 0 && bind(server.listener, (struct sockaddr *)&address, size) == 0);
    REQUIRE(getsockname(server.listener, (struct sockaddr *)&address, &size) == 0);
    REQUIRE(listen(server.listener, SERVER_REQUESTS_MAX) == 0);
    REQUIRE(pthread_create(&server.thread, NULL, server_run, NULL) == 0);
    (void)snprintf(server.url, sizeof server.url, "http://127.0.0.1:%d", ntohs(address.sin_port));
}

/* Returns the number of requests. */
static inline size_t server_stop(void)
{
    (void)shutdown(server.listener, SHUT_RDWR);
    (void)pthread_join(server.thread, NULL);
    (void)close(server.listener);
    return server.count;
}

/* --- the clock --- */

static _Atomic uint64_t clock_us;

static inline uint64_t clock_monotonic_us(struct io *io)
{
    (void)io;
    return clock_us;
}

static inline int64_t clock_wall_us(struct io *io)
{
    return (int64_t)clock_monotonic_us(io);
}

/* The real files, with clocks that stand at CLOCK_START_S. */
static inline struct io *clock_start(void)
{
    static struct io_ops ops;
    static struct io io = {.ops = &ops};
    ops = *io_posix()->ops;
    ops.monotonic_us = clock_monotonic_us;
    ops.wall_us = clock_wall_us;
    clock_us = (uint64_t)CLOCK_START_S * 1000000;
    return &io;
}

static inline void clock_pass(uint64_t duration_s)
{
    clock_us += duration_s * 1000000;
}

#endif
