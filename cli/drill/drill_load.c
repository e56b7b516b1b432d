/* SPDX-License-Identifier: Apache-2.0 */
/* Writes the drill's rows through every node, and notes the gaps and the changes of the leader. */
#include <inttypes.h>

#include "cli/client/retry.h"
#include "cli/drill/drill.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/wire_message.h"

enum {
    STEP_MS = 5,
    WRITE_EVERY_MS = 10,
    STATUS_EVERY_MS = 100,
    ATTEMPT_MS = 3000,
    STOPPED_MS = 1000, /* a gap of this length is an event */
    /* After this many unknown outcomes, a row stays unacknowledged, and its writer opens a new
     * session, because the cluster may have forgotten the old one. */
    ABORTS_MAX = 100,
};

static uint64_t now_ms(const struct drill *d)
{
    return cluster_now_ms(d->cli->cluster);
}

/* Returns the time of the event in seconds. */
static double add_event(struct drill *d, const char *kind, const struct roster_node *node,
                        uint64_t gap_ms)
{
    uint64_t at_ms = now_ms(d) - d->start_ms;
    if (d->event_count < DRILL_EVENTS_MAX) {
        d->events[d->event_count++] = (struct drill_event){at_ms, kind, node, gap_ms};
    }
    return (double)at_ms / 1000;
}

/* Follows the acknowledgements of a writer, or with NULL those of the cluster. */
static void watch_flow(struct drill *d, struct drill_writer *w, bool is_acknowledged)
{
    struct drill_flow *f = w != NULL ? &w->flow : &d->flow;
    const struct roster_node *node = w != NULL ? w->node : NULL;
    const char *name = w != NULL ? node->name : "the cluster";
    uint64_t gap_ms = now_ms(d) - f->last_ms;
    f->gap_ms_max = gap_ms > f->gap_ms_max ? gap_ms : f->gap_ms_max;
    if (!f->is_stopped && gap_ms >= STOPPED_MS) {
        bool has_reason = w != NULL && w->failure.code != ERR_OK;
        f->is_stopped = true;
        cli_note(d->cli, "%.1f s: %s takes no writes%s%s", add_event(d, "stopped", node, gap_ms),
                 name, has_reason ? ": " : "", has_reason ? w->failure.text : "");
    }
    if (!is_acknowledged) {
        return;
    }
    if (f->is_stopped) {
        cli_note(d->cli, "%.1f s: %s takes writes again, after %" PRIu64 " ms",
                 add_event(d, "resumed", node, gap_ms), name, gap_ms);
    }
    f->is_stopped = false;
    f->last_ms = now_ms(d);
    f->rows++;
}

static void take_failure(struct drill_writer *w)
{
    enum grpc_status status = w->call.outcome.status;
    (void)grpc_outcome_err(&w->call.outcome, &w->failure);
    w->retries++;
    w->abort_count += status == GRPC_ABORTED ? 1 : 0;
    if (w->abort_count == ABORTS_MAX) {
        w->abort_count = 0;
        w->session = 0;
    }
    /* A session repeats a refusal, so the next attempt needs a new row. */
    if (w->session == 0 || retry_judge(status) != RETRY_ELSEWHERE) {
        w->number = 0;
    }
}

static void take_response(struct drill *d, struct drill_writer *w)
{
    if (w->call.outcome.status != GRPC_OK) {
        take_failure(w);
    } else if (w->session == 0) {
        (void)wire_read_one(buf_bytes(&w->call.reply),
                            wire_to_uint(PB_OPEN_SESSION_RESPONSE_SESSION, &w->session));
        w->sequence = 0;
    } else {
        drill_ledger_acknowledge(&d->ledger, w->number);
        watch_flow(d, w, true);
        watch_flow(d, NULL, true);
        w->number = 0;
        w->abort_count = 0;
        w->failure.code = ERR_OK;
    }
    grpc_pending_clear(&w->call);
}

static void send_request(struct drill *d, struct drill_writer *w)
{
    struct cluster_request request = {.path = "/tidemark.v1.Data/OpenSession"};
    struct buf message = {0};
    if (w->session != 0) {
        if (w->number == 0) {
            w->number = drill_ledger_add(&d->ledger);
            w->sequence++;
        }
        drill_table_put_row(d, w, &message);
        request.path = "/tidemark.v1.Data/Write";
        request.message = buf_bytes(&message);
    }
    w->call_due_ms = now_ms(d) + WRITE_EVERY_MS;
    cluster_start(d->cli->cluster, w->node->endpoint, &request, ATTEMPT_MS, &w->call);
    buf_deinit(&message);
}

static void follow_role(struct drill *d, struct drill_writer *w)
{
    static const struct cluster_request request = {.path = "/tidemark.v1.Admin/NodeStatus"};
    ProtobufCMessage *message = NULL;
    if (w->status.is_done && w->status.outcome.status == GRPC_OK &&
        cluster_unpack(&tidemark__v1__node_status_response__descriptor, buf_bytes(&w->status.reply),
                       &message, NULL) == ERR_OK) {
        const Tidemark__V1__NodeStatusResponse *n = (Tidemark__V1__NodeStatusResponse *)message;
        if (n->role == TIDEMARK__V1__ROLE__ROLE_LEADER && n->term > d->term) {
            d->term = n->term;
            d->leader = w->node;
            cli_note(d->cli, "%.1f s: %s leads", add_event(d, "leader", w->node, 0), w->node->name);
        }
        protobuf_c_message_free_unpacked(message, NULL);
        grpc_pending_clear(&w->status);
    }
    if (w->status.call == NULL && now_ms(d) >= w->status_due_ms) {
        w->status_due_ms = now_ms(d) + STATUS_EVERY_MS;
        cluster_start(d->cli->cluster, w->node->endpoint, &request, ATTEMPT_MS, &w->status);
    }
}

void drill_load_start(struct drill *d)
{
    d->roster.has_writes = true;
    d->start_ms = now_ms(d);
    d->flow.last_ms = d->start_ms;
    for (size_t i = 0; i < d->roster.count; i++) {
        d->writers[i].node = &d->roster.nodes[i];
        d->writers[i].flow.last_ms = d->start_ms;
    }
}

void drill_load_step(struct drill *d)
{
    grpc_blocking_step(cluster_loop(d->cli->cluster), STEP_MS);
    for (struct drill_writer *w = d->writers; w < d->writers + d->roster.count; w++) {
        if (w->call.is_done) {
            take_response(d, w);
        }
        if (w->call.call == NULL && now_ms(d) >= w->call_due_ms) {
            send_request(d, w);
        }
        follow_role(d, w);
        watch_flow(d, w, false);
    }
    watch_flow(d, NULL, false);
}

void drill_load_stop(struct drill *d)
{
    const struct drill_writer *latest = d->writers;
    for (struct drill_writer *w = d->writers; w < d->writers + d->roster.count; w++) {
        grpc_pending_clear(&w->call);
        grpc_pending_clear(&w->status);
        latest = w->flow.last_ms > latest->flow.last_ms ? w : latest;
    }
    /* The remaining calls start at a node that works. */
    cluster_endpoints(d->cli->cluster)->current = latest->node->endpoint;
}
