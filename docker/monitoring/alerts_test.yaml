# SPDX-License-Identifier: Apache-2.0
# Unit tests of alerts.yaml for "promtool test rules". Each rule must fire for the instances
# "bad" and "worse", and stay silent for "good". Series have one sample a minute.
rule_files: [alerts.yaml]
evaluation_interval: 1m
tests:
  # A node that stays down, but not a quick restart or another job.
  - interval: 1m
    input_series:
      - {series: 'up{job="tidemark", instance="bad"}', values: 0x5}
      - {series: 'up{job="tidemark", instance="good"}', values: 1 1 1 0 1 1}
      - {series: 'up{job="other", instance="other"}', values: 0x5}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="TidemarkDown", instance="bad"}', value: 1}

  # A read replica that is down or behind is only a warning. One that was promoted is a voter.
  - interval: 1m
    input_series:
      - {series: 'up{job="tidemark", instance="bad"}', values: 1 0x30}
      - {series: 'tidemark_read_replica{job="tidemark", instance="bad"}', values: 1 stale}
      - {series: 'up{job="tidemark", instance="promoted"}', values: 1 1 0x29}
      - {series: 'tidemark_read_replica{job="tidemark", instance="promoted"}', values: 1 0 stale}
      - {series: 'tidemark_read_replica{instance="worse"}', values: 1x30}
      - {series: 'tidemark_has_leader{instance="worse"}', values: 0x30}
      - {series: 'tidemark_stalled{instance="worse"}', values: 1x30}
      - {series: 'tidemark_disk_full{instance="worse"}', values: 1x30}
      - {series: 'tidemark_read_replica{instance="good"}', values: 1x30}
      - {series: 'tidemark_has_leader{instance="good"}', values: 1x30}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="TidemarkReadReplicaDown", instance="bad"}', value: 1}
          - {labels: '{alertname="TidemarkReadReplicaBehind", instance="worse"}', value: 1}
          - {labels: '{alertname="TidemarkDown", instance="promoted"}', value: 1}

  # A lasting loss of the leader, but not an election.
  - interval: 1m
    input_series:
      - {series: 'tidemark_has_leader{instance="bad"}', values: 1 0x4}
      - {series: 'tidemark_has_leader{instance="good"}', values: 1 1 1 0 1}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="TidemarkNoLeader", instance="bad"}', value: 1}

  # Ten unhealthy minutes, but not five.
  - interval: 1m
    input_series:
      - {series: 'tidemark_healthy{instance="bad"}', values: 0x12}
      - {series: 'tidemark_healthy{instance="good"}', values: 1x5 0x6}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 11m
        exp_samples:
          - {labels: '{alertname="TidemarkUnhealthy", instance="bad"}', value: 1}

  # A contradiction, at once.
  - interval: 1m
    input_series:
      - {series: 'tidemark_contradiction{instance="bad"}', values: 0 1}
      - {series: 'tidemark_contradiction{instance="good"}', values: 0 0}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples:
          - {labels: '{alertname="TidemarkContradiction", instance="bad"}', value: 1}

  # A start that has dropped records, at once.
  - interval: 1m
    input_series:
      - {series: 'tidemark_writes_lost{instance="bad"}', values: 0 1}
      - {series: 'tidemark_writes_lost{instance="good"}', values: 0 0}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples:
          - {labels: '{alertname="TidemarkWritesLost", instance="bad"}', value: 1}

  # A fenced node, at once.
  - interval: 1m
    input_series:
      - {series: 'tidemark_fenced{instance="bad"}', values: 0 1}
      - {series: 'tidemark_fenced{instance="good"}', values: 0 0}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples:
          - {labels: '{alertname="TidemarkFenced", instance="bad"}', value: 1}

  # Clocks that stay wrong.
  - interval: 1m
    input_series:
      - {series: 'tidemark_clock_held_seconds{instance="bad"}', values: 0 7200 7200 7200}
      - {series: 'tidemark_clock_held_seconds{instance="good"}', values: 0 7200 0 7200}
      - {series: 'tidemark_clock_behind_log_seconds{instance="bad"}', values: 0 7200 7200 7200}
      - {series: 'tidemark_clock_behind_log_seconds{instance="good"}', values: 0 7200 0 7200}
      - {series: 'tidemark_clock_skew_seconds{instance="bad"}', values: 0 7200 7200 7200}
      - {series: 'tidemark_clock_skew_seconds{instance="good"}', values: 0 7200 0 7200}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="TidemarkClockHeld", instance="bad"}', value: 1}
          - {labels: '{alertname="TidemarkClockBehindLog", instance="bad"}', value: 1}
          - {labels: '{alertname="TidemarkClockSkew", instance="bad"}', value: 1}

  # A follower that stays stalled.
  - interval: 1m
    input_series:
      - {series: 'tidemark_stalled{instance="bad"}', values: 1x3}
      - {series: 'tidemark_stalled{instance="good"}', values: 0 0 1 0}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="TidemarkFollowerStalled", instance="bad"}', value: 1}

  # A large lag, but not a small one.
  - interval: 1m
    input_series:
      - {series: 'tidemark_commit_index{instance="bad"}', values: 0+9000x10}
      - {series: 'tidemark_applied_index{instance="bad"}', values: 0+1000x10}
      - {series: 'tidemark_commit_index{instance="good"}', values: 500+9000x10}
      - {series: 'tidemark_applied_index{instance="good"}', values: 0+9000x10}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="TidemarkApplyLag", instance="bad"}', value: 1}

  # Many elections, but not one jump of the term, and not the 0 of a node that starts.
  - interval: 1m
    input_series:
      - {series: 'tidemark_raft_term{instance="bad"}', values: 1+1x10}
      - {series: 'tidemark_raft_term{instance="good"}', values: 1x4 40x5}
      - {series: 'tidemark_raft_term{instance="upgraded"}', values: 1 0 2 2 0 3 0 4x3}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="TidemarkFrequentElections", instance="bad"}', value: 1}

  # Repeated restarts, but not one, and not the checkpoints that release 0.2.0 counts as starts.
  - interval: 1m
    input_series:
      - {series: 'process_start_time_seconds{job="tidemark", instance="bad"}', values: 0+60x5}
      - {series: 'process_start_time_seconds{job="tidemark", instance="good"}', values: 7 7 100x3}
      - {series: 'tidemark_starts_total{job="tidemark", instance="good"}', values: 7+1x5}
      - {series: 'process_start_time_seconds{job="other", instance="other"}', values: 0+60x5}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="TidemarkRestarting", instance="bad"}', value: 1}

  # A disk that stays full.
  - interval: 1m
    input_series:
      - {series: 'tidemark_disk_full{instance="bad"}', values: 1x3}
      - {series: 'tidemark_disk_full{instance="good"}', values: 0 0 1 0}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="TidemarkDiskFull", instance="bad"}', value: 1}

  # Free space that lasts for hours, but not for a week, and not after one large import.
  - interval: 1m
    input_series:
      - {series: 'tidemark_disk_free_bytes{instance="bad"}', values: 10000-10x70}
      - {series: 'tidemark_disk_free_bytes{instance="good"}', values: 10000-1x70}
      - {series: 'tidemark_disk_free_bytes{instance="imported"}', values: 10000x3 5000x70}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 70m
        exp_samples:
          - {labels: '{alertname="TidemarkDiskFilling", instance="bad"}', value: 1}

  # A tenth of the syncs is slow, but not a thousandth, and not all of them in the bucket below.
  - interval: 1m
    input_series:
      - {series: 'tidemark_log_sync_seconds_bucket{instance="bad", le="0.131072"}', values: 0+900x15}
      - {series: 'tidemark_log_sync_seconds_bucket{instance="bad", le="0.524288"}', values: 0+1000x15}
      - {series: 'tidemark_log_sync_seconds_bucket{instance="bad", le="+Inf"}', values: 0+1000x15}
      - {series: 'tidemark_log_sync_seconds_bucket{instance="good", le="0.131072"}', values: 0+999x15}
      - {series: 'tidemark_log_sync_seconds_bucket{instance="good", le="0.524288"}', values: 0+1000x15}
      - {series: 'tidemark_log_sync_seconds_bucket{instance="good", le="+Inf"}', values: 0+1000x15}
      - {series: 'tidemark_log_sync_seconds_bucket{instance="fair", le="0.065536"}', values: 0x15}
      - {series: 'tidemark_log_sync_seconds_bucket{instance="fair", le="0.131072"}', values: 0+1000x15}
      - {series: 'tidemark_log_sync_seconds_bucket{instance="fair", le="+Inf"}', values: 0+1000x15}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="TidemarkSlowDisk", instance="bad"}', value: 1}

  # A node that is slow for a few seconds is no alert.
  - interval: 10s
    input_series:
      - {series: 'tidemark_slow{instance="bad", cause="disk"}', values: 1x12}
      - {series: 'tidemark_slow{instance="good", cause="disk"}', values: 0x11 1}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="TidemarkSlowNode", instance="bad"}', value: 1}

  # New corruption of a log or a part, also if it is found at a start. Old corruption is no alert,
  # even if the scrapes of an hour ago failed.
  - interval: 1m
    input_series:
      - {series: 'tidemark_log_holes_found_total{instance="bad", log="raft"}', values: 0x80 2x10}
      - {series: 'tidemark_parts_damaged_total{instance="worse"}', values: 0x80 1x10}
      - {series: 'tidemark_log_holes_found_total{instance="new-log", log="raft"}', values: _x80 3x10}
      - {series: 'tidemark_parts_damaged_total{instance="new-part"}', values: _x80 3x10}
      - {series: 'tidemark_parts_damaged_total{instance="again"}', values: 1x90}
      - {series: 'process_start_time_seconds{instance="again"}', values: 0x80 4800x10}
      - {series: 'tidemark_parts_damaged_total{instance="good"}', values: 4x10 _x30 4x50}
      - {series: 'process_start_time_seconds{instance="good"}', values: 0x90}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 85m
        exp_samples:
          - {labels: '{alertname="TidemarkCorruptionFound", instance="bad"}', value: 1}
          - {labels: '{alertname="TidemarkCorruptionFound", instance="worse"}', value: 1}
          - {labels: '{alertname="TidemarkCorruptionFound", instance="new-log"}', value: 1}
          - {labels: '{alertname="TidemarkCorruptionFound", instance="new-part"}', value: 1}
          - {labels: '{alertname="TidemarkCorruptionFound", instance="again"}', value: 1}

  # Corruption that stays, but not a repair in progress.
  - interval: 1m
    input_series:
      - {series: 'tidemark_log_holes{instance="bad"}', values: 3x11}
      - {series: 'tidemark_parts_waiting{instance="worse"}', values: 1x11}
      - {series: 'tidemark_parts_waiting{instance="good"}', values: 0x8 1x2}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 11m
        exp_samples:
          - {labels: '{alertname="TidemarkCorruptionUnrepaired", instance="bad"}', value: 1}
          - {labels: '{alertname="TidemarkCorruptionUnrepaired", instance="worse"}', value: 1}

  # An archive that fails and one that falls behind, but not one that was turned off.
  - interval: 1m
    input_series:
      - {series: 'tidemark_archive_failing{instance="bad"}', values: 1x4}
      - {series: 'tidemark_archive_failing{instance="good"}', values: 1 0x3}
      - {series: 'tidemark_archive_waiting_bytes{instance="slow"}', values: 600x4}
      - {series: 'tidemark_archive_keep_bytes{instance="slow"}', values: 1000x4}
      - {series: 'tidemark_archive_failing{instance="off"}', values: 1x4}
      - {series: 'tidemark_archive_on{instance="off"}', values: 0x4}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples:
          - {labels: '{alertname="TidemarkArchiveFailing", instance="bad"}', value: 1}
          - {labels: '{alertname="TidemarkArchiveFailing", instance="slow"}', value: 1}

  # A new gap, also in a new series, but not an old gap that a new member has just learned of.
  - interval: 1m
    input_series:
      - {series: 'tidemark_archive_gap_timestamp_seconds{instance="bad"}', values: 0x80 4800x10}
      - {series: 'tidemark_archive_gap_timestamp_seconds{instance="worse"}', values: _x82 4800x10}
      - {series: 'tidemark_archive_gap_timestamp_seconds{instance="good"}', values: 0x80 77x10}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 85m
        exp_samples:
          - {labels: '{alertname="TidemarkArchiveGap", instance="bad"}', value: 1}
          - {labels: '{alertname="TidemarkArchiveGap", instance="worse"}', value: 1}

  # Protections that are off, but not an archive that nobody has set up.
  - interval: 1m
    input_series:
      - {series: 'tidemark_recovery_point_seconds{instance="bad"}', values: 61x70}
      - {series: 'tidemark_read_replica{instance="bad"}', values: 1x70}
      - {series: 'tidemark_recovery_point_seconds{instance="good"}', values: 2x70}
      - {series: 'tidemark_read_replica{instance="good"}', values: 1x70}
      - {series: 'tidemark_voters_empty{instance="bad"}', values: 2x70}
      - {series: 'tidemark_voters_empty{instance="good"}', values: 1x70}
      - {series: 'tidemark_has_leader{instance="good"}', values: 1x70}
      - {series: 'tidemark_sole_voter{instance="bad"}', values: 1x70}
      - {series: 'tidemark_sole_voter{instance="good"}', values: 0x70}
      - {series: 'tidemark_unsynced{instance="bad"}', values: 1x70}
      - {series: 'tidemark_unsynced{instance="good"}', values: 0x70}
      - {series: 'tidemark_archive_on{instance="bad"}', values: 0x70}
      - {series: 'tidemark_archive_configured{instance="bad"}', values: 1x70}
      - {series: 'tidemark_archive_on{instance="worse"}', values: 1x70}
      - {series: 'tidemark_archive_timeout_seconds{instance="worse"}', values: 0x70}
      - {series: 'tidemark_archive_on{instance="good"}', values: 0x70}
      - {series: 'tidemark_archive_configured{instance="good"}', values: 0x70}
      - {series: 'tidemark_archive_timeout_seconds{instance="good"}', values: 0x70}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 65m
        exp_samples:
          - {labels: '{alertname="TidemarkRecoveryPointOld", instance="bad"}', value: 1}
          - {labels: '{alertname="TidemarkVoterEmpty", instance="bad"}', value: 1}
          - {labels: '{alertname="TidemarkSoleVoter", instance="bad"}', value: 1}
          - {labels: '{alertname="TidemarkUnsynced", instance="bad"}', value: 1}
          - {labels: '{alertname="TidemarkArchiveOff", instance="bad"}', value: 1}
          - {labels: '{alertname="TidemarkArchiveUntimed", instance="worse"}', value: 1}

  # A replication slot that has lost changes.
  - interval: 1m
    input_series:
      - {series: 'tidemark_slots_lost{instance="bad"}', values: 0 1}
      - {series: 'tidemark_slots_lost{instance="good"}', values: 0 0}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples:
          - {labels: '{alertname="TidemarkSlotLost", instance="bad"}', value: 1}

  # A lasting outage of the store, damage that is not repaired, and a copy of the cluster.
  - interval: 1m
    input_series:
      - {series: 'tidemark_tier_failing_seconds{instance="bad"}', values: 0+60x6}
      - {series: 'tidemark_tier_failing_seconds{instance="good"}', values: 0 60 120 0 60 120 180}
      - {series: 'tidemark_tier_damaged_parts{instance="bad"}', values: 1x6}
      - {series: 'tidemark_tier_damaged_parts{instance="good"}', values: 1 1 0 0 0 0 1}
      - {series: 'tidemark_tier_foreign_claims{instance="bad"}', values: 0x5 1}
      - {series: 'tidemark_tier_foreign_claims{instance="good"}', values: 0x6}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="TidemarkObjectStoreFailing", instance="bad"}', value: 1}
          - {labels: '{alertname="TidemarkColdPartDamaged", instance="bad"}', value: 1}
          - {labels: '{alertname="TidemarkForeignClaim", instance="bad"}', value: 1}

  # Cooling that is blocked for half an hour, but deleting only after a day without a break.
  - interval: 1m
    input_series:
      - {series: 'tidemark_tier_blocked{instance="bad", work="cooling"}', values: 1x40 0x1440}
      - {series: 'tidemark_tier_blocked{instance="worse", work="deleting"}', values: 1x1480}
      - {series: 'tidemark_tier_blocked{instance="good", work="deleting"}', values: 1x700 0 1x780}
      - {series: 'tidemark_tier_blocked{instance="good", work="cooling"}', values: 0x20 1x20 0x1440}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - {labels: '{alertname="TidemarkTieringBlocked", instance="bad"}', value: 1}
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 1475m
        exp_samples:
          - {labels: '{alertname="TidemarkTieringBlocked", instance="worse"}', value: 1}

  # Series near their limit, near the memory budget, and without a known budget.
  - interval: 1m
    input_series:
      - {series: 'tidemark_series_active{instance="many"}', values: 90x6}
      - {series: 'tidemark_series_limit{instance="many"}', values: 100x6}
      - {series: 'tidemark_series_memory_bytes{instance="large"}', values: 90x6}
      - {series: 'tidemark_series_memory_limit_bytes{instance="large"}', values: 100x6}
      - {series: 'tidemark_series_memory_bytes{instance="good"}', values: 90x6}
      - {series: 'tidemark_series_memory_limit_bytes{instance="good"}', values: 0x6}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="TidemarkManySeries", instance="many"}', value: 1}
          - {labels: '{alertname="TidemarkManySeries", instance="large"}', value: 1}

  # A materialized view that holds up expiry, and one that does so only briefly.
  - interval: 1m
    input_series:
      - {series: 'tidemark_view_expiry_delay_seconds{instance="bad", view="d.v"}', values: 3700+60x6}
      - {series: 'tidemark_view_expiry_delay_seconds{instance="good", view="d.v"}', values: 0+60x6}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="TidemarkExpiryDelayed", instance="bad"}', value: 1}

  # A backup that is 28 hours old, none at all, a recent one, and a cluster that records none.
  - interval: 4m
    input_series:
      - {series: 'tidemark_backup_timestamp_seconds{instance="old"}', values: 60x425}
      - {series: 'tidemark_backup_timestamp_seconds{instance="none"}', values: 0x425}
      - {series: 'tidemark_backup_timestamp_seconds{instance="good"}', values: 60x360 86400x64}
      - {series: 'tidemark_backup_timestamp_seconds{instance="upgraded"}', values: 0x425}
      - {series: 'tidemark_cluster_version{instance="old"}', values: 4x425}
      - {series: 'tidemark_cluster_version{instance="none"}', values: 4x425}
      - {series: 'tidemark_cluster_version{instance="good"}', values: 4x425}
      - {series: 'tidemark_cluster_version{instance="upgraded"}', values: 3x425}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 28h
        exp_samples:
          - {labels: '{alertname="TidemarkBackupOld", instance="old"}', value: 1}
          - {labels: '{alertname="TidemarkBackupOld", instance="none"}', value: 1}

  # Lost records, the duplicates of a pair, and requests that fail once or all the time.
  - interval: 1m
    input_series:
      - {series: 'tidemark_write_account_total{instance="bad", outcome="lost"}', values: 0x10 3x10}
      - {series: 'tidemark_write_account_total{instance="bad", outcome="failed"}', values: 0+1x20}
      - {series: 'tidemark_write_account_total{instance="good", outcome="lost"}', values: 3x20}
      - {series: 'tidemark_write_account_total{instance="good", outcome="duplicate"}', values: 0+9x20}
      - {series: 'tidemark_write_account_total{instance="good", outcome="failed"}', values: 0x17 1x3}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="TidemarkRecordsLost", instance="bad"}', value: 1}
          - {labels: '{alertname="TidemarkWritesRefused", instance="bad"}', value: 1}

  # Nearly all file descriptors in use.
  - interval: 1m
    input_series:
      - {series: 'process_open_fds{job="tidemark", instance="bad"}', values: 900x6}
      - {series: 'process_max_fds{job="tidemark", instance="bad"}', values: 1024x6}
      - {series: 'process_open_fds{job="tidemark", instance="good"}', values: 500x6}
      - {series: 'process_max_fds{job="tidemark", instance="good"}', values: 1024x6}
      - {series: 'process_open_fds{job="tidemark", instance="unknown"}', values: 500x6}
      - {series: 'process_max_fds{job="tidemark", instance="unknown"}', values: 0x6}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="TidemarkFileLimit", instance="bad"}', value: 1}

  # Certificates with 29 and 31 days left, and one of 90 days that is about to be renewed.
  - interval: 1m
    input_series:
      - {series: 'tidemark_certificate_expiry_timestamp_seconds{instance="bad"}', values: 2505600x2}
      - {series: 'tidemark_certificate_expiry_timestamp_seconds{instance="good"}', values: 2678400x2}
      - {series: 'tidemark_certificate_expiry_timestamp_seconds{instance="short"}', values: 2505600x2}
      - {series: 'tidemark_certificate_expiring{instance="short"}', values: 0x2}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="TidemarkCertificateExpiring", instance="bad"}', value: 1}

  - interval: 1m
    input_series:
      - {series: 'tidemark_rules_failing{instance="bad"}', values: 1+1x20}
      - {series: 'tidemark_rules_failing{instance="good"}', values: 0x20}
      - {series: 'tidemark_rule_runs_missed_total{instance="bad"}', values: 1+1x20}
      - {series: 'tidemark_rule_runs_missed_total{instance="good"}', values: 0x20}
      - {series: 'tidemark_rule_store_failing{instance="bad"}', values: 1+1x20}
      - {series: 'tidemark_rule_store_failing{instance="good"}', values: 0x20}
      - {series: 'tidemark_receivers_failing{instance="bad"}', values: 1+1x20}
      - {series: 'tidemark_receivers_failing{instance="good"}', values: 0x20}
      - {series: 'tidemark_receivers_differ{instance="bad"}', values: 1+1x20}
      - {series: 'tidemark_receivers_differ{instance="good"}', values: 0x20}
      - {series: 'tidemark_notifications_dropped_total{instance="bad"}', values: 1+1x20}
      - {series: 'tidemark_notifications_dropped_total{instance="good"}', values: 0x20}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="TidemarkRuleFailing", instance="bad"}', value: 1}
          - {labels: '{alertname="TidemarkRuleRunsMissed", instance="bad"}', value: 1}
          - {labels: '{alertname="TidemarkRuleStoreFailing", instance="bad"}', value: 1}
          - {labels: '{alertname="TidemarkReceiverFailing", instance="bad"}', value: 1}
          - {labels: '{alertname="TidemarkReceiversDiffer", instance="bad"}', value: 1}
          - {labels: '{alertname="TidemarkNotificationsDropped", instance="bad"}', value: 1}
