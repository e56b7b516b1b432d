/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes and tests the key filters of ended files, and builds their summaries. */
#include "tsdb/catalog/ended_filter.h"
#include "base/check.h"
#include "base/mem.h"

#include <stdatomic.h>
#include <string.h>

enum { FINGERPRINT_BITS = 38, BUCKET_KEYS = 32 }; /* part of the format */
enum { WORD_KEYS = 5, SLICE_WORDS = 32 * 1024 };

struct ended_summary {
    atomic_uint references;
    size_t key_count; /* only for the thread that adds */
    size_t word_count;
    _Atomic uint64_t *words;
};

/* --- the filter of a file --- */

static uint64_t fingerprint_of(uint64_t hash)
{
    return hash >> (64 - FINGERPRINT_BITS);
}

static struct ended_filter shape_of(size_t count)
{
    CHECK(count <= UINT32_MAX);
    struct ended_filter f = {.count = count};
    while ((size_t)BUCKET_KEYS << f.bucket_bits < count) {
        f.bucket_bits++;
    }
    return f;
}

static size_t count_buckets(const struct ended_filter *f)
{
    return (size_t)1 << f->bucket_bits;
}

static unsigned remainder_bits(const struct ended_filter *f)
{
    return FINGERPRINT_BITS - f->bucket_bits;
}

static uint64_t remainder_of(const struct ended_filter *f, uint64_t bits)
{
    return bits & ((UINT64_C(1) << remainder_bits(f)) - 1);
}

static size_t positions_size(const struct ended_filter *f)
{
    return (count_buckets(f) + 1) * sizeof(uint32_t);
}

static size_t encoded_size(const struct ended_filter *f)
{
    return positions_size(f) + (f->count * remainder_bits(f) + 7) / 8 + sizeof(uint64_t);
}

static inline size_t position_of(const struct ended_filter *f, size_t bucket)
{
    return bytes_get_u32(f->positions + bucket * sizeof(uint32_t));
}

static inline uint64_t remainder_at(const struct ended_filter *f, size_t position)
{
    size_t bit = position * remainder_bits(f);
    return remainder_of(f, bytes_get_u64(f->remainders + bit / 8) >> bit % 8);
}

/* A counting sort by bucket. Within a bucket, the keys keep their order. */
void ended_filter_put(struct buf *out, const uint64_t *hashes, size_t count)
{
    const struct ended_filter f = shape_of(count);
    uint8_t *data = mem_zalloc(encoded_size(&f));
    uint32_t *next = mem_array(count_buckets(&f) + 1, sizeof *next);
    for (size_t i = 0; i < count; i++) {
        next[(fingerprint_of(hashes[i]) >> remainder_bits(&f)) + 1]++;
    }
    for (size_t bucket = 1; bucket <= count_buckets(&f); bucket++) {
        next[bucket] += next[bucket - 1];
        bytes_put_u32(data + bucket * sizeof(uint32_t), next[bucket]);
    }
    for (size_t i = 0; i < count; i++) {
        uint64_t fingerprint = fingerprint_of(hashes[i]);
        size_t bit = (size_t)next[fingerprint >> remainder_bits(&f)]++ * remainder_bits(&f);
        uint8_t *word = data + positions_size(&f) + bit / 8;
        bytes_put_u64(word, bytes_get_u64(word) | remainder_of(&f, fingerprint) << bit % 8);
    }
    buf_put_blob(out, bytes_of(data, encoded_size(&f)));
    mem_free(next);
    mem_free(data);
}

bool ended_filter_init(struct ended_filter *f, struct bytes encoded, size_t count)
{
    *f = shape_of(count);
    if (encoded.size != encoded_size(f)) {
        return false;
    }
    f->positions = encoded.data;
    f->remainders = encoded.data + positions_size(f);
    bool is_valid = position_of(f, 0) == 0 && position_of(f, count_buckets(f)) == count;
    for (size_t bucket = 0; bucket < count_buckets(f) && is_valid; bucket++) {
        is_valid = position_of(f, bucket) <= position_of(f, bucket + 1);
    }
    return is_valid;
}

