/* SPDX-License-Identifier: Apache-2.0 */
/* The common ingest path of Prometheus remote write and OTLP. It decodes the body, deduplicates
 * high-availability pairs of senders, stores the samples and counts the dropped ones. */
#include "node/ingest/metric_request.h"

#include <inttypes.h>
#include <stdio.h>
#include <strings.h>

#include "base/hash.h"
#include "base/memory_pool.h"
#include "ingest/metrics/metric_pairs.h"
#include "ingest/metrics/metric_points.h"
#include "ingest/prometheus/remote_write.h"
#include "node/member/commit/member_clock.h"
#include "tsdb/catalog/catalog.h"

enum {
    MESSAGE_SIZE = ERR_TEXT_SIZE + 100,
    PAUSE_US = 500 * 1000,
    WAIT_US_MAX = 25 * 1000 * 1000, /* Prometheus waits 30 s for a response */
};

struct metric_request {
    struct service *service;
    const struct metric_protocol *protocol;
    char *database;
    enum body_encoding encoding;
    size_t held_size_max;

    /* Results of decoding, set in the worker pool. */
    enum http_status refusal; /* the HTTP status if the body was rejected */
    struct metric_write write;
    struct metric_points points;
    size_t held_size;

    /* Used only if the sender belongs to a high-availability pair. */
    uint64_t deadline_us; /* on the monotonic clock */
    struct service_pause pause;
    struct tsdb_view *view;
    enum metric_verdict verdict;
    struct err err;
};

static void release(void *state)
{
    struct metric_request *m = state;
    atomic_fetch_sub(&m->service->intake.held_size, m->held_size);
    metric_write_deinit(&m->write);
    mem_free(m->database);
    mem_free(m);
}

/* Returns the time by the voters' clocks, if known. It timestamps metadata and chooses between the
 * senders of a high-availability pair, so one node's wrong clock must not affect it. */
static int64_t cluster_time_ms(const struct service *s)
{
    uint64_t voters_ms = s->member != NULL && member_tsdb(s->member) != NULL
                             ? member_time_of_voters_ms(s->member)
                             : 0;
    return voters_ms != 0 ? (int64_t)voters_ms : io_wall_us(s->io) / 1000;
}

/* Returns the id of a metrics table, or 0 if the table does not exist. */
static uint64_t id_of(const struct metric_request *m, const struct catalog *catalog,
                      enum metric_table table)
{
    struct table *t = NULL;
    enum err_code code = catalog_find(catalog, bytes_str(m->database),
                                      bytes_str(metric_table_name(table)), &t, NULL);
    return code == ERR_OK ? t->id : 0;
}

/* --- metadata, which some senders repeat in every request --- */

static uint64_t hash_description(const struct metric_write_row *row, uint64_t table_id)
{
    const uint64_t parts[] = {hash64(row->series->key), (uint64_t)row->time_ms, table_id};
    return hash64(bytes_of(parts, sizeof parts));
}

static void skip_known_descriptions(struct metric_request *m, uint64_t table_id)
{
    struct metric_write_rows *rows = &m->write.tables[METRIC_TABLE_METADATA];
    size_t kept = 0;
    for (size_t i = 0; i < rows->count; i++) {
        uint64_t hash = hash_description(&rows->items[i], table_id);
        if (atomic_load(&m->service->intake.descriptions[hash % SERVICE_DESCRIPTIONS_MAX]) !=
            hash) {
            rows->items[kept++] = rows->items[i];
        }
    }
    rows->count = kept;
}

static void note_descriptions(const struct metric_request *m, uint64_t table_id)
{
    const struct metric_write_rows *rows = &m->write.tables[METRIC_TABLE_METADATA];
    for (size_t i = 0; i < rows->count; i++) {
        uint64_t hash = hash_description(&rows->items[i], table_id);
        atomic_store(&m->service->intake.descriptions[hash % SERVICE_DESCRIPTIONS_MAX], hash);
    }
}

/* --- decoding --- */

static enum err_code check_options(const struct metric_options *o, struct err *e)
{
    struct bytes replica = metric_options_replica_label(o);
    if (metric_tag_of(replica) != METRIC_TAG_LABELS ||
        bytes_equal(replica, metric_options_cluster_label(o))) {
        return err_set(e, ERR_INVALID,
                       "replica_label must not be __name__, job, instance or the cluster_label: "
                       "name the external label in which the senders of a pair differ");
    }
    return ERR_OK;
}

