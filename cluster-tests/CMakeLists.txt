# SPDX-License-Identifier: Apache-2.0
# Real processes: tidemarkd, and tidemarkd-faulty, which loses all unsynced
# writes when it is killed. See README.md.
tidemark_component(NAME cluster-tests DEPS base io proto rpc testkit TEST_PROGRAMS tidemarkd)
target_compile_definitions(tidemark_cluster-tests PRIVATE
    _GNU_SOURCE "TEST_PROGRAM_DIR=\"${CMAKE_BINARY_DIR}/bin\"")
tidemark_program(NAME tidemarkd-faulty SOURCES main_faulty.c DEPS node testkit)

# scenarios/<name>.c, one after the other, because each keeps several nodes busy. Those that
# measure how long writes stop have the machine to themselves; the others begin first, beside
# what is no cluster. The limit ends a test that hangs, also with TIDEMARK_ROUNDS=full on a
# slow machine; what a test waits for in vain it says itself, after CLUSTER_WAIT_MS.
set(SECONDS_MAX 1800)
set(measured failover kill pause disk restart settings levels members)
foreach(name ${measured} address_space parts verify tail contradiction
        damage scrub salvage identity refuse http input lines queries python)
    tidemark_test(NAME ${name} LABEL cluster SOURCES scenarios/${name}.c
        DEPS cluster-tests TIMEOUT ${SECONDS_MAX} CUNIT)
    if(name IN_LIST measured)
        set_tests_properties(cluster.cluster-tests.${name} PROPERTIES
            RUN_SERIAL ON LABELS "cluster;measured")
    else()
        set_tests_properties(cluster.cluster-tests.${name} PROPERTIES RESOURCE_LOCK cluster COST 1000)
    endif()
    add_dependencies(cluster_cluster-tests_${name} tidemarkd tidemarkd-faulty tidemark)
endforeach()
set_tests_properties(cluster.cluster-tests.address_space PROPERTIES SKIP_REGULAR_EXPRESSION "skipped: ")
# Statements and transactions that do not fit under 'ulimit -v'.
tidemark_add_ctest(cluster.memory_limits cluster ${SECONDS_MAX}
    /usr/bin/python3 "${CMAKE_CURRENT_SOURCE_DIR}/memory_limits.py" "${CMAKE_BINARY_DIR}/bin"
    ${TIDEMARK_SANITIZE})
set_tests_properties(cluster.memory_limits PROPERTIES
    RESOURCE_LOCK cluster COST 1000 SKIP_RETURN_CODE 77)
# Known by this name.
tidemark_test_executable(cluster_life CUNIT scenarios/life.c cluster-tests)
tidemark_add_ctest(cluster.life cluster ${SECONDS_MAX} cluster_life)
set_tests_properties(cluster.life PROPERTIES RESOURCE_LOCK cluster COST 1000)
add_dependencies(cluster_life tidemarkd tidemark)
# Upgrades from release 0.1.0, which it builds from the git history at its first run.
tidemark_test_executable(cluster_upgrade CUNIT scenarios/upgrade.c cluster-tests)
target_compile_definitions(cluster_upgrade PRIVATE "TEST_SOURCE_DIR=\"${CMAKE_CURRENT_SOURCE_DIR}\"")
tidemark_add_ctest(cluster.upgrade cluster ${SECONDS_MAX} cluster_upgrade)
set_tests_properties(cluster.upgrade PROPERTIES
    RESOURCE_LOCK cluster COST 1000 SKIP_REGULAR_EXPRESSION "skipped: ")
