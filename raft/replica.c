/* SPDX-License-Identifier: Apache-2.0 */
/* Validates a replica's initial state, dispatches its events, and adapts its election timeout. */
#include "raft/replica.h"

#include <inttypes.h>
#include <string.h>

#include "base/check.h"
#include "base/mem.h"
#include "raft/raft_actions.h"
#include "raft/raft_replica.h"

/* --- helpers for the other files of the replica --- */

struct raft_peer *raft_peer_find(struct replica *r, uint64_t id)
{
    CHECK(id != 0);
    CHECK(r->peer_count <= LIMIT_NODES_MAX);
    for (size_t i = 0; i < r->peer_count; i++) {
        if (r->peers[i].id == id) {
            return &r->peers[i];
        }
    }
    return NULL;
}

struct raft_peer *raft_peer_get(struct replica *r, uint64_t id)
{
    CHECK(id != r->options.id);
    struct raft_peer *peer = raft_peer_find(r, id);
    const struct configuration *c = raft_history_last(&r->history);
    if (peer != NULL || configuration_find(c, id) == NULL) {
        return peer;
    }
    /* Reuse the slots of peers that have left the cluster. */
    for (size_t i = r->peer_count; i > 0; i--) {
        if (configuration_find(c, r->peers[i - 1].id) == NULL) {
            r->peer_count--;
            r->peers[i - 1] = r->peers[r->peer_count];
        }
    }
    CHECK(r->peer_count < LIMIT_NODES_MAX);
    peer = &r->peers[r->peer_count];
    r->peer_count++;
    *peer = (struct raft_peer){.id = id};
    return peer;
}

void raft_stop(struct replica *r, const char *reason)
{
    CHECK(reason != NULL);
    CHECK(r->actions != NULL);
    if (r->stopped) {
        return;
    }
    r->stopped = true;
    raft_actions_put(r->actions, ACTION_STOP)->reason = reason;
}

bool raft_term_at(const struct replica *r, uint64_t index, uint64_t *term)
{
    CHECK(term != NULL);
    if (raft_log_term(&r->log, index, term)) {
        return true;
    }
    if (index == 0 || index != r->snapshot.index) {
        return false;
    }
    CHECK(r->snapshot.term > 0);
    *term = r->snapshot.term;
    return true;
}

static void set_election_timeout(struct replica *r, unsigned ms)
{
    CHECK(ms >= r->options.election_ms);
    CHECK(ms > r->options.heartbeat_ms);
    r->election_ms = ms;
    raft_set_election_timeout(&r->core, ms);
}

/* With a timeout below the round-trip time, no leader would last long enough to commit anything,
 * not even a setting that raises the timeout. */
void raft_elect_longer(struct replica *r, unsigned limit_ms)
{
    CHECK(r->election_ms >= r->options.election_ms);
    CHECK(!r->stopped);
    if (r->election_ms < limit_ms) {
        unsigned ms = 2 * r->election_ms;
        set_election_timeout(r, ms < limit_ms ? ms : limit_ms);
    }
}

/* Restores the configured election timeout once an entry of the current term is committed.
 * Messages then flow continuously, so a long round trip no longer matters. */
static void settle_election_timeout(struct replica *r)
{
    uint64_t term = 0;
    CHECK(r->election_ms >= r->options.election_ms);
    CHECK(r->actions != NULL);
    bool longer = r->election_ms > r->options.election_ms || r->late_votes > 0;
    if (longer && r->core.state != RAFT_CANDIDATE && raft_term_at(r, r->commit, &term) &&
        term == raft_current_term(&r->core)) {
        set_election_timeout(r, r->options.election_ms);
        r->late_votes = 0;
    }
}

/* --- start --- */

