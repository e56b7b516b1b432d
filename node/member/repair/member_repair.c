/* SPDX-License-Identifier: Apache-2.0 */
/* Runs the repair of the Raft log before the node rejoins; raft/repair.h makes
 * the decisions. Also responds to the repair requests of peers, even while this
 * node is repairing itself. */
#include "node/member/repair/member_repair.h"

#include <inttypes.h>

#include "node/cluster/bootstrap_wire.h"
#include "node/member/member_internal.h"

/* --- our own repair --- */

struct repair_job {
    struct job job;
    struct member *member;
    enum repair_action_type type;
    uint64_t index;
    uint64_t term;
    struct entry **entries;
    size_t count;
    struct entry *copy; /* the result of REPAIR_READ */
    uint64_t commit;
    struct log_map map;
    bool disk_full; /* the disk was full; the job continues when there is space */
    struct err err;
};

/* Writes the fetched entries, which are in index order, into holes or over the end of the log. A
 * retry after a full disk skips the holes that are already filled. */
static enum err_code write_entries(struct repair_job *r, struct wal *w, struct err *e)
{
    struct wal_entry *records = mem_array(r->count, sizeof *records);
    size_t count = 0;
    for (size_t i = 0; i < r->count; i++) {
        if (r->type == REPAIR_REPLACE || !r->disk_full ||
            wal_hole_at(w, r->entries[i]->index) != NULL) {
            records[count++] = log_map_record(r->entries[i]);
        }
    }
    enum err_code code = storage_admit(r->member->storage, records, count, e);
    if (code == ERR_OK && count > 0) {
        code = r->type == REPAIR_FILL ? wal_repair(w, records, count, e)
                                      : wal_replace(w, records, count, r->commit, e);
    }
    mem_free(records);
    return code;
}

static enum err_code drop(struct repair_job *r, struct wal *w, struct err *e)
{
    enum err_code code = wal_drop(w, r->index, r->commit, e);
    return code == ERR_OK ? wal_sync(w, e) : code;
}

static void read_copy(struct repair_job *r, struct wal *w)
{
    struct buf storage = {0};
    struct wal_entry record;
    if (wal_copies_read(w, r->index, r->term, &storage, &record)) {
        r->copy = log_map_entry(&record);
    }
    buf_deinit(&storage);
}

static enum err_code change_log(struct repair_job *r, struct wal *w, struct err *e)
{
    switch (r->type) {
    case REPAIR_FILL:
    case REPAIR_REPLACE:
        return write_entries(r, w, e);
    case REPAIR_DROP:
        return drop(r, w, e);
    case REPAIR_SNAPSHOT: /* use our own checkpoint, and continue the log after it */
        return wal_cut(w, r->index, r->term, e);
    case REPAIR_READ:
        read_copy(r, w);
        return ERR_OK;
    case REPAIR_ASK:
    case REPAIR_PERSIST_TERM:
    case REPAIR_WAITS:
    case REPAIR_DONE:
        break;
    }
    PANIC("repair action %d does not change the log", (int)r->type);
}

static void work_repair(struct job *job)
{
    struct repair_job *r = (struct repair_job *)job;
    struct storage *s = r->member->storage;
    struct wal *w = storage_wal(s, STORAGE_RAFT);
    enum err_code code = storage_failed(s) == NULL ? change_log(r, w, &r->err) : ERR_OK;
    r->disk_full = code == ERR_NO_SPACE;
    if (r->disk_full) {
        return;
    }
    if (code != ERR_OK) {
        (void)storage_fail(s, &r->err);
    }
    log_map_take(&r->map, w);
}

static void run_repair_actions(struct member *m);

static void step_repair(struct member *m, struct repair_event *event)
{
    if (m->repair.protocol == NULL) {
        return;
    }
    event->now_ms = m->now_ms;
    struct err e;
    if (repair_step(m->repair.protocol, event, &m->repair.actions, &e) != ERR_OK) {
        log_warn(m->log, "raft", "repair-message", "reason=\"%s\"", e.text);
    }
    run_repair_actions(m);
}

