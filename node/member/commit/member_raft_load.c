/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the Raft log from disk: at startup to start the replica, and later for
 * followers that need entries which are no longer cached. */
#include "node/member/commit/member_raft_load.h"

#include <inttypes.h>

#include "node/member/member_internal.h"
#include "node/member/member_weaken.h"

enum {
    LOAD_ENTRIES = 256, /* entries per read from the log */
    LOAD_SIZE = 1 << 20,
    LOAD_JOB_SIZE = 64 << 20, /* bytes that one job reads before progress is reported */
};

/* --- loading --- */

struct load_job {
    struct job job;
    struct member *member;
    uint64_t snapshot_index, snapshot_term;
    struct log_map map;
    struct entry **entries;
    size_t count, capacity;
    uint64_t first;
    size_t size_max; /* approximate limit on the bytes that one job reads; 0: no limit */
    uint64_t next;   /* the next index to read; 0: not begun */
    bool more;       /* another job must continue from 'next' */
    struct recovery_steps steps; /* log positions of the entries read, for progress reports */
    enum err_code code;          /* ERR_NO_SPACE: loading must wait for disk space */
    struct err err;
};

/* Records the log positions of the entries just read, for progress reports. The position of a
 * repaired entry may be unknown. */
static void note_step(struct load_job *l, const struct wal *w, uint64_t first, uint64_t last)
{
    struct recovery_steps *steps = &l->steps;
    struct recovery_step step = {
        .lsn_first = steps->count > 0 ? steps->items[steps->count - 1].lsn : wal_lsn_at(w, first),
        .lsn = wal_lsn_at(w, last),
        .lsn_end = wal_lsn_end(w),
        .index = last,
        .entries = last - first + 1,
    };
    step.lsn = step.lsn > step.lsn_first ? step.lsn : step.lsn_first;
    recovery_steps_add(steps, &step);
}

/* Reads the intact entries from l->next to 'last' into the job. Stops at a corrupt or missing
 * entry. */
static enum err_code read_entries(struct load_job *l, struct wal *w, uint64_t last, struct err *e)
{
    struct wal_entry *found = mem_array(LOAD_ENTRIES, sizeof *found);
    struct buf storage = {0};
    enum err_code code = ERR_OK;
    size_t size = 0;
    size_t size_once = l->size_max != 0 && l->size_max < LOAD_SIZE ? l->size_max : LOAD_SIZE;
    l->more = false;
    while (l->next <= last && !l->more) {
        size_t count = 0;
        buf_reset(&storage);
        code = wal_read(w, l->next, LOAD_ENTRIES, size_once, &storage, found, &count, e);
        if (code != ERR_OK || count == 0) {
            break;
        }
        l->entries = mem_grow(l->entries, &l->capacity, l->count + count, sizeof *l->entries);
        for (size_t i = 0; i < count; i++) {
            l->entries[l->count++] = log_map_entry(&found[i]);
        }
        l->next += count;
        note_step(l, w, l->next - count, l->next - 1);
        size += storage.size;
        l->more = l->size_max != 0 && size >= l->size_max && l->next <= last;
    }
    buf_deinit(&storage);
    mem_free(found);
    return code;
}

/* Whether the log must be discarded because it does not continue the snapshot: its entry at the
 * snapshot index is missing or has another term. libraft requires a continuation at startup.
 *
 * A crash between recording a peer's snapshot and discarding the log leaves such a log. A lost tail
 * does not: the position record covers the checkpoint (storage_put_control()), so that log has
 * holes or an unknown end. Repair handles those cases, and a log that begins above the snapshot. */
static bool log_is_void(const struct wal *w, uint64_t index, uint64_t term)
{
    uint64_t found = 0;
    if (index == 0 || wal_end_unknown(w)) {
        return false;
    }
    return index > wal_index_last(w) || (wal_term_at(w, index, &found) && found != term);
}

static uint64_t above_holes(const struct log_map *map, uint64_t snapshot_index)
{
    uint64_t first = map->first;
    for (size_t i = 0; i < map->hole_count && map->holes[i].index <= snapshot_index; i++) {
        first = map->holes[i].index + 1;
    }
    return first;
}

/* Lets the next truncation remove corrupt entries that the checkpoint covers and whose term is
 * lost, since no peer can repair them. That truncation ends on an entry whose term the replica
 * knows. */
