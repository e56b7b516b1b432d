/* SPDX-License-Identifier: Apache-2.0 */
/* Sends libraft's messages. It adds the payloads to appends, splits large appends, and catches
 * up lagging peers in batches (struct raft_feed). */
#include <inttypes.h>
#include <string.h>

#include "base/check.h"
#include "base/mem.h"
#include "raft/raft_actions.h"
#include "raft/raft_replica.h"

/* Each of the first steps of a peer's pace doubles its batches. Each later one adds a batch to its
 * window. */
enum { PACE_DOUBLINGS = 2, PACE_MAX = PACE_DOUBLINGS + 8 };

_Static_assert(1 << PACE_DOUBLINGS == RAFT_FEED_GROWTH_MAX,
               "the doublings reach the largest batch");

void raft_send_packet(struct replica *r, uint64_t peer, const struct raft_packet *p)
{
    CHECK(peer != r->options.id);
    struct buf message = {0};
    raft_packet_encode(p, &message);
    CHECK(message.size > 0);
    raft_outbox_send(&r->outbox, peer, &message, r->actions);
}

static void note_append(struct replica *r, struct raft_peer *peer, uint64_t index, uint64_t commit)
{
    CHECK(peer != NULL);
    CHECK(r->now_ms >= peer->sent_ms);
    peer->sent_ms = r->now_ms;
    peer->sent_index = index;
    commit = commit < index ? commit : index;
    peer->sent_commit = commit > peer->sent_commit ? commit : peer->sent_commit;
}

/* Sends entries in appends of at most options.append_size bytes. A larger entry is sent alone. */
static void send_entries(struct replica *r, struct raft_peer *peer, struct entry **entries,
                         size_t count)
{
    CHECK(count > 0);
    CHECK(raft_state(&r->core) == RAFT_LEADER);
    uint64_t commit = raft_commit_index(&r->core);
    for (size_t from = 0; from < count;) {
        size_t size = raft_packet_entry_size(entries[from]);
        size_t n = 1;
        while (from + n < count && n < LIMIT_APPEND_ENTRIES_MAX &&
               size + raft_packet_entry_size(entries[from + n]) <= r->options.append_size) {
            size += raft_packet_entry_size(entries[from + n]);
            n++;
        }
        struct raft_packet p = {.kind = RAFT_MESSAGE_CORE};
        p.core.type = RAFT_APPEND_ENTRIES;
        p.core.server_id = peer->id;
        p.core.append_entries.term = raft_current_term(&r->core);
        p.core.append_entries.leader_commit = commit;
        p.core.append_entries.prev_log_index = entries[from]->index - 1;
        p.core.append_entries.n_entries = (unsigned)n;
        p.entries = entries + from;
        p.count = n;
        uint64_t term = 0;
        if (entries[from]->index > 1) {
            if (!raft_term_at(r, entries[from]->index - 1, &term)) {
                return; /* truncated meanwhile; libraft will send a snapshot */
            }
            p.core.append_entries.prev_log_term = term;
        }
        raft_send_packet(r, peer->id, &p);
        raft_flight_add(&peer->flight, entries[from]->index,
                        (struct raft_batch){entries[from + n - 1]->index, size, r->now_ms});
        from += n;
        note_append(r, peer, entries[from - 1]->index, commit);
    }
}

static bool is_cached(const struct replica *r, uint64_t first, uint64_t last)
{
    CHECK(first <= last);
    CHECK(last <= r->log.last);
    return first >= r->log.cache_first;
}

static void send_cached(struct replica *r, struct raft_peer *peer, uint64_t first, uint64_t last)
{
    CHECK(is_cached(r, first, last));
    CHECK(last - first < LIMIT_APPEND_ENTRIES_MAX * 2);
    size_t count = (size_t)(last - first + 1);
    struct entry **entries = mem_array(count, sizeof(struct entry *));
    for (size_t i = 0; i < count; i++) {
        entries[i] = raft_log_entry(&r->log, first + i);
        CHECK(entries[i] != NULL);
    }
    send_entries(r, peer, entries, count);
    mem_free((void *)entries);
}

/* Whether a heartbeat is redundant, because an append was sent within half a heartbeat interval. */
static bool is_surplus(const struct replica *r, const struct raft_peer *peer)
{
    CHECK(r->now_ms >= peer->sent_ms);
    CHECK(r->options.heartbeat_ms > 0);
    return peer->sent_ms != 0 && r->now_ms - peer->sent_ms < (r->options.heartbeat_ms + 1) / 2;
}

