/* SPDX-License-Identifier: Apache-2.0 */
/* Rebuilds a corrupt manifest or series file by merging the local copy with those of the peers. */
#include "node/member/repair/member_manifest_repair.h"

#include <inttypes.h>

#include "base/backoff.h"
#include "node/member/member_internal.h"
#include "node/member/repair/member_fetch.h"
#include "tsdb/repair/copy_merge.h"
#include "tsdb/repair/manifest_rebuild.h"

enum { WAIT_MIN_MS = 2000, WAIT_MAX_MS = 60000 };

enum manifest_state { MANIFEST_WAITING, MANIFEST_READING, MANIFEST_FETCHING, MANIFEST_MERGING };

struct manifest_repair {
    struct job job; /* in flight while READING or MERGING, and then owns the copies */
    struct member *member;
    enum manifest_state state;
    uint64_t wait_ms;
    uint64_t start_ms; /* when the next attempt begins */
    uint64_t peer_ids[MEMBER_PEERS_MAX];
    size_t peer_count; /* connected peers at the start of the last attempt */
    size_t peer_at;
    struct member_fetch fetch;
    /* Our copy of the file, then one for each peer that has sent data. */
    struct buf copies[COPY_MERGE_COPIES_MAX];
    size_t copy_count; /* copies that are finished; the next one is being fetched */
    struct durable_checkpoint checkpoint;
    struct tsdb_file series; /* the corrupt series file; no name: the manifest is corrupt */
    enum err_code code;
    struct err err;
};

static bool lacks_checkpoint(const struct member *m)
{
    return m->state == MEMBER_REPAIRING && member_control(m)->checkpoint_index == 0 &&
           member_snapshot(m).progress.files == 0 && !member_install_swaps(m);
}

static void free_copies(struct manifest_repair *r)
{
    for (size_t i = 0; i < COPY_MERGE_COPIES_MAX; i++) {
        buf_deinit(&r->copies[i]);
    }
}

static void wait_again(struct manifest_repair *r)
{
    free_copies(r);
    r->state = MANIFEST_WAITING;
    r->wait_ms = backoff_next(WAIT_MIN_MS, WAIT_MAX_MS, r->wait_ms);
    r->start_ms = r->member->now_ms + r->wait_ms;
}

/* --- merging --- */

static void work_merge(struct job *job)
{
    struct manifest_repair *r = (struct manifest_repair *)job;
    struct storage *s = r->member->storage;
    struct durable_checkpoint *c = &r->checkpoint;
    struct buf manifest = {0};
    if (r->series.name[0] != '\0') {
        r->code = manifest_rebuild_series(storage_io(s), storage_tsdb_dir(s), &r->series,
                                          r->copies + 1, r->copy_count - 1, &r->err);
    } else if (manifest_rebuild(c->index, r->copies, r->copy_count, &manifest, &c->term)) {
        char name[TSDB_NAME_SIZE];
        tsdb_manifest_name(c->index, name);
        r->code = io_replace_file(storage_io(s), storage_tsdb_dir(s), name, buf_bytes(&manifest),
                                  &r->err);
    } else {
        r->code = err_set(&r->err, ERR_CORRUPT,
                          "the %zu reachable copies are not enough to repair it", r->copy_count);
    }
    buf_deinit(&manifest);
}

static void done_merge(struct job *job)
{
    struct manifest_repair *r = (struct manifest_repair *)job;
    struct member *m = r->member;
    struct durable_checkpoint *c = &r->checkpoint;
    bool needed = member_job_ended(m, job) && lacks_checkpoint(m);
    wait_again(r);
    if (needed && r->code != ERR_OK) {
        log_warn(m->log, "node", "manifest-waits", "index=%" PRIu64 " reason=\"%s\"", c->index,
                 r->err.text);
    } else if (needed) {
        log_info(m->log, "node", "manifest-repaired", "index=%" PRIu64 " copies=%zu", c->index,
                 r->copy_count);
        c->time_ms = member_control(m)->checkpoint_time_ms;
        c->duration_ms = member_control(m)->checkpoint_duration_ms;
        c->size = member_control(m)->checkpoint_bytes;
        member_set_checkpoint(m, c);
        member_put_control(m);
        member_restart(m, "the manifest of its checkpoint was repaired");
    }
}

/* --- fetching --- */

