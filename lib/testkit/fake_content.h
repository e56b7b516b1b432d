/* SPDX-License-Identifier: Apache-2.0 */
/* The contents of one file on the fake disk, in two layers. Internal to the fake disk.
 *
 *   cache     what processes see
 *   platter   what survives a power failure
 *
 * Unsynced writes and resizes wait in an ordered list of "pieces". A sync applies all of them to
 * the platter. At a power failure, a chooser decides what is applied.
 *
 * A "choice" is one decision to keep or lose. A write has one choice per sector, and one for the
 * new size if it extended the file. A resize is one choice. */
#ifndef TIDEMARK_TESTKIT_FAKE_CONTENT_H
#define TIDEMARK_TESTKIT_FAKE_CONTENT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "testkit/fake_disk.h"
#include "testkit/sparse.h"

/* One unsynced write or resize. */
struct piece {
    uint64_t sector_first;
    uint64_t sector_count; /* 0: a resize */
    uint8_t *data;         /* owned, whole sectors; NULL: zeros */
    uint64_t size_before;  /* file size before the operation */
    uint64_t size_after;
};

/* A zeroed struct is an empty file. */
struct fake_content {
    struct sparse cache;
    struct sparse platter;
    struct piece *pieces;
    size_t piece_count;
    size_t piece_capacity;
    uint64_t sectors_pending;
    bool diverged;         /* the layers differ where no piece is pending */
    uint64_t *bad_sectors; /* sectors that fail to read until they are rewritten */
    size_t bad_count;
    size_t bad_capacity;
};

void fake_content_deinit(struct fake_content *c);
/* dst must be empty. */
void fake_content_init_copy(struct fake_content *dst, const struct fake_content *src);

void fake_content_write(struct fake_content *c, uint64_t offset, struct bytes data);
void fake_content_resize(struct fake_content *c, uint64_t size);
/* All pending pieces reach the platter. */
void fake_content_sync(struct fake_content *c);
/* Simulates a failed fsync. The first 'kept' choices reach the platter. The others are lost,
 * although the cache still shows them. */
void fake_content_sync_failed(struct fake_content *c, uint64_t kept);
/* The oldest pieces reach the platter until at most 'sectors_max' are pending. */
void fake_content_write_back(struct fake_content *c, uint64_t sectors_max);
/* Drops clean pages, so that the cache shows the platter plus the pending pieces. */
void fake_content_evict(struct fake_content *c);

uint64_t fake_content_choices(const struct fake_content *c);
/* Applies the choices that 'chooser' keeps to the platter, and resets the cache from it. 'file'
 * is passed to the chooser. */
void fake_content_power_fail(struct fake_content *c, size_t file,
                             const struct fake_disk_chooser *chooser);

/* Overwrites the cache and the platter directly. Pending pieces are unchanged. */
void fake_content_damage(struct fake_content *c, uint64_t offset, struct bytes data);
void fake_content_damage_size(struct fake_content *c, uint64_t size);
void fake_content_add_bad_sectors(struct fake_content *c, uint64_t offset, uint64_t size);
bool fake_content_has_bad_sector(const struct fake_content *c, uint64_t offset, uint64_t size,
                                 uint64_t *bad_offset);

#endif
