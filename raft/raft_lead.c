/* SPDX-License-Identifier: Apache-2.0 */
/* The leader's work: proposals, the barrier entry of a new term, linearizable reads and
 * leadership transfer. */
#include <inttypes.h>

#include "base/check.h"
#include "base/mem.h"
#include "raft/raft_actions.h"
#include "raft/raft_replica.h"

uint64_t raft_lead_match(const struct replica *r, uint64_t id)
{
    CHECK(id != 0);
    if (id == r->options.id) {
        return r->durable;
    }
    raft_index match = 0;
    if (raft_match_index(&r->core, id, &match) != 0) {
        return 0;
    }
    CHECK(match <= r->log.last);
    return match;
}

bool raft_lead_ready(const struct replica *r)
{
    CHECK(r != NULL);
    if (!r->leading || r->core.state != RAFT_LEADER) {
        return false;
    }
    CHECK(r->lead_term == raft_current_term(&r->core));
    if (!raft_guard_is_on(&r->guards, RAFT_BARRIER_FIRST)) {
        return true;
    }
    return r->lead_index != 0 && raft_commit_index(&r->core) >= r->lead_index;
}

/* Submits entries to libraft. They must already have the next indexes and the current term. */
int raft_lead_propose(struct replica *r, struct entry *const *entries, size_t count)
{
    CHECK(count > 0);
    CHECK(entries[0]->index == r->log.last + 1);
    struct raft_core_entries core;
    raft_core_entries_init(&core, entries, count);
    struct raft_input input = {
        .event = {.type = RAFT_SUBMIT},
        .entries = entries,
        .count = count,
        .core = &core,
    };
    input.event.submit.entries = core.items;
    input.event.submit.n = (unsigned)count;
    int rv = raft_update_step(r, &input);
    CHECK(rv != 0 || r->log.last == entries[count - 1]->index);
    raft_core_entries_deinit(&core);
    return rv;
}

static enum err_code check_submit(const struct replica *r, const struct event *event, struct err *e)
{
    CHECK(event->count > 0);
    CHECK(event->entries != NULL);
    if (r->core.state != RAFT_LEADER || !r->leading) {
        return err_set(e, ERR_NOT_LEADER, "this node does not lead");
    }
    if (r->transfer.wanted || raft_transferee(&r->core) != 0) {
        return err_set(e, ERR_STATE, "leadership is being transferred");
    }
    uint64_t open = r->log.last - raft_commit_index(&r->core);
    if (open + event->count > LIMIT_UNCOMMITTED_ENTRIES) {
        return err_set(e, ERR_FULL, "%" PRIu64 " entries are not committed yet", open);
    }
    if (!raft_guard_submit(&r->guards, event->entries, event->count)) {
        return err_set(e, ERR_INVALID, "a change among other entries");
    }
    size_t bytes = r->log.bytes;
    for (size_t i = 0; i < event->count; i++) {
        enum entry_type type = event->entries[i]->type;
        if (type == ENTRY_BARRIER || (type == ENTRY_CHANGE && event->count == 1)) {
            return err_set(e, ERR_INVALID, "only commands are submitted");
        }
        bytes += raft_log_entry_bytes(event->entries[i]);
    }
    if (bytes > r->options.cache_size_max + LIMIT_UNAPPLIED_SIZE_MAX) {
        return err_set(e, ERR_FULL, "%zu bytes are not applied yet", r->log.bytes);
    }
    return ERR_OK;
}

enum err_code raft_lead_submit(struct replica *r, struct event *event, struct err *e)
{
    CHECK(event->type == EVENT_SUBMIT);
    enum err_code code = check_submit(r, event, e);
    if (code != ERR_OK) {
        return code;
    }
    for (size_t i = 0; i < event->count; i++) {
        event->entries[i]->index = r->log.last + 1 + i;
        event->entries[i]->term = raft_current_term(&r->core);
    }
    int rv = raft_lead_propose(r, event->entries, event->count);
    CHECK(rv != 0 || r->log.last == event->entries[event->count - 1]->index);
    return rv == 0 ? ERR_OK : err_set(e, ERR_STATE, "the consensus core refuses the entries");
}

/* Starts leading, and ensures that the new term has an entry to commit. libraft appends a
 * barrier itself only if its log extends past its commit index. */
void raft_lead_begin(struct replica *r)
{
    uint64_t term = raft_current_term(&r->core);
    uint64_t last_term = 0;
    CHECK(!r->leading);
    CHECK(r->core.state == RAFT_LEADER);
    r->leading = true;
    r->lead_term = term;
    r->lead_index = 0;
    if (raft_log_term(&r->log, r->log.last, &last_term) && last_term == term) {
        r->lead_index = raft_log_term_first(&r->log, r->log.last);
        return;
    }
    struct entry *barrier = entry_new(ENTRY_BARRIER, r->log.last + 1, term, (struct bytes){0});
    int rv = raft_lead_propose(r, &barrier, 1);
    CHECK(rv == 0 || r->stopped);
    r->lead_index = barrier->index;
    entry_unref(barrier);
}

