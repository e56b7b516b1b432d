/* SPDX-License-Identifier: Apache-2.0 */
/* JSON ingest: parses the parameters and builds the responses of POST /api/v1/json and the gRPC
 * method Data.WriteJson. */
#include <inttypes.h>
#include <stdio.h>

#include "base/suggestion.h"
#include "base/text/json_text.h"
#include "base/utf8.h"
#include "ingest/csv/csv_records.h"
#include "node/ingest/ingest.h"
#include "node/ingest/json_points.h"
#include "node/member/kept/member_kept.h"
#include "proto/ingest/data_format.h"
#include "proto/tidemark/v1/data.fields.h"
#include "rpc/http_pairs.h"
#include "rpc/http_stream.h"
#include "tsdb/access/access.h"
#include "tsdb/catalog/catalog.h"

enum { HTTP_REFUSALS_MAX = 1000, SHOWN_SIZE_MAX = 48, MESSAGE_SIZE = ERR_TEXT_SIZE + 160 };

_Static_assert((int)JSON_DOCUMENTS_MAX <= (int)LINE_REFUSALS_MAX, "each document has a refusal");
_Static_assert((int)INGEST_BODY_SIZE_MAX <= (int)JSON_DOCUMENT_SIZE_MAX, "a body is a document");

struct json_call {
    struct json_request request;
    struct json_records *records;
    struct json_points points;
    struct buf converted; /* the body in UTF-8, if the request names an encoding */
    /* Set if the client wants a streamed response with progress lines. */
    struct net_handoff *stream;
};

static void release(void *state)
{
    struct json_call *j = state;
    json_points_deinit(&j->points);
    json_records_close(j->records);
    json_request_deinit(&j->request);
    buf_deinit(&j->converted);
    mem_free(j);
}

static enum err_code parse(struct ingest_records *r, const struct ingest_request *request,
                           const struct line_span *spans, size_t span_count, struct err *e)
{
    struct json_call *j = request->state;
    struct table *table = NULL;
    CHECK(span_count == 1);
    enum err_code code =
        catalog_find(r->options.catalog, j->request.database, j->request.table, &table, e);
    if (code == ERR_OK) {
        json_points_add_rest(&j->points, table, spans[0].start, r);
    }
    return code;
}

/* --- responses --- */

static void put_position(struct buf *message, uint64_t position)
{
    struct json_position p = json_position_of(position);
    wire_put_uint(message, PB_REFUSED_LINE_LINE, p.line);
    wire_put_uint(message, PB_REFUSED_LINE_DOCUMENT, p.document);
    wire_put_uint(message, PB_REFUSED_LINE_RECORD, p.number);
}

static void describe_refusals(const struct ingest_report *report, char text[MESSAGE_SIZE])
{
    uint64_t expired = report->losses.of[WRITE_LOSS_EXPIRED_ROWS].count;
    if (report->refused_count == 0) {
        (void)snprintf(text, MESSAGE_SIZE,
                       "%" PRIu64 " of %" PRIu64 " records are older than the table's retention",
                       expired, report->record_count);
        return;
    }
    if (report->refused_count == report->record_count &&
        data_format_may_be_csv(report->request->text)) {
        (void)snprintf(
            text, MESSAGE_SIZE,
            "the body is CSV, not JSON: post it to /api/v1/csv, or load it with tidemark import");
        return;
    }
    struct json_position p = json_position_of(report->refusals[0].position);
    (void)snprintf(text, MESSAGE_SIZE,
                   "record %" PRIu64 " at line %" PRIu64 ": %.*s (refused %" PRIu64
                   ", stored %" PRIu64 ")",
                   p.number, p.line, ERR_TEXT_SIZE, report->refusals[0].reason,
                   report->refused_count, report->record_count - report->refused_count);
}

static void answer_refusals(struct call *c, const struct ingest_report *report)
{
    char text[MESSAGE_SIZE];
    struct buf body = {0};
    describe_refusals(report, text);
    buf_printf(&body, "{\"error\":");
    json_text_put(&body, bytes_str(text));
    buf_printf(&body, ",\"code\":\"%s\",\"message\":", http_status_error_code(HTTP_BAD_REQUEST));
    json_text_put(&body, bytes_str(text));
    buf_printf(&body, ",\"stored\":%" PRIu64 ",\"refused\":%" PRIu64 ",\"refusals\":[",
               report->record_count - report->refused_count, report->refused_count);
    for (size_t i = 0; i < report->refusal_count && i < HTTP_REFUSALS_MAX; i++) {
        struct json_position p = json_position_of(report->refusals[i].position);
        buf_printf(&body,
                   "%s{\"record\":%" PRIu64 ",\"line\":%" PRIu64 ",\"reason\":", i > 0 ? "," : "",
                   p.number, p.line);
        json_text_put(&body, bytes_str(report->refusals[i].reason));
        buf_put_u8(&body, '}');
    }
    buf_printf(&body, "]}\n");
    call_answer(c, HTTP_BAD_REQUEST, "application/json", buf_bytes(&body));
    buf_deinit(&body);
}

