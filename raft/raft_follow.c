/* SPDX-License-Identifier: Apache-2.0 */
/* Tracks how stale the applied state is, casts the votes that libraft cannot, and reports
 * snapshots and checkpoints to libraft. */
#include <inttypes.h>
#include <limits.h>

#include "base/check.h"
#include "raft/raft_actions.h"
#include "raft/raft_replica.h"

/* --- staleness of the applied state --- */

/* Timers and heartbeats normally arrive well within two election timeouts. After a longer gap,
 * queued messages may be just as old, so a ping round must complete before they prove freshness. */
void raft_follow_gap(struct replica *r, uint64_t since_ms, uint64_t now_ms)
{
    struct raft_round *round = &r->current.round;
    CHECK(now_ms >= since_ms);
    if (now_ms - since_ms <= 2 * (uint64_t)r->options.election_ms) {
        return;
    }
    r->round_number++;
    round->running = false;
    raft_round_begin(round, r->round_number, r->commit, now_ms);
    raft_round_answer(round, round->number, r->options.id);
    round->asked_ms = 0; /* no ping has been sent yet */
}

void raft_follow_heard(struct replica *r, uint64_t leader)
{
    CHECK(leader != 0);
    CHECK(leader != r->options.id);
    if (leader == r->leader_id) {
        raft_follow_gap(r, r->leader_heard_ms, r->now_ms);
    }
    r->leader_id = leader;
    r->leader_heard_ms = r->now_ms;
    raft_succession_heard(r);
}

void raft_follow_committed(struct replica *r, uint64_t term, uint64_t index)
{
    CHECK(r->leader_id != 0);
    CHECK(term == raft_current_term(&r->core));
    struct raft_current *c = &r->current;
    r->commit_heard = index > r->commit_heard ? index : r->commit_heard;
    /* Keep the earlier target until it is applied. Under load, a moving target would never be
     * reached. */
    if (c->next_index == 0 && !c->round.running) {
        c->next_index = index;
        c->next_term = term;
        c->next_ms = r->now_ms;
    }
}

/* Advances the ping round after a gap, during which another leader may have been elected. A
 * leader needs responses from a majority of the voters, and a follower from its leader. Messages
 * that follow a response were sent after the gap. */
static void settle_gap(struct replica *r)
{
    struct raft_round *round = &r->current.round;
    CHECK(round->running);
    CHECK(r->leader_id != r->options.id);
    if (r->leading ? raft_lead_has_majority(r, round) : raft_round_has(round, r->leader_id)) {
        round->running = false;
    } else if (r->now_ms - round->asked_ms >= r->options.heartbeat_ms) {
        round->asked_ms = r->now_ms;
        if (r->leading) {
            raft_lead_ask(r, round, false);
        } else if (r->leader_id != 0) {
            raft_lead_ping(r, r->leader_id, round);
        }
    }
}

/* Updates the time at which the applied state was last known to be current. A leader's commit
 * index covers all acknowledged writes only once an entry of its own term is committed. An
 * earlier commit index proves nothing, on the leader or on a follower. */
void raft_follow_current(struct replica *r)
{
    struct raft_current *c = &r->current;
    CHECK(r->actions != NULL);
    CHECK(c->ms <= r->now_ms);
    if (c->round.running) {
        settle_gap(r);
    }
    if (raft_lead_ready(r) && r->applied >= r->lead_index && !c->round.running) {
        *c = (struct raft_current){.known = true, .ms = r->now_ms};
    } else if (c->next_index != 0 && r->applied >= c->next_index) {
        CHECK(c->next_term > 0);
        CHECK(c->next_ms >= c->ms);
        uint64_t term = 0;
        bool current = raft_term_at(r, c->next_index, &term) && term == c->next_term;
        c->known = c->known || current;
        c->ms = current ? c->next_ms : c->ms;
        c->next_index = 0;
    }
}

uint64_t replica_age_ms(const struct replica *r, uint64_t now_ms)
{
    CHECK(r->current.known || r->current.ms == 0);
    CHECK(now_ms >= r->current.ms);
    return r->current.known ? now_ms - r->current.ms : UINT64_MAX;
}

