/* SPDX-License-Identifier: Apache-2.0 */
/* Line protocol ingest: parses the parameters and builds the responses of POST /write, POST
 * /api/v2/write, POST /api/v3/write_lp and the gRPC method Data.WriteLines. */
#include <inttypes.h>
#include <stdio.h>

#include "base/text/ascii.h"
#include "base/text/json_writer.h"
#include "node/access/line_rights.h"
#include "node/ingest/ingest.h"
#include "node/ingest/line_records.h"
#include "proto/influx/line_protocol.h"
#include "proto/ingest/data_format.h"
#include "proto/tidemark/v1/data.fields.h"
#include "tsdb/catalog/catalog.h"

enum { HTTP_ERROR_SIZE = ERR_TEXT_SIZE + 160, QUOTED_SIZE_MAX = 256 };

/* --- responses --- */

/* influxdb-java retries a refused request, and holds back all later ones, unless the error has
 * certain words in it. Every 400 of a write therefore carries one of these two notes. */
static const char conflict_note[] = "field type conflict";
static const char invalid_note[] = "unable to parse or store";

static const char *http_error_text(const struct err *e, char text[HTTP_ERROR_SIZE])
{
    if (http_status_of_err(e->code) != HTTP_BAD_REQUEST) {
        return e->text;
    }
    (void)snprintf(text, HTTP_ERROR_SIZE, "%s (%s)", e->text, invalid_note);
    return text;
}

static void fail(struct call *c, const struct err *e)
{
    char text[HTTP_ERROR_SIZE];
    call_fail_write(c, e->code, c->http != NULL ? http_error_text(e, text) : e->text, NULL);
}

static void put_account(struct buf *message, const struct write_tally *tally)
{
    wire_put_uint(message, PB_WRITE_LINES_RESPONSE_REPLACED_ROWS, write_tally_replaced(tally));
    for (size_t i = 0; i < tally->count; i++) {
        const struct write_count *c = &tally->items[i];
        const struct write_reason_info *info = write_reason_info(c->reason);
        size_t mark = wire_begin(message, PB_WRITE_LINES_RESPONSE_ACCOUNT);
        wire_put_str(message, PB_ACCOUNTED_RECORDS_TABLE, c->table);
        wire_put_str(message, PB_ACCOUNTED_RECORDS_REASON, info->name);
        wire_put_str(message, PB_ACCOUNTED_RECORDS_OUTCOME, write_outcome_name(info->outcome));
        wire_put_uint(message, PB_ACCOUNTED_RECORDS_RECORDS, c->count);
        wire_put_str(message, PB_ACCOUNTED_RECORDS_COLUMN, c->column);
        wire_put_str(message, PB_ACCOUNTED_RECORDS_CURE, info->cure);
        wire_end(message, mark);
    }
}

void ingest_reply(struct call *c, const struct ingest_report *report, struct bytes more,
                  void (*put_position)(struct buf *message, uint64_t position))
{
    struct buf message = {0};
    wire_put_uint(&message, PB_WRITE_LINES_RESPONSE_LINES, report->record_count);
    wire_put_uint(&message, PB_WRITE_LINES_RESPONSE_REFUSED, report->refused_count);
    for (size_t i = 0; i < report->refusal_count; i++) {
        size_t mark = wire_begin(&message, PB_WRITE_LINES_RESPONSE_REFUSALS);
        put_position(&message, report->refusals[i].position);
        wire_put_str(&message, PB_REFUSED_LINE_REASON, report->refusals[i].reason);
        wire_end(&message, mark);
    }
    service_put_durability(c->service, PB_WRITE_LINES_RESPONSE_DURABILITY, &message);
    const struct write_loss *lost = report->losses.of;
    wire_put_uint(&message, PB_WRITE_LINES_RESPONSE_EXPIRED_ROWS,
                  lost[WRITE_LOSS_EXPIRED_ROWS].count);
    wire_put_uint(&message, PB_WRITE_LINES_RESPONSE_DROPPED_TAG_VALUES,
                  lost[WRITE_LOSS_TAG_VALUES].count);
    wire_put_uint(&message, PB_WRITE_LINES_RESPONSE_FROZEN_ROWS,
                  lost[WRITE_LOSS_FROZEN_ROWS].count);
    buf_put_bytes(&message, more);
    wire_put_uint(&message, PB_WRITE_LINES_RESPONSE_FUTURE_ROWS,
                  lost[WRITE_LOSS_FUTURE_ROWS].count);
    put_account(&message, report->tally);
    call_reply(c, buf_bytes(&message));
    buf_deinit(&message);
}

