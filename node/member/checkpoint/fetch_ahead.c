/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps a window of requested chunks for each reader of a peer's files. */
#include "node/member/checkpoint/fetch_ahead.h"

#include <stdio.h>
#include <string.h>

#include "base/crc32c.h"
#include "node/member/member_internal.h"

enum {
    CREDIT_PER_CHUNK = 8, /* a small response earns 1, and a large one two chunks */
    CREDIT_MAX = FETCH_AHEAD_CHUNKS_MAX * CREDIT_PER_CHUNK,
    BURST_MAX = 4,       /* new requests at a time; a peer reads only a few chunks at once */
    QUEUED_MS_MAX = 100, /* how much longer than the fastest response another may take */
    SLOW_MS = 500,       /* a link that takes this long for a response is full without a window */
    IDLE_MS = 5000,
};

struct chunk {
    uint64_t token; /* 0: unused */
    char file[TSDB_NAME_SIZE];
    uint64_t offset;
    size_t size;
    uint64_t asked_ms;
    uint64_t file_size;
    struct buf data; /* empty until the whole chunk has arrived */
};

struct fetch_ahead {
    uint64_t peer_id;
    uint64_t index;
    bool for_repair;
    struct chunk wanted;  /* the reader's last request; its token is 0 once it is served */
    uint64_t offset_next; /* where the reader continues if it reads in order */
    uint64_t fastest_ms;
    unsigned credit;
    struct chunk chunks[FETCH_AHEAD_CHUNKS_MAX];
};

