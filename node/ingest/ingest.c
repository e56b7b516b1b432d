/* SPDX-License-Identifier: Apache-2.0 */
/* Drives one ingest request from its body to its response. The text is stored in batches
 * (ingest/lines/line_batch.h), and the usual batch takes the straight path:
 *
 *      ┌───────────────── text remains ─────────────────┐
 *      ▼                                                │
 *   ROUTING ──► PARSING ──────────────► WRITING ──► ENDING_BATCH ──► [INSERTING] ──► ANSWERING
 *      ▲         │ │ └► CHANGING_CATALOG  │ │
 *      ├─ GATED ◄┘ ▼           │          │ │
 *      ├──── CATCHING_UP ◄─────┴──────────┘ │
 *      └──── SKIPPING_COLD ◄────────────────┘
 *
 * A protocol without check_rights() has no batches. It catches up, and goes from ROUTING to
 * INSERTING. An error leads to FAILING.
 *
 * Each state has one step function, which returns the next state. A step that has to wait
 * returns SUSPENDED, and its done_*() callback passes the next state to advance().
 *
 * A node that lags, or replays its log, parses with an old catalog and old settings. So it neither
 * refuses a line nor creates anything until it has caught up once. A write also names its table by
 * id, because a table that was dropped and recreated may have another time precision.
 *
 * Parsing a batch again rewrites rows that are already stored, which is idempotent. For the same
 * reason, clients may resend a request that got no response. They are told to retry whenever that
 * can help, and get 400 only for lines that can never be stored. A repeated INSERT can duplicate
 * rows, so INSERTING comes last and only once.
 *
 * If a write needs rows of an unreachable cold tier, the batch is parsed again without the cold
 * times, and the request fails only at its end (ingest/lines/line_outage.h).
 *
 * It also fails at its end if new series were refused for which retirement may soon make room. If a
 * repeat could duplicate rows, it fails before it stores them. */
#include "node/ingest/ingest.h"

#include "node/ingest/ingest_internal.h"
#include "node/member/checkpoint/member_series.h"
#include "node/member/commit/member_propose.h"
#include "proto/influx/line_protocol.h"
#include "tsdb/access/access.h"
#include "tsdb/apply/loss_account.h"
#include "tsdb/store/parsed_write.h"
#include "tsdb/transaction/cold_overlap.h"
#include "tsdb/tsdb_series.h"
#include "tsdb/tsdb_tier.h"

enum { CATCH_UPS_MAX = 8 }; /* for one batch, while other writers keep changing the catalog */

static const unsigned allowed[] = {
    [STARTING] = 1U << ROUTING,
    [ROUTING] = 1U << PARSING | 1U << CATCHING_UP | 1U << INSERTING | 1U << FAILING,
    [PARSING] =
        1U << WRITING | 1U << CHANGING_CATALOG | 1U << CATCHING_UP | 1U << GATED | 1U << FAILING,
    [GATED] = 1U << ROUTING,
    [CATCHING_UP] = 1U << ROUTING | 1U << FAILING,
    [CHANGING_CATALOG] = 1U << CHANGING_CATALOG | 1U << CATCHING_UP | 1U << FAILING,
    [WRITING] = 1U << WRITING | 1U << ENDING_BATCH | 1U << CATCHING_UP | 1U << SKIPPING_COLD |
                1U << FAILING,
    [SKIPPING_COLD] = 1U << ROUTING,
    [ENDING_BATCH] = 1U << ROUTING | 1U << INSERTING | 1U << ANSWERING | 1U << FAILING,
    [INSERTING] = 1U << ANSWERING | 1U << FAILING,
    [ANSWERING] = 0,
    [FAILING] = 0,
};

static void set_state(struct ingest *in, enum ingest_state next)
{
    CHECK((allowed[in->state] & 1U << next) != 0);
    CHECK(in->pending_count == 0);
    CHECK(in->job_count == 0);
    in->state = next;
}

/* Runs the steps from 'next' on, until one suspends. The request may be freed on return. */
static void advance(struct ingest *in, enum ingest_state next);

/* Ends the call's job. False: the client has left, and the request may be freed. */
static bool end_job(struct ingest *in)
{
    (void)call_job_ended(&in->call);
    return !call_is_over(&in->call);
}

static void done_defer(struct job *job)
{
    struct ingest *in = (struct ingest *)call_of_job(job);
    if (end_job(in)) {
        advance(in, in->deferred);
    }
}

