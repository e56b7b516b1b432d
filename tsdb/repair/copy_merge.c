/* SPDX-License-Identifier: Apache-2.0 */
/* Searches the combinations of pieces from corrupt copies for one that matches the checksum.
 * copy_merge.h describes the algorithm. */
#include "tsdb/repair/copy_merge.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/crc32c.h"
#include "base/mem.h"
#include "base/sorted.h"

enum {
    VERSIONS_MAX = COPY_MERGE_COPIES_MAX + 1, /* the copies and their majority */
    SEARCHED_MAX = 20, /* most pieces in one search; each has at least two versions */
    COMBINATIONS_CRC_MAX = 1 << SEARCHED_MAX,
    COMBINATIONS_OTHER_MAX = 256,
    PAGE_BYTES = 4096,
    CRC_HEADER_SIZE_MAX = 512,  /* see checked_range.is_crc */
    TRIED_SIZE_MAX = 256 << 20, /* bytes that the search of pages may check without a CRC */
};

static const size_t piece_sizes[] = {1 << 20, 1 << 18, 1 << 16, 1 << 14, PAGE_BYTES, 512};

/* The strength of the evidence for a piece's most likely version. */
enum support { NO_MAJORITY, MAJORITY_IN_NO_COPY, MAJORITY_IN_A_COPY, SUPPORT_COUNT };

struct piece {
    size_t from; /* offset in the range */
    size_t size;
    const uint8_t *versions[VERSIONS_MAX]; /* all different, the most likely first */
    /* How each version changes the CRC, relative to the first version. */
    uint32_t effects[VERSIONS_MAX];
    size_t count;
    size_t chosen;
    enum support support;
};

struct merge {
    const struct checked_range *range;
    const uint8_t *const *copies;
    size_t count;
    uint8_t *out;
    uint8_t *majority; /* owned; as large as the range */
    struct piece searched[SEARCHED_MAX];
    size_t searched_count;
};

/* Lost sectors usually read as one repeated byte, and may do so on several disks. */
static bool is_blank(const uint8_t *data, size_t size)
{
    return memcmp(data, data + 1, size - 1) == 0;
}

/* Writes the bytewise majority of the copies to 'out'. Returns false if some byte has no strict
 * majority. */
static bool vote(const uint8_t *const *voters, size_t count, size_t size, uint8_t *out)
{
    for (size_t at = 0; at < size; at++) {
        size_t votes = 0;
        for (size_t i = 0; i < count && 2 * votes <= count; i++) {
            out[at] = voters[i][at];
            votes = 0;
            for (size_t j = i; j < count; j++) {
                votes += voters[j][at] == out[at] ? 1 : 0;
            }
        }
        if (2 * votes <= count) {
            return false;
        }
    }
    return true;
}

static void add_version(struct piece *p, const uint8_t *version)
{
    for (size_t i = 0; i < p->count; i++) {
        if (memcmp(p->versions[i], version, p->size) == 0) {
            return;
        }
    }
    p->versions[p->count++] = version;
}

static struct piece piece_at(const struct merge *m, size_t from, size_t piece_size)
{
    size_t size = piece_size - (size_t)((m->range->offset + from) % piece_size);
    size_t left = m->range->size - from;
    struct piece p = {.from = from, .size = size < left ? size : left};
    const uint8_t *voters[COPY_MERGE_COPIES_MAX];
    size_t voter_count = 0;
    for (size_t i = 0; i < m->count; i++) {
        if (!is_blank(m->copies[i] + from, p.size)) {
            voters[voter_count++] = m->copies[i] + from;
        }
    }
    if (voter_count > 1 && vote(voters, voter_count, p.size, m->majority + from)) {
        p.support = MAJORITY_IN_NO_COPY;
        add_version(&p, m->majority + from);
    }
    for (size_t i = 0; i < voter_count; i++) {
        if (p.support == MAJORITY_IN_NO_COPY && memcmp(voters[i], p.versions[0], p.size) == 0) {
            p.support = MAJORITY_IN_A_COPY;
        }
        add_version(&p, voters[i]);
    }
    for (size_t i = 0; i < m->count; i++) {
        add_version(&p, m->copies[i] + from);
    }
    return p;
}

static void choose(struct merge *m, struct piece *p, size_t version)
{
    p->chosen = version;
    memcpy(m->out + p->from, p->versions[version], p->size);
}

static uint32_t mismatch_of(const struct merge *m)
{
    return m->range->mismatch(m->range->context, bytes_of(m->out, m->range->size));
}

