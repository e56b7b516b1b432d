/* SPDX-License-Identifier: Apache-2.0 */
/* Decodes incoming Raft messages, applies the guards, and passes them to libraft. */
#include <string.h>

#include "base/check.h"
#include "proto/command.h"
#include "raft/raft_replica.h"

static void step_message(struct replica *r, struct raft_message *m)
{
    CHECK(m->server_id != 0);
    char address[RAFT_CORE_ADDRESS_SIZE];
    raft_core_address(m->server_id, address);
    m->server_address = address;
    struct raft_input input = {.event = {.type = RAFT_RECEIVE}};
    input.event.receive.message = m;
    int rv = raft_update_step(r, &input);
    CHECK(rv == 0 || r->stopped);
}

/* Stops the replica if another node claims to lead our own term, which cannot be resolved
 * safely. */
static bool is_second_leader(struct replica *r, uint64_t term)
{
    CHECK(term > 0);
    CHECK(!r->stopped);
    if (raft_state(&r->core) != RAFT_LEADER || raft_current_term(&r->core) != term) {
        return false;
    }
    raft_stop(r, "another node leads in our own term");
    return true;
}

static bool reply_to_stale(struct replica *r, const struct raft_packet *p)
{
    CHECK(p->kind == RAFT_MESSAGE_CORE);
    struct raft_packet reply;
    if (!raft_guard_stale_term(&r->guards, p, raft_current_term(&r->core), &reply)) {
        return false;
    }
    CHECK(reply.core.server_id == p->core.server_id);
    raft_send_packet(r, reply.core.server_id, &reply);
    return true;
}

/* Part of G3. Runs before a configuration entry is appended after an entry that matches the
 * leader's. Our earlier configurations must be committed, or the leader could not have proposed
 * another. libraft must be told so, or a later truncation would roll back too far. */
static void tell_older_changes(struct replica *r, const struct raft_append_entries *append,
                               const struct entry *change)
{
    CHECK(change->type == ENTRY_CHANGE);
    CHECK(change->index == append->prev_log_index + 1);
    uint64_t term = 0;
    if (r->installing || append->term < raft_current_term(&r->core) ||
        !raft_guard_is_on(&r->guards, RAFT_G3)) {
        return;
    }
    if (append->prev_log_index > 0 &&
        (!raft_term_at(r, append->prev_log_index, &term) || term != append->prev_log_term)) {
        return;
    }
    if (raft_term_at(r, change->index, &term) && term == change->term) {
        return;
    }
    for (size_t i = 0; i < r->history.count; i++) {
        const struct configuration *c = &r->history.items[i];
        if (c->index > r->told && c->index <= append->prev_log_index) {
            raft_update_tell(r, c);
        }
    }
}

/* True: the append contradicts an entry that is committed here, and the replica has stopped. */
static bool contradicts(struct replica *r, const struct raft_packet *p)
{
    const struct raft_append_entries *append = &p->core.append_entries;
    uint64_t leader = p->core.server_id;
    CHECK(p->count == append->n_entries);
    CHECK(p->count == 0 || p->entries[0]->index == append->prev_log_index + 1);
    if (append->term < raft_current_term(&r->core)) {
        return false;
    }
    bool found = raft_loss_contradicts(r, leader, append->prev_log_index, append->prev_log_term);
    for (size_t i = 0; i < p->count && !found; i++) {
        found = raft_loss_contradicts(r, leader, p->entries[i]->index, p->entries[i]->term);
    }
    return found;
}

/* Gives entries [from, from + size) of the packet to libraft. True: they are in our log now. */
static bool step_piece(struct replica *r, const struct raft_packet *p, size_t from, size_t size)
{
    CHECK(from + size <= p->count);
    struct raft_message m = p->core;
    struct raft_append_entries *append = &m.append_entries;
    struct raft_core_entries core = {0};
    struct raft_input input = {.event = {.type = RAFT_RECEIVE}};
    append->prev_log_index = p->core.append_entries.prev_log_index + from;
    if (from > 0) {
        append->prev_log_term = p->entries[from - 1]->term;
    }
    append->n_entries = (unsigned)size;
    if (size > 0) {
        if (p->entries[from]->type == ENTRY_CHANGE) {
            tell_older_changes(r, append, p->entries[from]);
        }
        raft_core_entries_init(&core, p->entries + from, size);
        append->entries = core.items;
        input.entries = p->entries + from;
        input.count = size;
        input.core = &core;
    }
    char address[RAFT_CORE_ADDRESS_SIZE];
    raft_core_address(m.server_id, address);
    m.server_address = address;
    input.event.receive.message = &m;
    int rv = r->stopped ? -1 : raft_update_step(r, &input);
    CHECK(rv == 0 || r->stopped);
    raft_core_entries_deinit(&core);
    uint64_t term = 0;
    uint64_t last = append->prev_log_index + size;
    return size > 0 && rv == 0 && raft_term_at(r, last, &term) &&
           term == p->entries[from + size - 1]->term;
}