/* Returns a requested tag that no record has, or NULL. It deserves a warning: with a misspelt tag,
 * the records of all devices form one series and may replace each other. */
static const struct bytes *absent_tag(const struct ingest_report *report)
{
    const struct json_call *j = report->request->state;
    bool has_stored = report->record_count > report->refused_count;
    return has_stored ? json_records_absent_tag(j->records) : NULL;
}

static void warn_of_absent_tag(struct call *c, const struct ingest_report *report)
{
    const struct json_call *j = report->request->state;
    const struct bytes *name = absent_tag(report);
    if (name != NULL && call_is_open(c)) {
        struct buf text = {0};
        buf_printf(&text, "no record has the field '");
        for (size_t i = 0; i < name->size && i < SHOWN_SIZE_MAX; i++) {
            uint8_t byte = name->data[i];
            buf_printf(&text, byte >= ' ' && byte <= '~' ? "%c" : "%%%02X", byte);
        }
        buf_printf(&text, "', number %zu of the parameter tags",
                   (size_t)(name - j->request.tag_names) + 1);
        buf_put_u8(&text, 0);
        http_request_put_header(c->http, "X-Tidemark-Warning", (const char *)text.data);
        buf_deinit(&text);
    }
}

static uint64_t line_of(uint64_t position)
{
    return json_position_of(position).line;
}

/* Warns of a parameter that resembles a known one. Unknown parameters are ignored, so a typo would
 * silently change the stored rows. */
static void warn_of_misspelling(struct http_request *http)
{
    enum { OWN_COUNT = 7, COUNT = OWN_COUNT + JSON_OPTION_COUNT };
    const char *known[COUNT] = {"db",        "table",     "tags",    "time",
                                "precision", "time_zone", "progress"};
    for (enum json_option i = 0; i < JSON_OPTION_COUNT; i++) {
        known[OWN_COUNT + i] = json_option_name(i);
    }
    const struct http_pairs *given = http_request_parameters(http);
    const char *name = given->first;
    for (size_t i = 0; i < given->count; i++) {
        /* Skip short names, because the login parameters "u" and "p" would resemble any short
         * word. */
        const char *meant = strlen(name) > 2 ? suggestion_find(name, known, COUNT) : NULL;
        if (meant != NULL && http_request_parameter(http, meant) == NULL) {
            char text[MESSAGE_SIZE];
            (void)snprintf(text, sizeof text,
                           "parameter number %zu is unknown and ignored: did you mean %s?", i + 1,
                           meant);
            http_request_put_header(http, "X-Tidemark-Warning", text);
            return;
        }
        const char *value = name + strlen(name) + 1;
        name = value + strlen(value) + 1;
    }
}

static void answer_upload(struct call *c, const struct ingest_report *report)
{
    const struct bytes *name = absent_tag(report);
    struct buf notes = {0};
    if (name != NULL) {
        buf_printf(&notes, "warning: no record has the tag '%.*s'\n", (int)name->size,
                   (const char *)name->data);
    }
    ingest_upload_answer(c, report, &notes, line_of);
    buf_deinit(&notes);
}

static void show_progress(void *state, size_t size_read, uint64_t record_count)
{
    const struct json_call *j = state;
    if (j->stream != NULL) {
        ingest_upload_progress(j->stream, size_read, record_count);
    }
}

static void reply(struct call *c, const struct ingest_report *report)
{
    const struct json_call *j = report->request->state;
    const struct json_findings *found = json_records_findings(j->records);
    const struct bytes *absent = absent_tag(report);
    struct buf more = {0};
    if (absent != NULL) {
        wire_put_bytes(&more, PB_WRITE_LINES_RESPONSE_ABSENT_TAG, *absent);
    }
    size_t mark = wire_begin(&more, PB_WRITE_LINES_RESPONSE_JSON);
    wire_put_uint(&more, PB_JSON_REPORT_PARTIAL_RECORDS,
                  write_tally_total(report->tally, WRITE_REASON_FIELD_DROPPED));
    wire_put_str(&more, PB_JSON_REPORT_PARTIAL_REASON, found->dropped.text);
    wire_put_uint(&more, PB_JSON_REPORT_TEXT_NUMBER_RECORDS,
                  write_tally_total(report->tally, WRITE_REASON_NUMBER_AS_TEXT));
    wire_put_str(&more, PB_JSON_REPORT_TEXT_NUMBER_COLUMN, found->text_column);
    wire_put_bytes(&more, PB_JSON_REPORT_ROW_KEYS, buf_bytes(&found->row_keys));
    wire_put_bytes(&more, PB_JSON_REPORT_SERIES_KEYS, buf_bytes(&found->series_keys));
    wire_end(&more, mark);
    ingest_reply(c, report, buf_bytes(&more), put_position);
    buf_deinit(&more);
}

