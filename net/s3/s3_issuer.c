/* SPDX-License-Identifier: Apache-2.0 */
/* Fetches initial credentials from their source, and then assumes each role of the plan through
 * STS. */
#include "s3/s3_issuer.h"

#include "base/mem.h"
#include "base/text/ascii.h"
#include "io/shell_command.h"
#include "s3/http_client.h"
#include "s3/s3_reply.h"
#include "s3/s3_signer.h"

#define FORM_HEADER "content-type:application/x-www-form-urlencoded; charset=utf-8"
#define INSTANCE_PEER "the instance's metadata service"
#define INSTANCE_ROLES_PATH "/latest/meta-data/iam/security-credentials/"

enum {
    ANSWER_SIZE_MAX = 128 * 1024,
    TOKEN_SIZE_MAX = 32 * 1024,
    STS_STALL_MS = 10 * 1000,
    METADATA_STALL_MS = 5 * 1000,
    PROCESS_LIMIT_MS = 60 * 1000,
};

struct issuer {
    struct io *io;
    const struct s3_plan *plan;
    const atomic_bool *stop;
    struct http_client *http;
    struct s3_keys *keys; /* the keys obtained by the previous step */
    struct buf token;     /* authentication token, NUL-terminated; may be empty */
    struct buf headers;   /* for the next request, like 'body' */
    struct buf body;
    struct buf answer;
    long status;
};

static bool is_stopped(const void *stop)
{
    return atomic_load((const atomic_bool *)stop);
}

/* Sends a request, and fails unless the status is 200. The caller sets the peer, the method and the
 * URL. */
static enum err_code ask(struct issuer *s, struct http_client_request request, struct err *e)
{
    request.headers = buf_bytes(&s->headers);
    request.body = buf_bytes(&s->body);
    request.ca_bundle = s->plan->ca_bundle;
    request.size_max = ANSWER_SIZE_MAX;
    request.stall_ms = request.is_direct ? METADATA_STALL_MS : STS_STALL_MS;
    request.is_cancelled = is_stopped;
    request.context = s->stop;
    buf_reset(&s->answer);
    enum err_code code = http_client_send(s->http, &request, &s->answer, &s->status, e);
    buf_reset(&s->headers);
    buf_reset(&s->body);
    if (code != ERR_OK || s->status == 200) {
        return code;
    }
    const char *token = s->token.size > 0 ? (const char *)s->token.data : s->keys->token;
    const struct s3_refusal refusal = {.status = s->status,
                                       .body = buf_bytes(&s->answer),
                                       .secrets = {s->keys->id, s->keys->secret, token}};
    return s3_reply_issuer_error(&refusal, request.peer, e);
}

static enum err_code take_keys(struct issuer *s, enum s3_keys_format format, struct err *e)
{
    buf_reset(&s->token);
    enum err_code code = s3_keys_parse(buf_bytes(&s->answer), format, s->keys, e);
    if (code == ERR_OK && s->keys->expiry_s != 0 &&
        s->keys->expiry_s <= io_wall_us(s->io) / 1000000) {
        return err_set(e, ERR_PERMISSION,
                       "the new keys have already expired; check this machine's clock, and whether "
                       "their issuer has an outage");
    }
    return code;
}

/* Stores a token. It must be one line of ASCII, because a line break would inject an HTTP
 * header. */
static enum err_code take_token(struct issuer *s, struct bytes text, struct err *e)
{
    text = ascii_trim(text, ascii_is_space);
    bool ok = text.size > 0;
    for (size_t i = 0; i < text.size; i++) {
        ok = ok && text.data[i] >= ' ' && text.data[i] <= '~';
    }
    if (!ok) {
        return err_set(e, ERR_INVALID, "the token must be one line of ASCII text");
    }
    buf_put_bytes(&s->token, text);
    buf_put_u8(&s->token, 0);
    return ERR_OK;
}