/* Writes the most likely versions and picks the pieces to search. A majority
 * can be wrong too, but under a CRC the pieces with the least support are searched first. */
static void choose_likely(struct merge *m, size_t piece_size)
{
    struct piece ranked[SUPPORT_COUNT][SEARCHED_MAX];
    size_t counts[SUPPORT_COUNT] = {0};
    for (size_t from = 0; from < m->range->size;) {
        struct piece p = piece_at(m, from, piece_size);
        choose(m, &p, 0);
        size_t rank = m->range->is_crc ? (size_t)p.support : 0;
        if (p.count > 1 && counts[rank] < SEARCHED_MAX) {
            ranked[rank][counts[rank]++] = p;
        }
        from += p.size;
    }
    m->searched_count = 0;
    for (size_t rank = 0; rank < SUPPORT_COUNT; rank++) {
        for (size_t i = 0; i < counts[rank] && m->searched_count < SEARCHED_MAX; i++) {
            m->searched[m->searched_count++] = ranked[rank][i];
        }
    }
}

static void measure_effects(struct merge *m, uint32_t mismatch)
{
    for (size_t i = 0; i < m->searched_count; i++) {
        struct piece *p = &m->searched[i];
        for (size_t version = 1; version < p->count; version++) {
            choose(m, p, version);
            p->effects[version] = mismatch_of(m) ^ mismatch;
        }
        choose(m, p, 0);
    }
}

/* Advances to the next combination of versions, like an odometer, and updates *mismatch
 * incrementally. Returns false after the last combination. */
static bool next_combination(struct merge *m, uint32_t *mismatch)
{
    for (size_t i = 0; i < m->searched_count; i++) {
        struct piece *p = &m->searched[i];
        size_t next = p->chosen + 1 < p->count ? p->chosen + 1 : 0;
        *mismatch ^= p->effects[p->chosen] ^ p->effects[next];
        p->chosen = next;
        if (next != 0) {
            return true;
        }
    }
    return false;
}

static bool search(struct merge *m)
{
    uint32_t mismatch = mismatch_of(m);
    bool is_crc = m->range->is_crc;
    if (mismatch != 0 && is_crc) {
        measure_effects(m, mismatch);
    }
    size_t left = is_crc ? COMBINATIONS_CRC_MAX : COMBINATIONS_OTHER_MAX;
    for (; mismatch != 0 && left > 0; left--) {
        if (!next_combination(m, &mismatch)) {
            return false;
        }
        if (mismatch == 0 || !is_crc) {
            for (size_t i = 0; i < m->searched_count; i++) {
                choose(m, &m->searched[i], m->searched[i].chosen);
            }
            mismatch = mismatch_of(m);
        }
    }
    return mismatch == 0;
}

/* --- one or two pages of the whole range --- */

/* A version of a page other than the most likely one. */
struct alternative {
    uint64_t effect; /* how this version changes the CRC */
    size_t from;
    size_t size;
    const uint8_t *likely;
    const uint8_t *version;
};

/* Writes the most likely version of each page, and lists the others in the order of the pages.
 * The caller owns the list. */
static struct alternative *list_alternatives(struct merge *m, size_t *count)
{
    struct alternative *list = NULL;
    size_t capacity = 0;
    *count = 0;
    for (size_t from = 0; from < m->range->size;) {
        struct piece p = piece_at(m, from, PAGE_BYTES);
        choose(m, &p, 0);
        list = mem_grow(list, &capacity, *count + p.count, sizeof *list);
        for (size_t i = 1; i < p.count; i++) {
            list[(*count)++] = (struct alternative){0, from, p.size, p.versions[0], p.versions[i]};
        }
        from += p.size;
    }
    return list;
}

/* Substitutes alternatives 'a' and 'b', which may be identical, and returns the checksum mismatch.
 * Undoes the substitution if the range is still wrong. */
static uint32_t try_pair(struct merge *m, const struct alternative *a, const struct alternative *b)
{
    memcpy(m->out + a->from, a->version, a->size);
    memcpy(m->out + b->from, b->version, b->size);
    uint32_t mismatch = mismatch_of(m);
    if (mismatch != 0) {
        memcpy(m->out + a->from, a->likely, a->size);
        memcpy(m->out + b->from, b->likely, b->size);
    }
    return mismatch;
}

/* Checks each alternative alone, then the pairs, for as long as TRIED_SIZE_MAX allows. */
static bool try_all_pairs(struct merge *m, const struct alternative *list, size_t count)
{
    size_t left = TRIED_SIZE_MAX / m->range->size;
    for (size_t distance = 0; distance < count && left > 0; distance++) {
        for (size_t i = distance; i < count && left > 0; i++, left--) {
            if (try_pair(m, &list[i - distance], &list[i]) == 0) {
                return true;
            }
        }
    }
    return false;
}

