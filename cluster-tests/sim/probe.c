/* SPDX-License-Identifier: Apache-2.0 */
/* The steps of a probe. */
#include "sim/probe.h"

#include <inttypes.h>

#include "base/check.h"
#include "proto/tidemark/log/v1/log.fields.h"
#include "proto/wire.h"

enum { REST_MS = 150, RETRY_MS = 20, SHARED_KEY = 1000, SESSION = 1000 };

const char *probe_kind_name(enum probe_kind kind)
{
    static const char *const names[PROBE_KIND_COUNT] = {"a write", "a read", "an update"};
    return names[kind];
}

static void on_reply(struct member_request *r, const struct member_reply *reply)
{
    struct probe *p = (struct probe *)r;
    p->is_waiting = false;
    p->code = reply->code;
    p->index = p->step == PROBE_WRITING ? reply->index : 0;
}

static void on_grant(struct lock_call *call, enum err_code code, const char *why)
{
    struct probe *p = call->context;
    (void)why;
    p->is_waiting = false;
    p->code = code;
    p->holds_lock = code == ERR_OK;
    CHECK(code != ERR_OK || call->response.outcome == LOCK_GRANTED);
}

/* OPEN_SESSION needs no table. */
static void ask_to_write(struct probe *p)
{
    struct buf body = {0};
    wire_put_fixed64(&body, PB_OPEN_SESSION_NONCE, random_u64(&p->node->world->random));
    member_propose(p->node->member,
                   &(struct command){.kind = COMMAND_OPEN_SESSION,
                                     .body = buf_bytes(&body),
                                     .lease = p->holds_lock ? p->call.lease : 0},
                   &p->request);
    buf_deinit(&body);
}

static void ask(struct probe *p, enum probe_step step)
{
    p->step = step;
    p->is_waiting = true;
    p->request = (struct member_request){.done = on_reply, .is_impatient = p->holds_lock};
    switch (step) {
    case PROBE_LOCKING:
        p->lock = (struct lock){SHARED_KEY, 0, LOCK_SPACE_ADVISORY, LOCK_EXCLUSIVE};
        p->call = (struct lock_call){.done = on_grant,
                                     .context = p,
                                     .session = SESSION,
                                     .request = {&p->lock, 1, LOCK_WAIT, NULL}};
        member_lock(p->node->member, &p->call);
        break;
    case PROBE_READING:
        member_read(p->node->member, p->holds_lock, p->holds_lock ? p->call.response.index : 0,
                    &p->request);
        break;
    case PROBE_WRITING:
        ask_to_write(p);
        break;
    case PROBE_RESTING:
        PANIC("a rest is no request");
    }
}

static void release(struct probe *p)
{
    struct member *m = p->node->member;
    if (!p->holds_lock) {
        return;
    }
    if (p->step == PROBE_WRITING && p->code == ERR_UNKNOWN_OUTCOME) {
        member_give_up_lease(m, p->call.lease);
    }
    member_unlock(m, &(struct lock_release){p->call.lease, SESSION, p->index, &p->lock, 1});
    p->holds_lock = false;
}

static enum probe_event end(struct probe *p)
{
    struct world *w = p->node->world;
    world_say(w, "probe: %s at %s: %s after %" PRIu64 " ms", probe_kind_name(p->kind),
              p->node->name, err_name(p->code), (w->now_us - p->began_us) / WORLD_MS);
    release(p);
    p->step = PROBE_RESTING;
    p->next_us = w->now_us + (REST_MS * WORLD_MS);
    return p->code == ERR_OK ? PROBE_SUCCEEDED : PROBE_FAILED;
}

enum probe_event probe_run(struct probe *p)
{
    static const enum probe_step firsts[PROBE_KIND_COUNT] = {PROBE_WRITING, PROBE_READING,
                                                             PROBE_LOCKING};
    const struct node *n = p->node;
    uint64_t now_us = n->world->now_us;
    if (p->is_waiting || now_us < p->next_us || !n->up || n->paused) {
        return PROBE_NOTHING;
    }
    member_time(n->member, now_us / WORLD_MS);
    if (p->step == PROBE_RESTING) {
        p->began_us = now_us;
        p->index = 0;
        ask(p, firsts[p->kind]);
    } else if (p->code == ERR_UNAVAILABLE && !(p->holds_lock && p->step == PROBE_READING)) {
        p->next_us = now_us + (RETRY_MS * WORLD_MS);
        ask(p, p->step);
    } else if (p->code != ERR_OK || p->step == PROBE_WRITING || p->kind == PROBE_READ) {
        return end(p);
    } else {
        ask(p, p->step == PROBE_LOCKING ? PROBE_READING : PROBE_WRITING);
    }
    return PROBE_NOTHING;
}

void probe_stop(struct probe *p)
{
    if (!p->node->up) {
        CHECK(!p->is_waiting);
        return;
    }
    if (p->is_waiting && p->step == PROBE_LOCKING) {
        member_lock_cancel(p->node->member, &p->call);
    } else if (p->is_waiting) {
        member_cancel(p->node->member, &p->request);
        p->code = ERR_UNKNOWN_OUTCOME;
    }
    p->is_waiting = false;
    (void)end(p);
}