static void drop_unknown_holes(struct member *m)
{
    const struct log_map *map = &m->loader.map;
    uint64_t checkpoint_index = member_control(m)->checkpoint_index;
    for (size_t i = 0; i < map->hole_count && map->holes[i].index <= checkpoint_index; i++) {
        if (map->holes[i].unknown) {
            (void)member_truncate_past(m, checkpoint_index + 1);
        }
    }
}

/* Creates or resets the Raft log if it does not continue the checkpoint, and builds its summary. */
static enum err_code begin_load(struct load_job *l, struct err *e)
{
    struct storage *s = l->member->storage;
    if (!storage_has(s, STORAGE_RAFT)) {
        enum err_code code =
            storage_make_log(s, STORAGE_RAFT, l->snapshot_index, l->snapshot_term, e);
        if (code != ERR_OK) {
            return code;
        }
    }
    struct wal *w = storage_wal(s, STORAGE_RAFT);
    if (log_is_void(w, l->snapshot_index, l->snapshot_term)) {
        enum err_code code = wal_supersede(w, l->snapshot_index, l->snapshot_term, e);
        if (code != ERR_OK) {
            return code;
        }
    }
    log_map_take(&l->map, w);
    /* Load only the entries after the checkpoint. For earlier ones the terms suffice, however many
     * the log retains. */
    l->first = l->snapshot_index < l->map.first ? l->map.first : l->snapshot_index + 1;
    l->next = l->first;
    return ERR_OK;
}

static void work_load(struct job *job)
{
    struct load_job *l = (struct load_job *)job;
    struct storage *s = l->member->storage;
    struct err e;
    if (storage_failed(s) != NULL) {
        return;
    }
    l->code = l->next == 0 ? begin_load(l, &l->err) : ERR_OK;
    if (l->code != ERR_OK) {
        if (l->code != ERR_NO_SPACE) {
            (void)storage_fail(s, &l->err);
        }
        return;
    }
    struct wal *w = storage_wal(s, STORAGE_RAFT);
    if (read_entries(l, w, l->map.last, &e) != ERR_OK) {
        log_warn(l->member->log, "node", "log-damaged", "reason=\"%s\"", e.text);
        log_map_deinit(&l->map);
        log_map_take(&l->map, w);
    }
}

void member_free_entries(struct entry **entries, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        entry_unref(entries[i]);
    }
    mem_free(entries);
}

/* Restarts loading and returns true if the log needs no repair, but Raft cannot start from what was
 * read. */
static bool load_again(struct member *m, const struct load_job *l)
{
    bool stale = member_hard(m)->repair_term != 0;
    if (stale) {
        /* The process died after a repair had ended, but before that was recorded. The end must be
         * durable before anything is acknowledged (safety-rules.md C2). It is durable once the next
         * load has finished. */
        member_clear_repair_term(m);
        member_put_hard(m);
    }
    /* Reading may have stopped at a corrupt entry that a checkpoint made since then covers. The
     * entries after it may be acknowledged, so they must be loaded too. */
    bool cut_short = l->next <= m->loader.map.last;
    if (stale || cut_short) {
        member_raft_load(m);
    }
    return stale || cut_short;
}

static void take_load_fenced(struct member *m, struct load_job *l)
{
    member_loader_set_map(m, &l->map);
    struct log_view view = log_map_view(&m->loader.map);
    if (repair_is_needed(&view, member_control(m)->checkpoint_index) ||
        l->next <= m->loader.map.last) {
        member_fence_damaged(m);
    } else {
        member_fence_apply(m, l->entries, l->count);
    }
}

static void take_load(struct member *m, struct load_job *l)
{
    member_disk_space_forget(m);
    member_loader_set_map(m, &l->map);
    member_doubt_begin(m);
    struct log_view view = log_map_view(&m->loader.map);
    if (repair_is_needed(&view, member_control(m)->checkpoint_index)) {
        member_set_state(m, MEMBER_REPAIRING);
        member_repair_start(m);
        return;
    }
    if (load_again(m, l)) {
        return;
    }
    member_recovery_loaded(m, &l->steps);
    member_commit_time_seen(m, l->entries, l->count);
    m->loader.entries = l->entries;
    m->loader.count = l->count;
    m->loader.index_first = l->first;
    l->entries = NULL;
    l->count = 0;
    for (size_t i = m->loader.count; i-- > 0;) {
        const struct entry *entry = m->loader.entries[i];
        struct err e;
        if (entry->type == ENTRY_CHANGE && entry->index > m->configuration.index) {
            if (configuration_decode(entry_payload(entry), entry->index, &m->configuration, &e) !=
                ERR_OK) {
                member_fail(m, "log entry %" PRIu64 ": %s", entry->index, e.text);
                return;
            }
            break;
        }
    }
    member_dial(m);
    m->loader.ready = true;
    member_raft_try_start(m);
}

