/* SPDX-License-Identifier: Apache-2.0 */
/* The leader's refresher of materialized views. It advances their watermarks by the voters' clock,
 * and stores their dirty buckets (tsdb/rollup/rollup_refresh.h).
 *
 *   IDLE ── marks ──► COMPUTING ── a slice ──► PROPOSING ── applied or lost ──► IDLE
 *     └──────────── a watermark is due ───────────►┘
 *
 * One slice is under way at a time. Unless somebody waits for the buckets, the refresher pauses
 * after each slice, and so takes a small share of one core. */
#ifndef TIDEMARK_NODE_MEMBER_CHECKPOINT_MEMBER_ROLLUPS_H
#define TIDEMARK_NODE_MEMBER_CHECKPOINT_MEMBER_ROLLUPS_H

#include <stdbool.h>
#include <stdint.h>

#include "node/member/member.h"
#include "tsdb/rollup/refresh_wakes.h"

enum refresher_state { REFRESHER_IDLE, REFRESHER_COMPUTING, REFRESHER_PROPOSING };

struct member_rollups {
    struct member_request proposal; /* must be the first field */
    enum refresher_state state;
    /* view_id and series_id are the position at which the refresh pass continues. */
    uint64_t view_id;
    uint64_t series_id;
    struct refresh_wakes wakes;
    bool goes_on;        /* the next tick is due at once */
    uint64_t poll_ms;    /* when to look for work again */
    uint64_t advance_ms; /* the earliest time to advance a watermark again */
    uint64_t resume_ms;  /* the earliest time for the next refresh slice, unless it is urgent */
    uint64_t began_ms;   /* when the current refresh slice began */
    uint64_t quiet_ms;   /* the earliest time to log another failure */
};

void member_rollups_tick(struct member *m);
/* Call it for a DELETE that is refused for now. If it waits for late rows, a retry finds them absorbed. */
void member_rollups_prepare_purge(struct member *m, struct bytes request);

#endif
