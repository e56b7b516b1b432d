/* SPDX-License-Identifier: Apache-2.0 */
/* The login of a SQL connection: SCRAM-SHA-256, or a token. It runs on the connection's thread.
 *
 * An unknown user goes through the same exchange as a known one, and gets the same error. */
#include <stdio.h>

#include "node/access/access_gate.h"
#include "node/access/login_throttle.h"
#include "node/sql/sql_protocol_state.h"
#include "tsdb/access/access_limits.h"

enum {
    MESSAGE_SIZE_MAX = 2 * SCRAM_MESSAGE_SIZE_MAX,
    /* How long a login waits for the node to catch up, for clients that start together with it. */
    GATE_WAIT_MS = 1000,
    PAUSE_MS = 50,
};

static const struct sql_ending malformed = {
    SQLSTATE_PROTOCOL_VIOLATION, "invalid message during the login",
    "This cluster has users. The client must log in with SCRAM-SHA-256. Behind a proxy that ends "
    "TLS, it needs channel_binding=disable."};
static const struct sql_ending throttled = {SQLSTATE_TOO_MANY_CONNECTIONS, LOGIN_THROTTLED_TEXT,
                                            NULL};
/* Uses SQLSTATE 57P03, the only error after which libpq tries its next host. */
static const struct sql_ending unconfirmed = {
    SQLSTATE_CANNOT_CONNECT_NOW,
    "the login failed, but this node lags or has no contact with the leader",
    "The node may have missed a new user, password or token. Check the login, or use another "
    "node."};

static const struct sql_ending outsider = {SQLSTATE_CANNOT_CONNECT_NOW, ACCESS_OUTSIDER_TEXT, NULL};

struct login {
    struct sql_protocol *protocol;
    struct access *access;
    const char *user; /* the user name that the client sent */
    struct actor actor;
    char peer[SQL_ACTIVITY_ADDRESS_SIZE + sizeof "[]:65535"];
};

static bool refuse(struct sql_protocol *p, const struct sql_ending *why)
{
    sql_protocol_refuse(p, why);
    return false;
}

/* Refuses a login. A node that is cut off sends a different error, because it cannot tell wrong
 * credentials from new ones that it has missed. */
static bool refuse_login(struct sql_protocol *p, const struct sql_ending *why)
{
    const struct sql_backend *b = &p->options.backend;
    return refuse(p, b->is_cut_off != NULL && b->is_cut_off(b->self) ? &unconfirmed : why);
}

static bool await_gate(struct sql_protocol *p)
{
    const struct sql_backend *b = &p->options.backend;
    uint64_t end_ms = b->monotonic_ms(b->self) + GATE_WAIT_MS;
    struct err e;
    while (b->confirm != NULL && b->confirm(b->self, SQL_CONFIRM_LOGIN, &e) != ERR_OK) {
        if (b->monotonic_ms(b->self) >= end_ms || p->ending != NULL || p->options.pause == NULL) {
            return refuse(p, &(struct sql_ending){SQLSTATE_CANNOT_CONNECT_NOW, e.text, NULL});
        }
        p->options.pause(p->options.owner, PAUSE_MS);
    }
    return true;
}

/* Waits until the login throttle allows this address an attempt. Call it before each check of a
 * password or token. */
static bool await_turn(struct login *l)
{
    struct sql_protocol *p = l->protocol;
    struct login_throttle *t = p->options.throttle;
    for (uint64_t waited_ms = 0; t != NULL && login_throttle_wait_ms(t, l->peer) > 0;
         waited_ms += PAUSE_MS) {
        if (waited_ms >= LOGIN_WAIT_MS_MAX || p->ending != NULL) {
            return refuse_login(p, &throttled);
        }
        p->options.pause(p->options.owner, PAUSE_MS);
    }
    return true;
}

static bool fail(struct login *l, const char *message)
{
    struct sql_protocol *p = l->protocol;
    if (p->options.throttle != NULL) {
        login_throttle_failed(p->options.throttle, l->peer, "sql",
                              l->actor.user != 0 ? l->user : NULL);
    }
    return refuse_login(p, &(struct sql_ending){SQLSTATE_INVALID_PASSWORD, message, NULL});
}

static void put_request(struct login *l, enum pg_authentication kind, struct bytes data)
{
    struct buf *out = &l->protocol->stream.out;
    size_t mark = pg_begin(out, PG_AUTHENTICATION);
    pg_put_u32(out, kind);
    buf_put_bytes(out, data);
    pg_end(out, mark);
}

/* Sends an authentication request and reads the response. A client without a password disconnects
 * here, which does not count as a failed login. */
static bool ask(struct login *l, enum pg_authentication kind, struct bytes data,
                struct cursor *response)
{
    struct sql_protocol *p = l->protocol;
    struct pg_message m;
    put_request(l, kind, data);
    enum err_code code =
        sql_protocol_flush(p) ? pg_stream_read(&p->stream, false, MESSAGE_SIZE_MAX, &m) : ERR_IO;
    if (code == ERR_IO || (code == ERR_OK && m.type == PG_TERMINATE)) {
        return false;
    }
    if (code != ERR_OK || m.type != PG_PASSWORD) {
        return refuse(p, &malformed);
    }
    *response = cursor_of(m.body);
    return true;
}

