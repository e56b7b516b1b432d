/* SPDX-License-Identifier: Apache-2.0 */
/* Uploaded files: POST /api/v1/csv stores one, and POST /api/v1/preview shows what would be stored.
 * docs/reference/http-files.md describes both. */
#include <inttypes.h>

#include "ingest/lines/line_source.h"
#include "ingest/preview/file_preview.h"
#include "node/ingest/ingest.h"
#include "node/member/kept/member_kept.h"
#include "rpc/http_stream.h"
#include "tsdb/access/access.h"
#include "tsdb/catalog/catalog.h"

static const char json_type[] = "application/json";

static const char *option(struct http_request *http, const char *name)
{
    const char *value = ingest_parameter(http, name);
    return value[0] != '\0' ? value : NULL;
}

static struct csv_request read_request(struct http_request *http, struct bytes body)
{
    return (struct csv_request){.file = body,
                                .database = ingest_parameter(http, "db"),
                                .table = ingest_parameter(http, "table"),
                                .tags = option(http, "tags"),
                                .tag_value = option(http, "tag_value"),
                                .types = option(http, "types"),
                                .skip = option(http, "skip"),
                                .missing = http_request_parameter(http, "missing"),
                                .names = option(http, "names"),
                                .time_column = option(http, "time"),
                                .time_format = option(http, "time_format"),
                                .time_zone = option(http, "time_zone"),
                                .clock_change = option(http, "clock_change"),
                                .separator = option(http, "separator"),
                                .decimal = option(http, "decimal"),
                                .encoding = option(http, "encoding")};
}

/* Checks the user's rights before the file is read, because error messages about the file reveal
 * the table's columns. Returns false after refusing the request. */
static bool admit(struct service *s, struct http_request *http)
{
    if (!service_http_is_ready(s, http)) {
        return false;
    }
    struct tsdb *db = member_tsdb(s->member);
    struct bytes database = bytes_str(ingest_parameter(http, "db"));
    struct bytes table = bytes_str(ingest_parameter(http, "table"));
    struct err e = {.code = ERR_OK};
    if (db == NULL) {
        (void)err_set(&e, ERR_UNAVAILABLE, "the node is starting");
    } else if (database.size == 0 || table.size == 0) {
        (void)err_set(&e, ERR_INVALID, "the %s is missing: post to %s?db=DATABASE&table=TABLE",
                      database.size == 0 ? "database" : "table", http_request_path(http));
    } else {
        struct access *a = tsdb_access(db);
        const struct ingest_request request = {.database = database,
                                               .source = &(struct line_source){.table = table}};
        e.code = ingest_check_sources(a, http_request_pass(http)->actor, &request, &e);
        access_unref(a);
    }
    if (e.code != ERR_OK) {
        http_request_refuse(http, http_status_of_err(e.code), e.text);
    }
    return e.code == ERR_OK;
}

/* --- the response to an upload --- */

void ingest_upload_progress(struct net_handoff *stream, size_t size_read, uint64_t row_count)
{
    if (net_handoff_wait(stream, 0) == NET_HANDOFF_READY) {
        struct buf line = {0};
        buf_printf(&line, "{\"bytes_read\":%zu,\"rows_read\":%" PRIu64 ",\"more\":true}\n",
                   size_read, row_count);
        net_handoff_write(stream, buf_bytes(&line));
        buf_deinit(&line);
    }
}

void ingest_upload_answer(struct call *c, const struct ingest_report *report, struct buf *notes,
                          uint64_t (*line_of)(uint64_t position))
{
    for (unsigned kind = 0; kind < WRITE_LOSS_WARNED_COUNT; kind++) {
        if (report->losses.of[kind].count > 0) {
            buf_printf(notes, "warning: ");
            write_losses_describe(&report->losses, (enum write_loss_kind)kind, report->catalog,
                                  notes);
            buf_put_u8(notes, '\n');
        }
    }
    struct buf body = {0};
    struct json_writer j = {.out = &body};
    json_begin_object(&j);
    json_put_uint(&j, "stored", report->record_count - report->refused_count);
    json_put_uint(&j, "refused", report->refused_count);
    json_put_uint(&j, "replaced", write_tally_replaced(report->tally));
    json_key(&j, "refusals");
    json_begin_array(&j);
    for (size_t i = 0; i < report->refusal_count; i++) {
        json_begin_object(&j);
        json_put_uint(&j, "line", line_of(report->refusals[i].position));
        json_put_str(&j, "reason", report->refusals[i].reason);
        json_end(&j);
    }
    json_end(&j);
    file_preview_put_notes(&j, buf_bytes(notes));
    json_end(&j);
    json_finish(&j);
    call_answer(c, HTTP_OK, json_type, buf_bytes(&body));
    buf_deinit(&body);
}

/* --- storing CSV --- */

struct upload {
    struct csv_request request;
    struct io *io;
    struct net_handoff *stream;
    bool shows_progress;
    struct buf notes;
};

/* Sends a progress line if the client wants them. Returns false if the client has disconnected. */
static bool show_progress(const struct upload *u, size_t size_read, uint64_t row_count)
{
    if (u->shows_progress) {
        ingest_upload_progress(u->stream, size_read, row_count);
    }
    return net_handoff_wait(u->stream, 0) != NET_HANDOFF_LOST;
}

