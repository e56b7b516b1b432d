/* SPDX-License-Identifier: Apache-2.0 */
/* The work of the state PARSING (ingest.c): pool threads decode the body of a request, check the
 * writer's rights, and turn one batch of records into commands. */
#include "ingest/metrics/metric_points.h"
#include "node/ingest/ingest_internal.h"
#include "tsdb/store/parsed_write.h"

/* Compresses writes of metrics in advance. The log would otherwise do it on the event loop, and hold
 * up all other requests. */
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

/* Runs the checks that precede parsing. False: 'err' is set, or the protocol's gate comes first. */
static bool admit(struct ingest *in)
{
    const struct ingest_protocol *protocol = in->request.protocol;
    if (in->body == BODY_RAW) {
        if (protocol->prepare(&in->request, in->catalog, &in->err) != ERR_OK) {
            return false;
        }
        in->body = BODY_PREPARED;
        in->options.source = in->request.source;
    }
    if (in->options.before.size == 0 &&
        protocol->check_rights(in->access, in->call.actor, &in->request, &in->err) != ERR_OK) {
        return false;
    }
    if (in->request.is_gated) {
        return false;
    }
    if (in->outage == OUTAGE_FOUND) {
        if (!line_outage_is_repeatable(in->catalog, &in->options, in->request.text)) {
            in->err = in->outage_err;
            return false;
        }
        in->outage = OUTAGE_TOLERATED;
    }
    return true;
}

static void parse_batch(struct ingest *in)
{
    if (in->pieces != NULL && line_pieces_join(in->pieces, in->batch)) {
        in->options.end = in->request.text.size;
        return;
    }
    enum err_code code =
        line_batch_read(in->batch, in->catalog, &in->options, in->request.text, &in->err);
    CHECK(code == in->err.code);
    if (code != ERR_OK) {
        return;
    }
    /* A repeated parse must stop at the same line. Otherwise each repeat could reach further lines
     * that need another catalog change. */
    in->options.end = line_batch_counts(in->batch)->size;
    if (in->is_proposer) {
        line_batch_parse_writes(in->batch, in->catalog);
        pack_metrics(in->batch);
    }
    line_batch_compare_writes(in->batch);
}

static void work_parse(struct job *job)
{
    struct ingest *in = job->context;
    size_t place = job == &in->call.job ? 0 : (size_t)(job - in->piece_jobs) + 1;
    if (in->pieces != NULL && !line_pieces_read(in->pieces, place)) {
        return; /* the thread that finishes last does the rest */
    }
    ingest_refusals_keep(&in->refusals, in->refusals_before);
    in->err = (struct err){.code = ERR_OK};
    in->batch_series_err.code = ERR_OK;
    if (admit(in)) {
        parse_batch(in);
    }
}

/* The text is divided among threads only if no other request is open. Each piece looks up its
 * series again, which pays only while the other cores are idle. */
void ingest_parse_submit(struct ingest *in, void (*done)(struct job *))
{
    const struct service *s = in->call.service;
    const struct member_host *host = member_host(in->call.member);
    bool is_first =
        in->catch_up_count == 0 && in->options.before.size == 0 && in->outage == OUTAGE_NONE;
    if (is_first && in->body == BODY_PREPARED && s->line_requests == 1) {
        in->pieces = line_pieces_open(in->catalog, &in->options, in->request.text, s->core_count);
    }
    size_t count = in->pieces == NULL ? 1 : line_pieces_count(in->pieces);
    in->job_count = count;
    for (size_t i = 0; i + 1 < count; i++) {
        in->piece_jobs[i] = (struct job){
            .lane = LANE_POOL, .followed = true, .work = work_parse, .done = done, .context = in};
        host->submit(host->context, &in->piece_jobs[i]);
    }
    call_submit(&in->call, LANE_POOL, work_parse, done);
}
