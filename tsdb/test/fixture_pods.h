/* SPDX-License-Identifier: Apache-2.0 */
/* Images of ended files with the series of pods that have random names. */
#ifndef TIDEMARK_TSDB_TEST_FIXTURE_PODS_H
#define TIDEMARK_TSDB_TEST_FIXTURE_PODS_H

#include "base/mem.h"
#include "base/random.h"
#include "tsdb/core/arena.h"
#include "tsdb/store/ended_file.h"

#include <inttypes.h>
#include <stdio.h>

static inline void put_pod_key(struct buf *key, uint64_t pod, uint64_t metric)
{
    char text[100];
    (void)snprintf(text, sizeof text, "metric_%" PRIu64 "_total", metric);
    tags_put(key, 1, bytes_str(text));
    (void)snprintf(text, sizeof text, "10.0.%" PRIu64 ":9090", random_mix(~pod) % 60000);
    tags_put(key, 2, bytes_str(text));
    (void)snprintf(text, sizeof text, "{\"node\":\"n%" PRIu64 "\",\"pod\":\"app-%" PRIx64 "\"}",
                   pod % 17, random_mix(pod));
    tags_put(key, 3, bytes_str(text));
}

/* If 'is_ragged', pods lack metrics, and some series have another tag or unbounded times. */
static inline struct ended_image *make_pods(size_t pod_count, size_t metric_count, bool is_ragged)
{
    struct ended_record *records = mem_array(pod_count * metric_count, sizeof *records);
    struct arena arena = {0};
    struct buf tags = {0};
    size_t n = 0;
    for (size_t i = 0; i < pod_count * metric_count; i++) {
        size_t pod = i / metric_count;
        size_t metric = i % metric_count;
        if (is_ragged && pod % (1 + metric % 7) != 0) {
            continue;
        }
        struct ended_record *r = &records[n++];
        *r = (struct ended_record){.id = 1 + i, .index_created = 10 + pod * 37};
        r->time_first = is_ragged && i % 29 == 0 ? INT64_MIN : (int64_t)(i / 64 * 600011);
        r->time_last = is_ragged && i % 31 == 0 ? INT64_MAX : (int64_t)(i / 64 * 700001);
        buf_reset(&tags);
        put_pod_key(&tags, pod, metric);
        r->key = arena_copy(&arena, buf_bytes(&tags));
        if (is_ragged && i % 23 == 0) {
            tags_put(&tags, 4, bytes_str("not primary"));
        }
        r->tags = arena_copy(&arena, buf_bytes(&tags));
    }
    struct ended_image *image = ended_image_make(1, 0, false, records, n);
    buf_deinit(&tags);
    arena_deinit(&arena);
    mem_free(records);
    return image;
}

#endif
