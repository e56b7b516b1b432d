/* SPDX-License-Identifier: Apache-2.0 */
/* The production io, which uses POSIX files, clock_gettime() and getrandom(). It handles short
 * writes and EINTR, but never retries a sync. */
#ifndef TIDEMARK_IO_IO_POSIX_H
#define TIDEMARK_IO_IO_POSIX_H

#include "io/io.h"

/* The process's one POSIX io; it has no state of its own and is never freed. */
struct io *io_posix(void);
/* Opens /dev/null for each of stdin, stdout and stderr that is closed. Call it first in main(),
 * or the next file or socket could get one of those descriptors. */
void io_posix_fill_standard(void);

/* The monotonic clock. */
static inline uint64_t io_posix_now_ms(void)
{
    return io_monotonic_us(io_posix()) / 1000;
}

#endif
