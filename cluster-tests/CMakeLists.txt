# SPDX-License-Identifier: Apache-2.0
# Real processes: tidemarkd, and tidemarkd-faulty, which loses all unsynced
# writes when it is killed. See README.md.
tidemark_component(NAME cluster-tests DEPS base io proto rpc testkit TEST_PROGRAMS tidemarkd)
target_compile_definitions(tidemark_cluster-tests PRIVATE
    _GNU_SOURCE "TEST_PROGRAM_DIR=\"${CMAKE_BINARY_DIR}/bin\"")
tidemark_program(NAME tidemarkd-faulty SOURCES driver/main_faulty.c DEPS node testkit)

# The library is driver/. Each C file of the other folders is a test program.
get_target_property(sources tidemark_cluster-tests SOURCES)
list(FILTER sources INCLUDE REGEX "^driver/")
set_property(TARGET tidemark_cluster-tests PROPERTY SOURCES ${sources})

include(harness/ClusterTests.cmake)

# Failover. The tests labelled cluster-core are in the quick tier. "-L cluster" finds them too.
cluster_c_test(cluster-tests.failover failover/failover.c SERIAL LABELS cluster-core measured)
cluster_c_test(cluster-tests.kill failover/kill.c SERIAL LABELS cluster measured)
cluster_c_test(life failover/life.c BUSY LONG LABELS cluster-core)
foreach(name pause disk restart settings levels members)
    cluster_c_test(cluster-tests.${name} failover/${name}.c SERIAL LABELS cluster measured)
endforeach()
foreach(name parts verify tail contradiction damage scrub salvage identity)
    cluster_c_test(cluster-tests.${name} failover/${name}.c BUSY)
endforeach()

# Replication
cluster_python_test(changes replication/changes.py BUSY SKIP_CODE)
cluster_python_test(distance replication/distance.py)
cluster_python_test(follower_waits replication/follower_waits.py)
cluster_python_test(read_replicas replication/read_replicas.py BUSY LONG SKIP_CODE)

# Operations
cluster_c_test(cluster-tests.address_space operations/address_space.c BUSY SKIP_TEXT)
cluster_c_test(cluster-tests.http operations/http.c BUSY)
cluster_c_test(cluster-tests.refuse operations/refuse.c BUSY)
cluster_python_test(memory_limits operations/memory_limits.py BUSY LONG SKIP_CODE
    ARGS ${TIDEMARK_SANITIZE})
cluster_python_test(memory_budget operations/memory_budget.py BUSY ARGS ${TIDEMARK_SANITIZE})
cluster_python_test(corrupt_reads operations/corrupt_reads.py BUSY SKIP_CODE)
cluster_python_test(descriptors operations/descriptors.py)
cluster_python_test(thread_names operations/thread_names.py)
cluster_python_test(durable_start operations/durable_start.py)
cluster_python_test(option_sources operations/option_sources.py)
cluster_python_test(shared_address operations/shared_address.py)
cluster_python_test(one_cluster operations/one_cluster.py)
cluster_python_test(doctor operations/doctor.py CLASSES Secured)
cluster_python_test(doctor operations/doctor.py LABELS nightly CLASSES Faults ThrottledLink)
cluster_python_test(drill operations/drill.py BUSY)
cluster_python_test(transfers operations/transfers.py BUSY SKIP_CODE)
cluster_python_test(transfers.full operations/transfers.py BUSY SKIP_CODE LABELS nightly
    ENVIRONMENT TIDEMARK_ROUNDS=full)
cluster_python_test(full_disk operations/full_disk.py SKIP_CODE
    CLASSES ClusterStatements Space StalledNode)
cluster_python_test(full_disk operations/full_disk.py SKIP_CODE LABELS nightly TIMEOUT 1800
    ENVIRONMENT TIDEMARK_ROUNDS=full CLASSES Statements ClusterSpace Log StalledFollower)
cluster_python_test(full_disk.snapshot operations/full_disk.py SKIP_CODE
    ARGS -k a_snapshot_that_does_not_fit)
cluster_python_test(hung_nodes operations/hung_nodes.py CLASSES Clients Secured)
cluster_python_test(sick_nodes operations/sick_nodes.py CLASSES AllDisks OneNode)
cluster_python_test(recover operations/recover.py CLASSES Small Mistakes)
cluster_python_test(recover operations/recover.py BUSY SKIP_TEXT LABELS cluster nightly
    CLASSES Protected Troubles Switch)
cluster_python_test(slow_clients operations/slow_clients.py CLASSES Readers Waiters)
cluster_python_test(slow_queries operations/slow_queries.py BUSY SKIP_CODE)
# libfaketime replaces the same calls as the sanitizers.
if(NOT TIDEMARK_SANITIZE)
    cluster_python_test(clocks.Guard operations/clocks.py LONG ARGS Guard)
    cluster_python_test(clocks.Repair operations/clocks.py BUSY LABELS cluster nightly
        ARGS Repair)