/* Enters 'next' from the event loop, so that a callback of the member does not reenter the member. */
static enum ingest_state defer(struct ingest *in, enum ingest_state next)
{
    in->deferred = next;
    call_defer(&in->call, done_defer);
    return SUSPENDED;
}

/* --- series that await room --- */

/* A part of the node that writes does not repeat. */
static bool may_await_room(struct ingest *in)
{
    return in->request.caller == NULL && !in->has_stored_clock &&
           member_series_may_find_room(in->call.member);
}

static void await_room(struct ingest *in, const struct err *refusal)
{
    member_series_refused(in->call.member);
    (void)err_set(&in->series_err, ERR_UNAVAILABLE, "%s", refusal->text);
    if (!access_is_admin(in->access, in->call.actor)) {
        series_limits_hide_table(in->series_err.text,
                                 loss_account_shown_table(in->catalog, in->access, in->call.actor));
    }
    (void)err_wrap(&in->series_err, "ended series may soon make room, so repeat the request");
}

static enum ingest_state fail_for_room(struct ingest *in)
{
    in->err = in->series_err;
    return FAILING;
}

/* --- ROUTING --- */

static void load_catalog_and_settings(struct ingest *in, struct tsdb *db)
{
    in->options.create = tsdb_setting_value(db, SETTING_KEY_LINES_AUTO_CREATE) != 0;
    in->fails_for_expired = tsdb_setting_value(db, SETTING_KEY_LINES_PARTIAL_WRITE_ON_EXPIRED) != 0;
    in->options.doubts = in->request.doubts;
    bool distrusts_filters = in->options.series_limits.distrusts_filters;
    in->options.series_limits = tsdb_series_limits(db);
    in->options.series_limits.distrusts_filters = distrusts_filters;
    in->options.future = future_rule_now(db, io_wall_us(in->call.service->io));
    in->options.overlap =
        (struct overlap_rule){(enum dedup_rule)tsdb_setting_value(db, SETTING_KEY_DEDUP_RULE),
                              (uint64_t)io_wall_us(in->call.service->io) / 1000};
    catalog_unref(in->catalog);
    in->catalog = tsdb_catalog(db);
    access_unref(in->access);
    in->access = tsdb_access(db);
    in->is_proposer = member_may_propose(in->call.member);
}

/* False: the node must catch up before the protocol can choose. */
static bool choose_database(struct ingest *in)
{
    if (in->request.protocol->route == NULL) {
        return true;
    }
    bool is_decided = in->request.protocol->route(&in->request, in->catalog);
    in->options.database = in->request.database;
    in->options.doubts = in->request.doubts;
    return is_decided || in->freshness == CATALOG_CURRENT;
}

static enum ingest_state route(struct ingest *in)
{
    struct tsdb *db = member_tsdb(in->call.member);
    if (db == NULL) {
        (void)err_set(&in->err, ERR_UNAVAILABLE, "the node is starting");
        return FAILING;
    }
    load_catalog_and_settings(in, db);
    bool is_chosen = choose_database(in);
    /* A rule's write may still be under way when its database is dropped. */
    in->options.create &=
        in->request.caller == NULL || catalog_has_database(in->catalog, in->options.database);
    write_name_copy(in->database, in->options.database);
    if (is_chosen && in->request.protocol->check_rights != NULL) {
        return PARSING;
    }
    return defer(in, in->freshness == CATALOG_CURRENT ? INSERTING : CATCHING_UP);
}

/* --- PARSING --- */

static size_t count_changes(const struct ingest *in)
{
    size_t count = 0;
    (void)line_batch_changes(in->batch, &count);
    return count;
}

/* Whether every line became a write. Any other outcome could be due to an old catalog. */
static bool has_only_writes(const struct ingest *in)
{
    size_t spans = 0;
    (void)line_batch_spans(in->batch, &spans);
    return in->err.code == ERR_OK && count_changes(in) == 0 && spans == 0 &&
           line_batch_counts(in->batch)->refused == 0;
}

/* Fails unless the parse has checked and accepted every line of the request. */
static enum err_code check_all_lines(const struct ingest *in, struct err *e)
{
    const struct line_counts *counts = line_batch_counts(in->batch);
    size_t spans = 0;
    (void)line_batch_spans(in->batch, &spans);
    if (counts->refused > 0) {
        return err_set(e, ERR_INVALID,
                       "parsing failed for write_lp endpoint, so no line is stored: %s",
                       counts->reason.text);
    }
    return spans == 0 && counts->size == in->request.text.size
               ? ERR_OK
               : err_set(e, ERR_INVALID,
                         "no line is stored, because accept_partial=false needs plain tables and "
                         "at most %d MiB of rows: leave it out, or use a transaction in SQL",
                         LINE_BATCH_SIZE / LIMIT_MIB);
}

