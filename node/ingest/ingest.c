/* SPDX-License-Identifier: Apache-2.0 */
/* Line protocol is read in batches (ingest/lines/line_batch.h), each of which goes through these states:
 *
 *      ┌──────── lines remain ─────────┐
 *      ▼                               │
 *   READING ──┬── schema fits ───► WRITING ──► INSERTING ──► response
 *      ▲      └─► CHANGING ──► ...     │
 *      └── CATCHING_UP ◄──┴────────────┴── the catalog has changed since the lines were parsed
 *
 *   READING       the pool parses as many lines as fit in one batch into commands; a request
 *                 that is the only one is shared between its threads (ingest/lines/line_pieces.h)
 *   CHANGING      the catalog changes are proposed, one after the other
 *   WRITING       the write requests are proposed, a few at a time
 *   INSERTING     after the last batch, a SQL session stores the lines of tables that are not plain
 *   CATCHING_UP   the node waits until it has applied all that the leader has committed
 *
 * JSON and metrics take the same path (ingest/lines/line_source.h). Any other protocol goes from CATCHING_UP to INSERTING.
 *
 * A node that lags, or replays its log, parses with an old catalog and old settings. So it
 * neither refuses a line nor creates anything until it has caught up once. A write also names
 * its table by id, because a table that was dropped and recreated may have another time
 * precision.
 *
 * Parsing a batch again rewrites rows that are already stored, which is idempotent. For the
 * same reason, clients may resend a request that got no response. They are told to retry
 * whenever that can help, and get 400 only for lines that can never be stored. A repeat can add rows
 * to other tables, which is why INSERTING comes last and only once.
 *
 * If a write fails for lack of cold rows, the batch is read again without the cold times, and the
 * request fails only at its end (ingest/lines/line_outage.h). */
#include "node/ingest/ingest.h"

#include "ingest/lines/line_outage.h"
#include "ingest/lines/line_pieces.h"
#include "ingest/lines/line_source.h"
#include "ingest/metrics/metric_points.h"
#include "node/member/commit/member_propose.h"
#include "node/service/service_account.h"
#include "proto/influx/line_protocol.h"
#include "tsdb/access/access.h"
#include "tsdb/apply/loss_account.h"
#include "tsdb/catalog/catalog.h"
#include "tsdb/store/parsed_write.h"
#include "tsdb/transaction/cold_overlap.h"
#include "tsdb/tsdb_series.h"
#include "tsdb/tsdb_tier.h"

enum {
    ROUNDS_MAX = 9,    /* times that a request is read: others may change the catalog, too */
    PARTS_OUT_MAX = 8, /* a follower's queue to the leader has no room for a whole request */
};

enum state { READING, CHANGING, CATCHING_UP, WRITING, INSERTING };

struct ingest;

struct part {
    struct member_request request; /* first */
    struct ingest *ingest;
    bool out;
};

struct ingest {
    struct call
        call; /* first; its request is a change of the catalog, or the read of CATCHING_UP */
    struct ingest_request request;
    enum state state;
    char
        database[WRITE_NAME_SIZE]; /* for the account: the name in the request ends with the call */
    struct line_options options;
    struct line_batch *batch;
    struct ingest_refusals refusals;
    size_t refusals_before;     /* of lines in front of the batch */
    struct catalog *catalog;    /* that the batch borrows from */
    struct access *access;      /* checked with the first batch; the leader checks every command */
    struct line_pieces *pieces; /* while they are read; NULL: the text is read as one batch */
    struct job piece_jobs[LINE_PIECES_MAX - 1]; /* the call's own job reads the first piece */
    size_t jobs_out;
    bool parse_writes; /* this node will validate and apply them, instead of forwarding them */
    size_t change_next;
    struct part parts[PARTS_OUT_MAX]; /* a write each */
    size_t parts_out;
    size_t write_next;                /* the first one that was not out yet */
    struct write_losses losses;       /* of the batches that have ended */
    struct write_losses batch_losses; /* of this one, since it was last read */
    struct write_tally tally;         /* of the batches that have ended */
    struct write_tally batch_tally;   /* of batch_losses */
    bool fails_for_expired;           /* HTTP answers 400 if rows have expired */
    unsigned rounds;
    bool is_prepared;
    bool caught_up;       /* the lines are read with all that was acknowledged before they came */
    struct err err;       /* of the writes: one that a new catalog can't help, if there is any */
    bool lacks_cold_rows; /* that is the reason of 'err' */
    struct err outage;    /* the first such error; no code: there was none */
    struct extents cold_times; /* that are left out since then */
    bool is_repeatable;        /* checked since then */
    struct line_span *spans;   /* for INSERTING, of the batches that have ended */
    size_t span_count;
    size_t span_capacity;
    struct ingest_records *records; /* from INSERTING on */
};

