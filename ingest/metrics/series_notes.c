/* SPDX-License-Identifier: Apache-2.0 */
/* Stores per-series hints in a fixed-size, set-associative hash table that evicts the note with the
 * oldest time. */
#include "ingest/metrics/series_notes.h"

#include <string.h>

#include "base/mem.h"

enum { BUCKET_SLOTS = 8 };

struct series_note_slot {
    _Atomic uint32_t fingerprint; /* 0: the slot is free */
    _Atomic uint32_t word;
    _Atomic int64_t time_ms;
};

static uint32_t fingerprint_of(uint64_t hash)
{
    return (uint32_t)(hash >> 32) | 1;
}

/* Returns the slot that holds the hash, or else a free slot or the oldest slot of its bucket. */
static struct series_note_slot *find_slot(struct series_note_slot *slots, uint64_t hash)
{
    struct series_note_slot *bucket =
        slots + (hash % (SERIES_NOTES_MAX / BUCKET_SLOTS) * BUCKET_SLOTS);
    struct series_note_slot *oldest = bucket;
    for (struct series_note_slot *s = bucket; s < bucket + BUCKET_SLOTS; s++) {
        uint32_t fingerprint = atomic_load(&s->fingerprint);
        if (fingerprint == 0 || fingerprint == fingerprint_of(hash)) {
            return s;
        }
        if (atomic_load(&s->time_ms) < atomic_load(&oldest->time_ms)) {
            oldest = s;
        }
    }
    return oldest;
}

/* Touches all pages at once. Otherwise each new series would add a page to the resident memory,
 * which looks like a leak until the table is full. */
static struct series_note_slot *new_slots(void)
{
    size_t size = SERIES_NOTES_MAX * sizeof(struct series_note_slot);
    return memset(mem_large(size), 0, size);
}

void series_notes_deinit(struct series_notes *n)
{
    mem_free(atomic_exchange(&n->slots, NULL));
}

bool series_notes_find(const struct series_notes *n, uint64_t hash, struct series_note *out)
{
    struct series_note_slot *slots = atomic_load(&n->slots);
    struct series_note_slot *s = slots != NULL ? find_slot(slots, hash) : NULL;
    if (s == NULL || atomic_load(&s->fingerprint) != fingerprint_of(hash)) {
        return false;
    }
    *out = (struct series_note){atomic_load(&s->time_ms), atomic_load(&s->word)};
    return true;
}

void series_notes_put(struct series_notes *n, uint64_t hash, struct series_note note)
{
    struct series_note_slot *slots = atomic_load(&n->slots);
    if (slots == NULL) {
        struct series_note_slot *fresh = new_slots();
        if (atomic_compare_exchange_strong(&n->slots, &slots, fresh)) {
            slots = fresh;
        } else {
            mem_free(fresh);
        }
    }
    struct series_note_slot *s = find_slot(slots, hash);
    atomic_store_explicit(&s->time_ms, note.time_ms, memory_order_relaxed);
    atomic_store_explicit(&s->word, note.word, memory_order_relaxed);
    atomic_store_explicit(&s->fingerprint, fingerprint_of(hash), memory_order_release);
}