static void put_line(struct buf *message, uint64_t position)
{
    wire_put_uint(message, PB_REFUSED_LINE_LINE, position);
}

void ingest_lines_reply(struct call *c, const struct ingest_report *report)
{
    ingest_reply(c, report, bytes_str(""), put_line);
}

static void put_count(struct call *c, const char *header, uint64_t count)
{
    char text[24];
    if (count > 0 && call_is_open(c)) {
        (void)snprintf(text, sizeof text, "%" PRIu64, count);
        http_request_put_header(c->http, header, text);
    }
}

void ingest_put_losses(struct call *c, const struct ingest_report *report)
{
    const struct write_loss *lost = report->losses.of;
    put_count(c, "X-Tidemark-Expired-Rows", lost[WRITE_LOSS_EXPIRED_ROWS].count);
    put_count(c, "X-Tidemark-Dropped-Tag-Values", lost[WRITE_LOSS_TAG_VALUES].count);
    put_count(c, "X-Tidemark-Replaced-Rows", write_tally_replaced(report->tally));
    put_count(c, "X-Tidemark-Frozen-Rows", lost[WRITE_LOSS_FROZEN_ROWS].count);
    put_count(c, "X-Tidemark-Rows-In-1970",
              write_tally_total(report->tally, WRITE_REASON_TIME_IN_1970));
    put_count(c, "X-Tidemark-Future-Rows", lost[WRITE_LOSS_FUTURE_ROWS].count);
}

/* Warns that the request's retention policy was ignored, whereas InfluxDB stores each policy's rows
 * separately with their own retention. Few clients show the warning header, so the warning is
 * logged too. */
static void warn_of_other_policy(struct call *c, const struct ingest_report *report)
{
    const uint64_t pause_us = UINT64_C(60) * 1000 * 1000;
    const struct database *d = report->database;
    if (!call_is_open(c) || d == NULL ||
        (report->request->doubts & write_reason_bit(WRITE_REASON_SHARED_POLICY)) == 0) {
        return;
    }
    char *warning = mem_format("the retention policy is ignored: the rows share the tables and the "
                               "retention of the default policy; %s",
                               policy_advice(d));
    http_request_put_header(c->http, "X-Tidemark-Warning", warning);
    struct service *s = c->service;
    if (io_monotonic_us(s->io) >= s->policy_warning_next_us) {
        s->policy_warning_next_us = io_monotonic_us(s->io) + pause_us;
        log_warn(s->log, "node", "policy-ignored", "database=\"%s\" reason=\"%s\"", d->name,
                 warning);
    }
    mem_free(warning);
}

/* Returns the reason to report for refused lines. If the body is not line protocol at all, advice
 * on its format replaces the first line's error. */
static const char *reason_of(const struct ingest_report *report)
{
    static const char *const advice[] = {
        [DATA_FORMAT_JSON] = "the body is JSON, not line protocol: post it to "
                             "/api/v1/json?db=DATABASE&table=TABLE",
        [DATA_FORMAT_PARQUET] = "the body is Parquet, which Tidemark does not read: convert it to "
                                "line protocol",
        [DATA_FORMAT_GZIP] = "the body is compressed: add the header Content-Encoding: gzip",
        [DATA_FORMAT_UTF16] = "the body is not UTF-8, but probably UTF-16: convert it, or load it "
                              "with tidemark import --lines and --encoding",
    };
    const char *text = report->refused_count == report->record_count
                           ? advice[data_format_guess(report->request->text)]
                           : NULL;
    return text != NULL ? text : report->refusals[0].reason;
}

