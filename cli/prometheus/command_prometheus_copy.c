/* SPDX-License-Identifier: Apache-2.0 */
/* tidemark prometheus copy: reads one period after another through remote read, and stores it
 * through remote write. The series of a ReadResponse are also those of a WriteRequest, so they are
 * passed on as they are. */
#include <inttypes.h>
#include <poll.h>
#include <time.h>
#include <unistd.h>

#include "base/mem.h"
#include "base/text/digits.h"
#include "cli/client/row_selection.h"
#include "cli/commands.h"
#include "cli/prometheus/copy_headers.h"
#include "cli/prometheus/copy_tally.h"
#include "io/io_posix.h"
#include "proto/ingest/body_encoding.h"
#include "proto/wire.h"
#include "s3/http_client.h"
#include "s3/s3_endpoint.h"

#define PASSWORD_VARIABLE "TIDEMARK_SOURCE_PASSWORD"
#define TOKEN_VARIABLE "TIDEMARK_SOURCE_TOKEN"

/* Protobuf field numbers of Prometheus's ReadRequest. */
enum { REQUEST_QUERY = 1, QUERY_START = 1, QUERY_END, QUERY_MATCHER };
enum { MATCHER_TYPE = 1, MATCHER_NAME, MATCHER_VALUE, MATCHES_PATTERN = 2 };

enum {
    PERIOD_MS_FIRST = 64 * 1000,
    PERIOD_MS_MIN = 1000,
    PERIOD_MS_MAX = 8192 * 1000,
    PERIOD_SIZE = 64 * LIMIT_MIB, /* target bytes per read; the period's length adapts to it */
    RESPONSE_SIZE_MAX = 1024 * LIMIT_MIB,
    WRITE_SIZE = 2 * LIMIT_MIB,
    STALL_MS = 5 * 60 * 1000,
    RETRY_MS = 200,
    RETRY_MS_MAX = 10 * 1000,
    THROTTLED_MS_MAX = 10 * 60 * 1000,
    NOTE_US = 5 * 1000 * 1000,
    SHOWN_SIZE_MAX = 300,
    TIME_SIZE = 32,
};

struct server {
    const char *name; /* the server's name in error messages */
    char *url;
    const char *authorization;
    const char *ca_option; /* the flag that names the CA file, with its dashes */
    struct buf headers;    /* extra HTTP headers from the flags, in the form of copy_headers.h */
    bool has_answered;     /* a read has succeeded, even if it had no samples */
    struct http_client *http;
    long status; /* HTTP status of the last response */
    struct buf response;
};

struct copy {
    struct cli *cli;
    struct server source, target;
    struct credentials source_login;
    int64_t from_ms, until_ms; /* the time range that remains to be copied */
    int64_t period_ms;
    struct buf plain, block;
    struct copy_tally tally;
};

static const char *print_time(int64_t ms, char text[TIME_SIZE])
{
    time_t seconds = (time_t)(ms / 1000);
    struct tm parts;
    if (gmtime_r(&seconds, &parts) == NULL ||
        strftime(text, TIME_SIZE, "%Y-%m-%dT%H:%M:%SZ", &parts) == 0) {
        text[0] = '\0';
    }
    return text;
}

/* --- requests --- */

/* Sets an error with the HTTP status and the response's text up to its first control character. */
static enum err_code refuse(const struct server *s, enum err_code code, struct err *e)
{
    int size = 0;
    while (size < SHOWN_SIZE_MAX && (size_t)size < s->response.size &&
           s->response.data[size] >= ' ') {
        size++;
    }
    return err_set(e, code, "%s answers with status %ld: %.*s", s->name, s->status, size,
                   size > 0 ? (const char *)s->response.data : "");
}