add_dependencies(cluster_upgrade tidemarkd tidemark)
# More upgrades from each release. README.md says what each covers.
foreach(name 0_1 0_2 0_3 0_4 features tiering)
    tidemark_add_ctest(cluster.upgrade.${name} cluster ${SECONDS_MAX}
        ${CMAKE_COMMAND} -E env "PYTHONPATH=${CMAKE_SOURCE_DIR}/scripts:${CMAKE_SOURCE_DIR}/bench"
        /usr/bin/python3 -B "${CMAKE_CURRENT_SOURCE_DIR}/upgrade_${name}.py" "${CMAKE_BINARY_DIR}/bin")
    set_tests_properties(cluster.upgrade.${name} PROPERTIES
        RESOURCE_LOCK cluster COST 1000 SKIP_REGULAR_EXPRESSION "skipped: ")
endforeach()
# Each builds its release first, which takes minutes. The gate has time for only one of them.
set_property(TEST cluster.upgrade cluster.upgrade.0_1 cluster.upgrade.0_2 cluster.upgrade.0_3
    cluster.upgrade.features cluster.upgrade.tiering APPEND PROPERTY LABELS nightly)
# Wrong clocks, through libfaketime, which replaces the same calls as the sanitizers.
# Repair builds release 0.4.0 first.
if(NOT TIDEMARK_SANITIZE)
    foreach(part Guard Repair)
        tidemark_add_ctest(cluster.clocks.${part} cluster ${SECONDS_MAX}
            ${CMAKE_COMMAND} -E env "PYTHONPATH=${CMAKE_SOURCE_DIR}/scripts:${CMAKE_SOURCE_DIR}/bench"
            /usr/bin/python3 -B "${CMAKE_CURRENT_SOURCE_DIR}/clocks.py" "${CMAKE_BINARY_DIR}/bin" ${part})
    endforeach()
    set_tests_properties(cluster.clocks.Repair PROPERTIES
        RESOURCE_LOCK cluster SKIP_REGULAR_EXPRESSION "skipped: ")
endif()
# What the README shows first.
tidemark_add_ctest(cluster.demo cluster 300
    python3 -B "${CMAKE_CURRENT_SOURCE_DIR}/demo_keep.py" "${CMAKE_BINARY_DIR}/bin")
set_tests_properties(cluster.demo PROPERTIES RESOURCE_LOCK cluster COST 1000)
# What InfluxDB's users send, and generated lines compared with InfluxDB itself.
foreach(part Inputs Comparison)
    string(TOLOWER cluster.influxdb.${part} name)
    tidemark_add_ctest(${name} cluster ${SECONDS_MAX}
        python3 "${CMAKE_CURRENT_SOURCE_DIR}/influxdb.py" "${CMAKE_BINARY_DIR}/bin" ${part})
    set_tests_properties(${name} PROPERTIES SKIP_REGULAR_EXPRESSION "skipped: ")
endforeach()
# InfluxQL, also compared with InfluxDB. The long one has 10,000 generated queries.
set(influxql /usr/bin/python3 "${CMAKE_CURRENT_SOURCE_DIR}/influxql.py" "${CMAKE_BINARY_DIR}/bin")
tidemark_add_ctest(cluster.influxql.tables cluster ${SECONDS_MAX} ${influxql} Tables)
tidemark_add_ctest(cluster.influxql.comparison cluster ${SECONDS_MAX} ${influxql} Comparison)
tidemark_add_ctest(cluster.influxql.long nightly 3600 ${influxql} Long)
set_tests_properties(cluster.influxql.comparison cluster.influxql.long PROPERTIES
    SKIP_REGULAR_EXPRESSION "skipped: ")
tidemark_add_ctest(cluster.influx_policies cluster ${SECONDS_MAX}
    python3 "${CMAKE_CURRENT_SOURCE_DIR}/influx_policies.py" "${CMAKE_BINARY_DIR}/bin")
# "tidemark influx copy" from a real InfluxDB. The large one has 10 million values.
tidemark_add_ctest(cluster.influx_copy.small cluster ${SECONDS_MAX}
    python3 "${CMAKE_CURRENT_SOURCE_DIR}/influx_copy.py" "${CMAKE_BINARY_DIR}/bin" Small)
tidemark_add_ctest(cluster.influx_copy.large nightly 3600
    python3 "${CMAKE_CURRENT_SOURCE_DIR}/influx_copy.py" "${CMAKE_BINARY_DIR}/bin" Large)