static void answer(struct call *c, const struct ingest_report *report)
{
    if (c->grpc != NULL) {
        ingest_lines_reply(c, report);
        return;
    }
    uint64_t expired = report->losses.of[WRITE_LOSS_EXPIRED_ROWS].count;
    ingest_put_losses(c, report);
    warn_of_other_policy(c, report);
    uint64_t dropped = report->refused_count + (report->fails_for_expired ? expired : 0);
    char text[HTTP_ERROR_SIZE];
    if (dropped == 0 || !call_is_open(c)) {
        call_answer(c, HTTP_NO_CONTENT, NULL, (struct bytes){0});
        return;
    }
    if (report->refused_count > 0) {
        (void)snprintf(
            text, sizeof text, "partial write: line %" PRIu64 ": %.*s (%s)%s dropped=%" PRIu64,
            report->refusals[0].position, ERR_TEXT_SIZE, reason_of(report),
            report->refusals[0].is_type_conflict ? conflict_note : invalid_note,
            dropped > report->refused_count ? ", and points beyond retention policy" : "", dropped);
    } else { /* InfluxDB's clients recognize this exact wording */
        (void)snprintf(text, sizeof text,
                       "partial write: points beyond retention policy dropped=%" PRIu64, dropped);
    }
    call_fail(c, ERR_INVALID, text, NULL);
}

/* Routes the rows of a retention policy to the database that holds it. Those of an unknown policy
 * share the default policy's tables. Returns false if a lagging node may not know a new link or a
 * new default yet. */
static bool route(struct ingest_request *r, const struct catalog *catalog)
{
    struct policy_link link = r->addressed;
    if (link.parent.size == 0) {
        return true;
    }
    const struct database *d = catalog_find_database(catalog, link.parent);
    bool may_change = false;
    if (link.policy.size == 0 && d != NULL) {
        const char *name = database_setting(d, POLICY_DEFAULT_SETTING);
        link.policy = bytes_str(name != NULL ? name : "");
        may_change = name != NULL || policy_is_separating(d);
    }
    const struct database *holder = link.policy.size > 0 ? policy_find_linked(catalog, link) : NULL;
    bool is_known = link.policy.size == 0 || holder != NULL ||
                    (d != NULL && bytes_equal(link.policy, bytes_str(database_policy(d))));
    if (!is_known && d != NULL && policy_resolve(catalog, d, link.policy) == NULL) {
        holder = policy_default(catalog, d);
    }
    r->database = holder != NULL && holder != d ? bytes_str(holder->name) : link.parent;
    r->doubts = is_known ? 0 : write_reason_bit(WRITE_REASON_SHARED_POLICY);
    return is_known && !may_change;
}

static enum err_code check_rights(const struct access *a, struct actor actor,
                                  const struct ingest_request *r, struct err *e)
{
    /* A permission error must not reveal to an unauthorized user which retention policies exist. */
    bool is_hidden =
        r->addressed.parent.size > 0 && !access_may_see(a, actor, r->database, bytes_str(""));
    return line_rights_check(a, actor, is_hidden ? r->addressed.parent : r->database, r->text, e);
}

static enum err_code parse(struct ingest_records *r, const struct ingest_request *request,
                           const struct line_span *spans, size_t span_count, struct err *e)
{
    (void)e;
    line_records_parse(r, request->text, spans, span_count);
    return ERR_OK;
}

const struct ingest_protocol ingest_lines_protocol = {
    .route = route, .check_rights = check_rights, .parse = parse, .answer = answer, .fail = fail};

/* --- requests --- */

const char *ingest_parameter(struct http_request *r, const char *name)
{
    const char *value = http_request_parameter(r, name);
    return value == NULL ? "" : value;
}

/* Reads the target database and retention policy. InfluxDB's API version 1 has "db" and "rp".
 * Version 2 has "bucket", which may name a policy after a slash. */