/* --- votes that libraft does not cast: a sole voter's vote for itself (G16), and the vote of a
 * server that does not yet know of its promotion (safety-rules.md B5) --- */

bool raft_follow_is_settled(const struct replica *r)
{
    CHECK(r->durable <= r->log.last);
    CHECK(r->append_count <= r->append_capacity);
    return !r->installing && r->append_count == 0 && r->durable == r->log.last;
}

static void reply_to_vote(struct replica *r, const struct raft_request_vote *request)
{
    CHECK(request->candidate_id != r->options.id);
    CHECK(request->pre_vote || request->term == r->hard_term);
    struct raft_packet p = {.kind = RAFT_MESSAGE_CORE};
    p.core.type = RAFT_REQUEST_VOTE_RESULT;
    p.core.server_id = request->candidate_id;
    p.core.request_vote_result = (struct raft_request_vote_result){
        .version = RAFT_MESSAGE_VOTE_VERSION,
        .term = request->term,
        .vote_granted = true,
        .pre_vote = request->pre_vote,
        .features = RAFT_MESSAGE_FEATURES,
    };
    raft_send_packet(r, request->candidate_id, &p);
}

/* Restarts libraft with a new term and vote, because it accepts a vote only at startup. Nothing
 * is lost, because the whole log is durable at this point. */
static void start_anew(struct replica *r, uint64_t term, uint64_t voted_for)
{
    CHECK(r->core.state == RAFT_FOLLOWER);
    CHECK(term > r->hard_term || (term == r->hard_term && r->hard_vote == 0));
    raft_close(&r->core, NULL);
    r->leader_id = 0;
    r->leader_heard_ms = 0;
    int rv = raft_update_start(r, term, voted_for);
    CHECK(rv == 0 || r->stopped);
    for (size_t i = 0; i < r->history.count && !r->stopped; i++) {
        const struct configuration *c = &r->history.items[i];
        if (c->count > 0 && c->index <= r->apply_given) {
            raft_update_tell(r, c);
        }
    }
}

bool raft_follow_alone(struct replica *r)
{
    const struct configuration *c = raft_history_last(&r->history);
    CHECK(!r->stopped);
    if (r->core.state != RAFT_FOLLOWER || !raft_guard_alone(&r->guards, c, r->options.id)) {
        return false;
    }
    if (raft_follow_is_settled(r)) {
        start_anew(r, r->hard_term + 1, r->options.id);
        CHECK(r->core.state == RAFT_LEADER || r->stopped);
    }
    return true;
}

bool raft_follow_vote(struct replica *r, const struct raft_packet *p)
{
    const struct raft_request_vote *request = &p->core.request_vote;
    CHECK(p->core.type == RAFT_REQUEST_VOTE);
    CHECK(request->candidate_id == p->core.server_id);
    struct raft_guard_voter self = {
        .knows_itself = configuration_is_voter(raft_history_last(&r->history), r->options.id) ||
                        r->core.state != RAFT_FOLLOWER,
        .settled = raft_follow_is_settled(r),
        .hears_leader = raft_succession_hears_leader(r),
        .term = r->hard_term,
        .voted_for = r->hard_vote,
        .last_index = r->log.last,
    };
    if (r->log.last > 0 && !raft_term_at(r, r->log.last, &self.last_term)) {
        return false;
    }
    if (raft_guard_unaware(&r->guards, &self, request) != RAFT_VOTE_GRANT) {
        return false;
    }
    if (!request->pre_vote && (request->term > r->hard_term || r->hard_vote == 0)) {
        start_anew(r, request->term, request->candidate_id);
    }
    if (!r->stopped) {
        reply_to_vote(r, request);
    }
    return true;
}

/* --- snapshots --- */

