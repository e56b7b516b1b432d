/* SPDX-License-Identifier: Apache-2.0 */
/* Handles a full disk (safety-rules.md H1).
 *
 * A write is accepted only if a reserve remains. The reserve covers one segment
 * of each log (for barriers, membership changes, checkpoints and drops), the
 * parts for the rows in memory, and the manifests. So a full disk refuses
 * writes but does not stop a node that a checkpoint could help.
 *
 * A follower accepts only entries that fit into space its log has already
 * allocated. Free space is no guarantee, because a follower that catches up can
 * write more between two measurements than the disk has left. The last eighth
 * of a segment is reserved for elections and for entries that free space. Other
 * entries are dropped before libraft sees them, and reads that wait for them
 * fail.
 *
 * The log lane measures the space and prepares the next segments, every second
 * after each cleanup, and after each eighth of a segment, or STEP_SIZE if that is
 * less. Appends since the last measurement are counted here. */
#include "node/member/commit/member_disk_space.h"

#include <inttypes.h>
#include <stdio.h>

#include "node/member/kept/member_kept.h"
#include "node/member/member_internal.h"
#include "tsdb/tsdb_series.h"

enum { ASK_MS = 1000, RETRY_MS = 1000, TRANSFER_MS = 10000, SEGMENT_SHARE = 8 };

/* Writes wait while the log lane zeroes a segment. Under load it does so in small steps, each of
 * which follows a write and so runs while that write is applied and answered. */
enum { STEP_SIZE = 256 * LIMIT_KIB, STEP_PAUSE_MS = 10 };

/* Space is reserved for three manifests, because two are kept while the next is written. The
 * existing ones may be much smaller than their successors. */
enum { MANIFESTS = 3 };

#define WRITES_REFUSED "writes are refused; "
#define CHECKPOINT_WAITS "a checkpoint waits for disk space; "

struct measure_job {
    struct job job;
    struct member *member;
    bool ahead; /* the disk has enough space to preallocate an extra segment */
    uint64_t cleanup_count;
    struct storage_room found;
};

/* Whether this node admits the writes, and so can refuse them. */
static bool decides(const struct member *m)
{
    return m->state == MEMBER_STANDALONE || member_is_leader(m);
}

/* --- measuring --- */

static void work_measure(struct job *job)
{
    struct measure_job *r = (struct measure_job *)job;
    storage_prepare(r->member->storage, r->ahead, &r->found);
}

static void note_low(struct member *m, bool low)
{
    if (low && !m->disk_space.low) {
        member_kept_give_way(m);
        low = !member_kept_is_giving_way(m);
    }
    if (low && !m->disk_space.low) {
        log_warn(m->log, "node", "disk-full", "dir=%s free=%" PRIu64 " needed=%" PRIu64,
                 storage_dir(m->storage), m->disk_space.measured.free, m->disk_space.needed);
        m->disk_space.transfer_ms = m->now_ms;
    } else if (!low && m->disk_space.low) {
        log_info(m->log, "node", "disk-has-room", "dir=%s free=%" PRIu64, storage_dir(m->storage),
                 m->disk_space.measured.free);
    }
    if (low != m->disk_space.low) {
        m->disk_space.low = low;
        member_send_progress(m);
    }
}

/* Fails the reads that wait for entries which this node has dropped for lack of space. Those
 * entries will not be applied soon, and another node can serve the reads. */
static void refuse_reads(struct member *m)
{
    bool stuck = m->disk_space.low && m->disk_space.applied == m->applied_index;
    m->disk_space.applied = m->applied_index;
    if (stuck) {
        char why[ERR_TEXT_SIZE];
        (void)snprintf(why, sizeof why, "this node lags because the disk of %s is full",
                       storage_dir(m->storage));
        member_reads_fail_above(m, m->applied_index, why);
    }
}

static void done_measure(struct job *job)
{
    struct measure_job *r = (struct measure_job *)job;
    struct member *m = r->member;
    m->disk_space.measuring = false;
    if (member_job_ended(m, job)) {
        m->disk_space.measured = r->found;
        m->disk_space.cleanups_measured = r->cleanup_count;
        m->disk_space.appended -= m->disk_space.appended_before;
        uint64_t pause_ms = m->disk_space.appended_before > STEP_SIZE ? STEP_PAUSE_MS : 0;
        m->disk_space.next_ms = m->now_ms + (r->found.done ? ASK_MS : pause_ms);
        struct err e;
        /* A follower reports a full disk one segment early, so that it can store the entries that
         * are in flight when the leader learns of it. */
        note_low(m, member_disk_space_for(m, decides(m) ? 0 : (size_t)r->found.unit, &e) != ERR_OK);
        refuse_reads(m);
    }
    mem_free(r);
}

