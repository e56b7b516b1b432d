/* SPDX-License-Identifier: Apache-2.0 */
/* The control file holds what a starting node must know before it reads a log (safety-rules.md A7,
 * D3, F2): the format, the node id, the segment size, which log committed which indexes, and the
 * newest checkpoint.
 *
 * Kept in the io_twin "control" of the data directory:
 *
 *   payload: format u32 | cluster_id u64 | directory_id u64 | segment_size u64
 *          | timeline u32 | wal_level u8 | recovery_mode u8 | flags u8
 *          | checkpoint_index u64 | checkpoint_term u64 | local_extent 8 x u64
 *          | local_applied u64 | era_count u16 | { log u8, index_first u64, term_first u64 } ...
 *          | checkpoint_time_ms u64 | checkpoint_duration_ms u64 | checkpoint_bytes u64
 *
 * little-endian. The flags are 1, clean, and from cluster version 7 on 2, is_point_in_time_chosen.
 * Format 1 ends with the eras and is still read. wal_promise.h reads it up to the
 * extent. The hard state is created first. A directory with a hard state but no control file
 * therefore means that a crash interrupted its creation.
 *
 *   control_create / control_open ──► get, write ... ──► control_close
 *
 * After a failed write the file refuses all further ones (ERR_STATE): stop the process. A file
 * belongs to one thread. */
#ifndef TIDEMARK_NODE_DISK_CONTROL_H
#define TIDEMARK_NODE_DISK_CONTROL_H

#include "base/limits.h"
#include "io/io.h"
#include "wal/wal.h"

enum { CONTROL_MAGIC = 0x54434d54 /* "TMCT" */, CONTROL_FORMAT = 2, CONTROL_ERAS_MAX = 64 };

enum wal_level { WAL_LEVEL_OFF = 0, WAL_LEVEL_SYNC = 1, WAL_LEVEL_FLUSH = 2, WAL_LEVEL_BYRL = 3 };
/* Indexed by enum wal_level, and ended by NULL. */
extern const char *const wal_level_names[];

/* The log through which changes are committed. */
enum control_log { CONTROL_LOG_RAFT = 1, CONTROL_LOG_LOCAL = 2 };

/* An era: a range of indexes that were committed through one log. It lasts from index_first until
 * the next era begins. Recovery replays each era only from its own log. */
struct control_era {
    enum control_log log;
    uint64_t index_first; /* rises from era to era */
    uint64_t term_first;  /* never decreases from one era to the next */
};

/* The content of the control file. It can be copied by value. */
struct control {
    uint64_t cluster_id;   /* 0: no cluster yet; set once, never changed */
    uint64_t directory_id; /* the node id; the same as in the hard state */
    uint64_t segment_size; /* bytes per segment of both logs; fixed when the directory is created */
    uint32_t timeline;
    enum wal_level wal_level;             /* mirror of ts.wal.wal_level (D3) */
    enum wal_recovery_mode recovery_mode; /* mirror of ts.wal.recovery_mode (D3) */
    /* An operator has chosen point_in_time_recovery, which is otherwise the stand-in for auto. */
    bool is_point_in_time_chosen;
    bool clean;                /* stopped cleanly, and not started since (E6) */
    uint64_t checkpoint_index; /* newest durable checkpoint; 0: none */
    uint64_t checkpoint_term;
    uint64_t checkpoint_time_ms; /* when the checkpoint became durable, since 1970; 0: not known */
    uint64_t checkpoint_duration_ms; /* how long the checkpoint took */
    uint64_t checkpoint_bytes;       /* bytes that the checkpoint wrote */
    struct wal_extent local_extent;  /* the segment range of the local WAL (A7) */
    uint64_t local_applied; /* last applied index that was committed through the local WAL */
    size_t era_count;       /* at least 1 once something was written */
    struct control_era eras[CONTROL_ERAS_MAX];
};

struct control_file;

/* Creates the control file, overwriting the remains of an attempt that crashed. ERR_EXISTS: the
 * directory is already in use. */
MUST_CHECK enum err_code control_create(struct io *io, const char *dir, const struct control *first,
                                        struct control_file **out, struct err *e);
/* Opens the control file. 'directory_id' comes from the hard state. ERR_NOT_FOUND: the file was
 * never created. ERR_INVALID: it belongs to another data directory. ERR_UNSUPPORTED: a newer
 * tidemarkd wrote it. ERR_CORRUPT: neither copy is intact. */
MUST_CHECK enum err_code control_open(struct io *io, const char *dir, uint64_t directory_id,
                                      struct control_file **out, struct err *e);
/* Returns the current content. It is borrowed, and changes with each write. */
const struct control *control_get(const struct control_file *f);
/* Writes 'next' durably to both copies. The process aborts if 'next' changes the directory id, the
 * segment size or a cluster id that is set, or lowers the checkpoint index. Only resetting that
 * index to 0, for a lost checkpoint, is allowed. */
MUST_CHECK enum err_code control_write(struct control_file *f, const struct control *next,
                                       struct err *e);
unsigned control_bad_copies(const struct control_file *f);
void control_close(struct control_file *f); /* NULL is fine */

/* Mirrors the value of ts.wal.recovery_mode in memory. Returns whether 'c' has changed. */
bool control_set_recovery_mode(struct control *c, int64_t setting, uint32_t cluster_version);

/* --- eras: changed in memory only; call control_write() before the first log write of an era
 * --- */

/* Appends an era. If the last era begins at the same index, it is empty and is replaced.
 * ERR_INVALID: the index or the term decreases. ERR_FULL: call control_forget_eras() first. */
MUST_CHECK enum err_code control_add_era(struct control *c, const struct control_era *era,
                                         struct err *e);
/* The log of the last era; CONTROL_LOG_RAFT when there is none. */
enum control_log control_log(const struct control *c);
/* Drops the eras that end at or below 'index', the index of a durable checkpoint. The last era
 * always stays. */
void control_forget_eras(struct control *c, uint64_t index);

/* --- encoding and decoding, exported for tests and offline tools --- */

void control_encode(const struct control *c, struct buf *out);
MUST_CHECK enum err_code control_decode(struct bytes b, struct control *out, struct err *e);

#endif
