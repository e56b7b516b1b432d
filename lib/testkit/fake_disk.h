/* SPDX-License-Identifier: Apache-2.0 */
/* An in-memory 'struct io' with crashes and faults, for tests and the simulator.
 *
 * It has two layers. The cache is what the process sees. The platter is what survives
 * a power failure: bytes after file_sync(), names after io_sync_dir() of their
 * directory (syncing a file doesn't make its name durable).
 *
 *   fake_disk_kill()        process killed: the cache survives, unsynced writes
 *                           stay pending, open files fail from now on
 *   fake_disk_power_fail()  each unsynced 512-byte sector is kept or lost by
 *                           itself, a file's growth too, and of each directory a
 *                           prefix of its changes; open files fail from now on
 *
 * The same sector written twice without a sync has three possible contents.
 *
 * After a kill or power failure the owner of an open file still closes it (that
 * frees its memory); every other call on it fails with ERR_IO "killed".
 *
 * Space is taken as a real file system takes it, by the 4 KiB page and on the
 * first write (a sparse extension takes none); written zeros take space on the
 * fake disk but no memory. Paths are absolute or relative to the root, which is
 * always there. Clocks stand still until they are set.
 *
 * A fake disk belongs to one thread. See fake_disk_damage.h for broken disks. */
#ifndef TIDEMARK_TESTKIT_FAKE_DISK_H
#define TIDEMARK_TESTKIT_FAKE_DISK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/random.h"
#include "io/io.h"

enum { FAKE_DISK_SECTOR_SIZE = 512, FAKE_DISK_FAULTS_MAX = 16 };

struct fake_disk;
struct fake_disk_image;

/* Creates a disk with unlimited space. 'seed' determines io_entropy() and io_boot_id(). */
struct fake_disk *fake_disk_create(uint64_t seed);
/* Frees open files too: none may be used or closed afterwards. */
void fake_disk_destroy(struct fake_disk *d);
struct io *fake_disk_io(struct fake_disk *d); /* borrowed, valid until destroy */

/* --- crashes --- */

void fake_disk_kill(struct fake_disk *d);
/* Simulates a power failure. Each file randomly keeps none of its unsynced sectors, all of them,
 * a prefix, or a scattered subset. */
void fake_disk_power_fail(struct fake_disk *d, struct random *r);
void fake_disk_power_fail_lose_all(struct fake_disk *d);
void fake_disk_power_fail_keep_all(struct fake_disk *d);

/* For tests that enumerate every crash outcome. A "choice" is one unsynced item that is kept or
 * lost: a sector of a write, the file growth after that write, or a resize. Choices are ordered
 * by file creation, and within a file by time. Directory changes are ordered by time. */
uint64_t fake_disk_pending(const struct fake_disk *d);       /* number of data choices */
uint64_t fake_disk_pending_names(const struct fake_disk *d); /* unsynced directory changes */
/* Keeps choice i of the data if keep[i], and the first 'names_kept' name changes.
 * 'keep' has fake_disk_pending() items. */
void fake_disk_power_fail_keep(struct fake_disk *d, const bool *keep, uint64_t names_kept);

/* Custom decisions for a power failure. The callbacks run once per choice, in the order
 * described above. 'file' is a number that identifies the file. */
struct fake_disk_chooser {
    bool (*keep)(void *context, size_t file);
    bool (*keep_name)(void *context);
    void *context;
};
void fake_disk_power_fail_by(struct fake_disk *d, const struct fake_disk_chooser *chooser);

/* Drops clean pages from the cache. Data that a failed sync has lost stays readable until then. */
void fake_disk_evict(struct fake_disk *d);
/* Limits the unsynced sectors per file. Beyond the limit, the oldest are written back to the
 * platter. The default is 65,536 (32 MiB). */
void fake_disk_set_write_back(struct fake_disk *d, uint64_t sectors_max);

/* --- calls that fail --- */

enum fake_disk_call {
    FAKE_DISK_OPEN,
    FAKE_DISK_READ,
    FAKE_DISK_WRITE,
    FAKE_DISK_SYNC,
    FAKE_DISK_SIZE,
    FAKE_DISK_RESIZE,
    FAKE_DISK_RENAME,
    FAKE_DISK_UNLINK,
    FAKE_DISK_MKDIR,
    FAKE_DISK_RMDIR,
    FAKE_DISK_LIST,
    FAKE_DISK_SYNC_DIR,
    FAKE_DISK_LOCK,
    FAKE_DISK_SPACE,
    FAKE_DISK_CALL_COUNT
};

struct fake_disk_fault {
    enum fake_disk_call call;
    const char *path; /* copied; a substring of the paths to match, or NULL for all */
    uint64_t nth;     /* which matching call fails; 1 is the next */
    bool for_ever;    /* all later matching calls fail too */
    /* The error to return. ERR_OK is allowed only for reads and syncs. A read is then short, as
     * at the end of the file. A sync of a file or directory reports success but does nothing. */
    enum err_code code;
    /* How much of the failing call takes effect. For a read or write, this is a byte count. For
     * a sync, it is the number of choices that reach the platter, while the rest stay only in
     * the cache. Other calls take full effect if it is not 0. */
    uint64_t done;
};

/* Arms a fault. At most FAKE_DISK_FAULTS_MAX can be armed, not counting one-time faults that
 * fired. */
void fake_disk_fail(struct fake_disk *d, struct fake_disk_fault fault);
/* Makes the next call of this kind fail once, without any effect. */
void fake_disk_fail_next(struct fake_disk *d, enum fake_disk_call call, enum err_code code);
void fake_disk_clear_faults(struct fake_disk *d); /* also cancels fake_disk_stop_after() */
/* How often faults took effect. */
uint64_t fake_disk_faults_seen(const struct fake_disk *d);

/* Counts the calls of all io and file functions, except close, clocks and entropy. */
uint64_t fake_disk_calls(const struct fake_disk *d);
uint64_t fake_disk_calls_of(const struct fake_disk *d, enum fake_disk_call call);
/* Allows 'calls' more calls. All later calls fail with ERR_IO "stopped" and have no effect. To
 * test a crash at every call, run with 0, 1, 2, ... and then kill or fail the power. */
void fake_disk_stop_after(struct fake_disk *d, uint64_t calls);

/* Runs 'before' at the start of each call, before the call has any effect. The callback may
 * inspect the disk, or take a snapshot to crash another disk from. NULL removes it. */
void fake_disk_watch(struct fake_disk *d, void (*before)(void *context), void *context);

/* --- state --- */

/* A copy of both layers and all that is pending; cheap, pages are shared. */
struct fake_disk_image *fake_disk_snapshot(const struct fake_disk *d);
/* Resets the disk to a snapshot. Open files fail from now on, as after fake_disk_kill(). */
void fake_disk_restore(struct fake_disk *d, const struct fake_disk_image *image);
void fake_disk_image_free(struct fake_disk_image *image);

/* 0 (the default) is no limit. */
void fake_disk_set_capacity(struct fake_disk *d, uint64_t size);
uint64_t fake_disk_used(const struct fake_disk *d);
size_t fake_disk_open_files(const struct fake_disk *d); /* includes files invalidated by a crash */

void fake_disk_set_monotonic(struct fake_disk *d, uint64_t us); /* must not decrease */
void fake_disk_set_wall(struct fake_disk *d, int64_t us);

#endif