static enum err_code add_rows(struct upload *u, struct csv_records *c, struct ingest_records *r,
                              struct err *e)
{
    for (;;) {
        struct sql_record record;
        struct err why;
        enum csv_step step = csv_records_next(c, &record, &why);
        if (step == CSV_STEP_END || (step == CSV_STEP_RECORD && !ingest_records_add(r, &record))) {
            break;
        }
        if (step == CSV_STEP_BAD) {
            ingest_records_refuse(r, record.position, 1, why.text);
        }
        if (r->task.ending != NULL ||
            (step == CSV_STEP_PIECE &&
             !show_progress(u, csv_records_size_read(c), r->record_count))) {
            return err_set(e, ERR_UNAVAILABLE, "the upload was interrupted");
        }
    }
    /* Report a malformed file as one refused record, not as a failed request. The rows before the
     * fault are valid, and the response must count them. */
    struct err fault;
    if (csv_records_finish(c, &u->notes, &fault) != ERR_OK) {
        ingest_records_refuse(r, 0, 1, fault.text);
    }
    return ERR_OK;
}

static enum err_code parse(struct ingest_records *r, const struct ingest_request *request,
                           const struct line_span *spans, size_t span_count, struct err *e)
{
    (void)spans;
    (void)span_count;
    struct upload *u = request->state;
    struct table *table = NULL;
    struct csv_records *c = NULL;
    enum err_code code =
        catalog_find(r->options.catalog, request->database, bytes_str(u->request.table), &table, e);
    if (code == ERR_OK) {
        code = csv_records_open(&u->request, u->io, table, &c, e);
    }
    if (code == ERR_OK) {
        code = add_rows(u, c, r, e);
    }
    csv_records_close(c);
    return code;
}

static uint64_t same_line(uint64_t position)
{
    return position;
}

static void answer(struct call *c, const struct ingest_report *report)
{
    struct upload *u = report->request->state;
    ingest_upload_answer(c, report, &u->notes, same_line);
}

static void fail(struct call *c, const struct err *e)
{
    call_fail_write(c, e->code, e->text, NULL);
}

static void release(void *state)
{
    struct upload *u = state;
    buf_deinit(&u->notes);
    mem_free(u);
}

static const struct ingest_protocol protocol = {
    .parse = parse, .answer = answer, .fail = fail, .release = release};

void ingest_csv_post(struct http_request *http, struct bytes body, void *service)
{
    struct service *s = service;
    if (!admit(s, http)) {
        return;
    }
    struct upload *u = mem_zalloc(sizeof *u);
    u->request = read_request(http, body);
    u->io = s->io;
    u->stream = http_stream_open(http, "application/x-ndjson");
    u->shows_progress = strcmp(ingest_parameter(http, "progress"), "true") == 0;
    const struct command_object target = {.database = bytes_str(u->request.database),
                                          .table = bytes_str(u->request.table)};
    member_kept_announce_upload(s->member, target, http_request_pass(http)->actor);
    ingest_start(s, &(struct ingest_request){.protocol = &protocol,
                                             .http = http,
                                             .text = body,
                                             .database = bytes_str(u->request.database),
                                             .table = bytes_str(u->request.table),
                                             .now_ns = io_wall_us(s->io) * 1000,
                                             .state = u});
}

/* --- the preview --- */

struct preview {
    struct call call; /* must be the first field */
    struct csv_request csv;
    struct json_request json;
    struct catalog *catalog;
    struct buf body;
    struct err err;
};

static void release_preview(struct call *c)
{
    struct preview *p = (struct preview *)c;
    json_request_deinit(&p->json);
    catalog_unref(p->catalog);
    buf_deinit(&p->body);
    mem_free(p);
}

static void work_preview(struct job *job)
{
    struct preview *p = (struct preview *)call_of_job(job);
    struct io *io = p->call.service->io;
    struct table *table = NULL;
    bool exists = catalog_find(p->catalog, p->json.database, p->json.table, &table, NULL) == ERR_OK;
    const struct file_preview file = {&p->csv, &p->json, exists ? table : NULL, io,
                                      io_wall_us(io) * 1000};
    p->err.code = file_preview_put(&file, &p->body, &p->err);
}

static void done_preview(struct job *job)
{
    struct preview *p = (struct preview *)call_of_job(job);
    (void)call_job_ended(&p->call);
    if (p->err.code != ERR_OK) {
        call_fail(&p->call, ERR_INVALID, p->err.text, NULL);
    } else {
        call_answer(&p->call, HTTP_OK, json_type, buf_bytes(&p->body));
    }
}

void ingest_preview_post(struct http_request *http, struct bytes body, void *service)
{
    struct service *s = service;
    if (!admit(s, http)) {
        return;
    }
    struct preview *p = mem_zalloc(sizeof *p);
    p->csv = read_request(http, body);
    p->csv.wants_sample = true;
    p->csv.is_start = strcmp(ingest_parameter(http, "partial"), "true") == 0;
    p->catalog = tsdb_catalog(member_tsdb(s->member));
    p->call.borrows_input = true;
    call_begin_http(&p->call, s, http, release_preview);
    if (ingest_json_read_parameters(http, &p->json, &p->err) != ERR_OK) {
        call_fail(&p->call, p->err.code, p->err.text, NULL);
    } else {
        call_submit(&p->call, LANE_POOL, work_preview, done_preview);
    }
}
