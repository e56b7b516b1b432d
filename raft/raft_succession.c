/* SPDX-License-Identifier: Apache-2.0 */
/* Replaces a lost leader without waiting for libraft's random timers (safety-rules.md I).
 *
 * The voters campaign in turns, in the order of the configuration. The turns begin when the leader
 * is known to be dead, or has been silent for an election timeout. A node whose turn comes first
 * may have the shorter log, and two nodes may still split the vote. The better candidate then
 * campaigns at once. libraft's timers keep running, and take over when all of this has failed.
 *
 * This file decides only when an election begins. The rules for voting are unchanged. */
#include <inttypes.h>

#include "base/check.h"
#include "raft/raft_replica.h"

enum {
    DEAD_TURN_MS_MAX = 50, /* maximum spacing of turns after a leader's death */
    RETRIES_MAX = 4,       /* early retries of failed elections, until a leader is heard again */
};

/* --- turns --- */

/* How many voters campaign before 'id'. */
static unsigned place_of(const struct replica *r, uint64_t id)
{
    const struct configuration *c = raft_history_last(&r->history);
    CHECK(id != 0);
    unsigned place = 0;
    for (size_t i = 0; i < c->count && c->servers[i].id != id; i++) {
        const struct server *s = &c->servers[i];
        place += s->role == SERVER_VOTER && s->id != r->succession.leader ? 1 : 0;
    }
    CHECK(place <= LIMIT_VOTERS_MAX);
    return place;
}

/* The spacing of turns is half a heartbeat interval. A full interval covers a round trip and a
 * sync, but a vote request only needs to travel one way. */
static uint64_t turn_ms(const struct replica *r)
{
    CHECK(r->options.heartbeat_ms > 0);
    CHECK(r->election_ms > r->options.heartbeat_ms);
    return (r->options.heartbeat_ms + 1) / 2;
}

static bool is_voter(const struct replica *r)
{
    return configuration_is_voter(raft_history_last(&r->history), r->options.id);
}

/* Whether a candidate needs the votes of all voters but the lost leader. */
static bool needs_all_survivors(const struct replica *r)
{
    const struct configuration *c = raft_history_last(&r->history);
    CHECK(c->count <= LIMIT_NODES_MAX);
    return configuration_voters(c) <= 4;
}

static void plan(struct replica *r, enum raft_turn turn, uint64_t wait_ms)
{
    CHECK(turn != RAFT_TURN_NONE);
    CHECK(r->succession.leader != 0);
    CHECK(r->hard_term > 0);
    r->succession.turn = turn;
    r->succession.term = r->hard_term;
    r->succession.earliest_ms = r->now_ms + wait_ms;
}

/* Returns when this node's turn is due. It is recomputed because the timeouts can change
 * meanwhile. Even the first voter waits one turn, as the others may have heard the leader
 * slightly later. */
static uint64_t due_ms(const struct replica *r)
{
    const struct raft_succession *s = &r->succession;
    CHECK(s->turn != RAFT_TURN_NONE);
    CHECK(s->heard_ms <= r->now_ms);
    if (s->turn != RAFT_TURN_SILENT) {
        return s->earliest_ms;
    }
    uint64_t due = s->heard_ms + r->election_ms + (place_of(r, r->options.id) + 1) * turn_ms(r);
    return due > s->earliest_ms ? due : s->earliest_ms;
}

uint64_t raft_succession_deadline(const struct replica *r)
{
    CHECK(!r->stopped);
    uint64_t due = r->succession.turn == RAFT_TURN_NONE ? 0 : due_ms(r);
    return due > r->now_ms ? due : UINT64_MAX; /* an overdue turn waits for a sync, not a timer */
}

/* --- what is known of the leader --- */

void raft_succession_heard(struct replica *r)
{
    struct raft_succession *s = &r->succession;
    CHECK(r->leader_id != 0);
    CHECK(r->leader_id != r->options.id);
    CHECK(r->leader_heard_ms <= r->now_ms);
    s->leader = r->leader_id;
    s->heard_ms = r->now_ms;
    s->dead = false;
    s->retries_left = RETRIES_MAX;
    plan(r, RAFT_TURN_SILENT, 0);
}

bool raft_succession_hears_leader(const struct replica *r)
{
    CHECK(r->now_ms >= r->leader_heard_ms);
    CHECK(r->leader_id == 0 || r->leader_id == r->succession.leader);
    return r->leader_id != 0 && !r->succession.dead &&
           r->now_ms - r->succession.heard_ms < r->election_ms;
}

