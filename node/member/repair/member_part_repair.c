/* SPDX-License-Identifier: Apache-2.0 */
/* Repairs corrupt parts, one at a time, from the peers' copies of the same file
 * (safety-rules.md E4). tsdb/repair/part_rebuild.h decides which ranges are needed and
 * writes the new file. This module fetches the ranges and schedules the attempts.
 *
 *   IDLE ── corruption seen ──► LISTING   apply lane: list the corrupt parts
 *   LISTING ──► CHECKING                  pool: read the file again; it may be intact
 *   CHECKING ──► REBUILDING ◄──► FETCHING pool: write the new file; a peer: one range
 *   REBUILDING ──► USING                  apply lane: reopen the file ──► next part
 *   last part ──► WAITING ──► LISTING     some part lacks a replica or disk space
 *   last part ──► IDLE                    no part is corrupt
 *
 * A listing has at most TSDB_DAMAGE_MAX parts. If it was full and a part was
 * repaired, the next listing follows at once. */
#include "node/member/repair/member_part_repair.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/backoff.h"
#include "node/disk/sole_voter.h"
#include "node/member/member_internal.h"
#include "node/member/repair/member_fetch.h"
#include "tsdb/repair/part_rebuild.h"
#include "tsdb/store/part.h"

enum { WAIT_MIN_MS = 1000, WAIT_MAX_MS = 60000 };

_Static_assert((int)MEMBER_PEERS_MAX <= (int)REPLICAS_MAX,
               "each peer has a bit in a set of replicas");

enum part_state {
    PART_IDLE,
    PART_LISTING,
    PART_CHECKING,
    PART_REBUILDING,
    PART_FETCHING,
    PART_USING,
    PART_WAITING,
};

struct part_repair {
    enum part_state state;
    bool job_out;
    bool seen;      /* corruption was reported since the corrupt parts were last listed */
    bool all;       /* this round retries all corrupt parts, not only the new ones */
    bool full;      /* the last listing was full, and may have omitted some parts */
    bool helped;    /* a part was repaired or became obsolete since the last listing */
    bool disk_full; /* a repair lacked disk space since the last round over all parts */
    struct tsdb_damage parts[TSDB_DAMAGE_MAX];
    size_t count;
    size_t at; /* index of the part being repaired; the earlier ones could not be repaired */
    struct part_rebuild *rebuild;        /* the rebuild of parts[at] */
    uint64_t peer_ids[MEMBER_PEERS_MAX]; /* the peers to fetch from, indexed by replica number */
    size_t peer_count;
    uint32_t reported;  /* bit set of the replicas that were told that their copy is corrupt */
    bool was_corrupt;   /* the file was not intact when it was read again */
    bool gone;          /* every peer that was given up has compacted the part away */
    size_t voters_past; /* voters that have compacted the part away and hold a newer checkpoint */
    struct member_fetch fetch;
    uint64_t wait_ms, again_ms; /* in PART_WAITING: the current backoff, and when to retry */
    size_t connected;
};

struct part_job {
    struct job job;
    struct member *member;
    /* A copy of m->db, which the loop may change while the job is queued. It stays valid on
     * LANE_APPLY, because that lane closes a replaced tsdb only after this job. NULL: a snapshot is
     * replacing the tsdb. */
    struct tsdb *db;
    struct part_repair *refill;
    struct tsdb_damage parts[TSDB_DAMAGE_MAX]; /* the result in PART_LISTING */
    size_t count;
    enum rebuild_progress progress; /* the result in PART_REBUILDING */
    enum err_code code;
    struct err err;
};

/* Whether a server cannot supply parts for a repair. A new spare receives no log, and so has no
 * data. An absent read replica does not count either, because no checkpoint may wait for it (rule
 * B6). */
static bool has_nothing(const struct member *m, const struct server *s)
{
    const struct peer *p = member_peer_find(m, s->id);
    if (s->is_read_replica) {
        return p == NULL || !member_peer_is_lively(m, p);
    }
    bool holds = p != NULL && (p->checkpoint_index != 0 || p->applied_index != 0);
    bool may_say = p != NULL && p->connected && p->clock_ms == 0;
    return s->role == SERVER_SPARE && !holds && !may_say;
}

bool member_has_others(const struct member *m)
{
    size_t others = 0;
    for (size_t i = 0; i < m->configuration.count; i++) {
        const struct server *s = &m->configuration.servers[i];
        others += s->id != member_hard(m)->directory_id && !has_nothing(m, s) ? 1 : 0;
    }
    return m->state != MEMBER_STANDALONE && others > 0;
}