/* --- the end --- */

static void release(struct call *c)
{
    struct ingest *in = (struct ingest *)c;
    CHECK(in->parts_out == 0);
    for (size_t i = 0; i < PARTS_OUT_MAX; i++) {
        parsed_write_close(in->parts[i].request.parsed);
    }
    c->service->line_requests--;
    service_account(c->service, bytes_str(in->database), &in->tally);
    write_tally_deinit(&in->tally);
    write_tally_deinit(&in->batch_tally);
    line_batch_close(in->batch);
    catalog_unref(in->catalog);
    access_unref(in->access);
    ingest_refusals_deinit(&in->refusals);
    mem_free(in->spans);
    mem_free(in->records);
    extents_deinit(&in->cold_times);
    if (in->request.protocol->release != NULL) {
        in->request.protocol->release(in->request.state);
    }
    mem_free(in);
}

/* The table of all records. Empty: there may be several. */
static struct bytes table_of(const struct ingest_request *r)
{
    return r->source != NULL && r->source->following == NULL ? r->source->table : r->table;
}

static void fail(struct ingest *in, const struct err *e)
{
    if (!call_is_open(&in->call) || !service_account_failure(&in->call, in->options.database,
                                                             table_of(&in->request), e->code)) {
        write_tally_deinit(&in->tally); /* the writer will send the records again */
    }
    in->request.protocol->fail(&in->call, e);
}

/* Removes the names of tables and views that the writer may not see from its report. */
static void hide_names(struct ingest *in)
{
    struct actor actor = in->call.actor;
    if ((in->refusals.count == 0 && !write_losses_any(&in->losses)) ||
        access_is_admin(in->access, actor)) {
        return;
    }
    loss_account_hide_names(&in->losses, in->catalog, in->access, actor);
    const struct table *shown = loss_account_shown_table(in->catalog, in->access, actor);
    for (size_t i = 0; i < in->refusals.count; i++) {
        series_limits_hide_table(in->refusals.items[i].reason, shown);
    }
}

static void answer(struct ingest *in)
{
    hide_names(in);
    const struct ingest_report report = {
        .request = &in->request,
        .record_count = in->options.before.lines,
        .refused_count = in->options.before.refused,
        .refusals = in->refusals.items,
        .refusal_count = in->refusals.count,
        .losses = in->losses,
        .tally = &in->tally,
        .fails_for_expired = in->fails_for_expired,
        .database = catalog_find_database(in->catalog, in->options.database),
        .catalog = in->catalog,
    };
    in->request.protocol->answer(&in->call, &report);
}

/* The client has left: what is out may still take effect, but nobody waits for it. */
static void cancel_writes(struct call *c)
{
    struct ingest *in = (struct ingest *)c;
    if (in->state == INSERTING && c->job_out) {
        sql_task_cancel(&in->records->task);
    }
    for (size_t i = 0; i < PARTS_OUT_MAX; i++) {
        if (in->parts[i].out) {
            member_cancel(c->member, &in->parts[i].request);
            in->parts[i].out = false;
            in->parts_out--;
        }
    }
}

