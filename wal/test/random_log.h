/* SPDX-License-Identifier: Apache-2.0 */
/* A Raft log under random work, crashes and faults of the disk, each repaired before
 * the next comes, and an oracle that knows what it may answer afterwards.
 *
 * Steps: one per entry appended, per drop, per replacement. After an open the
 * log must be in the state after some step m, last acknowledged <= m <= last
 * written. Without a fault: exactly that. With one: every index is whole with the
 * right content, a hole of the right term, or unknown; never missing, never
 * other; and a second open answers the same. Then the holes are filled from the
 * truth, and the run goes on.
 *
 * Residual, as safety-rules.md A4 names it: a fault on a slot with a zero sector after
 * the last MARK reads as torn. */
#ifndef TIDEMARK_WAL_TEST_RANDOM_LOG_H
#define TIDEMARK_WAL_TEST_RANDOM_LOG_H

#include "wal/test/random_work.h"

/* --- faults of the disk --- */

struct rl_place {
    char path[64];
    uint64_t offset;
    uint64_t size; /* of the payload */
};

static inline void rl_path(uint64_t number, char dst[64])
{
    char name[WAL_SEGMENT_NAME_SIZE];
    const struct wal_layout layout = {RL_SEGMENT_SIZE, 1};
    wal_segment_name(&layout, 1, number, name);
    (void)snprintf(dst, 64, "log/%s", name);
}

/* An earlier fault may have taken the file, or its end. */
static inline bool rl_complete(struct fake_disk *disk, const char *path)
{
    uint8_t byte;
    return fake_disk_has(disk, path) &&
           fake_disk_peek(disk, path, RL_SEGMENT_SIZE - 1, &byte, 1) == 1;
}

/* Some record that stands on the disk, often one of the last. */
static inline bool rl_pick(struct rl *r, struct rl_place *out)
{
    uint64_t first = r->extent.segment_first;
    uint64_t last = r->extent.segment_last;
    uint64_t number = rl_below(r, 2) == 0 ? last : first + rl_below(r, last - first + 1);
    rl_path(number, out->path);
    if (!rl_complete(r->disk, out->path)) {
        return false;
    }
    struct rl_place found[700];
    size_t count = 0;
    uint64_t at = wal_segment_records_at(RL_SEGMENT_SIZE);
    while (at + WAL_RECORD_HEADER_SIZE <= RL_SEGMENT_SIZE && count < 700) {
        uint8_t header[WAL_RECORD_HEADER_SIZE];
        struct wal_record record;
        if (fake_disk_peek(r->disk, out->path, at, header, sizeof header) != sizeof header ||
            wal_record_decode(header, &record) != WAL_RECORD_GOOD) {
            break;
        }
        found[count] = *out;
        found[count].offset = at;
        found[count].size = record.size;
        count++;
        at += wal_record_span(record.size);
    }
    if (count == 0) {
        return false;
    }
    uint64_t back = rl_below(r, 2) == 0 ? 1 + rl_below(r, 3) : 1 + rl_below(r, count);
    *out = found[count - (back < count ? back : count)];
    return true;
}

static inline void rl_flip(struct rl *r, const struct rl_place *p, uint64_t from, uint64_t size)
{
    unsigned bit = (unsigned)rl_below(r, 8);
    fake_disk_flip_bit(r->disk, p->path, p->offset + from + rl_below(r, size), bit);
}

static inline uint64_t rl_sector_of(struct rl *r, const struct rl_place *p)
{
    uint64_t in = p->offset + rl_below(r, WAL_RECORD_HEADER_SIZE + p->size);
    return in / RL_SECTOR * RL_SECTOR;
}