static void done_repair(struct job *job)
{
    struct repair_job *r = (struct repair_job *)job;
    struct member *m = r->member;
    bool go = member_job_ended(m, job) && m->repair.protocol != NULL;
    if (go && r->disk_full) {
        member_set_message(m, "disk full: the repair waits for disk space: %s", r->err.text);
        member_disk_space_wait(m, job);
        return;
    }
    if (go) {
        member_loader_set_map(m, &r->map);
        if (r->type == REPAIR_SNAPSHOT) {
            member_repair_installed(m, r->index, r->term);
        } else {
            struct repair_event ev = {
                .type = r->type == REPAIR_READ ? REPAIR_COPIED : REPAIR_FILLED, .entry = r->copy};
            step_repair(m, &ev);
        }
    }
    for (size_t i = 0; i < r->count; i++) {
        entry_unref(r->entries[i]);
    }
    entry_unref(r->copy);
    mem_free(r->entries);
    log_map_deinit(&r->map);
    mem_free(r);
}

static void submit_repair(struct member *m, struct repair_action *a)
{
    if (a->count > 0 && member_raise_term(m, a->entries[a->count - 1]->term)) {
        member_put_hard(m);
    }
    struct repair_job *r = mem_zalloc(sizeof *r);
    r->member = m;
    r->type = a->type;
    r->index = a->index;
    r->term = a->term;
    r->entries = a->entries;
    r->count = a->count;
    r->commit = m->applied_index;
    a->entries = NULL;
    a->count = 0;
    member_submit(m, &r->job, LANE_LOG, work_repair, done_repair);
}

struct term_job {
    struct job job;
    struct member *member;
    struct hard_state hard;
    /* The peer whose response waits until the term is durable (C2.3). 0: the term is stored for our
     * own repair. */
    uint64_t asker;
    struct buf question;
};

static void work_term(struct job *job)
{
    struct term_job *t = (struct term_job *)job;
    struct err e;
    if (storage_failed(t->member->storage) == NULL &&
        storage_put_hard(t->member->storage, &t->hard, &e) != ERR_OK) {
        (void)storage_fail(t->member->storage, &e);
    }
}

static void done_term(struct job *job)
{
    struct term_job *t = (struct term_job *)job;
    struct member *m = t->member;
    if (member_job_ended(m, job)) {
        member_set_term_durable(m, t->hard.term);
        if (t->asker != 0) {
            member_repair_request(m, t->asker, buf_bytes(&t->question));
        } else {
            struct repair_event ev = {.type = REPAIR_PERSISTED, .term = t->hard.term};
            step_repair(m, &ev);
        }
    }
    buf_deinit(&t->question);
    mem_free(t);
}

static void submit_term(struct member *m, uint64_t term, uint64_t asker, struct bytes question)
{
    (void)member_raise_term(m, term);
    struct term_job *t = mem_zalloc(sizeof *t);
    t->member = m;
    t->hard = *member_hard(m);
    t->asker = asker;
    buf_put_bytes(&t->question, question);
    member_submit(m, &t->job, LANE_LOG, work_term, done_term);
}

/* Ends the repair and reloads the log from disk. If corruption remains, that starts another
 * repair. */
static void leave_repair(struct member *m)
{
    struct repair_status status = repair_status(m->repair.protocol);
    m->repair.total.filled += status.filled;
    m->repair.total.replaced += status.replaced;
    m->repair.total.dropped += status.dropped;
    m->repair.total.snapshots += status.snapshots;
    repair_close(m->repair.protocol);
    m->repair.protocol = NULL;
    member_set_message(m, "%s", "");
    member_raft_load(m);
}

static void finish_repair(struct member *m)
{
    struct repair_status status = repair_status(m->repair.protocol);
    log_info(m->log, "raft", "repaired", "filled=%" PRIu64 " replaced=%" PRIu64 " dropped=%" PRIu64,
             status.filled, status.replaced, status.dropped);
    member_clear_repair_term(m);
    member_put_hard(m);
    leave_repair(m);
}

static void run_repair_actions(struct member *m)
{
    bool done = false;
    for (size_t i = 0; i < m->repair.actions.count && !member_is_ending(m); i++) {
        struct repair_action *a = &m->repair.actions.items[i];
        if (member_contradicted_by_repair(m, a)) {
            break;
        }
        switch (a->type) {
        case REPAIR_ASK:
            member_send_bytes(m, a->id, PEER_FIELD_REPAIR_QUESTION, buf_bytes(&a->message));
            break;
        case REPAIR_FILL:
        case REPAIR_REPLACE:
        case REPAIR_DROP:
        case REPAIR_READ:
            submit_repair(m, a);
            break;
        case REPAIR_PERSIST_TERM:
            submit_term(m, a->term, 0, (struct bytes){0});
            break;
        case REPAIR_SNAPSHOT:
            if (a->index == member_control(m)->checkpoint_index) {
                submit_repair(m, a);
            } else {
                member_install_start(m, a->id, a->index, a->term, true);
            }
            break;
        case REPAIR_WAITS:
            member_set_message(m, "%s%s", a->text,
                               member_is_sole_voter(m)
                                   ? "; there is no other voter to repair from, so restore a "
                                     "backup or run 'tidemarkd salvage'"
                                   : "");
            break;
        case REPAIR_DONE:
            done = true;
            break;
        }
    }
    repair_actions_reset(&m->repair.actions);
    if (done && !member_is_ending(m)) {
        finish_repair(m);
    }
}