static bool is_reserved(const struct entry *entry)
{
    CHECK(entry->index > 0);
    return entry->type != ENTRY_COMMAND ||
           (entry->size > 0 && entry->payload[0] == COMMAND_CHECKPOINT);
}

/* Returns how many of the packet's entries fit into memory and on disk. The memory limit applies
 * only while committed entries wait to be applied. Otherwise further entries may be needed to
 * commit those that fill the memory. */
static size_t entries_with_room(const struct replica *r, const struct raft_packet *p,
                                const struct replica_room *room)
{
    bool frees = r->applied < r->commit;
    if (frees && r->log.bytes > r->options.cache_size_max + LIMIT_UNAPPLIED_SIZE_MAX) {
        return 0;
    }
    size_t count = 0;
    uint64_t size = 0;
    for (; count < p->count && room != NULL; count++) {
        size += p->entries[count]->size + room->per_entry;
        if (size > room->all + (is_reserved(p->entries[count]) ? room->reserved : 0)) {
            return count;
        }
    }
    return p->count;
}

/* Drops the entries that do not fit. The message becomes a shorter append or a heartbeat, and
 * the leader resends the rest later. */
static void leave_out_entries(const struct replica *r, struct raft_packet *p,
                              const struct replica_room *room)
{
    CHECK(p->core.type == RAFT_APPEND_ENTRIES);
    size_t count = entries_with_room(r, p, room);
    for (size_t i = count; i < p->count; i++) {
        entry_unref(p->entries[i]);
    }
    p->count = count;
    p->core.append_entries.n_entries = (unsigned)count;
    CHECK(p->entries != NULL || p->count == 0);
}

/* Rebases an append that starts inside our snapshot onto the snapshot's index. This happens
 * after log repair has installed a snapshot outside Raft. We have already acknowledged the
 * preceding entry, so the leader would ignore a rejection as stale and resend forever. Skipping
 * is safe, because the snapshot's entries are committed and the leader has them too. */
static void skip_checkpoint(const struct replica *r, struct raft_packet *p)
{
    struct raft_append_entries *append = &p->core.append_entries;
    uint64_t prev = append->prev_log_index;
    uint64_t term = 0;
    if (prev == 0 || prev >= r->snapshot.index || raft_term_at(r, prev, &term)) {
        return;
    }
    CHECK(r->snapshot.term > 0);
    CHECK(append->n_entries == p->count);
    uint64_t held = r->snapshot.index - prev;
    size_t skipped = held < p->count ? (size_t)held : p->count;
    for (size_t i = 0; i < p->count; i++) {
        if (i < skipped) {
            entry_unref(p->entries[i]);
        } else {
            p->entries[i - skipped] = p->entries[i];
        }
    }
    p->count -= skipped;
    append->n_entries = (unsigned)p->count;
    append->prev_log_index = r->snapshot.index;
    append->prev_log_term = r->snapshot.term;
}

static void note_contact(struct replica *r, uint64_t id)
{
    CHECK(raft_current_term(&r->core) > 0);
    struct raft_peer *peer = raft_peer_get(r, id);
    if (peer != NULL) {
        peer->contact = (struct raft_contact){.term = raft_current_term(&r->core), .ms = r->now_ms};
    }
}

/* Gives libraft a response to a neutral heartbeat, which only shows that the peer is alive. */
static void step_neutral_result(struct replica *r, uint64_t id)
{
    CHECK(r->leading);
    CHECK(r->lead_term == raft_current_term(&r->core));
    struct raft_message m = {.type = RAFT_APPEND_ENTRIES_RESULT, .server_id = id};
    m.append_entries_result =
        (struct raft_append_entries_result){.version = RAFT_MESSAGE_RESULT_VERSION,
                                            .term = r->lead_term,
                                            .features = RAFT_MESSAGE_FEATURES};
    step_message(r, &m);
}

void raft_receive_idle_peers(struct replica *r)
{
    CHECK(r->peer_count <= LIMIT_NODES_MAX);
    CHECK(r->actions != NULL);
    for (size_t i = 0; i < r->peer_count && r->leading && !r->stopped; i++) {
        const struct raft_peer *p = &r->peers[i];
        if (p->contact.term == r->lead_term &&
            raft_guard_idle_peer(&r->guards, p->sent_ms, p->contact.ms,
                                 r->core.election_timer_start)) {
            step_neutral_result(r, p->id);
        }
    }
}

