/* SPDX-License-Identifier: Apache-2.0 */
/* Applies committed entries in order, one batch at a time. After each batch it
 * copies entries to the local WAL if the level requires that, and then replies
 * to the requests. */
#include "node/member/commit/member_apply.h"

#include <inttypes.h>
#include <string.h>

#include "node/archive/archiver.h"
#include "node/cluster/bootstrap.h"
#include "node/member/kept/member_kept.h"
#include "node/member/member_current.h"
#include "node/member/member_internal.h"
#include "sql/states/view_engine.h"
#include "tsdb/kept/kept_search.h"
#include "tsdb/state/state_audit.h"
#include "tsdb/tsdb_parsed.h"
#include "tsdb/tsdb_series.h"

/* A batch takes no more entries once it has this many bytes, because replies and reads wait for the
 * whole batch. */
enum { BATCH_SIZE_MAX = 8 * LIMIT_MIB };

/* Applying an entry of this size takes milliseconds, so a read view is pinned for reads meanwhile.
 * Smaller entries get none: a view is cheap, but keeps rows from being replaced in place. */
enum { LARGE_ENTRY_SIZE = 512 * LIMIT_KIB };

enum { REPAIR_RETRY_MS = 100 };

/* Entries being applied, and their results. */
struct apply_batch {
    struct job job; /* runs on LANE_APPLY, and then on LANE_LOG for the copy to the local WAL */
    struct member *member;
    struct apply_batch *next_free;
    size_t count;
    struct entry *entries[MEMBER_APPLY_ENTRIES_MAX];
    struct tsdb_results results[MEMBER_APPLY_ENTRIES_MAX];
    /* Writes that this node parsed when it proposed them; owned. */
    struct parsed_writes proposed[MEMBER_APPLY_ENTRIES_MAX];
    struct parse_job *parse; /* the job that parses these entries in advance; NULL: none */
    const struct parsed_writes *parsed; /* points to 'proposed' or to the result of 'parse' */
    /* Read view of the state before a large change, pinned by the apply lane; else NULL. */
    _Atomic(struct tsdb_view *) before;
    struct kept_causes causes; /* what the entries have destroyed */
    enum err_code code;
    struct err err;
    bool wait_copy; /* replies wait until the copy in the local WAL is synced */
    bool copy_metadata_only;
    size_t waiting_count; /* so many of the last entries wait for the repair of an ended file */
    bool is_cleared;      /* the queue was dropped after the batch had left it */
};

/* --- the queue --- */

void member_apply_push(struct member *m, struct entry *entry)
{
    struct entry_queue *q = &m->apply.queue;
    size_t left = q->count - q->head;
    /* Compact only when half is consumed, for amortized constant cost. */
    if (q->head > 0 && q->head >= left) {
        memmove(q->items, q->items + q->head, left * sizeof *q->items);
        q->head = 0;
        q->count = left;
    }
    q->items = mem_grow(q->items, &q->capacity, q->count + 1, sizeof *q->items);
    q->items[q->count++] = entry;
}

void member_apply_clear(struct member *m)
{
    struct entry_queue *q = &m->apply.queue;
    member_parse_clear(m);
    m->apply.retry_ms = 0;
    if (m->apply.batch != NULL) {
        m->apply.batch->is_cleared = true;
    }
    for (size_t i = q->head; i < q->count; i++) {
        entry_unref(q->items[i]);
    }
    q->head = 0;
    q->count = 0;
}

bool member_is_checkpoint(const struct entry *entry)
{
    return entry->type == ENTRY_COMMAND && entry->size > 0 &&
           entry->payload[0] == COMMAND_CHECKPOINT;
}

/* --- on the apply lane --- */

/* Whether the batch may take long to apply. A fragmented change counts too, because it takes effect
 * with its last fragment, which may be small. */
