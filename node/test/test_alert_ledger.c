/* SPDX-License-Identifier: Apache-2.0 */
#include "node/test/alert_fixture.h"

TEST(alert_ledger, only_transitions_are_changes)
{
    static const struct {
        const char *seen;
        int64_t now_ms;
        enum alert_phase phase;
        size_t changes;
    } runs[] = {
        {"a", 100, ALERT_PENDING, 1}, {"a", 109, ALERT_PENDING, 0}, {"a", 110, ALERT_FIRING, 1},
        {"a", 111, ALERT_FIRING, 0},  {"", 112, ALERT_FIRING, 1},   {"a", 113, ALERT_FIRING, 1},
        {"", 120, ALERT_FIRING, 1},   {"", 124, ALERT_FIRING, 0},   {"", 125, ALERT_RESOLVED, 1}};
    struct alert_fixture f;
    alert_fixture_init(&f);
    f.source.for_ms = 10;
    f.source.keep_ms = 5;
    for (size_t i = 0; i < SQL_COUNT(runs); i++) {
        alert_fixture_see(&f, runs[i].seen, runs[i].now_ms);
        EXPECT_UINT(TAILQ_FIRST(&f.ledger.alerts)->phase, runs[i].phase);
        EXPECT_UINT(alert_fixture_commit(&f), runs[i].changes);
    }
    alert_fixture_deinit(&f);
}

TEST(alert_ledger, an_undelivered_alert_is_counted_and_dropped_after_a_day)
{
    struct alert_fixture f;
    alert_fixture_init(&f);
    alert_fixture_see(&f, "ab", 1);
    alert_fixture_see(&f, "b", 2);
    alert_ledger_sweep(&f.ledger, 2 + ALERT_RETRY_MS);
    EXPECT_UINT(f.ledger.dropped_count, 0);
    alert_ledger_sweep(&f.ledger, 3 + ALERT_RETRY_MS);
    EXPECT_UINT(f.ledger.dropped_count, 1);
    EXPECT_UINT(f.ledger.resolved_size, 0);
    alert_fixture_deinit(&f);
}

TEST(alert_ledger, active_and_waiting_alerts_are_bounded)
{
    struct alert_fixture f;
    struct sightings seen = {0};
    struct buf large = {0};
    alert_fixture_init(&f);
    buf_put_zeros(&large, ALERTS_ACTIVE_SIZE_MAX / 2);
    sightings_add(&seen,
                  (struct sighting){.labels = bytes_str("\1x\1y"), .detail = buf_bytes(&large)});
    for (uint64_t i = 0; i < 2; i++) {
        alert_ledger_update(&f.ledger, &f.set, &f.source, &seen, 1);
        EXPECT(alert_ledger_fits(&f.ledger, &f.set, &seen));
        EXPECT(!alert_ledger_fits(&f.ledger, &(struct alert_set){0}, &seen));
        alert_fixture_see(&f, "", 1);
        alert_ledger_sweep(&f.ledger, 1);
        EXPECT_UINT(f.ledger.dropped_count, i);
    }
    sightings_deinit(&seen);
    buf_deinit(&large);
    alert_fixture_deinit(&f);
}