/* On a slow link, heartbeats and their responses wait behind long messages. The bytes of such a
 * message therefore stand in for a neutral heartbeat or its response, which state nothing about a
 * log and confirm no read. That ends once the peer's own clock shows that it has sent neither for an
 * election timeout, so a former leader that serves a snapshot prevents no election. A peer without a clock gets no such credit, because it would never end. */
void raft_receive_arriving(struct replica *r, const struct event *event)
{
    CHECK(event->type == EVENT_ARRIVING);
    struct raft_peer *peer = raft_peer_find(r, event->id);
    uint64_t term = raft_current_term(&r->core);
    if (peer == NULL || term == 0 || peer->contact.term != term || event->peer_clock_ms == 0 ||
        r->now_ms - peer->contact.ms < r->options.heartbeat_ms) {
        return;
    }
    struct raft_contact *contact = &peer->contact;
    CHECK(contact->ms <= r->now_ms);
    contact->ms = r->now_ms;
    if (contact->peer_clock_ms == 0) {
        contact->peer_clock_ms = event->peer_clock_ms;
    }
    if (event->peer_clock_ms - contact->peer_clock_ms > r->options.election_ms) {
        return;
    }
    if (r->leading) {
        step_neutral_result(r, peer->id);
    } else if (r->core.state == RAFT_FOLLOWER && r->leader_id == peer->id && !r->succession.dead) {
        struct raft_packet p;
        raft_guard_neutral(&p, peer->id, term);
        raft_succession_heard(r);
        step_message(r, &p.core);
    }
}

static void receive_append(struct replica *r, struct raft_packet *p,
                           const struct replica_room *room)
{
    CHECK(p->count == p->core.append_entries.n_entries);
    const struct raft_append_entries *append = &p->core.append_entries;
    uint64_t term = append->term;
    uint64_t committed = append->leader_commit;
    CHECK(term > 0);
    if (reply_to_stale(r, p) || is_second_leader(r, term) || contradicts(r, p)) {
        return;
    }
    if (raft_guard_prefix(&r->guards, append, r->log.first)) {
        return;
    }
    skip_checkpoint(r, p);
    leave_out_entries(r, p, room);
    size_t from = 0;
    bool goes_on = true;
    do {
        size_t size = raft_guard_piece(&r->guards, p->entries, p->count, from);
        goes_on = step_piece(r, p, from, size);
        from += size;
    } while (goes_on && from < p->count && !r->stopped);
    if (!r->stopped && raft_current_term(&r->core) == term) {
        raft_follow_heard(r, p->core.server_id);
        raft_follow_committed(r, term, committed);
        note_contact(r, p->core.server_id);
    }
}

static void receive_append_result(struct replica *r, struct raft_packet *p)
{
    struct raft_append_entries_result *result = &p->core.append_entries_result;
    CHECK(p->core.type == RAFT_APPEND_ENTRIES_RESULT);
    bool leader = raft_state(&r->core) == RAFT_LEADER;
    raft_index match = 0;
    if (leader && result->term == raft_current_term(&r->core) &&
        raft_match_index(&r->core, p->core.server_id, &match) == 0 &&
        (raft_loss_peer_lost(r, p->core.server_id, result->rejected) ||
         !raft_guard_rejection(&r->guards, result, match))) {
        return;
    }
    if (leader && result->term == raft_current_term(&r->core)) {
        note_contact(r, p->core.server_id);
        raft_send_result(r, p->core.server_id, result);
    }
    step_message(r, &p->core);
    CHECK(!r->stopped || r->actions->count > 0);
    struct raft_peer *peer = raft_peer_find(r, p->core.server_id);
    if (peer == NULL || r->stopped || raft_state(&r->core) != RAFT_LEADER) {
        return;
    }
    if (peer->transfer.running && raft_lead_match(r, peer->id) >= peer->transfer.index) {
        peer->transfer.running = false;
    }
    raft_send_feed(r, peer);
}

static void receive_install(struct replica *r, const struct raft_packet *p)
{
    CHECK(p->core.type == RAFT_INSTALL_SNAPSHOT);
    CHECK(p->configuration.count > 0);
    uint64_t term = p->core.install_snapshot.term;
    if (reply_to_stale(r, p) || is_second_leader(r, term)) {
        return;
    }
    const struct raft_install_snapshot *snapshot = &p->core.install_snapshot;
    if (term >= raft_current_term(&r->core) &&
        raft_loss_contradicts(r, p->core.server_id, snapshot->last_index, snapshot->last_term)) {
        return;
    }
    if (raft_guard_install(&r->guards, r->installing)) {
        return;
    }
    if (!r->installing) {
        r->install.index = p->core.install_snapshot.last_index;
        r->install.term = p->core.install_snapshot.last_term;
        r->install.configuration = p->configuration;
    }
    /* libraft takes ownership of 'conf' and 'data'. It frees them or returns them in an update. */
    struct raft_message m = p->core;
    raft_core_configuration(&p->configuration, &m.install_snapshot.conf);
    m.install_snapshot.data.base = raft_malloc(1);
    m.install_snapshot.data.len = 1;
    CHECK(m.install_snapshot.data.base != NULL);
    step_message(r, &m);
    if (!r->stopped && raft_current_term(&r->core) == term) {
        raft_follow_heard(r, p->core.server_id);
    }
}