set_tests_properties(cluster.influx_copy.small cluster.influx_copy.large PROPERTIES
    SKIP_REGULAR_EXPRESSION "skipped: ")
# SQL through psql, a driver and tidemark sql: failovers, limits and slow readers.
foreach(part Cluster Standalone)
    string(TOLOWER cluster.sql_server.${part} name)
    tidemark_add_ctest(${name} cluster ${SECONDS_MAX}
        /usr/bin/python3 "${CMAKE_CURRENT_SOURCE_DIR}/sql_server.py" "${CMAKE_BINARY_DIR}/bin" ${part})
    set_tests_properties(${name} PROPERTIES RESOURCE_LOCK cluster SKIP_RETURN_CODE 77)
endforeach()
# Spill files: their limits, a full disk, cancellation and crashes.
tidemark_add_ctest(cluster.sql_spill cluster ${SECONDS_MAX}
    /usr/bin/python3 "${CMAKE_CURRENT_SOURCE_DIR}/sql_spill.py" "${CMAKE_BINARY_DIR}/bin")
set_tests_properties(cluster.sql_spill PROPERTIES SKIP_RETURN_CODE 77)
# TLS on every port.
tidemark_add_ctest(cluster.tls cluster ${SECONDS_MAX}
    /usr/bin/python3 -B "${CMAKE_CURRENT_SOURCE_DIR}/tls.py" "${CMAKE_BINARY_DIR}/bin")
tidemark_add_ctest(cluster.tls.certificates cluster ${SECONDS_MAX}
    /usr/bin/python3 -B "${CMAKE_CURRENT_SOURCE_DIR}/certificates.py" "${CMAKE_BINARY_DIR}/bin")
set_tests_properties(cluster.tls.certificates PROPERTIES SKIP_RETURN_CODE 77)
# PostgreSQL's parameters and statistics, and the SQL of the manuals that the design began with.
foreach(name sql_parameters seeds)
    tidemark_add_ctest(cluster.${name} cluster ${SECONDS_MAX}
        /usr/bin/python3 "${CMAKE_CURRENT_SOURCE_DIR}/${name}.py" "${CMAKE_BINARY_DIR}/bin")
    set_tests_properties(cluster.${name} PROPERTIES RESOURCE_LOCK cluster SKIP_RETURN_CODE 77)
endforeach()
tidemark_add_ctest(cluster.tls.clients cluster ${SECONDS_MAX}
    /usr/bin/python3 -B "${CMAKE_CURRENT_SOURCE_DIR}/tls_clients.py" "${CMAKE_BINARY_DIR}/bin")
# "scripts/nightly tls" runs all failover tests this way.
tidemark_add_ctest(cluster.tls.failover cluster ${SECONDS_MAX}
    ${CMAKE_COMMAND} -E env TIDEMARK_WITH_TLS=1 $<TARGET_FILE:cluster_cluster-tests_failover>
    failover.a_killed_leader_is_replaced_and_nothing_acknowledged_is_lost)
set_tests_properties(cluster.tls.failover PROPERTIES RESOURCE_LOCK cluster)
# The answers to SQL queries, compared with PostgreSQL's.
foreach(part Corpus Joins Listed Random Types Views)
    string(TOLOWER cluster.sql-comparison.${part} name)
    tidemark_add_ctest(${name} cluster ${SECONDS_MAX} /usr/bin/python3
        "${CMAKE_CURRENT_SOURCE_DIR}/sql-comparison/compare.py" "${CMAKE_BINARY_DIR}/bin" ${part})
    set_tests_properties(${name} PROPERTIES SKIP_REGULAR_EXPRESSION "skipped: ")
endforeach()
# Random tables and histories, compared with PostgreSQL. TIDEMARK_ROUNDS=full plays 300 seeds.
tidemark_add_ctest(cluster.sql-model sanitized ${SECONDS_MAX} /usr/bin/python3
    "${CMAKE_CURRENT_SOURCE_DIR}/sql-model/model.py" "${CMAKE_BINARY_DIR}/bin" --seconds 45)
