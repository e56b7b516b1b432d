/* SPDX-License-Identifier: Apache-2.0 */
/* The first messages of a connection: requests for encryption, the startup message or a cancel
 * request. */
#include "base/mem.h"
#include "base/utf8.h"
#include "node/sql/sql_protocol_state.h"

enum { ENCRYPTION_REQUESTS_MAX = 2 }; /* a client may ask for GSSAPI and then for TLS */

static const char extension_prefix[] = "_pq_.";

static const struct sql_ending malformed = {SQLSTATE_PROTOCOL_VIOLATION, "invalid startup message",
                                            "This port speaks the PostgreSQL protocol, version 3."};
static const struct sql_ending lacks_alpn = {
    SQLSTATE_PROTOCOL_VIOLATION, "TLS without an SSLRequest needs the ALPN protocol \"postgresql\"",
    NULL};
static const struct sql_ending lacks_tls = {
    SQLSTATE_INVALID_AUTHORIZATION_SPECIFICATION, "this node requires TLS",
    "Connect with sslmode=verify-full and sslrootcert, or give tidemark the option --ca-file."};
static const struct sql_ending old_version = {
    SQLSTATE_FEATURE_NOT_SUPPORTED,
    "unsupported frontend protocol: the server supports version 3.0", NULL};

static bool is_extension(const char *name)
{
    return strncmp(name, extension_prefix, sizeof extension_prefix - 1) == 0;
}

/* Sends NegotiateProtocolVersion if the client wants more than version 3.0 or any protocol
 * extension. */
static void negotiate(struct buf *out, uint32_t version, struct cursor parameters)
{
    struct buf names = {0};
    uint32_t count = 0;
    for (const char *name; (name = pg_take_string(&parameters))[0] != 0;) {
        (void)pg_take_string(&parameters);
        if (is_extension(name)) {
            pg_put_string(&names, name);
            count++;
        }
    }
    if (count > 0 || version != PG_VERSION_3) {
        size_t mark = pg_begin(out, PG_NEGOTIATE_VERSION);
        pg_put_u32(out, PG_VERSION_3);
        pg_put_u32(out, count);
        buf_put_bytes(out, buf_bytes(&names));
        pg_end(out, mark);
    }
    buf_deinit(&names);
}

static struct sql_session *
open_session(struct sql_protocol *p, const struct sql_startup_parameter *parameters, size_t count)
{
    struct buf *out = &p->stream.out;
    struct sql_client client = sql_responses_client(p);
    struct sql_session *session = sql_session_open(&p->options.backend, &client, parameters, count);
    if (session != NULL) {
        size_t mark = pg_begin(out, PG_BACKEND_KEY);
        pg_put_u32(out, p->options.process_id);
        pg_put_u32(out, p->options.secret);
        pg_end(out, mark);
    }
    return session;
}

/* Sends the refusal, if there is one. Returns false if so, and the connection must end. */
static bool accept_unless(struct sql_protocol *p, const struct sql_ending *refusal)
{
    if (refusal != NULL) {
        sql_protocol_refuse(p, refusal);
    }
    return refusal == NULL;
}

static bool admit(struct sql_protocol *p)
{
    struct sql_protocol_options *o = &p->options;
    struct err e;
    return accept_unless(p, o->admit(o->owner)) &&
           (o->count_user == NULL || o->count_user(o->owner, &o->backend, &e) == ERR_OK ||
            accept_unless(p, &(struct sql_ending){SQLSTATE_TOO_MANY_CONNECTIONS, e.text, NULL}));
}

