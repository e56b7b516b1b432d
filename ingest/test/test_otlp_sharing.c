/* SPDX-License-Identifier: Apache-2.0 */
/* Which sequences of resources count as sharing a series. */
#include "ingest/otlp/otlp_sharing.h"

#include "ingest/metrics/series_notes.h"
#include "ingest/test/metric_rows.h"
#include "testkit/test.h"

/* Each letter is a sample of that resource. */
static uint64_t count_shared(const char *resources, int64_t step_ms)
{
    struct series_notes notes = {0};
    struct metric_write w = {.notes = &notes};
    for (size_t i = 0; resources[i] != '\0'; i++) {
        METRIC_ROWS_BEGIN(&w, "__name__", "m");
        metric_write_add_sample(&w, (int64_t)i * step_ms, 0);
        otlp_sharing_check(&w, METRIC_TABLE_SAMPLES, i, (uint8_t)resources[i]);
    }
    uint64_t count = metric_write_count(&w, WRITE_REASON_RESOURCES_SHARE_SERIES);
    metric_write_deinit(&w);
    series_notes_deinit(&notes);
    return count;
}

TEST(otlp_sharing, restarts_and_repeats_are_no_sharing)
{
    EXPECT_UINT(count_shared("aabbcc", 10000), 0);
    EXPECT_UINT(count_shared("aaa", 0), 0);
}

TEST(otlp_sharing, resources_that_overlap_or_take_turns_are_counted)
{
    EXPECT_UINT(count_shared("ab", 0), 1);
    EXPECT_UINT(count_shared("abab", 10000), 2);
    EXPECT_UINT(count_shared("aabbaa", 10000), 1);
    EXPECT_UINT(count_shared("abcabc", 10000), 4);
}