static bool is_large(const struct apply_batch *b)
{
    bool large = tsdb_has_open_change(b->member->db);
    for (size_t i = 0; i < b->count && !large; i++) {
        large = b->entries[i]->size >= LARGE_ENTRY_SIZE;
    }
    return large;
}

static void audit_state(const struct member *m, uint64_t index)
{
    struct io *io = storage_io(m->storage);
    struct rollup_engine *engines[] = {sql_view_engine_open(io), sql_view_engine_open(io)};
    struct err e;
    if (state_audit(m->db, engines, &e) != ERR_OK) {
        PANIC("the state is wrong after entry %" PRIu64 ": %s", index, e.text);
    }
    sql_view_engine_close(engines[0]);
    sql_view_engine_close(engines[1]);
}

static void work_apply(struct job *job)
{
    struct apply_batch *b = (struct apply_batch *)job;
    struct tsdb *db = b->member->db;
    b->code = ERR_OK;
    if (is_large(b)) {
        b->before = tsdb_view_pin(db);
    }
    b->causes.count = 0;
    kept_search_collect(db, &b->causes);
    for (size_t i = 0; i < b->count && b->code == ERR_OK; i++) {
        const struct entry *entry = b->entries[i];
        const struct tsdb_entry input = {entry->index, entry->term, entry_payload(entry),
                                         b->parsed[i]};
        b->results[i].count = 0;
        switch (entry->type) {
        case ENTRY_COMMAND:
            b->code = tsdb_apply_parsed(db, &input, &b->results[i], &b->err);
            b->waiting_count = tsdb_awaits_repair(db) ? b->count - i : 0;
            if (b->code == ERR_STATE &&
                is_weakened(b->member->options.weaken, WEAKEN_CHECKPOINTS)) {
                tsdb_apply_barrier(db, entry->index, entry->term);
                b->code = ERR_OK;
            }
            break;
        case ENTRY_BARRIER:
            tsdb_apply_barrier(db, entry->index, entry->term);
            break;
        case ENTRY_CHANGE:
            tsdb_apply_configuration(db, entry->index, entry->term, entry_payload(entry));
            break;
        }
        if (b->member->options.audits_state && b->code == ERR_OK) {
            audit_state(b->member, entry->index);
        }
    }
    kept_search_collect(db, NULL);
}

/* --- copies in the local WAL (safety-rules.md D2): metadata always, rows at levels 1 and 2 --- */

static bool is_metadata(const struct entry *entry)
{
    return entry->type == ENTRY_COMMAND && entry->size > 0 &&
           command_is_metadata((enum command_kind)entry->payload[0]);
}

static bool wants_copy(const struct apply_batch *b, const struct entry *entry)
{
    return entry->type == ENTRY_COMMAND && (is_metadata(entry) || !b->copy_metadata_only);
}

static void work_copy(struct job *job)
{
    struct apply_batch *b = (struct apply_batch *)job;
    struct storage *s = b->member->storage;
    struct wal *local = storage_wal(s, STORAGE_LOCAL);
    for (size_t i = 0; i < b->count && b->code == ERR_OK; i++) {
        const struct entry *entry = b->entries[i];
        if (!wants_copy(b, entry) || entry->index <= wal_index_last(local)) {
            continue; /* an entry that is applied again after a restart is already copied */
        }
        struct wal_entry record = log_map_record(entry);
        record.type = is_metadata(entry) ? WAL_METADATA : WAL_COMMAND;
        b->code = wal_append(local, &record, 1, entry->index, &b->err);
        if (b->code != ERR_OK && b->code != ERR_NO_SPACE) {
            (void)storage_fail(s, &b->err);
            return;
        }
        if (b->code == ERR_OK && member_is_checkpoint(entry)) {
            storage_rotate(s, STORAGE_LOCAL);
        }
    }
    if (b->wait_copy) {
        storage_want_sync(s, STORAGE_LOCAL);
    }
}