static enum err_code check_snapshot(const struct replica_state *s, struct err *e)
{
    CHECK(s != NULL);
    CHECK(s->entries != NULL || s->count == 0);
    if (s->snapshot_index == 0) {
        if (s->count > 0 && (s->log_first != 1 || s->entries[0]->type != ENTRY_CHANGE)) {
            return err_set(e, ERR_CORRUPT,
                           "without a snapshot the log begins with entry 1, a configuration");
        }
        return ERR_OK;
    }
    if (s->snapshot_term == 0 || s->snapshot_term > s->term) {
        return err_set(e, ERR_CORRUPT, "snapshot of term %" PRIu64 ", but the term is %" PRIu64,
                       s->snapshot_term, s->term);
    }
    const struct configuration *c = &s->snapshot_configuration;
    if (c->count == 0 || c->index == 0 || c->index > s->snapshot_index) {
        return err_set(e, ERR_CORRUPT, "snapshot %" PRIu64 " without its configuration",
                       s->snapshot_index);
    }
    if (s->count > 0 && (s->log_first == 0 || s->log_first > s->snapshot_index + 1)) {
        return err_set(e, ERR_CORRUPT, "snapshot %" PRIu64 ", but the log begins at %" PRIu64,
                       s->snapshot_index, s->log_first);
    }
    return ERR_OK;
}

static enum err_code check_term(const struct replica_state *s, uint64_t index, uint64_t term,
                                uint64_t before, struct err *e)
{
    CHECK(index > 0);
    CHECK(before > 0);
    if (term < before || term > s->term) {
        return err_set(e, ERR_CORRUPT,
                       "entry %" PRIu64 " has term %" PRIu64 " after %" PRIu64
                       ", the stored term is %" PRIu64,
                       index, term, before, s->term);
    }
    return ERR_OK;
}

static enum err_code check_entries(const struct replica_state *s, struct err *e)
{
    uint64_t term = 1;
    CHECK(s->count == 0 || s->entries != NULL);
    CHECK(s->older_count == 0 || s->older != NULL);
    CHECK(s->count == 0 || s->log_first > 0);
    CHECK(s->older_count == 0 || s->log_first > s->older[s->older_count - 1].index);
    for (size_t i = 0; i < s->older_count; i++) {
        if (check_term(s, s->older[i].index, s->older[i].term, term, e) != ERR_OK) {
            return e->code;
        }
        term = s->older[i].term;
    }
    if (s->older_count > 0 && s->log_first == s->snapshot_index + 1 && term != s->snapshot_term) {
        return err_set(e, ERR_CORRUPT, "entry %" PRIu64 " and the snapshot differ in term",
                       s->snapshot_index);
    }
    for (size_t i = 0; i < s->count; i++) {
        const struct entry *entry = s->entries[i];
        CHECK(entry != NULL);
        if (entry->index != s->log_first + i) {
            return err_set(e, ERR_CORRUPT, "entry %" PRIu64 " where %" PRIu64 " belongs",
                           entry->index, s->log_first + i);
        }
        if (check_term(s, entry->index, entry->term, term, e) != ERR_OK) {
            return e->code;
        }
        if (entry->index == s->snapshot_index && entry->term != s->snapshot_term) {
            return err_set(e, ERR_CORRUPT, "entry %" PRIu64 " and the snapshot differ in term",
                           entry->index);
        }
        term = entry->term;
    }
    return ERR_OK;
}

static enum err_code check_state(const struct replica_state *s, struct err *e)
{
    CHECK(s != NULL);
    if (s->term == 0 && (s->voted_for != 0 || s->snapshot_index != 0 || s->count != 0)) {
        return err_set(e, ERR_CORRUPT, "a log, a snapshot or a vote, but no term");
    }
    enum err_code code = check_snapshot(s, e);
    CHECK(code == ERR_OK || code == ERR_CORRUPT);
    return code != ERR_OK ? code : check_entries(s, e);
}