static struct policy_link address_of(struct http_request *r)
{
    struct bytes bucket = bytes_str(ingest_parameter(r, "bucket"));
    struct policy_link address = {bucket.size > 0 ? bucket : bytes_str(ingest_parameter(r, "db")),
                                  bytes_str(ingest_parameter(r, "rp"))};
    (void)policy_link_read(bucket, &address);
    return address;
}

static enum err_code make_request(struct service *s, struct bytes precision,
                                  struct ingest_request *r, struct err *e)
{
    r->protocol = &ingest_lines_protocol;
    if (r->now_ns == 0) {
        r->now_ns = io_wall_us(s->io) * 1000;
    }
    if (!line_precision(precision, &r->unit_ns)) {
        return err_set(e, ERR_INVALID, "the precision must be one of ns, us, ms, s, m, h");
    }
    return r->database.size > 0 ? ERR_OK : err_set(e, ERR_INVALID, "the database is missing");
}

void service_http_write(struct http_request *r, struct bytes body, void *context)
{
    struct service *s = context;
    struct ingest_request request = {.http = r, .text = body, .addressed = address_of(r)};
    request.database = request.addressed.parent;
    struct err e;
    if (!service_http_is_ready(s, r)) {
        return;
    }
    if (make_request(s, bytes_str(ingest_parameter(r, "precision")), &request, &e) != ERR_OK) {
        char text[HTTP_ERROR_SIZE];
        http_request_refuse(r, http_status_of_err(e.code), http_error_text(&e, text));
        return;
    }
    ingest_start(s, &request);
}

/* --- InfluxDB 3 --- */

/* Removes the first line from 'text', and returns it. */
static struct bytes take_line(struct bytes *text)
{
    const uint8_t *end = text->size > 0 ? memchr(text->data, '\n', text->size) : NULL;
    struct bytes line = bytes_of(text->data, end != NULL ? (size_t)(end - text->data) : text->size);
    size_t taken = line.size + (end != NULL ? 1 : 0);
    *text = bytes_of(text->data + taken, text->size - taken);
    return line;
}

static void put_refused_lines(struct json_writer *j, const struct ingest_report *report)
{
    struct bytes text = report->request->text;
    struct bytes line = bytes_str("");
    uint64_t number = 0;
    for (size_t i = 0; i < report->refusal_count; i++) {
        for (; number < report->refusals[i].position; number++) {
            line = take_line(&text);
        }
        json_begin_object(j);
        json_put_str(j, "error_message", i == 0 ? reason_of(report) : report->refusals[i].reason);
        json_put_uint(j, "line_number", number);
        json_key(j, "original_line");
        json_text(j,
                  bytes_of(line.data, line.size < QUOTED_SIZE_MAX ? line.size : QUOTED_SIZE_MAX));
        json_end(j);
    }
}

static void answer_v3(struct call *c, const struct ingest_report *report)
{
    if (report->refused_count == 0 || !call_is_open(c)) {
        answer(c, report);
        return;
    }
    ingest_put_losses(c, report);
    warn_of_other_policy(c, report);
    struct buf body = {0};
    struct json_writer j = {.out = &body};
    json_begin_object(&j);
    /* InfluxDB's clients recognize this exact wording. */
    json_put_str(&j, "error", "partial write of line protocol occurred");
    json_key(&j, "data");
    json_begin_array(&j);
    put_refused_lines(&j, report);
    json_end(&j);
    json_end(&j);
    call_answer(c, HTTP_BAD_REQUEST, "application/json", buf_bytes(&body));
    buf_deinit(&body);
}

