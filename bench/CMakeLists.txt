# SPDX-License-Identifier: Apache-2.0
# What scripts/bench needs in C. RocksDB is measured beside us where its library
# is installed; nothing else of the project knows it.
find_library(TIDEMARK_ROCKSDB rocksdb)
find_path(TIDEMARK_ROCKSDB_INCLUDE rocksdb/c.h)

tidemark_program(NAME wal_load DEPS wal io base
    SOURCES wal_load_main.c wal_load_run.c wal_load_ours.c wal_load_bare.c)

# On the log with switches, of which one leaves identifiers out.
tidemark_program(NAME wal_cost DEPS wal_mutated io base
    SOURCES wal_cost_main.c wal_load_run.c wal_load_ours.c)
target_compile_definitions(wal_cost PRIVATE TIDEMARK_WAL_MUTATIONS)

if(TIDEMARK_ROCKSDB AND TIDEMARK_ROCKSDB_INCLUDE)
    target_sources(wal_load PRIVATE wal_load_rocksdb.c)
    target_compile_definitions(wal_load PRIVATE BENCH_ROCKSDB)
    target_include_directories(wal_load SYSTEM PRIVATE "${TIDEMARK_ROCKSDB_INCLUDE}")
    target_link_libraries(wal_load PRIVATE "${TIDEMARK_ROCKSDB}")
endif()

# That they run and give a figure for the last of their loads; what they measure is
# for scripts/bench.
tidemark_add_ctest(unit.bench.wal_load unit 120 sh -c
    "rm -rf bench-place && mkdir bench-place && bin/wal_load bench-place 1 small && bin/wal_cost bench-place 1 small && rm -rf bench-place")
set_tests_properties(unit.bench.wal_load PROPERTIES
    PASS_REGULAR_EXPRESSION "\"read back, 100 bytes\".*\"side\": \"ours\", \"value\": [1-9].*\"without facts\", \"value\": [1-9]")

tidemark_program(NAME encoding_load DEPS tsdb io base LIBS zstd m SOURCES encoding_load_main.c)
tidemark_add_ctest(unit.bench.encoding_load unit 120 sh -c
    "rm -rf bench-parts && mkdir bench-parts && bin/encoding_load bench-parts 1 small && rm -rf bench-parts")
set_tests_properties(unit.bench.encoding_load PROPERTIES
    PASS_REGULAR_EXPRESSION "\"fleet, 4096 rows a block\".*\"side\": \"ours\".*\"value\": [1-9]")

tidemark_test(NAME state_load LABEL unit CUNIT DEPS tsdb io base
    SOURCES test/test_state_load.c state_load.c)

tidemark_program(NAME scan_load DEPS tsdb io base SOURCES scan_load_main.c state_load.c)
tidemark_add_ctest(unit.bench.scan_load unit 120 sh -c
    "rm -rf bench-state && mkdir bench-state && bin/scan_load bench-state 1 small && rm -rf bench-state")
set_tests_properties(unit.bench.scan_load PROPERTIES
    PASS_REGULAR_EXPRESSION "\"rows of 1 host of 10,000\".*\"value\": [1-9]")

tidemark_program(NAME tier_load DEPS tsdb io base SOURCES tier_load_main.c state_load.c)
tidemark_add_ctest(unit.bench.tier_load unit 120 sh -c
    "rm -rf bench-tier && mkdir bench-tier && bin/tier_load bench-tier open $(bin/tier_load bench-tier fill 200) && rm -rf bench-tier")
set_tests_properties(unit.bench.tier_load PROPERTIES
    PASS_REGULAR_EXPRESSION "\"last rows of 1,000 series\".*\"value\": [0-9]")

tidemark_program(NAME tsbs_lines DEPS base LIBS m SOURCES tsbs_lines_main.c)
tidemark_add_ctest(unit.bench.tsbs_lines unit 120 sh -c
    "bin/tsbs_lines iot 10 200 | wc -l && bin/tsbs_lines devops 2 3 | tail -n 1")
set_tests_properties(unit.bench.tsbs_lines PROPERTIES
    PASS_REGULAR_EXPRESSION "^3[4-7][0-9][0-9]\nredis,hostname=host_1,.*=[0-9]+i 1767225620000000000\n$")

tidemark_program(NAME metrics_requests DEPS tsdb proto base LIBS m SOURCES metrics_requests_main.c)

tidemark_add_ctest(unit.bench.baseline unit 120
    /usr/bin/python3 "${CMAKE_CURRENT_SOURCE_DIR}/test/test_baseline.py")

tidemark_add_ctest(check.bench_faults check 300
    /usr/bin/python3 "${CMAKE_CURRENT_SOURCE_DIR}/test/test_sick.py")