static size_t collect_configurations(struct member *m)
{
    size_t count = 0;
    const struct hard_state_blob *blobs[] = {&member_hard(m)->committed, &member_hard(m)->pending};
    struct err e;
    if (m->committed.count > 0) {
        m->repair.configurations[count++] = m->committed;
    }
    for (size_t i = 0; i < 2; i++) {
        struct bytes b = hard_state_blob_bytes(blobs[i]);
        struct configuration c;
        bool newer = b.size > 0 &&
                     (count == 0 || blobs[i]->index > m->repair.configurations[count - 1].index);
        if (newer && configuration_decode(b, blobs[i]->index, &c, &e) == ERR_OK) {
            m->repair.configurations[count++] = c;
        }
    }
    struct bootstrap_record *record = mem_zalloc(sizeof *record);
    struct bytes bootstrap = hard_state_blob_bytes(&member_hard(m)->bootstrap);
    if (count == 0 && bootstrap.size > 0 &&
        bootstrap_record_decode(bootstrap, record, &e) == ERR_OK &&
        configuration_decode(record->configuration, 1, &m->repair.configurations[0], &e) ==
            ERR_OK) {
        count = 1;
    }
    mem_free(record);
    return count;
}

void member_repair_start(struct member *m)
{
    CHECK(m->state == MEMBER_REPAIRING);
    CHECK(m->repair.protocol == NULL);
    if (member_hard(m)->repair_term == 0) {
        member_set_repair_term(m);
        member_put_hard(m);
    }
    for (size_t i = 0; i < m->loader.map.hole_count; i++) {
        const struct wal_hole *h = &m->loader.map.holes[i];
        log_warn(m->log, "raft", "hole", "index=%" PRIu64 " term=%" PRIu64 " identity=%s", h->index,
                 h->term, h->unknown ? "lost" : "known");
    }
    size_t count = collect_configurations(m);
    if (count > 0) {
        m->configuration = m->repair.configurations[count - 1];
        member_dial(m);
    }
    struct repair_options options = {
        .id = member_hard(m)->directory_id,
        .seed = random_u64(&m->random),
        .term_began = member_hard(m)->repair_term,
        .term = member_hard(m)->term,
        .snapshot_index = member_control(m)->checkpoint_index,
        .snapshot_term = member_control(m)->checkpoint_term,
        .configurations = m->repair.configurations,
        .configuration_count = count,
        .log = log_map_view(&m->loader.map),
        .ask_interval_ms = 200,
    };
    if (is_weakened(m->options.weaken, WEAKEN_OWN_COPIES)) {
        options.log.has_copy = NULL;
    }
    m->repair.protocol = repair_start(&options, m->now_ms, &m->repair.actions);
    run_repair_actions(m);
    member_repair_peers(m);
}

void member_repair_tick(struct member *m)
{
    if (m->repair.protocol == NULL) {
        return;
    }
    if (repair_is_overtaken(m->repair.protocol, member_control(m)->checkpoint_index)) {
        /* The hard state keeps the term in which the repair began (safety-rules.md C7). */
        leave_repair(m);
    } else if (m->now_ms >= repair_deadline_ms(m->repair.protocol)) {
        struct repair_event ev = {.type = REPAIR_TICK};
        step_repair(m, &ev);
    }
}

void member_repair_response(struct member *m, uint64_t peer_id, struct bytes answer)
{
    if (member_doubt_response(m, peer_id, answer) ||
        member_contradiction_response(m, peer_id, answer)) {
        return;
    }
    if (m->repair.protocol == NULL) {
        member_scrub_response(m, answer);
        return;
    }
    struct repair_event ev = {.type = REPAIR_MESSAGE, .id = peer_id, .message = answer};
    step_repair(m, &ev);
}

void member_repair_peers(struct member *m)
{
    uint64_t ids[MEMBER_PEERS_MAX];
    size_t count = 0;
    for (size_t i = 0; i < m->peers.count; i++) {
        if (m->peers.items[i].connected) {
            ids[count++] = m->peers.items[i].id;
        }
    }
    struct repair_event ev = {.type = REPAIR_PEERS, .peers = ids, .peer_count = count};
    step_repair(m, &ev);
}