set_tests_properties(cluster.sql-model PROPERTIES RESOURCE_LOCK cluster COST 1000 SKIP_RETURN_CODE 77)
# The same with old parts in a bucket.
tidemark_add_ctest(cluster.sql-model-tier cluster ${SECONDS_MAX} /usr/bin/python3
    "${CMAKE_CURRENT_SOURCE_DIR}/sql-model/model.py" "${CMAKE_BINARY_DIR}/bin" --tier --only series --seeds 2)
set_tests_properties(cluster.sql-model-tier PROPERTIES SKIP_RETURN_CODE 77)
# The same with the threads of queries and of cold reads. The gate runs it only under ThreadSanitizer.
tidemark_add_ctest(cluster.sql-model-threads nightly ${SECONDS_MAX} /usr/bin/python3
    "${CMAKE_CURRENT_SOURCE_DIR}/sql-model/model.py" "${CMAKE_BINARY_DIR}/bin"
    --tier --mode parallel --first 1 --seeds 2)
set_tests_properties(cluster.sql-model-threads PROPERTIES RUN_SERIAL ON SKIP_RETURN_CODE 77)
tidemark_threaded(cluster.sql-model-threads tidemarkd tidemark)
# Statements from pieces of valid ones, for a minute. TIDEMARK_ROUNDS=full runs a million.
tidemark_add_ctest(cluster.sql-splice sanitized 3600 python3
    "${CMAKE_CURRENT_SOURCE_DIR}/sql-splice/splice.py" "${CMAKE_BINARY_DIR}/bin")
set_tests_properties(cluster.sql-splice PROPERTIES RUN_SERIAL ON)
# How the soak test judges growth. The soak itself is a part of scripts/nightly.
tidemark_add_ctest(check.soak_growth check 60 python3 -B
    "${CMAKE_CURRENT_SOURCE_DIR}/soak/test_growth.py")
# The manual: its SQL examples run, and its list of metrics is that of a node.
tidemark_add_ctest(cluster.manual.sql cluster ${SECONDS_MAX}
    /usr/bin/python3 "${CMAKE_CURRENT_SOURCE_DIR}/manual_sql.py" "${CMAKE_BINARY_DIR}/bin")
tidemark_add_ctest(cluster.manual.metrics cluster ${SECONDS_MAX}
    /usr/bin/python3 "${CMAKE_SOURCE_DIR}/scripts/metrics-page" "${CMAKE_BINARY_DIR}/bin" --check)
# Real PostgreSQL clients. Debian's modules are for its own Python.
foreach(client psql tools routing psycopg asyncpg sqlalchemy migrations go jdbc dashboards manual
        describe dump timescale downsampling exporter rails tool_statements)
    tidemark_add_ctest(cluster.sql-clients.${client} cluster ${SECONDS_MAX} /usr/bin/python3 -B
        "${CMAKE_CURRENT_SOURCE_DIR}/sql-clients/test_${client}.py" "${CMAKE_BINARY_DIR}/bin")
    set_tests_properties(cluster.sql-clients.${client} PROPERTIES SKIP_RETURN_CODE 77)
endforeach()
foreach(name lines python)
    target_compile_definitions(cluster_cluster-tests_${name} PRIVATE
        "TEST_SOURCE_DIR=\"${CMAKE_CURRENT_SOURCE_DIR}\"")
    set_tests_properties(cluster.cluster-tests.${name} PROPERTIES SKIP_REGULAR_EXPRESSION "skipped: ")
endforeach()

# The core failover tests are in the quick tier (CONTRIBUTING.md). "-L cluster" still finds them.
set_tests_properties(cluster.life PROPERTIES LABELS cluster-core)
set_tests_properties(cluster.cluster-tests.failover cluster.cluster-tests.kill PROPERTIES
    LABELS "cluster-core;measured")

