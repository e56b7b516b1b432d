/* SPDX-License-Identifier: Apache-2.0 */
/* Builds one archive file piece by piece from this node's logs, and falls back to each peer in
 * turn. */
#include "node/archive/archive_copy.h"

#include <inttypes.h>

#include "node/archive/archive_source.h"
#include "node/member/member_internal.h"

enum { RESPONSE_MS = 10000, SPAN_SIZE_MAX = 16 * LIMIT_MIB };

/* The status of the copy from the current source node. */
enum step { GOES_ON, STORED, SOURCE_LACKS, SOURCE_FAILED, TARGET_FAILED, ABANDONED };

struct archive_copy {
    struct job job;
    struct member *member;
    struct archive_target target;
    struct archive_header header;
    archive_copy_ended *ended;

    /* How many servers of the Raft configuration were considered as a source. */
    size_t servers_tried;
    bool all_lack;    /* every node that was tried permanently lacks some of the entries */
    uint64_t peer_id; /* the node that the entries are read from; 0: this node */
    uint64_t token;   /* identifies the peer request in flight; 0: none */
    uint64_t give_up_ms;

    /* The following fields belong to the job while it is in flight. */
    enum step step;
    struct err err;
    /* The id of the archive directory, if the copy failed because it is gone. */
    uint64_t lost_place_id;
    struct archive_draft *draft; /* NULL: nothing is written from this source yet */
    uint64_t index_next;
    uint32_t chain;
    struct buf records; /* archive records received from the peer */
    struct wal_span span;
};

/* --- on the archive lane --- */

static enum err_code add_record(struct archive_copy *c, const struct archive_record *record,
                                struct err *e)
{
    enum err_code code = archive_draft_add(c->draft, record, e);
    if (code != ERR_OK) {
        c->step = TARGET_FAILED;
    }
    return code;
}

static enum err_code add_entry(void *context, const struct wal_span_entry *entry,
                               struct bytes payload, struct err *e)
{
    struct archive_record record = archive_source_record(entry, payload);
    return add_record(context, &record, e);
}

static enum err_code add_records(struct archive_copy *c, struct err *e)
{
    struct cursor in = cursor_of(buf_bytes(&c->records));
    enum err_code code = ERR_OK;
    while (in.size > 0 && code == ERR_OK) {
        struct archive_range range = archive_draft_range(c->draft);
        struct archive_record record;
        code = archive_range_take(&range, &in, &record, e);
        if (code == ERR_OK) {
            code = add_record(c, &record, e);
        }
    }
    return code;
}

static enum step blame_source(enum err_code code)
{
    return archive_source_lacks(code) ? SOURCE_LACKS : SOURCE_FAILED;
}

static enum step write_piece(struct archive_copy *c)
{
    if (c->draft == NULL &&
        archive_draft_open(&c->target, &c->header, &c->draft, &c->err) != ERR_OK) {
        c->lost_place_id = c->err.code == ERR_STATE ? archive_place_id(&c->target.place) : 0;
        return TARGET_FAILED;
    }
    enum err_code code = c->peer_id == 0
                             ? wal_span_read(c->target.place.io, &c->span, add_entry, c, &c->err)
                             : add_records(c, &c->err);
    if (code != ERR_OK) {
        return c->step == TARGET_FAILED ? TARGET_FAILED : blame_source(code);
    }
    struct archive_range made = archive_draft_range(c->draft);
    c->chain = made.chain;
    if (!c->header.is_gap && c->index_next <= c->header.range.index_last) {
        return GOES_ON;
    }
    if (!c->header.is_gap && !archive_range_is_complete(&made, &c->header.range)) {
        return SOURCE_LACKS;
    }
    return archive_draft_store(c->draft, &c->err) == ERR_OK ? STORED : TARGET_FAILED;
}

static void work_write(struct job *job)
{
    struct archive_copy *c = (struct archive_copy *)job;
    if (c->step == GOES_ON) {
        c->step = write_piece(c);
    }
    if (c->step != GOES_ON) {
        archive_draft_close(c->draft);
        c->draft = NULL;
    }
}

/* --- on the log lane --- */

static void work_find(struct job *job)
{
    struct archive_copy *c = (struct archive_copy *)job;
    const struct wal_span_query query = {c->index_next, c->header.range.index_last, SPAN_SIZE_MAX};
    enum err_code code = archive_source_find(c->member->storage, &query, &c->span, &c->err);
    c->step = code == ERR_OK ? GOES_ON : blame_source(code);
    c->index_next = c->span.index_next;
}

/* --- on the loop --- */

static void done_write(struct job *job);

/* Submits the write job. Unless 'step' is GOES_ON, the job only discards the unfinished file. */
static void submit_write(struct archive_copy *c, enum step step)
{
    c->token = 0;
    c->step = step;
    member_submit(c->member, &c->job, LANE_ARCHIVE, work_write, done_write);
}

static void done_find(struct job *job)
{
    struct archive_copy *c = (struct archive_copy *)job;
    if (member_job_ended(c->member, job)) {
        submit_write(c, c->step);
    }
}