void member_repair_installed(struct member *m, uint64_t index, uint64_t term)
{
    struct repair_event ev = {.type = REPAIR_INSTALLED,
                              .index = index,
                              .term = term,
                              .configuration = &m->checkpointer.durable_configuration};
    step_repair(m, &ev);
}

void member_repair_close(struct member *m)
{
    repair_close(m->repair.protocol);
    m->repair.protocol = NULL;
    repair_actions_reset(&m->repair.actions);
}

uint64_t member_repair_deadline_ms(const struct member *m)
{
    return m->repair.protocol != NULL ? repair_deadline_ms(m->repair.protocol) : UINT64_MAX;
}

/* Requests a new checkpoint instead of a log repair. A sole voter might find no other copy of this
 * corrupt entry, or of others above its checkpoint. Their effects are in memory, so the new
 * checkpoint covers them, and the peer gets it as a snapshot. */
static void send_snapshot_instead(struct member *m, uint64_t index)
{
    uint64_t next = member_control(m)->checkpoint_index + 1;
    if (member_truncate_past(m, index)) {
        member_checkpoint_need(m, index > next ? index : next);
    }
}

bool member_repair_again(struct member *m, uint64_t index, const char *what)
{
    if (member_is_sole_voter(m)) {
        send_snapshot_instead(m, index);
        return false;
    }
    log_error(m->log, "raft", "damage-found", "reason=\"%s\"", what);
    if (!is_weakened(m->options.weaken, WEAKEN_FOUND) && member_raft_stop(m)) {
        member_set_message(m, "repairing: %s", what);
        member_raft_load(m);
    }
    return true;
}

/* --- responding to peers --- */

/* These callbacks describe our log as the running replica sees it. Without a replica, the loader's
 * summary is used instead. */
static uint64_t live_first(void *context)
{
    return replica_status(((struct member *)context)->replica).first_index;
}

static uint64_t live_last(void *context)
{
    return replica_status(((struct member *)context)->replica).last_index;
}

static bool live_end_unknown(void *context)
{
    (void)context;
    return false;
}

static bool doubted_end_unknown(void *context)
{
    (void)context;
    return true;
}

static struct slot live_at(void *context, uint64_t index)
{
    const struct member *m = context;
    struct replica_status status = replica_status(m->replica);
    uint64_t term = 0;
    if (index > status.last_index) {
        return (struct slot){.kind = SLOT_NEVER_HAD};
    }
    if (!replica_term_at(m->replica, index, &term)) {
        return (struct slot){.kind = SLOT_CUT};
    }
    struct slot slot = {.kind = index < status.first_index ? SLOT_CUT : SLOT_WHOLE, .term = term};
    const struct entry *cached = replica_entry(m->replica, index);
    if (slot.kind == SLOT_WHOLE && cached != NULL) {
        slot.type = cached->type;
    }
    return slot;
}

/* Reads entries from disk that a response needs. The request is then handled a second time, with
 * these entries at hand. */
struct response_job {
    struct job job;
    struct member *member;
    uint64_t generation;
    uint64_t asker;
    struct buf question;
    uint64_t index;
    size_t count;
    struct entry **entries;
    size_t read_count;
    bool hole; /* the first requested entry is corrupt */
};

static struct entry *entry_for_response(void *context, uint64_t index, bool *need)
{
    struct member *m = context;
    if (m->replica != NULL) {
        struct entry *cached = replica_entry(m->replica, index);
        if (cached != NULL) {
            return entry_ref(cached);
        }
    }
    const struct response_job *a = m->repair.response;
    if (a != NULL && index >= a->index && index - a->index < a->read_count) {
        return entry_ref(a->entries[index - a->index]);
    }
    *need = a == NULL;
    return NULL;
}

static void work_response(struct job *job)
{
    enum { RESPONSE_SIZE_MAX = 1 << 20 };
    struct response_job *a = (struct response_job *)job;
    struct wal *w = storage_wal(a->member->storage, STORAGE_RAFT);
    struct wal_entry *found = mem_array(a->count, sizeof *found);
    struct buf storage = {0};
    struct err e;
    a->entries = mem_array(a->count, sizeof *a->entries);
    size_t count = 0;
    if (w != NULL &&
        wal_read(w, a->index, a->count, RESPONSE_SIZE_MAX, &storage, found, &count, &e) == ERR_OK) {
        for (size_t i = 0; i < count; i++) {
            a->entries[i] = log_map_entry(&found[i]);
        }
        a->read_count = count;
    }
    a->hole = w != NULL && wal_hole_at(w, a->index) != NULL;
    buf_deinit(&storage);
    mem_free(found);
}

