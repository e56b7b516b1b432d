/* SPDX-License-Identifier: Apache-2.0 */
/* Each input is all that a client sends to a node that has a user. No input gets a session. */
#include <sys/socket.h>
#include <unistd.h>

#include "base/check.h"
#include "node/sql/sql_protocol.h"
#include "tsdb/access/access_change.h"

enum { INPUT_SIZE_MAX = 16 * 1024 };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static uint64_t monotonic_ms(void *self)
{
    (void)self;
    return 1;
}

static struct access *one_user(void *self, const struct access *known)
{
    (void)self;
    (void)known;
    struct access_change change = {.operation = ACCESS_CREATE_USER, .user = bytes_str("ann")};
    change.verifier = scram_verifier_mock(&change.hash, change.user);
    struct buf body = {0};
    access_change_put(&body, &change);
    struct access *empty = access_new();
    struct access *a = NULL;
    enum err_code code = access_change_apply(empty, NULL, buf_bytes(&body), &a, NULL);
    CHECK(code == ERR_OK);
    access_unref(empty);
    buf_deinit(&body);
    return a;
}

static const struct sql_ending *admit(void *owner)
{
    (void)owner;
    PANIC("a client without a password has logged in");
}

static void cancel(void *owner, uint32_t process_id, uint32_t secret)
{
    (void)owner;
    (void)process_id;
    (void)secret;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size == 0 || size > INPUT_SIZE_MAX) {
        return 0;
    }
    int fds[2]; /* the server's, then the client's; the buffers hold all that either sends */
    int rv = socketpair(AF_UNIX, SOCK_STREAM, 0, fds);
    CHECK(rv == 0);
    ssize_t sent = send(fds[1], data, size, 0);
    CHECK(sent == (ssize_t)size);
    (void)shutdown(fds[1], SHUT_WR);
    struct sql_protocol_counters counters = {0};
    struct sql_protocol *p = sql_protocol_open(&(struct sql_protocol_options){
        .fd = fds[0],
        .backend = {.monotonic_ms = monotonic_ms, .access = one_user},
        .counters = &counters,
        .admit = admit,
        .cancel = cancel,
    });
    bool yielded = sql_protocol_run(p);
    CHECK(!yielded);
    sql_protocol_close(p);
    (void)close(fds[0]);
    (void)close(fds[1]);
    return 0;
}