static enum ingest_state state_after_parsing(struct ingest *in)
{
    if (in->body == BODY_PREPARED && in->freshness == CATALOG_MAY_LAG && !has_only_writes(in)) {
        return CATCHING_UP;
    }
    if (in->err.code != ERR_OK || (in->request.refuses_partial && !in->may_have_stored &&
                                   check_all_lines(in, &in->err) != ERR_OK)) {
        return FAILING;
    }
    if (in->request.is_gated) {
        return GATED;
    }
    if (count_changes(in) > 0) {
        return CHANGING_CATALOG;
    }
    if (in->batch_series_err.code != ERR_OK && may_await_room(in)) {
        await_room(in, &in->batch_series_err);
    }
    bool is_repeated = in->series_err.code != ERR_OK;
    return is_repeated && line_batch_counts(in->batch)->uses_clock ? fail_for_room(in) : WRITING;
}

static void done_parse(struct job *job)
{
    struct ingest *in = job->context;
    if (--in->job_count > 0) {
        return; /* the call stays alive until the last job calls end_job() */
    }
    line_pieces_close(in->pieces);
    in->pieces = NULL;
    if (end_job(in)) {
        advance(in, state_after_parsing(in));
    }
}

static enum ingest_state parse(struct ingest *in)
{
    in->change_next = 0;
    in->write_next = 0;
    in->batch_losses = (struct write_losses){0};
    write_tally_deinit(&in->batch_tally);
    ingest_parse_submit(in, done_parse);
    return SUSPENDED;
}

/* --- GATED --- */

static enum ingest_state gate(struct ingest *in)
{
    in->request.protocol->gate(&in->call);
    return SUSPENDED;
}

void ingest_resume(struct call *c)
{
    struct ingest *in = (struct ingest *)c;
    CHECK(in->state == GATED);
    in->request.is_gated = false;
    in->options.source = in->request.source;
    advance(in, ROUTING);
}

/* --- CATCHING_UP --- */

static void done_catch_up(struct member_request *r, const struct member_reply *reply)
{
    struct ingest *in = (struct ingest *)r;
    call_answered(&in->call);
    if (reply->code != ERR_OK) {
        (void)err_set_caused(&in->err, reply->code, reply->cause, "%s", reply->text);
        advance(in, FAILING);
        return;
    }
    in->freshness = CATALOG_CURRENT;
    advance(in, ROUTING);
}

static enum ingest_state catch_up(struct ingest *in)
{
    if (++in->catch_up_count > CATCH_UPS_MAX) {
        const struct err cause = in->err;
        (void)err_set(&in->err, ERR_UNAVAILABLE, "the tables are being changed: retry (%s)",
                      cause.text);
        return FAILING;
    }
    call_prepare(&in->call, done_catch_up);
    member_read(in->call.member, false, 0, &in->call.request);
    return SUSPENDED;
}

/* --- CHANGING_CATALOG --- */

/* A command fits the catalog that it was parsed with. So these errors mean that the catalog has
 * changed since then. */
static bool is_outdated(enum err_code code)
{
    return code == ERR_EXISTS || code == ERR_NOT_FOUND || code == ERR_INVALID ||
           code == ERR_RANGE || code == ERR_STATE;
}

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

static void done_change(struct member_request *r, const struct member_reply *reply)
{
    struct ingest *in = (struct ingest *)r;
    call_answered(&in->call);
    /* Another request may have created the object. The next parse finds what it still lacks. */
    if (reply->code == ERR_OK || reply->code == ERR_EXISTS) {
        in->change_next++;
        (void)defer(in, in->change_next < count_changes(in) ? CHANGING_CATALOG : CATCHING_UP);
        return;
    }
    (void)err_set_caused(&in->err, reply->code, reply->cause, "%s", reply->text);
    if (is_outdated(reply->code)) {
        (void)defer(in, CATCHING_UP);
    } else {
        advance(in, FAILING);
    }
}

static enum ingest_state change_catalog(struct ingest *in)
{
    size_t count = 0;
    const struct line_command *changes = line_batch_changes(in->batch, &count);
    CHECK(in->change_next < count);
    CHECK(in->freshness == CATALOG_CURRENT);
    line_batch_drop_writes(in->batch); /* the batch is parsed again after the last change */
    in->call.asked = true;
    propose(in, &changes[in->change_next], NULL, &in->call.request, done_change);
    return SUSPENDED;
}

