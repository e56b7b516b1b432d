/* SPDX-License-Identifier: Apache-2.0 */
/* Lets a thread observe the growth and the release of every struct buf that it uses, in order to
 * count their memory toward a limit. bytes.c implements it. */
#ifndef TIDEMARK_BASE_BUF_WATCH_H
#define TIDEMARK_BASE_BUF_WATCH_H

#include "base/bytes.h"

struct buf_watcher {
    /* Called before the buffer gets the larger capacity. It need not return. */
    void (*grows)(struct buf *b, size_t capacity);
    /* Called before the memory of the buffer is freed. */
    void (*ends)(struct buf *b);
};

/* Sets this thread's watcher, which is borrowed. NULL, the default, means no watcher. */
void buf_watch(const struct buf_watcher *watcher);

#endif