/* A sole voter may have the only copy of a checkpoint or an entry, because a spare gets no log and
 * a standby may lag. */
bool member_is_sole_voter(const struct member *m)
{
    return sole_voter_is_self(member_hard(m));
}

static const char *part_of(const struct part_repair *r)
{
    return r->parts[r->at].file.name;
}

static struct part_job *new_job(struct member *m)
{
    struct part_job *j = mem_zalloc(sizeof *j);
    j->member = m;
    j->db = m->db;
    j->refill = m->part_repair;
    CHECK(!m->part_repair->job_out);
    m->part_repair->job_out = true;
    return j;
}

static bool part_job_ended(struct part_job *j)
{
    j->refill->job_out = false;
    return member_job_ended(j->member, &j->job);
}

/* --- listing the corrupt parts --- */

static void work_list(struct job *job)
{
    struct part_job *j = (struct part_job *)job;
    if (j->db != NULL) {
        j->count = tsdb_damaged(j->db, j->parts);
    }
}

static bool is_listed(const struct tsdb_damage *parts, size_t count, const char *name)
{
    for (size_t i = 0; i < count; i++) {
        if (strcmp(parts[i].file.name, name) == 0) {
            return true;
        }
    }
    return false;
}

/* Updates the count of parts that await repair. Corruption that is reported but not listed yet
 * counts as one part, so that the status never looks healthy in between. */
static void count_waiting(struct member *m)
{
    const struct part_repair *r = m->part_repair;
    size_t count = 0;
    for (size_t i = 0; i < r->count; i++) {
        count += r->parts[i].is_awaited ? 0 : 1;
    }
    m->damage.parts_waiting = r->count == 0 && r->seen ? 1 : count;
}

static void take_list(struct member *m, const struct part_job *j)
{
    struct part_repair *r = m->part_repair;
    r->full = j->count == TSDB_DAMAGE_MAX;
    r->helped = false;
    /* Count the corrupt parts that a compaction or a snapshot has made obsolete. */
    for (size_t i = 0; i < r->count; i++) {
        bool gone = !is_listed(j->parts, j->count, r->parts[i].file.name);
        m->damage.parts_dropped += gone && !r->parts[i].is_awaited ? 1 : 0;
    }
    for (size_t i = 0; i < j->count; i++) {
        const struct tsdb_damage *d = &j->parts[i];
        if (!d->is_awaited && !is_listed(r->parts, r->count, d->file.name)) {
            m->damage.parts_found++;
            log_error(m->log, "node", "part-damaged",
                      "part=%s vgroup=%u rows=%" PRIu64 " size=%" PRIu64, d->file.name,
                      vgroup_number(d->vgroup), d->row_count, d->file.size);
            /* A checkpoint rewrites a series file from memory. */
            if (d->vgroup >= PART_GROUP_SERIES && d->vgroup != PART_GROUP_ENDED) {
                member_checkpoint_need(m, member_control(m)->checkpoint_index + 1);
            }
        }
    }
    size_t known = 0;
    /* Parts that no peer could supply go first, so that the round can skip them. */
    for (size_t i = 0; i < r->count; i++) {
        if (is_listed(j->parts, j->count, r->parts[i].file.name)) {
            r->parts[known++] = r->parts[i];
        }
    }
    size_t count = known;
    for (size_t i = 0; i < j->count && count < TSDB_DAMAGE_MAX; i++) {
        if (!is_listed(r->parts, known, j->parts[i].file.name)) {
            r->parts[count++] = j->parts[i];
        }
    }
    r->count = count;
    r->at = r->all ? 0 : known;
    if (count > known) {
        r->wait_ms = 0; /* reset the backoff, because the new parts have not been tried yet */
    }
    count_waiting(m);
}

static void check_part(struct member *m);

static void done_list(struct job *job)
{
    struct part_job *j = (struct part_job *)job;
    struct member *m = j->member;
    if (part_job_ended(j)) {
        take_list(m, j);
        check_part(m);
    }
    mem_free(j);
}

/* Starts a repair round by listing the corrupt parts. With 'all', it also retries those that no
 * peer could supply before. */
static void look(struct member *m, bool all)
{
    m->part_repair->state = PART_LISTING;
    m->part_repair->seen = false;
    m->part_repair->all = all;
    m->part_repair->disk_full &= !all;
    member_submit(m, &new_job(m)->job, LANE_APPLY, work_list, done_list);
}

