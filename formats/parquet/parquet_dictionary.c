/* SPDX-License-Identifier: Apache-2.0 */
/* Open-addressing hash tables for Parquet's dictionary encoding of strings and 64-bit words. */
#include "parquet/parquet_dictionary.h"

#include "base/check.h"
#include "base/hash.h"
#include "base/mem.h"

enum { SLOT_COUNT_MIN = 16, PROBE_COUNT_MAX = 100 };

struct parquet_entry {
    uint32_t end; /* offset in 'values' at which the entry's bytes end */
    uint32_t hash;
};

void parquet_dictionary_deinit(struct parquet_dictionary *d)
{
    buf_deinit(&d->values);
    mem_free(d->entries);
    mem_free(d->slots);
    *d = (struct parquet_dictionary){0};
}

static void grow(struct parquet_dictionary *d)
{
    d->slot_count = d->slot_count > 0 ? 2 * d->slot_count : SLOT_COUNT_MIN;
    d->entries = mem_resize(d->entries, d->slot_count / 2 * sizeof *d->entries);
    mem_free(d->slots);
    d->slots = mem_array(d->slot_count, sizeof *d->slots);
    for (size_t number = 0; number < d->count; number++) {
        size_t slot = d->entries[number].hash & (d->slot_count - 1);
        while (d->slots[slot] != 0) {
            slot = (slot + 1) & (d->slot_count - 1);
        }
        d->slots[slot] = (uint32_t)number + 1;
    }
    buf_reserve(&d->values, 1); /* so that an empty value has a non-NULL pointer */
}

size_t parquet_dictionary_add(struct parquet_dictionary *d, struct bytes value)
{
    if (d->count > 0 && bytes_equal(parquet_dictionary_get(d, d->latest), value)) {
        return d->latest;
    }
    if (2 * d->count == d->slot_count) {
        grow(d);
    }
    uint32_t hash = (uint32_t)hash64(value);
    size_t slot = hash & (d->slot_count - 1);
    for (; d->slots[slot] != 0; slot = (slot + 1) & (d->slot_count - 1)) {
        d->latest = d->slots[slot] - 1;
        if (d->entries[d->latest].hash == hash &&
            bytes_equal(parquet_dictionary_get(d, d->latest), value)) {
            return d->latest;
        }
    }
    buf_put_bytes(&d->values, value);
    CHECK(d->values.size <= UINT32_MAX);
    d->latest = d->count++;
    d->entries[d->latest] = (struct parquet_entry){(uint32_t)d->values.size, hash};
    d->slots[slot] = (uint32_t)d->count;
    return d->latest;
}

struct bytes parquet_dictionary_get(const struct parquet_dictionary *d, size_t number)
{
    CHECK(number < d->count);
    uint32_t start = number > 0 ? d->entries[number - 1].end : 0;
    return bytes_of(d->values.data + start, d->entries[number].end - start);
}

size_t parquet_dictionary_memory(const struct parquet_dictionary *d)
{
    return d->values.capacity + (d->slot_count * sizeof *d->slots) +
           (d->slot_count / 2 * sizeof *d->entries);
}

/* The hash function is weak, so this also returns 0 after too many collisions. */
size_t parquet_dictionary_number(struct parquet_words words, size_t count_max, uint64_t *numbers,
                                 uint64_t *distinct)
{
    unsigned width = parquet_width_of(count_max) + 1;
    size_t mask = ((size_t)1 << width) - 1;
    uint32_t *slots = mem_array(mask + 1, sizeof *slots);
    size_t count = 0;
    for (size_t i = 0; i < words.count; i++) {
        uint64_t word = words.items[i];
        size_t slot = ((word ^ (word >> 32)) * UINT64_C(0x9e3779b97f4a7c15)) >> (64 - width);
        size_t probes = 0;
        while (slots[slot] != 0 && distinct[slots[slot] - 1] != word && probes < PROBE_COUNT_MAX) {
            slot = (slot + 1) & mask;
            probes++;
        }
        if (probes == PROBE_COUNT_MAX || (slots[slot] == 0 && count == count_max)) {
            count = 0;
            break;
        }
        if (slots[slot] == 0) {
            distinct[count++] = word;
            slots[slot] = (uint32_t)count;
        }
        numbers[i] = slots[slot] - 1;
    }
    mem_free(slots);
    return count;
}