static void put_neutral(struct replica *r, struct raft_peer *peer)
{
    CHECK(raft_state(&r->core) == RAFT_LEADER);
    CHECK(peer->id != r->options.id);
    CHECK(r->now_ms >= peer->neutral_ms);
    struct raft_packet p;
    raft_guard_neutral(&p, peer->id, raft_current_term(&r->core));
    raft_send_packet(r, peer->id, &p);
    peer->neutral_ms = r->now_ms;
}

/* Sends a neutral heartbeat, unless it is redundant. This is for a peer that would reject a
 * normal one. */
static void send_neutral(struct replica *r, struct raft_peer *peer)
{
    CHECK(raft_state(&r->core) == RAFT_LEADER);
    if (!is_surplus(r, peer)) {
        put_neutral(r, peer);
        note_append(r, peer, peer->sent_index, 0);
    }
}

/* libraft sends the commit index only with the next append or heartbeat, which can be seconds
 * away. */
void raft_send_commit(struct replica *r, struct raft_peer *peer, uint64_t index)
{
    CHECK(raft_state(&r->core) == RAFT_LEADER);
    CHECK(index <= r->commit);
    uint64_t term = 0;
    if (index <= peer->sent_commit || index > peer->sent_index || peer->feed.active ||
        peer->transfer.running || !raft_term_at(r, index, &term)) {
        return;
    }
    struct raft_packet p;
    raft_guard_neutral(&p, peer->id, raft_current_term(&r->core));
    p.core.append_entries.prev_log_index = index;
    p.core.append_entries.prev_log_term = term;
    p.core.append_entries.leader_commit = index;
    raft_send_packet(r, peer->id, &p);
    peer->sent_commit = index;
}

/* Under load the next append carries the commit index in time, and this sends nothing. */
void raft_send_announce(struct replica *r, struct raft_peer *peer)
{
    CHECK(r->leading);
    CHECK(peer->id != r->options.id);
    uint64_t index = r->commit < peer->sent_index ? r->commit : peer->sent_index;
    if (index <= peer->sent_commit || index < r->lead_index || peer->feed.active ||
        peer->transfer.running) {
        peer->announce_ms = 0;
    } else if (peer->announce_ms == 0) {
        peer->announce_ms = r->now_ms + RAFT_ANNOUNCE_MS;
    } else if (r->now_ms >= peer->announce_ms) {
        peer->announce_ms = 0;
        raft_send_commit(r, peer, index);
    }
}

/* Sends a neutral heartbeat once per interval while entries are flowing. A peer acknowledges
 * entries only after syncing them, and libraft sends nothing else meanwhile. It would therefore
 * consider a peer with a stalled disk dead, and could step down. */
static void ask_for_life(struct replica *r, struct raft_peer *peer)
{
    CHECK(r->now_ms >= peer->neutral_ms);
    CHECK(r->options.heartbeat_ms > 0);
    if (r->now_ms - peer->neutral_ms >= r->options.heartbeat_ms) {
        put_neutral(r, peer);
    }
}

static unsigned growth_of(const struct raft_peer *peer)
{
    CHECK(peer->pace <= PACE_MAX);
    return peer->pace < PACE_DOUBLINGS ? 1U << peer->pace : RAFT_FEED_GROWTH_MAX;
}

static size_t piece_size(const struct replica *r, unsigned growth)
{
    CHECK(growth > 0);
    CHECK(growth <= RAFT_FEED_GROWTH_MAX);
    size_t size = (size_t)RAFT_FEED_SIZE * growth;
    return r->options.append_size < size ? r->options.append_size : size;
}

/* Returns the last index of the catch-up batch that starts at 'first'. A batch is one append. */
static uint64_t piece_end(const struct replica *r, uint64_t first, uint64_t last, unsigned growth)
{
    CHECK(is_cached(r, first, last));
    size_t size_max = piece_size(r, growth);
    size_t size = raft_packet_entry_size(raft_log_entry(&r->log, first));
    uint64_t end = first;
    while (end < last && end + 1 - first < (uint64_t)RAFT_FEED_ENTRIES * growth) {
        size += raft_packet_entry_size(raft_log_entry(&r->log, end + 1));
        if (size > size_max) {
            break;
        }
        end++;
    }
    return end;
}

