/* SPDX-License-Identifier: Apache-2.0 */
/* The thread-local state and the slow path of the work meter. */
#include "base/work_meter.h"

_Thread_local int64_t work_meter_left;
static _Thread_local void (*thread_check)(void);

void work_meter_watch(void (*check)(void))
{
    thread_check = check;
}

void work_meter_end_period(void)
{
    work_meter_left = WORK_METER_PERIOD;
    if (thread_check != NULL) {
        thread_check();
    }
}
