/* SPDX-License-Identifier: Apache-2.0 */
/* Implements the client side of systemd's notification protocol (sd_notify). */
#include "node/host/host_notify.h"

#include <errno.h>
#include <inttypes.h>
#include <stddef.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/check.h"
#include "base/mem.h"

enum {
    REPEAT_MS = 1000,
    EXTENSION_MS = 60000, /* the manager waits this long for the next message */
};

enum phase { STARTING, READY, STOPPING };

struct host_notify {
    struct host_notify_options options;
    enum phase phase;
    uint64_t drain_ms;
    int fd;
    struct sockaddr_un address;
    socklen_t address_size;
    uv_timer_t timer; /* runs while STARTING, and while the last message is not sent */
    bool warned;
};

static void warn(const struct host_notify_options *o, const char *reason)
{
    log_warn(o->log, "node", "notify-failed", "socket=\"%.120s\" reason=\"%s\"", o->address,
             reason);
}

static void put_message(const struct host_notify *n, struct buf *out)
{
    switch (n->phase) {
    case STARTING:
        buf_printf(out, "EXTEND_TIMEOUT_USEC=%" PRIu64 "\nSTATUS=", EXTENSION_MS * UINT64_C(1000));
        n->options.describe(n->options.context, out);
        break;
    case READY:
        buf_printf(out, "READY=1\nSTATUS=started; 'tidemark status' shows the cluster's health");
        break;
    case STOPPING:
        buf_printf(out, "STOPPING=1\nEXTEND_TIMEOUT_USEC=%" PRIu64 "\nSTATUS=stopping",
                   (n->drain_ms + EXTENSION_MS) * 1000);
        break;
    }
    buf_put_u8(out, '\n');
}

static void send_phase(uv_timer_t *timer)
{
    struct host_notify *n = timer->data;
    struct buf message = {0};
    put_message(n, &message);
    bool sent = sendto(n->fd, message.data, message.size, MSG_DONTWAIT | MSG_NOSIGNAL,
                       (const struct sockaddr *)&n->address, n->address_size) >= 0;
    if (!sent && !n->warned) {
        n->warned = true;
        warn(&n->options, uv_strerror(uv_translate_sys_error(errno)));
    }
    buf_deinit(&message);
    int rv = sent && n->phase != STARTING ? uv_timer_stop(timer)
                                          : uv_timer_start(timer, send_phase, REPEAT_MS, 0);
    CHECK(rv == 0);
}

struct host_notify *host_notify_open(const struct host_notify_options *options)
{
    const char *path = options->address;
    if (path == NULL || path[0] == '\0') {
        return NULL;
    }
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    size_t size = strlen(path);
    if ((path[0] != '/' && path[0] != '@') || size >= sizeof address.sun_path) {
        warn(options, "NOTIFY_SOCKET must be an absolute path or @NAME of at most 107 bytes");
        return NULL;
    }
    int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0) {
        warn(options, uv_strerror(uv_translate_sys_error(errno)));
        return NULL;
    }
    memcpy(address.sun_path, path, size);
    if (path[0] == '@') {
        address.sun_path[0] = '\0';
    }
    struct host_notify *n = mem_zalloc(sizeof *n);
    n->options = *options;
    n->fd = fd;
    n->address = address;
    n->address_size = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + size);
    int rv = uv_timer_init(options->loop, &n->timer);
    CHECK(rv == 0);
    n->timer.data = n;
    uv_unref((uv_handle_t *)&n->timer);
    send_phase(&n->timer);
    return n;
}

void host_notify_ready(struct host_notify *n)
{
    if (n != NULL && n->phase == STARTING) {
        n->phase = READY;
        send_phase(&n->timer);
    }
}

void host_notify_stopping(struct host_notify *n, uint64_t drain_ms)
{
    if (n != NULL && n->phase != STOPPING) {
        n->phase = STOPPING;
        n->drain_ms = drain_ms;
        send_phase(&n->timer);
    }
}

static void free_notify(uv_handle_t *timer)
{
    mem_free(timer->data);
}

void host_notify_close(struct host_notify *n)
{
    if (n != NULL) {
        (void)close(n->fd);
        uv_close((uv_handle_t *)&n->timer, free_notify);
    }
}