/* Retries the request until --timeout expires, or longer while the server throttles it. */
static enum err_code send_patiently(struct copy *c, struct server *s,
                                    const struct http_client_request *request, struct err *e)
{
    uint64_t backoff_ms = RETRY_MS;
    uint64_t failed_ms = 0;
    uint64_t throttled_ms = 0;
    for (;;) {
        buf_reset(&s->response);
        s->status = 0;
        enum err_code code = http_client_send(s->http, request, &s->response, &s->status, e);
        bool is_throttled = code == ERR_OK && s->status == 429;
        if (is_throttled || (code == ERR_OK && s->status >= 500)) {
            code = refuse(s, ERR_UNAVAILABLE, e);
        }
        uint64_t pause_ms = RETRY_MS;
        if (is_throttled) {
            uint64_t seconds = 0;
            bool is_told = digits_read(bytes_str(http_client_header(s->http, "retry-after")),
                                       UINT32_MAX, &seconds);
            pause_ms = is_told && seconds > 0 ? seconds * 1000 : backoff_ms;
            backoff_ms = 2 * backoff_ms < RETRY_MS_MAX ? 2 * backoff_ms : RETRY_MS_MAX;
            throttled_ms += pause_ms;
        } else {
            failed_ms += pause_ms;
        }
        if (code != ERR_UNAVAILABLE || failed_ms > c->cli->timeout_ms ||
            throttled_ms > THROTTLED_MS_MAX) {
            return code;
        }
        if (is_throttled) {
            cli_note(c->cli, "%s throttles the copy: waiting %" PRIu64 " ms", s->name, pause_ms);
        }
        (void)poll(NULL, 0, (int)pause_ms);
    }
}

/* Posts a Snappy-compressed message. Returns ERR_OK for every HTTP status below 500 except 429. */
static enum err_code post(struct copy *c, struct server *s, const char *route, struct bytes message,
                          struct err *e)
{
    const char *ca_file = flag_text(c->cli->flags, s->ca_option + strlen("--"));
    char *url = mem_format("%s/api/v1/%s", s->url, route);
    struct buf headers = {0};
    buf_printf(&headers, "content-type:application/x-protobuf%ccontent-encoding:snappy%cexpect:%c",
               0, 0, 0);
    if (s->authorization[0] != '\0') {
        buf_printf(&headers, "authorization:%s%c", s->authorization, 0);
    }
    buf_put_bytes(&headers, buf_bytes(&s->headers));
    buf_reset(&c->block);
    body_encoding_put_snappy(&c->block, message);
    const struct http_client_request request = {.peer = s->name,
                                                .method = "POST",
                                                .url = url,
                                                .headers = buf_bytes(&headers),
                                                .body = buf_bytes(&c->block),
                                                .ca_bundle = ca_file != NULL ? ca_file : "",
                                                .ca_option = s->ca_option,
                                                .size_max = RESPONSE_SIZE_MAX,
                                                .stall_ms = STALL_MS};
    enum err_code code = send_patiently(c, s, &request, e);
    buf_deinit(&headers);
    mem_free(url);
    return code;
}

/* Reads the samples from c->from_ms to end_ms into c->plain. After ERR_RANGE, a shorter period may
 * succeed. */
static enum err_code read_period(struct copy *c, int64_t end_ms, struct err *e)
{
    struct buf request = {0};
    size_t query = wire_begin(&request, REQUEST_QUERY);
    wire_put_uint(&request, QUERY_START, (uint64_t)c->from_ms);
    wire_put_uint(&request, QUERY_END, (uint64_t)(end_ms - 1));
    size_t matcher = wire_begin(&request, QUERY_MATCHER);
    wire_put_uint(&request, MATCHER_TYPE, MATCHES_PATTERN);
    wire_put_str(&request, MATCHER_NAME, "__name__");
    wire_put_str(&request, MATCHER_VALUE, flag_text(c->cli->flags, "metrics"));
    wire_end(&request, matcher);
    wire_end(&request, query);
    enum err_code code = post(c, &c->source, "read", buf_bytes(&request), e);
    buf_deinit(&request);
    if (code != ERR_OK) {
        return code;
    }
    if (c->source.status != 200) { /* 400 is also the status for too many samples */
        return refuse(&c->source, c->source.status == 400 ? ERR_RANGE : ERR_INVALID, e);
    }
    c->source.has_answered = true;
    code = body_encoding_unpack(BODY_SNAPPY, buf_bytes(&c->source.response), RESPONSE_SIZE_MAX,
                                &c->plain, e);
    return code == ERR_OK ? ERR_OK : err_wrap(e, "the response of the source");
}