void member_damage_seen(struct member *m)
{
    if (member_is_ending(m)) {
        return;
    }
    if (m->part_repair == NULL) {
        m->part_repair = mem_zalloc(sizeof *m->part_repair);
    }
    m->part_repair->seen = true;
    count_waiting(m);
    member_part_repair_tick(m);
}

struct suspect_job {
    struct job job;
    struct member *member;
    struct tsdb *db; /* a copy of m->db; see struct part_job */
    char name[TSDB_NAME_SIZE];
};

static void work_suspect(struct job *job)
{
    struct suspect_job *s = (struct suspect_job *)job;
    if (s->db != NULL) {
        tsdb_suspect(s->db, s->name);
    }
}

static void done_suspect(struct job *job)
{
    struct suspect_job *s = (struct suspect_job *)job;
    if (member_job_ended(s->member, job)) {
        member_damage_seen(s->member);
    }
    mem_free(s);
}

void member_suspect(struct member *m, const char *part)
{
    struct suspect_job *s = mem_zalloc(sizeof *s);
    s->member = m;
    s->db = m->db;
    (void)snprintf(s->name, sizeof s->name, "%s", part);
    member_submit(m, &s->job, LANE_APPLY, work_suspect, done_suspect);
}

/* --- repairing one part --- */

static void close_files(struct part_repair *r)
{
    part_rebuild_close(r->rebuild);
    r->rebuild = NULL;
}

static void pass_part(struct member *m)
{
    close_files(m->part_repair);
    m->part_repair->at++;
    check_part(m);
}

static void end_part(struct member *m)
{
    struct part_repair *r = m->part_repair;
    close_files(r);
    r->helped = true;
    r->count--;
    memmove(&r->parts[r->at], &r->parts[r->at + 1], (r->count - r->at) * sizeof r->parts[0]);
    count_waiting(m);
    check_part(m);
}

static void work_check(struct job *job)
{
    struct part_job *j = (struct part_job *)job;
    struct part_repair *r = j->refill;
    const struct part_rebuild_options options = {
        .io = storage_io(j->member->storage),
        .dir = storage_tsdb_dir(j->member->storage),
        .file = r->parts[r->at].file,
        .replicas = (uint32_t)((UINT64_C(1) << r->peer_count) - 1),
        .stop = &j->member->stop.closed,
    };
    j->code = part_rebuild_open(&options, &r->rebuild, &j->err);
}

static void use_part(struct member *m);
static void give_up_part(struct member *m);
static void continue_rebuild(struct member *m);

/* Skips a part whose new file could not be written. If the cause is worse than a full disk, the log
 * lane will notice it. */
static void fail_part(struct member *m, const struct part_job *j)
{
    log_warn(m->log, "node", "part-not-written", "part=%s reason=\"%s\"", part_of(m->part_repair),
             j->err.text);
    m->part_repair->disk_full |= j->code == ERR_NO_SPACE;
    pass_part(m);
}

/* Whether there is disk space to repair the part. A repair must not use the reserve for writes,
 * unless a checkpoint waits for the part, since that checkpoint will free space. */
static bool has_space(const struct member *m)
{
    uint64_t size = part_rebuild_size_left(m->part_repair->rebuild);
    bool awaited = member_checkpoint_is_blocked(m) && !member_checkpoint_lacks_space(m);
    return size == 0 || member_disk_space_beside(m, size) ||
           (awaited && size < member_disk_space_free(m));
}

static void work_drop(struct job *job)
{
    struct part_job *j = (struct part_job *)job;
    j->code = part_rebuild_discard(j->refill->rebuild, &j->err);
    if (j->code == ERR_OK) {
        j->code = err_set(&j->err, ERR_NO_SPACE, "the disk has too little free space for it");
    }
}

static void done_drop(struct job *job)
{
    struct part_job *j = (struct part_job *)job;
    if (part_job_ended(j)) {
        fail_part(j->member, j);
    }
    mem_free(j);
}

/* Postpones the repair and deletes its partial file, so that it takes no disk space meanwhile. */
static void drop_part(struct member *m)
{
    member_submit(m, &new_job(m)->job, LANE_POOL, work_drop, done_drop);
}

static void done_check(struct job *job)
{
    struct part_job *j = (struct part_job *)job;
    struct member *m = j->member;
    if (part_job_ended(j)) {
        struct part_repair *r = m->part_repair;
        r->was_corrupt = j->code == ERR_OK && part_rebuild_size_left(r->rebuild) > 0;
        if (j->code != ERR_OK) {
            fail_part(m, j);
        } else if (!has_space(m)) {
            drop_part(m);
        } else if (r->was_corrupt && r->peer_count == 0) {
            give_up_part(m);
        } else {
            continue_rebuild(m);
        }
    }
    mem_free(j);
}