endif()

# Alerts.
cluster_python_test(alerts alerts/test_rules.py CLASSES Statements Failures)
cluster_python_test(alerts alerts/test_receivers.py CLASSES Receivers)
cluster_python_test(alerts alerts/test_rights.py CLASSES Rights)
cluster_python_test(alerts alerts/test_ends.py CLASSES Results Moves Senders)
cluster_python_test(alerts.judge alerts/judge.py LONG SKIP_CODE)
cluster_python_test(alerts alerts/test_faults.py CLASSES Failover)
cluster_python_test(alerts alerts/test_peers.py CLASSES Alertmanager)
cluster_python_test(alerts alerts/test_loading.py CLASSES Loading)
cluster_python_test(templates alerts/test_templates.py CLASSES Promtool Faults)
cluster_python_test(templates.many alerts/test_templates.py LABELS nightly TIMEOUT 1800
    ENVIRONMENT TIDEMARK_SEED=2 TIDEMARK_TEMPLATES=4000 ARGS Promtool)
cluster_python_test(alerts alerts/test_faults.py LABELS nightly CLASSES Disks Nodes)
cluster_python_test(alerts alerts/test_peers.py LABELS nightly CLASSES RuleFile)
if(NOT TIDEMARK_SANITIZE)
    cluster_python_test(alerts alerts/test_faults.py LABELS nightly CLASSES Clocks)
endif()