/* The first statement of a job's done(). NULL: the client has left. */
static struct ingest *job_ended(struct job *job)
{
    struct call *c = call_of_job(job);
    (void)call_job_ended(c);
    return call_is_over(c) ? NULL : (struct ingest *)c;
}

/* --- records --- */

static enum err_code parse_records(void *owner, struct ingest_records *r, struct err *e)
{
    const struct ingest *in = owner;
    return in->request.protocol->parse(r, &in->request, in->spans, in->span_count, e);
}

static void done_records(void *owner)
{
    struct ingest *in = owner;
    const struct ingest_records *r = in->records;
    (void)call_job_ended(&in->call);
    if (call_is_over(&in->call)) {
        return;
    }
    in->call.partial_effect |= r->batch.may_have_stored;
    if (r->err.code != ERR_OK) {
        fail(in, &r->err);
        return;
    }
    in->options.before.lines += r->record_count;
    in->options.before.refused += r->refused_count;
    write_losses_add(&in->losses, &r->batch.losses);
    loss_account_tally(&r->batch.losses, in->catalog, table_of(&in->request), &in->tally);
    answer(in);
}

static void insert_records(struct job *job)
{
    struct ingest *in = job_ended(job);
    if (in == NULL) {
        return;
    }
    struct call *c = &in->call;
    in->state = INSERTING;
    in->records = mem_alloc(sizeof *in->records);
    ingest_records_init(in->records,
                        &(struct ingest_records_options){
                            .actor = c->actor,
                            .client = c->http != NULL ? service_http_client(c->http)
                                                      : service_sql_client(grpc_call_peer(c->grpc)),
                            .database = in->options.database,
                            .unit_ns = in->options.unit_ns,
                            .now_ns = in->options.now_ns,
                            .catalog = in->catalog,
                            .series_limits = &in->options.series_limits,
                            .future = in->options.future,
                            .overlap = in->options.overlap,
                            .is_repeated = in->request.is_repeated,
                            .refusals = &in->refusals,
                            .doubts = in->request.doubts,
                            .tally = &in->tally,
                            .parse = parse_records,
                            .done = done_records,
                            .owner = in,
                        });
    in->records->table = table_of(&in->request);
    c->job_out = true;
    sql_task_enqueue(&in->records->task, &c->service->ingest_tasks, c->service->sql);
}

static void keep_spans(struct ingest *in)
{
    size_t count = 0;
    const struct line_span *spans = line_batch_spans(in->batch, &count);
    for (size_t i = 0; i < count; i++) {
        in->spans = mem_grow(in->spans, &in->span_capacity, in->span_count + 1, sizeof *spans);
        in->spans[in->span_count++] = spans[i];
    }
}

/* --- the catalog --- */

/* Whether the catalog may be another than the one that was read: of a batch that
 * fits its catalog, nothing else is refused so. */
static bool is_outdated(enum err_code code)
{
    return code == ERR_EXISTS || code == ERR_NOT_FOUND || code == ERR_INVALID ||
           code == ERR_RANGE || code == ERR_STATE;
}

static void read_text(struct ingest *in);

static void done_catch_up(struct member_request *r, const struct member_reply *reply)
{
    struct ingest *in = (struct ingest *)r;
    call_answered(&in->call);
    if (reply->code != ERR_OK) {
        struct err e;
        (void)err_set(&e, reply->code, "%s", reply->text);
        fail(in, &e);
        return;
    }
    in->caught_up = true;
    read_text(in);
}

static void read_anew(struct ingest *in)
{
    if (++in->rounds == ROUNDS_MAX) {
        struct err e;
        (void)err_set(&e, ERR_UNAVAILABLE, "the tables are being changed: retry (%s)",
                      in->err.text);
        fail(in, &e);
        return;
    }
    in->state = CATCHING_UP;
    call_prepare(&in->call, done_catch_up);
    member_read(in->call.member, false, 0, &in->call.request);
}

