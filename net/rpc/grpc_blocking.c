/* SPDX-License-Identifier: Apache-2.0 */
/* Implements blocking gRPC calls by running a private libuv loop until the call ends. */
#include "rpc/grpc_blocking.h"

#include <stdio.h>
#include <uv.h>

#include "base/check.h"
#include "base/mem.h"
#include "rpc/net_loop.h"

enum { STEP_MS = 1000 };

struct grpc_blocking {
    uv_loop_t loop;
    uv_timer_t timer; /* the timeout of grpc_blocking_step() */
};

enum err_code grpc_blocking_open(struct grpc_blocking **out, struct err *e)
{
    struct grpc_blocking *b = mem_zalloc(sizeof *b);
    int status = uv_loop_init(&b->loop);
    if (status < 0) {
        mem_free(b);
        return err_set(e, ERR_IO, "event loop: %s", uv_strerror(status));
    }
    CHECK(uv_timer_init(&b->loop, &b->timer) == 0);
    *out = b;
    return ERR_OK;
}

void grpc_blocking_close(struct grpc_blocking *b)
{
    if (b == NULL) {
        return;
    }
    uv_close((uv_handle_t *)&b->timer, NULL);
    /* The channels are already closed. Run the loop for the close callbacks of their handles. */
    (void)uv_run(&b->loop, UV_RUN_DEFAULT);
    CHECK(uv_loop_close(&b->loop) == 0);
    mem_free(b);
}

struct uv_loop_s *grpc_blocking_loop(struct grpc_blocking *b)
{
    return &b->loop;
}

uint64_t grpc_blocking_now_ms(struct grpc_blocking *b)
{
    uv_update_time(&b->loop);
    return uv_now(&b->loop);
}

/* Stops the loop explicitly. If the timer fires before the poll phase, libuv would otherwise still
 * block there. */
static void on_timer(uv_timer_t *timer)
{
    uv_stop(timer->loop);
}

void grpc_blocking_step(struct grpc_blocking *b, unsigned timeout_ms)
{
    uv_update_time(&b->loop);
    CHECK(uv_timer_start(&b->timer, on_timer, timeout_ms, 0) == 0);
    (void)uv_run(&b->loop, UV_RUN_ONCE);
    CHECK(uv_timer_stop(&b->timer) == 0);
}

struct task {
    uv_work_t uv;
    void (*work)(void *context);
    void (*done)(void *context);
    void *context;
};

static void on_work(uv_work_t *uv)
{
    const struct task *t = uv->data;
    t->work(t->context);
}

static void after_work(uv_work_t *uv, int status)
{
    struct task t = *(struct task *)uv->data;
    CHECK(status == 0); /* the work is never cancelled */
    mem_free(uv->data);
    t.done(t.context);
}

void grpc_blocking_submit(struct grpc_blocking *b, void (*work)(void *context),
                          void (*done)(void *context), void *context)
{
    struct task *t = mem_alloc(sizeof *t);
    *t = (struct task){.uv.data = t, .work = work, .done = done, .context = context};
    net_loop_start_workers();
    CHECK(uv_queue_work(&b->loop, &t->uv, on_work, after_work) == 0);
}

struct waiter {
    bool done;
    bool stopped; /* the caller's message() returned false */
    struct grpc_client_call *call;
    bool (*message)(void *context, struct bytes message);
    void *context;
    enum err_code code;
    struct err *e;
    struct grpc_outcome outcome;
};

static void on_message(void *context, struct bytes message)
{
    struct waiter *w = context;
    if (!w->stopped && !w->message(w->context, message)) {
        w->stopped = true;
        w->done = true;
        grpc_client_call_cancel(w->call);
    }
}

static void copy_outcome(const struct grpc_result *r, struct grpc_outcome *out)
{
    out->status = r->status;
    out->unprocessed = r->unprocessed;
    out->no_effect = r->no_effect;
    (void)snprintf(out->message, sizeof out->message, "%s", r->message);
    (void)snprintf(out->leader, sizeof out->leader, "%s", r->leader == NULL ? "" : r->leader);
}

static void on_done(void *context, const struct grpc_result *r)
{
    struct waiter *w = context;
    w->done = true;
    w->code = grpc_result_err(r, w->e);
    copy_outcome(r, &w->outcome);
}

static const struct grpc_client_events events = {.message = on_message, .done = on_done};

static enum err_code run(struct grpc_blocking *b, struct grpc_channel *c,
                         const struct grpc_call_request *request, struct waiter *w)
{
    w->outcome = (struct grpc_outcome){
        .status = GRPC_RESOURCE_EXHAUSTED, .unprocessed = true, .no_effect = true};
    w->call = grpc_channel_call(c, request, &events, w);
    if (w->call == NULL) {
        return err_set(w->e, ERR_FULL, "too many calls are open");
    }
    while (!w->done) {
        grpc_blocking_step(b, STEP_MS);
    }
    if (w->stopped) {
        w->outcome = (struct grpc_outcome){.status = GRPC_CANCELLED};
        return err_set(w->e, ERR_CANCELLED, "stopped");
    }
    return w->code;
}

enum err_code grpc_client_stream_sync(struct grpc_blocking *b, struct grpc_channel *c,
                                      const struct grpc_call_request *request,
                                      const struct grpc_reader *reader,
                                      struct grpc_outcome *outcome, struct err *e)
{
    struct grpc_call_request streaming = *request;
    streaming.streams = true;
    struct waiter w = {.message = reader->message, .context = reader->context, .e = e};
    enum err_code code = run(b, c, &streaming, &w);
    if (outcome != NULL) {
        *outcome = w.outcome;
    }
    return code;
}

static bool append(void *context, struct bytes message)
{
    buf_put_bytes(context, message);
    return true;
}

enum err_code grpc_client_call_sync(struct grpc_blocking *b, struct grpc_channel *c,
                                    const struct grpc_call_request *request, struct buf *reply,
                                    struct grpc_outcome *outcome, struct err *e)
{
    struct grpc_call_request single = *request;
    single.streams = false;
    struct waiter w = {.message = append, .context = reply, .e = e};
    enum err_code code = run(b, c, &single, &w);
    if (outcome != NULL) {
        *outcome = w.outcome;
    }
    return code;
}

/* --- calls that do not block --- */

static void on_pending_message(void *pending, struct bytes message)
{
    buf_put_bytes(&((struct grpc_pending *)pending)->reply, message);
}

static void on_pending_done(void *pending, const struct grpc_result *r)
{
    struct grpc_pending *p = pending;
    p->call = NULL;
    p->is_done = true;
    copy_outcome(r, &p->outcome);
}

void grpc_pending_start(struct grpc_pending *p, struct grpc_channel *c,
                        const struct grpc_call_request *request)
{
    static const struct grpc_client_events pending_events = {on_pending_message, on_pending_done};
    grpc_pending_clear(p);
    p->call = grpc_channel_call(c, request, &pending_events, p);
    CHECK(p->call != NULL);
}

void grpc_pending_clear(struct grpc_pending *p)
{
    if (p->call != NULL) {
        grpc_client_call_cancel(p->call);
    }
    buf_deinit(&p->reply);
    *p = (struct grpc_pending){0};
}

enum err_code grpc_outcome_err(const struct grpc_outcome *o, struct err *e)
{
    return grpc_result_err(&(struct grpc_result){.status = o->status, .message = o->message}, e);
}