/* Faults of bytes at rest. */
static inline bool rl_damage(struct rl *r, const struct rl_place *p)
{
    uint64_t pages = wal_segment_pages(RL_SEGMENT_SIZE);
    uint64_t sector = WAL_SEGMENT_HEADER_SIZE +
                      rl_below(r, pages * WAL_IDENTIFIER_PAGE_SIZE / RL_SECTOR) * RL_SECTOR;
    switch (r->fault) {
    case RL_PAYLOAD:
    case RL_BOTH:
        if (p->size == 0) {
            return false;
        }
        rl_flip(r, p, WAL_RECORD_HEADER_SIZE, p->size);
        if (r->fault == RL_BOTH) {
            rl_flip(r, p, 0, WAL_RECORD_HEADER_SIZE);
        }
        return true;
    case RL_HEADER:
        rl_flip(r, p, 0, WAL_RECORD_HEADER_SIZE);
        return true;
    case RL_IDENTIFIERS:
        if (rl_below(r, 2) == 0) {
            fake_disk_zero(r->disk, p->path, sector, RL_SECTOR);
        } else {
            fake_disk_garbage(r->disk, p->path, sector, RL_SECTOR, &r->random);
        }
        return true;
    case RL_SEGMENT_HEADER: {
        unsigned bit = (unsigned)rl_below(r, 8);
        fake_disk_flip_bit(r->disk, p->path, rl_below(r, WAL_SEGMENT_HEADER_SIZE), bit);
        return true;
    }
    case RL_MISSING:
        fake_disk_remove(r->disk, p->path);
        return true;
    case RL_SHORT:
        fake_disk_truncate(r->disk, p->path, rl_below(r, RL_SEGMENT_SIZE / RL_SECTOR) * RL_SECTOR);
        return true;
    case RL_ZEROED: /* one sector, all from there on, or the whole file */
        sector = rl_below(r, 3) == 0 ? 0 : rl_sector_of(r, p);
        fake_disk_zero(r->disk, p->path, sector,
                       sector > 0 && rl_below(r, 2) == 0 ? RL_SECTOR : RL_SEGMENT_SIZE - sector);
        return true;
    case RL_READ_ERROR:
        fake_disk_read_error(r->disk, p->path, rl_sector_of(r, p), RL_SECTOR);
        return true;
    case RL_NONE:
    case RL_STALE:
    case RL_MISDIRECTED:
    case RL_FAULT_COUNT:
        break;
    }
    return false;
}

/* A sector of the last segment that the last batch changed. */
static inline bool rl_changed_sector(struct rl *r, struct fake_disk *before, const char *path,
                                     uint64_t *offset)
{
    uint64_t changed[RL_SEGMENT_SIZE / RL_SECTOR];
    size_t count = 0;
    for (uint64_t at = 0; at < RL_SEGMENT_SIZE; at += RL_SECTOR) {
        uint8_t was[RL_SECTOR] = {0};
        uint8_t is[RL_SECTOR] = {0};
        (void)fake_disk_peek(before, path, at, was, sizeof was);
        (void)fake_disk_peek(r->disk, path, at, is, sizeof is);
        if (memcmp(was, is, sizeof is) != 0) {
            changed[count++] = at;
        }
    }
    *offset = count == 0 ? 0 : changed[rl_below(r, count)];
    return count > 0;
}

/* A write that was lost, or that went elsewhere. */
static inline bool rl_lose_write(struct rl *r)
{
    struct fake_disk_image *image = fake_disk_snapshot(r->disk);
    struct fake_disk *before = fake_disk_create(1);
    fake_disk_restore(before, image);
    uint64_t last = r->extent.segment_last;
    bool done = false;
    rl_batch(r);
    rl_ack(r);
    char path[64];
    char other[64];
    uint64_t offset;
    rl_path(last, path);
    if (!r->broken && rl_complete(before, path) && rl_complete(r->disk, path) &&
        rl_changed_sector(r, before, path, &offset)) {
        if (r->fault == RL_MISDIRECTED) {
            uint64_t first = r->extent.segment_first;
            rl_path(rl_below(r, 2) == 0 ? last : first + rl_below(r, last - first + 1), other);
            if (!rl_complete(r->disk, other)) {
                rl_path(last, other);
            }
            uint64_t to = (1 + rl_below(r, RL_SEGMENT_SIZE / RL_SECTOR - 1)) * RL_SECTOR;
            rl_trace(r, "misdirected to %s %" PRIu64, other, to);
            fake_disk_misdirect(r->disk, (struct fake_disk_place){path, offset},
                                (struct fake_disk_place){other, to}, RL_SECTOR);
        }
        fake_disk_stale(r->disk, image, path, offset, RL_SECTOR);
        rl_trace(r, "lost write %s %" PRIu64, path, offset);
        done = true;
        if (rl_below(r, 3) != 0) {
            rl_idle(r);
        }
    }
    fake_disk_destroy(before);
    fake_disk_image_free(image);
    return done;
}

static inline void rl_inject(struct rl *r)
{
    struct rl_place place;
    if (r->faulted || r->fault == RL_NONE || r->acked != r->step_count || r->live.last < 3) {
        return;
    }
    fake_disk_clear_faults(r->disk);
    if (r->fault == RL_STALE || r->fault == RL_MISDIRECTED) {
        r->faulted = rl_lose_write(r);
    } else {
        r->faulted = rl_pick(r, &place) && rl_damage(r, &place);
        if (r->faulted) {
            rl_trace(r, "FAULT %s in %s near %" PRIu64 " size %" PRIu64, rl_fault_names[r->fault],
                     place.path, place.offset, place.size);
        }
    }
    if (r->faulted) {
        r->totals->faults++;
        r->totals->faults_by[r->fault]++;
        r->broken = true; /* the process ends, and starts on this disk */
    }
}

#endif
