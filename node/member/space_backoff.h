/* SPDX-License-Identifier: Apache-2.0 */
/* When to write a file anew that found no room before it was whole. What there was of it is
 * removed each time: tried each second, it would keep the disk busy without end, and full for
 * everybody else again and again.
 *
 * So the pauses grow from a second to ten minutes, each twice as long as the one before. One ends
 * early when there is clearly more free than after the last try; but not every limit shows there,
 * a quota may not. */
#ifndef TIDEMARK_NODE_MEMBER_SPACE_BACKOFF_H
#define TIDEMARK_NODE_MEMBER_SPACE_BACKOFF_H

#include <stdbool.h>
#include <stdint.h>

/* All 0: no try has failed yet. */
struct space_backoff {
    uint64_t failed_ms; /* the last one */
    uint64_t pause_ms;  /* after it */
    uint64_t free;      /* bytes of the file system, once what it had written was gone */
};

void space_backoff_failed(struct space_backoff *r, uint64_t now_ms);
/* Each second or more often. 'free': bytes of the file system, as found last. True: it is time. */
bool space_backoff_look(struct space_backoff *r, uint64_t now_ms, uint64_t free);

#endif