uint64_t replica_overdue_leader(const struct replica *r, uint64_t now_ms)
{
    const struct raft_succession *s = &r->succession;
    CHECK(now_ms >= s->heard_ms);
    CHECK(s->leader != r->options.id);
    uint64_t silent_ms = now_ms - s->heard_ms;
    uint64_t election_ms = r->options.election_ms;
    bool overdue = 2 * silent_ms >= election_ms && silent_ms < 2 * election_ms;
    return overdue && !r->leading ? s->leader : 0;
}

enum err_code raft_succession_leader_gone(struct replica *r, uint64_t id, struct err *e)
{
    CHECK(r->actions != NULL);
    if (r->core.state != RAFT_FOLLOWER || r->leader_id == 0) {
        return err_set(e, ERR_STATE, "this node follows no leader of its term");
    }
    if (id != 0 && id != r->leader_id) {
        return err_set(e, ERR_STATE, "%016" PRIx64 " leads no more", id);
    }
    if (!is_voter(r)) {
        return err_set(e, ERR_STATE, "this node has no vote");
    }
    CHECK(r->succession.leader == r->leader_id);
    uint64_t step_ms = turn_ms(r) < DEAD_TURN_MS_MAX ? turn_ms(r) : DEAD_TURN_MS_MAX;
    struct raft_succession *s = &r->succession;
    unsigned place = place_of(r, r->options.id);
    CHECK(s->denied_ms <= r->now_ms);
    /* A voter that learned of the death first has used its turn in vain. Among five voters it may
     * still win without us. */
    if (s->denied_id != 0 && r->now_ms - s->denied_ms <= step_ms &&
        place_of(r, s->denied_id) < place && needs_all_survivors(r)) {
        place--;
    }
    s->dead = true;
    plan(r, RAFT_TURN_DEAD, place * step_ms);
    return ERR_OK;
}

/* --- other candidates --- */

/* Above 0: our log is ahead of the candidate's. Below 0: it is behind. */
static int compare_logs(const struct replica *r, const struct raft_request_vote *request)
{
    uint64_t term = 0;
    (void)raft_term_at(r, r->log.last, &term); /* an empty log has term 0 */
    if (term != request->last_log_term) {
        return term > request->last_log_term ? 1 : -1;
    }
    return (r->log.last > request->last_log_index) - (r->log.last < request->last_log_index);
}

static void retry(struct replica *r, uint64_t turns)
{
    struct raft_succession *s = &r->succession;
    CHECK(s->retries_left <= RETRIES_MAX);
    CHECK(r->core.state != RAFT_LEADER);
    if (s->retries_left > 0 && (s->turn != RAFT_TURN_RETRY || s->term != r->hard_term)) {
        s->retries_left--;
        plan(r, RAFT_TURN_RETRY, turns * turn_ms(r));
    }
}

/* A rival campaigns in our term. Either may still win with the votes that are under way, unless it
 * needs the other's. */
static void meet_rival(struct replica *r, const struct raft_request_vote *request)
{
    CHECK(r->core.state == RAFT_CANDIDATE);
    CHECK(request->term >= r->hard_term);
    int ahead = compare_logs(r, request);
    bool is_earlier = place_of(r, r->options.id) < place_of(r, request->candidate_id);
    if (!request->pre_vote && (ahead > 0 || (ahead == 0 && is_earlier))) {
        retry(r, r->succession.dead && needs_all_survivors(r) ? 0 : 1);
    }
}

void raft_succession_asked(struct replica *r, const struct raft_request_vote *request)
{
    struct raft_succession *s = &r->succession;
    CHECK(!r->stopped);
    if (r->core.state == RAFT_LEADER || request->term < r->hard_term) {
        return;
    }
    if (raft_succession_hears_leader(r)) {
        s->denied_id = request->pre_vote ? request->candidate_id : 0;
        s->denied_ms = r->now_ms;
        return;
    }
    CHECK(request->candidate_id != r->options.id);
    int ahead = compare_logs(r, request);
    unsigned place = place_of(r, r->options.id);
    if (r->core.state == RAFT_CANDIDATE && !r->core.candidate_state.in_pre_vote) {
        meet_rival(r, request);
    } else if (ahead > 0) {
        /* Our log is better, so plan a campaign, but do not disturb an election that can
         * succeed. If we have voted for a third node, wait for its result. With more than four
         * voters, the candidate can win without us and the lost leader, so give it one more
         * turn. Otherwise its turn is over. */
        bool may_win = !needs_all_survivors(r);
        unsigned turns_over = place_of(r, request->candidate_id) < place ? 1 : 0;
        if (r->leader_id != 0 || r->hard_vote == 0) {
            retry(r, may_win ? place + 1 : place - turns_over);
        }
    } else if (request->pre_vote && s->turn != RAFT_TURN_NONE) {
        /* The candidate needs time to sync its term before it asks for the vote itself. */
        uint64_t until_ms = r->now_ms + r->options.heartbeat_ms;
        s->earliest_ms = until_ms > s->earliest_ms ? until_ms : s->earliest_ms;
    }
}

