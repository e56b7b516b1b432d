/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/sql/sql_connection.h"

#include <unistd.h>

#include "rpc/pg_switch.h"

enum {
    ENDPOINT_TIMEOUT_MS = 3000, /* when there are others to try */
    STARTING_PAUSE_MS = 100,
};

static enum err_code code_of(const char *state)
{
    bool unreachable =
        strcmp(state, "57P01") == 0 || strcmp(state, "57P03") == 0 || strcmp(state, "53300") == 0;
    return unreachable ? ERR_UNAVAILABLE : ERR_INVALID;
}

bool sql_connection_take_report(struct sql_connection *c, struct pg_message m)
{
    struct pg_report report;
    if (!pg_read_report(m.body, &report)) {
        return false;
    }
    if (m.type == PG_NOTICE) {
        (void)text_sink_flush(&c->cli->out);
        cli_note(c->cli, "%s: %s", report.severity, report.message);
        return true;
    }
    if (c->failure.code != ERR_OK) {
        return true; /* the first error is the cause */
    }
    (void)err_set(&c->failure, code_of(report.state), "%s%s%s (SQLSTATE %s)%s%s", report.where,
                  report.where[0] != 0 ? ": " : "", report.message, report.state,
                  report.hint[0] != 0 ? ". " : "", report.hint);
    c->failure_position = report.position;
    return true;
}

static bool take_message(struct sql_connection *c, struct pg_message m)
{
    switch (m.type) {
    case PG_ERROR:
    case PG_NOTICE:
        return sql_connection_take_report(c, m);
    case PG_AUTHENTICATION:
        return m.body.size == 4 && bytes_is_zero(m.body);
    case PG_READY:
        c->status = (char)(m.body.size == 1 ? m.body.data[0] : 0);
        return m.body.size == 1;
    default:
        return c->take(c->owner, m);
    }
}

void sql_connection_close(struct sql_connection *c)
{
    if (c->connected) {
        (void)close(c->stream.fd);
        pg_stream_deinit(&c->stream);
        c->connected = false;
    }
}

/* Sends the request, and takes the responses up to ReadyForQuery. */
static enum err_code exchange(struct sql_connection *c, struct err *e)
{
    struct pg_message m = {0};
    c->failure.code = ERR_OK;
    (void)pg_stream_flush(&c->stream); /* the server may have said why it has closed */
    bool open = true;
    while (open && m.type != PG_READY) {
        open = !c->cli->out.failed && pg_stream_read(&c->stream, false, INT32_MAX, &m) == ERR_OK &&
               take_message(c, m);
    }
    if (!open) {
        sql_connection_close(c);
    }
    if (c->failure.code != ERR_OK) {
        *e = c->failure;
        return e->code;
    }
    if (c->cli->out.failed) {
        return err_set(e, ERR_IO, "cannot write to standard output");
    }
    return open ? ERR_OK
                : err_set(e, ERR_UNAVAILABLE, "the connection was lost%s",
                          c->status != 0 ? ", and the statement may have taken effect" : "");
}

enum err_code sql_connection_run(struct sql_connection *c, struct bytes statement, struct err *e)
{
    size_t mark = pg_begin(&c->stream.out, PG_QUERY);
    buf_put_bytes(&c->stream.out, statement);
    buf_put_u8(&c->stream.out, 0);
    pg_end(&c->stream.out, mark);
    return exchange(c, e);
}

/* --- connecting --- */

static enum err_code connect_to(struct sql_connection *c, const char *address, uint64_t timeout_ms,
                                bool *answered, struct err *e)
{
    int fd = -1;
    enum err_code code = pg_switch_connect(address, timeout_ms, &fd, e);
    if (code != ERR_OK) {
        return code;
    }
    pg_stream_init(&c->stream, fd);
    c->connected = true;
    code = pg_stream_request_tls(&c->stream, cluster_tls(c->cli->cluster), address, e);
    if (code != ERR_OK) {
        sql_connection_close(c);
        return code;
    }
    *answered = true;
    const char *const parameters[] = {
        "user", "root", "database", c->database, "application_name", c->application, ""};
    struct buf *out = &c->stream.out;
    pg_put_u32(out, 0);
    pg_put_u32(out, PG_VERSION_3);
    for (size_t i = 0; i < sizeof parameters / sizeof parameters[0]; i++) {
        pg_put_string(out, parameters[i]);
    }
    pg_end(out, 0);
    code = exchange(c, e);
    if (code == ERR_OK) {
        pg_switch_wait_forever(fd);
    } else {
        sql_connection_close(c);
    }
    return code;
}

enum err_code sql_connection_open(struct sql_connection *c, struct cluster *cluster, struct err *e)
{
    const struct endpoint_list *endpoints = cluster_endpoints(cluster);
    uint64_t end_ms = cluster_now_ms(cluster) + c->cli->timeout_ms;
    bool hurry = endpoints->given > 1 && c->cli->timeout_ms > ENDPOINT_TIMEOUT_MS;
    for (;;) {
        bool answered = false;
        for (size_t i = 0; i < endpoints->given; i++) {
            enum err_code code =
                connect_to(c, endpoints->addresses[i],
                           hurry ? ENDPOINT_TIMEOUT_MS : c->cli->timeout_ms, &answered, e);
            if (code == ERR_OK || code == ERR_INVALID) {
                return code;
            }
            (void)err_wrap(e, "cannot connect to %s", endpoints->addresses[i]);
        }
        cluster_wait(cluster, answered ? STARTING_PAUSE_MS : 0);
        if (!answered || cluster_now_ms(cluster) >= end_ms) {
            return e->code;
        }
    }
}