tidemark_add_ctest(cluster.backup cluster 300 ${CMAKE_COMMAND} -E env "PYTHONPATH=${CMAKE_SOURCE_DIR}/scripts"
    python3 -B "${CMAKE_CURRENT_SOURCE_DIR}/backup.py" "${CMAKE_BINARY_DIR}/bin")
tidemark_add_ctest(cluster.archive cluster 300 ${CMAKE_COMMAND} -E env "PYTHONPATH=${CMAKE_SOURCE_DIR}/scripts"
    python3 -B "${CMAKE_CURRENT_SOURCE_DIR}/archive.py" "${CMAKE_BINARY_DIR}/bin")
# The same in buckets, against Swift. TIDEMARK_ROUNDS=full adds the long cases.
tidemark_add_ctest(cluster.buckets cluster ${SECONDS_MAX} ${CMAKE_COMMAND} -E env "PYTHONPATH=${CMAKE_SOURCE_DIR}/scripts"
    /usr/bin/python3 -B "${CMAKE_CURRENT_SOURCE_DIR}/buckets.py" "${CMAKE_BINARY_DIR}/bin")
# Temporary credentials, against mocks on loopback.
tidemark_add_ctest(cluster.cloud-credentials cluster ${SECONDS_MAX} ${CMAKE_COMMAND} -E env "PYTHONPATH=${CMAKE_SOURCE_DIR}/scripts"
    /usr/bin/python3 -B "${CMAKE_CURRENT_SOURCE_DIR}/cloud_credentials.py" "${CMAKE_BINARY_DIR}/bin")
# Tiering, against Swift.
tidemark_add_ctest(cluster.tiering cluster ${SECONDS_MAX} ${CMAKE_COMMAND} -E env "PYTHONPATH=${CMAKE_SOURCE_DIR}/scripts"
    /usr/bin/python3 -B "${CMAKE_CURRENT_SOURCE_DIR}/tiering.py" "${CMAKE_BINARY_DIR}/bin")
tidemark_add_ctest(cluster.cold-writes cluster ${SECONDS_MAX} ${CMAKE_COMMAND} -E env "PYTHONPATH=${CMAKE_SOURCE_DIR}/scripts"
    /usr/bin/python3 -B "${CMAKE_CURRENT_SOURCE_DIR}/cold_writes.py" "${CMAKE_BINARY_DIR}/bin")
set_tests_properties(cluster.buckets cluster.tiering cluster.cold-writes PROPERTIES SKIP_REGULAR_EXPRESSION "skipped: ")
set_tests_properties(cluster.tiering PROPERTIES RESOURCE_LOCK cluster)
tidemark_add_ctest(cluster.erasure cluster ${SECONDS_MAX} ${CMAKE_COMMAND} -E env "PYTHONPATH=${CMAKE_SOURCE_DIR}/scripts"
    /usr/bin/python3 -B "${CMAKE_CURRENT_SOURCE_DIR}/erasure.py" "${CMAKE_BINARY_DIR}/bin")
# SQL transactions. Debian's psycopg is for /usr/bin/python3.
tidemark_add_ctest(cluster.sql.transactions cluster ${SECONDS_MAX}
    /usr/bin/python3 "${CMAKE_CURRENT_SOURCE_DIR}/sql_transactions.py" "${CMAKE_BINARY_DIR}/bin")
set_tests_properties(cluster.sql.transactions PROPERTIES
    RESOURCE_LOCK cluster COST 1000 SKIP_REGULAR_EXPRESSION "skipped: ")
# What writers are told of rows and tag values that are not kept.
tidemark_add_ctest(cluster.write_losses cluster ${SECONDS_MAX}
    /usr/bin/python3 "${CMAKE_CURRENT_SOURCE_DIR}/write_losses.py" "${CMAKE_BINARY_DIR}/bin")
