/* SPDX-License-Identifier: Apache-2.0 */
/* Counts the work of a thread, so that a long computation can be interrupted without reading a
 * clock in each of its loops. A unit of work is about one byte that is read or written. */
#ifndef TIDEMARK_BASE_WORK_METER_H
#define TIDEMARK_BASE_WORK_METER_H

#include <stddef.h>
#include <stdint.h>

enum { WORK_METER_PERIOD = 256 * 1024 }; /* about a millisecond */

/* Sets the callback that this thread runs after each period of work. The callback need not
 * return. NULL, the default, disables it. */
void work_meter_watch(void (*check)(void));

extern _Thread_local int64_t work_meter_left; /* private to work_meter_charge() */
void work_meter_end_period(void);             /* private to work_meter_charge() */

static inline void work_meter_charge(size_t work)
{
    work_meter_left -= (int64_t)work;
    if (__builtin_expect(work_meter_left < 0, 0)) {
        work_meter_end_period();
    }
}

#endif
