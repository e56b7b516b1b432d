/* SPDX-License-Identifier: Apache-2.0 */
/* Reads a segment sequentially through a fixed-size buffer.
 *
 * A segment always appears to have its full size. Unreadable bytes, and bytes past the end of a
 * short file, read as WAL_READER_POISON. That value is not zero and fails the checksums, so a
 * read error counts as corruption and never as the end of the log.
 *
 * Hardware can also return wrong bytes once, without an error. Callers therefore reread with
 * wal_reader_again() before they report corruption.
 *
 * A reader belongs to one thread. */
#ifndef TIDEMARK_WAL_WAL_READER_H
#define TIDEMARK_WAL_WAL_READER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "io/io.h"

enum {
    WAL_READER_WINDOW_SIZE = 256 * 1024,
    WAL_READER_SPAN_MAX = 64 * 1024, /* maximum size for wal_reader_at() */
    WAL_READER_POISON = 0xdb
};

struct wal_reader {
    struct file *file;  /* borrowed; NULL: every byte is poison */
    uint64_t file_size; /* the file's actual size, at most 'size' */
    uint64_t size;
    uint8_t *window;
    uint64_t base; /* offset of window[0] */
    size_t filled;
    uint64_t unreadable; /* bytes that failed to read so far */
    uint64_t again_from; /* the last range that was reread */
    uint64_t again_until;
};

/* One reader can be reused for many segments. */
void wal_reader_init(struct wal_reader *r);
void wal_reader_deinit(struct wal_reader *r);
/* Starts reading 'file', which is borrowed until the next start. Fails only if its size is
 * unreadable. */
MUST_CHECK enum err_code wal_reader_start(struct wal_reader *r, struct file *file,
                                          uint64_t segment_size, struct err *e);

/* 'size' bytes at 'offset', inside the segment; borrowed until the next call. */
const uint8_t *wal_reader_at(struct wal_reader *r, uint64_t offset, size_t size);
/* Evicts a range from the buffer and the page cache, so that it is read from the disk again.
 * Returns false if the range has just been reread. A forward scan thus reads each byte only a
 * few times, however much is corrupt. */
bool wal_reader_again(struct wal_reader *r, uint64_t offset, uint64_t size);
/* Whether any range was reread since wal_reader_start(). */
bool wal_reader_had_doubts(const struct wal_reader *r);

/* Whether the file is as long as the segment should be. */
bool wal_reader_complete(const struct wal_reader *r);
/* Returns the offset of the first nonzero byte from 'from' on, or the segment size. */
uint64_t wal_reader_next_nonzero(struct wal_reader *r, uint64_t from);
/* Whether the bytes of some 512-byte sector within [offset, offset + size) are all zero. */
bool wal_reader_zero_sector(struct wal_reader *r, uint64_t offset, uint64_t size);
/* Appends a range of any size to 'out'. */
void wal_reader_copy(struct wal_reader *r, uint64_t offset, uint64_t size, struct buf *out);
uint32_t wal_reader_crc(struct wal_reader *r, uint64_t offset, uint64_t size);

#endif
