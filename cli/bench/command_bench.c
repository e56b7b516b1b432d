/* SPDX-License-Identifier: Apache-2.0 */
/* The command `tidemark bench`. It writes generated metrics (fleet.h) as fast as the cluster
 * accepts them, then times queries on them (fleet_query.h). With --lines it only prints the data. */
#include <inttypes.h>
#include <string.h>

#include "base/check.h"
#include "base/mem.h"
#include "cli/bench/fleet.h"
#include "cli/bench/fleet_query.h"
#include "cli/bench/latency_histogram.h"
#include "cli/client/retry.h"
#include "cli/commands.h"
#include "io/io_posix.h"
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/tidemark/v1/admin.pb-c.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/tidemark/v1/data.pb-c.h"
#include "proto/wire.h"

enum {
    CONNECTIONS_MAX = 64,
    IN_FLIGHT_MAX = 1024,
    QUERIES_MAX = 1000000,
    ROWS_MAX = 10000,
    HOSTS_MAX = 1000000,
    STEP_MS = 5,
    PROGRESS_EVERY_MS = 200,
    LINES_AT_ONCE = 1000,
};

#define DURATION_MAX_MS (UINT64_C(366) * 24 * 3600 * 1000)

/* A slot for one write request. Each connection has --in-flight workers. */
struct worker {
    struct bench *bench;
    size_t connection;
    size_t endpoint;    /* the endpoint of the current call */
    struct buf request; /* kept until it is answered with OK */
    size_t rows;        /* rows in 'request'; 0: no request */
    bool busy;
    uint64_t started_us;  /* when the current attempt began */
    uint64_t due_ms;      /* earliest time of the retry after a failure */
    uint64_t patience_ms; /* deadline after which the request is not retried */
    unsigned failures;    /* consecutive failed attempts */
};

struct bench {
    struct cli *cli;
    struct cli_table name;
    struct fleet *fleet; /* owned */
    uint64_t hosts;
    uint64_t row_count; /* total rows to write */
    size_t batch_rows;
    bool as_lines; /* send the rows as line protocol */
    uint64_t rate; /* rows per second; 0: unlimited */
    size_t connection_count;
    struct grpc_channel *(*channels)[ENDPOINTS_MAX]; /* owned; indexed by connection and endpoint */
    struct worker *workers;                          /* owned */
    size_t worker_count;
    size_t open_count; /* requests that have not succeeded yet */
    bool introduced;   /* each host has a row, so all series have their tags */
    struct latency_histogram latency;
    uint64_t requests, rows, errors;
    struct err failure;   /* a fatal error, which stops the writes */
    struct random choice; /* picks the hosts and time ranges of queries */
    uint64_t started_ms, ended_ms, shown_ms;
};

/* --- calls --- */

static struct grpc_channel *channel_of(struct bench *b, const struct worker *w, struct err *e)
{
    struct grpc_channel **channel = &b->channels[w->connection][w->endpoint];
    if (*channel == NULL) {
        struct grpc_channel_options options = cluster_channel_options(b->cli->cluster, w->endpoint);
        if (grpc_channel_open(&options, channel, e) != ERR_OK) {
            return NULL;
        }
    }
    return *channel;
}

/* Fails the benchmark if the node rejected any line. The call itself succeeds even then. */
static void on_message(void *context, struct bytes message)
{
    const struct worker *w = context;
    struct err *failure = &w->bench->failure;
    ProtobufCMessage *answer = NULL;
    if (!w->bench->as_lines || cluster_unpack(&tidemark__v1__write_lines_response__descriptor,
                                              message, &answer, failure) != ERR_OK) {
        return;
    }
    const Tidemark__V1__WriteLinesResponse *r = (const Tidemark__V1__WriteLinesResponse *)answer;
    if (r->refused > 0) {
        (void)err_set(failure, ERR_INVALID, "%" PRIu64 " of %" PRIu64 " lines were rejected: %s",
                      r->refused, r->lines, r->n_refusals == 0 ? "" : r->refusals[0]->reason);
    }
    protobuf_c_message_free_unpacked(answer, NULL);
}