static bool choose_copy(struct member *m, struct apply_batch *b)
{
    bool any = false;
    bool metadata = false;
    unsigned level = m->settings.wal_level;
    b->copy_metadata_only = level == WAL_LEVEL_OFF || level == WAL_LEVEL_BYRL || !m->formed;
    b->copy_metadata_only &= !is_weakened(m->options.weaken, WEAKEN_COPIES);
    for (size_t i = 0; i < b->count; i++) {
        any |= wants_copy(b, b->entries[i]);
        metadata |= is_metadata(b->entries[i]);
    }
    b->wait_copy = metadata || level == WAL_LEVEL_SYNC;
    return any && m->state != MEMBER_STANDALONE && storage_has(m->storage, STORAGE_LOCAL);
}

/* --- effects of an entry on the member's own state --- */

static void take_command(struct member *m, const struct command *command, uint64_t index)
{
    archiver_applied(m, command->kind);
    if (command->kind == COMMAND_SET_SETTING) {
        member_apply_setting(m, command, index);
    } else if (command->kind == COMMAND_CLUSTER_FORMED && !m->formed) {
        m->formed = true;
        member_set_cluster_formed(m);
        member_put_hard(m);
        member_set_message(m, "%s", "");
    } else if (command->kind == COMMAND_NODE_START) {
        member_nodes_start(m, command);
    } else if (command->kind == COMMAND_NODE_REMOVED) {
        member_nodes_remove(m, command);
    } else if (command->kind == COMMAND_CLUSTER_VERSION) {
        member_upgrade_apply(m, command, index);
    }
}

/* Whether an entry calls for a checkpoint. Entries caused by checkpoints or leader changes do not,
 * or an idle cluster would make checkpoints forever. */
static bool is_change(const struct entry *entry, const struct tsdb_results *results)
{
    if (!is_metadata(entry)) {
        return entry->type != ENTRY_BARRIER && !member_is_checkpoint(entry);
    }
    struct cursor cursor = cursor_of(entry_payload(entry));
    bool change = false;
    for (size_t i = 0; i < results->count && !change; i++) {
        struct command command;
        enum err_code code = command_next(&cursor, &command, NULL);
        CHECK(code == ERR_OK);
        change = command.kind != COMMAND_NODE_START;
    }
    return change;
}

static void learn(struct member *m, const struct entry *entry, const struct tsdb_results *results)
{
    if (!is_metadata(entry)) {
        return;
    }
    struct cursor cursor = cursor_of(entry_payload(entry));
    for (size_t i = 0; i < results->count; i++) {
        struct command command;
        enum err_code code = command_next(&cursor, &command, NULL);
        CHECK(code == ERR_OK);
        if (results->items[i].code == ERR_OK) {
            take_command(m, &command, entry->index);
        }
    }
}

/* Only for the test switch WEAKEN_REFUSALS. Stops the node if apply refuses a command, on the wrong
 * assumption that the leader's validation rules this out (safety-rules.md D4). */
static void trust_validation(struct member *m, uint64_t index, const struct tsdb_results *results)
{
    for (size_t i = 0; i < results->count; i++) {
        if (results->items[i].code != ERR_OK) {
            member_fail(m, "entry %" PRIu64 " was validated and can't be applied", index);
        }
    }
}

static void learn_configuration(struct member *m, const struct entry *entry)
{
    if (entry->index <= m->committed.index) {
        return; /* a restarted Raft replica has delivered this entry again */
    }
    struct err e;
    struct configuration before = m->committed;
    if (configuration_decode(entry_payload(entry), entry->index, &m->committed, &e) != ERR_OK) {
        member_fail(m, "entry %" PRIu64 ": %s", entry->index, e.text);
        return;
    }
    if (member_set_committed_configuration(m, entry->index, entry_payload(entry), &e) != ERR_OK) {
        member_fail(m, "entry %" PRIu64 ": %s", entry->index, e.text);
        return;
    }
    member_note_removed(m, &before);
    if (m->state == MEMBER_STANDALONE || member_is_fenced(m)) {
        /* With Raft, a configuration already takes effect when it is appended. */
        m->configuration = m->committed;
    }
    member_put_hard(m);
}