/* The log, and the configurations in it after the snapshot's. */
static enum err_code load_entries(struct replica *r, const struct replica_state *s, struct err *e)
{
    bool empty = s->count == 0 && s->older_count == 0;
    uint64_t last = empty ? 0 : s->log_first + s->count - 1;
    CHECK(r->snapshot.index == s->snapshot_index);
    if (empty || last < s->snapshot_index) {
        /* The log has no entries beyond the snapshot, so it restarts after the snapshot. */
        raft_log_init(&r->log, s->snapshot_index + 1);
        return ERR_OK;
    }
    raft_log_init(&r->log, s->older_count > 0 ? s->older[0].index : s->log_first);
    for (size_t i = 0; i < s->older_count; i++) {
        uint64_t next = i + 1 < s->older_count ? s->older[i + 1].index : s->log_first;
        raft_log_extend(&r->log, next - 1, s->older[i].term);
    }
    for (size_t i = 0; i < s->count; i++) {
        struct entry *entry = s->entries[i];
        raft_log_append(&r->log, entry);
        if (entry->type != ENTRY_CHANGE || entry->index <= r->history.items[0].index) {
            continue;
        }
        struct configuration c;
        if (configuration_decode(entry_payload(entry), entry->index, &c, e) != ERR_OK) {
            return err_wrap(e, "entry %" PRIu64, entry->index);
        }
        raft_history_push(&r->history, &c);
    }
    CHECK(r->log.last == last);
    return ERR_OK;
}

static void begin(struct replica *r, const struct replica_state *s, uint64_t now_ms)
{
    CHECK(r->log.first > 0);
    r->now_ms = now_ms;
    r->timeout_ms = now_ms;
    r->durable = r->log.last;
    r->apply_given = s->snapshot_index;
    r->applied = s->snapshot_index;
    r->commit = s->snapshot_index;
    r->commit_stated = s->commit_stated;
    r->hard_term = s->term;
    r->hard_vote = s->voted_for;
    bool alone = raft_guard_alone(&r->guards, raft_history_last(&r->history), r->options.id);
    int rv = alone ? raft_update_start(r, s->term + 1, r->options.id)
                   : raft_update_start(r, s->term, s->voted_for);
    CHECK(rv == 0 || r->stopped);
    const struct configuration *c = raft_history_last(&r->history);
    if (c->count > 0) {
        struct action *a = raft_actions_put(r->actions, ACTION_CONFIGURATION);
        raft_actions_configuration(a, c);
        a->index = c->index;
    }
    raft_settle(r);
}

enum err_code replica_start(const struct replica_options *options,
                            const struct replica_state *state, uint64_t now_ms,
                            struct replica **out, struct actions *actions, struct err *e)
{
    CHECK(options->id != 0);
    CHECK(options->heartbeat_ms > 0);
    CHECK(options->election_ms > options->heartbeat_ms);
    *out = NULL;
    enum err_code code = check_state(state, e);
    if (code != ERR_OK) {
        return code;
    }
    struct replica *r = mem_zalloc(sizeof *r);
    r->options = *options;
    r->election_ms = options->election_ms;
    if (r->options.append_size == 0) {
        r->options.append_size = RAFT_APPEND_SIZE;
    }
    r->guards.off = options->guards_off;
    r->outbox.leaks = !raft_guard_is_on(&r->guards, RAFT_B1);
    r->random = random_seeded(options->seed);
    r->snapshot.index = state->snapshot_index;
    r->snapshot.term = state->snapshot_term;
    const struct configuration *base =
        state->snapshot_index == 0 ? NULL : &state->snapshot_configuration;
    if (base != NULL) {
        r->snapshot.configuration = *base;
    }
    raft_history_init(&r->history, base);
    code = load_entries(r, state, e);
    if (code != ERR_OK) {
        raft_log_deinit(&r->log);
        raft_history_deinit(&r->history);
        mem_free(r);
        return code;
    }
    r->actions = actions;
    begin(r, state, now_ms);
    r->actions = NULL;
    *out = r;
    return ERR_OK;
}

void replica_close(struct replica *r)
{
    if (r == NULL) {
        return;
    }
    CHECK(r->actions == NULL);
    CHECK(r->log.first > 0);
    raft_close(&r->core, NULL);
    raft_log_deinit(&r->log);
    raft_history_deinit(&r->history);
    raft_outbox_deinit(&r->outbox);
    raft_reads_deinit(&r->reads);
    mem_free(r->appends);
    mem_free(r);
}

/* --- events --- */