static bool is_watched(const struct member *m)
{
    bool serves = member_is_active(m);
    return serves && !is_weakened(m->options.weaken, WEAKEN_ROOM);
}

void member_disk_space_cleaned(struct member *m)
{
    m->disk_space.cleanup_count++;
}

bool member_disk_space_is_outdated(const struct member *m)
{
    return is_watched(m) && m->disk_space.cleanups_measured != m->disk_space.cleanup_count;
}

static bool is_time(const struct member *m)
{
    bool much = m->disk_space.appended > m->disk_space.measured.segment / SEGMENT_SHARE ||
                m->disk_space.appended > STEP_SIZE;
    return !m->disk_space.measuring &&
           (m->now_ms >= m->disk_space.next_ms || much || member_disk_space_is_outdated(m));
}

/* --- leadership transfer --- */

/* Transfers leadership from a full node to one that has disk space. The followers would not take
 * over by themselves. */
static void transfer_leadership(struct member *m)
{
    /* 'low' must have been measured as leader, because a follower's threshold is higher. */
    bool looked = m->now_ms > m->leadership.role_ms + 2 * ASK_MS;
    if (!m->disk_space.low || !looked || m->now_ms < m->disk_space.transfer_ms ||
        !member_is_leader(m)) {
        return;
    }
    m->disk_space.transfer_ms = m->now_ms + TRANSFER_MS;
    const struct peer *next = member_peer_find(m, member_leadership_successor(m));
    if (next != NULL && !next->disk_full) {
        member_leadership_transfer(m);
    }
}

/* --- jobs that wait for disk space --- */

void member_disk_space_wait(struct member *m, struct job *job)
{
    CHECK(job->lane == LANE_LOG);
    job_queue_push(&m->disk_space.blocked, job);
    m->disk_space.retry_ms = m->now_ms + RETRY_MS;
}

void member_disk_space_retry(struct member *m)
{
    struct job_queue waits = m->disk_space.blocked;
    m->disk_space.blocked = (struct job_queue){0};
    for (struct job *job = job_queue_pop(&waits); job != NULL; job = job_queue_pop(&waits)) {
        member_submit(m, job, job->lane, job->work, job->done);
    }
}

static size_t count_full_peers(const struct member *m)
{
    size_t count = 0;
    for (size_t i = 0; i < m->peers.count; i++) {
        const struct peer *p = &m->peers.items[i];
        count += member_peer_is_awaited(m, p) && p->disk_full ? 1 : 0;
    }
    return count;
}

void member_disk_space_tick(struct member *m)
{
    size_t full_count = count_full_peers(m);
    if (full_count > m->disk_space.full_peer_count) {
        m->disk_space.peer_full_index = m->applied_index + 1;
    }
    m->disk_space.full_peer_count = full_count;
    if (m->now_ms >= m->disk_space.retry_ms) {
        member_disk_space_retry(m);
    }
    if (!is_watched(m)) {
        return;
    }
    if (is_time(m)) {
        struct measure_job *r = mem_zalloc(sizeof *r);
        r->member = m;
        r->cleanup_count = m->disk_space.cleanup_count;
        /* Preallocating ahead takes one more segment for each log. Once it is on, that space is
         * already allocated and is not counted again. Recycled segments stay while it is on, so it ends
         * at a follower's earlier limit too. */
        bool is_full_follower = m->disk_space.low && !decides(m);
        m->disk_space.ahead = !is_full_follower &&
                              member_disk_space_beside(
                                  m, m->disk_space.ahead ? 0 : 2 * m->disk_space.measured.segment);
        r->ahead = m->disk_space.ahead;
        m->disk_space.measuring = true;
        m->disk_space.appended_before = m->disk_space.appended;
        member_submit(m, &r->job, LANE_LOG, work_measure, done_measure);
    }
    transfer_leadership(m);
}

void member_disk_space_forget(struct member *m)
{
    m->disk_space.measured = (struct storage_room){0};
    m->disk_space.next_ms = m->now_ms;
}

uint64_t member_disk_space_deadline_ms(const struct member *m)
{
    uint64_t next_ms = member_disk_space_is_outdated(m) ? m->now_ms : m->disk_space.next_ms;
    uint64_t at = is_watched(m) && !m->disk_space.measuring ? next_ms : UINT64_MAX;
    return m->disk_space.blocked.first != NULL && m->disk_space.retry_ms < at
               ? m->disk_space.retry_ms
               : at;
}