static void catch_up(struct job *job)
{
    struct ingest *in = job_ended(job);
    if (in != NULL) {
        read_anew(in);
    }
}

/* --- commands --- */

static void propose(struct ingest *in, const struct line_command *c, struct parsed_write *parsed,
                    struct member_request *request,
                    void (*done)(struct member_request *, const struct member_reply *))
{
    struct command command = {.kind = c->kind, .body = buf_bytes(&c->body)};
    parsed_write_close(request->parsed);
    *request = (struct member_request){.done = done, .actor = in->call.actor, .parsed = parsed};
    request->actor.for_lines = true;
    member_propose(in->call.member, &command, request);
}

static void go_on(struct job *job);

static void end_batch(struct ingest *in)
{
    in->options.before = *line_batch_counts(in->batch);
    write_losses_add(&in->losses, &in->batch_losses);
    write_tally_merge(&in->tally, line_batch_tally(in->batch));
    write_tally_merge(&in->tally, &in->batch_tally);
    in->refusals_before = in->refusals.count;
    if (in->refusals.count > 0) {
        in->refusals.items[0].is_type_conflict = in->options.before.type_conflict;
    }
    keep_spans(in);
    in->options.end = 0;
    in->rounds = 0;
    if (in->request.protocol->progress != NULL && in->span_count == 0 && call_is_open(&in->call)) {
        in->request.protocol->progress(in->request.state, in->options.before.size,
                                       in->options.before.lines);
    }
    if (in->options.before.size < in->request.text.size) {
        read_text(in);
    } else if (in->outage.code != ERR_OK) {
        (void)err_wrap(&in->outage, "only the current lines are stored, so repeat the request");
        fail(in, &in->outage);
    } else if (in->span_count > 0 || in->request.needs_session) {
        call_defer(&in->call, insert_records);
    } else {
        answer(in);
    }
}

static void leave_out_cold_times(struct job *job)
{
    struct ingest *in = job_ended(job);
    if (in == NULL) {
        return;
    }
    struct tsdb *db = member_tsdb(in->call.member);
    if (db != NULL) {
        struct version *v = tsdb_tier_pin(db);
        in->cold_times = line_outage_times(v);
        version_unpin(v);
    }
    in->outage = in->err;
    in->options.left_out = &in->cold_times;
    read_text(in);
}

static void end_writes(struct ingest *in)
{
    size_t count = 0;
    (void)line_batch_writes(in->batch, &count);
    if (in->err.code == ERR_OK && in->write_next < count) {
        call_defer(&in->call, go_on);
    } else if (in->err.code == ERR_OK) {
        end_batch(in);
    } else if (is_outdated(in->err.code)) {
        call_defer(&in->call, catch_up);
    } else if (in->lacks_cold_rows && in->outage.code == ERR_OK) {
        call_defer(&in->call, leave_out_cold_times);
    } else {
        fail(in, &in->err);
    }
}

static void done_write(struct member_request *r, const struct member_reply *reply)
{
    struct part *part = (struct part *)r;
    struct ingest *in = part->ingest;
    part->out = false;
    in->parts_out--;
    write_losses_add(&in->batch_losses, &reply->result.losses);
    loss_account_tally(&reply->result.losses, in->catalog, (struct bytes){0}, &in->batch_tally);
    if (reply->code != ERR_OK && (in->err.code == ERR_OK || is_outdated(in->err.code))) {
        (void)err_set(&in->err, reply->code, "%s", reply->text);
        in->lacks_cold_rows = reply->code == ERR_UNAVAILABLE && reply->result.cold;
    }
    if (in->parts_out == 0) {
        end_writes(in);
    }
}