/* --- the end of a batch --- */

static void free_batch(struct member *m, struct apply_batch *b)
{
    for (size_t i = 0; i < b->count; i++) {
        entry_unref(b->entries[i]);
        b->entries[i] = NULL;
    }
    b->count = 0;
    b->next_free = m->apply.free_batches;
    m->apply.free_batches = b;
}

static void reply_to_batch(struct member *m, struct apply_batch *b)
{
    for (size_t i = 0; i < b->count; i++) {
        member_resolve(m, b->entries[i]->index, b->entries[i]->term, &b->results[i]);
    }
}

static void done_copy(struct job *job)
{
    struct apply_batch *b = (struct apply_batch *)job;
    struct member *m = b->member;
    /* Skipping the copy is safe, because the Raft log holds the entries. */
    bool left_out = b->code == ERR_NO_SPACE;
    if (left_out && !m->apply.copy_skipped) {
        log_warn(m->log, "node", "copy-left-out", "reason=\"%s\"", b->err.text);
    }
    m->apply.copy_skipped = left_out;
    if (member_job_ended(m, job) && b->wait_copy) {
        reply_to_batch(m, b);
    }
    free_batch(m, b);
}

static void take_batch(struct member *m, struct apply_batch *b)
{
    const struct entry *last = b->entries[b->count - 1];
    m->applied_index = last->index;
    m->apply.term = last->term;
    if (m->bootstrap.protocol != NULL && bootstrap_is_settled(m->bootstrap.protocol)) {
        bootstrap_set_holds_entries(
            m->bootstrap.protocol); /* a node that has just joined had no entries until now */
    }
    for (size_t i = 0; i < b->count && !member_is_ending(m); i++) {
        learn(m, b->entries[i], &b->results[i]);
        if (is_weakened(m->options.weaken, WEAKEN_REFUSALS)) {
            trust_validation(m, b->entries[i]->index, &b->results[i]);
        }
        if (b->entries[i]->type == ENTRY_CHANGE) {
            learn_configuration(m, b->entries[i]);
        }
        member_schedule_applied(m, b->entries[i], is_change(b->entries[i], &b->results[i]));
        if (member_is_checkpoint(b->entries[i]) && b->results[i].count > 0) {
            member_kept_at_checkpoint(m, b->entries[i]->index);
            member_checkpoint_frozen(m);
        }
    }
    member_kept_applied(m, &b->causes);
    if (m->replica != NULL) {
        struct event ev = {.type = EVENT_APPLIED, .index = m->applied_index};
        struct err e;
        if (member_raft_step(m, &ev, &e) != ERR_OK &&
            !is_weakened(m->options.weaken, WEAKEN_APPLY)) {
            member_fail(m, "applied %" PRIu64 ": %s", m->applied_index, e.text);
        }
    }
}

/* Releases the batch's read view and parsed writes, whether or not it was applied. */
static void end_applying(struct member *m, struct apply_batch *b)
{
    CHECK(m->apply.batch == b);
    m->apply.batch = NULL;
    if (b->before != NULL) {
        tsdb_view_unpin(atomic_exchange(&b->before, NULL));
    }
    member_parse_release(b->parse);
    b->parse = NULL;
    for (size_t i = 0; i < b->count; i++) {
        member_drop_parsed(&b->proposed[i]);
    }
}

