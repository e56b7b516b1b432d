/* SPDX-License-Identifier: Apache-2.0 */
/* Request lists, replies and deadlines. */
#include "node/member/member_request.h"

#include <stdio.h>

#include "node/member/member_internal.h"
#include "tsdb/access/access.h"
#include "tsdb/apply/loss_account.h"
#include "tsdb/series/series_limits.h"

/* --- lists --- */

void request_list_push(struct request_list *list, struct member_request *r)
{
    r->next = NULL;
    r->prev = list->last;
    if (list->last != NULL) {
        list->last->next = r;
    } else {
        list->first = r;
    }
    list->last = r;
    list->count++;
    list->held_size += r->held.size;
    r->phase = REQUEST_LISTED;
    r->list = list;
}

static void unlist(struct request_list *list, struct member_request *r)
{
    CHECK(r->phase == REQUEST_LISTED);
    CHECK(r->list == list);
    if (r->prev != NULL) {
        r->prev->next = r->next;
    } else {
        list->first = r->next;
    }
    if (r->next != NULL) {
        r->next->prev = r->prev;
    } else {
        list->last = r->prev;
    }
    list->count--;
    list->held_size -= r->held.size;
    r->phase = REQUEST_IDLE;
    r->list = NULL;
}

void request_list_remove(struct request_list *list, struct member_request *r)
{
    unlist(list, r);
    buf_deinit(&r->held);
}

struct member_request *request_list_find(const struct request_list *list, uint64_t token)
{
    struct member_request *r = list->first;
    while (r != NULL && r->token != token) {
        r = r->next;
    }
    return r;
}

/* --- replies --- */

/* Delivers a series limit error. Its text names the largest table, so that name is hidden from a
 * user who may not see the table. */
static void reply_without_table(struct member_request *r, struct member_reply reply)
{
    char text[ERR_TEXT_SIZE];
    (void)snprintf(text, sizeof text, "%s", reply.text);
    struct tsdb *db = member_tsdb(r->member);
    struct access *a = db != NULL ? tsdb_access(db) : NULL;
    struct catalog *c = db != NULL ? tsdb_catalog(db) : NULL;
    if (db == NULL || !access_is_admin(a, r->actor)) {
        const struct table *shown = db != NULL ? loss_account_shown_table(c, a, r->actor) : NULL;
        series_limits_hide_table(text, shown);
        series_limits_hide_table(reply.result.text, shown);
    }
    access_unref(a);
    catalog_unref(c);
    reply.text = text;
    r->done(r, &reply);
}

void member_reply_with(struct member_request *r, const struct member_reply *reply)
{
    CHECK(r->phase == REQUEST_IDLE);
    buf_deinit(&r->held);
    r->cold_refusals = 0;
    if (reply->code == ERR_FULL) {
        reply_without_table(r, *reply);
    } else {
        r->done(r, reply);
    }
}

void member_reply_refusal(struct member_request *r, const struct err *e)
{
    char address[LIMIT_ADDRESS_SIZE_MAX + 1];
    struct member_reply reply = {
        .code = e->code,
        .cause = e->cause,
        .text = e->text,
        .leader = member_leader_address(r->member, address),
    };
    member_reply_with(r, &reply);
}

void member_reply_error(struct member_request *r, enum err_code code, const char *format, ...)
{
    struct err e = {.code = code};
    va_list args;
    va_start(args, format);
    (void)vsnprintf(e.text, sizeof e.text, format, args);
    va_end(args);
    member_reply_refusal(r, &e);
}

void member_reply_lagging(struct member_request *r, const char *why)
{
    char address[LIMIT_ADDRESS_SIZE_MAX + 1];
    const struct member_reply reply = {.code = ERR_UNAVAILABLE,
                                       .text = why,
                                       .leader = member_leader_address(r->member, address),
                                       .lags = true};
    member_reply_with(r, &reply);
}

void member_reply_ok(struct member_request *r, uint64_t index)
{
    struct member_reply reply = {.code = ERR_OK, .text = "", .index = index, .leader = ""};
    member_reply_with(r, &reply);
}

void member_reply_result(struct member_request *r, const struct tsdb_result *result)
{
    struct member_reply reply = {
        .code = result->code,
        .cause = result->cause,
        .text = result->text,
        .index = result->index,
        .leader = "",
        .result = *result,
    };
    member_reply_with(r, &reply);
}

/* --- request lifecycle --- */

void member_note_deadline(uint64_t *next, const struct member_request *r)
{
    if (r->deadline_ms != 0 && (*next == 0 || r->deadline_ms < *next)) {
        *next = r->deadline_ms;
    }
}

void member_start_request(struct member *m, struct member_request *r)
{
    CHECK(r->done != NULL);
    r->member = m;
    r->phase = REQUEST_IDLE;
    r->slot = NULL;
    r->list = NULL;
    member_note_deadline(&m->requests.deadline_ms, r);
}

bool member_hold(struct request_list *list, const struct command *command, struct member_request *r)
{
    /* A single transaction may exceed the size limit, so an empty list accepts any size. */
    if (list->count >= LIMIT_HELD_COMMANDS ||
        (list->count > 0 && list->held_size + command->body.size > LIMIT_HELD_SIZE_MAX)) {
        return false;
    }
    if (r->held.size == 0) {
        command_put(&r->held, command);
    }
    request_list_push(list, r);
    return true;
}

static void propose_encoded(struct member *m, struct buf *encoded, bool is_new,
                            struct member_request *r)
{
    struct buf held = *encoded;
    *encoded = (struct buf){0};
    struct cursor c = cursor_of(buf_bytes(&held));
    struct command command;
    enum err_code code = command_next(&c, &command, NULL);
    CHECK(code == ERR_OK);
    /* For a transaction, the request owns the encoded bytes in whichever queue it waits. The reply
     * frees them. */
    if (command.kind == COMMAND_TRANSACTION) {
        r->held = held;
        held = (struct buf){0};
    }
    if (is_new) {
        member_propose(m, &command, r);
    } else {
        member_propose_checked(m, &command, NULL, r);
    }
    buf_deinit(&held);
}