static void done_response(struct job *job)
{
    struct response_job *a = (struct response_job *)job;
    struct member *m = a->member;
    bool go = member_job_ended(m, job);
    bool same = m->state == MEMBER_RUNNING && a->generation == m->raft.generation;
    /* Leave Raft to repair a corrupt entry that the checkpoint covers, as when a follower needs it.
     * For a later entry, leaving would help nobody, and the next checkpoint will cover it. */
    bool left =
        go && same && a->hole && a->index <= member_control(m)->checkpoint_index &&
        member_repair_again(m, a->index, "a peer needs an entry that is corrupt on this node");
    if (go && !left) {
        m->repair.response = a;
        member_repair_request(m, a->asker, buf_bytes(&a->question));
        m->repair.response = NULL;
    }
    for (size_t i = 0; i < a->read_count; i++) {
        entry_unref(a->entries[i]);
    }
    mem_free(a->entries);
    buf_deinit(&a->question);
    mem_free(a);
}

static void read_for_response(struct member *m, uint64_t asker, struct bytes question,
                              const struct repair_reply *reply)
{
    struct response_job *a = mem_zalloc(sizeof *a);
    a->member = m;
    a->generation = m->raft.generation;
    a->asker = asker;
    a->index = reply->need_index;
    a->count = reply->need_count;
    buf_put_bytes(&a->question, question);
    member_submit(m, &a->job, LANE_LOG, work_response, done_response);
}

/* Rule C2.3: before a voter responds that it never had an entry, it persists a term above the
 * requester's. A running replica cannot be given a term. So it is reloaded from disk, after the
 * term is written on the same lane. The requester gets its response when it asks again. */
static void raise_term_first(struct member *m, uint64_t asker, struct bytes question, uint64_t term)
{
    bool early = is_weakened(m->options.weaken, WEAKEN_PROMISES);
    bool again = m->state == MEMBER_RUNNING && !early;
    if (again && !member_raft_stop(m)) {
        return; /* the requester will retry */
    }
    submit_term(m, term, asker, question);
    if (early) {
        member_set_term_durable(m, term);
    }
    if (again) {
        member_raft_load(m);
    }
}

void member_repair_request(struct member *m, uint64_t peer_id, struct bytes question)
{
    bool live = m->replica != NULL;
    bool read = m->state == MEMBER_REPAIRING || (m->state == MEMBER_STARTING && m->loader.ready);
    if ((!(live || read) && !is_weakened(m->options.weaken, WEAKEN_TOLD)) || m->db == NULL) {
        return; /* our log is not loaded, and m->loader.map is outdated; the requester will retry */
    }
    if (member_hard(m)->term != member_term_durable(m)) {
        submit_term(m, member_hard(m)->term, peer_id, question);
        return;
    }
    struct repair_self self = {
        .id = member_hard(m)->directory_id,
        .term = member_hard(m)->term,
        .configuration = m->configuration.count > 0 ? &m->configuration : NULL,
        .snapshot_index = member_control(m)->checkpoint_index,
        .snapshot_term = member_control(m)->checkpoint_term,
        .log = log_map_view(&m->loader.map),
        .context = m,
        .entry = entry_for_response,
    };
    if (live) {
        struct replica_status status = replica_status(m->replica);
        self.leader = status.leader;
        self.leader_term = status.leader != 0 ? status.term : 0;
        self.log = (struct log_view){m, live_first, live_last, live_end_unknown, live_at, NULL};
    }
    if (member_doubt_hides_end(m)) {
        self.log.end_unknown = doubted_end_unknown;
    }
    struct repair_reply reply = {0};
    struct err e;
    if (repair_answer(&self, peer_id, question, &reply, &e) != ERR_OK) {
        log_warn(m->log, "raft", "repair-question", "peer=%016" PRIx64 " reason=\"%s\" name=%s",
                 peer_id, e.text, member_name_of(m, peer_id).text);
    } else if (reply.term_first != 0) {
        raise_term_first(m, peer_id, question, reply.term_first);
    } else if (reply.need_count > 0 && m->repair.response == NULL) {
        read_for_response(m, peer_id, question, &reply);
    } else if (reply.message.size > 0) {
        member_send_bytes(m, peer_id, PEER_FIELD_REPAIR_ANSWER, buf_bytes(&reply.message));
    }
    buf_deinit(&reply.message);
}
