/* SPDX-License-Identifier: Apache-2.0 */
/* A hash table from key hashes to the log index of their last reservation, which detects conflicts
 * between concurrent constraint checks. */
#include "tsdb/store/reservations.h"

#include "base/check.h"
#include "base/mem.h"
#include "base/pages.h"

enum { SLOTS_MIN = 64, KEYS_AHEAD = 16 };

struct reservation {
    uint64_t key;
    uint64_t exclusive_index; /* log index of the last exclusive reservation; 0: none */
    uint64_t index; /* log index of the last shared or exclusive reservation; 0: the slot is free */
};

void reservations_deinit(struct reservations *c)
{
    mem_free(c->slots);
    *c = (struct reservations){0};
}

size_t reservations_size(const struct reservations *c)
{
    return c->slot_count * sizeof *c->slots;
}

static size_t home_of_key(const struct reservations *c, uint64_t key)
{
    return (size_t)(key * UINT64_C(0x9e3779b97f4a7c15) >> 32) & (c->slot_count - 1);
}

/* Returns the key at offset 'at', and prefetches the slot of a later one. */
static inline uint64_t read_key_ahead(const struct reservations *c, struct bytes keys, size_t at)
{
    size_t later = at + (KEYS_AHEAD * sizeof(uint64_t));
    if (later + sizeof(uint64_t) <= keys.size) {
        __builtin_prefetch(&c->slots[home_of_key(c, bytes_get_u64(keys.data + later))]);
    }
    return bytes_get_u64(keys.data + at);
}

/* The slot of the key, or the free one that it would take. */
static struct reservation *slot_of(const struct reservations *c, uint64_t key)
{
    size_t mask = c->slot_count - 1;
    size_t at = home_of_key(c, key);
    while (c->slots[at].index != 0 && c->slots[at].key != key) {
        at = (at + 1) & mask;
    }
    return &c->slots[at];
}

bool reservations_are_contested(const struct reservations *c, const struct reservations_step *step)
{
    bool contested = false;
    for (size_t at = 0; c->count > 0 && !contested && at < step->exclusive.size; at += 8) {
        contested = slot_of(c, read_key_ahead(c, step->exclusive, at))->index > step->checked;
    }
    for (size_t at = 0; c->count > 0 && !contested && at < step->shared.size; at += 8) {
        contested =
            slot_of(c, read_key_ahead(c, step->shared, at))->exclusive_index > step->checked;
    }
    return contested;
}

static void reserve(struct reservations *c, size_t count)
{
    struct reservations larger = {.slot_count = SLOTS_MIN, .count = c->count};
    while (larger.slot_count / 4 * 3 < count) {
        larger.slot_count *= 2;
    }
    if (larger.slot_count <= c->slot_count) {
        return;
    }
    /* A fresh page that is read before it is written would fault twice. */
    larger.slots = mem_alloc(reservations_size(&larger));
    pages_prefer_large(larger.slots, reservations_size(&larger));
    memset(larger.slots, 0, reservations_size(&larger));
    for (size_t i = 0; i < c->slot_count; i++) {
        if (c->slots[i].index != 0) {
            *slot_of(&larger, c->slots[i].key) = c->slots[i];
        }
    }
    mem_free(c->slots);
    *c = larger;
}

static void record_all(struct reservations *c, struct bytes keys, bool exclusive, uint64_t index)
{
    for (size_t at = 0; at < keys.size; at += 8) {
        uint64_t key = read_key_ahead(c, keys, at);
        struct reservation *x = slot_of(c, key);
        CHECK(x->index <= index);
        c->count += x->index == 0 ? 1 : 0;
        *x = (struct reservation){key, exclusive ? index : x->exclusive_index, index};
    }
}

void reservations_record(struct reservations *c, const struct reservations_step *step,
                         uint64_t index)
{
    CHECK(index > 0);
    reserve(c, c->count + ((step->exclusive.size + step->shared.size) / 8));
    record_all(c, step->exclusive, true, index);
    record_all(c, step->shared, false, index);
}