static enum err_code decode(struct metric_request *m, struct bytes body, struct err *e)
{
    struct buf plain = {0};
    enum err_code code = check_options(&m->write.options, e);
    if (code == ERR_OK && m->encoding != BODY_PLAIN) {
        code = body_encoding_unpack(m->encoding, body, INGEST_BODY_SIZE_MAX, &plain, e);
        body = buf_bytes(&plain);
    }
    if (code == ERR_OK) {
        code = m->protocol->decode(body, &m->write, e);
    }
    buf_deinit(&plain);
    if (code == ERR_INVALID || code == ERR_RANGE) {
        m->refusal = code == ERR_RANGE ? HTTP_CONTENT_TOO_LARGE : HTTP_BAD_REQUEST;
    }
    return code;
}

static void set_source(struct metric_request *m, struct ingest_request *r)
{
    metric_points_init(&m->points, &m->write);
    r->source = m->points.first;
    /* With a source, only the size of the text is used. */
    r->text = bytes_of("", m->points.text_size);
}

static enum err_code prepare(struct ingest_request *r, const struct catalog *catalog, struct err *e)
{
    struct metric_request *m = r->state;
    struct metric_intake *intake = &m->service->intake;
    size_t held_size = atomic_load(&intake->held_size);
    if (held_size > m->held_size_max || !memory_pool_lends(held_size, 0)) {
        return err_set(e, ERR_FULL, "too many samples wait to be stored: retry");
    }
    enum err_code code = decode(m, r->text, e);
    m->held_size = m->write.size;
    atomic_fetch_add(&intake->held_size, m->held_size);
    if (code != ERR_OK) {
        return code;
    }
    skip_known_descriptions(m, id_of(m, catalog, METRIC_TABLE_METADATA));
    set_source(m, r);
    metric_pairs_count_mixed(&m->write);
    r->is_gated = metric_pairs_applies(&m->write);
    r->needs_session = m->write.tables[METRIC_TABLE_SAMPLES].count > 0 &&
                       id_of(m, catalog, METRIC_TABLE_SAMPLES) == 0;
    return ERR_OK;
}

/* --- high-availability pairs of senders --- */

static struct metric_request *request_of(struct call *c)
{
    return ingest_request_of(c)->state;
}

static void gate(struct call *c);

static void work_decide(struct job *job)
{
    struct metric_request *m = request_of(call_of_job(job));
    m->err.code =
        metric_pairs_decide(m->view, bytes_str(m->database), &m->write, &m->verdict, &m->err);
    tsdb_view_unpin(m->view);
}

static void done_decide(struct job *job)
{
    struct call *c = call_of_job(job);
    struct metric_request *m = request_of(c);
    uint64_t now_us = io_monotonic_us(m->service->io);
    member_view_closed(c->member);
    (void)call_job_ended(c);
    if (call_is_over(c)) {
        return;
    }
    if (m->err.code != ERR_OK) {
        call_fail(c, ERR_UNAVAILABLE, m->err.text, NULL);
    } else if (m->verdict == METRIC_STORE) {
        set_source(m, ingest_request_of(c));
        ingest_resume(c);
    } else if (now_us < m->deadline_us && !m->service->draining) {
        m->pause = (struct service_pause){.call = c, .until_us = now_us + PAUSE_US, .done = gate};
        service_pause(m->service, &m->pause);
    } else {
        call_fail(
            c, ERR_UNAVAILABLE,
            "another sender of this cluster is stored, and has not reached these samples yet: "
            "retry",
            NULL);
    }
}

static void work_pin(struct job *job)
{
    struct call *c = call_of_job(job);
    request_of(c)->view = tsdb_view_pin(member_tsdb(c->member));
}

static void done_pin(struct job *job)
{
    struct call *c = call_of_job(job);
    if (call_job_ended(c)) {
        call_submit(c, LANE_POOL, work_decide, done_decide);
    } else {
        tsdb_view_unpin(request_of(c)->view);
        member_view_closed(c->member);
        (void)call_is_over(c);
    }
}

