/* SPDX-License-Identifier: Apache-2.0 */
/* Exponential backoff for rewriting a file after the disk filled up.
 *
 * A failed attempt deletes its partial file. A retry every second would keep
 * the disk busy and refill it for all other writers, so the delay doubles from
 * 1 s to 10 min.
 *
 * A delay ends early when free space has clearly grown since the last attempt.
 * That signal alone is not enough, because a quota may not show in the free
 * space. */
#ifndef TIDEMARK_NODE_MEMBER_SPACE_BACKOFF_H
#define TIDEMARK_NODE_MEMBER_SPACE_BACKOFF_H

#include <stdbool.h>
#include <stdint.h>

/* A zeroed struct means that no attempt has failed yet. */
struct space_backoff {
    uint64_t failed_ms; /* when the last attempt failed */
    uint64_t pause_ms;  /* the delay from failed_ms to the next attempt */
    uint64_t free;      /* free bytes of the file system after the partial file was deleted */
};

void space_backoff_failed(struct space_backoff *r, uint64_t now_ms);
/* Returns true when it is time for another attempt. Call it at least once a second. 'free' is the
 * last measured free space in bytes. */
bool space_backoff_look(struct space_backoff *r, uint64_t now_ms, uint64_t free);

#endif