set_tests_properties(cluster.write_losses PROPERTIES SKIP_RETURN_CODE 77)
# Records sent equal records stored plus those in the write account.
tidemark_add_ctest(cluster.write_account cluster ${SECONDS_MAX}
    /usr/bin/python3 "${CMAKE_CURRENT_SOURCE_DIR}/write_account.py" "${CMAKE_BINARY_DIR}/bin")
set_tests_properties(cluster.write_account PROPERTIES SKIP_RETURN_CODE 77)
# The manual's table of features and kinds of table.
tidemark_add_ctest(cluster.table_kinds cluster ${SECONDS_MAX}
    /usr/bin/python3 "${CMAKE_CURRENT_SOURCE_DIR}/table_kinds.py" "${CMAKE_BINARY_DIR}/bin")
set_tests_properties(cluster.table_kinds PROPERTIES SKIP_RETURN_CODE 77)
# Read replicas. TIDEMARK_ROUNDS=full repeats their faults ten times.
tidemark_add_ctest(cluster.read_replicas cluster ${SECONDS_MAX}
    /usr/bin/python3 "${CMAKE_CURRENT_SOURCE_DIR}/read_replicas.py" "${CMAKE_BINARY_DIR}/bin")
set_tests_properties(cluster.read_replicas PROPERTIES RESOURCE_LOCK cluster SKIP_RETURN_CODE 77)
# Statements and writes on followers and read replicas, with a long heartbeat interval.
tidemark_add_ctest(cluster.follower_waits cluster ${SECONDS_MAX}
    /usr/bin/python3 "${CMAKE_CURRENT_SOURCE_DIR}/follower_waits.py" "${CMAKE_BINARY_DIR}/bin")
# Conflicts and VACUUM.
tidemark_add_ctest(cluster.sql.bank cluster ${SECONDS_MAX}
    /usr/bin/python3 "${CMAKE_CURRENT_SOURCE_DIR}/sql_bank.py" "${CMAKE_BINARY_DIR}/bin")
set_tests_properties(cluster.sql.bank PROPERTIES RESOURCE_LOCK cluster SKIP_RETURN_CODE 77)
tidemark_add_ctest(cluster.sql.locks cluster ${SECONDS_MAX}
    /usr/bin/python3 "${CMAKE_CURRENT_SOURCE_DIR}/sql_locks.py" "${CMAKE_BINARY_DIR}/bin")
set_tests_properties(cluster.sql.locks PROPERTIES RESOURCE_LOCK cluster SKIP_RETURN_CODE 77)
tidemark_add_ctest(cluster.sql.constraints cluster ${SECONDS_MAX}
    /usr/bin/python3 "${CMAKE_CURRENT_SOURCE_DIR}/sql_constraints.py" "${CMAKE_BINARY_DIR}/bin")
set_tests_properties(cluster.sql.constraints PROPERTIES RESOURCE_LOCK cluster SKIP_RETURN_CODE 77)
# EXPORT and IMPORT, and their commands.
tidemark_add_ctest(cluster.export_import cluster ${SECONDS_MAX}
    /usr/bin/python3 "${CMAKE_CURRENT_SOURCE_DIR}/export_import.py" "${CMAKE_BINARY_DIR}/bin")
set_tests_properties(cluster.export_import PROPERTIES SKIP_RETURN_CODE 77)
tidemark_add_ctest(cluster.import_tables cluster ${SECONDS_MAX}
    /usr/bin/python3 "${CMAKE_CURRENT_SOURCE_DIR}/import_tables.py" "${CMAKE_BINARY_DIR}/bin")
tidemark_add_ctest(cluster.line_tables cluster ${SECONDS_MAX}
    /usr/bin/python3 "${CMAKE_CURRENT_SOURCE_DIR}/line_tables.py" "${CMAKE_BINARY_DIR}/bin")
tidemark_add_ctest(cluster.json_tables cluster ${SECONDS_MAX}
    /usr/bin/python3 "${CMAKE_CURRENT_SOURCE_DIR}/json_tables.py" "${CMAKE_BINARY_DIR}/bin")