static void done_load(struct job *job)
{
    struct load_job *l = (struct load_job *)job;
    struct member *m = l->member;
    bool go = member_job_ended(m, job);
    if (go && l->code == ERR_NO_SPACE) {
        member_set_message(m, "disk full: startup waits for disk space: %s", l->err.text);
        member_disk_space_wait(m, job);
        return;
    }
    if (go && l->more) {
        member_recovery_read(m, &l->steps);
        member_submit(m, job, LANE_LOG, work_load, done_load);
        return;
    }
    if (go && member_is_fenced(m)) {
        take_load_fenced(m, l);
    } else if (go) {
        take_load(m, l);
    }
    recovery_steps_deinit(&l->steps);
    member_free_entries(l->entries, l->count);
    log_map_deinit(&l->map);
    mem_free(l);
}

void member_raft_load(struct member *m)
{
    CHECK(m->replica == NULL);
    CHECK(!m->loader.ready);
    if (m->state != MEMBER_STARTING) {
        member_set_state(m, MEMBER_STARTING);
    }
    m->loader.gate_open_ms = m->now_ms + MEMBER_GATE_MS;
    struct load_job *l = mem_zalloc(sizeof *l);
    l->member = m;
    l->snapshot_index = member_control(m)->checkpoint_index;
    l->snapshot_term = member_control(m)->checkpoint_term;
    l->size_max = LOAD_JOB_SIZE;
    member_recovery_load(m);
    member_submit(m, &l->job, LANE_LOG, work_load, done_load);
}

/* --- starting --- */

static bool gate_is_open(struct member *m)
{
    if (!m->loader.gate_ready) {
        uint64_t voters[LIMIT_NODES_MAX];
        size_t count = 0;
        for (size_t i = 0; i < m->configuration.count; i++) {
            const struct server *s = &m->configuration.servers[i];
            if (s->role == SERVER_VOTER) {
                voters[count++] = s->id;
            }
        }
        identity_gate_init(&m->loader.gate, member_hard(m)->directory_id, voters, count,
                           m->loader.gate_open_ms);
        m->loader.gate_ready = true;
        for (size_t i = 0; i < m->peers.count; i++) {
            if (m->peers.items[i].connected) {
                identity_gate_answered(&m->loader.gate, m->peers.items[i].id);
            } else if (m->peers.items[i].unreachable) {
                identity_gate_out_of_reach(&m->loader.gate, m->peers.items[i].id);
            }
        }
    }
    return identity_gate_is_open(&m->loader.gate, m->now_ms);
}

static void free_loaded(struct member *m)
{
    member_free_entries(m->loader.entries, m->loader.count);
    m->loader.entries = NULL;
    m->loader.count = 0;
    m->loader.ready = false;
}

/* Only for the test switch WEAKEN_APPLY: applies all loaded entries, whether or not they are
 * committed (safety-rules.md D1). */
static void apply_loaded(struct member *m)
{
    for (size_t i = 0; i < m->loader.count; i++) {
        member_apply_push(m, m->loader.entries[i]);
    }
    m->loader.count = 0;
    member_apply_pump(m);
}

