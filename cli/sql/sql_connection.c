/* SPDX-License-Identifier: Apache-2.0 */
/* A minimal PostgreSQL protocol client: endpoint selection, TLS, login by SCRAM or token, and
 * simple queries. */
#include "cli/sql/sql_connection.h"

#include <unistd.h>

#include "base/sqlstate.h"
#include "rpc/pg_switch.h"

enum {
    ENDPOINT_TIMEOUT_MS = 3000, /* connection timeout per endpoint if there are several */
    GREETING_TIMEOUT_MS = 1200, /* the same up to the login, at the first try */
    STARTING_PAUSE_MS = 100,
    /* Truncates an error's detail, so that its hint still fits. */
    DETAIL_SIZE_MAX = ERR_TEXT_SIZE / 3,
};

static enum err_code code_of(const char *state)
{
    bool unreachable = sqlstate_is(state, SQLSTATE_ADMIN_SHUTDOWN) ||
                       sqlstate_is(state, SQLSTATE_CANNOT_CONNECT_NOW) ||
                       sqlstate_is(state, SQLSTATE_TOO_MANY_CONNECTIONS);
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
    bool has_detail = report.detail[0] != 0;
    bool has_hint = report.hint[0] != 0;
    (void)err_set(&c->failure, code_of(report.state), "%s%s%s (SQLSTATE %s)%s%.*s%s%s",
                  report.where, report.where[0] != 0 ? ": " : "", report.message, report.state,
                  has_detail || has_hint ? ". " : "", DETAIL_SIZE_MAX, report.detail,
                  has_detail && has_hint ? " " : "", report.hint);
    c->failure_position = report.position;
    c->password_refused = sqlstate_is(report.state, SQLSTATE_INVALID_PASSWORD) ||
                          (sqlstate_is(report.state, SQLSTATE_CANNOT_CONNECT_NOW) &&
                           c->login_step == PG_AUTHENTICATION_SASL_CONTINUE);
    return true;
}

/* --- logging in --- */

static enum err_code put_scram_first(struct sql_connection *c, struct buf *out)
{
    if (c->cli->credentials.user[0] == 0) {
        return err_set(&c->failure, ERR_INVALID,
                       "this cluster has users: log in with --user and --password-file, or with "
                       "--token-file");
    }
    struct buf first = {0};
    scram_client_first(&c->scram, &first);
    pg_put_string(out, SCRAM_MECHANISM);
    pg_put_u32(out, (uint32_t)first.size);
    buf_put_bytes(out, buf_bytes(&first));
    buf_deinit(&first);
    return ERR_OK;
}

/* Appends the response to an authentication request, if it needs one. The password itself is never
 * sent, and a server that has begun SCRAM must prove that it knows the password. */
static enum err_code respond(struct sql_connection *c, uint32_t request, struct bytes data,
                             struct buf *out)
{
    const struct credentials *credentials = &c->cli->credentials;
    uint32_t step = c->login_step;
    bool at_start = step == PG_AUTHENTICATION_OK && c->scram.transcript.size == 0;
    if (request == PG_AUTHENTICATION_OK && step != PG_AUTHENTICATION_SASL &&
        step != PG_AUTHENTICATION_SASL_CONTINUE) {
        return ERR_OK;
    }
    if (request == PG_AUTHENTICATION_PLAIN && at_start && credentials->token[0] != 0) {
        pg_put_string(out, credentials->token);
        return ERR_OK;
    }
    if (request == PG_AUTHENTICATION_SASL && at_start) {
        return put_scram_first(c, out);
    }
    if (request == PG_AUTHENTICATION_SASL_CONTINUE && step == PG_AUTHENTICATION_SASL) {
        return scram_client_final(&c->scram, bytes_str(credentials->password), data, out,
                                  &c->failure);
    }
    if (request == PG_AUTHENTICATION_SASL_FINAL && step == PG_AUTHENTICATION_SASL_CONTINUE) {
        return scram_client_verify(&c->scram, data, &c->failure);
    }
    return err_set(&c->failure, ERR_INVALID, "the server does not follow the steps of the login");
}

static bool take_authentication(struct sql_connection *c, struct cursor in)
{
    uint32_t request = pg_take_u32(&in);
    struct buf response = {0};
    bool ok = !in.bad && respond(c, request, bytes_of(in.data, in.size), &response) == ERR_OK;
    if (ok && response.size > 0) {
        pg_put_message(&c->stream.out, PG_PASSWORD, buf_bytes(&response));
        (void)pg_stream_flush(&c->stream);
    }
    c->login_step = request;
    buf_deinit(&response);
    return ok;
}

/* --- statements --- */

static bool take_parameter(struct sql_connection *c, struct cursor in)
{
    const char *name = pg_take_string(&in);
    const char *value = pg_take_string(&in);
    if (strcmp(name, "in_hot_standby") == 0) {
        c->cut_off = strcmp(value, "on") == 0;
    }
    /* The commands send and print UTF-8, which another client_encoding would silently corrupt. */
    if (strcmp(name, "client_encoding") != 0 || strcmp(value, "UTF8") == 0 ||
        strcmp(value, "SQL_ASCII") == 0) {
        return true;
    }
    (void)err_set(&c->failure, ERR_INVALID,
                  "cannot use the client_encoding %s, because this command speaks only UTF-8: "
                  "remove the SET, or run the script with psql",
                  value);
    return false;
}

