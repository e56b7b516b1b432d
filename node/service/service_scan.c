/* SPDX-License-Identifier: Apache-2.0 */
/* The gRPC methods that read rows: tidemark.v1.Data.Scan and Admin.StateHash. Both are tasks of
 * the scan runner (scan_runner.h). This file decodes their requests and sends their responses. */
#include "node/member/commit/member_apply.h"
#include "node/service/service_internal.h"
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/wire_message.h"
#include "tsdb/query/scan_protobuf.h"

/* --- Scan --- */

enum {
    BATCH_SIZE = 256 * 1024,
    /* Initial buffer size, so that a point read needs only one allocation. */
    SMALL_RESPONSE_SIZE = 512,
};

struct scan_call {
    struct scan_task task; /* must be the first field */
    bool stale;
    struct buf request;
    struct buf response;
};

static enum err_code open_scan(struct scan_task *t, struct err *e)
{
    return tsdb_scan_open(t->view, buf_bytes(&((struct scan_call *)t)->request), &t->scan, e);
}

static enum err_code encode_batch(struct scan_task *t, struct err *e)
{
    struct scan_call *s = (struct scan_call *)t;
    buf_reset(&s->response);
    buf_reserve(&s->response, SMALL_RESPONSE_SIZE);
    enum err_code code = tsdb_scan_next(t->scan, BATCH_SIZE, &s->response, &t->done, e);
    if (t->done) {
        /* Close the scan here, so that a point read frees its memory on the thread that allocated
         * it. Freeing on the loop would contend with the next reads for the allocator's lock. */
        tsdb_scan_close(t->scan);
        t->scan = NULL;
    }
    return code;
}

static void send_batch(struct scan_task *t)
{
    struct scan_call *s = (struct scan_call *)t;
    if (t->done && s->stale && t->age_ms < UINT64_MAX) {
        /* Rounded up, because 0 means that the age is unknown. */
        wire_put_uint(&s->response, PB_SCAN_RESPONSE_AGE_MS, t->age_ms + 1);
    }
    grpc_call_send_take(t->call.grpc, &s->response);
    if (t->done) {
        call_end_stream(&t->call);
    }
}

static bool is_writable(struct scan_task *t)
{
    return grpc_call_writable(t->call.grpc);
}

static void send_empty_message(struct scan_task *t)
{
    grpc_call_send(t->call.grpc, (struct bytes){0});
}

static const struct scan_task_ops scan_ops = {
    .open = open_scan,
    .step = encode_batch,
    .send = send_batch,
    .is_writable = is_writable,
    .keep_alive = send_empty_message,
};

static void release_scan(struct call *c)
{
    struct scan_call *s = (struct scan_call *)c;
    buf_deinit(&s->request);
    buf_deinit(&s->response);
    mem_free(s);
}

static void on_scan(struct grpc_call *grpc, struct bytes message, void *context)
{
    struct service *service = context;
    bool stale = false;
    uint64_t index_min = 0;
    const struct wire_target fields[] = {
        wire_to_bool(PB_SCAN_REQUEST_STALE, &stale),
        wire_to_uint(PB_SCAN_REQUEST_INDEX_MIN, &index_min),
    };
    if (!WIRE_READ(message, fields)) {
        grpc_call_finish(grpc, GRPC_INVALID_ARGUMENT, "ScanRequest: not a valid message");
        return;
    }
    struct scan_call *s = mem_zalloc(sizeof *s);
    s->stale = stale;
    buf_put_bytes(&s->request, message);
    call_begin(&s->task.call, service, grpc, release_scan);
    scan_runner_start(&service->scans, &s->task, &scan_ops, stale, index_min);
}

/* --- StateHash ---
 *
 * The hash is one step over all rows, which may take minutes. Only one runs at a time, and none
 * while the member reads all rows itself, so that one thread of the pool stays free. */

struct hash_call {
    struct scan_task task; /* must be the first field */
    bool admitted;
    struct hash128 hash;
};

static enum err_code admit_hash(struct scan_task *t, struct err *e)
{
    struct service *service = t->call.service;
    if (service->draining) {
        return err_set(e, ERR_UNAVAILABLE, "the node is stopping");
    }
    if (service->hashing) {
        return err_set(e, ERR_FULL, "another state hash is being computed; retry later");
    }
    if (!member_long_read_begin(service->member)) {
        return err_set(e, ERR_FULL,
                       "this node is running a divergence check over all rows; retry later");
    }
    service->hashing = true;
    ((struct hash_call *)t)->admitted = true;
    return ERR_OK;
}

static enum err_code compute_hash(struct scan_task *t, struct err *e)
{
    enum err_code code = tsdb_view_hash(t->view, &((struct hash_call *)t)->hash, e);
    t->done = true;
    if (code == ERR_CANCELLED) {
        return err_set(
            e, ERR_UNAVAILABLE,
            "state hash aborted: the node is stopping, is installing a snapshot, or needs "
            "the memory; retry");
    }
    return code;
}

static void send_hash(struct scan_task *t)
{
    char text[HASH128_TEXT_SIZE];
    hash128_text(((struct hash_call *)t)->hash, text);
    Tidemark__V1__StateHashResponse response;
    tidemark__v1__state_hash_response__init(&response);
    response.index = tsdb_view_index(t->view);
    response.hash = text;
    call_reply_message(&t->call, &response.base);
}

static const struct scan_task_ops hash_ops = {
    .admit = admit_hash,
    .step = compute_hash,
    .send = send_hash,
    .interruptible = true,
};

static void release_hash(struct call *c)
{
    if (((struct hash_call *)c)->admitted) {
        c->service->hashing = false;
        member_long_read_end(c->member);
    }
    mem_free(c);
}

static void on_state_hash(struct grpc_call *grpc, struct bytes message, void *context)
{
    struct service *service = context;
    uint64_t index = 0;
    if (!wire_read_one(message, wire_to_uint(PB_STATE_HASH_REQUEST_INDEX, &index))) {
        grpc_call_finish(grpc, GRPC_INVALID_ARGUMENT, "StateHashRequest: not a valid message");
        return;
    }
    struct hash_call *h = mem_zalloc(sizeof *h);
    call_begin(&h->task.call, service, grpc, release_hash);
    member_apply_cut_at(service->member, index);
    scan_runner_start(&service->scans, &h->task, &hash_ops, true, index);
}

const struct service_method service_scan_methods[] = {
    {"/tidemark.v1.Data/Scan", .serve = on_scan, .kind = GRPC_SERVER_STREAM},
    {"/tidemark.v1.Admin/StateHash", .serve = on_state_hash},
    {0},
};