static void gate(struct call *c)
{
    if (c->service->draining || member_tsdb(c->member) == NULL || !member_may_view(c->member) ||
        member_state(c->member) >= MEMBER_STOPPING) {
        call_fail(c, ERR_UNAVAILABLE, "the node is starting, stopping or installing a snapshot",
                  NULL);
        return;
    }
    request_of(c)->write.now_ms = cluster_time_ms(c->service);
    member_view_opened(c->member);
    call_submit(c, LANE_APPLY, work_pin, done_pin);
}

/* --- work in a SQL session: writing tables that are not plain, and creating the view --- */

static bool add_record(struct ingest_records *r, struct metric_points *points, size_t offset)
{
    static const enum sql_record_type types[] = {[LINE_FLOAT] = SQL_RECORD_FLOAT,
                                                 [LINE_INTEGER] = SQL_RECORD_INTEGER,
                                                 [LINE_STRING] = SQL_RECORD_STRING};
    struct sql_record_value values[METRIC_TAG_COUNT + METRIC_COLUMNS_MAX];
    struct line_point p;
    enum metric_table table = metric_points_read(points, offset, &p);
    struct sql_record record = {.position = p.number,
                                .table = bytes_str(metric_table_name(table)),
                                .values = values,
                                .has_time = true,
                                .time = p.time};
    for (size_t i = 0; i < p.tag_count; i++) {
        values[record.value_count++] =
            (struct sql_record_value){p.tags[i].name, SQL_RECORD_TAG, 0, p.tags[i].value};
    }
    for (size_t i = 0; i < p.field_count; i++) {
        const struct line_field *f = &p.fields[i];
        values[record.value_count++] =
            (struct sql_record_value){f->name, types[f->type], f->word, f->text};
    }
    return ingest_records_add(r, &record);
}

/* Creates the view "metrics". This fails if the name is taken or the user may not create views. The
 * failure is only logged, because storing samples does not need the view. */
static void create_view(struct ingest_records *r)
{
    (void)sql_session_query(
        r->task.session, bytes_str("CREATE VIEW metrics AS SELECT time, __name__, job, instance, "
                                   "labels::jsonb AS labels, value FROM samples"));
}

static enum err_code parse(struct ingest_records *r, const struct ingest_request *request,
                           const struct line_span *spans, size_t span_count, struct err *e)
{
    struct metric_request *m = request->state;
    size_t row_count = m->points.sources[METRIC_TABLE_COUNT - 1].end;
    bool goes_on = true;
    (void)e;
    if (request->needs_session) {
        create_view(r);
    }
    for (size_t i = 0; i < span_count; i++) {
        for (size_t at = spans[i].start; goes_on && at < spans[i].end && at < row_count; at++) {
            goes_on = add_record(r, &m->points, at);
        }
    }
    return ERR_OK;
}

/* --- the response --- */

static uint64_t take_from(uint64_t *count, uint64_t wanted)
{
    uint64_t taken = wanted < *count ? wanted : *count;
    *count -= taken;
    return taken;
}

/* Counts rows as dropped when it is unknown whether they were samples or histograms. */
static void drop_some(struct metric_outcome *o, uint64_t count)
{
    uint64_t samples = take_from(&o->sample_count, count);
    o->dropped_count += samples + take_from(&o->histogram_count, count - samples);
}

static void count_refusals(const struct ingest_report *report, struct metric_outcome *o)
{
    uint64_t samples_end = o->sample_count;
    uint64_t histograms_end = samples_end + o->histogram_count;
    uint64_t position = 0;
    for (size_t i = 0; i < report->refusal_count; i++) {
        position = report->refusals[i].position;
        if (position <= histograms_end) {
            o->dropped_count +=
                take_from(position <= samples_end ? &o->sample_count : &o->histogram_count, 1);
        }
    }
    if (position < histograms_end) {
        drop_some(o, report->refused_count - report->refusal_count);
    }
}

/* Builds the message about dropped samples. Every drop is reported, because senders show a
 * response's text only for an error. */
static void describe_drops(struct metric_request *m, const struct ingest_report *report,
                           const struct metric_outcome *o, char text[MESSAGE_SIZE])
{
    const char *reason = "they are older than the table's retention";
    struct bytes name = {(const uint8_t *)"", 0};
    if (m->write.dropped_count > 0) {
        reason = m->write.drop_reason.text;
    } else if (report->refusal_count > 0) {
        struct line_point p;
        (void)metric_points_read(&m->points, report->refusals[0].position - 1, &p);
        name = p.tags[0].value.size < 80 ? p.tags[0].value : name;
        reason = report->refusals[0].reason;
    }
    (void)snprintf(text, MESSAGE_SIZE, "dropped %" PRIu64 " of %" PRIu64 " samples: %.*s%s%.*s",
                   o->dropped_count, o->dropped_count + o->sample_count + o->histogram_count,
                   (int)name.size, (const char *)name.data, name.size > 0 ? ": " : "",
                   ERR_TEXT_SIZE - 60, reason);
}

