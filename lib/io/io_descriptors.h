/* SPDX-License-Identifier: Apache-2.0 */
/* Lets a thread wait for a free file descriptor.
 *
 * An open that fails with EMFILE or ENFILE has changed nothing, so it is safe to repeat. The POSIX
 * io repeats it for a thread that has a waiter. That covers opening a file, and listing or syncing
 * a directory. Other threads get ERR_IO at once. */
#ifndef TIDEMARK_IO_IO_DESCRIPTORS_H
#define TIDEMARK_IO_IO_DESCRIPTORS_H

#include <stdbool.h>

struct io_descriptor_waiter {
    /* Pauses and returns true to try again, or returns false to let the open fail. 'try_count' is
     * the number of failures of this open, from 1. */
    bool (*wait)(void *context, const char *path, unsigned try_count);
    void *context;
};

/* Sets the waiter of the calling thread. A zeroed one removes it. */
void io_descriptors_set_waiter(struct io_descriptor_waiter waiter);

#endif