static bool take_message(struct sql_connection *c, struct pg_message m)
{
    switch (m.type) {
    case PG_ERROR:
    case PG_NOTICE:
        return sql_connection_take_report(c, m);
    case PG_AUTHENTICATION:
        return take_authentication(c, cursor_of(m.body));
    case PG_PARAMETER_STATUS:
        return take_parameter(c, cursor_of(m.body)) && c->take(c->owner, m);
    case PG_READY:
        c->status = (char)(m.body.size == 1 ? m.body.data[0] : 0);
        return m.body.size == 1 && c->login_step == PG_AUTHENTICATION_OK;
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
    /* Read even if the write fails, because the server may have sent its reason for closing. */
    (void)pg_stream_flush(&c->stream);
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

/* A statement cannot move to another node, so a hang is only reported. */
static bool keep_waiting(void *connection)
{
    const struct sql_connection *c = connection;
    cluster_probe(c->cli->cluster, c->endpoint);
    return true;
}

static enum err_code connect_to(struct sql_connection *c, const char *address, uint64_t timeout_ms,
                                bool *answered, struct err *e)
{
    int fd = -1;
    enum err_code code =
        pg_switch_connect(address, c->is_impatient ? GREETING_TIMEOUT_MS : timeout_ms, &fd, e);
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
    pg_switch_set_timeout(fd, timeout_ms);
    const struct credentials *credentials = &c->cli->credentials;
    const char *const parameters[] = {"user",
                                      credentials->user[0] != 0 ? credentials->user : "root",
                                      "database",
                                      c->database,
                                      "application_name",
                                      c->application};
    struct buf *out = &c->stream.out;
    pg_put_u32(out, 0);
    pg_put_u32(out, PG_VERSION_3);
    for (size_t i = 0; i < sizeof parameters / sizeof parameters[0]; i++) {
        pg_put_string(out, parameters[i]);
    }
    if (c->options != NULL) {
        pg_put_string(out, "options");
        pg_put_string(out, c->options);
    }
    if (credentials->token[0] != 0) {
        pg_put_string(out, PG_PARAMETER_TOKEN);
        pg_put_string(out, "on");
    }
    pg_put_string(out, "");
    pg_end(out, 0);
    c->login_step = PG_AUTHENTICATION_OK;
    c->status = 0;
    c->cut_off = false;
    code = exchange(c, e);
    scram_deinit(&c->scram);
    if (code == ERR_OK) {
        pg_switch_set_timeout(fd, 0);
        c->endpoint = endpoint_list_add(cluster_endpoints(c->cli->cluster), address);
        c->stream.owner = c;
        c->stream.keep_waiting = keep_waiting;
        c->stream.watches_input = true;
    } else {
        sql_connection_close(c);
    }
    return code;
}

/* Connects and logs in. A rejected password is retried with the SASLprep rules of release 0.2.0,
 * which may have stored it. */
static enum err_code log_in_at(struct sql_connection *c, const char *address, uint64_t timeout_ms,
                               bool *answered, struct err *e)
{
    c->password_refused = false;
    c->scram.rules = SASLPREP_STANDARD;
    enum err_code code = connect_to(c, address, timeout_ms, answered, e);
    if (c->password_refused && saslprep_rules_differ(bytes_str(c->cli->credentials.password))) {
        c->scram.rules = SASLPREP_LEGACY;
        code = connect_to(c, address, timeout_ms, answered, e);
    }
    return code;
}

/* Tries each endpoint once. As a last resort, reconnects to the first node that was cut off from
 * the cluster. */
static enum err_code try_endpoints(struct sql_connection *c, const struct endpoint_list *endpoints,
                                   uint64_t timeout_ms, bool *answered, struct err *e)
{
    const char *last_resort = NULL;
    for (size_t i = 0; i < endpoints->given + (last_resort != NULL ? 1 : 0); i++) {
        const char *address = i < endpoints->given ? endpoints->addresses[i] : last_resort;
        enum err_code code = log_in_at(c, address, timeout_ms, answered, e);
        if (code == ERR_OK && c->cut_off && i + 1 < endpoints->given) {
            if (last_resort == NULL) {
                last_resort = address;
            }
            sql_connection_close(c);
        } else if (code == ERR_OK || code == ERR_INVALID) {
            return code;
        } else {
            (void)err_wrap(e, "cannot connect to %s", address);
        }
    }
    return e->code;
}

enum err_code sql_connection_open(struct sql_connection *c, struct cluster *cluster, struct err *e)
{
    const struct endpoint_list *endpoints = cluster_endpoints(cluster);
    uint64_t end_ms = cluster_now_ms(cluster) + c->cli->timeout_ms;
    bool hurry = endpoints->given > 1 && c->cli->timeout_ms > ENDPOINT_TIMEOUT_MS;
    for (c->is_impatient = hurry;; c->is_impatient = false) {
        bool answered = false;
        enum err_code code = try_endpoints(
            c, endpoints, hurry ? ENDPOINT_TIMEOUT_MS : c->cli->timeout_ms, &answered, e);
        if (code == ERR_OK || code == ERR_INVALID) {
            return code;
        }
        cluster_wait(cluster, answered ? STARTING_PAUSE_MS : 0);
        if ((!answered && !c->is_impatient) || cluster_now_ms(cluster) >= end_ms) {
            return e->code;
        }
    }
}