/* --- computing the space needed --- */

void member_disk_space_appended(struct member *m, size_t payload_size)
{
    m->disk_space.appended += wal_record_room(payload_size);
}

/* Returns the log space for a change of 'size' bytes. A large change is split into fragments, each
 * with its own record. */
static uint64_t log_size(const struct member *m, uint64_t size)
{
    uint64_t parts = size / m->options.part_size + 1;
    return parts * wal_record_room((size_t)(size / parts));
}

/* Returns the free bytes that a change of this size needs, including the reserve for the logs and
 * the next checkpoint. */
static uint64_t wanted(const struct member *m, uint64_t size)
{
    const struct storage_room *found = &m->disk_space.measured;
    uint64_t memory = m->db == NULL ? 0 : tsdb_memory_size(m->db);
    uint64_t log = m->disk_space.appended + log_size(m, size) + found->unit;
    uint64_t manifests =
        m->db == NULL ? 0 : MANIFESTS * tsdb_manifest_size(m->db) + tsdb_series_files_size(m->db);
    uint64_t checkpoint =
        memory + m->disk_space.appended + size + manifests + LIMIT_ROOM_MARGIN_SIZE;
    uint64_t lacks = log > found->taken ? log - found->taken : 0;
    uint64_t segments = (lacks + found->unit - 1) / found->unit;
    uint64_t needs = checkpoint + segments * found->segment;
    /* If a log needs a segment and could not allocate one, the reported free space is useless.
     * Return more than is free. */
    bool none = found->refused && segments > 0 && needs <= found->free;
    return none ? found->free + needs : needs;
}

static bool is_unlimited(const struct member *m)
{
    return m->disk_space.measured.unit == 0 || is_weakened(m->options.weaken, WEAKEN_ROOM);
}

/* Returns how many bytes of disk space are missing for a change of this size, or 0 if it fits. */
static uint64_t missing(const struct member *m, uint64_t size)
{
    uint64_t needs = is_unlimited(m) ? 0 : wanted(m, size);
    return needs > m->disk_space.measured.free ? needs - m->disk_space.measured.free : 0;
}

bool member_disk_space_beside(const struct member *m, uint64_t size)
{
    return is_unlimited(m) || wanted(m, 0) + size <= m->disk_space.measured.free;
}

uint64_t member_disk_space_spare(const struct member *m)
{
    enum { MARGIN_SHARE = 4 };
    if (is_unlimited(m)) {
        return UINT64_MAX;
    }
    uint64_t needs =
        tsdb_memory_size(m->db) + tsdb_manifest_size(m->db) + LIMIT_ROOM_MARGIN_SIZE / MARGIN_SHARE;
    return m->disk_space.measured.free > needs ? m->disk_space.measured.free - needs : 0;
}

/* The reserve includes four segments: two that may be preallocated, one as the margin of
 * member_disk_space_is_tight(), and one as a gap between that limit and this one. */
uint64_t member_disk_space_reserve(const struct member *m)
{
    enum { RESERVE_SEGMENTS = 4 };
    uint64_t needs = is_unlimited(m) ? LIMIT_ROOM_MARGIN_SIZE : wanted(m, 0);
    return 2 * needs + RESERVE_SEGMENTS * m->disk_space.measured.segment;
}

bool member_disk_space_is_tight(const struct member *m)
{
    return !member_disk_space_beside(m, m->disk_space.measured.segment);
}

enum err_code member_disk_space_for(struct member *m, size_t size, struct err *e)
{
    uint64_t more = missing(m, size);
    if (more == 0) {
        return ERR_OK;
    }
    m->disk_space.needed = m->disk_space.measured.free + more;
    note_low(m, true);
    return err_set(e, ERR_NO_SPACE, "disk full: %s needs %" PRIu64 " bytes free, has %" PRIu64,
                   storage_dir(m->storage), m->disk_space.needed, m->disk_space.measured.free);
}

/* Operators' scripts match how a refusal and the status begin. So the cause comes after the sizes,
 * and 'state' before them. */
static enum err_code describe_checkpoint(const struct member *m, const char *state,
                                         const char *cause, struct err *e)
{
    uint64_t free_size = m->disk_space.measured.free;
    uint64_t more = missing(m, 0); /* 0 under a quota, or if the parts outgrow their estimate */
    /* A follower may still get past a drop with a snapshot. */
    return err_set(e, ERR_NO_SPACE,
                   "disk full: %s%s needs %s%" PRIu64 " bytes free, has %" PRIu64
                   "; %s%senlarge the volume or remove other programs' files",
                   state, storage_dir(m->storage), more > 0 ? "" : "more than ", free_size + more,
                   free_size, cause,
                   decides(m) ? "removing rows frees nothing before it, so " : "");
}