/* Returns the entries that wait for a repair to the front of the queue (rule Y2). */
static void put_back(struct member *m, struct apply_batch *b)
{
    struct entry_queue *q = &m->apply.queue;
    size_t count = b->waiting_count;
    b->count -= count;
    b->code = ERR_OK;
    member_damage_seen(m);
    if (b->is_cleared) {
        for (size_t i = 0; i < count; i++) {
            entry_unref(b->entries[b->count + i]);
        }
        m->apply.retry_ms = m->now_ms; /* the next tick takes the newer entries, if any */
        return;
    }
    if (m->apply.retry_ms == 0) {
        log_warn(m->log, "node", "apply-waits", "index=%" PRIu64 " reason=\"%s\"",
                 b->entries[b->count]->index, b->err.text);
    }
    m->apply.retry_ms = m->now_ms + REPAIR_RETRY_MS;
    member_parse_clear(m);
    q->items = mem_grow(q->items, &q->capacity, q->count + count, sizeof *q->items);
    memmove(q->items + q->head + count, q->items + q->head,
            (q->count - q->head) * sizeof *q->items);
    memcpy(q->items + q->head, b->entries + b->count, count * sizeof *q->items);
    q->count += count;
}

static void done_apply(struct job *job)
{
    struct apply_batch *b = (struct apply_batch *)job;
    struct member *m = b->member;
    end_applying(m, b);
    bool go = member_job_ended(m, job);
    if (go && b->waiting_count > 0) {
        put_back(m, b);
        go = b->count > 0;
    } else {
        m->apply.retry_ms = 0;
    }
    if (go && b->code != ERR_OK) {
        member_fail(m, "the state machine stopped after entry %" PRIu64 ": %s", m->applied_index,
                    b->err.text);
        go = false;
    }
    if (go) {
        m->apply.is_held = b->entries[b->count - 1]->index == m->apply.cut_index;
        take_batch(m, b);
        go = !member_is_ending(m);
    }
    if (!go) {
        m->apply.is_held = false;
        free_batch(m, b);
        return;
    }
    bool copy = choose_copy(m, b);
    if (!copy || !b->wait_copy) {
        reply_to_batch(m, b);
    }
    if (copy && !b->wait_copy) {
        member_log_unsynced(m);
    }
    if (copy) {
        member_submit(m, &b->job, LANE_LOG, work_copy, done_copy);
    } else {
        free_batch(m, b);
    }
    if (m->proposer.memory.full) {
        member_memory_poll(m);
    }
    /* Check for a checkpoint now, because fast writers would fill the other half of the memory
     * before the next tick. */
    if (!member_is_ending(m) && m->db != NULL &&
        tsdb_memory_size(m->db) > member_memory_limit(m) / 2) {
        member_checkpoint_resume(m);
        member_schedule_tick(m);
    }
    member_serve_reads(m);
    m->apply.is_held = false;
    member_apply_pump(m);
    member_standalone_applied(m);
    member_recovery_applied(m);
}

static struct apply_batch *new_batch(struct member *m)
{
    struct apply_batch *b = m->apply.free_batches;
    if (b == NULL) {
        b = mem_zalloc(sizeof *b);
        b->member = m;
    } else {
        m->apply.free_batches = b->next_free;
    }
    b->next_free = NULL;
    b->wait_copy = false;
    b->waiting_count = 0;
    b->is_cleared = false;
    CHECK(b->count == 0);
    return b;
}

/* Returns how many queued entries form the next batch, when no parse job has fixed that. A
 * checkpoint is a batch of its own. */
static size_t choose_count(const struct entry_queue *q)
{
    if (member_is_checkpoint(q->items[q->head])) {
        return 1;
    }
    size_t count = 0;
    size_t size = 0;
    while (count < MEMBER_APPLY_ENTRIES_MAX && q->head + count < q->count &&
           size < BATCH_SIZE_MAX && !member_is_checkpoint(q->items[q->head + count])) {
        size += q->items[q->head + count++]->size;
    }
    return count;
}

static void submit_if_parsed(struct member *m, struct apply_batch *b)
{
    b->parsed = b->parse != NULL ? member_parse_result(b->parse) : b->proposed;
    if (b->parsed != NULL) {
        member_submit(m, &b->job, LANE_APPLY, work_apply, done_apply);
    }
}

void member_apply_cut_at(struct member *m, uint64_t index)
{
    m->apply.cut_index = index;
}