enum err_code raft_follow_installed(struct replica *r, const struct event *event, struct err *e)
{
    CHECK(event->type == EVENT_INSTALLED);
    if (!r->installing || event->index != r->install.index || event->term != r->install.term) {
        return err_set(e, ERR_STATE, "snapshot %" PRIu64 " is not being installed", event->index);
    }
    CHECK(r->log.last == r->install.index);
    r->installing = false;
    r->snapshot = r->install;
    r->durable = r->snapshot.index;
    r->apply_given = r->snapshot.index;
    r->applied = r->snapshot.index;
    r->commit = r->commit > r->snapshot.index ? r->commit : r->snapshot.index;
    r->told = r->snapshot.configuration.index;
    raft_history_reset(&r->history, &r->snapshot.configuration);
    struct action *a = raft_actions_put(r->actions, ACTION_CONFIGURATION);
    raft_actions_configuration(a, &r->snapshot.configuration);
    a->index = r->snapshot.configuration.index;

    struct raft_input input = {.event = {.type = RAFT_PERSISTED_SNAPSHOT}};
    struct raft_snapshot_metadata *metadata = &input.event.persisted_snapshot.metadata;
    metadata->index = r->snapshot.index;
    metadata->term = r->snapshot.term;
    metadata->configuration_index = r->snapshot.configuration.index;
    raft_core_configuration(&r->snapshot.configuration, &metadata->configuration);
    input.event.persisted_snapshot.last = true;
    int rv = raft_update_step(r, &input);
    CHECK(rv == 0 || r->stopped);
    return ERR_OK;
}

/* Reports a checkpoint to libraft. Both libraft and r->log drop the entries up to 'cut'. */
static void tell_checkpoint(struct replica *r, const struct event *event, uint64_t cut)
{
    const struct configuration *c = raft_history_at(&r->history, event->index);
    CHECK(c->count > 0);
    CHECK(cut <= event->index);
    r->snapshot.index = event->index;
    r->snapshot.term = event->term;
    r->snapshot.configuration = *c;
    struct raft_input input = {.event = {.type = RAFT_SNAPSHOT}};
    input.event.snapshot.metadata.index = event->index;
    input.event.snapshot.metadata.term = event->term;
    input.event.snapshot.metadata.configuration_index = c->index;
    raft_core_configuration(c, &input.event.snapshot.metadata.configuration);
    input.event.snapshot.trailing = (unsigned)(event->index - cut);
    if (cut >= r->log.first) {
        raft_log_cut(&r->log, cut);
        struct action *a = raft_actions_put(r->actions, ACTION_CUT_OK);
        a->index = cut;
        bool known = raft_log_term(&r->log, cut, &a->term);
        CHECK(known);
    }
    raft_history_cut(&r->history, event->index);
    int rv = raft_update_step(r, &input);
    CHECK(rv == 0 || r->stopped);
}

enum err_code raft_follow_checkpoint(struct replica *r, const struct event *event, struct err *e)
{
    CHECK(event->type == EVENT_CHECKPOINT);
    if (event->index == 0 || event->term == 0 || event->cut > event->index ||
        event->index - event->cut > UINT_MAX) {
        return err_set(e, ERR_INVALID, "checkpoint at %" PRIu64 ", cut at %" PRIu64, event->index,
                       event->cut);
    }
    if (!r->installing && event->index > r->applied && event->index <= r->apply_given) {
        r->applied = event->index; /* a checkpoint implies that its entries are applied */
    }
    struct raft_guard_checkpoint check = {
        .index = event->index,
        .term = event->term,
        .snapshot_index = r->snapshot.index,
        .durable = r->durable,
        .applied = r->applied,
        .installing = r->installing,
    };
    if (!raft_guard_checkpoint(&r->guards, &r->log, &check)) {
        return ERR_OK; /* superseded by a snapshot install or a newer checkpoint */
    }
    const struct configuration *ours = raft_history_at(&r->history, event->index);
    if (event->configuration != NULL && event->configuration->index != ours->index) {
        return err_set(e, ERR_INVALID,
                       "checkpoint %" PRIu64 " holds configuration %" PRIu64 ", the log %" PRIu64,
                       event->index, event->configuration->index, ours->index);
    }
    CHECK(ours->count > 0);
    tell_checkpoint(r, event, event->cut);
    return ERR_OK;
}