static enum err_code read_token(struct issuer *s, struct err *e)
{
    if (io_read_file(s->io, s->plan->token_file, TOKEN_SIZE_MAX, &s->answer, e) != ERR_OK) {
        (void)err_wrap(e, "reading the token");
        return ERR_INVALID;
    }
    if (take_token(s, buf_bytes(&s->answer), e) != ERR_OK) {
        return err_wrap(e, "%s", s->plan->token_file);
    }
    return ERR_OK;
}

/* --- STS --- */

static void put_parameter(struct issuer *s, const char *name, const char *value)
{
    if (value[0] != 0) {
        buf_printf(&s->body, "&%s=", name);
        s3_signer_escape(bytes_str(value), false, &s->body);
    }
}

/* Assumes a role through STS, with the web identity token if there is one, and otherwise with the
 * previous step's keys. */
static enum err_code assume(struct issuer *s, const struct s3_role *role, struct err *e)
{
    bool has_identity = s->token.size > 0;
    char *url = mem_format("%s/", s->plan->sts_endpoint);
    buf_printf(&s->body, "Action=AssumeRole%s&Version=2011-06-15",
               has_identity ? "WithWebIdentity" : "");
    put_parameter(s, "RoleArn", role->arn);
    put_parameter(s, "RoleSessionName", role->session_name);
    put_parameter(s, "DurationSeconds", role->duration_s);
    if (has_identity) {
        put_parameter(s, "WebIdentityToken", (const char *)s->token.data);
        buf_put(&s->headers, FORM_HEADER, sizeof FORM_HEADER);
    } else {
        put_parameter(s, "ExternalId", role->external_id);
        struct s3_signed request = {.method = "POST",
                                    .query = bytes_str(""),
                                    .body = buf_bytes(&s->body),
                                    .time_s = io_wall_us(s->io) / 1000000,
                                    .region = s->plan->region,
                                    .service = "sts",
                                    .content_header = FORM_HEADER};
        s3_endpoint_split(bytes_str(url), &request.host, &request.path);
        s3_signer_put_headers(s->keys, &request, &s->headers);
    }
    enum err_code code =
        ask(s, (struct http_client_request){.peer = "STS", .method = "POST", .url = url}, e);
    mem_free(url);
    if (code == ERR_OK) {
        code = take_keys(s, S3_KEYS_OF_STS, e);
    }
    return code == ERR_OK ? ERR_OK : err_wrap(e, "assuming the role %.120s", role->arn);
}

/* --- the initial credentials --- */

static enum err_code run_process(struct issuer *s, struct err *e)
{
    const struct shell_command command = {
        .text = s->plan->address, .limit_ms = PROCESS_LIMIT_MS, .stop = s->stop};
    struct err why;
    enum err_code code = shell_command_read(&command, ANSWER_SIZE_MAX, &s->answer, &why);
    if (code == ERR_DEADLINE || code == ERR_CANCELLED) {
        return err_set(e, code == ERR_DEADLINE ? ERR_UNAVAILABLE : code, "credential_process %s",
                       why.text);
    }
    if (code != ERR_OK) {
        return err_set(e, ERR_PERMISSION,
                       "credential_process %s; run it by hand to see its messages, which may hold "
                       "secrets",
                       why.text);
    }
    return take_keys(s, S3_KEYS_OF_PROCESS, e) == ERR_OK ? ERR_OK
                                                         : err_wrap(e, "credential_process");
}

static enum err_code ask_container(struct issuer *s, struct err *e)
{
    const struct s3_plan *p = s->plan;
    const struct http_client_request request = {
        .peer = "the agent", .method = "GET", .url = p->address, .is_direct = true};
    enum err_code code = ERR_OK;
    if (p->token_file[0] != 0) {
        code = read_token(s, e);
    } else if (p->token[0] != 0) {
        code = take_token(s, bytes_str(p->token), e);
    }
    if (s->token.size > 0) {
        buf_printf(&s->headers, "authorization:%s%c", (const char *)s->token.data, 0);
    }
    if (code == ERR_OK) {
        code = ask(s, request, e);
    }
    if (code == ERR_OK) {
        code = take_keys(s, S3_KEYS_OF_METADATA, e);
    }
    return code == ERR_OK ? ERR_OK : err_wrap(e, "getting the container's credentials");
}

