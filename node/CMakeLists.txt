# SPDX-License-Identifier: Apache-2.0
tidemark_component(NAME node DEPS base io proto wal raft tsdb rpc s3 locks sql ingest promql influxql
    LIBS uv TEST_DEPS node_solo node_live)
add_subdirectory(console)
target_link_libraries(tidemark_node PUBLIC tidemark_console_files)

# A node alone on a fake disk, for the tests of the member.
add_library(tidemark_node_solo STATIC EXCLUDE_FROM_ALL test/solo.c)
tidemark_own_code(tidemark_node_solo)
target_link_libraries(tidemark_node_solo PUBLIC tidemark_node tidemark_testkit)

# A node with threads and sockets inside a test.
add_library(tidemark_node_live STATIC EXCLUDE_FROM_ALL test/live_node.c test/live_service.c
    test/live_sql.c)
tidemark_own_code(tidemark_node_live)
target_link_libraries(tidemark_node_live PUBLIC tidemark_node tidemark_testkit)
if(EXISTS "${CMAKE_CURRENT_SOURCE_DIR}/main.c")
    tidemark_program(NAME tidemarkd SOURCES main.c DEPS node)
endif()
tidemark_program(NAME options_doc SOURCES config/main_options_doc.c DEPS node)
tidemark_test(NAME membership LABEL sim CUNIT TIMEOUT 1200 DEPS node
    SOURCES test/membership/test_membership.c test/membership/world.c test/membership/directory.c
        test/membership/raft.c test/membership/steps.c test/membership/oracle.c)
set_property(TEST unit.node.storage_trace APPEND PROPERTY LABELS slow)

# The SQL scripts (query/sql/test/scripts/README.md).
tidemark_test_executable(script_node PLAIN test/script_node.c node_solo)
set(play "${CMAKE_SOURCE_DIR}/scripts/sql-script")
set(script_node "$<TARGET_FILE:script_node>")
if(CMAKE_CROSSCOMPILING_EMULATOR)
    set(script_node "${TIDEMARK_TEST_PROGRAMS}/script_node")
endif()
file(GLOB scripts CONFIGURE_DEPENDS "${CMAKE_SOURCE_DIR}/query/sql/test/scripts/*.sql")
foreach(script ${scripts})
    cmake_path(GET script STEM name)
    tidemark_add_ctest(scenario.node.sql.${name} scenario 300
        "${play}" --node "${script_node}" "${script}")
endforeach()
tidemark_add_ctest(scenario.node.sql_runner scenario 300
    "${CMAKE_SOURCE_DIR}/scripts/tests/test-sql-script" "${script_node}" OnTidemark)
if(NOT TIDEMARK_SANITIZE AND NOT CMAKE_CROSSCOMPILING)
    tidemark_add_ctest(scenario.node.sql_on_postgres slow 600 "${play}" --postgres ${scripts})
    tidemark_add_ctest(scenario.node.sql_runner_on_postgres slow 300
        "${CMAKE_SOURCE_DIR}/scripts/tests/test-sql-script" "${script_node}" OnPostgres)
endif()
