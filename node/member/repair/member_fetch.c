/* SPDX-License-Identifier: Apache-2.0 */
/* Fetches a byte range of a checkpoint file from a peer, with resends and a timeout. */
#include "node/member/repair/member_fetch.h"

#include <stdio.h>

#include "base/crc32c.h"
#include "node/member/member_internal.h"

enum { SEND_AGAIN_MS = 1000, GIVE_UP_MS = 5000 };

size_t member_fetch_peers(const struct member *m, uint64_t ids[MEMBER_PEERS_MAX])
{
    size_t count = 0;
    for (size_t i = 0; i < m->peers.count; i++) {
        const struct peer *p = &m->peers.items[i];
        if (member_peer_is_awaited(m, p) && p->cluster_id == member_hard(m)->cluster_id) {
            ids[count++] = p->id;
        }
    }
    /* Read replicas come last (rule B6). */
    for (size_t i = 0; i < m->peers.count; i++) {
        const struct peer *p = &m->peers.items[i];
        if (member_is_read_replica(m, p->id) && member_peer_is_lively(m, p)) {
            ids[count++] = p->id;
        }
    }
    return count;
}

static void send_request(struct member *m, struct member_fetch *f)
{
    if (f->token == 0) {
        f->token = member_next_token(m);
    }
    f->send_ms = m->now_ms + SEND_AGAIN_MS;
    Tidemark__Peer__V1__FetchQuestion question;
    tidemark__peer__v1__fetch_question__init(&question);
    question.token = f->token;
    question.file = f->part;
    question.index = f->index;
    question.offset = f->offset;
    question.size_max = (uint32_t)f->size;
    fetch_ahead_ask(m, f->reader, f->peer_id, &question,
                    &(struct fetch_plan){.file_size = f->file_size});
}

void member_fetch_start(struct member *m, struct member_fetch *f)
{
    CHECK(f->size > 0);
    CHECK(f->size <= LIMIT_CHUNK_SIZE_MAX);
    f->token = 0;
    f->give_up_ms = m->now_ms + GIVE_UP_MS;
    send_request(m, f);
}

bool member_fetch_tick(struct member *m, struct member_fetch *f)
{
    uint64_t time_ms = member_peer_time_ms(m, f->peer_id, f->token);
    if (!member_peer_connected(m, f->peer_id) || time_ms >= f->give_up_ms) {
        f->token = 0;
        return false;
    }
    if (time_ms >= f->send_ms) {
        send_request(m, f);
    }
    return true;
}

enum fetch_outcome member_fetch_take(struct member *m, struct member_fetch *f, uint64_t peer_id,
                                     const Tidemark__Peer__V1__FetchAnswer *answer)
{
    if (f->token == 0 || answer->token != f->token || peer_id != f->peer_id) {
        return FETCH_NOT_OURS;
    }
    f->token = 0;
    if (answer->wait_ms > 0) {
        f->send_ms = m->now_ms + answer->wait_ms;
        f->give_up_ms = f->send_ms + GIVE_UP_MS;
        return FETCH_GOES_ON;
    }
    bool fits = answer->offset == f->offset && answer->data.len <= f->size &&
                crc32c(0, answer->data.data, answer->data.len) == answer->crc;
    return answer->gone || fits ? FETCH_ENDED : FETCH_GOES_ON;
}

void member_fetch_report_corrupt(struct member *m, uint64_t peer_id, const char *part)
{
    char name[TSDB_NAME_SIZE];
    (void)snprintf(name, sizeof name, "%s", part);
    Tidemark__Peer__V1__FetchQuestion question;
    tidemark__peer__v1__fetch_question__init(&question);
    question.file = name;
    question.bad = true;
    member_send_question(m, peer_id, &question);
}