/* --- WRITING --- */

static enum ingest_state recovery_for(const struct ingest *in, const struct member_reply *reply)
{
    /* Another parse finds the lines of the new series, so that only those are refused. */
    bool may_divide =
        err_cause_is_series_limit(reply->cause) && !in->options.series_limits.distrusts_filters;
    if (is_outdated(reply->code) || may_divide) {
        return CATCHING_UP;
    }
    bool lacks_cold_rows = reply->code == ERR_UNAVAILABLE && reply->result.cold;
    return lacks_cold_rows && in->outage == OUTAGE_NONE ? SKIPPING_COLD : FAILING;
}

/* Counts one pending write as ended. The last one decides the next state. */
static enum ingest_state end_write(struct ingest *in)
{
    CHECK(in->pending_count > 0);
    if (--in->pending_count > 0) {
        return SUSPENDED;
    }
    if (in->err.code != ERR_OK) {
        in->options.series_limits.distrusts_filters |=
            in->err.cause == ERR_CAUSE_QUOTA || err_cause_is_series_limit(in->err.cause);
        return in->recovery == FAILING ? FAILING : defer(in, in->recovery);
    }
    size_t count = 0;
    (void)line_batch_writes(in->batch, &count);
    return in->write_next < count ? defer(in, WRITING) : ENDING_BATCH;
}

static void done_write(struct member_request *r, const struct member_reply *reply)
{
    struct pending_write *pending = (struct pending_write *)r;
    struct ingest *in = pending->ingest;
    pending->ingest = NULL;
    in->may_have_stored |= reply->code == ERR_OK;
    in->has_stored_clock |= reply->code == ERR_OK && line_batch_counts(in->batch)->uses_clock;
    write_losses_add(&in->batch_losses, &reply->result.losses);
    loss_account_tally(&reply->result.losses, in->catalog, (struct bytes){0}, &in->batch_tally);
    /* Of several errors, keep the first that a newer catalog cannot cure. */
    if (reply->code != ERR_OK && (in->err.code == ERR_OK || is_outdated(in->err.code))) {
        (void)err_set_caused(&in->err, reply->code, reply->cause, "%s", reply->text);
        in->recovery = recovery_for(in, reply);
    }
    advance(in, end_write(in));
}

/* How many of the writes may be pending together. A write that may wait for cold rows ends the
 * group, because later writes to the same rows would overtake it. */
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

static enum ingest_state propose_writes(struct ingest *in)
{
    if (in->write_next == 0) {
        order_writes(in);
    }
    size_t count = 0;
    const struct line_command *writes = line_batch_writes(in->batch, &count);
    size_t from = in->write_next;
    size_t left = count - from;
    size_t most = left < PENDING_WRITES_MAX ? left : PENDING_WRITES_MAX;
    size_t some = most < 2 ? most : count_together(in, writes + from, most);
    in->err = (struct err){.code = ERR_OK};
    in->write_next = from + some;
    in->pending_count = some + 1; /* one extra, because replies can arrive within the loop */
    for (size_t i = 0; i < some; i++) {
        in->writes[i].ingest = in;
        propose(in, &writes[from + i], line_batch_take_parsed(in->batch, from + i),
                &in->writes[i].request, done_write);
    }
    return end_write(in);
}

/* --- SKIPPING_COLD --- */

static enum ingest_state skip_cold_times(struct ingest *in)
{
    struct tsdb *db = member_tsdb(in->call.member);
    if (db != NULL) {
        struct version *v = tsdb_tier_pin(db);
        in->cold_times = line_outage_times(v);
        version_unpin(v);
    }
    in->outage = OUTAGE_FOUND;
    in->outage_err = in->err;
    in->options.left_out = &in->cold_times;
    return ROUTING;
}

/* --- ENDING_BATCH --- */

static void keep_spans(struct ingest *in)
{
    size_t count = 0;
    const struct line_span *spans = line_batch_spans(in->batch, &count);
    for (size_t i = 0; i < count; i++) {
        in->spans = mem_grow(in->spans, &in->span_capacity, in->span_count + 1, sizeof *spans);
        in->spans[in->span_count++] = spans[i];
    }
}

