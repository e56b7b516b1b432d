/* SPDX-License-Identifier: Apache-2.0 */
/* The simulator's invariants. At every step there is one leader per term and one term per applied
 * index. At the end all nodes have the same index and state hash. */
#include <inttypes.h>
#include <string.h>

#include "base/check.h"
#include "base/limits.h"
#include "base/mem.h"
#include "node/member/checkpoint/member_erasure.h"
#include "node/member/checkpoint/member_truncate.h"
#include "node/member/member_invariants.h"
#include "proto/wire.h"
#include "sim/clock_leaps.h"
#include "sim/read_replicas.h"
#include "sim/retirer.h"
#include "sim/tier/tiering.h"
#include "sim/world.h"
#include "tsdb/checkpoint/manifest.h"
#include "tsdb/tsdb_install.h"
#include "tsdb/vacuum/vacuum.h"

static uint64_t *slot_of(uint64_t **items, uint64_t *count, uint64_t i)
{
    CHECK(i < UINT64_C(1) << 24);
    if (i >= *count) {
        size_t capacity = *count;
        *items = mem_grow(*items, &capacity, i + 1, sizeof **items);
        memset(*items + *count, 0, (capacity - *count) * sizeof **items);
        *count = capacity;
    }
    return &(*items)[i];
}

static void check_leader(struct node *n, const struct member_status *s)
{
    struct world *w = n->world;
    if (s->replica.role != REPLICA_LEADER) {
        return;
    }
    uint64_t *leader = slot_of(&w->leader_of_term, &w->leader_of_term_count, s->replica.term);
    if (*leader == 0) {
        *leader = s->directory_id;
        w->counts.elections++;
        world_trace(w, n->number, s->replica.term, s->directory_id);
        world_say(w, "%s leads term %" PRIu64, n->name, s->replica.term);
    } else if (*leader != s->directory_id) {
        world_fail(w, "two leaders in term %" PRIu64 ": %s is the second", s->replica.term,
                   n->name);
    }
}

static void check_applied(struct node *n)
{
    struct world *w = n->world;
    const struct tsdb *db = member_tsdb(n->member);
    if (db == NULL || n->working[LANE_APPLY].first != NULL) {
        return;
    }
    uint64_t index = tsdb_applied_index(db);
    if (index == 0) {
        return; /* no entry is applied yet */
    }
    if (index != n->applied_index) {
        n->applied_index = index;
        world_trace(w, n->number, index, tsdb_applied_term(db));
    }
    uint64_t *term = slot_of(&w->term_of_index, &w->applied_count, index);
    if (*term == 0) {
        *term = tsdb_applied_term(db);
        w->counts.commits++;
    } else if (*term != tsdb_applied_term(db)) {
        world_fail(w, "%s applied entry %" PRIu64 " of term %" PRIu64 ", others that of %" PRIu64,
                   n->name, index, tsdb_applied_term(db), *term);
    }
}

/* Counts a compaction if the node has rewritten more bytes since the last check. */
static void count_merge(struct node *n)
{
    struct tsdb *db = member_tsdb(n->member);
    struct tsdb_storage s = {0};
    if (db != NULL) {
        s = tsdb_storage(db);
    }
    uint64_t merged = s.written - s.written_first;
    n->world->counts.merges += merged > n->bytes_merged ? 1 : 0;
    n->bytes_merged = merged;
}

static bool has_pages(struct bytes file)
{
    struct manifest m;
    bool has = manifest_decode_parts(file, &m, NULL) == ERR_OK && m.part_count > 0 &&
               m.parts[m.part_count - 1].vgroup == PART_GROUP_PAGE;
    manifest_deinit(&m);
    return has;
}