void member_propose_encoded(struct member *m, struct buf *encoded, struct member_request *r)
{
    propose_encoded(m, encoded, true, r);
}

void member_propose_held(struct member *m, struct request_list *list)
{
    struct member_request *r = list->first;
    unlist(list, r);
    propose_encoded(m, &r->held, false, r);
}

bool member_request_is_late(const struct member *m, const struct member_request *r)
{
    return r->deadline_ms != 0 && r->deadline_ms <= m->now_ms;
}

void member_cancel(struct member *m, struct member_request *r)
{
    CHECK(r->member == m);
    switch ((enum request_phase)r->phase) {
    case REQUEST_IDLE:
        break;
    case REQUEST_BATCHED:
    case REQUEST_PROPOSED:
        *r->slot = NULL;
        r->slot = NULL;
        r->phase = REQUEST_IDLE;
        break;
    case REQUEST_LISTED:
        request_list_remove(r->list, r);
        break;
    }
}

void member_reply_list(struct request_list *list, enum err_code code, const char *text)
{
    while (list->first != NULL) {
        struct member_request *r = list->first;
        request_list_remove(list, r);
        member_reply_error(r, code, "%s", text);
    }
}

void member_expire_list(struct member *m, struct request_list *list, uint64_t *next)
{
    struct member_request *r = list->first;
    while (r != NULL) {
        struct member_request *after = r->next;
        if (member_request_is_late(m, r)) {
            request_list_remove(list, r);
            member_reply_error(r, ERR_DEADLINE, "the deadline passed");
        } else {
            member_note_deadline(next, r);
        }
        r = after;
    }
}

/* --- all lists --- */

/* The lists of struct member. A level change and a membership change keep
 * their requests in their own state. */
static const struct {
    size_t offset;
    bool may_take_effect; /* requests in this list may take effect even if the node stops now */
} lists[] = {
    {offsetof(struct member, forwarder.commands), true},
    {offsetof(struct member, handover.own.list), false},
    {offsetof(struct member, handover.of_peers.list), false},
    {offsetof(struct member, handover.reads), false},
    {offsetof(struct member, reads.confirming), false},
    {offsetof(struct member, reads.forwarded), false},
    {offsetof(struct member, reads.waiting), false},
    {offsetof(struct member, reads.syncing), false},
    {offsetof(struct member, schedule.requests), false},
    {offsetof(struct member, proposer.intake.waiting), false},
    {offsetof(struct member, proposer.memory.waiting), false},
    {offsetof(struct member, kept_waiting), false},
    {offsetof(struct member, proposer.recall.waiting), false},
    {offsetof(struct member, proposer.splitter.waiting), false},
    {offsetof(struct member, forwarder.status_requests), false},
    {offsetof(struct member, forwarder.cancels), false},
    {offsetof(struct member, locks.listings), false},
    {offsetof(struct member, leadership.transfers), true},
    {offsetof(struct member, tier_requests.moves), false},
    {offsetof(struct member, tier_requests.dismissals), true},
};

enum { LIST_COUNT = sizeof lists / sizeof lists[0] };

static struct request_list *list_at(struct member *m, size_t i)
{
    return (void *)((char *)m + lists[i].offset);
}

void member_reply_all(struct member *m, enum err_code code, const char *text)
{
    member_proposer_fail_all(m, code, text);
    for (size_t i = 0; i < LIST_COUNT; i++) {
        member_reply_list(list_at(m, i), lists[i].may_take_effect ? ERR_UNKNOWN_OUTCOME : code,
                          text);
    }
}

void member_expire(struct member *m)
{
    if (m->requests.deadline_ms == 0 || m->now_ms < m->requests.deadline_ms) {
        return;
    }
    uint64_t next = 0;
    member_proposer_expire(m, &next);
    member_level_expire(m, &next);
    for (size_t i = 0; i < LIST_COUNT; i++) {
        member_expire_list(m, list_at(m, i), &next);
    }
    m->requests.deadline_ms = next;
}

uint64_t member_next_token(struct member *m)
{
    return m->requests.token_next++;
}

void member_requests_open(struct member *m)
{
    /* Start with a random token, so that a response meant for the previous process matches no
     * request of this one. */
    m->requests.token_next = random_u64(&m->random) >> 1 | 1;
}

/* --- invariants --- */

static void check_list(const struct member *m, const struct request_list *list)
{
    const struct member_request *previous = NULL;
    size_t count = 0;
    size_t held_size = 0;
    for (const struct member_request *r = list->first; r != NULL; r = r->next) {
        CHECK(r->member == m);
        CHECK(r->list == list);
        CHECK(r->phase == REQUEST_LISTED);
        CHECK(r->prev == previous);
        /* The cached earliest deadline must cover this request, or member_expire() would miss
         * it. */
        CHECK(r->deadline_ms == 0 || m->requests.deadline_ms != 0);
        CHECK(r->deadline_ms == 0 || m->requests.deadline_ms <= r->deadline_ms);
        previous = r;
        count++;
        held_size += r->held.size;
    }
    CHECK(list->last == previous);
    CHECK(list->count == count);
    CHECK(list->held_size == held_size);
    CHECK(m->state != MEMBER_STOPPED || count == 0);
}

void member_requests_check(const struct member *m)
{
    for (size_t i = 0; i < LIST_COUNT; i++) {
        check_list(m, (const void *)((const char *)m + lists[i].offset));
    }
}