static void read_piece(struct replica *r, struct raft_peer *peer)
{
    struct raft_feed *feed = &peer->feed;
    uint64_t last = feed->end < r->log.cache_first ? feed->end : r->log.cache_first - 1;
    uint64_t count = last - feed->next + 1;
    uint64_t count_max = (uint64_t)RAFT_FEED_ENTRIES * growth_of(peer);
    r->token++;
    feed->token = r->token;
    struct action *a = raft_actions_put(r->actions, ACTION_READ_LOG);
    a->index = feed->next;
    a->count = (size_t)(count < count_max ? count : count_max);
    a->size = piece_size(r, growth_of(peer));
    a->token = feed->token;
    a->id = peer->id;
}

void raft_send_lost(struct raft_peer *peer)
{
    CHECK(peer != NULL);
    if (raft_flight_is_large(&peer->flight)) {
        peer->feed = (struct raft_feed){0};
    }
    peer->flight = (struct raft_flight){0};
    peer->pace = 0;
    peer->loss_round = 0;
}

/* The peer rejects every append behind a lost one, and only the first rejection may cause a repeat.
 * A ping marks their end, because its response follows theirs. */
static void take_rejection(struct replica *r, struct raft_peer *peer)
{
    CHECK(raft_state(&r->core) == RAFT_LEADER);
    CHECK(peer->loss_round <= r->round_number);
    if (peer->loss_round == 0) {
        bool was_large = raft_flight_is_large(&peer->flight);
        raft_send_lost(peer);
        peer->loss_round = was_large ? ++r->round_number : 0;
    }
    if (peer->loss_round != 0) {
        raft_lead_ping(r, peer->id,
                       &(struct raft_round){.running = true, .number = peer->loss_round});
    }
}

void raft_send_result(struct replica *r, uint64_t id,
                      const struct raft_append_entries_result *result)
{
    CHECK(result->term == raft_current_term(&r->core));
    struct raft_peer *peer = raft_peer_find(r, id);
    uint64_t sent_ms = 0;
    if (peer == NULL) {
        return;
    }
    if (result->rejected != 0) {
        take_rejection(r, peer);
    } else if (raft_flight_acknowledge(&peer->flight, result->last_log_index, &sent_ms)) {
        CHECK(r->now_ms >= sent_ms);
        if (r->now_ms - sent_ms > r->options.heartbeat_ms) {
            peer->pace -= peer->pace > 0 ? 1 : 0;
        } else if (peer->feed.active && peer->pace < PACE_MAX) {
            peer->pace++;
        }
    }
}

uint64_t raft_send_feed_deadline(const struct raft_peer *peer)
{
    CHECK(peer->pace <= PACE_MAX);
    CHECK(peer->feed.begin <= peer->feed.next);
    bool has_space = peer->pace > PACE_DOUBLINGS &&
                     peer->flight.size <= (size_t)(peer->pace - PACE_DOUBLINGS) * RAFT_APPEND_SIZE;
    return peer->feed.active && peer->feed.token == 0 && has_space ? peer->feed.moved_ms + 1
                                                                   : UINT64_MAX;
}

void raft_send_feed(struct replica *r, struct raft_peer *peer)
{
    struct raft_feed *feed = &peer->feed;
    while (feed->active && feed->token == 0) {
        CHECK(raft_state(&r->core) == RAFT_LEADER);
        if (feed->next < r->log.first || feed->next > feed->end) {
            *feed = (struct raft_feed){0};
            return;
        }
        CHECK(feed->end <= r->log.last);
        bool awaits_peer = feed->next > feed->begin ? raft_lead_match(r, peer->id) + 1 < feed->next
                                                    : raft_flight_is_large(&peer->flight);
        if (awaits_peer && r->now_ms < raft_send_feed_deadline(peer)) {
            return;
        }
        feed->moved_ms = r->now_ms;
        if (is_cached(r, feed->next, feed->end)) {
            uint64_t first = feed->next;
            uint64_t last = piece_end(r, first, feed->end, growth_of(peer));
            feed->next = last + 1;
            send_cached(r, peer, first, last);
        } else {
            read_piece(r, peer);
        }
    }
}

/* Whether the acknowledgement or disk read of the last batch is overdue. */
static bool has_waited(const struct replica *r, const struct raft_feed *feed)
{
    CHECK(r->now_ms >= feed->moved_ms);
    return r->now_ms - feed->moved_ms >= 2 * (uint64_t)r->options.heartbeat_ms;
}

