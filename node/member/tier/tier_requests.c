/* SPDX-License-Identifier: Apache-2.0 */
/* Serves the administrators' tiering requests (member_tier.h) on the leader. A follower forwards a
 * request encoded as: kind u8 | claim u64 */
#include <inttypes.h>

#include "node/member/member_access.h"
#include "node/member/member_internal.h"
#include "node/member/tier/tier_mover.h"

enum request_kind { REQUEST_MOVE = 1, REQUEST_DISMISS };

enum {
    REQUESTS_MAX = 64,
    PATIENCE_RETRIES = 10, /* a request fails after being blocked for this many times retry_ms */
};

/* Checks that the claim can be dismissed. An already dismissed claim passes, so that the request
 * can be retried. */
static enum err_code check_claim(const struct member *m, uint64_t claim, struct err *e)
{
    const struct tier_claimer *c = &m->tier->deleter.claimer;
    struct version *v = tsdb_tier_pin(m->db);
    const struct tier_claim *known = tier_state_find_claim(tier_state_of(v), claim);
    bool is_foreign = known != NULL && known->is_dismissed;
    bool has_keys = tier_has_keys(tier_state_of(v));
    version_unpin(v);
    for (size_t i = 0; i < c->foreign_count; i++) {
        is_foreign |= c->foreign[i] == claim;
    }
    if (is_foreign) {
        return ERR_OK;
    }
    return has_keys && c->listed_ms == 0
               ? err_set(e, ERR_UNAVAILABLE, "the leader has not listed the claims yet; retry")
               : err_set(e, ERR_NOT_FOUND, "pg_stat_tier lists no foreign claim %016" PRIx64,
                         claim);
}

static void serve(struct member *m, enum request_kind kind, uint64_t claim,
                  struct member_request *r)
{
    struct request_list *list =
        kind == REQUEST_MOVE ? &m->tier_requests.moves : &m->tier_requests.dismissals;
    if (!member_admit_admin(m, kind == REQUEST_MOVE ? "move cold data" : "dismiss a claim", "",
                            r)) {
        return;
    }
    struct err e;
    tier_mover_follow_term(m);
    if (m->tier->term == 0) {
        member_reply_error(r, ERR_UNAVAILABLE, "no leader is ready for tiering; retry");
    } else if (list->count == REQUESTS_MAX) {
        member_reply_error(r, ERR_FULL, "too many requests wait for tiering");
    } else if (m->options.tier.stores == NULL) {
        member_reply_error(r, ERR_STATE, "%s " TIER_NO_STORE_TEXT, member_hard(m)->name);
    } else if (kind == REQUEST_DISMISS && check_claim(m, claim, &e) != ERR_OK) {
        member_reply_error(r, e.code, "%s", e.text);
    } else {
        r->index = m->applied_index + 1;
        r->token = claim;
        r->held_ms = m->now_ms;
        r->peer = m->tier->counters.cooled_count;
        request_list_push(list, r);
        member_checkpoint_need(m, r->index);
        m->tier->is_used = true;
        tier_mover_wake(m);
    }
}

static void ask(struct member *m, enum request_kind kind, uint64_t claim, struct member_request *r)
{
    member_start_request(m, r);
    if (m->state != MEMBER_RUNNING || member_is_leader(m)) {
        serve(m, kind, claim, r);
        return;
    }
    struct buf request = {0};
    buf_put_u8(&request, (uint8_t)kind);
    buf_put_u64(&request, claim);
    member_forward_tier(m, buf_bytes(&request), r);
    buf_deinit(&request);
}

void member_tier_now(struct member *m, struct member_request *r)
{
    ask(m, REQUEST_MOVE, 0, r);
}

void member_tier_dismiss(struct member *m, uint64_t claim, struct member_request *r)
{
    ask(m, REQUEST_DISMISS, claim, r);
}

void tier_requests_take(struct member *m, struct bytes request, struct member_request *r)
{
    struct cursor in = cursor_of(request);
    uint8_t kind = cursor_u8(&in);
    uint64_t claim = cursor_u64(&in);
    if (!cursor_done(&in) || (kind != REQUEST_MOVE && kind != REQUEST_DISMISS)) {
        member_reply_error(r, ERR_INVALID, "the request for tiering is malformed");
        return;
    }
    serve(m, (enum request_kind)kind, kind == REQUEST_MOVE ? 0 : claim, r);
}

void tier_requests_fail(struct member *m)
{
    const char *text = "the leader has changed or is stopping; retry";
    member_reply_list(&m->tier_requests.moves, ERR_UNAVAILABLE, text);
    member_reply_list(&m->tier_requests.dismissals, ERR_UNAVAILABLE, text);
}