static enum err_code write_series(struct copy *c, struct bytes series, struct err *e)
{
    struct server *s = &c->target;
    enum err_code code = post(c, s, "write", series, e);
    if (code != ERR_OK) {
        return code;
    }
    uint64_t refused_before = c->tally.refused_count;
    if (!copy_tally_add(&c->tally, series, s->http, s->status)) {
        return refuse(s, ERR_INVALID, e);
    }
    if (refused_before == 0 && c->tally.refused_count > 0) {
        (void)refuse(s, ERR_INVALID, e);
        (void)fprintf(c->cli->err, "tidemark: warning: for one write, %s\n", e->text);
    }
    return ERR_OK;
}

static enum err_code write_period(struct copy *c, struct err *e)
{
    struct cursor response = cursor_of(buf_bytes(&c->plain));
    struct wire_field f;
    bool has_result = wire_next(&response, &f);
    struct cursor result = cursor_of(has_result ? wire_bytes(&response, &f) : (struct bytes){0});
    enum err_code code = ERR_OK;
    for (const uint8_t *start = result.data; code == ERR_OK && wire_next(&result, &f);) {
        if (result.size == 0 || result.data - start >= WRITE_SIZE) {
            code = write_series(c, bytes_of(start, (size_t)(result.data - start)), e);
            start = result.data;
        }
    }
    return code == ERR_OK && (!has_result || !cursor_done(&response) || result.bad)
               ? err_set(e, ERR_INVALID, "the response of the source is no ReadResponse")
               : code;
}

/* --- the copy --- */

static enum err_code copy_period(struct copy *c, struct err *e)
{
    int64_t end_ms =
        c->from_ms + c->period_ms < c->until_ms ? c->from_ms + c->period_ms : c->until_ms;
    enum err_code code = read_period(c, end_ms, e);
    bool can_shrink = c->period_ms > PERIOD_MS_MIN;
    if (code == ERR_RANGE && can_shrink) {
        c->period_ms /= 2;
        return ERR_OK;
    }
    code = code == ERR_OK ? write_period(c, e) : code;
    if (code != ERR_OK) {
        return code;
    }
    c->from_ms = end_ms;
    if (c->plain.size > PERIOD_SIZE && can_shrink) {
        c->period_ms /= 2;
    } else if (c->plain.size < PERIOD_SIZE / 4 && c->period_ms < PERIOD_MS_MAX) {
        c->period_ms *= 2;
    }
    return ERR_OK;
}

/* Returns advice for a misconfigured source, or NULL if the same command can resume the copy. */
static const char *advice_for(const struct server *source)
{
    if (source->has_answered || source->status < 300 || source->status >= 429) {
        return NULL;
    }
    return source->status == 401 || source->status == 403
               ? "Give its login with --source-user or --source-token-file, and a tenant with "
                 "--source-header 'X-Scope-OrgID: NAME'"
               : "Check its URL and --metrics, and that it serves remote read, which "
                 "VictoriaMetrics "
                 "does not";
}

static enum cli_exit stop_copy(struct copy *c, struct err *e)
{
    char time[TIME_SIZE];
    const char *advice = advice_for(&c->source);
    copy_tally_warn(&c->tally, c->cli->err);
    if (advice != NULL) {
        (void)fprintf(c->cli->err, "tidemark: warning: the source refuses every read. %s\n",
                      advice);
        (void)err_wrap(e, "nothing was copied");
    } else {
        (void)err_wrap(e, "stopped, and --from %s continues", print_time(c->from_ms, time));
    }
    return cli_fail(c->cli, e);
}