/* A CRC is a polynomial whose highest bit is the constant term. This multiplies one by x^(8 * size)
 * modulo the generator, as running 'size' zeros through the CRC's register does. */
static uint32_t shift_by_zeros(uint32_t polynomial, size_t size)
{
    static const uint8_t zeros[PAGE_BYTES];
    while (size > 0) {
        size_t step = size < sizeof zeros ? size : sizeof zeros;
        polynomial = ~crc32c(~polynomial, zeros, step);
        size -= step;
    }
    return polynomial;
}

static uint32_t multiply(uint32_t a, uint32_t b)
{
    const uint32_t generator = 0x82f63b78;
    uint32_t product = 0;
    for (; a != 0; a <<= 1) {
        product ^= (a >> 31) * b;
        b = (b >> 1) ^ ((b & 1) * generator);
    }
    return product;
}

/* A CRC is linear. Exchanging a page changes it by the difference between the CRCs of the two
 * versions, times a factor that depends only on how many bytes follow. One walk from the end of the
 * range therefore gives all effects. Those in a header are measured instead. */
static void compute_effects(struct merge *m, struct alternative *list, size_t count,
                            uint32_t mismatch)
{
    uint32_t factor = UINT32_C(1) << 31;
    size_t end = m->range->size; /* 'factor' applies to a page that ends at this offset */
    for (size_t i = count; i-- > 0;) {
        struct alternative *a = &list[i];
        if (a->from < CRC_HEADER_SIZE_MAX) {
            memcpy(m->out + a->from, a->version, a->size);
            a->effect = mismatch_of(m) ^ mismatch;
            memcpy(m->out + a->from, a->likely, a->size);
            continue;
        }
        factor = shift_by_zeros(factor, end - (a->from + a->size));
        end = a->from + a->size;
        a->effect =
            multiply(factor, crc32c(0, a->likely, a->size) ^ crc32c(0, a->version, a->size));
    }
}

static int compare_effects(const void *left, const void *right)
{
    const struct alternative *a = left;
    const struct alternative *b = right;
    if (a->effect != b->effect) {
        return a->effect < b->effect ? -1 : 1;
    }
    return (a->from > b->from) - (a->from < b->from);
}

/* Returns the alternative with this effect on the CRC, or NULL. 'list' must be sorted by effect. */
static const struct alternative *find_effect(const struct alternative *list, size_t count,
                                             uint64_t effect)
{
    size_t i = sorted_place(list, count, SORTED_BY(struct alternative, effect), effect);
    return i < count && list[i].effect == effect ? &list[i] : NULL;
}

/* The right alternative has the mismatch as its effect, and the effects of the right pair add up to
 * it. So each alternative needs one look-up for its partner, and no pair is enumerated. */
static bool look_up_pairs(struct merge *m, struct alternative *list, size_t count)
{
    uint32_t mismatch = mismatch_of(m);
    compute_effects(m, list, count, mismatch);
    qsort(list, count, sizeof *list, compare_effects);
    const struct alternative *a = find_effect(list, count, mismatch);
    if (a != NULL) {
        return try_pair(m, a, a) == 0;
    }
    for (size_t i = 0; i < count; i++) {
        const struct alternative *b = find_effect(list, count, list[i].effect ^ mismatch);
        if (b != NULL && b->from != list[i].from) {
            return try_pair(m, &list[i], b) == 0;
        }
    }
    return false;
}

static bool search_pages(struct merge *m)
{
    size_t count = 0;
    struct alternative *list = list_alternatives(m, &count);
    bool found = m->range->is_crc ? look_up_pairs(m, list, count) : try_all_pairs(m, list, count);
    mem_free(list);
    return found;
}

bool copy_merge(const struct checked_range *range, const uint8_t *const *copies, size_t count,
                uint8_t *out)
{
    CHECK(count > 0);
    CHECK(count <= COPY_MERGE_COPIES_MAX);
    CHECK(range->size > 0);
    struct merge m = {.range = range, .copies = copies, .count = count};
    m.out = out;
    m.majority = mem_alloc(range->size);
    bool found = false;
    for (size_t i = 0; i < sizeof piece_sizes / sizeof piece_sizes[0] && !found; i++) {
        choose_likely(&m, piece_sizes[i]);
        found = search(&m);
    }
    found = found || search_pages(&m);
    mem_free(m.majority);
    return found;
}