/* --- waiting --- */

static bool has_moved(const struct member *m, const struct member_request *r,
                      struct tier_blocker *b)
{
    const struct tier_mover *t = m->tier;
    const struct tier_survey *s = &t->surveyor.last;
    *b = t->found[t->found[TIER_COOLING].cause != TIER_UNBLOCKED ? TIER_COOLING : TIER_THAWING];
    return s->is_thorough && s->checkpoint_index >= r->index && s->index_pending > r->index &&
           s->due.damaged_count == 0 && !tier_cause_is_firm(b->cause) &&
           s->thaws.all.count + s->thawed.count + s->borrowed.all.count == 0;
}

static void block_for_files(const struct tier_member *who, uint64_t index, struct tier_blocker *b)
{
    tier_member_block(who, b);
    for (size_t i = 0; who->report != NULL && i < who->report->notes.count; i++) {
        if ((who->report->notes.items[i].facts & TIER_FACT_DAMAGED) != 0) {
            tier_block(b, TIER_DAMAGED, who->name,
                       "%s keeps the file of a cold part whose objects are damaged", who->name);
        }
    }
    if (who->report != NULL && who->report->needed_index < index) {
        tier_block(b, TIER_MEMBER_NEEDS, who->name,
                   "the parts are cold, but %s keeps their files because it lags, or for a long "
                   "query, transaction, backup or snapshot transfer",
                   who->name);
    }
}

static bool are_files_gone(const struct member *m, uint64_t index, struct tier_blocker *b)
{
    bool are_gone = true;
    for (size_t i = 0; i < m->tier->member_count && index > 0; i++) {
        const struct tier_member *who = &m->tier->members[i];
        if (who->is_connected && !who->is_read_replica &&
            (who->report == NULL || who->report->files_index < index)) {
            are_gone = false;
            block_for_files(who, index, b);
        }
    }
    return are_gone;
}

/* Fails a blocked request. If the store is at fault, result.cold tells the caller that another
 * leader would fail too. */
static void reply_blocked(struct member_request *r, const struct tier_blocker *b)
{
    bool store_fails = b->cause == TIER_STORE_FAILS;
    struct err e;
    (void)err_set(&e, store_fails ? ERR_UNAVAILABLE : ERR_STATE, MEMBER_TIER_BLOCKED "%s", b->text);
    member_reply_with(
        r, &(struct member_reply){
               .code = e.code, .text = e.text, .leader = "", .result.cold = store_fails});
}

static void follow_move(struct member *m, struct member_request *r)
{
    struct tier_blocker b = {0};
    if (r->token == 0 && has_moved(m, r, &b)) {
        r->token = m->tier->surveyor.last.index_cooled + 1;
        b = (struct tier_blocker){0};
    }
    if (r->token != 0 && are_files_gone(m, r->token - 1, &b)) {
        request_list_remove(&m->tier_requests.moves, r);
        member_reply_result(r, &(struct tsdb_result){
                                   .index = m->applied_index,
                                   .rows = m->tier->counters.cooled_count - r->peer,
                               });
    } else if (b.cause == TIER_UNBLOCKED) {
        r->held_ms = m->now_ms;
    } else if (tier_cause_is_firm(b.cause) ||
               m->now_ms >= r->held_ms + PATIENCE_RETRIES * m->options.tier.retry_ms) {
        request_list_remove(&m->tier_requests.moves, r);
        reply_blocked(r, &b);
    }
}

static size_t count_dismissed(const struct tier_state *s)
{
    size_t count = 0;
    for (size_t i = 0; i < s->claim_count; i++) {
        count += s->claims[i].is_dismissed ? 1 : 0;
    }
    return count;
}

void tier_requests_tick(struct member *m)
{
    for (struct member_request *r = m->tier_requests.moves.first, *next; r != NULL; r = next) {
        next = r->next;
        follow_move(m, r);
    }
    for (struct member_request *r = m->tier_requests.dismissals.first, *next; r != NULL; r = next) {
        next = r->next;
        const struct tier_claim *claim = tier_state_find_claim(m->tier->state, r->token);
        if (claim != NULL && claim->index <= m->tier->index_durable) {
            request_list_remove(&m->tier_requests.dismissals, r);
            member_reply_ok(r, claim->index);
        } else if (claim == NULL && count_dismissed(m->tier->state) >= TIER_DISMISSED_MAX) {
            request_list_remove(&m->tier_requests.dismissals, r);
            member_reply_error(r, ERR_FULL,
                               "%d claims are dismissed already; remove the claim's object from "
                               "the store instead",
                               TIER_DISMISSED_MAX);
        }
    }
}