static void fail_reads(struct replica *r)
{
    struct raft_reads *reads = &r->reads;
    CHECK(r->actions != NULL);
    for (size_t i = 0; i < reads->served_count; i++) {
        raft_actions_put(r->actions, ACTION_READ_FAILED)->token = reads->served[i];
    }
    for (size_t i = 0; i < reads->waiting_count; i++) {
        raft_actions_put(r->actions, ACTION_READ_FAILED)->token = reads->waiting[i];
    }
    reads->served_count = 0;
    reads->waiting_count = 0;
    reads->round.running = false;
    CHECK(reads->waiting_capacity + reads->served_capacity <= 4 * (size_t)LIMIT_READS_WAITING);
}

void raft_lead_end(struct replica *r)
{
    CHECK(r->leading);
    if (r->lead_index == 0 || r->commit < r->lead_index) {
        raft_elect_longer(r, RAFT_ELECTION_MS);
    }
    r->leading = false;
    r->succession.led_ms = r->now_ms;
    r->lead_index = 0;
    r->transfer.wanted = false;
    for (size_t i = 0; i < r->peer_count; i++) {
        r->peers[i].match_before_link = 0;
        r->peers[i].announce_ms = 0;
        raft_send_lost(&r->peers[i]);
        r->peers[i].feed = (struct raft_feed){0};
        r->peers[i].stores = (struct raft_store_times){0};
        r->peers[i].transfer = (struct raft_guard_transfer){0};
    }
    fail_reads(r);
    raft_change_fail(r, "this node does not lead any more");
    CHECK(!r->change.wanted);
}

/* libraft has no event for this, so it gets a reply of a higher term in a member's name. */
enum err_code raft_lead_step_down(struct replica *r, struct err *e)
{
    const struct configuration *c = raft_history_last(&r->history);
    CHECK(!r->stopped);
    if (r->core.state != RAFT_LEADER) {
        return err_set(e, ERR_NOT_LEADER, "this node does not lead");
    }
    size_t other = c->servers[0].id == r->options.id ? 1 : 0;
    if (other >= c->count) {
        return err_set(e, ERR_STATE, "no other node could lead");
    }
    char address[RAFT_CORE_ADDRESS_SIZE];
    raft_core_address(c->servers[other].id, address);
    struct raft_message m = {.type = RAFT_APPEND_ENTRIES_RESULT,
                             .server_id = c->servers[other].id,
                             .server_address = address};
    m.append_entries_result.version = RAFT_MESSAGE_RESULT_VERSION;
    m.append_entries_result.term = raft_current_term(&r->core) + 1;
    struct raft_input input = {.event = {.type = RAFT_RECEIVE}};
    input.event.receive.message = &m;
    int rv = raft_update_step(r, &input);
    CHECK(rv == 0 || r->stopped);
    CHECK(r->core.state == RAFT_FOLLOWER || r->stopped);
    return ERR_OK;
}

/* --- reads --- */

void raft_lead_ping(struct replica *r, uint64_t id, const struct raft_round *round)
{
    struct raft_packet ping = {.kind = RAFT_MESSAGE_PING};
    CHECK(round->running);
    CHECK(round->number > 0);
    ping.term = raft_current_term(&r->core);
    ping.round = round->number;
    raft_send_packet(r, id, &ping);
}

void raft_lead_ask(struct replica *r, const struct raft_round *round, bool all)
{
    const struct configuration *c = raft_history_last(&r->history);
    CHECK(round->running);
    CHECK(r->leading);
    for (size_t i = 0; i < c->count; i++) {
        uint64_t id = c->servers[i].id;
        if (id == r->options.id || raft_round_has(round, id) ||
            (!all && c->servers[i].role != SERVER_VOTER)) {
            continue;
        }
        raft_lead_ping(r, id, round);
    }
}

void raft_lead_pong(struct replica *r, uint64_t sender, uint64_t term, uint64_t round)
{
    CHECK(sender != 0);
    CHECK(sender != r->options.id);
    if (term != raft_current_term(&r->core)) {
        return;
    }
    raft_round_answer(&r->current.round, round, sender);
    if (!r->leading || term != r->lead_term) {
        return;
    }
    raft_round_answer(&r->reads.round, round, sender);
    raft_round_answer(&r->change.round, round, sender);
    struct raft_peer *peer = raft_peer_find(r, sender);
    if (peer != NULL && peer->loss_round == round) {
        peer->loss_round = 0;
    }
}

