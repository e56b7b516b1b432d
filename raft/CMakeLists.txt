# SPDX-License-Identifier: Apache-2.0
# Three tests compile their own copy of the repair code, with rules that they can switch off.
tidemark_component(NAME raft DEPS base proto LIBS libraft TEST_DEPS raft_cluster
    TESTS_APART repair_cluster repair_judge repair_obligations)

# Replicas on a seeded network and disk, for the tests of a whole replica.
add_library(tidemark_raft_cluster STATIC EXCLUDE_FROM_ALL test/cluster.c test/cluster_disk.c
    test/cluster_time.c test/cluster_trace.c test/single.c)
tidemark_own_code(tidemark_raft_cluster)
target_link_libraries(tidemark_raft_cluster PUBLIC tidemark_raft)

# A release cannot switch a guard off. Its tests link a copy of the guards that can.
if(NOT CMAKE_BUILD_TYPE STREQUAL "Debug")
    add_library(tidemark_raft_switches OBJECT EXCLUDE_FROM_ALL raft_guard.c)
    tidemark_own_code(tidemark_raft_switches)
    target_compile_definitions(tidemark_raft_switches PRIVATE TIDEMARK_VERIFY)
    target_link_libraries(tidemark_raft_switches PRIVATE tidemark_raft)
    target_sources(tidemark_raft_cluster INTERFACE $<TARGET_OBJECTS:tidemark_raft_switches>)
    add_dependencies(tidemark_raft_cluster tidemark_raft_switches)
endif()

# Stories with their expected course: test/scenarios/NAME.txt.
file(GLOB scenarios CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/test/scenarios/*.txt")
tidemark_test_executable(scenario_raft PLAIN test/scenario.c raft raft_cluster)
foreach(scenario ${scenarios})
    cmake_path(GET scenario STEM name)
    tidemark_add_ctest(scenario.raft.${name} scenario 60 scenario_raft "${scenario}")
endforeach()