static void ask_peer(struct archive_copy *c)
{
    struct member *m = c->member;
    c->token = member_next_token(m);
    c->give_up_ms = m->now_ms + RESPONSE_MS;
    Tidemark__Peer__V1__ArchiveRequest request = TIDEMARK__PEER__V1__ARCHIVE_REQUEST__INIT;
    request.token = c->token;
    request.index_first = c->index_next;
    request.index_last = c->header.range.index_last;
    request.chain = c->chain;
    Tidemark__Peer__V1__PeerMessage message = TIDEMARK__PEER__V1__PEER_MESSAGE__INIT;
    message.body_case = TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_ARCHIVE_REQUEST;
    message.archive_request = &request;
    if (!member_peer_connected(m, c->peer_id) || !member_send_message(m, c->peer_id, &message)) {
        submit_write(c, SOURCE_FAILED);
    }
}

static void get_piece(struct archive_copy *c)
{
    struct member *m = c->member;
    if (m->state != MEMBER_STANDALONE && !member_is_leader(m)) {
        submit_write(c, ABANDONED);
    } else if (c->header.is_gap) {
        submit_write(c, GOES_ON);
    } else if (c->peer_id == 0) {
        member_submit(m, &c->job, LANE_LOG, work_find, done_find);
    } else {
        ask_peer(c);
    }
}

static void begin_source(struct archive_copy *c, uint64_t peer_id)
{
    c->peer_id = peer_id;
    c->index_next = c->header.range.index_first;
    c->chain = c->header.range.chain_before;
    get_piece(c);
}

static void try_next_source(struct archive_copy *c)
{
    struct member *m = c->member;
    /* Read replicas are tried in a second round, and one that fails is not waited for (rule B6). */
    c->all_lack = c->all_lack && (c->step == SOURCE_LACKS || member_is_read_replica(m, c->peer_id));
    size_t count = m->configuration.count;
    while (c->servers_tried < 2 * count) {
        bool is_second_round = c->servers_tried >= count;
        const struct server *s = &m->configuration.servers[c->servers_tried++ % count];
        if (s->id != member_hard(m)->directory_id && s->is_read_replica == is_second_round) {
            begin_source(c, s->id);
            return;
        }
    }
    if (c->all_lack || c->peer_id != 0) {
        (void)err_set(&c->err, ERR_NOT_FOUND,
                      "no %s has all of the entries %" PRIu64 " to %" PRIu64,
                      c->all_lack ? "node" : "reachable node", c->header.range.index_first,
                      c->header.range.index_last);
    }
    c->ended(m, c->all_lack ? ARCHIVE_COPY_LOST : ARCHIVE_COPY_FAILED, c->err.text);
}

static void done_write(struct job *job)
{
    struct archive_copy *c = (struct archive_copy *)job;
    if (!member_job_ended(c->member, job)) {
        return;
    }
    switch (c->step) {
    case GOES_ON:
        get_piece(c);
        break;
    case SOURCE_LACKS:
    case SOURCE_FAILED:
        try_next_source(c);
        break;
    case STORED:
        c->ended(c->member, ARCHIVE_COPY_STORED, "");
        break;
    case TARGET_FAILED:
        c->ended(c->member, ARCHIVE_COPY_FAILED, c->err.text);
        break;
    case ABANDONED:
        c->ended(c->member, ARCHIVE_COPY_ABANDONED, "");
        break;
    }
}

struct archive_copy *archive_copy_start(struct member *m, const struct archive_target *target,
                                        const struct archive_header *header,
                                        archive_copy_ended *ended)
{
    struct archive_copy *c = mem_zalloc(sizeof *c);
    c->member = m;
    c->target = *target;
    c->header = *header;
    c->ended = ended;
    c->all_lack = true;
    begin_source(c, 0);
    return c;
}

void archive_copy_tick(struct archive_copy *c)
{
    struct member *m = c->member;
    if (c->token != 0 && (m->now_ms >= c->give_up_ms || !member_peer_connected(m, c->peer_id))) {
        submit_write(c, SOURCE_FAILED);
    }
}

void archive_copy_response(struct archive_copy *c, uint64_t peer_id,
                           const Tidemark__Peer__V1__ArchiveResponse *response)
{
    if (c->token == 0 || response->token != c->token || peer_id != c->peer_id) {
        return;
    }
    if (response->lacks || response->index_next <= c->index_next) {
        submit_write(c, response->lacks ? SOURCE_LACKS : SOURCE_FAILED);
        return;
    }
    c->index_next = response->index_next;
    buf_reset(&c->records);
    buf_put_bytes(&c->records, bytes_of(response->records.data, response->records.len));
    submit_write(c, GOES_ON);
}

uint64_t archive_copy_lost_place(const struct archive_copy *c)
{
    return c->lost_place_id;
}

void archive_copy_close(struct archive_copy *c)
{
    if (c != NULL) {
        archive_draft_close(c->draft);
        buf_deinit(&c->records);
        mem_free(c);
    }
}
