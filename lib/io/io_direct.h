/* SPDX-License-Identifier: Apache-2.0 */
/* Writes that bypass the page cache, for large files that nobody reads soon. */
#ifndef TIDEMARK_IO_IO_DIRECT_H
#define TIDEMARK_IO_IO_DIRECT_H

#include "io/io.h"

enum { IO_DIRECT_ALIGNMENT = 4096 };

/* Turns O_DIRECT on or off. While it is on, the offset, size and address of each write must be
 * multiples of IO_DIRECT_ALIGNMENT. The file must still be synced. Returns false and changes
 * nothing if the file does not support direct I/O. */
bool file_set_direct(struct file *f, bool on);

#endif