/* Chooses the number of entries in the next batch, and takes their parse job. */
static void size_batch(struct member *m, struct apply_batch *b)
{
    const struct entry_queue *q = &m->apply.queue;
    uint64_t first = q->items[q->head]->index;
    uint64_t count_max = m->apply.cut_index >= first ? m->apply.cut_index - first + 1 : UINT64_MAX;
    if (count_max < m->apply.parser.entry_count) {
        member_parse_clear(m); /* the entries of a job cannot be divided */
    }
    b->parse = member_parse_take(m, &b->count);
    if (b->count == 0) {
        size_t count = choose_count(q);
        b->count = count < count_max ? count : (size_t)count_max;
    }
}

static void start_batch(struct member *m)
{
    struct entry_queue *q = &m->apply.queue;
    if (member_is_checkpoint(q->items[q->head]) && member_checkpoint_is_running(m) &&
        !is_weakened(m->options.weaken, WEAKEN_CHECKPOINTS)) {
        /* No checkpoint is skipped: the next one waits for the one being written (E2). */
        member_checkpoint_resume(m);
        return;
    }
    if (q->items[q->head]->type == ENTRY_COMMAND && !is_metadata(q->items[q->head]) &&
        member_memory_delays_apply(m)) {
        member_checkpoint_resume(m);
        return;
    }
    struct apply_batch *b = new_batch(m);
    size_batch(m, b);
    for (size_t i = 0; i < b->count; i++) {
        b->entries[i] = q->items[q->head++];
    }
    member_take_parsed(m, b->entries, b->count, b->proposed);
    m->apply.batch = b;
    submit_if_parsed(m, b);
}

void member_apply_pump(struct member *m)
{
    if (member_apply_queued(m) == 0 || member_is_ending(m) || m->now_ms < m->apply.retry_ms ||
        m->apply.is_held) {
        return;
    }
    if (m->apply.batch == NULL) {
        start_batch(m);
    }
    if (m->apply.batch != NULL) {
        member_parse_ahead(m);
    }
}

void member_apply_tick(struct member *m)
{
    if (m->apply.retry_ms != 0) {
        member_apply_pump(m);
    }
}

void member_apply_parsed(struct member *m, const struct parse_job *job)
{
    struct apply_batch *b = m->apply.batch;
    if (b == NULL || b->parse != job) {
        return;
    }
    if (member_is_ending(m)) {
        end_applying(m, b);
        free_batch(m, b);
    } else {
        submit_if_parsed(m, b);
    }
}

const struct tsdb_view *member_view_before_change(const struct member *m)
{
    const struct tsdb_view *v = m->apply.batch != NULL ? m->apply.batch->before : NULL;
    return v != NULL && tsdb_view_index(v) == m->applied_index ? v : NULL;
}

bool member_apply_is_busy(const struct member *m)
{
    return m->apply.batch != NULL;
}

size_t member_apply_queued(const struct member *m)
{
    return m->apply.queue.count - m->apply.queue.head;
}

bool member_apply_next_is_checkpoint(const struct member *m)
{
    const struct entry_queue *q = &m->apply.queue;
    return q->head < q->count && member_is_checkpoint(q->items[q->head]);
}

void member_apply_set_state(struct member *m, struct tsdb *db)
{
    CHECK(m->db == NULL);
    CHECK(m->apply.batch == NULL);
    m->db = db;
    m->applied_index = tsdb_applied_index(db);
    m->apply.term = tsdb_applied_term(db);
}

void member_apply_close(struct member *m)
{
    while (m->apply.free_batches != NULL) {
        struct apply_batch *b = m->apply.free_batches;
        m->apply.free_batches = b->next_free;
        for (size_t i = 0; i < MEMBER_APPLY_ENTRIES_MAX; i++) {
            tsdb_results_deinit(&b->results[i]);
        }
        kept_causes_deinit(&b->causes);
        mem_free(b);
    }
    mem_free(m->apply.queue.items);
}
