/* SPDX-License-Identifier: Apache-2.0 */
/* Sends files of our checkpoints to peers, one chunk per request.
 *
 * No state is kept between requests, so all transfers together hold at most
 * CHUNKS_MAX chunks in memory. A peer that exceeds this limit or
 * ts.snapshot.rate is told to retry. */
#include "node/member/checkpoint/member_snapshot_send.h"

#include <stdio.h>
#include <string.h>

#include "base/crc32c.h"
#include "node/member/member_internal.h"

enum { TRANSFER_IDLE_MS = 2000, CHUNKS_MAX = 8, BUSY_MS = 20, PUT_OFF_MAX_MS = 1000 };

struct send_job {
    struct job job;
    struct member *member;
    uint64_t peer;
    uint64_t token;
    uint64_t index;
    char name[TSDB_NAME_SIZE]; /* the file name in the peer's request */
    uint64_t offset;
    size_t size_max;
    uint8_t *data;
    size_t size;
    uint64_t file_size;
    bool missing;
};

static void work_send(struct job *job)
{
    struct send_job *g = (struct send_job *)job;
    struct io *io = storage_io(g->member->storage);
    char name[TSDB_NAME_SIZE];
    char path[IO_PATH_MAX];
    struct file *file = NULL;
    memcpy(name, g->name, sizeof name);
    if (name[0] == '\0') {
        tsdb_manifest_name(g->index, name);
    }
    enum err_code code = io_join(path, storage_tsdb_dir(g->member->storage), name, NULL);
    if (code == ERR_OK) {
        code = io_open(io, path, IO_READ, &file, NULL);
    }
    g->missing = code == ERR_NOT_FOUND;
    if (code != ERR_OK) {
        return;
    }
    g->data = mem_alloc(g->size_max);
    if (file_size(file, &g->file_size, NULL) != ERR_OK ||
        file_read_at(file, g->offset, g->data, g->size_max, &g->size, NULL) != ERR_OK) {
        g->file_size = 0; /* size 0 matches no requested file, so the peer asks another node */
        g->size = 0;
    }
    file_close(file);
}

static void answer(struct member *m, uint64_t peer, Tidemark__Peer__V1__FetchAnswer *a)
{
    Tidemark__Peer__V1__PeerMessage message;
    tidemark__peer__v1__peer_message__init(&message);
    message.body_case = TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_FETCH_ANSWER;
    message.fetch_answer = a;
    member_send_message(m, peer, &message);
}

/* Whether to report a missing file as gone. The peer then abandons any checkpoint of its own that
 * needs the file. So never report a file that our own state should have, nor any part while our
 * state is being replaced. */
static bool is_gone(const struct member *m, const struct send_job *g)
{
    bool named = g->name[0] != '\0';
    return g->missing && (!named || (m->db != NULL && !tsdb_uses(m->db, g->name)));
}

static void done_send(struct job *job)
{
    struct send_job *g = (struct send_job *)job;
    struct member *m = g->member;
    m->snapshot.sender.chunks_out--;
    if (member_job_ended(m, job)) {
        rate_limiter_take(&m->snapshot.sender.limiter, m->now_ms, g->size,
                          m->settings.snapshot_rate);
        Tidemark__Peer__V1__FetchAnswer a;
        tidemark__peer__v1__fetch_answer__init(&a);
        a.token = g->token;
        a.index = g->index;
        a.offset = g->offset;
        a.file_size = g->file_size;
        a.gone = is_gone(m, g);
        a.data.data = g->data;
        a.data.len = g->size;
        a.crc = crc32c(0, g->data, g->size);
        answer(m, g->peer, &a);
    }
    mem_free(g->data);
    mem_free(g);
}

/* Tells the peer to retry later. The delay is capped, because a waiting peer is not told if the
 * rate limit is raised. */