static void note_success(struct worker *w, uint64_t now)
{
    struct bench *b = w->bench;
    latency_add(&b->latency, io_monotonic_us(io_posix()) - w->started_us);
    b->requests++;
    b->rows += w->rows;
    b->open_count--;
    b->ended_ms = now;
    w->rows = 0;
    w->failures = 0;
}

static void on_done(void *context, const struct grpc_result *result)
{
    struct worker *w = context;
    struct bench *b = w->bench;
    uint64_t now = cluster_now_ms(b->cli->cluster);
    w->busy = false;
    if (result->status == GRPC_OK) {
        note_success(w, now);
        return;
    }
    b->errors++;
    w->failures++;
    w->due_ms = now + retry_delay_ms(w->failures);
    if (retry_judge(result->status) == RETRY_NEVER || now >= w->patience_ms) {
        (void)grpc_result_err(result, &b->failure);
    }
    if (result->status != GRPC_RESOURCE_EXHAUSTED) {
        endpoint_list_failed(cluster_endpoints(b->cli->cluster), w->endpoint, result->leader);
    }
}

static enum err_code send(struct bench *b, struct worker *w, struct err *e)
{
    static const struct grpc_client_events events = {on_message, on_done};
    w->endpoint = cluster_endpoints(b->cli->cluster)->current;
    struct grpc_channel *channel = channel_of(b, w, e);
    if (channel == NULL) {
        return ERR_IO;
    }
    struct grpc_call_request request = {
        .path = b->as_lines ? "/tidemark.v1.Data/WriteLines" : "/tidemark.v1.Data/Write",
        .message = buf_bytes(&w->request),
        .deadline_ms = cluster_now_ms(b->cli->cluster) + b->cli->timeout_ms,
    };
    w->started_us = io_monotonic_us(io_posix());
    struct grpc_client_call *call = grpc_channel_call(channel, &request, &events, w);
    CHECK(call != NULL); /* IN_FLIGHT_MAX is below a channel's calls_max */
    w->busy = true;
    return ERR_OK;
}

/* --- the loop --- */

static bool rate_allows(const struct bench *b, uint64_t now)
{
    return b->rate == 0 || (double)fleet_row_next(b->fleet) <=
                               (double)b->rate * (double)(now - b->started_ms) / 1000.0;
}

static void put_request(struct bench *b, size_t rows, struct buf *out)
{
    if (!b->as_lines) {
        fleet_put_request(b->fleet, b->name.database, b->name.table, rows, out);
        return;
    }
    wire_put_str(out, PB_WRITE_LINES_REQUEST_DATABASE, b->name.database);
    size_t mark = wire_begin(out, PB_WRITE_LINES_REQUEST_LINES);
    fleet_put_lines(b->fleet, b->name.table, rows, out);
    wire_end(out, mark);
}

/* Builds the next request for an idle worker. Returns false if no rows may be sent now. */
static bool take_rows(struct bench *b, struct worker *w, uint64_t now)
{
    uint64_t next = fleet_row_next(b->fleet);
    b->introduced = b->introduced || (next >= b->hosts && b->open_count == 0);
    if (next == b->row_count || (next >= b->hosts && !b->introduced) || !rate_allows(b, now)) {
        return false;
    }
    uint64_t left = b->row_count - next;
    w->rows = left < b->batch_rows ? (size_t)left : b->batch_rows;
    w->patience_ms = now + b->cli->timeout_ms;
    buf_reset(&w->request);
    put_request(b, w->rows, &w->request);
    b->open_count++;
    return true;
}

static void show_progress(struct bench *b, uint64_t now)
{
    if (!b->cli->progress || now - b->shown_ms < PROGRESS_EVERY_MS) {
        return;
    }
    b->shown_ms = now;
    uint64_t elapsed = now - b->started_ms;
    (void)fprintf(b->cli->err, "\r\x1b[K%3" PRIu64 " %%  %" PRIu64 " rows/s  %" PRIu64 " errors",
                  b->rows * 100 / b->row_count, b->rows * 1000 / (elapsed == 0 ? 1 : elapsed),
                  b->errors);
    (void)fflush(b->cli->err);
}

