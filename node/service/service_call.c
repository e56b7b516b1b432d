/* SPDX-License-Identifier: Apache-2.0 */
/* Tracks whether a client call is open and what it has pending, and frees it once it has ended and
 * nothing is pending. */
#include "node/service/service_call.h"

#include "base/check.h"

static void try_release(struct call *c)
{
    if (call_is_open(c) || c->job_out || c->asked) {
        return;
    }
    if (c->drop_pending) {
        c->transport->drop(c);
    }
    c->release(c);
}

void call_init(struct call *c, struct member *m, const struct call_transport *transport,
               void (*release)(struct call *c))
{
    c->member = m;
    c->transport = transport;
    c->release = release;
    atomic_init(&c->open, true);
}

bool call_is_open(const struct call *c)
{
    return atomic_load_explicit(&c->open, memory_order_relaxed);
}

/* Returns whether the call was open. */
static bool set_ended(struct call *c)
{
    bool was_open = call_is_open(c);
    atomic_store_explicit(&c->open, false, memory_order_relaxed);
    return was_open;
}

void call_end(struct call *c)
{
    (void)set_ended(c);
    try_release(c);
}

void call_fail(struct call *c, enum err_code code, const char *text, const char *leader)
{
    CHECK(!c->borrows_input || !c->job_out);
    if (set_ended(c)) {
        c->transport->fail(c, code, text, leader);
    }
    try_release(c);
}

void call_abandon(struct call *c)
{
    if (!set_ended(c)) {
        /* The call has ended already; the transport reports this from inside its last send. */
        return;
    }
    if (c->asked) {
        member_cancel(c->member, &c->request);
        c->asked = false;
    }
    if (c->cancelled != NULL) {
        c->cancelled(c);
    }
    c->drop_pending = c->borrows_input && c->job_out;
    if (!c->drop_pending) {
        c->transport->drop(c);
    }
    try_release(c);
}

bool call_is_over(struct call *c)
{
    if (call_is_open(c)) {
        return false;
    }
    try_release(c);
    return true;
}

void call_prepare(struct call *c,
                  void (*done)(struct member_request *, const struct member_reply *))
{
    c->request = (struct member_request){.done = done, .actor = c->actor};
    c->asked = true;
}

void call_answered(struct call *c)
{
    c->asked = false;
}

bool call_take_reply(struct call *c, const struct member_reply *reply)
{
    call_answered(c);
    if (reply->code != ERR_OK) {
        call_fail(c, reply->code, reply->text, reply->leader);
    }
    return reply->code == ERR_OK;
}

static void submit(struct call *c, struct job job)
{
    CHECK(!c->job_out);
    c->job_out = true;
    c->job = job;
    c->job.context = c;
    const struct member_host *host = member_host(c->member);
    host->submit(host->context, &c->job);
}

void call_submit(struct call *c, enum lane lane, void (*work)(struct job *),
                 void (*done)(struct job *))
{
    submit(c, (struct job){.lane = lane, .work = work, .done = done});
}

static void work_nothing(struct job *job)
{
    (void)job;
}

void call_defer(struct call *c, void (*done)(struct job *))
{
    submit(c, (struct job){.lane = LANE_POOL, .empty = true, .work = work_nothing, .done = done});
}

struct call *call_of_job(struct job *job)
{
    return job->context;
}

bool call_job_ended(struct call *c)
{
    CHECK(c->job_out);
    c->job_out = false;
    return call_is_open(c);
}