static void answer(struct call *c, const struct ingest_report *report)
{
    const struct json_call *j = report->request->state;
    if (j->stream != NULL) {
        answer_upload(c, report);
        return;
    }
    if (c->grpc != NULL) {
        reply(c, report);
        return;
    }
    ingest_put_losses(c, report);
    warn_of_absent_tag(c, report);
    if (call_is_open(c)) {
        warn_of_misspelling(c->http);
        if (write_tally_total(report->tally, WRITE_REASON_TAG_RENAMED) > 0) {
            http_request_put_header(c->http, "X-Tidemark-Warning",
                                    write_reason_info(WRITE_REASON_TAG_RENAMED)->cure);
        }
    }
    if (report->refused_count > 0 ||
        (report->fails_for_expired && report->losses.of[WRITE_LOSS_EXPIRED_ROWS].count > 0)) {
        answer_refusals(c, report);
    } else {
        call_answer(c, HTTP_NO_CONTENT, NULL, (struct bytes){0});
    }
}

static void fail(struct call *c, const struct err *e)
{
    call_fail_write(c, e->code, e->text, NULL);
}

static const struct ingest_protocol protocol = {.check_rights = ingest_check_sources,
                                                .parse = parse,
                                                .answer = answer,
                                                .fail = fail,
                                                .progress = show_progress,
                                                .release = release};

/* --- requests --- */

/* Starts a JSON ingest. The caller has set r.text, and r.http or r.grpc. */
static enum err_code start(struct service *s, struct json_call *j, struct ingest_request r,
                           struct err *e)
{
    if (j->request.database.size == 0 || j->request.table.size == 0) {
        return err_set(e, ERR_INVALID, "the %s is missing%s",
                       j->request.database.size == 0 ? "database" : "table",
                       r.http != NULL ? ": post to /api/v1/json?db=DATABASE&table=TABLE" : "");
    }
    r.now_ns = io_wall_us(s->io) * 1000;
    enum err_code code = json_records_open(&j->request, s->io, r.now_ns, &j->records, e);
    if (code != ERR_OK) {
        return code;
    }
    json_points_init(&j->points, j->records, j->request.table);
    r.protocol = &protocol;
    r.state = j;
    r.source = &j->points.source;
    r.database = j->request.database;
    r.unit_ns = 1;
    r.is_repeated = j->request.is_repeated;
    r.group_count = j->request.document_count;
    r.group_shift = JSON_DOCUMENT_SHIFT;
    if (j->stream != NULL) { /* only the upload of a file asks for progress */
        const struct command_object target = {.database = r.database, .table = j->request.table};
        member_kept_announce_upload(s->member, target, http_request_pass(r.http)->actor);
    }
    ingest_start(s, &r);
    return ERR_OK;
}

static enum err_code check_format(struct bytes body, struct err *e)
{
    static const char *const advice[] = {
        [DATA_FORMAT_LINES] = "the body is line protocol, not JSON: post it to /write",
        [DATA_FORMAT_PARQUET] = ("the body is Parquet, which Tidemark does not read: convert it to "
                                 "JSON lines"),
        [DATA_FORMAT_GZIP] = "the body is compressed: add the header Content-Encoding: gzip",
    };
    if (body.size == 0) {
        return err_set(e, ERR_INVALID, "the body is empty: send an object, an array or JSON lines");
    }
    enum data_format format = data_format_guess(body);
    if (format == DATA_FORMAT_UTF16) {
        return err_set(e, ERR_INVALID, "the body is not UTF-8: add encoding=%s",
                       utf8_suspect_wide(body));
    }
    const char *text = advice[format];
    return text == NULL ? ERR_OK : err_set(e, ERR_INVALID, "%s", text);
}

enum err_code ingest_json_read_parameters(struct http_request *http, struct json_request *r,
                                          struct err *e)
{
    *r = (struct json_request){.database = bytes_str(ingest_parameter(http, "db")),
                               .table = bytes_str(ingest_parameter(http, "table")),
                               .time_field = bytes_str(ingest_parameter(http, "time")),
                               .time_unit = bytes_str(ingest_parameter(http, "precision")),
                               .time_zone = bytes_str(ingest_parameter(http, "time_zone"))};
    struct bytes format = bytes_str(ingest_parameter(http, "time_format"));
    if (r->time_unit.size == 0) {
        r->time_unit = format;
    } else if (format.size > 0) {
        return err_set(e, ERR_INVALID,
                       "precision and time_format both say how to read times: give only one");
    }
    for (enum json_option i = 0; i < JSON_OPTION_COUNT; i++) {
        const char *value = http_request_parameter(http, json_option_name(i));
        r->options[i] = value == NULL ? (struct bytes){0} : bytes_str(value);
    }
    enum err_code code = ERR_OK;
    struct bytes list = bytes_str(ingest_parameter(http, "tags"));
    for (struct bytes name; code == ERR_OK && json_request_next_item(&list, &name);) {
        code = name.size > 0 ? json_request_add_tag_name(r, name, e) : ERR_OK;
    }
    return code;
}