static uint64_t smaller(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static void drop_chunk(struct chunk *c)
{
    buf_deinit(&c->data);
    c->token = 0;
}

static void reset_window(struct fetch_ahead *f)
{
    for (size_t i = 0; i < FETCH_AHEAD_CHUNKS_MAX; i++) {
        drop_chunk(&f->chunks[i]);
    }
    f->credit = 0;
    f->fastest_ms = SLOW_MS;
}

static struct chunk *find_range(struct fetch_ahead *f, const char *file, uint64_t offset)
{
    for (struct chunk *c = f->chunks; c < f->chunks + FETCH_AHEAD_CHUNKS_MAX; c++) {
        if (c->token != 0 && offset >= c->offset && offset < c->offset + c->size &&
            strcmp(c->file, file) == 0) {
            return c;
        }
    }
    return NULL;
}

static struct chunk *find_token(struct fetch_ahead *f, uint64_t token)
{
    for (struct chunk *c = f->chunks; c < f->chunks + FETCH_AHEAD_CHUNKS_MAX; c++) {
        if (c->token == token) {
            return c;
        }
    }
    return NULL;
}

/* Returns the chunk that the reader waits for, or NULL. */
static struct chunk *find_wanted(struct fetch_ahead *f)
{
    return f->wanted.token != 0 ? find_range(f, f->wanted.file, f->wanted.offset) : NULL;
}

/* --- requests --- */

static void send_request(struct member *m, const struct fetch_ahead *f, struct chunk *c)
{
    Tidemark__Peer__V1__FetchQuestion question;
    tidemark__peer__v1__fetch_question__init(&question);
    question.token = c->token;
    question.index = f->index;
    question.for_repair = f->for_repair;
    question.file = c->file;
    question.offset = c->offset;
    question.size_max = (uint32_t)c->size;
    c->asked_ms = m->now_ms;
    member_send_question(m, f->peer_id, &question);
}

static bool is_planned(const struct fetch_ahead *f, const struct fetch_plan *plan,
                       const struct chunk *c)
{
    bool is = strcmp(c->file, f->wanted.file) == 0 && c->offset + c->size > f->wanted.offset;
    for (size_t i = 0; !is && i < plan->file_count; i++) {
        is = strcmp(c->file, plan->files[i].name) == 0;
    }
    return is;
}

/* Requests the missing chunks of the window, which begins at 'offset' in the reader's file. */
static void fill_window(struct member *m, struct fetch_ahead *f, const struct fetch_plan *plan,
                        uint64_t offset)
{
    const char *file = f->wanted.file;
    uint64_t file_size = plan->file_size;
    size_t next = 0;
    for (unsigned i = 0, sent = 0; i < f->credit / CREDIT_PER_CHUNK && sent < BURST_MAX; i++) {
        if (offset >= file_size && next < plan->file_count) {
            file = plan->files[next].name;
            file_size = plan->files[next++].size;
            offset = 0;
        }
        struct chunk *c = find_range(f, file, offset);
        c = c != NULL ? c : find_token(f, 0);
        if (c == NULL || offset >= file_size) {
            return;
        }
        if (c->token == 0) {
            uint64_t size =
                smaller(file_size - offset, LIMIT_CHUNK_SIZE_MAX - offset % LIMIT_CHUNK_SIZE_MAX);
            *c = (struct chunk){
                .token = member_next_token(m), .offset = offset, .size = (size_t)size};
            memcpy(c->file, file, sizeof c->file);
            send_request(m, f, c);
            sent++;
        }
        offset = c->offset + c->size;
    }
}

/* A repeated request means that messages were lost, so it counts as out of order. */
static bool is_in_order(const struct fetch_ahead *f, uint64_t peer_id,
                        const Tidemark__Peer__V1__FetchQuestion *question)
{
    uint64_t offset = strcmp(question->file, f->wanted.file) == 0 ? f->offset_next : 0;
    return peer_id == f->peer_id && question->index == f->index && f->wanted.token == 0 &&
           question->offset == offset;
}

void fetch_ahead_ask(struct member *m, enum fetch_reader reader, uint64_t peer_id,
                     const Tidemark__Peer__V1__FetchQuestion *question,
                     const struct fetch_plan *plan)
{
    CHECK(question->token != 0);
    CHECK(question->size_max > 0);
    if (m->snapshot.ahead[reader] == NULL) {
        m->snapshot.ahead[reader] = mem_zalloc(sizeof(struct fetch_ahead));
    }
    struct fetch_ahead *f = m->snapshot.ahead[reader];
    if (!is_in_order(f, peer_id, question)) {
        reset_window(f);
    }
    f->peer_id = peer_id;
    f->index = question->index;
    f->for_repair = question->for_repair != 0;
    f->wanted = (struct chunk){.token = question->token,
                               .offset = question->offset,
                               .size = question->size_max,
                               .asked_ms = m->now_ms};
    (void)snprintf(f->wanted.file, sizeof f->wanted.file, "%s", question->file);
    for (struct chunk *c = f->chunks; c < f->chunks + FETCH_AHEAD_CHUNKS_MAX; c++) {
        if (c->token != 0 && !is_planned(f, plan, c)) {
            drop_chunk(c);
        }
    }
    struct chunk *first = find_wanted(f);
    if (first == NULL) {
        first = &f->wanted;
        send_request(m, f, first);
    }
    fill_window(m, f, plan, first->offset + first->size);
}

/* --- responses --- */

static void adapt_window(struct fetch_ahead *f, uint64_t taken_ms,
                         const Tidemark__Peer__V1__FetchAnswer *answer)
{
    if (answer->wait_ms > QUEUED_MS_MAX || taken_ms >= SLOW_MS ||
        taken_ms > f->fastest_ms + QUEUED_MS_MAX) {
        f->credit -= (unsigned)smaller(f->credit, CREDIT_PER_CHUNK);
    } else if (answer->data.len > 0) {
        bool is_large = answer->data.len >= LIMIT_CHUNK_SIZE_MAX / 4;
        f->credit =
            (unsigned)smaller(f->credit + (is_large ? 2 * CREDIT_PER_CHUNK : 1), CREDIT_MAX);
        f->fastest_ms = smaller(f->fastest_ms, taken_ms);
    }
}

/* The reader may make its next request inside this call. */
static void serve(struct member *m, struct fetch_ahead *f, Tidemark__Peer__V1__FetchAnswer answer)
{
    answer.token = f->wanted.token;
    f->wanted.token = 0;
    f->offset_next = f->wanted.offset + answer.data.len;
    member_fetch_response(m, f->peer_id, &answer);
}

/* Only intact chunks are kept. The reader learns of any fault from a request of its own. */
static void take_chunk(struct member *m, struct fetch_ahead *f, struct chunk *c,
                       const Tidemark__Peer__V1__FetchAnswer *answer)
{
    struct bytes data = bytes_of(answer->data.data, answer->data.len);
    adapt_window(f, m->now_ms - c->asked_ms, answer);
    if (data.size == c->size && answer->offset == c->offset && answer->index == f->index &&
        crc32c_bytes(data) == answer->crc) {
        c->file_size = answer->file_size;
        buf_put_bytes(&c->data, data);
        return;
    }
    bool is_wanted = c == find_wanted(f);
    drop_chunk(c);
    if (is_wanted) {
        send_request(m, f, &f->wanted);
    }
}

void fetch_ahead_response(struct member *m, uint64_t peer_id,
                          const Tidemark__Peer__V1__FetchAnswer *answer)
{
    for (size_t i = 0; i < FETCH_READER_COUNT && answer->token != 0; i++) {
        struct fetch_ahead *f = m->snapshot.ahead[i];
        if (f == NULL || f->peer_id != peer_id) {
            continue;
        }
        if (answer->token == f->wanted.token) {
            adapt_window(f, m->now_ms - f->wanted.asked_ms, answer);
            serve(m, f, *answer);
            return;
        }
        struct chunk *c = find_token(f, answer->token);
        if (c != NULL && c->data.size == 0) {
            take_chunk(m, f, c, answer);
            return;
        }
    }
    member_fetch_response(m, peer_id, answer); /* it may have outlasted its window */
}

static void serve_arrived(struct member *m, struct fetch_ahead *f)
{
    for (struct chunk *c = find_wanted(f); c != NULL && c->data.size > 0 && !member_is_ending(m);
         c = find_wanted(f)) {
        size_t skipped = (size_t)(f->wanted.offset - c->offset);
        Tidemark__Peer__V1__FetchAnswer answer;
        tidemark__peer__v1__fetch_answer__init(&answer);
        answer.index = f->index;
        answer.offset = f->wanted.offset;
        answer.file_size = c->file_size;
        answer.data.len = (size_t)smaller(c->size - skipped, f->wanted.size);
        /* A copy, because the reader's next request drops the chunk. */
        answer.data.data = mem_dup(c->data.data + skipped, answer.data.len);
        answer.crc = crc32c(0, answer.data.data, answer.data.len);
        serve(m, f, answer);
        mem_free(answer.data.data);
    }
}

static void close_window(struct fetch_ahead **f)
{
    if (*f != NULL) {
        reset_window(*f);
        mem_free(*f);
        *f = NULL;
    }
}

void fetch_ahead_flush(struct member *m)
{
    for (size_t i = 0; i < FETCH_READER_COUNT; i++) {
        struct fetch_ahead *f = m->snapshot.ahead[i];
        if (f != NULL && m->now_ms < f->wanted.asked_ms + IDLE_MS) {
            serve_arrived(m, f);
        } else {
            close_window(&m->snapshot.ahead[i]);
        }
    }
}

bool fetch_ahead_is_active(const struct member *m)
{
    bool is = false;
    for (size_t i = 0; i < FETCH_READER_COUNT; i++) {
        is |= m->snapshot.ahead[i] != NULL && m->snapshot.ahead[i]->credit >= CREDIT_PER_CHUNK;
    }
    return is;
}

void fetch_ahead_close(struct member *m)
{
    for (size_t i = 0; i < FETCH_READER_COUNT; i++) {
        close_window(&m->snapshot.ahead[i]);
    }
}