/* Writes all rows. A failed request is sent again, which is safe because the writes are
 * idempotent. */
static enum err_code run_load(struct bench *b, struct err *e)
{
    struct cluster *cluster = b->cli->cluster;
    b->started_ms = cluster_now_ms(cluster);
    b->ended_ms = b->started_ms;
    while (b->rows < b->row_count && b->failure.code == ERR_OK) {
        uint64_t now = cluster_now_ms(cluster);
        for (size_t i = 0; i < b->worker_count; i++) {
            struct worker *w = &b->workers[i];
            if (w->busy || w->due_ms > now || (w->rows == 0 && !take_rows(b, w, now))) {
                continue;
            }
            enum err_code code = send(b, w, e);
            if (code != ERR_OK) {
                return code;
            }
        }
        grpc_blocking_step(cluster_loop(cluster), STEP_MS);
        show_progress(b, now);
    }
    if (b->cli->progress) {
        (void)fputc('\n', b->cli->err);
    }
    *e = b->failure;
    return e->code;
}

/* --- setup and cleanup --- */

static enum err_code call(struct bench *b, const char *path, struct bytes message, struct err *e)
{
    struct cluster_request request = {.path = path, .message = message};
    struct buf answer = {0};
    enum err_code code = cluster_call(b->cli->cluster, &request, &answer, NULL, e);
    buf_deinit(&answer);
    return code;
}

static enum err_code make_table(struct bench *b, struct err *e)
{
    Tidemark__V1__CreateDatabaseRequest database;
    tidemark__v1__create_database_request__init(&database);
    database.database = (char *)(uintptr_t)b->name.database;
    database.if_not_exists = 1;
    struct buf message = {0};
    cluster_pack(&database.base, &message);
    enum err_code code = call(b, "/tidemark.v1.Admin/CreateDatabase", buf_bytes(&message), e);
    buf_reset(&message);
    /* The user may still be allowed to create a table. */
    if (code == ERR_OK || code == ERR_PERMISSION) {
        size_t definition = wire_begin(&message, PB_CREATE_TABLE_REQUEST_DEFINITION);
        fleet_put_definition(b->name.database, b->name.table, &message);
        wire_end(&message, definition);
        wire_put_uint(&message, PB_CREATE_TABLE_REQUEST_IF_NOT_EXISTS,
                      flag_switch(b->cli->flags, "keep"));
        code = call(b, "/tidemark.v1.Admin/CreateTable", buf_bytes(&message), e);
        /* Fail even if an earlier attempt lost its response. A table that it created cannot be told
         * from an older table, whose rows the benchmark must not drop. */
        if (code == ERR_EXISTS) {
            (void)err_wrap(e,
                           "the benchmark would drop an existing table: write into it with --keep, "
                           "or remove it with 'tidemark table drop %s.%s'",
                           b->name.database, b->name.table);
        }
    }
    buf_deinit(&message);
    return code;
}

/* Waits for the calls in flight first, because a line protocol write would recreate the table. */
static enum err_code drop_table(struct bench *b, struct err *e)
{
    for (size_t i = 0; i < b->worker_count; i++) {
        while (b->workers[i].busy) {
            grpc_blocking_step(cluster_loop(b->cli->cluster), STEP_MS);
        }
    }
    Tidemark__V1__DropTableRequest request;
    tidemark__v1__drop_table_request__init(&request);
    request.database = (char *)(uintptr_t)b->name.database;
    request.table = (char *)(uintptr_t)b->name.table;
    struct buf message = {0};
    cluster_pack(&request.base, &message);
    enum err_code code = call(b, "/tidemark.v1.Admin/DropTable", buf_bytes(&message), e);
    buf_deinit(&message);
    return code;
}