static void account_samples(struct call *c, const struct metric_write *w)
{
    for (enum metric_table table = 0; table < METRIC_TABLE_METADATA; table++) {
        for (enum write_reason reason = 0; reason < WRITE_REASON_COUNT; reason++) {
            if (w->counts[table][reason] > 0) {
                ingest_count(c, bytes_str(metric_table_name(table)), reason,
                             w->counts[table][reason], (struct bytes){0});
            }
        }
    }
}

static void answer(struct call *c, const struct ingest_report *report)
{
    struct metric_request *m = report->request->state;
    struct metric_intake *intake = &m->service->intake;
    struct metric_outcome o = {.sample_count = m->write.tables[METRIC_TABLE_SAMPLES].count,
                               .histogram_count = m->write.tables[METRIC_TABLE_HISTOGRAMS].count,
                               .dropped_count = m->write.dropped_count};
    uint64_t metadata_id = id_of(m, report->catalog, METRIC_TABLE_METADATA);
    const struct write_loss *expired = &report->losses.of[WRITE_LOSS_EXPIRED_ROWS];
    char text[MESSAGE_SIZE];
    count_refusals(report, &o);
    drop_some(&o, expired->table_id != metadata_id ? expired->count : 0);
    intake->stored_count += o.sample_count + o.histogram_count;
    o.sample_count += m->write.counts[METRIC_TABLE_SAMPLES][WRITE_REASON_PAIR_DUPLICATE];
    o.histogram_count += m->write.counts[METRIC_TABLE_HISTOGRAMS][WRITE_REASON_PAIR_DUPLICATE];
    if (o.dropped_count > 0 || report->refused_count > 0) {
        describe_drops(m, report, &o, text);
        o.message = text;
    } else {
        note_descriptions(m, metadata_id);
    }
    if (metric_write_count(&m->write, WRITE_REASON_RESOURCES_SHARE_SERIES) > 0) {
        o.warning = write_reason_info(WRITE_REASON_RESOURCES_SHARE_SERIES)->cure;
    }
    account_samples(c, &m->write);
    intake->duplicate_count += metric_write_count(&m->write, WRITE_REASON_PAIR_DUPLICATE);
    intake->dropped_count += o.dropped_count;
    intake->exemplar_count += m->write.exemplar_count;
    if (c->http != NULL) {
        ingest_put_losses(c, report);
    }
    m->protocol->answer(c, &o);
}

static void fail(struct call *c, const struct err *e)
{
    const struct metric_request *m = request_of(c);
    if (m->refusal != HTTP_NOT_REFUSED && c->http != NULL) {
        m->protocol->refuse(c, m->refusal, e->text);
    } else if (e->cause == ERR_CAUSE_CATALOG_SIZE) {
        call_fail_write(c, ERR_INVALID, e->text, NULL);
    } else if (http_status_of_err(e->code) >= HTTP_INTERNAL_ERROR) {
        call_fail(c, ERR_UNAVAILABLE, e->text, NULL); /* every sender retries after this status */
    } else {
        call_fail_write(c, e->code == ERR_RANGE ? ERR_INVALID : e->code, e->text, NULL);
    }
}

/* --- starting a request --- */

/* Reads an option from a URL parameter, or else from a header. The request owns the returned
 * bytes. */
static struct bytes read_option(const struct ingest_request *r, const char *parameter,
                                const char *header)
{
    if (r->caller != NULL) {
        return bytes_str("");
    }
    const char *value = r->http != NULL ? http_request_parameter(r->http, parameter)
                                        : grpc_call_metadata(r->grpc, header);
    if (value == NULL && r->http != NULL) {
        value = http_request_header(r->http, header);
    }
    return bytes_str(value != NULL ? value : "");
}

