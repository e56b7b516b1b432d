/* SPDX-License-Identifier: Apache-2.0 */
/* A deterministic LZ77 compressor for lists of strings. It looks for matches at the lengths of the
 * current and previous string, at recently used distances, and in a small hash table. */
#include "tsdb/codec/text_copies.h"

#include "base/check.h"
#include "base/mem.h"

enum { COPY_SIZE_MIN = 6, SLOT_BITS = 14, WAYS = 4, RECENT_COUNT = 4 };

struct text_copies {
    struct buf text;
    size_t last_size;            /* length of the previous string */
    size_t recent[RECENT_COUNT]; /* distances of the last copies */
    size_t copy_count;
    /* Hash table of earlier text positions, keyed by their first bytes; newest first. */
    uint32_t slots[1 << SLOT_BITS][WAYS];
};

struct copy {
    size_t size;
    size_t distance;
};

struct text_copies *text_copies_open(void)
{
    return mem_zalloc(sizeof(struct text_copies));
}

void text_copies_close(struct text_copies *c)
{
    if (c != NULL) {
        buf_deinit(&c->text);
        mem_free(c);
    }
}

static void try_distance(const struct buf *text, size_t at, size_t distance, struct copy *best)
{
    size_t most = text->size - at < distance ? text->size - at : distance;
    if (distance > at || most <= best->size) {
        return;
    }
    const uint8_t *here = text->data + at;
    const uint8_t *there = here - distance;
    if (here[best->size] != there[best->size]) {
        return;
    }
    size_t size = 0;
    while (size + 8 <= most && memcmp(here + size, there + size, 8) == 0) {
        size += 8;
    }
    while (size < most && here[size] == there[size]) {
        size++;
    }
    if (size > best->size) {
        *best = (struct copy){size, distance};
    }
}

/* Finds the best match at 'at'. Adjacent strings usually share a prefix or suffix, so the lengths
 * of the previous and current string are tried as distances. */
static struct copy find_copy(struct text_copies *c, size_t at, size_t string_size)
{
    const uint8_t *here = c->text.data + at;
    uint64_t key = bytes_get_u32(here) | (uint64_t)bytes_get_u16(here + 4) << 32;
    uint32_t *slot = c->slots[key * UINT64_C(0x9e3779b97f4a7c15) >> (64 - SLOT_BITS)];
    struct copy best = {.size = COPY_SIZE_MIN - 1};
    try_distance(&c->text, at, c->last_size, &best);
    try_distance(&c->text, at, string_size, &best);
    for (size_t i = 0; i < RECENT_COUNT; i++) {
        try_distance(&c->text, at, c->recent[i], &best);
    }
    for (size_t i = 0; i < WAYS; i++) {
        try_distance(&c->text, at, at - slot[i], &best);
    }
    memmove(slot + 1, slot, (WAYS - 1) * sizeof *slot);
    slot[0] = (uint32_t)at;
    return best;
}

static void put_bytes(struct buf *out, const struct buf *text, size_t from, size_t to)
{
    if (from < to) {
        buf_put_varint(out, 2 * (to - from));
        buf_put(out, text->data + from, to - from);
    }
}

void text_copies_put(struct text_copies *c, struct bytes string, struct buf *out)
{
    size_t done = c->text.size;
    buf_put_bytes(&c->text, string);
    CHECK(c->text.size <= UINT32_MAX);
    for (size_t at = done; at + COPY_SIZE_MIN <= c->text.size;) {
        const struct copy copy = find_copy(c, at, string.size);
        if (copy.size < COPY_SIZE_MIN) {
            at++;
            continue;
        }
        put_bytes(out, &c->text, done, at);
        buf_put_varint(out, 2 * copy.size + 1);
        buf_put_varint(out, copy.distance);
        c->recent[c->copy_count++ % RECENT_COUNT] = copy.distance;
        at += copy.size;
        done = at;
    }
    put_bytes(out, &c->text, done, c->text.size);
    c->last_size = string.size;
}

bool text_copies_get(struct bytes pieces, size_t size_max, struct buf *text)
{
    struct cursor in = cursor_of(pieces);
    while (in.size > 0 && !in.bad) {
        uint64_t head = cursor_varint(&in);
        uint64_t size = head / 2;
        if (size == 0 || text->size + size > size_max) {
            return false;
        }
        if (head % 2 == 0) {
            buf_put_bytes(text, cursor_take(&in, (size_t)size));
            continue;
        }
        uint64_t distance = cursor_varint(&in);
        if (distance < size || distance > text->size) {
            return false;
        }
        uint8_t *to = buf_extend(text, (size_t)size);
        memcpy(to, to - distance, (size_t)size);
    }
    return !in.bad;
}