/* Makes the leader the current endpoint, if it is in the list. Other nodes would only forward the
 * writes. */
static void start_at_leader(struct bench *b)
{
    struct endpoint_list *endpoints = cluster_endpoints(b->cli->cluster);
    for (size_t i = 0; i < endpoints->given; i++) {
        ProtobufCMessage *message = NULL;
        if (cluster_ask_at(b->cli->cluster, i, "/tidemark.v1.Admin/NodeStatus",
                           &tidemark__v1__node_status_response__descriptor, &message,
                           NULL) != ERR_OK) {
            continue;
        }
        Tidemark__V1__NodeStatusResponse *n = (Tidemark__V1__NodeStatusResponse *)message;
        bool leads = n->role == TIDEMARK__V1__ROLE__ROLE_LEADER;
        tidemark__v1__node_status_response__free_unpacked(n, NULL);
        if (leads) {
            endpoints->current = i;
            return;
        }
    }
}

/* --- results --- */

#define LATENCY_COLUMNS                                                                            \
    "latency_us_mean", "latency_us_p50", "latency_us_p90", "latency_us_p99", "latency_us_p999",    \
        "latency_us_max"

#define LATENCY_FIGURES(h)                                                                         \
    latency_mean(h), latency_percentile(h, 500), latency_percentile(h, 900),                       \
        latency_percentile(h, 990), latency_percentile(h, 999), (h)->max_us

static void put_figures(struct record_writer *w, const uint64_t *figures, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        record_uint(w, figures[i]);
    }
}

/* Prints the write statistics into the open JSON document, or as a separate record if 'json' is
 * NULL. */
static void print_load(struct bench *b, struct json_writer *json)
{
    static const char *const columns[] = {
        "connections",
        "in_flight",
        "rows_per_request",
        "hosts",
        "duration_ms",
        "requests",
        "errors",
        "rows",
        "rows_per_second",
        "values_per_second",
        "requests_per_second",
        LATENCY_COLUMNS,
    };
    enum { COLUMNS = sizeof columns / sizeof columns[0] };
    uint64_t ms = b->ended_ms - b->started_ms;
    if (ms == 0) {
        ms = 1;
    }
    const uint64_t figures[] = {
        b->connection_count,
        b->worker_count / b->connection_count,
        b->batch_rows,
        b->hosts,
        ms,
        b->requests,
        b->errors,
        b->rows,
        b->rows * 1000 / ms,
        b->rows * FLEET_FIGURES * 1000 / ms,
        b->requests * 1000 / ms,
        LATENCY_FIGURES(&b->latency),
    };
    _Static_assert(sizeof figures == COLUMNS * sizeof figures[0], "one for each column");
    for (size_t i = 0; json != NULL && i < COLUMNS; i++) {
        json_put_uint(json, columns[i], figures[i]);
    }
    if (json == NULL) {
        struct record_writer *w = cli_single(b->cli, columns, COLUMNS);
        put_figures(w, figures, COLUMNS);
        record_close(w);
    }
}

/* Runs one kind of query --queries times, each with a random host and time range, and prints the
 * latencies. */
static enum err_code ask(struct bench *b, size_t question, struct record_writer *w, struct err *e)
{
    uint64_t times = flag_uint(b->cli->flags, "queries");
    struct latency_histogram latency = {0};
    uint64_t rows = 0;
    struct buf scan = {0};
    enum err_code code = ERR_OK;
    for (uint64_t i = 0; i < times && code == ERR_OK; i++) {
        uint64_t found = 0;
        buf_reset(&scan);
        wire_put_str(&scan, PB_SCAN_REQUEST_DATABASE, b->name.database);
        wire_put_str(&scan, PB_SCAN_REQUEST_TABLE, b->name.table);
        fleet_query_put(question, b->hosts, b->row_count / b->hosts, &b->choice, &scan);
        uint64_t started_us = io_monotonic_us(io_posix());
        code = cluster_count_rows(b->cli->cluster, buf_bytes(&scan), &found, e);
        latency_add(&latency, io_monotonic_us(io_posix()) - started_us);
        rows += found;
    }
    buf_deinit(&scan);
    if (code != ERR_OK) {
        return err_wrap(e, "%s", fleet_query_name(question));
    }
    const uint64_t figures[] = {times, rows, LATENCY_FIGURES(&latency)};
    record_str(w, fleet_query_name(question));
    put_figures(w, figures, sizeof figures / sizeof figures[0]);
    return ERR_OK;
}