/* Starts or extends a feed for the entries [first, last] that libraft wants to send. */
static void feed_request(struct replica *r, struct raft_peer *peer, uint64_t first, uint64_t last)
{
    struct raft_feed *feed = &peer->feed;
    CHECK(first <= last);
    CHECK(last <= r->log.last);
    bool again = feed->active && first < feed->next && !has_waited(r, feed);
    if (again) {
        /* libraft repeats its probe at each heartbeat. These entries are already in flight. */
        feed->end = last > feed->end ? last : feed->end;
        return;
    }
    if (!feed->active || first < feed->next) {
        *feed = (struct raft_feed){.active = true, .begin = first, .next = first, .end = last};
    }
    feed->end = last > feed->end ? last : feed->end;
    CHECK(feed->next <= feed->end);
    raft_send_feed(r, peer);
}

enum err_code raft_send_log_read(struct replica *r, const struct event *event, struct err *e)
{
    CHECK(event->type == EVENT_LOG_READ);
    CHECK(event->entries != NULL || event->count == 0);
    struct raft_peer *peer = NULL;
    for (size_t i = 0; i < r->peer_count; i++) {
        if (event->token != 0 && r->peers[i].feed.token == event->token) {
            peer = &r->peers[i];
        }
    }
    if (peer == NULL || raft_state(&r->core) != RAFT_LEADER) {
        return ERR_OK; /* the read belongs to an earlier term or an abandoned feed */
    }
    peer->feed.token = 0;
    if (event->count == 0) {
        peer->feed = (struct raft_feed){0};
        return ERR_OK;
    }
    for (size_t i = 0; i < event->count; i++) {
        uint64_t term = 0;
        const struct entry *entry = event->entries[i];
        if (entry->index != peer->feed.next + i || !raft_log_term(&r->log, entry->index, &term) ||
            entry->term != term) {
            peer->feed = (struct raft_feed){0};
            return err_set(e, ERR_INVALID,
                           "entry %" PRIu64 " of term %" PRIu64 " was not asked for", entry->index,
                           entry->term);
        }
    }
    send_entries(r, peer, event->entries, event->count);
    peer->feed.moved_ms = r->now_ms;
    peer->feed.next += event->count;
    raft_send_feed(r, peer);
    return ERR_OK;
}

/* Whether the entries exceed one frame, like the fragments of a large transaction. Sending them
 * at once could overflow the peer's queue. */
static bool is_burst(const struct replica *r, uint64_t first, uint64_t last)
{
    CHECK(is_cached(r, first, last));
    size_t size = 0;
    for (uint64_t index = first; index <= last && size <= LIMIT_FRAME_SIZE_MAX; index++) {
        size += raft_packet_entry_size(raft_log_entry(&r->log, index));
    }
    return size > LIMIT_FRAME_SIZE_MAX;
}

/* Whether the entries must go through a feed. New entries are normally sent at once. A backlog
 * of committed entries can be as large as the cache, and sending it at once would delay all
 * other traffic. */
static bool is_fed(const struct replica *r, const struct raft_peer *peer, uint64_t first,
                   uint64_t last)
{
    const struct raft_flight *flight = &peer->flight;
    CHECK(flight->count == 0 || flight->batches[0].sent_ms <= r->now_ms);
    bool is_congested = flight->size >= RAFT_WINDOW_SIZE_MAX ||
                        (flight->size >= RAFT_APPEND_SIZE &&
                         r->now_ms - flight->batches[0].sent_ms >= r->options.election_ms);
    if (is_congested || peer->feed.active || !is_cached(r, first, last) ||
        is_burst(r, first, last)) {
        return true;
    }
    return first <= r->commit && piece_end(r, first, last, 1) < last;
}

/* Sends the entries up to 'last' that follow a large flight. Its heartbeat is an empty append behind
 * the flight, which the peer rejects if a part was lost. */
static void continue_flight(struct replica *r, struct raft_peer *peer, uint64_t last)
{
    const struct raft_flight *flight = &peer->flight;
    CHECK(raft_flight_is_large(flight));
    CHECK(flight->last <= r->log.last);
    CHECK(last <= r->log.last);
    if (last > flight->last && is_fed(r, peer, flight->last + 1, last)) {
        feed_request(r, peer, flight->last + 1, last);
    } else if (last > flight->last) {
        send_cached(r, peer, flight->last + 1, last);
    }
    uint64_t term = 0;
    if (is_surplus(r, peer)) {
        ask_for_life(r, peer);
    } else if (raft_term_at(r, flight->last, &term)) {
        struct raft_packet p;
        raft_guard_neutral(&p, peer->id, raft_current_term(&r->core));
        p.core.append_entries.prev_log_index = flight->last;
        p.core.append_entries.prev_log_term = term;
        p.core.append_entries.leader_commit = r->commit;
        raft_send_packet(r, peer->id, &p);
        note_append(r, peer, flight->last, r->commit);
    } else {
        raft_send_lost(peer); /* truncated meanwhile; libraft will send a snapshot */
        send_neutral(r, peer);
    }
}