void member_raft_try_start(struct member *m)
{
    /* Also wait until the previous replica's entries are applied, because a new replica would not
     * expect their completion. */
    if (m->state != MEMBER_STARTING || !m->loader.ready || member_apply_is_busy(m) ||
        !gate_is_open(m)) {
        return;
    }
    member_expect_leader(m);
    drop_unknown_holes(m);
    struct replica_options options = {
        .id = member_hard(m)->directory_id,
        .seed = random_u64(&m->random),
        .heartbeat_ms = m->settings.heartbeat_ms,
        .election_ms = m->settings.election_ms,
        .cache_size_max = m->options.cache_size_max,
        .append_size = m->options.part_size,
        .floor = member_doubt_floor(m),
    };
    uint64_t older_first = above_holes(&m->loader.map, m->loader.index_first - 1);
    size_t older_count = 0;
    struct raft_log_run *older =
        log_map_terms(&m->loader.map, older_first, m->loader.index_first - 1, &older_count);
    struct replica_state state = {
        .term = member_hard(m)->term,
        .voted_for = member_hard(m)->voted_for,
        .snapshot_index = member_control(m)->checkpoint_index,
        .snapshot_term = member_control(m)->checkpoint_term,
        .log_first = m->loader.index_first,
        .count = m->loader.count,
        .entries = m->loader.entries,
        .older = older,
        .older_count = older_count,
        .commit_stated = member_committed_index(m),
    };
    if (member_control(m)->checkpoint_index > 0) {
        state.snapshot_configuration = m->checkpointer.durable_configuration;
    }
    struct err e;
    enum err_code code = member_raft_start(m, &options, &state, &e);
    mem_free(older);
    if (code == ERR_OK && is_weakened(m->options.weaken, WEAKEN_APPLY)) {
        apply_loaded(m);
    }
    free_loaded(m);
    m->loader.gate_ready = false;
    if (code != ERR_OK) {
        member_fail(
            m,
            "cannot start from the Raft log: %s; put the current files back, or else in a cluster "
            "start this node with an empty directory, and otherwise run 'tidemarkd salvage'",
            e.text);
        return;
    }
    member_set_state(m, MEMBER_RUNNING);
    member_set_message(m, "%s", m->formed ? "" : "cluster is forming");
    member_schedule_restart(m);
    member_run_actions(m);
    member_recovery_applied(m);
}

void member_loader_close(struct member *m)
{
    free_loaded(m);
    m->loader.gate_ready = false;
}

/* --- reading for a follower --- */

struct read_job {
    struct load_job load; /* only its job and its list of entries are used */
    uint64_t generation;
    uint64_t token;
    uint64_t index;
    uint64_t last;
    bool hole; /* the first requested entry is already known to be corrupt */
    enum err_code code;
    struct err err;
};

static void work_read(struct job *job)
{
    struct read_job *r = (struct read_job *)job;
    struct wal *w = storage_wal(r->load.member->storage, STORAGE_RAFT);
    r->code = read_entries(&r->load, w, r->last, &r->err);
    r->hole = r->code == ERR_OK && wal_hole_at(w, r->index) != NULL;
}

static void done_read(struct job *job)
{
    struct read_job *r = (struct read_job *)job;
    struct member *m = r->load.member;
    bool go = member_job_ended(m, job) && r->generation == m->raft.generation;
    bool damaged = go && r->code != ERR_OK;
    /* Restart the replica if the checkpoint covers the corrupt entry, which perhaps no other node
     * has. Its log then begins above that entry, so the follower gets a snapshot. */
    bool held = go && r->hole && r->index <= member_control(m)->checkpoint_index;
    const char *what = damaged ? r->err.text : "a peer needs an entry that is corrupt on this node";
    bool left = (damaged || held) && member_repair_again(m, r->load.next, what);
    if (go && !left) {
        struct event ev = {.type = EVENT_LOG_READ,
                           .token = r->token,
                           .index = r->index,
                           .entries = r->load.entries,
                           .count = r->load.count};
        (void)member_raft_step(m, &ev, NULL);
    }
    member_free_entries(r->load.entries, r->load.count);
    recovery_steps_deinit(&r->load.steps);
    mem_free(r);
}

void member_raft_read_log(struct member *m, const struct action *a)
{
    struct read_job *r = mem_zalloc(sizeof *r);
    r->load.member = m;
    r->generation = m->raft.generation;
    r->token = a->token;
    r->index = a->index;
    r->last = a->index + a->count - 1;
    r->load.next = a->index;
    r->load.size_max = a->size;
    member_submit(m, &r->load.job, LANE_LOG, work_read, done_read);
}

void member_loader_set_map(struct member *m, struct log_map *map)
{
    log_map_deinit(&m->loader.map);
    m->loader.map = *map;
    *map = (struct log_map){0};
}

void member_loader_peer_answered(struct member *m, uint64_t peer_id)
{
    if (m->loader.gate_ready) {
        identity_gate_answered(&m->loader.gate, peer_id);
    }
}

void member_loader_peer_down(struct member *m, uint64_t peer_id)
{
    if (m->loader.gate_ready) {
        identity_gate_out_of_reach(&m->loader.gate, peer_id);
        member_raft_try_start(m);
    }
}