/* Checks that a checkpoint's manifest is byte-identical on all nodes (safety-rules.md E2). */
static void check_checkpoint(struct node *n, uint64_t index)
{
    struct world *w = n->world;
    char name[TSDB_NAME_SIZE];
    char path[IO_PATH_MAX];
    struct buf manifest = {0};
    struct err e;
    tsdb_manifest_name(index, name);
    if (io_join(path, storage_tsdb_dir(n->storage), name, &e) == ERR_OK &&
        io_read_file(fake_disk_io(n->disk), path, LIMIT_MANIFEST_SIZE_MAX, &manifest, &e) ==
            ERR_OK) { /* the read fails only if the disk has just died */
        uint64_t hash = hash64(buf_bytes(&manifest)) | 1;
        uint64_t *first = slot_of(&w->manifest_of_index, &w->manifest_of_index_count, index);
        if (*first == 0) {
            *first = hash;
        } else if (*first != hash && !w->diverges) {
            world_fail(w, "%s has another checkpoint %" PRIu64 " than others", n->name, index);
        }
        w->counts.checkpoints++;
        w->counts.paged_checkpoints += has_pages(buf_bytes(&manifest)) ? 1 : 0;
        count_merge(n);
    }
    buf_deinit(&manifest);
}

/* Counts a snapshot that a read replica has installed. Only a snapshot makes a log begin directly
 * after the checkpoint, because truncation keeps some entries. Unlike a voter, a read replica does
 * not count toward the checkpoint's majority. */
static void note_snapshot(struct node *n, uint64_t cut_index)
{
    if (cut_index > n->snapshot_index &&
        cut_index == storage_control(n->storage)->checkpoint_index) {
        n->snapshot_index = cut_index;
        n->world->counts.replica_snapshots++;
    }
}

/* Checks that no entry is truncated before a majority has it in a checkpoint (safety-rules.md
 * E3). */
static void check_cut(struct node *n, const struct member_status *s)
{
    struct world *w = n->world;
    if (s->checkpoint_index > n->checkpoint_index) {
        n->checkpoint_index = s->checkpoint_index;
        check_checkpoint(n, s->checkpoint_index);
    }
    uint64_t held[WORLD_NODES_MAX];
    const struct node *voters = &w->nodes[w->replica_count];
    size_t voter_count = w->node_count - w->replica_count;
    for (size_t i = 0; i < voter_count; i++) { /* insertion sort, ascending */
        size_t k = i;
        for (; k > 0 && held[k - 1] > voters[i].checkpoint_index; k--) {
            held[k] = held[k - 1];
        }
        held[k] = voters[i].checkpoint_index;
    }
    uint64_t majority = held[(voter_count - 1) / 2];
    w->cut_max = majority > w->cut_max ? majority : w->cut_max;
    const struct wal *log = storage_wal(n->storage, STORAGE_RAFT);
    if (log != NULL && n->is_read_replica) {
        note_snapshot(n, wal_index_first(log) - 1);
    }
    if (log != NULL && wal_index_first(log) > w->cut_max + 1 &&
        wal_index_first(log) > n->snapshot_index + 1) {
        world_fail(w, "%s has cut its log up to %" PRIu64 ", a majority holds checkpoint %" PRIu64,
                   n->name, wal_index_first(log) - 1, w->cut_max);
    }
}

/* Whether a hole must wait for its truncation. Rule C1 needs a node that has the entry. The others
 * may have truncated it, while this node keeps it among its trailing entries. */
static bool awaits_truncation(const struct node *n, const struct member_status *s,
                              const struct wal_hole *hole)
{
    const struct world *w = n->world;
    uint64_t keep = w->log_keep != 0 ? w->log_keep : MEMBER_TRAILING_ENTRIES;
    bool awaits = !hole->unknown && hole->index <= s->checkpoint_index &&
                  hole->index + keep > s->checkpoint_index;
    for (size_t i = 0; i < w->node_count && awaits; i++) {
        const struct node *other = &w->nodes[i];
        const struct wal *log = other->up ? storage_wal(other->storage, STORAGE_RAFT) : NULL;
        awaits = other == n || (log != NULL && wal_index_first(log) > hole->index);
    }
    return awaits;
}

/* Whether the node's scrubber has made a full pass since the injected corruption, and no repair is
 * pending. */