/* --- campaigning --- */

/* The limit matters, because only this node's log may be complete. Having denied a candidate for
 * its log already shows that. */
bool raft_succession_holds_back(const struct replica *r)
{
    const struct raft_succession *s = &r->succession;
    uint64_t since_ms = s->heard_ms > s->led_ms ? s->heard_ms : s->led_ms;
    CHECK(since_ms <= r->now_ms);
    CHECK(s->retries_left <= RETRIES_MAX);
    bool has_denied = s->leader != 0 && s->retries_left < RETRIES_MAX;
    return s->is_shunned && !has_denied &&
           r->now_ms - since_ms < (uint64_t)RAFT_SHUNNED_ELECTIONS * r->options.election_ms;
}

/* Injects a TimeoutNow message in the dead leader's name. The election then starts without a
 * pre-vote, and nodes that still follow that leader vote too. The usual term and log checks
 * apply. */
static void take_over(struct replica *r, uint64_t last_term)
{
    CHECK(r->leader_id != 0);
    CHECK(last_term > 0);
    CHECK(r->core.state == RAFT_FOLLOWER);
    CHECK(raft_follow_is_settled(r));
    char address[RAFT_CORE_ADDRESS_SIZE];
    raft_core_address(r->leader_id, address);
    struct raft_message m = {.type = RAFT_TIMEOUT_NOW};
    m.server_id = r->leader_id;
    m.server_address = address;
    m.timeout_now.term = r->hard_term;
    m.timeout_now.last_log_index = r->log.last;
    m.timeout_now.last_log_term = last_term;
    struct raft_input input = {.event = {.type = RAFT_RECEIVE}};
    input.event.receive.message = &m;
    int rv = raft_update_step(r, &input);
    CHECK(rv == 0 || r->stopped);
}

/* Ends libraft's timer now. A pre-vote follows, which disturbs no leader that a majority hears. */
static void ask_for_pre_votes(struct replica *r)
{
    CHECK(r->core.state != RAFT_LEADER);
    CHECK(raft_follow_is_settled(r));
    CHECK(is_voter(r));
    if (r->core.state == RAFT_FOLLOWER) {
        r->core.follower_state.randomized_election_timeout = 0;
    } else {
        r->core.candidate_state.randomized_election_timeout = 0;
        r->core.election_timer_start = r->now_ms; /* G18 may have moved it ahead */
    }
    raft_guard_candidate(&r->guards, &r->core);
    struct raft_input input = {.event = {.type = RAFT_TIMEOUT}};
    int rv = raft_update_step(r, &input);
    CHECK(rv == 0 || r->stopped);
}

/* Limits how often the pre-vote is skipped. A live leader whose port refuses connections looks
 * dead, and must not be deposed again and again. */
static bool may_take_over(const struct replica *r)
{
    const struct raft_succession *s = &r->succession;
    CHECK(s->took_over_ms <= r->now_ms);
    uint64_t pause_ms = (uint64_t)RAFT_GONE_ELECTIONS * r->options.election_ms;
    return s->dead && r->core.state == RAFT_FOLLOWER && r->leader_id != 0 &&
           (s->took_over_ms == 0 || r->now_ms - s->took_over_ms >= pause_ms);
}

void raft_succession_settle(struct replica *r)
{
    struct raft_succession *s = &r->succession;
    CHECK(!r->stopped);
    if (s->turn == RAFT_TURN_NONE) {
        return;
    }
    CHECK(s->term <= r->hard_term);
    uint64_t due = due_ms(r);
    if (r->core.state == RAFT_LEADER || r->hard_term != s->term ||
        r->now_ms >= due + r->options.election_ms) {
        s->turn = RAFT_TURN_NONE;
        return;
    }
    uint64_t last_term = 0;
    if (r->now_ms < due || !raft_follow_is_settled(r) ||
        !raft_term_at(r, r->log.last, &last_term)) {
        return;
    }
    s->turn = RAFT_TURN_NONE;
    if (!is_voter(r) || !raft_loss_may_campaign(r) || raft_follow_alone(r) ||
        raft_succession_holds_back(r)) {
        return;
    }
    if (may_take_over(r)) {
        s->took_over_ms = r->now_ms;
        take_over(r, last_term);
    } else {
        ask_for_pre_votes(r);
    }
}
