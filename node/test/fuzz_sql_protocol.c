/* SPDX-License-Identifier: Apache-2.0 */
/* Each input is all that a client sends on one PostgreSQL connection, to a real session on a node
 * without tables. Every response must be a whole message, and no memory may be left. */
#include <pthread.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/check.h"
#include "node/sql/sql_protocol.h"
#include "rpc/pg_stream.h"
#include "tsdb/catalog/catalog.h"
#include "tsdb/settings/settings.h"

enum { INPUT_SIZE_MAX = 32 * 1024, MESSAGES_MAX = 10000, SILENCE_US = 200 * 1000 };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static int64_t now_ns(void *self)
{
    (void)self;
    return 1;
}

static uint64_t monotonic_ms(void *self)
{
    (void)self;
    return 1;
}

static struct catalog *empty_catalog(void *self)
{
    (void)self;
    return catalog_new();
}

static struct settings *default_settings(void *self)
{
    (void)self;
    return settings_new();
}

static enum err_code unavailable(void *self, struct err *e)
{
    (void)self;
    return err_set(e, ERR_UNAVAILABLE, "no leader");
}

static enum err_code pin(void *self, bool stale, struct tsdb_view **out, struct err *e)
{
    (void)stale;
    (void)out;
    return unavailable(self, e);
}

static enum err_code propose(void *self, enum command_kind kind, struct bytes body,
                             struct tsdb_result *out, struct err *e)
{
    (void)body;
    *out = (struct tsdb_result){.kind = kind};
    return unavailable(self, e);
}

static enum err_code set_setting(void *self, const char *name, const char *value, struct buf *note,
                                 struct err *e)
{
    (void)name;
    (void)value;
    (void)note;
    return unavailable(self, e);
}

static enum err_code cluster_status(void *self, struct buf *answer, struct err *e)
{
    (void)answer;
    return unavailable(self, e);
}

static const struct sql_ending *admit(void *owner)
{
    (void)owner;
    return NULL;
}

static void cancel(void *owner, uint32_t process_id, uint32_t secret)
{
    (void)owner;
    (void)process_id;
    (void)secret;
}

struct connection {
    int fds[2]; /* the server's, then the client's */
    struct sql_protocol *protocol;
};

static void *serve(void *argument)
{
    struct connection *c = argument;
    bool yielded = sql_protocol_run(c->protocol);
    CHECK(!yielded);
    (void)shutdown(c->fds[0], SHUT_WR);
    return NULL;
}

/* Returns early if a statement takes long or has a large result. */
static void read_responses(int fd)
{
    const struct timeval silence = {.tv_usec = SILENCE_US};
    (void)setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &silence, sizeof silence);
    /* A request for encryption is declined with one byte, and ends this check. */
    char first = 0;
    if (recv(fd, &first, 1, MSG_PEEK) != 1 || first == 'N') {
        return;
    }
    struct pg_stream stream;
    pg_stream_init(&stream, fd);
    struct pg_message m;
    struct pg_report report;
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < MESSAGES_MAX && code == ERR_OK; i++) {
        code = pg_stream_read(&stream, false, INT32_MAX, &m);
        CHECK(code == ERR_OK || code == ERR_IO);
        if (code == ERR_OK && (m.type == PG_ERROR || m.type == PG_NOTICE)) {
            bool whole = pg_read_report(m.body, &report);
            CHECK(whole);
            CHECK(strlen(report.state) == 5);
        }
    }
    pg_stream_deinit(&stream);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct sql_ending enough = {"57P01", "enough", NULL};
    if (size == 0 || size > INPUT_SIZE_MAX) {
        return 0;
    }
    struct connection c;
    int rv = socketpair(AF_UNIX, SOCK_STREAM, 0, c.fds);
    CHECK(rv == 0);
    ssize_t sent = send(c.fds[1], data, size, 0);
    CHECK(sent == (ssize_t)size);
    (void)shutdown(c.fds[1], SHUT_WR);
    struct sql_memory_pool pool = {.limit = (size_t)64 * LIMIT_MIB};
    struct sql_protocol_counters counters = {0};
    c.protocol = sql_protocol_open(&(struct sql_protocol_options){
        .fd = c.fds[0],
        .backend = {.pool = &pool,
                    .now_ns = now_ns,
                    .monotonic_ms = monotonic_ms,
                    .catalog = empty_catalog,
                    .settings = default_settings,
                    .pin = pin,
                    .propose = propose,
                    .set_setting = set_setting,
                    .checkpoint = unavailable,
                    .cluster_status = cluster_status},
        .counters = &counters,
        .admit = admit,
        .cancel = cancel,
    });
    pthread_t thread;
    rv = pthread_create(&thread, NULL, serve, &c);
    CHECK(rv == 0);
    read_responses(c.fds[1]);
    sql_protocol_end(c.protocol, &enough, true);
    rv = pthread_join(thread, NULL);
    CHECK(rv == 0);
    sql_protocol_close(c.protocol);
    CHECK(pool.used == 0);
    (void)close(c.fds[0]);
    (void)close(c.fds[1]);
    return 0;
}