static bool is_read_anew(struct node *n, const struct member_status *s)
{
    enum { ROUNDS = 2 }; /* the first round began before the corruption */
    size_t count = 0;
    const struct wal_hole *holes = wal_holes(storage_wal(n->storage, STORAGE_RAFT), &count);
    for (size_t i = 0; i < count; i++) {
        if (!awaits_truncation(n, s, &holes[i])) {
            return false;
        }
    }
    return s->damage.rounds_logs >= n->hurt_rounds_logs + ROUNDS &&
           s->damage.rounds_parts >= n->hurt_rounds_parts + ROUNDS && s->damage.parts_waiting == 0;
}

static void note_repaired(struct node *n, const struct member_status *s)
{
    struct world *w = n->world;
    if (s->state != MEMBER_RUNNING) {
        return;
    }
    if (n->damaged && s->replica.leader != 0 && !s->in_doubt) {
        n->damaged = false;
        w->counts.repairs++;
    }
    if (n->hurt && is_read_anew(n, s)) {
        n->hurt = false;
        w->counts.hurts_repaired++;
    }
    const struct configuration *c = member_configuration(n->member);
    bool has_role = n->is_read_replica ? configuration_is_read_replica(c, s->directory_id)
                                       : configuration_is_voter(c, s->directory_id);
    bool seated = has_role && configuration_voters(c) == w->node_count - w->replica_count &&
                  s->replica.leader != 0;
    if (n->replaced && seated) {
        n->replaced = false;
        world_say(w, "%s has its role again, as %016" PRIx64, n->name, s->directory_id);
    }
}

void check_step(struct node *n)
{
    if (!n->up || n->stopped) {
        return;
    }
    member_check_invariants(n->member);
    if (world_is_scripted(n->world)) {
        return;
    }
    struct member_status s;
    member_status_poll(n->member, &s);
    if (s.state == MEMBER_RUNNING) {
        check_leader(n, &s);
    }
    check_applied(n);
    upgrader_check_step(n);
    read_replicas_check_step(n);
    archivist_check_step(n);
    shop_check_step(n);
    retirer_check_step(n);
    clock_leaps_check_step(n);
    downsampler_check_step(n);
    tiering_check_step(n, &s);
    check_cut(n, &s);
    note_repaired(n, &s);
}

static bool has_erased(struct node *n)
{
    return member_erasure_index_done(n->member) >= tsdb_erased_index(member_tsdb(n->member));
}

bool check_is_converged(struct world *w)
{
    uint64_t index = 0;
    size_t first = w->nodes[0].is_away ? 1 : 0;
    for (size_t i = first; i < w->node_count; i++) {
        struct node *n = &w->nodes[i];
        if (!node_is_serving(n) || n->working[LANE_APPLY].first != NULL || n->hurt) {
            return false;
        }
        struct member_status s = member_status(n->member);
        index = i == first ? s.applied_index : index;
        bool led = s.replica.leader != 0 || s.state == MEMBER_STANDALONE;
        if (!led || s.replica.commit_index != s.applied_index || s.applied_index != index ||
            !has_erased(n)) {
            return false;
        }
    }
    return true;
}

/* Returns the log index of the last change of the WAL level. */
static uint64_t level_changed_index(struct node *n)
{
    enum { FIELD_CHANGED_INDEX = 10 };
    struct buf request = {0};
    struct buf answer = {0};
    struct err e;
    uint64_t index = 0;
    wire_put_str(&request, 1, "ts.wal.wal_level");
    if (tsdb_ask(member_tsdb(n->member), TSDB_GET_SETTING, buf_bytes(&request), &answer, &e) !=
        ERR_OK) {
        world_fail(n->world, "%s: level: %s", n->name, e.text);
    }
    struct cursor c = cursor_of(buf_bytes(&answer));
    struct wire_field f;
    while (wire_next(&c, &f)) {
        index = f.number == FIELD_CHANGED_INDEX ? wire_uint(&c, &f) : index;
    }
    buf_deinit(&request);
    buf_deinit(&answer);
    return index;
}

/* Checks that the local WAL has only metadata since the WAL level became byrl, or off, which is
 * equivalent in a cluster (safety-rules.md D2). */
