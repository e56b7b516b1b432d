/* SPDX-License-Identifier: Apache-2.0 */
/* Corrupts stored data on a fake disk. Each call changes both the cache and the platter. The
 * test aborts unless the file exists and contains the range. Pending unsynced writes may later
 * overwrite the corruption. */
#ifndef TIDEMARK_TESTKIT_FAKE_DISK_DAMAGE_H
#define TIDEMARK_TESTKIT_FAKE_DISK_DAMAGE_H

#include "testkit/fake_disk.h"

void fake_disk_flip_bit(struct fake_disk *d, const char *path, uint64_t offset, unsigned bit);
void fake_disk_zero(struct fake_disk *d, const char *path, uint64_t offset, uint64_t size);
void fake_disk_garbage(struct fake_disk *d, const char *path, uint64_t offset, uint64_t size,
                       struct random *r);
void fake_disk_overwrite(struct fake_disk *d, const char *path, uint64_t offset, struct bytes data);

struct fake_disk_place {
    const char *path;
    uint64_t offset;
};
/* Simulates a misdirected write by copying 'size' bytes from 'from' to 'to'. */
void fake_disk_misdirect(struct fake_disk *d, struct fake_disk_place from,
                         struct fake_disk_place to, uint64_t size);
/* A lost write: the range has the bytes that it had when the image was taken. */
void fake_disk_stale(struct fake_disk *d, const struct fake_disk_image *image, const char *path,
                     uint64_t offset, uint64_t size);
void fake_disk_truncate(struct fake_disk *d, const char *path, uint64_t size);
void fake_disk_remove(struct fake_disk *d, const char *path); /* deletes the file durably */
/* Reads that touch these sectors fail with ERR_IO until they are written. */
void fake_disk_read_error(struct fake_disk *d, const char *path, uint64_t offset, uint64_t size);
/* Makes the nth future read of this byte silently return a flipped bit. The stored byte stays
 * correct. Only one misread can be armed. It counts in fake_disk_faults_seen() when it fires. */
void fake_disk_misread(struct fake_disk *d, const char *path, uint64_t offset, uint64_t nth);

/* These inspect the cache for assertions. They do not count as calls. */
uint64_t fake_disk_file_size(const struct fake_disk *d, const char *path);
bool fake_disk_has(const struct fake_disk *d, const char *path);
size_t fake_disk_peek(const struct fake_disk *d, const char *path, uint64_t offset, void *dst,
                      size_t size);
/* Like fake_disk_peek(), but reads the platter, which has only the durable data. */
size_t fake_disk_peek_platter(const struct fake_disk *d, const char *path, uint64_t offset,
                              void *dst, size_t size);

#endif