static enum err_code describe_snapshot(const struct member *m, const char *state,
                                       uint64_t free_size, struct err *e)
{
    return err_set(e, ERR_NO_SPACE,
                   "disk full: %s%s needs %" PRIu64 " bytes free, has %" PRIu64
                   "; this node cannot catch up without space for a snapshot; drop recent data, "
                   "enlarge the volume, or restart this node with an empty directory",
                   state, storage_dir(m->storage), member_relief_size_needed(m), free_size);
}

enum err_code member_disk_space_refuse_checkpoint(const struct member *m, struct err *e)
{
    return describe_checkpoint(m, "", CHECKPOINT_WAITS, e);
}

enum err_code member_disk_space_refuse_snapshot(const struct member *m, uint64_t free_size,
                                                struct err *e)
{
    return describe_snapshot(m, "", free_size, e);
}

enum err_code member_disk_space_of_majority(const struct member *m, struct err *e)
{
    size_t others = 0; /* other voters that have disk space, as far as we know */
    const char *full = NULL;
    for (size_t i = 0; i < m->configuration.count; i++) {
        const struct server *s = &m->configuration.servers[i];
        const struct peer *p = member_peer_find(m, s->id);
        if (s->role == SERVER_VOTER && p != NULL && p->connected) {
            others += p->disk_full ? 0 : 1;
            if (p->disk_full) {
                full = p->name;
            }
        }
    }
    bool few = others < configuration_voters(&m->configuration) / 2;
    return few && full != NULL && !is_weakened(m->options.weaken, WEAKEN_ROOM)
               ? err_set(e, ERR_NO_SPACE,
                         "disk full: a majority of the nodes is out of disk space, including %s",
                         full)
               : ERR_OK;
}

struct replica_room member_disk_space_for_appends(const struct member *m)
{
    const struct storage_room *found = &m->disk_space.measured;
    struct replica_room room = {.all = UINT64_MAX, .per_entry = wal_record_room(0)};
    if (is_weakened(m->options.weaken, WEAKEN_ROOM)) {
        return room;
    }
    uint64_t left =
        found->taken > m->disk_space.appended ? found->taken - m->disk_space.appended : 0;
    uint64_t reserve = found->unit / SEGMENT_SHARE;
    room.reserved = left < reserve ? left : reserve;
    room.all = left - room.reserved;
    return room;
}

bool member_disk_space_of_peer_is_low(const struct member *m)
{
    return count_full_peers(m) > 0;
}

bool member_disk_space_of_peer_awaits_checkpoint(const struct member *m)
{
    return m->disk_space.full_peer_count > 0 &&
           member_control(m)->checkpoint_index < m->disk_space.peer_full_index;
}

bool member_disk_space_wants_checkpoint(const struct member *m)
{
    /* A checkpoint frees the current segment by switching to the next one, so preallocation must be
     * done. */
    bool wants =
        (m->disk_space.low && m->disk_space.measured.done) || member_disk_space_of_peer_is_low(m);
    return wants && m->now_ms >= m->schedule.disk_full_ms;
}

void member_disk_space_message(const struct member *m, char *dst, size_t size)
{
    struct err e;
    bool is_low = m->disk_space.low;
    uint64_t free_size = m->disk_space.measured.free;
    if (!is_low && !member_checkpoint_lacks_space(m)) {
        member_memory_message(m, dst, size);
        return;
    }
    if (!is_low) {
        (void)describe_checkpoint(m, CHECKPOINT_WAITS, "", &e);
    } else if (member_relief_size_needed(m) > free_size) {
        (void)describe_snapshot(m, WRITES_REFUSED, free_size, &e);
    } else if (member_checkpoint_lacks_space(m)) {
        (void)describe_checkpoint(m, WRITES_REFUSED, CHECKPOINT_WAITS, &e);
    } else {
        (void)err_set(&e, ERR_NO_SPACE,
                      "disk full: " WRITES_REFUSED "%s needs %" PRIu64 " bytes free, has %" PRIu64,
                      storage_dir(m->storage), m->disk_space.needed, free_size);
    }
    (void)snprintf(dst, size, "%s", e.text);
}

bool member_disk_space_is_low(const struct member *m)
{
    return m->disk_space.low;
}

uint64_t member_disk_space_free(const struct member *m)
{
    return m->disk_space.measured.free;
}