static enum cli_exit copy_all(struct copy *c)
{
    static const char *const columns[] = {"samples"};
    char time[TIME_SIZE];
    struct err e;
    for (uint64_t noted_us = io_monotonic_us(io_posix()); c->from_ms < c->until_ms;) {
        if (copy_period(c, &e) != ERR_OK) {
            return stop_copy(c, &e);
        }
        if (io_monotonic_us(io_posix()) - noted_us >= NOTE_US) {
            noted_us = io_monotonic_us(io_posix());
            cli_note(c->cli, "copied %" PRIu64 " samples, up to %s", c->tally.stored_count,
                     print_time(c->from_ms, time));
        }
    }
    struct record_writer *w = cli_single(c->cli, columns, 1);
    record_uint(w, c->tally.stored_count);
    record_close(w);
    enum cli_exit exit = cli_done(c->cli);
    if (c->tally.sent_count == 0) {
        (void)fprintf(c->cli->err,
                      "tidemark: warning: the source has no such samples. Check --from and "
                      "--until, and that --metrics matches whole names, as 'node_.*' does\n");
    }
    copy_tally_warn(&c->tally, c->cli->err);
    return copy_tally_check(&c->tally, &e) == ERR_OK ? exit : cli_fail(c->cli, &e);
}

/* --- the command line --- */

static enum err_code read_time(struct cli *cli, const char *flag, int64_t *ms, struct err *e)
{
    int64_t ns = io_wall_us(io_posix()) * 1000;
    const char *text = flag_text(cli->flags, flag);
    if (text != NULL && row_selection_read_ns(text, &ns, e) != ERR_OK) {
        return err_wrap(e, "--%s", flag);
    }
    *ms = (ns / 1000000) + (ns % 1000000 > 0 ? 1 : 0);
    return ERR_OK;
}

static enum err_code read_headers(struct copy *c, struct err *e)
{
    static const char *const label_flags[] = {"cluster-label", "replica-label"};
    const struct flag_set *f = c->cli->flags;
    for (size_t i = 0; i < flag_list_count(f, "source-header"); i++) {
        if (copy_headers_add(&c->source.headers, flag_list_item(f, "source-header", i), e) !=
            ERR_OK) {
            return err_wrap(e, "--source-header");
        }
    }
    for (size_t i = 0; i < sizeof label_flags / sizeof label_flags[0]; i++) {
        if (flag_text(f, label_flags[i]) == NULL) {
            continue;
        }
        char *header = mem_format("tidemark-%s:%s", label_flags[i], flag_text(f, label_flags[i]));
        enum err_code code = copy_headers_add(&c->target.headers, header, e);
        mem_free(header);
        if (code != ERR_OK) {
            return err_wrap(e, "--%s", label_flags[i]);
        }
    }
    return ERR_OK;
}

static enum err_code read_arguments(struct copy *c, struct err *e)
{
    struct cli *cli = c->cli;
    const struct credentials_source login = {
        .user = flag_text(cli->flags, "source-user"),
        .password_file = flag_text(cli->flags, "source-password-file"),
        .password = cli->environment != NULL ? cli->environment(PASSWORD_VARIABLE) : NULL,
        .token_file = flag_text(cli->flags, "source-token-file"),
        .token = cli->environment != NULL ? cli->environment(TOKEN_VARIABLE) : NULL,
        .may_prompt = isatty(STDIN_FILENO) != 0};
    if (!s3_endpoint_normalize(c->source.url) || !s3_endpoint_normalize(c->target.url)) {
        return err_set(e, ERR_INVALID,
                       "give URLs such as http://old:9090 and http://new:8080/prometheus/DATABASE, "
                       "without a login or parameters");
    }
    if (flag_text(cli->flags, "from") == NULL) {
        return err_set(e, ERR_INVALID, "give --from, the time of the oldest sample to copy");
    }
    if (read_time(cli, "from", &c->from_ms, e) != ERR_OK ||
        read_time(cli, "until", &c->until_ms, e) != ERR_OK || read_headers(c, e) != ERR_OK) {
        return e->code;
    }
    if (c->from_ms >= c->until_ms) {
        return err_set(e, ERR_INVALID, "--from must be before --until");
    }
    if (credentials_load(&login, &c->source_login, e) != ERR_OK) {
        return err_wrap(
            e,
            "the login to the source (--source-user, --source-password-file, --source-token-file)");
    }
    return cli_open_cluster(cli, e); /* loads the login, and connects to nothing */
}