/* A node that may not campaign still becomes a pre-vote candidate when libraft's timer fires. It
 * just counts no votes. A shunned node that is past the pre-vote was chosen by its leader. */
static void receive_vote(struct replica *r, struct raft_packet *p)
{
    const struct raft_request_vote_result *result = &p->core.request_vote_result;
    CHECK(p->core.type == RAFT_REQUEST_VOTE_RESULT);
    CHECK(!r->stopped);
    bool is_candidate = raft_state(&r->core) == RAFT_CANDIDATE;
    bool holds_back =
        is_candidate && r->core.candidate_state.in_pre_vote && raft_succession_holds_back(r);
    if (raft_guard_vote(&r->guards, result, is_candidate, raft_current_term(&r->core)) &&
        (!result->vote_granted || (raft_loss_may_campaign(r) && !holds_back))) {
        step_message(r, &p->core);
    }
}

static void receive_request_vote(struct replica *r, struct raft_packet *p)
{
    const struct raft_request_vote *request = &p->core.request_vote;
    CHECK(p->core.type == RAFT_REQUEST_VOTE);
    CHECK(!r->stopped);
    if (!raft_loss_may_elect(r, request->last_log_term, request->last_log_index) ||
        raft_follow_vote(r, p)) {
        return;
    }
    /* libraft refuses votes while it has a leader, even a lost one, until its own random timer
     * fires. An election would thus wait for the slowest timer of a majority. disrupt_leader
     * lifts only that refusal. */
    if (r->core.state == RAFT_FOLLOWER && !raft_succession_hears_leader(r)) {
        p->core.request_vote.disrupt_leader = true;
    }
    step_message(r, &p->core);
    if (!r->stopped) {
        raft_succession_asked(r, request);
    }
}

static void receive_core(struct replica *r, struct raft_packet *p, const struct replica_room *room)
{
    CHECK(p->kind == RAFT_MESSAGE_CORE);
    CHECK(p->core.server_id != r->options.id);
    switch (p->core.type) {
    case RAFT_APPEND_ENTRIES:
        receive_append(r, p, room);
        break;
    case RAFT_APPEND_ENTRIES_RESULT:
        receive_append_result(r, p);
        break;
    case RAFT_REQUEST_VOTE:
        receive_request_vote(r, p);
        break;
    case RAFT_REQUEST_VOTE_RESULT:
        receive_vote(r, p);
        break;
    case RAFT_INSTALL_SNAPSHOT:
        receive_install(r, p);
        break;
    case RAFT_TIMEOUT_NOW:
        if (raft_loss_may_campaign(r) && !raft_follow_alone(r)) {
            step_message(r, &p->core);
        }
        break;
    }
}

static void receive_ping(struct replica *r, uint64_t sender, const struct raft_packet *ping)
{
    CHECK(ping->kind == RAFT_MESSAGE_PING);
    CHECK(sender != r->options.id);
    if (ping->term != raft_current_term(&r->core)) {
        return;
    }
    struct raft_packet pong = *ping;
    pong.kind = RAFT_MESSAGE_PONG;
    raft_send_packet(r, sender, &pong);
}

enum err_code raft_receive(struct replica *r, const struct event *event, struct err *e)
{
    uint64_t sender = event->id;
    CHECK(r->actions != NULL);
    CHECK(!r->stopped);
    if (sender == 0 || sender == r->options.id) {
        return err_set(e, ERR_INVALID, "a message from nobody, or from ourselves");
    }
    struct raft_packet p;
    enum err_code code = raft_packet_decode(event->message, sender, &p, e);
    if (code != ERR_OK) {
        return code;
    }
    struct raft_peer *peer = raft_peer_find(r, sender);
    if (peer != NULL) {
        peer->heard_ms = r->now_ms;
    }
    switch (p.kind) {
    case RAFT_MESSAGE_CORE:
        receive_core(r, &p, event->room);
        break;
    case RAFT_MESSAGE_PING:
        receive_ping(r, sender, &p);
        break;
    case RAFT_MESSAGE_PONG:
        raft_lead_pong(r, sender, p.term, p.round);
        break;
    }
    raft_packet_deinit(&p);
    return ERR_OK;
}