tidemark_add_ctest(cluster.metrics.protocols cluster ${SECONDS_MAX}
    python3 "${CMAKE_CURRENT_SOURCE_DIR}/metrics/test_protocols.py" "${CMAKE_BINARY_DIR}/bin")
tidemark_add_ctest(cluster.metrics.sources cluster ${SECONDS_MAX}
    /usr/bin/python3 "${CMAKE_CURRENT_SOURCE_DIR}/metrics/test_sources.py" "${CMAKE_BINARY_DIR}/bin")
tidemark_add_ctest(cluster.metrics.promql cluster ${SECONDS_MAX}
    python3 "${CMAKE_CURRENT_SOURCE_DIR}/metrics/test_promql.py" "${CMAKE_BINARY_DIR}/bin")
tidemark_threaded(cluster.metrics.promql tidemarkd tidemark)
# Prometheus's own suites, which Go fetches.
foreach(name promql_suite promql_compliance)
    tidemark_add_ctest(cluster.metrics.${name} nightly 3600
        python3 "${CMAKE_CURRENT_SOURCE_DIR}/metrics/${name}.py" "${CMAKE_BINARY_DIR}/bin")
    set_tests_properties(cluster.metrics.${name} PROPERTIES
        RUN_SERIAL ON SKIP_REGULAR_EXPRESSION "skipped: ")
endforeach()
tidemark_add_ctest(cluster.metrics.features cluster ${SECONDS_MAX}
    /usr/bin/python3 "${CMAKE_CURRENT_SOURCE_DIR}/metrics/test_features.py" "${CMAKE_BINARY_DIR}/bin")
set_tests_properties(cluster.metrics.features PROPERTIES SKIP_REGULAR_EXPRESSION "skipped: ")
foreach(part Failover Pair OneCopy OpenTelemetry)
    string(TOLOWER cluster.metrics.${part} name)
    tidemark_add_ctest(${name} cluster ${SECONDS_MAX}
        python3 "${CMAKE_CURRENT_SOURCE_DIR}/metrics/test_senders.py" "${CMAKE_BINARY_DIR}/bin" ${part})
    set_tests_properties(${name} PROPERTIES SKIP_REGULAR_EXPRESSION "skipped: ")
endforeach()
set_property(TEST cluster.metrics.pair cluster.metrics.onecopy cluster.metrics.opentelemetry
    APPEND PROPERTY LABELS nightly)
set_tests_properties(cluster.line_tables cluster.json_tables PROPERTIES SKIP_RETURN_CODE 77)
tidemark_add_ctest(cluster.parquet_readers cluster ${SECONDS_MAX}
    /usr/bin/python3 "${CMAKE_CURRENT_SOURCE_DIR}/parquet_readers.py" "${CMAKE_BINARY_DIR}/bin")
set_tests_properties(cluster.parquet_readers PROPERTIES SKIP_RETURN_CODE 77)
# Ordinary tables outside SQL, and after a restore or a loss.
foreach(part clients recovery)
    tidemark_add_ctest(cluster.ordinary.${part} cluster ${SECONDS_MAX}
        python3 -B "${CMAKE_CURRENT_SOURCE_DIR}/ordinary_${part}.py" "${CMAKE_BINARY_DIR}/bin")
endforeach()
# Logins and rights in SQL.
tidemark_add_ctest(cluster.sql_users cluster ${SECONDS_MAX}
    /usr/bin/python3 "${CMAKE_CURRENT_SOURCE_DIR}/sql_users.py" "${CMAKE_BINARY_DIR}/bin")
set_tests_properties(cluster.sql_users PROPERTIES RESOURCE_LOCK cluster SKIP_RETURN_CODE 77)
# Defaults and limits of users, on all ports.
tidemark_add_ctest(cluster.user_limits cluster ${SECONDS_MAX}
    /usr/bin/python3 -B "${CMAKE_CURRENT_SOURCE_DIR}/user_limits.py" "${CMAKE_BINARY_DIR}/bin")
