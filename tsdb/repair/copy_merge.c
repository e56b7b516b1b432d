/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/repair/copy_merge.h"

#include "base/check.h"
#include "base/mem.h"

enum {
    VERSIONS_MAX = COPY_MERGE_COPIES_MAX + 1, /* the copies and their majority */
    SEARCHED_MAX = 20,                        /* pieces; each has at least two versions */
    COMBINATIONS_CRC_MAX = 1 << SEARCHED_MAX,
    COMBINATIONS_OTHER_MAX = 256,
};

static const size_t piece_sizes[] = {1 << 20, 1 << 18, 1 << 16, 1 << 14, 4096, 512};

struct piece {
    size_t from; /* in the range */
    size_t size;
    const uint8_t *versions[VERSIONS_MAX]; /* all different, the most likely first */
    uint32_t effects[VERSIONS_MAX];        /* on the CRC, compared with the first version */
    size_t count;
    size_t chosen;
    bool has_majority;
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

/* False if some byte has no value that more than half of the voters hold. */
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
    p.has_majority = voter_count > 1 && vote(voters, voter_count, p.size, m->majority + from);
    if (p.has_majority) {
        add_version(&p, m->majority + from);
    }
    for (size_t i = 0; i < voter_count; i++) {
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
 * can be wrong too, but under a CRC the pieces without one are searched first. */
static void choose_likely(struct merge *m, size_t piece_size)
{
    struct piece later[SEARCHED_MAX];
    size_t later_count = 0;
    m->searched_count = 0;
    for (size_t from = 0; from < m->range->size;) {
        struct piece p = piece_at(m, from, piece_size);
        choose(m, &p, 0);
        bool is_later = p.has_majority && m->range->is_crc;
        size_t *count = is_later ? &later_count : &m->searched_count;
        if (p.count > 1 && *count < SEARCHED_MAX) {
            (is_later ? later : m->searched)[(*count)++] = p;
        }
        from += p.size;
    }
    for (size_t i = 0; i < later_count && m->searched_count < SEARCHED_MAX; i++) {
        m->searched[m->searched_count++] = later[i];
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

/* Counts up like an odometer, and updates *mismatch by the effects. False after the last one. */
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
    mem_free(m.majority);
    return found;
}