static bool exchange(struct login *l, struct scram *scram, struct buf *out)
{
    /* The literal's implicit terminator ends the list of mechanisms. */
    static const char mechanisms[] = SCRAM_MECHANISM_PLUS "\0" SCRAM_MECHANISM "\0";
    size_t skipped = scram->end_point.size > 0 ? 0 : sizeof SCRAM_MECHANISM_PLUS;
    struct scram_verifier verifier = access_verifier(l->access, bytes_str(l->user), &l->actor);
    struct cursor in;
    if (!ask(l, PG_AUTHENTICATION_SASL, bytes_of(mechanisms + skipped, sizeof mechanisms - skipped),
             &in)) {
        return false;
    }
    const char *chosen = pg_take_string(&in);
    scram->binds = strcmp(chosen, SCRAM_MECHANISM_PLUS) == 0;
    bool offered = scram->binds || strcmp(chosen, SCRAM_MECHANISM) == 0;
    struct bytes first = pg_take_value(&in);
    if (!offered || !cursor_done(&in) ||
        scram_server_first(scram, &verifier, first, out, NULL) != ERR_OK) {
        return refuse(l->protocol, &malformed);
    }
    if (!ask(l, PG_AUTHENTICATION_SASL_CONTINUE, buf_bytes(out), &in) || !await_turn(l)) {
        return false;
    }
    buf_reset(out);
    enum err_code code = scram_server_final(scram, bytes_of(in.data, in.size), out, NULL);
    if (code == ERR_INVALID) {
        return refuse(l->protocol, &malformed);
    }
    if (code != ERR_OK) {
        char message[LIMIT_NAME_SIZE_MAX + 64];
        (void)snprintf(message, sizeof message, "password authentication failed for user \"%s\"",
                       strlen(l->user) <= LIMIT_NAME_SIZE_MAX ? l->user : "...");
        return fail(l, message);
    }
    put_request(l, PG_AUTHENTICATION_SASL_FINAL, buf_bytes(out));
    return true;
}

static bool check_password(struct login *l)
{
    struct buf end_point = {0};
    if (l->protocol->stream.tls != NULL) {
        tls_session_put_end_point(l->protocol->stream.tls, &end_point);
    }
    struct scram scram = {.end_point = buf_bytes(&end_point)};
    struct buf out = {0};
    bool ok = exchange(l, &scram, &out);
    buf_deinit(&out);
    scram_deinit(&scram);
    buf_deinit(&end_point);
    return ok;
}

static bool check_token(struct login *l)
{
    struct cursor in;
    if (!ask(l, PG_AUTHENTICATION_PLAIN, bytes_str(""), &in) || !await_turn(l)) {
        return false;
    }
    return access_login_token(l->access, bytes_str(pg_take_string(&in)), &l->actor) ||
           fail(l, "token authentication failed");
}

static bool check_limits(struct login *l)
{
    const struct sql_backend *b = &l->protocol->options.backend;
    struct err e;
    return access_check_login(l->access, l->actor, b->now_ns(b->self) / 1000, &e) == ERR_OK ||
           refuse(l->protocol,
                  &(struct sql_ending){SQLSTATE_INVALID_AUTHORIZATION_SPECIFICATION, e.text, NULL});
}

/* Removes all parameters of that name. Returns the value of the first, or NULL. */
static const char *take_parameter(struct sql_startup_parameter *parameters, size_t *count,
                                  const char *name)
{
    const char *value = NULL;
    size_t kept = 0;
    for (size_t i = 0; i < *count; i++) {
        if (strcmp(parameters[i].name, name) != 0) {
            parameters[kept++] = parameters[i];
        } else if (value == NULL) {
            value = parameters[i].value;
        }
    }
    *count = kept;
    return value;
}

bool sql_login_run(struct sql_protocol *p, struct sql_startup_parameter *parameters, size_t *count,
                   char name[LIMIT_NAME_SIZE_MAX + 1])
{
    struct sql_backend *b = &p->options.backend;
    bool has_token = take_parameter(parameters, count, PG_PARAMETER_TOKEN) != NULL;
    if (!await_gate(p)) {
        return false;
    }
    struct login l = {.protocol = p, .access = b->access != NULL ? b->access(b->self, NULL) : NULL};
    bool ok = true;
    if (l.access != NULL && access_has_users(l.access)) {
        const char *user = take_parameter(parameters, count, "user");
        l.user = user != NULL ? user : "";
        bool is_ipv6 = strchr(b->client.address, ':') != NULL;
        (void)snprintf(l.peer, sizeof l.peer, "%s%s%s:%u", is_ipv6 ? "[" : "", b->client.address,
                       is_ipv6 ? "]" : "", b->client.port);
        ok = (has_token ? check_token(&l) : check_password(&l)) && check_limits(&l);
        (void)snprintf(name, LIMIT_NAME_SIZE_MAX + 1, "%s", access_actor_name(l.access, l.actor));
        parameters[(*count)++] = (struct sql_startup_parameter){"user", name};
    } else if (p->options.needs_users) {
        ok = refuse(p, &outsider);
    }
    access_unref(l.access);
    b->actor = ok ? l.actor : (struct actor){0};
    if (p->options.actor != NULL) {
        *p->options.actor = b->actor;
    }
    return ok;
}
