/* SPDX-License-Identifier: Apache-2.0 */
/* Condenses the waits of a node into one delay for each interval, and keeps a peer's recent delays.
 *
 * The delay is the mean of the waits, each weighted by its length. That is the length of the wait
 * into which a random moment falls. One hiccup among many short waits thus counts little, and a
 * single slow write of an idle node counts in full. Zeroed structs are ready for use. */
#ifndef TIDEMARK_NODE_CLUSTER_WAIT_METER_H
#define TIDEMARK_NODE_CLUSTER_WAIT_METER_H

#include <stdbool.h>
#include <stdint.h>

enum {
    WAIT_METER_MEMORY_MS = 30000, /* how long a delay stands while nothing waits */
    WAIT_METER_DELAY_MS_MAX = 3600000,
    DELAY_HISTORY_SLOT_MS = 500,
    DELAY_HISTORY_SLOTS = 32,
};

struct wait_meter {
    uint64_t index_awaited; /* of the unfinished wait; 0: there is none */
    uint64_t since_ms;      /* when that wait began */
    bool has_finished;      /* a wait has ended in this interval */
    uint64_t sum_ms, sum_of_squares;
    uint64_t delay_ms;    /* the result of the last interval that had a wait */
    uint64_t measured_ms; /* the end of that interval */
};

void wait_meter_add(struct wait_meter *w, uint64_t wait_ms);
/* Times how long one log index takes to reach another, one wait at a time. Call it whenever either
 * may have changed. */
void wait_meter_follow(struct wait_meter *w, uint64_t index_wanted, uint64_t index_reached,
                       uint64_t now_ms);
/* Ends an interval and updates delay_ms. Returns whether anything has waited in it. */
bool wait_meter_close(struct wait_meter *w, uint64_t now_ms);

/* The highest delay that a peer has reported in each slot of time. */
struct delay_history {
    uint32_t delays_ms[DELAY_HISTORY_SLOTS];
    uint64_t slot_last;
};

void delay_history_add(struct delay_history *h, uint64_t delay_ms, uint64_t now_ms);
/* Returns the highest delay of the last report and of the 'span_ms' before it. */
uint64_t delay_history_peak_ms(const struct delay_history *h, uint64_t span_ms);

#endif