enum err_code raft_lead_read(struct replica *r, const struct event *event, struct err *e)
{
    CHECK(event->type == EVENT_READ);
    CHECK(!r->stopped);
    if (!r->leading || r->core.state != RAFT_LEADER) {
        return err_set(e, ERR_NOT_LEADER, "this node does not lead");
    }
    if (!raft_lead_ready(r)) {
        return err_set(e, ERR_STATE, "no entry of this leader's term is committed yet");
    }
    struct raft_peer *peer = event->id == 0 ? NULL : raft_peer_find(r, event->id);
    if (peer != NULL) {
        peer->reads = true;
    }
    return raft_reads_add(&r->reads, event->token, e);
}

enum err_code raft_lead_commit_wanted(struct replica *r, const struct event *event, struct err *e)
{
    CHECK(event->type == EVENT_COMMIT_WANTED);
    CHECK(!r->stopped);
    if (!r->leading || r->core.state != RAFT_LEADER) {
        return err_set(e, ERR_NOT_LEADER, "this node does not lead");
    }
    struct raft_peer *peer = raft_peer_find(r, event->id);
    if (peer == NULL || event->index > r->commit) {
        return err_set(e, ERR_INVALID, "no such peer, or the entry is not committed");
    }
    raft_send_commit(r, peer, event->index);
    return ERR_OK;
}

bool raft_lead_has_majority(const struct replica *r, const struct raft_round *round)
{
    CHECK(round->running);
    CHECK(round->id_count <= LIMIT_NODES_MAX);
    if (!raft_guard_is_on(&r->guards, RAFT_READS)) {
        return true;
    }
    return configuration_has_majority(raft_history_last(&r->history), round->ids, round->id_count);
}

/* Sends the commit index to the peers with pending reads. A follower cannot serve its read until
 * it knows that 'index' is committed. */
static void tell_readers(struct replica *r, uint64_t index)
{
    CHECK(r->leading);
    CHECK(r->peer_count <= LIMIT_NODES_MAX);
    for (size_t i = 0; i < r->peer_count; i++) {
        struct raft_peer *peer = &r->peers[i];
        if (peer->reads) {
            raft_send_commit(r, peer, index);
        }
        /* It may have another read queued. */
        peer->reads = peer->reads && r->reads.waiting_count > 0;
    }
}

static void settle_reads(struct replica *r)
{
    struct raft_reads *reads = &r->reads;
    CHECK(r->leading);
    while (reads->round.running || (reads->waiting_count > 0 && raft_lead_ready(r))) {
        struct raft_round *round = &reads->round;
        if (!round->running) {
            r->round_number++;
            raft_reads_begin(reads, r->round_number, r->commit, r->now_ms);
            CHECK(round->index >= r->lead_index);
            raft_round_answer(round, round->number, r->options.id);
            raft_lead_ask(r, round, false);
        }
        if (!raft_lead_has_majority(r, round)) {
            break;
        }
        for (size_t i = 0; i < reads->served_count; i++) {
            struct action *a = raft_actions_put(r->actions, ACTION_READ_READY);
            a->token = reads->served[i];
            a->index = round->index;
        }
        reads->served_count = 0;
        round->running = false;
        tell_readers(r, round->index);
    }
    if (reads->round.running && r->now_ms - reads->round.asked_ms >= r->options.heartbeat_ms) {
        reads->round.asked_ms = r->now_ms;
        raft_lead_ask(r, &reads->round, false);
    }
}

/* --- transfer --- */

/* Returns the recently heard voter with the highest match index, other than this node, or 0. */
static uint64_t best_target(const struct replica *r)
{
    const struct configuration *c = raft_history_last(&r->history);
    uint64_t best = 0;
    uint64_t best_match = 0;
    CHECK(c->count > 0);
    for (size_t i = 0; i < c->count; i++) {
        uint64_t match = 0;
        uint64_t silent_ms = 0;
        uint64_t id = c->servers[i].id;
        if (c->servers[i].role != SERVER_VOTER || id == r->options.id ||
            !replica_peer(r, id, &match, &silent_ms) || silent_ms >= r->options.election_ms) {
            continue;
        }
        if (best == 0 || match > best_match) {
            best = id;
            best_match = match;
        }
    }
    CHECK(best != r->options.id);
    return best;
}

/* Times the newest entry at each peer that is not being timed. */
static void time_stores(struct replica *r)
{
    CHECK(r->leading);
    CHECK(r->peer_count <= LIMIT_NODES_MAX);
    for (size_t i = 0; i < r->peer_count; i++) {
        struct raft_store_times *s = &r->peers[i].stores;
        uint64_t match = raft_lead_match(r, r->peers[i].id);
        if (s->index != 0 && match >= s->index) {
            CHECK(s->since_ms <= r->now_ms);
            *s = (struct raft_store_times){.last_ms = r->now_ms - s->since_ms,
                                           .before_ms = s->last_ms};
        }
        if (s->index == 0 && match < r->log.last) {
            s->index = r->log.last;
            s->since_ms = r->now_ms;
        }
    }
}