static void put_off(struct member *m, uint64_t peer, uint64_t token, uint64_t wait_ms)
{
    Tidemark__Peer__V1__FetchAnswer a;
    tidemark__peer__v1__fetch_answer__init(&a);
    a.token = token;
    a.wait_ms = wait_ms < PUT_OFF_MAX_MS ? (uint32_t)wait_ms : PUT_OFF_MAX_MS;
    answer(m, peer, &a);
}

/* Whether this node is a read replica whose checkpoint is newer than any voter's, and must not be
 * served. A voter that installed our checkpoint would truncate its log where no other voter has one
 * (rule E3). If no voter is known to have any checkpoint, ours may be the last. */
static bool is_replica_ahead(const struct member *m)
{
    uint64_t newest = 0;
    for (size_t i = 0; i < m->configuration.count; i++) {
        const struct server *s = &m->configuration.servers[i];
        const struct peer *p = member_peer_find(m, s->id);
        if (s->role == SERVER_VOTER && p != NULL && p->checkpoint_index > newest) {
            newest = p->checkpoint_index;
        }
    }
    return member_is_read_replica(m, member_hard(m)->directory_id) && newest != 0 &&
           newest < member_control(m)->checkpoint_index;
}

static void give(struct member *m, uint64_t peer_id,
                 const Tidemark__Peer__V1__FetchQuestion *question)
{
    bool named = question->file[0] != '\0';
    struct send_job *g = mem_zalloc(sizeof *g);
    g->member = m;
    g->peer = peer_id;
    g->token = question->token;
    g->index = question->index;
    /* E4: never serve a checkpoint that may have diverged. */
    if (!named && m->divergence.disputed) {
        g->index = 0;
    } else if (!named && question->for_repair) {
        /* A repair accepts the requested checkpoint or any later one. */
        g->index = is_replica_ahead(m) ? 0 : member_control(m)->checkpoint_index;
    }
    (void)snprintf(g->name, sizeof g->name, "%s", question->file);
    g->offset = question->offset;
    g->size_max =
        question->size_max < LIMIT_CHUNK_SIZE_MAX ? question->size_max : LIMIT_CHUNK_SIZE_MAX;
    m->snapshot.sender.chunks_out++;
    member_submit(m, &g->job, LANE_POOL, work_send, done_send);
}

void member_fetch_request(struct member *m, uint64_t peer_id,
                          const Tidemark__Peer__V1__FetchQuestion *question)
{
    bool named = question->file[0] != '\0';
    if (named && !tsdb_name_is_valid(question->file)) {
        m->host.disconnect(m->host.context, peer_id, "the requested file is not a part");
        return;
    }
    if (question->offset > INT64_MAX - LIMIT_CHUNK_SIZE_MAX) {
        m->host.disconnect(m->host.context, peer_id, "the requested range is outside the file");
        return;
    }
    if (named && question->bad) {
        member_suspect(m, question->file);
        return;
    }
    struct peer *p = member_peer(m, peer_id);
    p->fetch_ms = m->now_ms;
    p->fetch_index = question->index;
    if (question->size_max == 0) {
        return; /* only a keepalive: the peer fetches our checkpoint from other nodes */
    }
    uint64_t wait_ms =
        rate_limiter_wait_ms(&m->snapshot.sender.limiter, m->now_ms, m->settings.snapshot_rate);
    if (wait_ms == 0 && m->snapshot.sender.chunks_out >= CHUNKS_MAX) {
        wait_ms = BUSY_MS;
    }
    if (wait_ms > 0) {
        put_off(m, peer_id, question->token, wait_ms);
    } else {
        give(m, peer_id, question);
    }
}

void member_snapshot_send_tick(struct member *m)
{
    for (size_t i = 0; i < m->peers.count; i++) {
        struct peer *p = &m->peers.items[i];
        if (p->fetch_ms == 0 || m->now_ms < p->fetch_ms + TRANSFER_IDLE_MS) {
            continue;
        }
        p->fetch_ms = 0;
        if (member_is_leader(m)) {
            struct event ev = {.type = EVENT_SNAPSHOT_ENDED, .id = p->id};
            (void)member_raft_step(m, &ev, NULL);
        }
    }
}
