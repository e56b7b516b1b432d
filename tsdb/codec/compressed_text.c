/* SPDX-License-Identifier: Apache-2.0 */
/* A greedy LZ77 compressor with one hash table, and its decoder. compressed_text.h describes the
 * format. */
#include "tsdb/codec/compressed_text.h"

#include "base/check.h"
#include "base/mem.h"
#include "tsdb/codec/coded_bytes.h"

enum sequence_field {
    SEQUENCE_LITERALS,
    SEQUENCE_COPY,
    SEQUENCE_LOW,
    SEQUENCE_HIGH,
    SEQUENCE_FIELDS
};

enum {
    MATCH_SIZE_MIN = 8, /* shorter copies gain little, and slow the decoder down */
    MATCH_SLOT_BITS = 13,
    /* The search takes longer steps after so many bytes without a match. */
    MATCH_PATIENCE = 64,
    /* Bytes are moved in chunks, so buffers have so much space after their end. */
    TEXT_CHUNK_SIZE = 32,
};

/* Moves whole chunks, and at least one. The first 'size' bytes of both sides must not overlap. */
static inline void move_chunks(uint8_t *to, const uint8_t *from, size_t size)
{
    size_t at = 0;
    do {
        uint8_t halves[2][TEXT_CHUNK_SIZE / 2];
        memcpy(halves[0], from + at, sizeof halves[0]);
        memcpy(halves[1], from + at + sizeof halves[0], sizeof halves[1]);
        memcpy(to + at, halves[0], sizeof halves[0]);
        memcpy(to + at + sizeof halves[0], halves[1], sizeof halves[1]);
        at += TEXT_CHUNK_SIZE;
    } while (at < size);
}

/* --- compressing --- */

struct text_match {
    size_t at;
    size_t size;
    size_t distance;
};

struct sequence_lists {
    uint8_t *fields; /* a list of 'capacity' bytes for each field */
    size_t capacity;
    size_t count;
    uint8_t *literals;
    size_t literal_count;
};

/* Extends a match in both directions, but not below position 'from'. */
static inline struct text_match grow_match(struct bytes text, size_t from, size_t at,
                                           size_t distance)
{
    size_t end = at + MATCH_SIZE_MIN;
    for (; end + 8 <= text.size; end += 8) {
        uint64_t different =
            bytes_get_u64(text.data + end) ^ bytes_get_u64(text.data + end - distance);
        if (different != 0) {
            end += (size_t)__builtin_ctzll(different) / 8;
            break;
        }
    }
    while (at > from && at > distance && text.data[at - 1] == text.data[at - 1 - distance]) {
        at--;
    }
    return (struct text_match){at, end - at, distance};
}

/* Finds the first match from position 'from' on. Its size is 0 if there is none. 'slots' has the
 * last position of each hash, modulo 64 KiB. A stale slot is only a candidate that fails. */
static inline struct text_match next_match(uint16_t *slots, struct bytes text, size_t from)
{
    for (size_t at = from; at + TEXT_CHUNK_SIZE <= text.size;
         at += 1 + (at - from) / MATCH_PATIENCE) {
        uint64_t key = bytes_get_u64(text.data + at);
        uint16_t *slot = &slots[key * UINT64_C(0x9e3779b97f4a7c15) >> (64 - MATCH_SLOT_BITS)];
        size_t distance = (uint16_t)(at - *slot);
        *slot = (uint16_t)at;
        if (bytes_get_u64(text.data + at - distance) == key && distance > 0) {
            return grow_match(text, from, at, distance);
        }
    }
    return (struct text_match){0};
}

/* Adds a match and the literals before it, in several sequences if a size needs more than a byte. */
static inline void add_match(struct sequence_lists *s, struct bytes literals, struct text_match m)
{
    move_chunks(s->literals + s->literal_count, literals.data, literals.size);
    s->literal_count += literals.size;
    while (m.size > 0) {
        size_t count = literals.size < UINT8_MAX ? literals.size : UINT8_MAX;
        size_t size = m.size < UINT8_MAX ? m.size : UINT8_MAX;
        size_t distance = m.distance;
        if (count < literals.size) {
            size = 0;
            distance = 1;
        }
        CHECK(s->count < s->capacity);
        uint8_t *fields = s->fields + s->count++;
        fields[SEQUENCE_LITERALS * s->capacity] = (uint8_t)count;
        fields[SEQUENCE_COPY * s->capacity] = (uint8_t)size;
        fields[SEQUENCE_LOW * s->capacity] = (uint8_t)distance;
        fields[SEQUENCE_HIGH * s->capacity] = (uint8_t)(distance >> 8);
        literals.size -= count;
        m.size -= size;
    }
}

