/* SPDX-License-Identifier: Apache-2.0 */
/* An io that keeps unsynced data only in memory, so that kill -9 acts like a power failure. It
 * is for tests of real processes.
 *
 * Opening loads one directory tree into a fake disk, which then serves all calls below that
 * directory. Data reaches the real files only at file_sync(), and names only at io_sync_dir().
 * Each step leaves the real tree in a state that a power failure could produce, so the process
 * may be killed at any moment. The real disk is never synced. Locks, clocks, entropy, free space
 * and all other paths use the real io.
 *
 * Another process injects faults through the file "DIR.fault", which is checked before each
 * write and sync:
 *
 *   eio        file syncs fail and persist nothing
 *   hang MS    each file sync is delayed by MS milliseconds, or until the fault is removed
 *   room N     only N more bytes can be used, while the file has this content
 *
 * Thread-safe. Calls are serialized, but a hanging sync does not block other calls. */
#ifndef TIDEMARK_TESTKIT_LOSSY_IO_H
#define TIDEMARK_TESTKIT_LOSSY_IO_H

#include "io/io.h"
#include "testkit/fake_disk.h"

struct lossy_io;

/* Creates 'dir' if it is missing. Paths are matched against it textually. 'real' is borrowed. */
MUST_CHECK enum err_code lossy_io_open(struct io *real, const char *dir, struct lossy_io **out,
                                       struct err *e);
/* Builds the path of the fault file, "DIR.fault". */
MUST_CHECK enum err_code lossy_io_fault_path(const char *dir, char path[IO_PATH_MAX],
                                             struct err *e);
/* Forgets what is not synced. All files must be closed. */
void lossy_io_close(struct lossy_io *l);
struct io *lossy_io_io(struct lossy_io *l); /* borrowed, valid until close */
/* Returns the fake disk, for injecting faults. Use it only before other threads start using the
 * io. */
struct fake_disk *lossy_io_disk(struct lossy_io *l);

#endif
