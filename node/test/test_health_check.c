/* SPDX-License-Identifier: Apache-2.0 */
#include "node/alerts/health_check.h"
#include "testkit/test.h"

/* Expects the name of the only check that fires, or "". */
static void expect_alert(struct health_input *in, const char *metrics, const char *name)
{
    in->metrics = metrics;
    for (size_t i = 0; i < health_check_count; i++) {
        struct sightings seen = {0};
        health_check_run(&health_checks[i], in, &seen);
        EXPECT_UINT(seen.count, strcmp(health_checks[i].name, name) == 0);
        sightings_deinit(&seen);
    }
}

TEST(health_check, thresholds_and_conditions_choose_the_alert)
{
    struct health_input in = {0};
    expect_alert(&in, "\ntidemark_has_leader 0\ntidemark_read_replica 0\n", "TidemarkNoLeader");
    expect_alert(&in, "\ntidemark_has_leader 0\ntidemark_stalled 1\ntidemark_read_replica 1\n",
                 "TidemarkReadReplicaBehind");
    expect_alert(
        &in, "\n# tidemark_series_active 1\ntidemark_series_limit 10\ntidemark_series_active 9\n",
        "TidemarkManySeries");
    expect_alert(&in, "\nprocess_open_fds 9\nprocess_max_fds 0\n", "");
    expect_alert(
        &in, "\ntime() 99999\ntidemark_backup_timestamp_seconds 0\ntidemark_cluster_version 4\n",
        "TidemarkBackupOld");
}

TEST(health_check, the_growth_of_a_counter_fires_for_its_window)
{
    static const char lost[] = "\ntidemark_write_account_total{outcome=\"lost\",reason=\"x\"} 2\n";
    struct health_input in = {0};
    expect_alert(&in, lost, "TidemarkRecordsLost");
    in.now_ms = 899999;
    expect_alert(&in, lost, "TidemarkRecordsLost");
    in.now_ms++;
    expect_alert(&in, lost, "");
    mem_free(in.counters);
}
