/* SPDX-License-Identifier: Apache-2.0 */
/* The scrubber reads logs and parts in the background to find corruption early. */
#ifndef TIDEMARK_NODE_MEMBER_REPAIR_MEMBER_SCRUB_H
#define TIDEMARK_NODE_MEMBER_REPAIR_MEMBER_SCRUB_H

#include <stdint.h>

#include "base/bytes.h"
#include "node/member/member.h"

enum {
    /* The shortest scrub period, and the interval between checks for new parts. */
    MEMBER_SCRUB_PAUSE_MS = 10000,
    MEMBER_SCRUB_PERIOD_MS = 7 * 24 * 3600 * 1000, /* the scrub period with default settings */
};

struct scrub;

void member_scrub_tick(struct member *m);
uint64_t member_scrub_deadline_ms(const struct member *m);
/* Handles a RepairAnswer that arrives while no repair runs. It has copies of corrupt entries that
 * the scrubber found. */
void member_scrub_response(struct member *m, struct bytes answer);
void member_scrub_close(struct member *m);

#endif