/* The caller frees the fields and the literals. */
static struct sequence_lists split_into_sequences(struct bytes text)
{
    struct sequence_lists s = {.capacity = text.size / MATCH_SIZE_MIN + 1};
    s.fields = mem_alloc(SEQUENCE_FIELDS * s.capacity);
    s.literals = mem_alloc(text.size + TEXT_CHUNK_SIZE);
    uint16_t slots[1 << MATCH_SLOT_BITS] = {0};
    for (size_t done = 0; done < text.size;) {
        const struct text_match m = next_match(slots, text, done);
        if (m.size == 0) {
            memcpy(s.literals + s.literal_count, text.data + done, text.size - done);
            s.literal_count += text.size - done;
            break;
        }
        add_match(&s, bytes_of(text.data + done, m.at - done), m);
        done = m.at + m.size;
    }
    return s;
}

void compressed_text_put(struct buf *out, struct bytes text)
{
    CHECK(text.size <= UINT32_MAX);
    const struct sequence_lists s = split_into_sequences(text);
    buf_put_varint(out, text.size);
    for (size_t i = 0; i < SEQUENCE_FIELDS; i++) {
        coded_bytes_put(out, bytes_of(s.fields + i * s.capacity, s.count));
    }
    coded_bytes_put(out, bytes_of(s.literals, s.literal_count));
    mem_free(s.literals);
    mem_free(s.fields);
}

/* --- decompressing --- */

/* Decodes the five lists into 'lists', one after the other. Sets *count to that of the sequences. */
static bool get_sequence_lists(struct cursor *in, size_t size, struct buf *lists, size_t *count)
{
    buf_reserve(lists, 2 * in->size + TEXT_CHUNK_SIZE);
    bool good = coded_bytes_get(in, size / MATCH_SIZE_MIN, lists);
    *count = lists->size;
    for (size_t i = 1; i < SEQUENCE_FIELDS && good; i++) {
        good = coded_bytes_get(in, *count, lists) && lists->size == (i + 1) * *count;
    }
    good = good && coded_bytes_get(in, size, lists);
    buf_reserve(lists, TEXT_CHUNK_SIZE);
    return good && cursor_done(in);
}

/* Whether the sequences have enough literals, and give exactly 'size' bytes. */
static bool sequences_fit(struct bytes lists, size_t count, size_t size)
{
    size_t literal_count = lists.size - SEQUENCE_FIELDS * count;
    size_t taken = 0;
    size_t copied = 0;
    for (size_t i = 0; i < count; i++) {
        taken += lists.data[SEQUENCE_LITERALS * count + i];
        copied += lists.data[SEQUENCE_COPY * count + i];
    }
    return taken <= literal_count && literal_count + copied == size;
}

/* Writes the text of sequences that fit. Returns false if a copy begins outside the text. */
static bool play_sequences(struct bytes lists, size_t count, uint8_t *text)
{
    const uint8_t *literals = lists.data + SEQUENCE_FIELDS * count;
    size_t at = 0;
    for (const uint8_t *fields = lists.data; fields < lists.data + count; fields++) {
        size_t literal_count = fields[SEQUENCE_LITERALS * count];
        size_t size = fields[SEQUENCE_COPY * count];
        size_t distance = fields[SEQUENCE_LOW * count] | (size_t)fields[SEQUENCE_HIGH * count] << 8;
        move_chunks(text + at, literals, literal_count);
        literals += literal_count;
        at += literal_count;
        if (distance - 1 >= at) {
            return false;
        }
        if (distance >= size) {
            move_chunks(text + at, text + at - distance, size);
        } else {
            for (size_t i = at; i < at + size; i++) {
                text[i] = text[i - distance];
            }
        }
        at += size;
    }
    memcpy(text + at, literals, (size_t)(lists.data + lists.size - literals));
    return true;
}

bool compressed_text_get(struct bytes data, size_t size_max, struct buf *text)
{
    struct cursor in = cursor_of(data);
    size_t size = (size_t)cursor_varint(&in);
    if (size > size_max || size > UINT32_MAX) {
        return false;
    }
    struct buf lists = {0};
    size_t count = 0;
    bool good = get_sequence_lists(&in, size, &lists, &count) &&
                sequences_fit(buf_bytes(&lists), count, size);
    if (good) {
        buf_reserve(text, size + TEXT_CHUNK_SIZE);
        good = play_sequences(buf_bytes(&lists), count, text->data + text->size);
    }
    text->size += good ? size : 0;
    buf_deinit(&lists);
    return good;
}