/* Starts the ingest and takes ownership of 'm'. The caller has set r.text, and the transport. */
static void start(struct service *s, struct metric_request *m, struct ingest_request r)
{
    static const struct ingest_protocol protocol = {.prepare = prepare,
                                                    .gate = gate,
                                                    .check_rights = ingest_check_sources,
                                                    .parse = parse,
                                                    .answer = answer,
                                                    .fail = fail,
                                                    .release = release};
    m->service = s;
    m->held_size_max = service_limit(s, LIMIT_REQUESTS_SIZE);
    m->write.now_ms = cluster_time_ms(s);
    m->write.options = (struct metric_options){
        .cluster_label = read_option(&r, METRIC_CLUSTER_PARAMETER, "tidemark-cluster-label"),
        .replica_label = read_option(&r, METRIC_REPLICA_PARAMETER, "tidemark-replica-label"),
        .promoted = read_option(&r, "promote", "tidemark-promote")};
    m->write.notes = &s->intake.notes;
    m->write.database_hash = hash64(bytes_str(m->database));
    m->deadline_us = io_monotonic_us(s->io) + WAIT_US_MAX;
    r.protocol = &protocol;
    r.state = m;
    r.database = bytes_str(m->database);
    r.unit_ns = METRIC_UNIT_NS;
    r.now_ns = m->write.now_ms * METRIC_UNIT_NS;
    ingest_start(s, &r);
}

/* Parses Content-Encoding. gzip counts as plain, because the HTTP server has decompressed it
 * already. */
static bool read_encoding(const char *name, enum body_encoding *encoding)
{
    static const struct {
        const char *name;
        enum body_encoding encoding;
    } known[] = {{"snappy", BODY_SNAPPY},
                 {"zstd", BODY_ZSTD},
                 {"gzip", BODY_PLAIN},
                 {"identity", BODY_PLAIN}};
    for (size_t i = 0; name != NULL && i < sizeof known / sizeof known[0]; i++) {
        if (strcasecmp(name, known[i].name) == 0) {
            *encoding = known[i].encoding;
            return true;
        }
    }
    return name == NULL;
}

void metric_request_post(struct service *s, struct http_request *http, struct bytes body,
                         const struct metric_protocol *protocol, enum body_encoding usual)
{
    if (!service_http_is_ready(s, http)) {
        return;
    }
    if (!read_encoding(http_request_header(http, "content-encoding"), &usual)) {
        protocol->refuse_head(http, HTTP_UNSUPPORTED_MEDIA_TYPE,
                              "the content encoding must be snappy, zstd or gzip");
        return;
    }
    char *database = http_request_segment(http, 1);
    if (database == NULL) {
        protocol->refuse_head(http, HTTP_BAD_REQUEST,
                              "the database in the path has an invalid escape");
        return;
    }
    struct metric_request *m = mem_alloc(sizeof *m);
    *m = (struct metric_request){.protocol = protocol, .database = database, .encoding = usual};
    start(s, m, (struct ingest_request){.http = http, .text = body});
}

void metric_request_serve(struct service *s, struct grpc_call *grpc, struct bytes message,
                          const struct metric_protocol *protocol, const char *database)
{
    struct metric_request *m = mem_alloc(sizeof *m);
    *m = (struct metric_request){.protocol = protocol, .database = mem_strdup(database)};
    start(s, m, (struct ingest_request){.grpc = grpc, .text = message});
}

static void answer_caller(struct call *c, const struct metric_outcome *outcome)
{
    if (outcome->message != NULL) {
        call_fail(c, ERR_INVALID, outcome->message, NULL);
    } else {
        call_end(c);
    }
}

void metric_request_write(struct service *s, struct ingest_caller *caller, struct bytes message,
                          const char *database)
{
    static const struct metric_protocol protocol = {.decode = remote_write_read_1,
                                                    .answer = answer_caller};
    struct metric_request *m = mem_alloc(sizeof *m);
    *m = (struct metric_request){.protocol = &protocol, .database = mem_strdup(database)};
    start(s, m, (struct ingest_request){.caller = caller, .text = message});
}

bool metric_request_has_type(const struct http_request *http, const char *content_type)
{
    const char *type = http_request_header(http, "content-type");
    size_t size = strlen(content_type);
    return type != NULL && strcspn(type, "; ") == size &&
           strncasecmp(type, content_type, size) == 0;
}

bool metric_request_is_protobuf(const struct http_request *http)
{
    return http_request_header(http, "content-type") == NULL ||
           metric_request_has_type(http, "application/x-protobuf");
}