static enum err_code read_v3_parameters(struct service *s, struct ingest_request *r, struct err *e)
{
    static const char *const units[][2] = {
        {"second", "s"}, {"millisecond", "ms"}, {"microsecond", "us"}, {"nanosecond", "ns"}};
    struct bytes partial = bytes_str(ingest_parameter(r->http, "accept_partial"));
    bool accepts_partial = true;
    if (partial.size > 0 && !ascii_read_bool(partial, &accepts_partial)) {
        return err_set(e, ERR_INVALID, "accept_partial must be true or false");
    }
    r->refuses_partial = !accepts_partial;
    const char *precision = ingest_parameter(r->http, "precision");
    for (size_t i = 0; i < sizeof units / sizeof units[0]; i++) {
        if (strcmp(precision, units[i][0]) == 0 || strcmp(precision, units[i][1]) == 0) {
            return make_request(s, bytes_str(units[i][1]), r, e);
        }
    }
    r->guesses_unit = true;
    return precision[0] == '\0' || strcmp(precision, "auto") == 0
               ? make_request(s, bytes_str("ns"), r, e)
               : err_set(e, ERR_INVALID,
                         "the precision must be one of auto, second, millisecond, microsecond, "
                         "nanosecond");
}

void ingest_lines_post_v3(struct http_request *http, struct bytes body, void *service)
{
    static const struct ingest_protocol protocol = {.route = route,
                                                    .check_rights = check_rights,
                                                    .parse = parse,
                                                    .answer = answer_v3,
                                                    .fail = fail};
    struct ingest_request request = {
        .http = http, .text = body, .addressed.parent = bytes_str(ingest_parameter(http, "db"))};
    (void)policy_link_read(request.addressed.parent, &request.addressed);
    request.database = request.addressed.parent;
    struct err e;
    if (!service_http_is_ready(service, http)) {
        return;
    }
    if (read_v3_parameters(service, &request, &e) != ERR_OK) {
        http_request_refuse(http, http_status_of_err(e.code), e.text);
        return;
    }
    request.protocol = &protocol;
    ingest_start(service, &request);
}

/* --- gRPC --- */

static void on_write_lines(struct grpc_call *grpc, struct bytes message, void *context)
{
    struct service *s = context;
    struct cursor c = cursor_of(message);
    struct wire_field f;
    struct ingest_request request = {.grpc = grpc};
    struct bytes precision = {0};
    if (!service_is_ready(s, grpc)) {
        return;
    }
    while (wire_next(&c, &f)) {
        if (f.number == PB_WRITE_LINES_REQUEST_DATABASE) {
            request.database = wire_bytes(&c, &f);
        } else if (f.number == PB_WRITE_LINES_REQUEST_LINES) {
            request.text = wire_bytes(&c, &f);
        } else if (f.number == PB_WRITE_LINES_REQUEST_PRECISION) {
            precision = wire_bytes(&c, &f);
        } else if (f.number == PB_WRITE_LINES_REQUEST_NOW) {
            request.now_ns = (int64_t)wire_fixed64(&c, &f);
        } else if (f.number == PB_WRITE_LINES_REQUEST_REPEATED) {
            request.is_repeated = wire_bool(&c, &f);
        }
    }
    struct err e;
    if (c.bad) {
        grpc_call_finish(grpc, GRPC_INVALID_ARGUMENT, "not a valid message");
        return;
    }
    /* "tidemark influx copy" adds the suffixes itself. Nothing else tells its
     * requests from those of an import. */
    request.has_stored_names = precision.size == 0 && request.now_ns == 0;
    if (make_request(s, precision, &request, &e) != ERR_OK) {
        grpc_call_fail(grpc, &e);
        return;
    }
    ingest_start(s, &request);
}

const struct service_method service_lines_methods[] = {
    {"/tidemark.v1.Data/WriteLines", .serve = on_write_lines, .checks_readiness = true},
    {"/tidemark.v1.Data/WriteRows", .serve = ingest_rows_serve, .checks_readiness = true},
    {"/tidemark.v1.Data/WriteJson", .serve = ingest_json_serve, .checks_readiness = true},
    {"/opentelemetry.proto.collector.metrics.v1.MetricsService/Export", .serve = ingest_otlp_serve,
     .batch_advice = "set send_batch_max_size in the collector's batch processor"},
    {0},
};