/* Replaces *body by its text in UTF-8. The upload of a file is refused as a whole if it has another
 * encoding. A collector would drop the whole batch, so it loses only the bad records. */
static enum err_code decode(struct http_request *http, struct json_call *j, struct bytes *body,
                            struct err *e)
{
    const char *encoding = ingest_parameter(http, "encoding");
    const struct csv_request file = {.file = *body, .encoding = encoding[0] != 0 ? encoding : NULL};
    if (file.encoding == NULL) {
        return j->stream != NULL && data_format_guess(*body) != DATA_FORMAT_GZIP
                   ? csv_records_decode(&file, INGEST_BODY_SIZE_MAX, NULL, e)
                   : ERR_OK;
    }
    enum err_code code = csv_records_decode(&file, INGEST_BODY_SIZE_MAX, &j->converted, e);
    *body = buf_bytes(&j->converted);
    return body->size <= INGEST_BODY_SIZE_MAX
               ? code
               : err_set(e, ERR_RANGE, "the body is too large in UTF-8: use tidemark import");
}

static enum err_code read_http(struct http_request *http, struct json_call *j, struct bytes *body,
                               struct err *e)
{
    if (decode(http, j, body, e) != ERR_OK || check_format(*body, e) != ERR_OK ||
        ingest_json_read_parameters(http, &j->request, e) != ERR_OK) {
        return e->code;
    }
    return json_request_add_document(&j->request, (struct json_document){.text = *body}, e);
}

void ingest_json_post(struct http_request *http, struct bytes body, void *service)
{
    if (!service_http_is_ready(service, http)) {
        return;
    }
    struct json_call *j = mem_zalloc(sizeof *j);
    struct err e;
    if (strcmp(ingest_parameter(http, "progress"), "true") == 0) {
        j->stream = http_stream_open(http, "application/x-ndjson");
    }
    if (read_http(http, j, &body, &e) != ERR_OK ||
        start(service, j, (struct ingest_request){.http = http, .text = body}, &e) != ERR_OK) {
        release(j);
        http_request_refuse(http, http_status_of_err(e.code), e.text);
    }
}

/* Answers a request that has no documents and only reports a subscriber's message counts. */
static enum err_code count_messages(struct service *s, struct grpc_call *grpc,
                                    const struct json_request *r, struct err *e)
{
    struct tsdb *db = member_tsdb(s->member);
    if (db == NULL) {
        return err_set(e, ERR_UNAVAILABLE, "the node is starting");
    }
    if (r->document_count > 0 || r->database.size == 0) {
        return err_set(e, ERR_INVALID, "counts of messages need a database, and no documents");
    }
    struct bytes table = r->table.size > 0 ? r->table : bytes_str("");
    struct access *a = tsdb_access(db);
    enum err_code code =
        access_need(a, grpc_call_pass(grpc)->actor, ACCESS_INSERT, r->database, table, e);
    access_unref(a);
    if (code == ERR_OK) {
        struct write_tally tally = {0};
        write_tally_add(&tally, table, WRITE_REASON_MESSAGE_REJECTED, r->rejected_messages,
                        bytes_str(""));
        write_tally_add(&tally, table, WRITE_REASON_TOPICS_SHARE_SERIES, r->mixed_messages,
                        bytes_str(""));
        service_account(s, r->database, &tally);
        write_tally_deinit(&tally);
        grpc_call_reply(grpc, bytes_str(""));
    }
    return code;
}

void ingest_json_serve(struct grpc_call *grpc, struct bytes message, void *service)
{
    if (!service_is_ready(service, grpc)) {
        return;
    }
    struct json_call *j = mem_zalloc(sizeof *j);
    struct err e;
    enum err_code code = json_request_decode(&j->request, message, &e);
    bool has_counts = j->request.rejected_messages > 0 || j->request.mixed_messages > 0;
    if (code == ERR_OK) {
        code = has_counts
                   ? count_messages(service, grpc, &j->request, &e)
                   : start(service, j, (struct ingest_request){.grpc = grpc, .text = message}, &e);
    }
    if (code != ERR_OK || has_counts) {
        release(j);
    }
    if (code != ERR_OK) {
        grpc_call_fail(grpc, &e);
    }
}