static void close_server(struct server *s)
{
    http_client_close(s->http);
    buf_deinit(&s->response);
    buf_deinit(&s->headers);
    mem_free(s->url);
}

static enum cli_exit run_copy(struct cli *cli)
{
    struct copy c = {.cli = cli, .period_ms = PERIOD_MS_FIRST};
    c.source = (struct server){.name = "the source",
                               .url = mem_strdup(cli_argument(cli, 0)),
                               .authorization = c.source_login.authorization,
                               .ca_option = "--source-ca-file",
                               .http = http_client_open(io_posix())};
    c.target = (struct server){.name = "the target",
                               .url = mem_strdup(cli_argument(cli, 1)),
                               .authorization = cli->credentials.authorization,
                               .ca_option = "--ca-file",
                               .http = http_client_open(io_posix())};
    struct err e;
    enum cli_exit exit =
        read_arguments(&c, &e) == ERR_OK ? copy_all(&c) : cli_usage(cli, "%s", e.text);
    close_server(&c.source);
    close_server(&c.target);
    buf_deinit(&c.plain);
    buf_deinit(&c.block);
    return exit;
}

static const struct flag_definition flags[] = {
    {.name = "from",
     .type = FLAG_TEXT,
     .value_name = "TIME",
     .help = "required: start of the time range, inclusive: 2014-02-14T14:30:00Z, 2014-02-14 or a "
             "Unix timestamp"},
    {.name = "until",
     .type = FLAG_TEXT,
     .value_name = "TIME",
     .help = "end of the time range, exclusive; the default is now"},
    {.name = "metrics",
     .type = FLAG_TEXT,
     .value_name = "PATTERN",
     .default_value = ".+",
     .help = "a regular expression for the whole name of each metric to copy"},
    {.name = "source-user",
     .type = FLAG_TEXT,
     .value_name = "NAME",
     .help = "the user in the source"},
    {.name = "source-password-file",
     .type = FLAG_FILE,
     .value_name = "FILE",
     .help =
         "a file with that user's password; " PASSWORD_VARIABLE " may hold the password itself"},
    {.name = "source-token-file",
     .type = FLAG_FILE,
     .value_name = "FILE",
     .help =
         "a file with a bearer token for the source; " TOKEN_VARIABLE " may hold the token itself"},
    {.name = "source-header",
     .type = FLAG_LIST,
     .value_name = "HEADER",
     .help = "a header for the source, such as 'X-Scope-OrgID: team'; @FILE reads a secret one "
             "from a file"},
    {.name = "source-ca-file",
     .type = FLAG_FILE,
     .value_name = "FILE",
     .help = "verify the source's certificate with this CA, and not with the system's"},
    {.name = "cluster-label",
     .type = FLAG_TEXT,
     .value_name = "NAME",
     .help = "for a source of a pair: the cluster_label of its remote write"},
    {.name = "replica-label",
     .type = FLAG_TEXT,
     .value_name = "NAME",
     .help = "for a source of a pair: the replica_label of its remote write"},
};

static const struct cli_command commands[] = {
    {.path = "prometheus copy",
     .arguments = "SOURCE TARGET",
     .arguments_min = 2,
     .arguments_max = 2,
     .summary = "copy the samples of a running Prometheus",
     .details =
         "  Reads through remote read, and changes nothing there. TARGET is the URL of a database\n"
         "  on a node's HTTP port. Copying a sample twice does no harm. It exits with 1 if the\n"
         "  target has dropped samples, or a materialized view does not count them. So copy\n"
         "  before you set a retention.\n"
         "\n"
         "  Example:\n"
         "    tidemark prometheus copy http://old:9090 http://new:8080/prometheus/metrics \\\n"
         "        --from 2026-01-01",
     .flags = flags,
     .flag_count = sizeof flags / sizeof flags[0],
     .run = run_copy},
};

const struct cli_commands commands_of_prometheus = CLI_COMMANDS(commands);