/* A write that waits for cold rows is passed by later ones, whose lines may repeat its rows. */
static size_t count_together(struct ingest *in, const struct line_command *writes, size_t count)
{
    struct tsdb *db = member_tsdb(in->call.member);
    if (db == NULL) {
        return count;
    }
    struct version *v = tsdb_tier_pin(db);
    size_t together = 1;
    while (together < count && !cold_overlap_is_likely(v, buf_bytes(&writes[together - 1].body))) {
        together++;
    }
    version_unpin(v);
    return together;
}

static void order_writes(struct ingest *in)
{
    struct tsdb *db = member_tsdb(in->call.member);
    if (db != NULL) {
        struct version *v = tsdb_tier_pin(db);
        line_outage_order(in->batch, v);
        version_unpin(v);
    }
}

static void write_some(struct ingest *in)
{
    if (in->write_next == 0) {
        order_writes(in);
    }
    size_t count = 0;
    const struct line_command *writes = line_batch_writes(in->batch, &count);
    size_t from = in->write_next;
    size_t left = count - from;
    size_t most = left < PARTS_OUT_MAX ? left : PARTS_OUT_MAX;
    size_t some = most < 2 ? most : count_together(in, writes + from, most);
    in->state = WRITING;
    in->err = (struct err){.code = ERR_OK};
    in->write_next = from + some;
    in->parts_out = some + 1; /* one for this loop: answers may come in it */
    for (size_t i = 0; i < some; i++) {
        in->parts[i].ingest = in;
        in->parts[i].out = true;
        propose(in, &writes[from + i], line_batch_take_parsed(in->batch, from + i),
                &in->parts[i].request, done_write);
    }
    if (--in->parts_out == 0) {
        end_writes(in);
    }
}

static void done_change(struct member_request *r, const struct member_reply *reply)
{
    struct ingest *in = (struct ingest *)r;
    call_answered(&in->call);
    /* Another request may have made it; what that lacks is found when all is read anew. */
    if (reply->code == ERR_OK || reply->code == ERR_EXISTS) {
        in->change_next++;
        call_defer(&in->call, go_on);
        return;
    }
    (void)err_set(&in->err, reply->code, "%s", reply->text);
    if (is_outdated(reply->code)) {
        call_defer(&in->call, catch_up);
    } else {
        fail(in, &in->err);
    }
}

/* The next change, or the next writes. What is written was read when all was there. */
static void go_on(struct job *job)
{
    struct ingest *in = job_ended(job);
    if (in == NULL) {
        return;
    }
    size_t count = 0;
    const struct line_command *changes = line_batch_changes(in->batch, &count);
    if (in->change_next < count) {
        in->state = CHANGING;
        line_batch_drop_writes(in->batch);
        in->call.asked = true;
        propose(in, &changes[in->change_next], NULL, &in->call.request, done_change);
    } else if (count > 0) {
        read_anew(in);
    } else {
        write_some(in);
    }
}

/* --- reading --- */

static void note_refusal(void *context, uint64_t line, const char *reason)
{
    ingest_refusals_add(&((struct ingest *)context)->refusals, line, reason, false);
}

/* The log always compresses them. On the loop, that would hold up all other requests. */
static void pack_metrics(struct line_batch *batch)
{
    size_t count = 0;
    const struct line_command *writes = line_batch_writes(batch, &count);
    for (size_t i = 0; i < count; i++) {
        struct bytes request = buf_bytes(&writes[i].body);
        if (writes[i].parsed != NULL && metric_points_are_in(request)) {
            parsed_write_pack(writes[i].parsed, request);
        }
    }
}