static void check_copies(struct node *n)
{
    struct wal *local = storage_wal(n->storage, STORAGE_LOCAL);
    struct member_status s = member_status(n->member);
    bool copies = s.wal_level == WAL_LEVEL_SYNC || s.wal_level == WAL_LEVEL_FLUSH;
    if (local == NULL || copies || s.state == MEMBER_STANDALONE) {
        return;
    }
    uint64_t changed_index = level_changed_index(n);
    struct buf storage = {0};
    struct err e;
    for (uint64_t index = wal_index_first(local);;) {
        struct wal_entry record;
        size_t count = 0;
        buf_reset(&storage);
        if (wal_read(local, index, 1, LIMIT_ENTRY_SIZE_MAX, &storage, &record, &count, &e) !=
            ERR_OK) {
            world_fail(n->world, "%s: local WAL: %s", n->name, e.text);
        }
        if (count == 0) {
            break;
        }
        if (record.type == WAL_COMMAND && record.index > changed_index) {
            world_fail(n->world, "%s: the local WAL holds a write, entry %" PRIu64, n->name,
                       record.index);
        }
        index = record.index + 1;
    }
    buf_deinit(&storage);
}

/* Checks the order of the commit times in the Raft log, which must hold however wrong the leaders'
 * clocks were. */
static void check_commit_times(struct node *n)
{
    struct wal *log = storage_wal(n->storage, STORAGE_RAFT);
    if (log == NULL) {
        return;
    }
    struct buf storage = {0};
    uint64_t before_us = 0;
    for (uint64_t index = wal_index_first(log); index <= wal_index_last(log); index++) {
        struct wal_entry record;
        size_t count = 0;
        buf_reset(&storage);
        if (wal_read(log, index, 1, 1, &storage, &record, &count, NULL) != ERR_OK || count == 0 ||
            record.type != WAL_COMMAND) {
            continue;
        }
        uint64_t time_us = commit_time_of_entry(record.payload);
        if (time_us < before_us && record.payload.data[0] != COMMAND_ACCEPT_CLOCK) {
            world_fail(n->world, "%s: the commit time falls at entry %" PRIu64, n->name, index);
        }
        before_us = time_us;
    }
    buf_deinit(&storage);
}

static struct hash128 state_hash(struct node *n)
{
    struct tsdb_view *view = tsdb_view_pin(member_tsdb(n->member));
    struct hash128 hash;
    struct err e;
    if (tsdb_view_hash(view, &hash, &e) != ERR_OK) {
        world_fail(n->world, "%s: state hash: %s", n->name, e.text);
    }
    tsdb_view_unpin(view);
    return hash;
}

static void say_state(struct world *w)
{
    for (size_t i = 0; i < w->node_count; i++) {
        struct node *n = &w->nodes[i];
        if (!n->up) {
            world_say(w, "%s is down", n->name);
            continue;
        }
        struct member_status s = member_status(n->member);
        world_say(w,
                  "%s: %s role %d term %" PRIu64 " leader %016" PRIx64 " applied %" PRIu64
                  " commit %" PRIu64 " last %" PRIu64 ": %s",
                  n->name, member_state_name(s.state), (int)s.replica.role, s.replica.term,
                  s.replica.leader, s.applied_index, s.replica.commit_index, s.replica.last_index,
                  s.message);
    }
}

void check_end(struct world *w)
{
    if (!check_is_converged(w) || w->nodes[0].is_away) {
        w->verbose = true;
        say_state(w);
        return;
    }
    for (size_t i = 0; i < w->node_count; i++) {
        check_copies(&w->nodes[i]);
        check_commit_times(&w->nodes[i]);
    }
    struct hash128 first = state_hash(&w->nodes[0]);
    for (size_t i = 1; i < w->node_count; i++) {
        struct hash128 hash = state_hash(&w->nodes[i]);
        if (!hash128_equal(hash, first)) {
            world_fail(w, "%s and %s have different states at index %" PRIu64, w->nodes[0].name,
                       w->nodes[i].name, tsdb_applied_index(member_tsdb(w->nodes[i].member)));
        }
    }
}