/* G18. No message leaves before the hard state is durable, so nobody can answer meanwhile. */
static bool timer_awaits_disk(const struct replica *r)
{
    CHECK(r->hard_since_ms <= r->now_ms);
    return r->core.state != RAFT_LEADER && raft_outbox_waits(&r->outbox) &&
           raft_guard_is_on(&r->guards, RAFT_G18);
}

/* Gives the election timer back the time of the write. A candidate gets it twice, because its
 * voters now have to do the same. */
static enum err_code on_hard_state_durable(struct replica *r, struct err *e)
{
    CHECK(r->actions != NULL);
    CHECK(r->outbox.durable <= r->outbox.asked);
    bool was_paused = timer_awaits_disk(r);
    enum err_code code = raft_outbox_durable(&r->outbox, r->actions, e);
    if (was_paused && !raft_outbox_waits(&r->outbox)) {
        uint64_t ms = r->now_ms - r->hard_since_ms;
        uint64_t start_ms = r->core.election_timer_start + ms;
        r->core.election_timer_start = start_ms < r->now_ms ? start_ms : r->now_ms;
        if (r->core.state == RAFT_CANDIDATE && !r->core.candidate_state.in_pre_vote) {
            uint64_t ms_max = 2 * (uint64_t)r->election_ms;
            r->core.election_timer_start += ms < ms_max ? ms : ms_max;
        }
    }
    return code;
}

static uint64_t core_deadline(const struct replica *r)
{
    uint64_t timeout = raft_timeout(&r->core);
    if (timer_awaits_disk(r) && timeout < r->hard_since_ms + RAFT_VOTE_MS) {
        timeout = r->hard_since_ms + RAFT_VOTE_MS;
    }
    CHECK(r->options.heartbeat_ms > 0);
    CHECK(r->options.election_ms > r->options.heartbeat_ms);
    return raft_guard_timeout(&r->guards, timeout, r->timeout_ms, r->options.heartbeat_ms);
}

static void on_tick(struct replica *r)
{
    CHECK(r->timeout_ms <= r->now_ms);
    if (r->now_ms < core_deadline(r)) {
        return;
    }
    r->timeout_ms = r->now_ms;
    raft_receive_idle_peers(r);
    if (r->stopped || raft_follow_alone(r)) {
        return;
    }
    bool in_vain = r->core.state == RAFT_CANDIDATE;
    r->late_votes += in_vain && !r->core.candidate_state.in_pre_vote ? 1 : 0;
    raft_guard_candidate(&r->guards, &r->core);
    struct raft_input input = {.event = {.type = RAFT_TIMEOUT}};
    int rv = raft_update_step(r, &input);
    CHECK(rv == 0 || r->stopped);
    if (in_vain && !r->stopped) {
        /* If we keep winning the pre-vote but the votes come too late, the voters' disks are
         * slow. Each must sync both copies of its hard state before it replies. */
        raft_elect_longer(r, r->late_votes > 1 ? RAFT_VOTE_MS : RAFT_ELECTION_MS);
    }
}

/* Returns how many pending appends the event completes, or 0 if it matches none. */
static size_t find_append(const struct replica *r, const struct event *event)
{
    CHECK(r->append_count <= r->append_capacity);
    CHECK(event->type == EVENT_APPEND_DURABLE);
    for (size_t i = 0; i < r->append_count; i++) {
        const struct raft_append_out *out = &r->appends[i];
        if (event->token != 0 ? out->token == event->token
                              : out->last == event->index && out->term == event->term) {
            return i + 1;
        }
    }
    return 0;
}