/* The successor must catch up and store its term before this node learns that it campaigns. A write
 * that is accepted earlier would make it lose the election. */
static uint64_t transfer_limit_ms(struct replica *r, uint64_t target)
{
    enum { SYNCS = 4 };
    const struct raft_peer *peer = raft_peer_find(r, target);
    uint64_t election_ms = r->options.election_ms;
    uint64_t store_ms = peer != NULL ? peer->stores.last_ms : 0;
    CHECK(r->leading);
    CHECK(election_ms > r->options.heartbeat_ms);
    store_ms = store_ms < election_ms ? store_ms : election_ms;
    return (RAFT_TRANSFER_ELECTIONS * election_ms) +
           (store_ms > r->options.heartbeat_ms ? SYNCS * store_ms : 0);
}

enum err_code raft_lead_transfer(struct replica *r, uint64_t target, struct err *e)
{
    const struct configuration *c = raft_history_last(&r->history);
    CHECK(!r->stopped);
    if (!r->leading || r->core.state != RAFT_LEADER) {
        return err_set(e, ERR_NOT_LEADER, "this node does not lead");
    }
    if (r->transfer.wanted || r->change.wanted || raft_transferee(&r->core) != 0) {
        return err_set(e, ERR_STATE, "a leadership transfer or a membership change is in progress");
    }
    if (target != 0 && (target == r->options.id || !configuration_is_voter(c, target))) {
        return err_set(e, ERR_INVALID, "server %016" PRIx64 " is no other voter", target);
    }
    if (target == 0) {
        target = best_target(r);
    }
    if (target == 0) {
        return err_set(e, ERR_STATE, "no other voter has responded recently");
    }
    CHECK(configuration_is_voter(c, target));
    r->transfer.wanted = true;
    r->transfer.target = target;
    r->transfer.deadline_ms = r->now_ms + transfer_limit_ms(r, target);
    return ERR_OK;
}

/* Advances a leadership transfer. Proposals are refused meanwhile, so the target catches up, and
 * libraft then sends it TimeoutNow. If that message is lost, libraft gives up after an election
 * timeout and this function retries. */
static void settle_transfer(struct replica *r)
{
    if (!r->transfer.wanted) {
        return;
    }
    CHECK(r->leading);
    if (r->now_ms >= r->transfer.deadline_ms) {
        r->transfer.wanted = false;
        return;
    }
    uint64_t match = raft_lead_match(r, r->transfer.target);
    if (raft_transferee(&r->core) != 0 || !raft_guard_hand_over(&r->guards, match, r->log.last)) {
        return;
    }
    struct raft_input input = {.event = {.type = RAFT_TRANSFER}};
    input.event.transfer.server_id = r->transfer.target;
    int rv = raft_update_step(r, &input);
    CHECK(rv == 0 || rv == RAFT_BADID || r->stopped);
    r->transfer.wanted = rv == 0;
}

void raft_lead_settle(struct replica *r)
{
    CHECK(!r->stopped);
    if (!r->leading) {
        return;
    }
    CHECK(r->core.state == RAFT_LEADER);
    settle_reads(r);
    for (size_t i = 0; i < r->peer_count; i++) {
        if (r->now_ms >= raft_send_feed_deadline(&r->peers[i])) {
            raft_send_feed(r, &r->peers[i]);
        }
        raft_send_announce(r, &r->peers[i]);
    }
    time_stores(r);
    settle_transfer(r);
    if (!r->stopped && r->core.state == RAFT_LEADER) {
        raft_change_settle(r);
    }
}

static uint64_t earlier(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

uint64_t raft_lead_deadline(const struct replica *r)
{
    uint64_t due = UINT64_MAX;
    CHECK(r != NULL);
    if (!r->leading) {
        return due;
    }
    if (r->reads.round.running) {
        due = earlier(due, r->reads.round.asked_ms + r->options.heartbeat_ms);
    }
    if (r->change.wanted) {
        due = earlier(due, r->change.deadline_ms);
        due = earlier(due, r->change.round.asked_ms + r->options.heartbeat_ms);
    }
    if (r->transfer.wanted) {
        due = earlier(due, r->transfer.deadline_ms);
    }
    for (size_t i = 0; i < r->peer_count; i++) {
        due = earlier(due, raft_send_feed_deadline(&r->peers[i]));
        if (r->peers[i].announce_ms != 0) {
            due = earlier(due, r->peers[i].announce_ms);
        }
    }
    CHECK(due > 0);
    return due;
}
