/* SPDX-License-Identifier: Apache-2.0 */
/* Stores line protocol for the thread of a SQL session. The thread waits while the loop runs the
 * request, so only one of them uses the errand at a time. */
#include "influxql/influxql_hooks.h"
#include "node/ingest/ingest.h"
#include "node/sql/sql_node_backend.h"

struct line_errand {
    struct sql_errand errand; /* must be the first field */
    struct ingest_caller caller;
    struct ingest_protocol protocol;
    struct bytes database, lines;
    struct influxql_written *sum;
};

static void answer(struct call *c, const struct ingest_report *report)
{
    struct influxql_written *sum = report->request->state;
    if (sum->refused_count == 0 && report->refusal_count > 0) {
        (void)err_set(&sum->refusal, ERR_INVALID, "%s", report->refusals[0].reason);
    }
    sum->stored_count += report->record_count - report->refused_count;
    sum->refused_count += report->refused_count;
    sum->replaced_count += write_tally_replaced(report->tally);
    write_losses_add(&sum->losses, &report->losses);
    call_end(c);
}

static void fail(struct call *c, const struct err *e)
{
    call_fail(c, e->code, e->text, NULL);
}

static void start(struct sql_errand *errand, void *service)
{
    struct line_errand *l = (struct line_errand *)errand;
    struct service *s = service;
    l->caller.done = errand->done;
    l->caller.owner = errand->channel;
    l->protocol = ingest_lines_protocol;
    l->protocol.answer = answer;
    l->protocol.fail = fail;
    ingest_start(s, &(struct ingest_request){.protocol = &l->protocol,
                                             .caller = &l->caller,
                                             .text = l->lines,
                                             .database = l->database,
                                             .unit_ns = 1,
                                             .now_ns = io_wall_us(s->io) * 1000,
                                             .state = l->sum});
}

static void cancel(struct sql_errand *errand)
{
    call_abandon(((struct line_errand *)errand)->caller.call);
}

static bool is_interrupted(void *backend)
{
    const struct sql_node_backend *b = backend;
    return b->interruption(b->owner) != NULL;
}

enum err_code ingest_lines_for_session(const struct sql_backend *b, const char *database,
                                       struct bytes lines, struct influxql_written *sum,
                                       struct err *e)
{
    struct sql_node_backend *node = b->self;
    struct line_errand l = {.errand = {.start = start, .cancel = cancel},
                            .caller.actor = node->actor,
                            .database = bytes_str(database),
                            .lines = lines,
                            .sum = sum};
    struct sql_request r = {.kind = SQL_REQUEST_ERRAND,
                            .errand = &l.errand,
                            .gives_up = is_interrupted,
                            .caller = node};
    node->ops->call(node->node, &r);
    *e = r.reply.code != ERR_OK ? r.reply : l.caller.error;
    return e->code;
}