/* Prints the write statistics, then runs and reports the queries. JSON output is one document.
 * Other formats have an empty line between the two. */
static enum err_code report(struct bench *b, struct err *e)
{
    static const char *const columns[] = {"query", "requests", "rows", LATENCY_COLUMNS};
    if (flag_uint(b->cli->flags, "queries") == 0) {
        print_load(b, NULL);
        return ERR_OK;
    }
    struct record_writer *w =
        cli_list(b->cli, "queries", columns, sizeof columns / sizeof columns[0]);
    struct json_writer *json = record_json(w);
    print_load(b, json);
    if (json == NULL) {
        text_sink_char(&b->cli->out, '\n');
    }
    (void)text_sink_flush(&b->cli->out); /* the queries may take a while */
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < FLEET_QUESTIONS && code == ERR_OK; i++) {
        code = ask(b, i, w, e);
    }
    record_close(w);
    return code;
}

static enum err_code run_bench(struct bench *b, struct err *e)
{
    enum err_code code = make_table(b, e);
    if (code != ERR_OK) {
        return code;
    }
    start_at_leader(b);
    code = run_load(b, e);
    if (code == ERR_OK) {
        code = report(b, e);
    }
    struct err dropping = {0};
    if (!flag_switch(b->cli->flags, "keep") && drop_table(b, &dropping) != ERR_OK &&
        code == ERR_OK) {
        *e = dropping;
        code = e->code;
    }
    return code;
}

static void open_workers(struct bench *b)
{
    size_t in_flight = (size_t)flag_uint(b->cli->flags, "in-flight");
    b->connection_count = (size_t)flag_uint(b->cli->flags, "connections");
    b->worker_count = b->connection_count * in_flight;
    b->channels = mem_array(b->connection_count, sizeof *b->channels);
    b->workers = mem_array(b->worker_count, sizeof *b->workers);
    for (size_t i = 0; i < b->worker_count; i++) {
        b->workers[i] = (struct worker){.bench = b, .connection = i % b->connection_count};
    }
}

static void release(struct bench *b)
{
    for (size_t i = 0; b->channels != NULL && i < b->connection_count; i++) {
        for (size_t j = 0; j < ENDPOINTS_MAX; j++) {
            grpc_channel_close(b->channels[i][j]);
        }
    }
    for (size_t i = 0; i < b->worker_count; i++) {
        buf_deinit(&b->workers[i].request);
    }
    fleet_close(b->fleet);
    mem_free(b->channels);
    mem_free(b->workers);
    mem_free(b);
}

static enum cli_exit print_lines(struct bench *b)
{
    struct buf lines = {0};
    while (fleet_row_next(b->fleet) < b->row_count && !b->cli->out.failed) {
        uint64_t left = b->row_count - fleet_row_next(b->fleet);
        buf_reset(&lines);
        fleet_put_lines(b->fleet, b->name.table, left < LINES_AT_ONCE ? left : LINES_AT_ONCE,
                        &lines);
        text_sink_put(&b->cli->out, buf_bytes(&lines));
    }
    buf_deinit(&lines);
    return cli_done(b->cli);
}