static struct sql_session *start(struct sql_protocol *p, uint32_t version, struct cursor message)
{
    /* Copy the startup message, because the login reads further messages into its buffer. */
    struct buf copy = {0};
    buf_put(&copy, message.data, message.size);
    struct cursor body = cursor_of(buf_bytes(&copy));
    struct sql_startup_parameter *parameters = mem_array((body.size / 3) + 2, sizeof *parameters);
    size_t count = 0;
    struct cursor in = body;
    for (const char *name; (name = pg_take_string(&in))[0] != 0;) {
        parameters[count] = (struct sql_startup_parameter){name, pg_take_string(&in)};
        count += is_extension(name) ? 0 : 1;
    }
    const struct sql_protocol_options *o = &p->options;
    bool valid = cursor_done(&in) && utf8_is_valid(bytes_of(body.data, body.size));
    struct sql_session *session = NULL;
    char user[LIMIT_NAME_SIZE_MAX + 1];
    if (accept_unless(p, valid ? NULL : &malformed) &&
        accept_unless(p, o->await_node != NULL ? o->await_node(o->owner) : NULL)) {
        negotiate(&p->stream.out, version, body);
        bool logged_in = sql_login_run(p, parameters, &count, user);
        p->deadline_ms = 0;
        if (logged_in && admit(p)) {
            session = open_session(p, parameters, count);
        }
    }
    mem_free(parameters);
    buf_deinit(&copy);
    return session;
}

static void cancel(struct sql_protocol *p, struct cursor body)
{
    uint32_t process_id = pg_take_u32(&body);
    uint32_t secret = pg_take_u32(&body);
    if (cursor_done(&body)) {
        p->options.cancel(p->options.owner, process_id, secret);
    }
}

static bool start_tls(struct sql_protocol *p)
{
    if (pg_stream_start_tls(&p->stream, tls_session_accept(p->options.tls, TLS_SQL), NULL) !=
        ERR_OK) {
        p->output_closed = true;
        return false;
    }
    struct sql_endpoint *client = &p->options.backend.client;
    client->tls_bits =
        tls_session_describe(p->stream.tls, &client->tls_version, &client->tls_cipher);
    return true;
}

/* Answers a request for encryption. False: the connection has ended. */
static bool answer_encryption(struct sql_protocol *p, uint32_t request)
{
    bool agreed = request == PG_CODE_SSL && p->options.tls != NULL && p->stream.tls == NULL;
    buf_put_u8(&p->stream.out, agreed ? 'S' : 'N');
    (void)sql_protocol_flush(p);
    return !agreed || start_tls(p);
}

/* Handles sslnegotiation=direct. ALPN is required, so that a TLS client of another protocol cannot
 * be redirected here. */
static bool start_direct_tls(struct sql_protocol *p)
{
    if (p->options.tls == NULL || !pg_stream_begins_with_tls(&p->stream)) {
        return true;
    }
    return start_tls(p) &&
           accept_unless(p, tls_session_has_protocol(p->stream.tls) ? NULL : &lacks_alpn);
}

struct sql_session *sql_startup_run(struct sql_protocol *p)
{
    if (!start_direct_tls(p)) {
        return NULL;
    }
    for (size_t i = 0; i <= ENCRYPTION_REQUESTS_MAX; i++) {
        struct pg_message message;
        enum err_code code = pg_stream_read(&p->stream, true, PG_STARTUP_SIZE_MAX, &message);
        if (code == ERR_IO) {
            return NULL;
        }
        if (code != ERR_OK) {
            break;
        }
        struct cursor body = cursor_of(message.body);
        uint32_t version = pg_take_u32(&body);
        if (version == PG_CODE_CANCEL) {
            cancel(p, body);
            return NULL;
        }
        if (version >> 16 == PG_VERSION_3 >> 16) {
            if (p->stream.tls == NULL && tls_context_is_required(p->options.tls)) {
                sql_protocol_refuse(p, &lacks_tls);
                return NULL;
            }
            return start(p, version, body);
        }
        if (version != PG_CODE_SSL && version != PG_CODE_GSS) {
            sql_protocol_refuse(p, &old_version);
            return NULL;
        }
        /* Refuse plaintext that follows the encryption request, because it would bypass the
         * encryption that the client expects. */
        if (pg_stream_has_input(&p->stream)) {
            break;
        }
        if (!answer_encryption(p, version)) {
            return NULL;
        }
    }
    sql_protocol_refuse(p, &malformed);
    return NULL;
}