/* 'file_size' is 0 until the peer has reported it. */
static void fetch_more(struct manifest_repair *r, uint64_t file_size)
{
    if (r->peer_at == r->peer_count || r->copy_count == COPY_MERGE_COPIES_MAX) {
        r->state = MANIFEST_MERGING;
        member_submit(r->member, &r->job, LANE_POOL, work_merge, done_merge);
        return;
    }
    /* Request the manifest by index, so that a peer refuses a checkpoint that the nodes disagree
     * about. */
    r->state = MANIFEST_FETCHING;
    r->fetch = (struct member_fetch){.peer_id = r->peer_ids[r->peer_at],
                                     .index = r->checkpoint.index,
                                     .reader = FETCH_FOR_MANIFEST,
                                     .file_size = file_size,
                                     .offset = r->copies[r->copy_count].size,
                                     .size = LIMIT_CHUNK_SIZE_MAX};
    memcpy(r->fetch.part, r->series.name, sizeof r->fetch.part);
    member_fetch_start(r->member, &r->fetch);
}

/* An incomplete copy is kept: it may hold the ranges that the others lack. */
static void next_peer(struct manifest_repair *r)
{
    r->copy_count += r->copies[r->copy_count].size > 0 ? 1 : 0;
    r->peer_at++;
    fetch_more(r, 0);
}

bool member_manifest_repair_response(struct member *m, uint64_t peer_id,
                                     const Tidemark__Peer__V1__FetchAnswer *answer)
{
    struct manifest_repair *r = m->manifest_repair;
    enum fetch_outcome outcome =
        r == NULL ? FETCH_NOT_OURS : member_fetch_take(m, &r->fetch, peer_id, answer);
    if (outcome != FETCH_ENDED) {
        return outcome != FETCH_NOT_OURS;
    }
    struct buf *copy = &r->copies[r->copy_count];
    bool meant = r->series.name[0] != '\0' || answer->index == r->checkpoint.index;
    bool usable = !answer->gone && meant && answer->data.len > 0 &&
                  answer->file_size <= LIMIT_MANIFEST_SIZE_MAX;
    if (usable) {
        buf_put(copy, answer->data.data, answer->data.len);
    }
    if (usable && copy->size < answer->file_size) {
        fetch_more(r, answer->file_size);
    } else {
        next_peer(r);
    }
    return true;
}

/* --- starting --- */

static void work_read(struct job *job)
{
    struct manifest_repair *r = (struct manifest_repair *)job;
    struct storage *s = r->member->storage;
    r->checkpoint.index = manifest_rebuild_find(storage_io(s), storage_tsdb_dir(s), &r->copies[0]);
    r->series = (struct tsdb_file){0};
    if (r->checkpoint.index == 0) {
        r->checkpoint.index = manifest_rebuild_find_series(storage_io(s), storage_tsdb_dir(s),
                                                           &r->checkpoint.term, &r->series);
    }
}

static void done_read(struct job *job)
{
    struct manifest_repair *r = (struct manifest_repair *)job;
    if (!member_job_ended(r->member, job) || r->checkpoint.index == 0) {
        wait_again(r);
        return;
    }
    r->copy_count = 1;
    r->peer_at = 0;
    fetch_more(r, 0);
}

/* A peer that has just connected shortens the wait. */
static void start_if_due(struct manifest_repair *r)
{
    struct member *m = r->member;
    size_t count = member_fetch_peers(m, r->peer_ids);
    if (count > r->peer_count && r->start_ms > m->now_ms + WAIT_MIN_MS) {
        r->start_ms = m->now_ms + WAIT_MIN_MS;
    }
    r->peer_count = count;
    if (count > 0 && m->now_ms >= r->start_ms && lacks_checkpoint(m)) {
        r->state = MANIFEST_READING;
        member_submit(m, &r->job, LANE_POOL, work_read, done_read);
    }
}

void member_manifest_repair_tick(struct member *m)
{
    struct manifest_repair *r = m->manifest_repair;
    if (r == NULL && lacks_checkpoint(m)) {
        m->manifest_repair = mem_zalloc(sizeof *r);
        m->manifest_repair->member = m;
        wait_again(m->manifest_repair);
    } else if (r != NULL && r->state == MANIFEST_WAITING) {
        start_if_due(r);
    } else if (r != NULL && r->state == MANIFEST_FETCHING && !member_fetch_tick(m, &r->fetch)) {
        next_peer(r);
    }
}

void member_manifest_repair_close(struct member *m)
{
    if (m->manifest_repair != NULL) {
        free_copies(m->manifest_repair);
        mem_free(m->manifest_repair);
        m->manifest_repair = NULL;
    }
}