static size_t count_connected(const struct member *m)
{
    size_t count = 0;
    for (size_t i = 0; i < m->peers.count; i++) {
        count += m->peers.items[i].connected ? 1 : 0;
    }
    return count;
}

/* Schedules the next round with exponential backoff, because each round reads the corrupt files
 * again. */
static void set_next_poll(struct member *m)
{
    struct part_repair *r = m->part_repair;
    if (r->count == 0) {
        r->wait_ms = 0;
    } else if (r->all || r->wait_ms == 0) {
        r->wait_ms = backoff_next(WAIT_MIN_MS, WAIT_MAX_MS, r->wait_ms);
        r->again_ms = m->now_ms + r->wait_ms;
    }
    r->connected = count_connected(m);
}

static void end_round(struct member *m)
{
    struct part_repair *r = m->part_repair;
    set_next_poll(m);
    /* Retry a blocked checkpoint or compaction, whose part may be intact now even if others are
     * not. The repair may have preceded the blocking, so also retry occasionally without one. A
     * node without peers retries too, and then skips the corrupt part. */
    bool seldom = r->all && r->wait_ms == WAIT_MAX_MS;
    if (r->count == 0 || r->helped || seldom || !member_has_others(m)) {
        member_checkpoint_again(m);
    }
    if (r->full && r->helped) {
        look(m, false);
    } else {
        r->state = r->count == 0 ? PART_IDLE : PART_WAITING;
    }
}

static void check_part(struct member *m)
{
    struct part_repair *r = m->part_repair;
    if (r->at == r->count) {
        end_round(m);
        return;
    }
    r->state = PART_CHECKING;
    r->peer_count = member_fetch_peers(m, r->peer_ids);
    r->reported = 0;
    r->gone = true;
    r->voters_past = 0;
    member_submit(m, &new_job(m)->job, LANE_POOL, work_check, done_check);
}

/* --- rebuilding --- */

/* Returns why a thawed part cannot be downloaded from the object store. */
static const char *why_not_downloaded(const struct member *m)
{
    const char *trouble = tier_fetch_trouble(m);
    return trouble[0] != '\0' ? trouble : "its objects are missing or wrong";
}

static void give_up_checkpoint(struct member *m)
{
    const struct part_repair *r = m->part_repair;
    uint64_t index = member_control(m)->checkpoint_index;
    struct err why;
    if (r->parts[r->at].is_awaited) {
        (void)err_set(&why, ERR_NOT_FOUND,
                      "no other node still has the thawed %s of checkpoint %" PRIu64
                      ", and it cannot be downloaded: %s",
                      part_of(r), index, why_not_downloaded(m));
    } else {
        (void)err_set(&why, ERR_CORRUPT,
                      "%s of checkpoint %" PRIu64 " is corrupt, and no other node still has it",
                      part_of(r), index);
    }
    member_checkpoint_lost(m, why.text);
}

static const char *why_part_waits(const struct member *m)
{
    const struct part_repair *r = m->part_repair;
    if (r->parts[r->at].is_awaited) {
        return member_is_installing(m) ? "a snapshot is about to replace this thawed part"
                                       : why_not_downloaded(m);
    }
    return r->peer_count > 0 ? "some range is corrupt or missing on every node that was asked"
                             : "no other node is connected";
}

static bool is_ahead(const struct member *m, const struct peer *p)
{
    return p != NULL && p->connected && p->checkpoint_index > member_control(m)->checkpoint_index;
}

/* A newer checkpoint can replace ours, because all peers or a majority of the voters have compacted
 * the part away. Without the second case, two nodes that lack the part would wait for each other. */
static bool is_superseded(const struct member *m)
{
    const struct part_repair *r = m->part_repair;
    bool ahead = false;
    for (size_t i = 0; i < m->peers.count; i++) {
        ahead |= is_ahead(m, &m->peers.items[i]);
    }
    return (r->peer_count > 0 && r->gone && r->reported == 0 && ahead) ||
           r->voters_past > configuration_voters(&m->configuration) / 2;
}

/* No peer can supply this part. A snapshot that is being installed reuses our intact parts, so our
 * checkpoint stays until then. */