static enum err_code on_append_durable(struct replica *r, const struct event *event, struct err *e)
{
    size_t done = find_append(r, event);
    CHECK(done <= r->append_count);
    if (done == 0) {
        return err_set(e, ERR_STATE, "append %" PRIu64 " (%" PRIu64 ", %" PRIu64 ") is not out",
                       event->token, event->index, event->term);
    }
    uint64_t durable = 0;
    for (size_t i = 0; i < done; i++) {
        durable = r->appends[i].valid > durable ? r->appends[i].valid : durable;
    }
    memmove(r->appends, r->appends + done, (r->append_count - done) * sizeof *r->appends);
    r->append_count -= done;
    if (r->installing || durable <= r->durable) {
        return ERR_OK;
    }
    CHECK(durable <= r->log.last);
    r->durable = durable;
    struct raft_input input = {.event = {.type = RAFT_PERSISTED_ENTRIES}};
    input.event.persisted_entries.index = durable;
    int rv = raft_update_step(r, &input);
    CHECK(rv == 0 || r->stopped);
    return ERR_OK;
}

static enum err_code on_applied(struct replica *r, const struct event *event, struct err *e)
{
    CHECK(r->applied <= r->apply_given);
    if (event->index > r->apply_given) {
        return err_set(e, ERR_INVALID, "entry %" PRIu64 " was not given out to be applied",
                       event->index);
    }
    r->applied = event->index > r->applied ? event->index : r->applied;
    CHECK(r->applied <= r->apply_given);
    return ERR_OK;
}

static enum err_code on_snapshot_ended(struct replica *r, const struct event *event, struct err *e)
{
    if (event->id == 0) {
        return err_set(e, ERR_INVALID, "the transfer of a snapshot to nobody");
    }
    struct raft_peer *peer = raft_peer_find(r, event->id);
    CHECK(peer == NULL || peer->id == event->id);
    if (peer != NULL) {
        peer->transfer.running = false;
    }
    return ERR_OK;
}

static enum err_code on_timers(struct replica *r, const struct event *event, struct err *e)
{
    if (event->heartbeat_ms == 0 || event->election_ms <= event->heartbeat_ms) {
        return err_set(e, ERR_INVALID, "heartbeat %u ms, election timeout %u ms",
                       event->heartbeat_ms, event->election_ms);
    }
    r->options.heartbeat_ms = event->heartbeat_ms;
    r->options.election_ms = event->election_ms;
    raft_set_heartbeat_timeout(&r->core, event->heartbeat_ms);
    set_election_timeout(r, event->election_ms);
    raft_set_install_snapshot_timeout(&r->core,
                                      raft_guard_install_timeout(&r->guards, event->election_ms));
    CHECK(r->options.heartbeat_ms > 0);
    return ERR_OK;
}

static enum err_code dispatch(struct replica *r, struct event *event, struct err *e)
{
    CHECK(!r->stopped);
    CHECK(r->actions != NULL);
    switch (event->type) {
    case EVENT_TICK:
        on_tick(r);
        return ERR_OK;
    case EVENT_MESSAGE:
        return raft_receive(r, event, e);
    case EVENT_SUBMIT:
        return raft_lead_submit(r, event, e);
    case EVENT_HARD_STATE_DURABLE:
        return on_hard_state_durable(r, e);
    case EVENT_APPEND_DURABLE:
        return on_append_durable(r, event, e);
    case EVENT_LOG_READ:
        return raft_send_log_read(r, event, e);
    case EVENT_APPLIED:
        return on_applied(r, event, e);
    case EVENT_CHECKPOINT:
        return raft_follow_checkpoint(r, event, e);
    case EVENT_INSTALLED:
        return raft_follow_installed(r, event, e);
    case EVENT_READ:
        return raft_lead_read(r, event, e);
    case EVENT_TRANSFER:
        return raft_lead_transfer(r, event->id, e);
    case EVENT_CHANGE:
        return raft_change_ask(r, event->configuration, e);
    case EVENT_LEADER_GONE:
        return raft_succession_leader_gone(r, event->id, e);
    case EVENT_SNAPSHOT_ENDED:
        return on_snapshot_ended(r, event, e);
    case EVENT_TIMERS:
        return on_timers(r, event, e);
    case EVENT_FLOOR:
        r->options.floor = event->floor;
        return ERR_OK;
    case EVENT_PEER_LINKED:
        return raft_loss_peer_linked(r, event->id, e);
    case EVENT_ARRIVING:
        raft_receive_arriving(r, event);
        return ERR_OK;
    case EVENT_STEP_DOWN:
        return raft_lead_step_down(r, e);
    case EVENT_SHUN:
        r->succession.is_shunned = event->is_shunned;
        return ERR_OK;
    case EVENT_COMMIT_WANTED:
        return raft_lead_commit_wanted(r, event, e);
    }
    PANIC("event %d", (int)event->type);
}

