/* SPDX-License-Identifier: Apache-2.0 */
/* A ring of blocks, each with a copy of its rows that a work thread encodes. */
#include "tsdb/store/block_queue.h"

#include "base/check.h"
#include "base/mem.h"
#include "base/memory_pool.h"
#include "base/work_threads.h"
#include "tsdb/codec/bundle.h"
#include "tsdb/codec/string_handle.h"

enum {
    SLOTS_PER_THREAD = 8,
    INPUT_SIZE_MAX = 8 * LIMIT_MIB,  /* of all slots; it grows with the memory budget */
    HANDED_SIZE_MIN = 8 * LIMIT_KIB, /* less input is encoded faster than a thread wakes */
};

struct slot {
    struct work work; /* must be the first field; run is NULL if no thread got the block */
    struct block_plan plan;
    struct shared_rows copy;
    size_t input_size;
    struct buf output;
};

struct block_queue {
    size_t first;
    size_t count;
    size_t capacity;
    size_t input_size;
    struct buf popped;
    struct slot slots[];
};

void block_plan_encode(const struct block_plan *p, struct buf *out)
{
    size_t to = p->from + p->entry.row_count;
    switch (p->form) {
    case FORM_COLUMNS:
        block_encode(p->entry.series_id, p->rows, p->from, to, p->encodings, out);
        break;
    case FORM_STRANDS:
        block_encode_strands(p->entry.series_id, p->rows, p->from, to, out);
        break;
    case FORM_SHARED:
        shared_block_encode(p->shared, p->encodings, out);
        break;
    case FORM_BUNDLE:
        bundle_encode(p->shared, out);
        break;
    case FORM_ENCODED:
        buf_put_bytes(out, p->encoded);
        break;
    }
}

static size_t words_size_of(const struct block_plan *p)
{
    return p->entry.row_count * (p->rows->column_count + 1) * sizeof(uint64_t);
}

static size_t input_size_of(const struct block_plan *p)
{
    if (p->rows == NULL) {
        return p->encoded.size;
    }
    size_t size = words_size_of(p);
    for (size_t i = 0; i < p->rows->column_count; i++) {
        const struct rows_column *c = &p->rows->columns[i];
        size_t count = value_is_long(c->type) ? p->entry.row_count : 0;
        for (size_t row = 0; row < count; row++) {
            size += string_handle_size(c->words[p->from + row]);
        }
    }
    return size;
}

static void encode_slot(struct work *w)
{
    struct slot *s = (struct slot *)w;
    block_plan_encode(&s->plan, &s->output);
}

static void hand_over(struct slot *s)
{
    struct block_plan *p = &s->plan;
    rows_init_like(&s->copy.rows, p->rows);
    buf_reserve(&s->copy.rows.heap, s->input_size - words_size_of(p));
    rows_append(&s->copy.rows, p->rows, p->from, p->from + p->entry.row_count);
    if (p->shared != NULL) {
        CHECK(p->entry.row_count == p->shared->rows.count);
        s->copy.series_ids = mem_dup(p->shared->series_ids, p->entry.row_count * sizeof(uint64_t));
        p->shared = &s->copy;
    }
    p->rows = &s->copy.rows;
    p->from = 0;
    s->work.run = encode_slot;
    work_threads_submit(&s->work);
}

struct block_queue *block_queue_open(void)
{
    size_t capacity = work_threads_count() * SLOTS_PER_THREAD;
    if (capacity == 0) {
        return NULL;
    }
    struct block_queue *q = mem_zalloc(sizeof *q + capacity * sizeof *q->slots);
    q->capacity = capacity;
    return q;
}

bool block_queue_push(struct block_queue *q, const struct block_plan *p)
{
    if (q == NULL || q->count == q->capacity) {
        return false;
    }
    size_t size = input_size_of(p);
    bool is_handed = p->rows != NULL && size >= HANDED_SIZE_MIN;
    if (q->input_size + size > memory_pool_grown(INPUT_SIZE_MAX) || (!is_handed && q->count == 0)) {
        return false;
    }
    struct slot *s = &q->slots[(q->first + q->count++) % q->capacity];
    *s = (struct slot){.plan = *p, .input_size = size};
    q->input_size += size;
    if (is_handed) {
        hand_over(s);
    } else {
        block_plan_encode(p, &s->output);
    }
    return true;
}

bool block_queue_pop(struct block_queue *q, struct block_plan *out)
{
    if (q == NULL || q->count == 0) {
        return false;
    }
    struct slot *s = &q->slots[q->first];
    if (s->work.run != NULL) {
        work_threads_await(&s->work);
    }
    shared_rows_deinit(&s->copy);
    buf_deinit(&q->popped);
    q->popped = s->output;
    q->first = (q->first + 1) % q->capacity;
    q->count--;
    q->input_size -= s->input_size;
    *out = (struct block_plan){.form = FORM_ENCODED,
                               .table_id = s->plan.table_id,
                               .entry = s->plan.entry,
                               .encoded = buf_bytes(&q->popped)};
    return true;
}

void block_queue_close(struct block_queue *q)
{
    if (q == NULL) {
        return;
    }
    for (struct block_plan discarded; q->count > 0;) {
        (void)block_queue_pop(q, &discarded);
    }
    CHECK(q->input_size == 0);
    buf_deinit(&q->popped);
    mem_free(q);
}