static void give_up_part(struct member *m)
{
    const struct part_repair *r = m->part_repair;
    if (!member_is_installing(m) && tier_fetch_brings(m, part_of(r))) {
        if (tier_fetch_trouble(m)[0] != '\0') {
            log_warn(m->log, "node", "part-waits", "part=%s reason=\"%s\"", part_of(r),
                     tier_fetch_trouble(m));
        }
        pass_part(m);
        return;
    }
    if (is_superseded(m) && !member_is_installing(m)) {
        give_up_checkpoint(m);
        return;
    }
    log_warn(m->log, "node", "part-waits", "part=%s reason=\"%s\"", part_of(r), why_part_waits(m));
    pass_part(m);
}

static void report_corrupt_replicas(struct member *m)
{
    struct part_repair *r = m->part_repair;
    uint32_t corrupt = part_rebuild_totals(r->rebuild).corrupt;
    for (size_t i = 0; i < r->peer_count; i++) {
        if (((corrupt & ~r->reported) >> i & 1) != 0) {
            member_fetch_report_corrupt(m, r->peer_ids[i], part_of(r));
        }
    }
    r->reported = corrupt;
}

static void log_repaired(struct member *m)
{
    const struct part_repair *r = m->part_repair;
    struct replica_totals totals = part_rebuild_totals(r->rebuild);
    struct buf from = {0};
    for (size_t i = 0; i < r->peer_count; i++) {
        const struct peer *p = member_peer_find(m, r->peer_ids[i]);
        if ((totals.used >> i & 1) != 0 && p != NULL) {
            buf_printf(&from, "%s%s", from.size > 0 ? "," : "", p->name);
        }
    }
    buf_put_u8(&from, 0);
    log_info(m->log, "node", "part-refilled", "part=%s size=%" PRIu64 " from=%s fetched=%" PRIu64,
             part_of(r), r->parts[r->at].file.size, from.size > 1 ? (const char *)from.data : "-",
             totals.size_fetched);
    buf_deinit(&from);
}

static void fetch_range(struct member *m)
{
    struct part_repair *r = m->part_repair;
    struct replica_request wanted = replica_ranges_wanted(part_rebuild_ranges(r->rebuild));
    CHECK(wanted.replica < r->peer_count);
    r->state = PART_FETCHING;
    r->fetch = (struct member_fetch){.peer_id = r->peer_ids[wanted.replica],
                                     .reader = FETCH_FOR_PART,
                                     .file_size = r->parts[r->at].file.size,
                                     .offset = wanted.offset,
                                     .size = wanted.size};
    memcpy(r->fetch.part, part_of(r), sizeof r->fetch.part);
    member_fetch_start(m, &r->fetch);
}

static void work_rebuild(struct job *job)
{
    struct part_job *j = (struct part_job *)job;
    j->code = part_rebuild_step(j->refill->rebuild, &j->progress, &j->err);
}

static void done_rebuild(struct job *job)
{
    struct part_job *j = (struct part_job *)job;
    struct member *m = j->member;
    if (part_job_ended(j)) {
        report_corrupt_replicas(m);
        if (j->code != ERR_OK) {
            fail_part(m, j);
        } else if (j->progress == REBUILD_DONE) {
            if (m->part_repair->was_corrupt) {
                log_repaired(m);
            }
            use_part(m);
        } else if (!has_space(m)) {
            drop_part(m);
        } else if (j->progress == REBUILD_STUCK) {
            give_up_part(m);
        } else if (j->progress == REBUILD_NEEDS_RANGE) {
            fetch_range(m);
        } else {
            continue_rebuild(m);
        }
    }
    mem_free(j);
}

static void continue_rebuild(struct member *m)
{
    m->part_repair->state = PART_REBUILDING;
    member_submit(m, &new_job(m)->job, LANE_POOL, work_rebuild, done_rebuild);
}

static void drop_replica(struct member *m, bool gone)
{
    m->part_repair->gone &= gone;
    replica_ranges_drop(part_rebuild_ranges(m->part_repair->rebuild));
    continue_rebuild(m);
}

bool member_part_repair_response(struct member *m, uint64_t peer_id,
                                 const Tidemark__Peer__V1__FetchAnswer *answer)
{
    struct part_repair *r = m->part_repair;
    enum fetch_outcome outcome =
        r == NULL ? FETCH_NOT_OURS : member_fetch_take(m, &r->fetch, peer_id, answer);
    if (outcome == FETCH_ENDED && answer->gone) {
        const struct server *s = configuration_find(&m->configuration, peer_id);
        if (s != NULL && s->role == SERVER_VOTER && is_ahead(m, member_peer_find(m, peer_id))) {
            r->voters_past++;
        }
        drop_replica(m, true);
    } else if (outcome == FETCH_ENDED) {
        replica_ranges_give(part_rebuild_ranges(r->rebuild),
                            bytes_of(answer->data.data, answer->data.len));
        continue_rebuild(m);
    }
    return outcome != FETCH_NOT_OURS;
}

