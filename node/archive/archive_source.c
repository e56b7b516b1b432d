/* SPDX-License-Identifier: Apache-2.0 */
/* Locates the entries to archive in this node's logs, and serves them to a leader that lacks
 * them. */
#include "node/archive/archive_source.h"

#include "node/member/member_internal.h"

static bool holds(const struct wal *raft, uint64_t index)
{
    return raft != NULL && wal_index_first(raft) <= index && index <= wal_index_last(raft);
}

enum err_code archive_source_find(struct storage *s, const struct wal_span_query *query,
                                  struct wal_span *out, struct err *e)
{
    const struct wal *raft = storage_wal(s, STORAGE_RAFT);
    struct wal *local = storage_wal(s, STORAGE_LOCAL);
    if (storage_failed(s) != NULL) {
        return err_set(e, ERR_IO, "%s", storage_failed(s));
    }
    if (holds(raft, query->index_first)) {
        return wal_span_find(raft, query, out, e);
    }
    if (local == NULL) {
        return err_set(e, ERR_NOT_FOUND, "the node has no local WAL");
    }
    struct wal_span_query before_raft = *query;
    uint64_t raft_first = raft == NULL ? 0 : wal_index_first(raft);
    if (raft_first > query->index_first && raft_first <= query->index_last &&
        holds(raft, raft_first)) {
        before_raft.index_last = raft_first - 1;
    }
    /* At WAL level 2 an entry is committed before it is synced. Sync first, so that a power failure
     * cannot lose an archived entry. */
    if (wal_index_durable(local) < before_raft.index_last && wal_sync(local, e) != ERR_OK) {
        return storage_fail(s, e);
    }
    return wal_span_find(local, &before_raft, out, e);
}

bool archive_source_lacks(enum err_code code)
{
    return code == ERR_NOT_FOUND || code == ERR_CORRUPT;
}

struct archive_record archive_source_record(const struct wal_span_entry *entry,
                                            struct bytes payload)
{
    return (struct archive_record){entry->index, entry->term, entry->crc, payload};
}

/* --- for a peer: find on the log lane, read in the pool, respond --- */

struct serve_job {
    struct job job;
    struct member *member;
    uint64_t peer_id;
    uint64_t token;
    struct wal_span_query query;
    struct archive_range range;
    struct buf records;
    enum err_code code;
    struct err err;
    struct wal_span span;
};

static void respond(struct member *m, uint64_t peer_id, Tidemark__Peer__V1__ArchiveResponse *r)
{
    Tidemark__Peer__V1__PeerMessage message = TIDEMARK__PEER__V1__PEER_MESSAGE__INIT;
    message.body_case = TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_ARCHIVE_RESPONSE;
    message.archive_response = r;
    (void)member_send_message(m, peer_id, &message);
}

static void end_serving(struct serve_job *j, bool go)
{
    Tidemark__Peer__V1__ArchiveResponse r = TIDEMARK__PEER__V1__ARCHIVE_RESPONSE__INIT;
    r.token = j->token;
    r.lacks = archive_source_lacks(j->code);
    if (j->code == ERR_OK) {
        r.index_next = j->span.index_next;
        r.records = (ProtobufCBinaryData){j->records.size, j->records.data};
    }
    if (go) {
        respond(j->member, j->peer_id, &r);
    }
    buf_deinit(&j->records);
    mem_free(j);
}

static enum err_code encode_entry(void *context, const struct wal_span_entry *entry,
                                  struct bytes payload, struct err *e)
{
    (void)e;
    struct serve_job *j = context;
    struct archive_record record = archive_source_record(entry, payload);
    archive_range_add(&j->range, &record, &j->records);
    return ERR_OK;
}

static void work_read(struct job *job)
{
    struct serve_job *j = (struct serve_job *)job;
    j->code = wal_span_read(storage_io(j->member->storage), &j->span, encode_entry, j, &j->err);
}

static void done_read(struct job *job)
{
    struct serve_job *j = (struct serve_job *)job;
    end_serving(j, member_job_ended(j->member, job));
}

static void work_find(struct job *job)
{
    struct serve_job *j = (struct serve_job *)job;
    j->code = archive_source_find(j->member->storage, &j->query, &j->span, &j->err);
}

static void done_find(struct job *job)
{
    struct serve_job *j = (struct serve_job *)job;
    bool go = member_job_ended(j->member, job);
    if (go && j->code == ERR_OK) {
        member_submit(j->member, job, LANE_POOL, work_read, done_read);
    } else {
        end_serving(j, go);
    }
}

void archive_source_request(struct member *m, uint64_t peer_id,
                            const Tidemark__Peer__V1__ArchiveRequest *request)
{
    /* Above the applied index, the log may hold entries that are not committed. */
    if (request->index_first == 0 || request->index_first > request->index_last ||
        request->index_last > m->applied_index) {
        Tidemark__Peer__V1__ArchiveResponse r = TIDEMARK__PEER__V1__ARCHIVE_RESPONSE__INIT;
        r.token = request->token;
        respond(m, peer_id, &r);
        return;
    }
    struct serve_job *j = mem_zalloc(sizeof *j);
    j->member = m;
    j->peer_id = peer_id;
    j->token = request->token;
    j->query = (struct wal_span_query){request->index_first, request->index_last, LIMIT_MIB};
    j->range.chain = request->chain;
    member_submit(m, &j->job, LANE_LOG, work_find, done_find);
}
