# SPDX-License-Identifier: Apache-2.0
cmake_minimum_required(VERSION 3.25)
project(tidemark VERSION 0.7.0 LANGUAGES C
        DESCRIPTION "Raft-replicated time-series database node")

if(NOT CMAKE_BUILD_TYPE)
    set(CMAKE_BUILD_TYPE Release CACHE STRING "Debug or Release" FORCE)
endif()
string(COMPARE EQUAL "${CMAKE_BUILD_TYPE}" Debug is_debug)
option(TIDEMARK_TESTS "Build the tests and benchmarks, and treat warnings as errors" ${is_debug})
option(TIDEMARK_OPTIMIZE "Optimise a Release build; OFF makes slow programs quickly" ON)
set(TIDEMARK_UNITY "" CACHE STRING "Which sources are compiled in groups: all, tests, or empty")
option(TIDEMARK_DEBUGGER "Describe types and variables in a Debug build, not only lines" OFF)
set(TIDEMARK_SANITIZE "" CACHE STRING "address (with undefined), thread, or empty")
set_property(CACHE TIDEMARK_SANITIZE PROPERTY STRINGS "" address thread)
option(TIDEMARK_COVERAGE "Measure which lines the tests reach" OFF)
option(TIDEMARK_FUZZ "Build the fuzz targets with libFuzzer (clang only)" OFF)
set(TIDEMARK_FUZZ_SECONDS 10 CACHE STRING "How long ctest runs each libFuzzer target")
set(TIDEMARK_TIMEOUT_FACTOR 1 CACHE STRING "Multiplies the time limit of every test")

list(APPEND CMAKE_MODULE_PATH "${CMAKE_SOURCE_DIR}/scripts/cmake")
include(TidemarkFlags)
include(TidemarkVersion)
include(TidemarkLibraft)
include(TidemarkUnity)
include(TidemarkComponent)
include(TidemarkProto)
enable_testing()

# The order does not matter to the linker; it is that of scripts/components.txt.
set(components lib/base lib/io proto wal raft tsdb net/rpc formats/csv formats/parquet net/s3
    lib/locks query/sql ingest query/promql query/influxql node cli)
if(TIDEMARK_TESTS AND CMAKE_CROSSCOMPILING)
    list(APPEND components lib/testkit)
    set(TIDEMARK_NATIVE_PROGRAMS "${CMAKE_SOURCE_DIR}/build/dev/bin" CACHE PATH
        "The programs for this machine, which form a cluster with the emulated ones")
    tidemark_add_ctest(cluster.mixed_processors cluster 300 "${CMAKE_SOURCE_DIR}/cluster-tests/run"
        "${CMAKE_SOURCE_DIR}/cluster-tests/replication/mixed_processors.py"
        "${TIDEMARK_NATIVE_PROGRAMS}" "${TIDEMARK_TEST_PROGRAMS}")
elseif(TIDEMARK_TESTS)
    list(APPEND components lib/testkit cluster-tests/sim bench cluster-tests scripts docker)
else()
    # Only what packaging/ installs is built.
    set(on_demand EXCLUDE_FROM_ALL)
endif()
foreach(component ${components})
    if(EXISTS "${CMAKE_SOURCE_DIR}/${component}/CMakeLists.txt")
        add_subdirectory(${component} ${on_demand})
    endif()
endforeach()

add_subdirectory(packaging)