static void work_read(struct job *job)
{
    struct ingest *in = job->context;
    size_t place = job == &in->call.job ? 0 : (size_t)(job - in->piece_jobs) + 1;
    if (in->pieces != NULL && !line_pieces_read(in->pieces, place)) {
        return; /* the thread that finishes last does the rest */
    }
    ingest_refusals_keep(&in->refusals, in->refusals_before);
    in->err = (struct err){.code = ERR_OK};
    if (!in->is_prepared) {
        if (in->request.protocol->prepare(&in->request, in->catalog, &in->err) != ERR_OK) {
            return;
        }
        in->is_prepared = true;
        in->options.source = in->request.source;
    }
    if (in->options.before.size == 0 &&
        in->request.protocol->check_rights(in->access, in->call.actor, &in->request, &in->err) !=
            ERR_OK) {
        return;
    }
    if (in->request.is_gated) {
        return;
    }
    if (in->outage.code != ERR_OK && !in->is_repeatable) {
        in->is_repeatable = line_outage_is_repeatable(in->catalog, &in->options, in->request.text);
        if (!in->is_repeatable) {
            in->err = in->outage;
            return;
        }
    }
    if (in->pieces != NULL && line_pieces_join(in->pieces, in->batch)) {
        in->options.end = in->request.text.size;
        return;
    }
    enum err_code code =
        line_batch_read(in->batch, in->catalog, &in->options, in->request.text, &in->err);
    CHECK(code == in->err.code);
    if (code == ERR_OK) { /* else lines behind it might need one change more each time */
        in->options.end = line_batch_counts(in->batch)->size;
    }
    if (code == ERR_OK && in->parse_writes) {
        line_batch_parse_writes(in->batch, in->catalog);
        pack_metrics(in->batch);
    }
    if (code == ERR_OK) {
        line_batch_compare_writes(in->batch);
    }
}

/* Whether all lines fit what this node knows. */
static bool is_simple(const struct ingest *in)
{
    size_t changes = 0;
    (void)line_batch_changes(in->batch, &changes);
    size_t spans = 0;
    (void)line_batch_spans(in->batch, &spans);
    return in->err.code == ERR_OK && changes == 0 && spans == 0 &&
           line_batch_counts(in->batch)->refused == 0;
}

static void done_read(struct job *job)
{
    struct ingest *in = job->context;
    if (--in->jobs_out > 0) {
        return; /* the call's job counts as out, which keeps the call alive */
    }
    line_pieces_close(in->pieces);
    in->pieces = NULL;
    if (in->is_prepared && !in->caught_up && !is_simple(in)) {
        catch_up(&in->call.job);
        return;
    }
    if (in->err.code != ERR_OK && call_is_open(&in->call)) {
        (void)call_job_ended(&in->call);
        fail(in, &in->err);
        return;
    }
    if (!in->request.is_gated) {
        go_on(&in->call.job);
    } else if (job_ended(&in->call.job) != NULL) {
        in->request.protocol->gate(&in->call);
    }
}

/* Pieces repeat the work for each series, so they pay only while the other cores are idle. */
static void submit_reading(struct ingest *in)
{
    const struct service *s = in->call.service;
    const struct member_host *host = member_host(in->call.member);
    bool is_first = in->rounds == 0 && in->options.before.size == 0 && in->outage.code == ERR_OK;
    if (is_first && in->is_prepared && s->line_requests == 1) {
        in->pieces = line_pieces_open(in->catalog, &in->options, in->request.text, s->core_count);
    }
    size_t count = in->pieces == NULL ? 1 : line_pieces_count(in->pieces);
    in->jobs_out = count;
    for (size_t i = 0; i + 1 < count; i++) {
        in->piece_jobs[i] = (struct job){.lane = LANE_POOL,
                                         .followed = true,
                                         .work = work_read,
                                         .done = done_read,
                                         .context = in};
        host->submit(host->context, &in->piece_jobs[i]);
    }
    call_submit(&in->call, LANE_POOL, work_read, done_read);
}

/* False: the node must catch up first. */
static bool route(struct ingest *in)
{
    if (in->request.protocol->route == NULL) {
        return true;
    }
    bool is_decided = in->request.protocol->route(&in->request, in->catalog);
    in->options.database = in->request.database;
    in->options.doubts = in->request.doubts;
    return is_decided || in->caught_up;
}

