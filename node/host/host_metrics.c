/* SPDX-License-Identifier: Apache-2.0 */
/* Exports how much of its threads and of its memory budget the process uses. */
#define _GNU_SOURCE /* NOLINT(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): rusage */
#include <sys/resource.h>

#include "base/memory_pool.h"
#include "base/work_threads.h"
#include "node/host/host_internal.h"
#include "node/member/commit/member_memory.h"
#include "node/service/metrics_text.h"

enum { LOOP = LANE_COUNT, ENCODE, LABEL_COUNT };

uint64_t host_thread_processor_us(void)
{
    struct rusage usage = {0};
    (void)getrusage(RUSAGE_THREAD, &usage);
    return (uint64_t)(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) * 1000000 +
           (uint64_t)(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec);
}

static void put_lanes(const struct host_lanes *lanes, struct buf *out)
{
    static const char busy[] = "tidemark_lane_busy_seconds_total";
    static const char threads[] = "tidemark_lane_threads";
    const char *labels[LABEL_COUNT] = {[LOOP] = "loop", [ENCODE] = "encode"};
    /* The event loop waits only for events, so its processor time is its busy time. */
    struct lane_load loads[LABEL_COUNT] = {
        [LOOP] = {1, host_thread_processor_us()},
        [ENCODE] = {work_threads_count(), work_threads_busy_ns() / 1000}};
    for (unsigned i = 0; i < LANE_COUNT; i++) {
        labels[i] = host_lanes_name((enum lane)i);
        loads[i] = host_lanes_load(lanes, (enum lane)i);
    }
    metrics_text_family(out, busy, METRICS_COUNTER,
                        "The time that the threads of a worker queue have worked.");
    for (size_t i = 0; i < LABEL_COUNT; i++) {
        metrics_text_us(out, busy, (struct metrics_label){"lane", labels[i]}, loads[i].busy_us);
    }
    metrics_text_family(out, threads, METRICS_GAUGE, "The threads of a worker queue.");
    for (size_t i = 0; i < LABEL_COUNT; i++) {
        metrics_text_uint(out, threads, (struct metrics_label){"lane", labels[i]},
                          loads[i].thread_count);
    }
}

static void put_gauge(struct buf *out, const char *name, const char *help, uint64_t value)
{
    metrics_text_family(out, name, METRICS_GAUGE, help);
    metrics_text_uint(out, name, (struct metrics_label){0}, value);
}

void host_metrics_put(void *host, struct buf *out)
{
    const struct host *h = host;
    uint64_t budget = memory_pool_budget();
    put_lanes(h->lanes, out);
    put_gauge(out, "tidemark_memory_budget_bytes", "The node's memory budget; 0 if it is unknown.",
              budget);
    put_gauge(
        out, "tidemark_memory_available_bytes",
        "The memory that statements, scans and requests can still take from the node's budget.",
        budget > 0 ? memory_pool_left(SIZE_MAX) : 0);
    put_gauge(out, "tidemark_rows_memory_limit_bytes",
              "The memory of new rows at which writes wait for a checkpoint.",
              member_memory_limit(h->member));
}
