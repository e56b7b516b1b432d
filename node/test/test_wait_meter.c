/* SPDX-License-Identifier: Apache-2.0 */
/* The delay of an interval, and the history of a peer's delays. */
#include "node/cluster/wait_meter.h"
#include "testkit/test.h"

TEST(wait_meter, one_hiccup_among_many_short_waits_counts_little)
{
    struct wait_meter w = {0};
    for (unsigned i = 0; i < 440; i++) {
        wait_meter_add(&w, 1);
    }
    wait_meter_add(&w, 60);
    EXPECT(wait_meter_close(&w, 500));
    EXPECT_UINT(w.delay_ms, 8);
}

TEST(wait_meter, a_single_wait_counts_in_full_and_stands_while_nothing_waits)
{
    struct wait_meter w = {0};
    wait_meter_follow(&w, 8, 7, 100);
    wait_meter_follow(&w, 8, 8, 400);
    EXPECT(wait_meter_close(&w, 500));
    EXPECT_UINT(w.delay_ms, 300);
    EXPECT(!wait_meter_close(&w, 500 + WAIT_METER_MEMORY_MS));
    EXPECT_UINT(w.delay_ms, 300);
    EXPECT(!wait_meter_close(&w, 1000 + WAIT_METER_MEMORY_MS));
    EXPECT_UINT(w.delay_ms, 0);
}

TEST(wait_meter, an_unfinished_wait_raises_the_delay_and_never_lowers_it)
{
    struct wait_meter w = {0};
    wait_meter_add(&w, 300);
    EXPECT(wait_meter_close(&w, 500));
    wait_meter_follow(&w, 8, 7, 990);
    EXPECT(wait_meter_close(&w, 1000));
    EXPECT_UINT(w.delay_ms, 300);
    wait_meter_follow(&w, 20, 7, 1200);
    EXPECT(wait_meter_close(&w, 1500));
    EXPECT_UINT(w.delay_ms, 510);
}

TEST(wait_meter, a_wait_for_a_replaced_entry_ends)
{
    struct wait_meter w = {0};
    wait_meter_follow(&w, 9, 7, 0);
    wait_meter_follow(&w, 7, 7, 10);
    EXPECT(wait_meter_close(&w, 5000));
    EXPECT_UINT(w.delay_ms, 10);
}

TEST(wait_meter, a_history_gives_the_peak_of_a_span_and_forgets_older_reports)
{
    struct delay_history h = {0};
    delay_history_add(&h, 7000, 10000);
    delay_history_add(&h, 5, 10100);
    delay_history_add(&h, 2, 12000);
    EXPECT_UINT(delay_history_peak_ms(&h, 1500), 2);
    EXPECT_UINT(delay_history_peak_ms(&h, 2000), 7000);
    delay_history_add(&h, 3, 12000 + (DELAY_HISTORY_SLOTS * DELAY_HISTORY_SLOT_MS));
    EXPECT_UINT(delay_history_peak_ms(&h, UINT32_MAX), 3);
    delay_history_add(&h, UINT64_MAX, 100000);
    EXPECT_UINT(delay_history_peak_ms(&h, 0), WAIT_METER_DELAY_MS_MAX);
}
