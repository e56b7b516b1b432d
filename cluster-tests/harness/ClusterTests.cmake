# SPDX-License-Identifier: Apache-2.0
# Declares the tests with real processes. Each function adds the ctest cluster.<name>, and takes
# these options:
#
#   BUSY              keeps several nodes busy, and so takes one of the slots in slots.json
#   SERIAL            has the machine to itself, as a test that measures time must
#   LONG              starts first, so that the run does not end with this test alone
#   LOCK name         never runs beside another test with this lock
#   SKIP_CODE         is skipped if it exits with 77
#   SKIP_TEXT         is skipped if it prints "skipped: "
#   LABELS labels...  decide the tier (CONTRIBUTING.md); the default is cluster
#   TIMEOUT seconds   ends a test that hangs; the default allows TIDEMARK_ROUNDS=full
#   ENVIRONMENT NAME=value...

set(CTEST_RESOURCE_SPEC_FILE "${CMAKE_CURRENT_LIST_DIR}/slots.json")

# (name, options..., COMMAND command...)
function(cluster_test name)
    cmake_parse_arguments(PARSE_ARGV 1 test "BUSY;SERIAL;LONG;SKIP_CODE;SKIP_TEXT" "LOCK;TIMEOUT"
        "LABELS;ENVIRONMENT;COMMAND")
    if(test_UNPARSED_ARGUMENTS)
        message(FATAL_ERROR "cluster.${name}: unknown '${test_UNPARSED_ARGUMENTS}'")
    endif()
    if(NOT test_TIMEOUT)
        set(test_TIMEOUT 1800)
    endif()
    set(test cluster.${name})
    tidemark_add_ctest(${test} cluster ${test_TIMEOUT} ${test_COMMAND})
    set_property(TEST ${test} APPEND PROPERTY ENVIRONMENT ${test_ENVIRONMENT})
    set_property(TEST ${test} PROPERTY RESOURCE_LOCK ${test_LOCK})
    set_property(TEST ${test} PROPERTY RUN_SERIAL ${test_SERIAL})
    if(test_LABELS)
        set_property(TEST ${test} PROPERTY LABELS ${test_LABELS})
    endif()
    if(test_BUSY)
        set_property(TEST ${test} PROPERTY RESOURCE_GROUPS clusters:1)
    endif()
    # Busy tests queue for the slots, so they start before the short tests that fit anywhere.
    if(test_LONG)
        set_property(TEST ${test} PROPERTY COST 1000)
    elseif(test_BUSY)
        set_property(TEST ${test} PROPERTY COST 500)
    endif()
    if(test_SKIP_CODE)
        set_property(TEST ${test} PROPERTY SKIP_RETURN_CODE 77)
    endif()
    if(test_SKIP_TEXT)
        set_property(TEST ${test} PROPERTY SKIP_REGULAR_EXPRESSION "skipped: ")
    endif()
endfunction()

# (name, source, options...): the program is <build>/test/cluster_<name>, with "_" for each ".".
function(cluster_c_test name source)
    string(REPLACE "." "_" program cluster_${name})
    tidemark_test_executable(${program} CUNIT ${source} cluster-tests)
    target_compile_definitions(${program} PRIVATE "TEST_SOURCE_DIR=\"${CMAKE_CURRENT_SOURCE_DIR}\"")
    add_dependencies(${program} tidemarkd tidemarkd-faulty tidemark)
    cluster_test(${name} ${ARGN} COMMAND ${program})
endfunction()

# (name, file, options..., [ARGS arguments...], [CLASSES classes...]): with CLASSES, each unittest
# class is a test of its own, cluster.<name>.<class in lower case>.
function(cluster_python_test name file)
    cmake_parse_arguments(PARSE_ARGV 2 test "" "" "ARGS;CLASSES")
    set(command "${CMAKE_CURRENT_SOURCE_DIR}/run" "${CMAKE_CURRENT_SOURCE_DIR}/${file}"
        "${CMAKE_BINARY_DIR}/bin" ${test_ARGS})
    if(NOT test_CLASSES)
        cluster_test(${name} ${test_UNPARSED_ARGUMENTS} COMMAND ${command})
    endif()
    foreach(class ${test_CLASSES})
        string(TOLOWER ${class} suffix)
        cluster_test(${name}.${suffix} ${test_UNPARSED_ARGUMENTS} COMMAND ${command} ${class})
    endforeach()
endfunction()
