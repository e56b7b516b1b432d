# SPDX-License-Identifier: Apache-2.0
# Prometheus alert rules for nodes that are scraped under the job name "tidemark".
# The nodes make the same checks themselves. Where they cannot compute a rule's expression, a
# comment "node:" gives theirs. After a change, run scripts/generate/health-checks, and
# promtool test rules alerts_test.yaml
#
# A comment "doctor:" gives the rule's rank in "tidemark doctor", where the lowest comes first: 1xx
# data at risk, 2xx unavailable, 3xx protection off, 4xx other. Rank a cause before its effects.
# Without one, a critical rule has 199 and any other 499. A "silent" check raises no alert on a node.
groups:
  - name: tidemark
    rules:
      # A node that is down exports nothing, so its last report tells whether it is a read replica.
      - alert: TidemarkDown
        # doctor: 230
        # node: peer_down == 1
        expr: >-
          up{job="tidemark"} == 0
          unless on (job, instance) last_over_time(tidemark_read_replica[7d]) == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot be reached"
          description: >-
            The node is down, or it is reading its logs at startup. Check its log. If most voters
            are lost, see "tidemark help recover".

      - alert: TidemarkNoLeader
        # doctor: 220
        expr: tidemark_has_leader == 0 unless tidemark_read_replica == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} knows no leader"
          description: >-
            The node accepts no writes. Check that a majority of the voters run and can reach each
            other. If the majority is lost, see "tidemark help recover".

      - alert: TidemarkUnhealthy
        # doctor: 290
        expr: tidemark_healthy == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is unhealthy"
          description: Run "tidemark status" to see the reason.

      - alert: TidemarkContradiction
        # doctor: 110
        expr: tidemark_contradiction == 1
        labels: {severity: critical}
        annotations:
          summary: The cluster contradicts the history of {{ $labels.instance }}
          description: >-
            Acknowledged writes may be missing. Follow "Two histories" in docs/lost-writes.md, then
            run "tidemark node acknowledge".

      - alert: TidemarkWritesLost
        # doctor: 115
        expr: tidemark_writes_lost == 1
        labels: {severity: critical}
        annotations:
          summary: A start or salvage of {{ $labels.instance }} has dropped data
          description: >-
            Acknowledged writes may be missing. Follow "Recovery modes" in docs/corruption.md, then
            run "tidemark node acknowledge".

      - alert: TidemarkFenced
        # doctor: 100
        expr: tidemark_fenced == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is fenced, because a recovery has replaced its cluster"
          description: >-
            It may have writes that the new cluster lacks. Fetch them as docs/disaster-recovery.md
            describes, then run "tidemark node rejoin".

      - alert: TidemarkClockHeld
        expr: tidemark_clock_held_seconds > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: The clock of {{ $labels.instance }} has jumped ahead
          description: >-
            Expiry does not follow the clock. Correct it, or run "SELECT accept_clock()" if it is
            right. See docs/reference/clocks.md.

      - alert: TidemarkClockBehindLog
        # doctor: 150
        expr: tidemark_clock_behind_log_seconds > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: The last commit time of {{ $labels.instance }} is in the future
          description: >-
            New rows may be dropped as expired. Correct the clock, or repair the times as
            docs/reference/clocks.md describes.

      - alert: TidemarkClockSkew
        expr: tidemark_clock_skew_seconds > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: The clock of {{ $labels.instance }} differs from the voters' median
          description: >-
            now() and rows without a time use this clock. Check NTP on all nodes.

      - alert: TidemarkFollowerStalled
        # doctor: 240
        expr: tidemark_stalled == 1 unless tidemark_read_replica == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} stores or applies no new log entries"
          description: The cluster has one replica less. Check the node's disk and its log.

      - alert: TidemarkReadReplicaDown
        # doctor: 330
        # node: peer_replica_down == 1
        expr: >-
          up{job="tidemark"} == 0
          and on (job, instance) last_over_time(tidemark_read_replica[7d]) == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: The read replica {{ $labels.instance }} cannot be reached
          description: The voters do not wait for it. Start it, and it catches up by itself.

      - alert: TidemarkReadReplicaBehind
        # doctor: 335
        expr: >-
          (tidemark_has_leader == 0 or tidemark_stalled == 1 or tidemark_disk_full == 1)
          and tidemark_read_replica == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: The read replica {{ $labels.instance }} gets no new changes
          description: >-
            It has no leader, is stalled or has a full disk. The voters do not wait for it. Run
            "tidemark status" to see the reason.

      - alert: TidemarkRecoveryPointOld
        # doctor: 340
        expr: tidemark_recovery_point_seconds > 60 and tidemark_read_replica == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The read replica {{ $labels.instance }} may lack more than a minute of writes"
          description: >-
            Those writes would be lost with the voters. Check the link to the leader, and the disk
            of the replica.

      - alert: TidemarkVoterEmpty
        # doctor: 120
        expr: tidemark_voters_empty > 0 unless tidemark_has_leader == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} finds that voters have come back without their data"
          description: >-
            They cannot vote. Start them on their old volumes. If those are lost, run "tidemark
            recover".

      - alert: TidemarkSoleVoter
        # doctor: 305
        expr: tidemark_sole_voter == 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is the only voter, although it has several peers"
          description: >-
            An acknowledged write may be on one disk only. Add voters as in docs/membership.md, or
            remove --peers.

      - alert: TidemarkUnsynced
        # doctor: 310
        expr: tidemark_unsynced == 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} acknowledges writes without ever syncing a log"
          description: >-
            A power failure can lose them. Set fsync to on, and ts.wal.wal_level to 1 or 3.

      - alert: TidemarkApplyLag
        expr: tidemark_commit_index - tidemark_applied_index > 10000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value }} committed entries left to apply"
          description: The node is slower than the write load. Check its CPU and its disk.

      # A node reports the term 0 while it starts.
      - alert: TidemarkFrequentElections
        # node: none
        expr: changes((tidemark_raft_term > 0)[1h:]) > 5
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} saw at least {{ $value }} elections in one hour"
          description: Each election pauses writes. Check the network and the disk latency.

      - alert: TidemarkRestarting
        # node: none
        expr: changes(process_start_time_seconds{job="tidemark"}[30m]) > 2
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} restarted {{ $value }} times in 30 minutes"
          description: The last log line before each exit gives the reason.

      - alert: TidemarkDiskFull
        # doctor: 210
        expr: tidemark_disk_full == 1 unless tidemark_read_replica == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The disk of {{ $labels.instance }} is full
          description: Writes are rejected or checkpoints wait. Free space or enlarge the volume.

      # The short range ends the alert when the growth has stopped, as after an import.
      - alert: TidemarkDiskFilling
        # node: none
        expr: >-
          predict_linear(tidemark_disk_free_bytes[6h], 24 * 3600) < 0
          and predict_linear(tidemark_disk_free_bytes[1h], 24 * 3600) < 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: The disk of {{ $labels.instance }} will be full within a day
          description: Enlarge the volume, shorten a retention or delete rows.

      - alert: TidemarkSlowNode
        expr: tidemark_slow == 1
        for: 20s
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is slow or stalled ({{ $labels.cause }})"
          description: Run "tidemark status" to see the delay. See docs/slow-nodes.md.

      # The threshold is the bound of a bucket. Inside a bucket, the quantile is only a guess.
      - alert: TidemarkSlowDisk
        # node: none
        expr: histogram_quantile(0.99, rate(tidemark_log_sync_seconds_bucket[5m])) > 0.131072
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Syncs of the {{ $labels.log }} log on {{ $labels.instance }} are slow"
          description: One sync in a hundred takes more than 131 ms. Commits wait for syncs.

      # increase() misses what a node finds before its first scrape, and most corruption is found at
      # startup. So a count above 0 also fires if its series or its process is new.
      - alert: TidemarkCorruptionFound
        # doctor: 410
        # node: increase(tidemark_log_holes_found_total[1h]) > 0
        # node: or increase(tidemark_parts_damaged_total[1h]) > 0
        expr: >-
          increase(tidemark_log_holes_found_total[1h]) > 0
          or increase(tidemark_parts_damaged_total[1h]) > 0
          or (tidemark_log_holes_found_total > 0
              unless last_over_time(tidemark_log_holes_found_total[1d] offset 1h))
          or (tidemark_parts_damaged_total > 0
              unless last_over_time(tidemark_parts_damaged_total[1d] offset 1h))
          or ((tidemark_log_holes_found_total > 0 or tidemark_parts_damaged_total > 0)
              and on (job, instance) time() - process_start_time_seconds < 3600)
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} found corrupt data"
          description: A node of a cluster repairs the data from its peers. Check the disk.

      - alert: TidemarkCorruptionUnrepaired
        # doctor: 130
        expr: tidemark_log_holes > 0 or tidemark_parts_waiting > 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot repair corrupt data"
          description: >-
            No reachable node has an intact copy. Start the nodes that are down, and see
            docs/corruption.md.

      # For a daily backup. A cluster without any has the timestamp 0, and one before version 4 records none.
      - alert: TidemarkBackupOld
        # doctor: 350
        expr: time() - tidemark_backup_timestamp_seconds > 26 * 3600 and tidemark_cluster_version >= 4
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} knows of no backup in the last 26 hours"
          description: >-
            Read the log of the job that runs tidemark backup, or schedule one as in docs/backup.md.

      - alert: TidemarkArchiveFailing
        # doctor: 315
        # node: tidemark_archive_failing == 1
        # node: or tidemark_archive_waiting_bytes / tidemark_archive_keep_bytes > 0.5
        # node: unless tidemark_archive_on == 0
        expr: >-
          (tidemark_archive_failing == 1
           or tidemark_archive_waiting_bytes > tidemark_archive_keep_bytes / 2)
          unless tidemark_archive_on == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} reports that the archive fails or falls behind"
          description: >-
            Run tidemark status for the reason. Beyond archive_keep_size the archive gets a gap.

      - alert: TidemarkArchiveOff
        # doctor: 320
        expr: tidemark_archive_on == 0 and tidemark_archive_configured == 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has a place for an archive, but the archive is off"
          description: >-
            Run "tidemark settings set archive_mode on", then make a new backup.

      - alert: TidemarkArchiveUntimed
        # doctor: 360
        expr: tidemark_archive_timeout_seconds == 0 and tidemark_archive_on == 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} archives a change only when its file is full"
          description: >-
            That can take days. Run "tidemark settings set archive_timeout 1min".

      - alert: TidemarkArchiveGap
        # doctor: 170
        expr: time() - (tidemark_archive_gap_timestamp_seconds > 0) < 3600
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} reports a gap in the archive"
          description: No restore can cross the gap. Repair the archive, then make a new backup.

      - alert: TidemarkObjectStoreFailing
        # doctor: 250
        expr: tidemark_tier_failing_seconds > 300
        labels: {severity: warning}
        annotations:
          summary: >-
            The requests of {{ $labels.instance }} to the object store have failed for
            {{ $value | humanizeDuration }}
          description: Cold rows cannot be read, and no part moves. Run tidemark status for the reason.

      # A backup or a stopped node blocks deleting, which only costs space in the bucket.
      - alert: TidemarkTieringBlocked
        # node: tidemark_tier_blocked{work="cooling"} == 1
        # node: or tidemark_tier_blocked{work="thawing"} == 1
        expr: >-
          tidemark_tier_blocked{work!="deleting"} == 1
          or (tidemark_tier_blocked offset 1d == 1 and min_over_time(tidemark_tier_blocked[1d]) == 1)
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} reports that {{ $labels.work }} is blocked"
          description: pg_stat_tier names the cause and what to do. See docs/tiering.md.

      - alert: TidemarkColdPartDamaged
        # doctor: 140
        expr: tidemark_tier_damaged_parts > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} reports {{ $value }} damaged parts in the object store"
          description: >-
            Objects are missing or corrupt. Check the bucket's lifecycle rules, and see
            docs/tiering.md.

      - alert: TidemarkForeignClaim
        # doctor: 160
        expr: tidemark_tier_foreign_claims > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} reports that a copy of this cluster uses the object store"
          description: >-
            Neither cluster deletes objects meanwhile. Stop the copy, then call
            tier_dismiss_claim(). See docs/tiering.md.

      - alert: TidemarkSlotLost
        # doctor: 430
        expr: tidemark_slots_lost > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} reports a replication slot that has lost changes"
          description: Run tidemark slot list. Create the slot again, and copy the tables.

      - alert: TidemarkManySeries
        # doctor: 450
        expr: >-
          tidemark_series_active / tidemark_series_limit > 0.8
          or tidemark_series_largest_table / tidemark_series_table_limit > 0.8
          or tidemark_series_memory_bytes / (tidemark_series_memory_limit_bytes > 0) > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is at {{ $value | humanizePercentage }} of a limit on series"
          description: SHOW CARDINALITY names the tables and tags. See docs/series.md.

      - alert: TidemarkRecordsLost
        # doctor: 420
        expr: increase(tidemark_write_account_total{outcome="lost"}[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has not stored some records ({{ $labels.reason }})"
          description: tidemark_write_account names the table and the cure. See docs/lost-records.md.

      # One mistyped INSERT is no alarm.
      - alert: TidemarkWritesRefused
        expr: increase(tidemark_write_account_total{outcome="failed"}[5m]) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps refusing whole writes ({{ $labels.reason }})"
          description: tidemark_write_account names the table and the cure. See docs/lost-records.md.

      - alert: TidemarkExpiryDelayed
        expr: tidemark_view_expiry_delay_seconds > 3600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.instance }} keeps rows {{ $value | humanizeDuration }} past their retention
            for the materialized view {{ $labels.view }}
          description: They expire when the view has stored their buckets. See docs/downsampling.md.

      - alert: TidemarkFileLimit
        expr: process_open_fds{job="tidemark"} / (process_max_fds{job="tidemark"} > 0) > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its open files"
          description: Raise the limit of open files, which is LimitNOFILE under systemd.

      # The node knows when the renewal of a short-lived certificate is not overdue yet.
      - alert: TidemarkCertificateExpiring
        # doctor: 400
        expr: >-
          tidemark_certificate_expiry_timestamp_seconds - time() < 30 * 86400
          unless tidemark_certificate_expiring == 0
        labels: {severity: warning}
        annotations:
          summary: >-
            The {{ $labels.certificate }} certificate of {{ $labels.instance }} expires in
            {{ $value | humanizeDuration }}
          description: After that, new connections fail. Renew it as docs/tls.md describes.

      - alert: TidemarkRuleFailing
        # doctor: 440
        # node: silent
        expr: tidemark_rules_failing > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value }} rules that fail"
          description: Their alerts neither fire nor resolve. SHOW RULES gives the errors.

      - alert: TidemarkRuleRunsMissed
        expr: increase(tidemark_rule_runs_missed_total[5m]) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps skipping runs of rules"
          description: SHOW RULES gives their durations. Narrow the slow ones, or run them less often.

      - alert: TidemarkRuleStoreFailing
        # doctor: 380
        expr: tidemark_rule_store_failing > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot load rules or commit alerts"
          description: The log message rule-store-failed gives the reason.

      - alert: TidemarkReceiverFailing
        # doctor: 370
        expr: tidemark_receivers_failing > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot deliver alerts"
          description: SHOW RECEIVERS names the receiver and the reason.

      - alert: TidemarkReceiversDiffer
        expr: tidemark_receivers_differ > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has other receivers than another voter"
          description: Give all nodes the same --webhook and --alertmanager options.

      - alert: TidemarkNotificationsDropped
        expr: increase(tidemark_notifications_dropped_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has given up undelivered alerts"
          description: A receiver has failed for a day, or too many alerts waited. See SHOW RECEIVERS.
