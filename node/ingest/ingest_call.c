/* SPDX-License-Identifier: Apache-2.0 */
/* Creates, cancels and frees the call of an ingest request, and gives protocols access to it. */
#include "ingest/lines/line_source.h"
#include "node/ingest/ingest_internal.h"
#include "node/service/service_account.h"
#include "tsdb/access/access.h"
#include "tsdb/store/parsed_write.h"

/* Called when the client has left. Pending writes may still take effect. */
static void cancel(struct call *c)
{
    struct ingest *in = (struct ingest *)c;
    if (in->state == INSERTING && c->job_out) {
        sql_task_cancel(&in->records->task);
    }
    for (size_t i = 0; i < PENDING_WRITES_MAX; i++) {
        if (in->writes[i].ingest != NULL) {
            member_cancel(c->member, &in->writes[i].request);
            in->writes[i].ingest = NULL;
            in->pending_count--;
        }
    }
}

static void release(struct call *c)
{
    struct ingest *in = (struct ingest *)c;
    CHECK(in->pending_count == 0);
    for (size_t i = 0; i < PENDING_WRITES_MAX; i++) {
        parsed_write_close(in->writes[i].request.parsed);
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
    if (in->request.caller != NULL) {
        in->request.caller->done(in->request.caller->owner);
    }
    mem_free(in);
}

static void note_refusal(void *context, uint64_t line, const struct err *reason)
{
    struct ingest *in = context;
    ingest_refusals_add(&in->refusals, line, reason->text, false);
    if (in->batch_series_err.code == ERR_OK && reason->cause == ERR_CAUSE_ALL_SERIES) {
        in->batch_series_err = *reason;
    }
}

static void fail_caller(struct call *c, enum err_code code, const char *text, const char *leader)
{
    (void)leader;
    (void)err_set(&ingest_request_of(c)->caller->error, code, "%s", text);
}

static void drop_caller(struct call *c)
{
    fail_caller(c, ERR_CANCELLED, "the write was cancelled", NULL);
}

static void begin_call(struct call *c, struct service *s, const struct ingest_request *request)
{
    static const struct call_transport to_caller = {fail_caller, drop_caller};
    if (request->caller != NULL) {
        call_init(c, s->member, &to_caller, release);
        c->service = s;
        c->actor = request->caller->actor;
        request->caller->call = c;
        return;
    }
    if (request->http != NULL) {
        call_begin_http(c, s, request->http, release);
    } else {
        call_begin(c, s, request->grpc, release);
    }
    service_account_take_over(c);
}

void ingest_start(struct service *s, const struct ingest_request *request)
{
    struct ingest *in = mem_zalloc(sizeof *in);
    s->line_requests++;
    in->call.borrows_input = true;
    in->call.partial_effect = request->protocol->check_rights != NULL;
    in->call.cancelled = cancel;
    in->request = *request;
    in->body = request->protocol->prepare != NULL ? BODY_RAW : BODY_PREPARED;
    ingest_refusals_share(&in->refusals, request->group_count, request->group_shift);
    in->options = (struct line_options){.database = request->database,
                                        .unit_ns = request->unit_ns,
                                        .guesses_unit = request->guesses_unit,
                                        .has_stored_names = request->has_stored_names,
                                        .now_ns = request->now_ns,
                                        .source = request->source,
                                        .refused = note_refusal,
                                        .context = in};
    in->batch = line_batch_open();
    begin_call(&in->call, s, request);
    ingest_run(in);
}

struct bytes ingest_table_of(const struct ingest_request *r)
{
    return r->source != NULL && r->source->following == NULL ? r->source->table : r->table;
}

/* --- for the protocols --- */

struct ingest_request *ingest_request_of(struct call *c)
{
    return &((struct ingest *)c)->request;
}

void ingest_count(struct call *c, struct bytes table, enum write_reason reason, uint64_t count,
                  struct bytes column)
{
    write_tally_add(&((struct ingest *)c)->tally, table, reason, count, column);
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