static void read_text(struct ingest *in)
{
    struct tsdb *db = member_tsdb(in->call.member);
    if (db == NULL) {
        struct err e;
        (void)err_set(&e, ERR_UNAVAILABLE, "the node is starting");
        fail(in, &e);
        return;
    }
    in->state = READING;
    in->options.create = tsdb_setting_value(db, SETTING_KEY_LINES_AUTO_CREATE) != 0;
    in->fails_for_expired = tsdb_setting_value(db, SETTING_KEY_LINES_PARTIAL_WRITE_ON_EXPIRED) != 0;
    in->options.doubts = in->request.doubts;
    in->options.series_limits = tsdb_series_limits(db);
    in->options.future = future_rule_now(db, io_wall_us(in->call.service->io));
    in->options.overlap =
        (struct overlap_rule){(enum dedup_rule)tsdb_setting_value(db, SETTING_KEY_DEDUP_RULE),
                              (uint64_t)io_wall_us(in->call.service->io) / 1000};
    catalog_unref(in->catalog);
    in->catalog = tsdb_catalog(db);
    access_unref(in->access);
    in->access = tsdb_access(db);
    in->change_next = 0;
    in->write_next = 0;
    in->batch_losses = (struct write_losses){0};
    write_tally_deinit(&in->batch_tally);
    in->parse_writes = member_may_propose(in->call.member);
    bool is_routed = route(in);
    write_name_copy(in->database, in->options.database);
    if (is_routed && in->request.protocol->check_rights != NULL) {
        submit_reading(in);
    } else {
        call_defer(&in->call, in->caught_up ? insert_records : catch_up);
    }
}

struct ingest_request *ingest_request_of(struct call *c)
{
    return &((struct ingest *)c)->request;
}

void ingest_count(struct call *c, struct bytes table, enum write_reason reason, uint64_t count,
                  struct bytes column)
{
    write_tally_add(&((struct ingest *)c)->tally, table, reason, count, column);
}

void ingest_resume(struct call *c)
{
    struct ingest *in = (struct ingest *)c;
    in->request.is_gated = false;
    in->options.source = in->request.source;
    read_text(in);
}

enum err_code ingest_check_sources(const struct access *a, struct actor actor,
                                   const struct ingest_request *r, struct err *e)
{
    struct bytes none = bytes_str("");
    if ((access_rights(a, actor, r->database, none) & ACCESS_INSERT) != 0) {
        return ERR_OK;
    }
    if (!access_may_see(a, actor, r->database, none)) {
        return access_need(a, actor, ACCESS_INSERT, r->database, none, e);
    }
    enum err_code code = ERR_OK;
    for (const struct line_source *s = r->source; s != NULL && code == ERR_OK; s = s->following) {
        code = access_need(a, actor, ACCESS_INSERT, r->database, s->table, e);
    }
    return code;
}

void ingest_start(struct service *s, const struct ingest_request *request)
{
    struct ingest *in = mem_zalloc(sizeof *in);
    s->line_requests++;
    in->call.borrows_input = true;
    in->call.partial_effect = request->protocol->check_rights != NULL;
    in->call.cancelled = cancel_writes;
    in->request = *request;
    in->is_prepared = request->protocol->prepare == NULL;
    ingest_refusals_share(&in->refusals, request->group_count, request->group_shift);
    in->options = (struct line_options){.database = request->database,
                                        .unit_ns = request->unit_ns,
                                        .now_ns = request->now_ns,
                                        .source = request->source,
                                        .refused = note_refusal,
                                        .context = in};
    in->batch = line_batch_open();
    if (request->http != NULL) {
        call_begin_http(&in->call, s, request->http, release);
    } else {
        call_begin(&in->call, s, request->grpc, release);
    }
    service_account_take_over(&in->call);
    read_text(in);
}