# Upgrades. The first test builds the last release, which takes minutes.
cluster_python_test(upgrade.0_6 upgrade/upgrade_0_6.py BUSY LONG SKIP_TEXT)
file(GLOB fixtures CONFIGURE_DEPENDS upgrade/golden/*.tar.xz)
foreach(fixture ${fixtures})
    string(REGEX REPLACE ".*/(.*)\\.tar\\.xz" "\\1" name "${fixture}")
    cluster_python_test(fixture.${name} upgrade/fixtures.py ARGS ${name})
endforeach()

# Backups and exports
cluster_python_test(archive backup/archive.py LONG TIMEOUT 300)
cluster_python_test(backup backup/backup.py TIMEOUT 300)
cluster_python_test(buckets backup/buckets.py LONG SKIP_TEXT)
cluster_python_test(long-text backup/long_text.py)
cluster_python_test(cloud-credentials backup/cloud_credentials.py)
cluster_python_test(export_import backup/export_import.py SKIP_CODE)
cluster_python_test(kept backup/kept.py CLASSES Standalone Cluster)
if(NOT TIDEMARK_SANITIZE)
    cluster_python_test(kept backup/kept.py LABELS nightly CLASSES Clock)
endif()
cluster_python_test(ordinary.recovery backup/ordinary_recovery.py)
cluster_python_test(parquet_readers backup/parquet_readers.py SKIP_CODE)
cluster_python_test(rehearsal backup/rehearsal.py CLASSES Directory)
cluster_python_test(rehearsal backup/rehearsal.py LABELS nightly CLASSES Bucket)
cluster_python_test(restore backup/restore_statement.py ARGS OneNode Corruption)
cluster_python_test(restore.rule backup/restore_rule.py ARGS Restart RestoredCluster)
cluster_python_test(restore.more backup/restore_statement.py BUSY LABELS cluster nightly
    CLASSES ThreeNodes Limits Retention RetentionOnThree Buckets BucketsOnThree)

# Tiering
cluster_python_test(cold-writes tiering/cold_writes.py LONG SKIP_TEXT)
cluster_python_test(tiering tiering/tiering.py BUSY LONG SKIP_TEXT)

# The gRPC API
cluster_c_test(cluster-tests.python api/python.c BUSY SKIP_TEXT)
cluster_c_test(cluster-tests.queries api/queries.c BUSY)

# Ingest
cluster_c_test(cluster-tests.lines ingest/lines.c BUSY SKIP_TEXT)
cluster_python_test(http_files ingest/http_files.py)
cluster_python_test(import_tables ingest/import_tables.py)
cluster_python_test(recreated_tables ingest/recreated_tables.py)
cluster_python_test(json_tables ingest/json_tables.py SKIP_CODE)
cluster_python_test(json_time_formats ingest/json_time_formats.py)
cluster_python_test(line_tables ingest/line_tables.py SKIP_CODE)
cluster_python_test(mqtt ingest/mqtt.py SKIP_CODE CLASSES Messages Limits Connections Faults)
cluster_python_test(ordinary.clients ingest/ordinary_clients.py)
cluster_python_test(quotas ingest/quotas.py SKIP_CODE)
cluster_python_test(series_room ingest/series_room.py SKIP_CODE)
cluster_python_test(write_account ingest/write_account.py SKIP_CODE)
cluster_python_test(write_losses ingest/write_losses.py SKIP_CODE)

# InfluxDB
cluster_python_test(influx_copy influx/influx_copy.py SKIP_TEXT CLASSES Small)
cluster_python_test(influx_copy influx/influx_copy.py SKIP_TEXT LABELS nightly TIMEOUT 3600
    CLASSES Large)
cluster_python_test(continuous_queries influx/continuous_queries.py CLASSES Statements)
cluster_python_test(continuous_queries influx/continuous_queries.py SKIP_TEXT CLASSES Comparison)
cluster_python_test(continuous_queries influx/continuous_queries.py LABELS nightly CLASSES Expiry)
cluster_python_test(influx_v3 influx/influx_v3.py)
cluster_python_test(influx_policies influx/influx_policies.py)
cluster_python_test(influxdb influx/influx_writes.py SKIP_TEXT CLASSES Inputs Comparison)
cluster_python_test(influxql influx/influxql.py CLASSES Tables)
cluster_python_test(influxql influx/influxql.py SKIP_TEXT CLASSES Comparison)
cluster_python_test(influxql influx/influxql.py SKIP_TEXT LABELS nightly TIMEOUT 3600 CLASSES Long)
cluster_python_test(history_panels influx/history_panels.py)

# Prometheus and OpenTelemetry
foreach(name protocols sources promql history)
    cluster_python_test(metrics.${name} metrics/test_${name}.py)
endforeach()
tidemark_threaded(cluster.metrics.promql tidemarkd tidemark)
cluster_python_test(metrics.thanos_port metrics/test_thanos.py SKIP_CODE)
tidemark_threaded(cluster.metrics.thanos_port tidemarkd tidemark)
cluster_python_test(metrics.features metrics/test_features.py SKIP_TEXT)
cluster_python_test(metrics metrics/test_senders.py LONG SKIP_TEXT CLASSES Failover)
cluster_python_test(metrics metrics/test_senders.py SKIP_TEXT LABELS cluster nightly
    CLASSES Pair OneCopy OpenTelemetry)
foreach(name promql_suite promql_compliance)
    cluster_python_test(metrics.${name} metrics/${name}.py SERIAL SKIP_TEXT
        LABELS nightly TIMEOUT 3600)
endforeach()

cluster_python_test(lost_leases collectors/test_lost_leases.py SERIAL SKIP_CODE)
# Real collectors. scripts/nightly builds them.
cluster_python_test(collectors collectors/test_failover.py SERIAL SKIP_TEXT LABELS nightly
    CLASSES Transfers Kills)
cluster_python_test(collectors collectors/test_telegraf.py SKIP_TEXT LABELS nightly
    CLASSES History Settings)

# SQL
cluster_python_test(sql.pairs sql/statement_pairs.py SKIP_CODE)
cluster_python_test(sql.pairs.full sql/statement_pairs.py BUSY SKIP_CODE LABELS nightly
    ENVIRONMENT TIDEMARK_ROUNDS=full)
cluster_python_test(seeds sql/seeds.py BUSY SKIP_CODE)
cluster_python_test(sql.bank sql/sql_bank.py BUSY LONG SKIP_CODE)
cluster_python_test(sql.constraints sql/sql_constraints.py BUSY SKIP_CODE)
cluster_python_test(sql.unordered sql/sql_unordered.py BUSY)
cluster_python_test(fast-paths sql/sql_fast_paths.py BUSY CLASSES Together)
cluster_python_test(fast-paths sql/sql_fast_paths.py BUSY LABELS cluster nightly CLASSES Singly)
cluster_python_test(sql.locks sql/sql_locks.py BUSY SKIP_CODE)
cluster_python_test(sql.transactions sql/sql_transactions.py BUSY LONG SKIP_TEXT)
cluster_python_test(sql_http sql/sql_http.py)
cluster_python_test(sql_parameters sql/sql_parameters.py BUSY SKIP_CODE)
cluster_python_test(sql_server sql/sql_server.py BUSY SKIP_CODE CLASSES Cluster Standalone)
cluster_python_test(paged_keys sql/paged_keys.py)
cluster_python_test(sql_spill sql/sql_spill.py SKIP_CODE)
cluster_python_test(table_kinds sql/table_kinds.py SKIP_CODE)
cluster_python_test(table_roles sql/table_roles.py SKIP_CODE)
foreach(client psql tools psycopg asyncpg sqlalchemy jdbc dashboards manual
        describe timescale exporter rails tool_statements analysts history_gaps)
    cluster_python_test(sql-clients.${client} sql-clients/test_${client}.py SKIP_CODE)
endforeach()
foreach(client downsampling dump go history_loads keep migrations routing)
    cluster_python_test(sql-clients.${client} sql-clients/test_${client}.py LONG SKIP_CODE)
endforeach()

# Generated SQL
cluster_python_test(sql-comparison sql-comparison/compare.py LONG SKIP_TEXT
    CLASSES Corpus Events Joins Listed Matches Random Ranges Reports Scans Types Views)
cluster_python_test(sql-sharded sql-comparison/sharded.py SKIP_CODE)
cluster_python_test(sql-model sql-model/model.py BUSY LONG SKIP_CODE LABELS sanitized
    ARGS --seconds 45)
cluster_python_test(sql-model-tier sql-model/model.py LONG SKIP_CODE
    ARGS --tier --only series --seeds 2)
cluster_python_test(sql-model-ended sql-model/model.py LONG SKIP_CODE
    ARGS --ended --only series --seeds 1)
cluster_python_test(sql-model-mistakes sql-model/model.py LONG SKIP_CODE
    ARGS --only mistakes --first 1 --seeds 1)
cluster_python_test(sql-model-keep sql-model/model.py LONG SKIP_CODE
    ARGS --only keeping --seeds 1)
# The threads of queries and of cold reads. The gate runs this test only under ThreadSanitizer.
cluster_python_test(sql-model-threads sql-model/model.py SERIAL SKIP_CODE LABELS nightly
    ARGS --tier --mode parallel --first 1 --seeds 2 --jobs 2)
tidemark_threaded(cluster.sql-model-threads tidemarkd tidemark)
cluster_python_test(sql-splice sql-splice/splice.py SERIAL LABELS sanitized TIMEOUT 3600)

# All features together
cluster_python_test(features features/features.py BUSY LONG SKIP_CODE ARGS --seeds 20 --jobs 2)
cluster_python_test(features.paired features/features.py SKIP_CODE
    ARGS --first 11 --seeds 1 --paired --meet "ended series" "cold parts")
# Its rewrite, at a full quota, copies a series that wakes meanwhile.
cluster_python_test(features.woken features/features.py SKIP_CODE
    ARGS --first 992 --seeds 1 --nodes 1)

# Security
cluster_c_test(cluster-tests.input security/input.c BUSY)
cluster_python_test(audit_log security/audit_log.py)
cluster_python_test(erasure security/erasure.py LONG)
cluster_python_test(ended-rewrite sql/sql_ended_rewrite.py LABELS nightly)
cluster_python_test(login security/test_login.py BUSY SKIP_CODE CLASSES Rights Migration)
cluster_python_test(login security/test_login.py SKIP_CODE CLASSES Lifecycle CutOff)
cluster_python_test(sql_users security/sql_users.py BUSY SKIP_CODE)
cluster_python_test(first_start security/first_start.py)
cluster_python_test(safe_defaults security/safe_defaults.py SKIP_TEXT)
cluster_python_test(tls security/tls.py)
cluster_python_test(tls.certificates security/certificates.py SKIP_CODE)
cluster_python_test(tls.clients security/tls_clients.py)
cluster_python_test(user_limits security/user_limits.py BUSY SKIP_CODE)
# "scripts/nightly tls" runs all failover tests this way.
cluster_test(tls.failover BUSY ENVIRONMENT TIDEMARK_WITH_TLS=1 COMMAND cluster_cluster-tests_failover
    failover.a_killed_leader_is_replaced_and_nothing_acknowledged_is_lost)

# The web console. Chromium aborts its requests when a network interface comes or goes, so no test
# may create a container network meanwhile.
cluster_python_test(console console/console.py BUSY LONG SKIP_CODE LOCK host_network)
cluster_python_test(console_alerts console/console_alerts.py BUSY SKIP_CODE LOCK host_network
    LABELS nightly)
cluster_python_test(console_data console/console_data.py BUSY LONG SKIP_CODE LOCK host_network)
cluster_python_test(console_large console/console_data.py BUSY SKIP_CODE LOCK host_network
    LABELS nightly TIMEOUT 3600 ENVIRONMENT TIDEMARK_LARGE_TABLE=1 ARGS -k large_table)

# The manual: the demo and the SQL examples run, and the list of metrics is that of a node.
cluster_python_test(demo manual/demo_keep.py BUSY TIMEOUT 300)
cluster_python_test(manual.shard manual/adding_a_shard.py BUSY SKIP_TEXT LABELS nightly)
cluster_python_test(grafana_files collectors/test_grafana_files.py)
cluster_python_test(manual.sql manual/manual_sql.py)
cluster_python_test(manual.metrics ../scripts/generate/metrics-page ARGS --check)

# How the soak test judges growth. The soak itself is a part of scripts/nightly.
tidemark_add_ctest(check.soak_growth check 60
    "${CMAKE_CURRENT_SOURCE_DIR}/run" "${CMAKE_CURRENT_SOURCE_DIR}/soak/test_growth.py")
