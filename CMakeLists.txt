# SPDX-License-Identifier: Apache-2.0
cmake_minimum_required(VERSION 3.25)
project(tidemark VERSION 0.2.0 LANGUAGES C
        DESCRIPTION "Raft-replicated time-series database node")

set(TIDEMARK_SANITIZE "" CACHE STRING "address (with undefined), thread, or empty")
set_property(CACHE TIDEMARK_SANITIZE PROPERTY STRINGS "" address thread)
option(TIDEMARK_COVERAGE "Measure which lines the tests reach" OFF)
option(TIDEMARK_FUZZ "Build the fuzz targets with libFuzzer (clang only)" OFF)
set(TIDEMARK_FUZZ_SECONDS 10 CACHE STRING "How long ctest runs each libFuzzer target")
set(TIDEMARK_TIMEOUT_FACTOR 1 CACHE STRING "Multiplies the time limit of every test")

list(APPEND CMAKE_MODULE_PATH "${CMAKE_SOURCE_DIR}/cmake")
include(TidemarkFlags)
include(TidemarkVersion)
include(TidemarkLibraft)
include(TidemarkRoom)
include(TidemarkProto)
enable_testing()

# The order does not matter to the linker; it is that of the design's table.
foreach(room base io proto wal raft tsdb rpc csv sql node cli testkit sim bench cluster-tests)
    if(EXISTS "${CMAKE_SOURCE_DIR}/${room}/CMakeLists.txt")
        add_subdirectory(${room})
    endif()
endforeach()

add_subdirectory(scripts)
add_subdirectory(docker)