set_tests_properties(cluster.user_limits PROPERTIES RESOURCE_LOCK cluster SKIP_RETURN_CODE 77)
# The log of statements, the statements of all nodes, and what uses the disk.
tidemark_add_ctest(cluster.slow_queries cluster ${SECONDS_MAX}
    /usr/bin/python3 -B "${CMAKE_CURRENT_SOURCE_DIR}/slow_queries.py" "${CMAKE_BINARY_DIR}/bin")
set_tests_properties(cluster.slow_queries PROPERTIES RESOURCE_LOCK cluster SKIP_RETURN_CODE 77)
# The web console in Chromium, and SQL over HTTP. Chromium aborts its requests when a network
# interface comes or goes, so no test creates a container network meanwhile.
tidemark_add_ctest(cluster.console cluster ${SECONDS_MAX}
    python3 -B "${CMAKE_CURRENT_SOURCE_DIR}/console.py" "${CMAKE_BINARY_DIR}/bin")
tidemark_add_ctest(cluster.console_data cluster ${SECONDS_MAX}
    python3 -B "${CMAKE_CURRENT_SOURCE_DIR}/console_data.py" "${CMAKE_BINARY_DIR}/bin")
tidemark_add_ctest(cluster.console_large nightly 3600 "${CMAKE_COMMAND}" -E env TIDEMARK_LARGE_TABLE=1
    python3 -B "${CMAKE_CURRENT_SOURCE_DIR}/console_data.py" "${CMAKE_BINARY_DIR}/bin" -k large_table)
set_tests_properties(cluster.console cluster.console_data cluster.console_large PROPERTIES
    RESOURCE_LOCK "cluster;host_network" SKIP_RETURN_CODE 77)
tidemark_add_ctest(cluster.http_files cluster ${SECONDS_MAX}
    python3 -B "${CMAKE_CURRENT_SOURCE_DIR}/http_files.py" "${CMAKE_BINARY_DIR}/bin")
tidemark_add_ctest(cluster.sql_http cluster ${SECONDS_MAX}
    python3 -B "${CMAKE_CURRENT_SOURCE_DIR}/sql_http.py" "${CMAKE_BINARY_DIR}/bin")
# Replication slots and the change stream.
tidemark_add_ctest(cluster.changes cluster ${SECONDS_MAX}
    /usr/bin/python3 "${CMAKE_CURRENT_SOURCE_DIR}/changes.py" "${CMAKE_BINARY_DIR}/bin")
set_tests_properties(cluster.changes PROPERTIES RESOURCE_LOCK cluster SKIP_RETURN_CODE 77)
# Logins and rights over gRPC and HTTP. CutOff mostly waits, so it runs beside other tests.
foreach(part Rights Lifecycle CutOff Migration)
    string(TOLOWER cluster.login.${part} name)
    tidemark_add_ctest(${name} cluster ${SECONDS_MAX} /usr/bin/python3 -B
        "${CMAKE_CURRENT_SOURCE_DIR}/test_login.py" "${CMAKE_BINARY_DIR}/bin" ${part})
    set_tests_properties(${name} PROPERTIES SKIP_RETURN_CODE 77)
endforeach()
set_tests_properties(cluster.login.rights cluster.login.migration PROPERTIES RESOURCE_LOCK cluster)
# tidemark mqtt with Mosquitto. TIDEMARK_ROUNDS=full sends 100,000 messages through twenty kills.
foreach(part Messages Limits Connections Faults)
    string(TOLOWER cluster.mqtt.${part} name)
    tidemark_add_ctest(${name} cluster ${SECONDS_MAX}
        python3 -B "${CMAKE_CURRENT_SOURCE_DIR}/mqtt.py" "${CMAKE_BINARY_DIR}/bin" ${part})
    set_tests_properties(${name} PROPERTIES SKIP_RETURN_CODE 77)
endforeach()