bool ended_filter_may_have(const struct ended_filter *f, uint64_t hash)
{
    size_t bucket = fingerprint_of(hash) >> remainder_bits(f);
    uint64_t wanted = remainder_of(f, fingerprint_of(hash));
    for (size_t i = position_of(f, bucket), end = position_of(f, bucket + 1); i < end; i++) {
        if (remainder_at(f, i) == wanted) {
            return true;
        }
    }
    return false;
}

/* --- summaries --- */

/* The words are in the order of the fingerprints. */
static inline size_t word_of(size_t word_count, uint64_t fingerprint)
{
    return (fingerprint >> (FINGERPRINT_BITS - 32)) * word_count >> 32;
}

static inline uint64_t bits_of(uint64_t fingerprint)
{
    const uint64_t one = 1;
    uint64_t x = fingerprint * UINT64_C(0x9e3779b97f4a7c15);
    return one << (x >> 58) | one << (x >> 52 & 63) | one << (x >> 46 & 63) |
           one << (x >> 40 & 63) | one << (x >> 34 & 63);
}

/* Relaxed accesses suffice, because a reader needs only the bits of the files that it was given. */
static void add_buckets(struct ended_summary *s, struct ended_filter f, size_t first, size_t end)
{
    _Atomic uint64_t *words = s->words;
    size_t word_count = s->word_count;
    for (size_t bucket = first, i = position_of(&f, first); bucket < end; bucket++) {
        for (size_t next = position_of(&f, bucket + 1); i < next; i++) {
            uint64_t fingerprint = (uint64_t)bucket << remainder_bits(&f) | remainder_at(&f, i);
            _Atomic uint64_t *word = &words[word_of(word_count, fingerprint)];
            uint64_t bits = atomic_load_explicit(word, memory_order_relaxed) | bits_of(fingerprint);
            atomic_store_explicit(word, bits, memory_order_relaxed);
        }
    }
    s->key_count += position_of(&f, end) - position_of(&f, first);
}

static void *allocate_words(size_t count)
{
    size_t size = count * sizeof(uint64_t);
    size_t pages = size / MEM_LARGE_SIZE + 1;
    return pages < 8 ? mem_zalloc(size) : memset(mem_large(pages * MEM_LARGE_SIZE), 0, size);
}

/* Fills one slice of the words at a time from all filters, so that the slice stays in the cache. */
struct ended_summary *ended_summary_open(const struct ended_filter *filters, size_t count)
{
    size_t key_count = 0;
    for (size_t i = 0; i < count; i++) {
        key_count += filters[i].count;
    }
    struct ended_summary *s = mem_zalloc(sizeof *s);
    atomic_init(&s->references, 1);
    s->word_count = (key_count + key_count / 4) / WORD_KEYS + 1;
    s->words = allocate_words(s->word_count);
    size_t slices = s->word_count / SLICE_WORDS + 1;
    for (size_t slice = 0; slice < slices; slice++) {
        for (size_t i = 0; i < count; i++) {
            size_t buckets = count_buckets(&filters[i]);
            add_buckets(s, filters[i], buckets * slice / slices, buckets * (slice + 1) / slices);
        }
    }
    CHECK(s->key_count == key_count);
    return s;
}

struct ended_summary *ended_summary_ref(struct ended_summary *s)
{
    if (s != NULL) {
        (void)atomic_fetch_add(&s->references, 1);
    }
    return s;
}

void ended_summary_unref(struct ended_summary *s)
{
    if (s != NULL && atomic_fetch_sub(&s->references, 1) == 1) {
        mem_free(s->words);
        mem_free(s);
    }
}

size_t ended_summary_capacity(const struct ended_summary *s)
{
    return s->word_count * WORD_KEYS;
}

bool ended_summary_add(struct ended_summary *s, const struct ended_filter *f)
{
    if (s->key_count + f->count > ended_summary_capacity(s)) {
        return false;
    }
    add_buckets(s, *f, 0, count_buckets(f));
    return true;
}

bool ended_summary_may_have(const struct ended_summary *s, uint64_t hash)
{
    uint64_t bits = bits_of(fingerprint_of(hash));
    size_t word = word_of(s->word_count, fingerprint_of(hash));
    return (atomic_load_explicit(&s->words[word], memory_order_relaxed) & bits) == bits;
}