static enum ingest_state end_batch(struct ingest *in)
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
    in->catch_up_count = 0;
    in->options.series_limits.distrusts_filters = false;
    if (in->request.protocol->progress != NULL && in->span_count == 0 && call_is_open(&in->call)) {
        in->request.protocol->progress(in->request.state, in->options.before.size,
                                       in->options.before.lines);
    }
    if (in->options.before.size < in->request.text.size) {
        return ROUTING;
    }
    if (in->outage != OUTAGE_NONE) {
        in->err = in->outage_err;
        (void)err_wrap(&in->err, "only the current lines are stored, so repeat the request");
        return FAILING;
    }
    if (in->series_err.code != ERR_OK) {
        return fail_for_room(in);
    }
    return in->span_count > 0 || in->request.needs_session ? defer(in, INSERTING) : ANSWERING;
}

/* --- INSERTING --- */

static enum err_code parse_records(void *owner, struct ingest_records *r, struct err *e)
{
    const struct ingest *in = owner;
    return in->request.protocol->parse(r, &in->request, in->spans, in->span_count, e);
}

static void done_records(void *owner)
{
    struct ingest *in = owner;
    const struct ingest_records *r = in->records;
    if (!end_job(in)) {
        return;
    }
    in->call.partial_effect |= r->batch.may_have_stored;
    in->may_have_stored |= r->batch.may_have_stored;
    if (r->err.code != ERR_OK) {
        in->err = r->err;
        advance(in, FAILING);
        return;
    }
    if (r->series_err.code != ERR_OK) {
        await_room(in, &r->series_err);
        advance(in, fail_for_room(in));
        return;
    }
    in->options.before.lines += r->record_count;
    in->options.before.refused += r->refused_count;
    write_losses_add(&in->losses, &r->batch.losses);
    loss_account_tally(&r->batch.losses, in->catalog, ingest_table_of(&in->request), &in->tally);
    advance(in, ANSWERING);
}

static struct sql_endpoint client_of(const struct call *c)
{
    if (c->http != NULL) {
        return service_http_client(c->http);
    }
    return c->grpc != NULL ? service_sql_client(grpc_call_peer(c->grpc)) : (struct sql_endpoint){0};
}

static enum ingest_state insert_records(struct ingest *in)
{
    struct call *c = &in->call;
    CHECK(in->records == NULL);
    in->records = mem_alloc(sizeof *in->records);
    ingest_records_init(in->records, &(struct ingest_records_options){
                                         .actor = c->actor,
                                         .client = client_of(c),
                                         .database = in->options.database,
                                         .unit_ns = in->options.unit_ns,
                                         .guesses_unit = in->options.guesses_unit,
                                         .has_stored_names = in->options.has_stored_names,
                                         .now_ns = in->options.now_ns,
                                         .catalog = in->catalog,
                                         .series_limits = &in->options.series_limits,
                                         .future = in->options.future,
                                         .overlap = in->options.overlap,
                                         .is_repeated = in->request.is_repeated,
                                         .may_await_room = may_await_room(in),
                                         .refusals = &in->refusals,
                                         .doubts = in->request.doubts,
                                         .tally = &in->tally,
                                         .parse = parse_records,
                                         .done = done_records,
                                         .owner = in,
                                     });
    in->records->table = ingest_table_of(&in->request);
    c->job_out = true;
    sql_task_enqueue(&in->records->task, &c->service->ingest_tasks, c->service->sql);
    return SUSPENDED;
}

/* --- running the steps --- */

static enum ingest_state run_step(struct ingest *in)
{
    switch (in->state) {
    case ROUTING:
        return route(in);
    case PARSING:
        return parse(in);
    case GATED:
        return gate(in);
    case CATCHING_UP:
        return catch_up(in);
    case CHANGING_CATALOG:
        return change_catalog(in);
    case WRITING:
        return propose_writes(in);
    case SKIPPING_COLD:
        return skip_cold_times(in);
    case ENDING_BATCH:
        return end_batch(in);
    case INSERTING:
        return insert_records(in);
    case ANSWERING:
        ingest_answer(in);
        break;
    case FAILING:
        ingest_fail(in);
        break;
    case STARTING:
    case SUSPENDED:
        PANIC("ingest state %d has no step", (int)in->state);
    }
    return SUSPENDED;
}

static void advance(struct ingest *in, enum ingest_state next)
{
    while (next != SUSPENDED) {
        set_state(in, next);
        next = run_step(in);
    }
}

void ingest_run(struct ingest *in)
{
    CHECK(in->state == STARTING);
    advance(in, ROUTING);
}