static enum cli_exit run(struct cli *cli)
{
    enum cli_exit exit = CLI_OK;
    struct err e = {0};
    struct bench *b = mem_zalloc(sizeof *b);
    b->cli = cli;
    b->hosts = flag_uint(cli->flags, "hosts");
    b->row_count = flag_uint(cli->flags, "duration") / FLEET_STEP_MS * b->hosts;
    b->batch_rows = (size_t)flag_uint(cli->flags, "rows");
    b->rate = flag_uint(cli->flags, "rate");
    b->as_lines = strcmp(flag_text(cli->flags, "protocol"), "lines") == 0;
    b->choice = random_seeded(flag_uint(cli->flags, "seed"));
    b->fleet = fleet_open(flag_uint(cli->flags, "seed"), b->hosts);
    if (cli_table_of(cli, flag_text(cli->flags, "table"), &b->name, &e) != ERR_OK) {
        exit = cli_usage(cli, "--table: %s", e.text);
    } else if (flag_switch(cli->flags, "lines")) {
        exit = print_lines(b);
    } else if (cli_cluster(cli, &exit) != NULL) {
        open_workers(b);
        enum err_code code = run_bench(b, &e);
        (void)text_sink_flush(&cli->out);
        exit = code == ERR_OK ? cli_done(cli) : cli_fail(cli, &e);
    }
    release(b);
    return exit;
}

static const struct flag_definition flags[] = {
    {.name = "hosts",
     .type = FLAG_UINT,
     .value_name = "N",
     .default_value = "1000",
     .min = 1,
     .max = HOSTS_MAX,
     .help = "number of simulated hosts; each is one series"},
    {.name = "duration",
     .type = FLAG_DURATION,
     .value_name = "TIME",
     .default_value = "1h",
     .min = FLEET_STEP_MS,
     .max = DURATION_MAX_MS,
     .help = "time span of the data; each host has one row every 10 s"},
    {.name = "seed",
     .type = FLAG_UINT,
     .value_name = "N",
     .default_value = "1",
     .max = UINT32_MAX,
     .help = "seed of the generated data; the same seed gives the same data"},
    {.name = "connections",
     .type = FLAG_UINT,
     .value_name = "N",
     .default_value = "1",
     .min = 1,
     .max = CONNECTIONS_MAX,
     .help = "connections to the leader"},
    {.name = "in-flight",
     .type = FLAG_UINT,
     .value_name = "N",
     .default_value = "16",
     .min = 1,
     .max = IN_FLIGHT_MAX,
     .help = "concurrent requests on each connection"},
    {.name = "rows",
     .type = FLAG_UINT,
     .value_name = "N",
     .default_value = "1000",
     .min = 1,
     .max = ROWS_MAX,
     .help = "rows in each request"},
    {.name = "rate",
     .type = FLAG_UINT,
     .value_name = "ROWS",
     .default_value = "0",
     .max = UINT32_MAX,
     .help = "rows per second, or 0 for no limit"},
    {.name = "protocol",
     .type = FLAG_CHOICE,
     .choices = "grpc|lines",
     .default_value = "grpc",
     .help = "send rows as columns over gRPC, or as line protocol"},
    {.name = "queries",
     .type = FLAG_UINT,
     .value_name = "N",
     .default_value = "10",
     .max = QUERIES_MAX,
     .help = "how many times each query runs after the load, or 0 to skip the queries"},
    {.name = "table",
     .type = FLAG_TEXT,
     .value_name = "DB.TABLE",
     .default_value = "bench.cpu",
     .help = "the table to create, load and drop"},
    {.name = "keep",
     .type = FLAG_SWITCH,
     .help = "keep the table afterwards, and accept an existing one"},
    {.name = "lines",
     .type = FLAG_SWITCH,
     .help = "only print the data as line protocol, without connecting to a node"},
};

static const struct cli_command commands[] = {
    {.path = "bench",
     .arguments = "",
     .summary = "measure ingest and query speed with the metrics of simulated hosts",
     .details =
         "  Each host has 10 tags and reports 10 values with two decimals. A failed request "
         "counts\n"
         "  as an error and is retried until --timeout expires. After the load, five queries run\n"
         "  one at a time, on varying hosts and time ranges.",
     .flags = flags,
     .flag_count = sizeof flags / sizeof flags[0],
     .run = run},
};

const struct cli_commands commands_of_bench = CLI_COMMANDS(commands);
