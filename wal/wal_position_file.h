/* SPDX-License-Identifier: Apache-2.0 */
/* The position record: how far a log was synced, stored outside its segments (rule A10).
 *
 * Every other copy of the durable position is in the log's tail or is written late. A synced
 * tail that reads as zeros would therefore look as if it had never been written. This record is
 * written after each sync and before anything is acknowledged, so it exposes such a loss.
 *
 *   DIR/position.raft, DIR/position.wal     one record, inside the first sector, little-endian:
 *   magic u32 | format u8 | role u8 | flags u8 | 0 u8 | directory_id u64 | start_counter u64
 *             | boot_id u64 | lsn u64 | index u64 | term u64 | commit u64 | crc32c u32
 *
 * The write is not synced in the write path. The owner syncs it in the background. So the record is
 *
 *   exact        if the previous process wrote it, and that process stopped cleanly or the machine
 *                has not restarted: nothing after it was acknowledged
 *   lower bound  otherwise, for example after a power failure
 *
 * A log whose record is not exact after an unclean stop is "in doubt" (rule A11). The record keeps
 * that flag until the owner ends the doubt. A missing or corrupt record, and one of another
 * directory or log, is ignored.
 *
 * The file belongs to the log's thread. Any thread may call the functions that say so. */
#ifndef TIDEMARK_WAL_WAL_POSITION_FILE_H
#define TIDEMARK_WAL_WAL_POSITION_FILE_H

#include "wal/wal.h"

enum { WAL_POSITION_RECORD_SIZE = 68 };

/* The end of a log after a sync. */
struct wal_synced_end {
    uint64_t lsn;    /* 0 if there is no record */
    uint64_t index;  /* index of the last entry */
    uint64_t term;   /* term of the last entry; 0 if the log's end was unknown */
    uint64_t commit; /* the entries up to this index were known to be committed */
};

struct wal_position_record {
    enum wal_role role;
    uint64_t directory_id;
    uint64_t start_counter;
    uint64_t boot_id;
    struct wal_synced_end end;
    bool in_doubt;
};

void wal_position_record_encode(const struct wal_position_record *r,
                                uint8_t dst[WAL_POSITION_RECORD_SIZE]);
/* False: 'bytes' do not begin with an intact record of a known format. */
bool wal_position_record_decode(struct bytes bytes, struct wal_position_record *out);
/* Reads a log's position record without changing it. The result has directory_id 0 if there is
 * no valid record. */
struct wal_position_record wal_position_record_read(struct io *io, const char *dir,
                                                    enum wal_role role, uint64_t directory_id);

struct wal_position_options {
    struct io *io;
    const char *dir; /* the data directory */
    enum wal_role role;
    uint64_t directory_id;
    uint64_t start_counter; /* this process's start number; the previous process had one less */
    bool was_clean;         /* the previous process stopped cleanly */
};

/* Creates the file if it is missing. The record stays as it is until wal_position_file_put(). */
MUST_CHECK enum err_code wal_position_file_open(const struct wal_position_options *options,
                                                struct wal_position_file **out, struct err *e);
void wal_position_file_close(struct wal_position_file *f); /* NULL is fine; does not sync */

/* Returns the end from the last wal_position_file_put(), or else the one read at open. */
struct wal_synced_end wal_position_file_end(const struct wal_position_file *f);
/* Whether the record that was found is exact. */
bool wal_position_file_is_exact(const struct wal_position_file *f);
bool wal_position_file_in_doubt(const struct wal_position_file *f);
/* Discards the record read at open, because a new log is being created. */
void wal_position_file_forget(struct wal_position_file *f);

/* These three write the record and do not sync it. After an error the process has to stop. */
MUST_CHECK enum err_code wal_position_file_put(struct wal_position_file *f,
                                               const struct wal_synced_end *end, struct err *e);
MUST_CHECK enum err_code wal_position_file_put_counter(struct wal_position_file *f,
                                                       uint64_t start_counter, struct err *e);
MUST_CHECK enum err_code wal_position_file_end_doubt(struct wal_position_file *f, struct err *e);

/* Whether the record has an unsynced write. Any thread. */
bool wal_position_file_is_dirty(const struct wal_position_file *f);
/* Syncs on the log's thread, whether or not a background sync is under way. */
MUST_CHECK enum err_code wal_position_file_sync(struct wal_position_file *f, struct err *e);
/* Syncs the record if it is dirty, without delaying the log. For one background thread. */
MUST_CHECK enum err_code wal_position_file_sync_background(struct wal_position_file *f,
                                                           struct err *e);

#endif