/* --- reopening the repaired part --- */

static void work_use(struct job *job)
{
    struct part_job *j = (struct part_job *)job;
    if (j->db != NULL) {
        j->code = tsdb_part_repaired(j->db, part_of(j->refill), &j->err);
    }
}

static void done_use(struct job *job)
{
    struct part_job *j = (struct part_job *)job;
    struct member *m = j->member;
    if (part_job_ended(j)) {
        unsigned counts = m->part_repair->parts[m->part_repair->at].is_awaited ? 0 : 1;
        if (j->code == ERR_OK) {
            m->damage.parts_refilled += counts;
            end_part(m);
        } else if (j->code == ERR_NOT_FOUND) {
            m->damage.parts_dropped += counts;
            end_part(m);
        } else {
            fail_part(m, j);
        }
    }
    mem_free(j);
}

static void use_part(struct member *m)
{
    close_files(m->part_repair);
    m->part_repair->state = PART_USING;
    member_submit(m, &new_job(m)->job, LANE_APPLY, work_use, done_use);
}

/* --- the tick and the status --- */

void member_part_repair_tick(struct member *m)
{
    struct part_repair *r = m->part_repair;
    if (r == NULL || r->job_out || m->db == NULL) {
        return;
    }
    switch (r->state) {
    case PART_IDLE:
        if (r->seen) {
            look(m, true);
        }
        break;
    case PART_WAITING:
        if (m->now_ms >= r->again_ms || count_connected(m) > r->connected) {
            look(m, true);
        } else if (r->seen) {
            look(m, false);
        }
        break;
    case PART_FETCHING:
        if (!member_fetch_tick(m, &r->fetch)) {
            drop_replica(m, false);
        }
        break;
    case PART_LISTING:
    case PART_CHECKING:
    case PART_REBUILDING:
    case PART_USING:
        break;
    }
}

void member_part_repair_again(struct member *m)
{
    if (m->part_repair != NULL) {
        m->part_repair->again_ms = m->now_ms;
    }
    member_damage_seen(m);
}

bool member_part_repair_is_due(const struct member *m)
{
    return m->part_repair != NULL && (m->part_repair->state != PART_IDLE || m->part_repair->seen);
}

size_t member_part_repair_lost(const struct member *m, struct tsdb_damage out[TSDB_DAMAGE_MAX])
{
    const struct part_repair *r = m->part_repair;
    if (r == NULL || r->wait_ms < WAIT_MAX_MS) {
        return 0;
    }
    memcpy(out, r->parts, r->count * sizeof r->parts[0]);
    return r->count;
}

void member_part_repair_close(struct member *m)
{
    if (m->part_repair != NULL) {
        CHECK(!m->part_repair->job_out);
        close_files(m->part_repair);
        mem_free(m->part_repair);
        m->part_repair = NULL;
    }
}

void member_part_repair_message(const struct member *m, char *dst, size_t size)
{
    dst[0] = '\0';
    const struct part_repair *r = m->part_repair;
    if (r == NULL || r->count == 0) {
        return;
    }
    const struct tsdb_damage *d = &r->parts[0];
    if (d->is_awaited) {
        const char *trouble = tier_fetch_trouble(m);
        (void)snprintf(dst, size,
                       "the thawed %s waits for its file from the object store or a replica%s%s",
                       d->file.name, trouble[0] != '\0' ? ": " : "", trouble);
        return;
    }
    const char *what = "it is being repaired from a replica";
    if (!member_has_others(m)) {
        what = "no other node has it, so its rows cannot be read; all other rows can";
    } else if (r->state == PART_WAITING || r->wait_ms > 0) {
        /* Keep the waiting message during a retry too. */
        what =
            r->disk_full ? "waiting for disk space" : "waiting for a node that has an intact copy";
    }
    (void)snprintf(dst, size, "%s (VGroup %u, %" PRIu64 " rows) is corrupt%s: %s", d->file.name,
                   vgroup_number(d->vgroup), d->row_count, r->count > 1 ? ", others too" : "",
                   what);
}