enum err_code replica_step(struct replica *r, struct event *event, struct actions *actions,
                           struct err *e)
{
    CHECK(r->actions == NULL);
    CHECK(event->now_ms >= r->now_ms);
    if (r->stopped) {
        return err_set(e, ERR_STATE, "the replica has stopped");
    }
    raft_follow_gap(r, r->now_ms, event->now_ms);
    r->now_ms = event->now_ms;
    r->actions = actions;
    enum err_code code = dispatch(r, event, e);
    if (!r->stopped) {
        raft_settle(r);
        raft_follow_current(r);
        settle_election_timeout(r);
    }
    r->actions = NULL;
    return code;
}

uint64_t replica_deadline_ms(const struct replica *r)
{
    CHECK(r != NULL);
    if (r->stopped) {
        return UINT64_MAX;
    }
    uint64_t due = core_deadline(r);
    uint64_t lead = raft_lead_deadline(r);
    due = lead < due ? lead : due;
    uint64_t turn = raft_succession_deadline(r);
    due = turn < due ? turn : due;
    CHECK(due > 0);
    return due;
}

/* --- status --- */

struct replica_status replica_status(const struct replica *r)
{
    CHECK(r != NULL);
    struct replica_status s = {
        .role = r->role,
        .term = r->hard_term,
        .leader = r->role_leader,
        .last_index = r->log.last,
        .commit_index = r->commit,
        .durable_index = r->durable,
        .applied_index = r->applied,
        .commit_heard = r->commit_heard > r->commit ? r->commit_heard : r->commit,
        .first_index = r->log.first,
        .leader_ready = raft_lead_ready(r),
        .installing = r->installing,
        .is_shunned = r->succession.is_shunned,
        .transferee = r->transfer.wanted ? r->transfer.target : raft_transferee(&r->core),
        .cache_bytes = r->log.bytes,
        .cache_entries = raft_log_cached(&r->log),
    };
    (void)replica_term_at(r, s.last_index, &s.last_term);
    CHECK(s.applied_index <= s.last_index || s.installing);
    return s;
}

const struct configuration *replica_configuration(const struct replica *r)
{
    CHECK(r != NULL);
    return raft_history_last(&r->history);
}

bool replica_peer(const struct replica *r, uint64_t id, uint64_t *match_index, uint64_t *silent_ms)
{
    CHECK(match_index != NULL);
    CHECK(silent_ms != NULL);
    raft_index match = 0;
    if (r->stopped || raft_match_index(&r->core, id, &match) != 0) {
        return false;
    }
    if (id == r->options.id) {
        *match_index = r->durable;
        *silent_ms = 0;
        return true;
    }
    for (size_t i = 0; i < r->peer_count; i++) {
        if (r->peers[i].id == id && r->peers[i].heard_ms != 0) {
            *match_index = match;
            *silent_ms = r->now_ms - r->peers[i].heard_ms;
            return true;
        }
    }
    return false;
}

uint64_t replica_peer_store_ms(const struct replica *r, uint64_t id)
{
    CHECK(r != NULL);
    CHECK(id != 0);
    for (size_t i = 0; i < r->peer_count; i++) {
        const struct raft_store_times *s = &r->peers[i].stores;
        if (r->peers[i].id == id) {
            return s->last_ms < s->before_ms ? s->last_ms : s->before_ms;
        }
    }
    return 0;
}

bool replica_term_at(const struct replica *r, uint64_t index, uint64_t *term)
{
    CHECK(r != NULL);
    CHECK(term != NULL);
    return raft_term_at(r, index, term);
}

struct entry *replica_entry(const struct replica *r, uint64_t index)
{
    CHECK(r != NULL);
    return raft_log_entry(&r->log, index);
}