static void send_append(struct replica *r, const struct raft_message *m)
{
    const struct raft_append_entries *append = &m->append_entries;
    struct raft_peer *peer = raft_peer_get(r, m->server_id);
    CHECK(append->term == raft_current_term(&r->core));
    if (peer == NULL) {
        return;
    }
    CHECK(raft_state(&r->core) == RAFT_LEADER);
    if (raft_flight_is_large(&peer->flight)) {
        continue_flight(r, peer, append->prev_log_index + append->n_entries);
        return;
    }
    if (peer->feed.active && peer->feed.token == 0 && has_waited(r, &peer->feed)) {
        /* A batch was lost. The peer will reject the next append, which tells libraft where to
         * resume. */
        peer->feed = (struct raft_feed){0};
    }
    uint64_t first = append->prev_log_index + 1;
    uint64_t last = append->prev_log_index + append->n_entries;
    if (append->n_entries > 0) {
        if (is_fed(r, peer, first, last)) {
            feed_request(r, peer, first, last);
            send_neutral(r, peer); /* unless something was sent just now */
        } else {
            send_cached(r, peer, first, last);
            ask_for_life(r, peer);
        }
        return;
    }
    if (peer->feed.active) {
        /* The peer would reject this heartbeat, because it does not have prev_log_index yet. */
        send_neutral(r, peer);
        return;
    }
    bool lags = append->prev_log_index != 0 && append->prev_log_index == peer->sent_index;
    if (lags && is_surplus(r, peer)) {
        return;
    }
    struct raft_packet p = {.kind = RAFT_MESSAGE_CORE, .core = *m};
    p.core.append_entries.entries = NULL;
    raft_send_packet(r, peer->id, &p);
    note_append(r, peer, append->prev_log_index, append->leader_commit);
}

/* Offers our snapshot to the peer, unless a recent offer is still being transferred (G8). */
static void send_install(struct replica *r, const struct raft_message *m)
{
    struct raft_peer *peer = raft_peer_get(r, m->server_id);
    CHECK(r->snapshot.index == m->install_snapshot.last_index);
    CHECK(r->snapshot.term == m->install_snapshot.last_term);
    if (peer == NULL) {
        return;
    }
    peer->feed = (struct raft_feed){0};
    raft_send_lost(peer);
    bool covered =
        raft_guard_snapshot(&r->guards, &peer->transfer, r->now_ms, r->options.election_ms);
    if (!covered) {
        struct raft_packet p = {.kind = RAFT_MESSAGE_CORE};
        p.core.type = RAFT_INSTALL_SNAPSHOT;
        p.core.server_id = peer->id;
        p.core.install_snapshot = (struct raft_install_snapshot){
            .version = m->install_snapshot.version,
            .term = m->install_snapshot.term,
            .last_index = r->snapshot.index,
            .last_term = r->snapshot.term,
            .conf_index = r->snapshot.configuration.index,
        };
        p.configuration = r->snapshot.configuration;
        raft_send_packet(r, peer->id, &p);
        peer->transfer.running = true;
        peer->transfer.index = r->snapshot.index;
        peer->transfer.asked_ms = r->now_ms;
    }
    if (raft_guard_is_on(&r->guards, RAFT_G8)) {
        send_neutral(r, peer);
    }
}

void raft_send_core(struct replica *r, const struct raft_message *m)
{
    CHECK(m->server_id != 0);
    CHECK(m->server_id != r->options.id);
    struct raft_packet p = {.kind = RAFT_MESSAGE_CORE};
    switch (m->type) {
    case RAFT_APPEND_ENTRIES:
        send_append(r, m);
        return;
    case RAFT_INSTALL_SNAPSHOT:
        send_install(r, m);
        return;
    case RAFT_APPEND_ENTRIES_RESULT:
        p.core = *m;
        raft_guard_hint(&r->guards, &p.core.append_entries_result, &r->log, r->commit);
        break;
    case RAFT_REQUEST_VOTE_RESULT:
        p.core = *m;
        raft_guard_denial(&r->guards, &p.core.request_vote_result, raft_current_term(&r->core));
        break;
    case RAFT_REQUEST_VOTE:
    case RAFT_TIMEOUT_NOW:
        p.core = *m;
        break;
    }
    p.core.server_address = NULL;
    raft_send_packet(r, m->server_id, &p);
}