/* Makes an IMDSv2 request. The first request gets the session token that later requests send. */
static enum err_code ask_metadata(struct issuer *s, const char *path, struct bytes role,
                                  struct err *e)
{
    struct buf url = {0};
    bool has_token = s->token.size > 0;
    buf_printf(&url, "%s%s", s->plan->address, path);
    s3_signer_escape(role, false, &url);
    buf_put_u8(&url, 0);
    if (has_token) {
        buf_printf(&s->headers, "x-aws-ec2-metadata-token:%s%c", (const char *)s->token.data, 0);
    } else {
        buf_printf(&s->headers, "x-aws-ec2-metadata-token-ttl-seconds:300%c", 0);
    }
    const struct http_client_request request = {.peer = INSTANCE_PEER,
                                                .method = has_token ? "GET" : "PUT",
                                                .url = (const char *)url.data,
                                                .is_direct = true};
    enum err_code code = ask(s, request, e);
    buf_deinit(&url);
    return code;
}

static enum err_code ask_instance(struct issuer *s, struct err *e)
{
    enum err_code code = ask_metadata(s, "/latest/api/token", bytes_str(""), e);
    if (code == ERR_OK) {
        code = take_token(s, buf_bytes(&s->answer), e);
    }
    if (code == ERR_OK) {
        code = ask_metadata(s, INSTANCE_ROLES_PATH, bytes_str(""), e);
        if (s->status == 404) {
            code = err_set(e, ERR_PERMISSION, "the instance has no role; attach one to it");
        }
    }
    if (code == ERR_OK) {
        struct bytes role = ascii_trim(buf_bytes(&s->answer), ascii_is_space);
        code = ask_metadata(s, INSTANCE_ROLES_PATH, role, e);
    }
    if (code == ERR_OK) {
        code = take_keys(s, S3_KEYS_OF_METADATA, e);
    }
    return code == ERR_OK ? ERR_OK : err_wrap(e, "getting the instance's credentials");
}

static enum err_code begin(struct issuer *s, struct err *e)
{
    *s->keys = s->plan->keys;
    switch (s->plan->source) {
    case S3_FROM_KEYS:
        break;
    case S3_FROM_WEB_IDENTITY:
        return read_token(s, e);
    case S3_FROM_PROCESS:
        return run_process(s, e);
    case S3_FROM_CONTAINER:
        return ask_container(s, e);
    case S3_FROM_INSTANCE:
        return ask_instance(s, e);
    }
    return ERR_OK;
}

enum err_code s3_issuer_fetch(struct io *io, const struct s3_plan *plan, const atomic_bool *stop,
                              struct s3_keys *out, struct err *e)
{
    struct issuer s = {
        .io = io, .plan = plan, .stop = stop, .http = http_client_open(io), .keys = out};
    struct buf *const buffers[] = {&s.token, &s.headers, &s.body, &s.answer};
    struct err why;
    for (size_t i = 0; i < sizeof buffers / sizeof buffers[0]; i++) {
        /* Reallocation would leave unwiped copies of secrets. */
        buf_reserve(buffers[i], ANSWER_SIZE_MAX);
    }
    enum err_code code = begin(&s, &why);
    for (size_t i = plan->role_count; i > 0 && code == ERR_OK; i--) {
        code = assume(&s, &plan->roles[i - 1], &why);
    }
    for (size_t i = 0; i < sizeof buffers / sizeof buffers[0]; i++) {
        s3_wipe(buffers[i]);
    }
    http_client_close(s.http);
    return code == ERR_OK ? ERR_OK : err_set(e, code, "%s", why.text);
}
