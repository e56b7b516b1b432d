/* SPDX-License-Identifier: Apache-2.0 */
/* Computes the delay of an interval from its waits. */
#include "node/cluster/wait_meter.h"

#include "base/check.h"

static uint64_t bounded_ms(uint64_t ms)
{
    return ms < WAIT_METER_DELAY_MS_MAX ? ms : WAIT_METER_DELAY_MS_MAX;
}

void wait_meter_add(struct wait_meter *w, uint64_t wait_ms)
{
    uint64_t ms = bounded_ms(wait_ms);
    w->has_finished = true;
    w->sum_ms += ms;
    w->sum_of_squares += ms * ms;
}

void wait_meter_follow(struct wait_meter *w, uint64_t index_wanted, uint64_t index_reached,
                       uint64_t now_ms)
{
    CHECK(now_ms >= w->since_ms);
    /* The wanted index falls when a new leader replaces entries. */
    if (w->index_awaited != 0 &&
        (index_reached >= w->index_awaited || index_reached >= index_wanted)) {
        wait_meter_add(w, now_ms - w->since_ms);
        w->index_awaited = 0;
    }
    if (w->index_awaited == 0 && index_wanted > index_reached) {
        w->index_awaited = index_wanted;
        w->since_ms = now_ms;
    }
}

bool wait_meter_close(struct wait_meter *w, uint64_t now_ms)
{
    CHECK(now_ms >= w->measured_ms);
    if (w->has_finished) {
        w->delay_ms = w->sum_ms == 0 ? 0 : w->sum_of_squares / w->sum_ms;
    } else if (now_ms - w->measured_ms > WAIT_METER_MEMORY_MS) {
        w->delay_ms = 0;
    }
    /* An unfinished wait is only a lower bound, so it never lowers the delay. */
    uint64_t unfinished_ms = w->index_awaited != 0 ? bounded_ms(now_ms - w->since_ms) : 0;
    w->delay_ms = unfinished_ms > w->delay_ms ? unfinished_ms : w->delay_ms;
    bool has_waited = w->has_finished || w->index_awaited != 0;
    w->measured_ms = has_waited ? now_ms : w->measured_ms;
    w->has_finished = false;
    w->sum_ms = 0;
    w->sum_of_squares = 0;
    return has_waited;
}

void delay_history_add(struct delay_history *h, uint64_t delay_ms, uint64_t now_ms)
{
    uint64_t slot = now_ms / DELAY_HISTORY_SLOT_MS;
    CHECK(slot >= h->slot_last);
    for (uint64_t i = 0; i < slot - h->slot_last && i < DELAY_HISTORY_SLOTS; i++) {
        h->delays_ms[(slot - i) % DELAY_HISTORY_SLOTS] = 0;
    }
    h->slot_last = slot;
    uint32_t *highest = &h->delays_ms[slot % DELAY_HISTORY_SLOTS];
    uint32_t ms = (uint32_t)bounded_ms(delay_ms);
    *highest = ms > *highest ? ms : *highest;
}

uint64_t delay_history_peak_ms(const struct delay_history *h, uint64_t span_ms)
{
    uint64_t count = (span_ms / DELAY_HISTORY_SLOT_MS) + 1;
    uint32_t peak = 0;
    for (uint64_t i = 0; i < count && i < DELAY_HISTORY_SLOTS && i <= h->slot_last; i++) {
        uint32_t ms = h->delays_ms[(h->slot_last - i) % DELAY_HISTORY_SLOTS];
        peak = ms > peak ? ms : peak;
    }
    return peak;
}
