# SPDX-License-Identifier: Apache-2.0
# How a component is built and tested. A component's CMakeLists.txt is, in full:
#
#   tidemark_component(NAME wal DEPS base io)
#
# tidemark_component(NAME component [DEPS components...] [LIBS libraries...] [TEST_DEPS components...]
#     [TEST_SOURCES files...] [TEST_PROGRAMS programs...] [TESTS_APART modules...])
#
#   **/*.c          The library tidemark_<component>, from all subfolders except test/, sim/ and
#                   scenarios/. main*.c and *_main.c are left out. It is linked with the libraries
#                   of DEPS, and with the outside libraries LIBS.
#   test/test_X.c   The ctest unit.<component>.X. It is a part of the program unit_<component>,
#                   which also has testkit, TEST_DEPS and TEST_SOURCES, and runs TEST_PROGRAMS. A
#                   test in TESTS_APART is the program test_X instead. A test that starts a thread,
#                   a live node or a fake server gets the label "threaded".
#   test/fuzz_X.c   The ctest fuzz.<component>.X, a program around LLVMFuzzerTestOneInput(). In
#                   the preset "fuzz" it explores. In all others it runs the kept inputs in
#                   test/corpus/X/ and mutations of them.
#
# tidemark_program(NAME tidemarkd SOURCES main.c DEPS node)
#   an executable for users, in <build>/bin
#
# tidemark_test(NAME seeds LABEL sim SOURCES main.c DEPS sim node ARGS --seeds 500
#               [TIMEOUT seconds] [CUNIT])
#   an executable in <build>/test and the ctest <label>.<component>.<name>, for tests
#   that are not one module with fakes. CUNIT: the sources hold TEST()s.

set(TIDEMARK_TEST_ENVIRONMENT
    "ASAN_OPTIONS=detect_stack_use_after_return=1:strict_string_checks=1"
    "UBSAN_OPTIONS=print_stacktrace=1"
    "no_proxy=127.0.0.1,localhost,$ENV{no_proxy}"
    "TSAN_OPTIONS=second_deadlock_stack=1:suppressions=${CMAKE_SOURCE_DIR}/scripts/cmake/tsan.supp")

add_custom_target(fuzz_targets COMMENT "All fuzz targets")
add_custom_target(threaded_tests COMMENT "The programs of the tests labelled threaded")
add_custom_target(unit_tests COMMENT "The programs of the tests labelled unit")

# Where tests find programs. In a cross-build, these are scripts that start the emulator.
if(CMAKE_CROSSCOMPILING_EMULATOR)
    set(TIDEMARK_TEST_PROGRAMS "${CMAKE_BINARY_DIR}/emulated")
    list(APPEND TIDEMARK_TEST_ENVIRONMENT TEST_EMULATED=1)
else()
    set(TIDEMARK_TEST_PROGRAMS "${CMAKE_BINARY_DIR}/bin")
endif()

function(tidemark_emulator_script target)
    if(CMAKE_CROSSCOMPILING_EMULATOR)
        list(JOIN CMAKE_CROSSCOMPILING_EMULATOR "' '" emulator)
        file(GENERATE OUTPUT "${TIDEMARK_TEST_PROGRAMS}/${target}"
            CONTENT "#!/bin/sh\nexec '${emulator}' '$<TARGET_FILE:${target}>' \"$@\"\n"
            FILE_PERMISSIONS OWNER_READ OWNER_WRITE OWNER_EXECUTE)
    endif()
endfunction()

# (test, targets...): the gate runs this test under ThreadSanitizer, and builds only these for it.
function(tidemark_threaded test)
    set_property(TEST ${test} APPEND PROPERTY LABELS threaded)
    add_dependencies(threaded_tests ${ARGN})
endfunction()

function(tidemark_own_code target)
    # An include starts with the name of its component, whichever folder holds that.
    target_include_directories(${target} PRIVATE "${CMAKE_SOURCE_DIR}" "${CMAKE_SOURCE_DIR}/lib"
        "${CMAKE_SOURCE_DIR}/net" "${CMAKE_SOURCE_DIR}/formats" "${CMAKE_SOURCE_DIR}/query"
        "${CMAKE_SOURCE_DIR}/cluster-tests")
    target_include_directories(${target} SYSTEM PRIVATE "${TIDEMARK_GENERATED}")
    target_link_libraries(${target} PRIVATE tidemark_warnings)
    add_dependencies(${target} tidemark_version)
endfunction()

foreach(main test_main fuzz_main)
    add_library(tidemark_${main} OBJECT EXCLUDE_FROM_ALL "${CMAKE_SOURCE_DIR}/lib/testkit/${main}.c")
    tidemark_own_code(tidemark_${main})
endforeach()

function(tidemark_component)
    cmake_parse_arguments(PARSE_ARGV 0 component "" "NAME"
        "DEPS;LIBS;TEST_DEPS;TEST_SOURCES;TEST_PROGRAMS;TESTS_APART")
    if(component_UNPARSED_ARGUMENTS)
        message(FATAL_ERROR "tidemark_component: unknown '${component_UNPARSED_ARGUMENTS}'")
    endif()
    file(GLOB_RECURSE sources CONFIGURE_DEPENDS RELATIVE "${CMAKE_CURRENT_SOURCE_DIR}"
        "${CMAKE_CURRENT_SOURCE_DIR}/*.c")
    list(FILTER sources EXCLUDE REGEX "^(test|scenarios|sim)/")
    list(FILTER sources EXCLUDE REGEX "(^|/)(main[^/]*|[^/]*_main)\\.c$")

    set(libraries ${component_LIBS})
    foreach(dep ${component_DEPS})
        list(APPEND libraries tidemark_${dep})
    endforeach()

    set(target tidemark_${component_NAME})
    if(sources)
        add_library(${target} STATIC ${sources})
        tidemark_own_code(${target})
        target_link_libraries(${target} PUBLIC ${libraries})
        # A test apart may replace single sources of the library.
        if(TIDEMARK_UNITY STREQUAL "all" AND NOT component_TESTS_APART)
            tidemark_unity(${target})
        endif()
    else()
        add_library(${target} INTERFACE)
        target_link_libraries(${target} INTERFACE ${libraries})
    endif()

    file(GLOB tests CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/test/test_*.c")
    foreach(source ${tests})
        cmake_path(GET source STEM name)
        string(REGEX REPLACE "^test_" "" module ${name})
        file(STRINGS "${source}" threads LIMIT_COUNT 1 REGEX
            "pthread_create|#include .*(/live_[a-z]+|/fake_server|node/host/[a-z_]+|_threads)\\.h")
        set(program unit_${component_NAME})
        if(module IN_LIST component_TESTS_APART)
            set(program ${name})
        elseif(threads AND TIDEMARK_SANITIZE STREQUAL "thread")
            # The gate compiles only these tests for ThreadSanitizer.
            set(program unit_${component_NAME}_threaded)
        endif()
        if(NOT TARGET ${program})
            tidemark_test_executable(${program} CUNIT "${component_TEST_SOURCES}"
                ${component_NAME} ${component_TEST_DEPS})
            if(component_TEST_PROGRAMS)
                add_dependencies(${program} ${component_TEST_PROGRAMS})
            endif()
        endif()
        target_sources(${program} PRIVATE "${source}")
        tidemark_add_ctest(unit.${component_NAME}.${module} unit 300 ${program} ${name}.c)
        if(threads)
            tidemark_threaded(unit.${component_NAME}.${module} ${program})
        endif()
    endforeach()
    foreach(program unit_${component_NAME} unit_${component_NAME}_threaded)
        if(TIDEMARK_UNITY AND TIDEMARK_TESTS AND TARGET ${program})
            tidemark_unity(${program})
        endif()
    endforeach()

    file(GLOB targets CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/test/fuzz_*.c")
    foreach(source ${targets})
        tidemark_fuzz_target("${source}" ${component_NAME} ${component_TEST_DEPS})
    endforeach()
endfunction()

# (name, CUNIT or PLAIN, sources, components...): an executable in <build>/test.
function(tidemark_test_executable name kind sources)
    add_executable(${name} ${sources})
    if(kind STREQUAL "CUNIT")
        target_link_libraries(${name} PRIVATE tidemark_test_main)
    endif()
    tidemark_own_code(${name})
    tidemark_emulator_script(${name})
    set_target_properties(${name} PROPERTIES
        RUNTIME_OUTPUT_DIRECTORY "${CMAKE_BINARY_DIR}/test"
        INTERPROCEDURAL_OPTIMIZATION OFF)
    # Optimising the tests' own code would double its compile time. They run mostly in the libraries.
    if(CMAKE_BUILD_TYPE STREQUAL "Debug" OR CMAKE_CROSSCOMPILING)
        target_compile_options(${name} PRIVATE -O0)
    endif()
    if(TIDEMARK_LTO)
        target_link_options(${name} PRIVATE -fno-lto)
    endif()
    target_compile_definitions(${name} PRIVATE
        "TEST_DATA_DIR=\"${CMAKE_CURRENT_SOURCE_DIR}/test\""
        "TEST_PROGRAM_DIR=\"${TIDEMARK_TEST_PROGRAMS}\"")
    foreach(component ${ARGN} testkit)
        target_link_libraries(${name} PRIVATE tidemark_${component})
    endforeach()
endfunction()

# (test, label, timeout, command...)
function(tidemark_add_ctest test label timeout)
    math(EXPR timeout "${timeout} * ${TIDEMARK_TIMEOUT_FACTOR}")
    add_test(NAME ${test} COMMAND ${ARGN} WORKING_DIRECTORY "${CMAKE_BINARY_DIR}")
    set_tests_properties(${test} PROPERTIES LABELS ${label} TIMEOUT ${timeout}
        ENVIRONMENT "${TIDEMARK_TEST_ENVIRONMENT}")
    if(label STREQUAL "unit" AND TARGET ${ARGV3})
        add_dependencies(unit_tests ${ARGV3})
    endif()
endfunction()

function(tidemark_fuzz_target source component)
    cmake_path(GET source STEM name)
    string(REGEX REPLACE "^fuzz_" "" subject ${name})
    set(corpus "${CMAKE_CURRENT_SOURCE_DIR}/test/corpus/${subject}")
    tidemark_test_executable(${name} PLAIN "${source}" ${component} ${ARGN})
    add_dependencies(fuzz_targets ${name})
    if(TIDEMARK_FUZZ)
        target_link_options(${name} PRIVATE -fsanitize=fuzzer)
        set(found "${CMAKE_BINARY_DIR}/corpus/${subject}")
        file(MAKE_DIRECTORY "${found}")
        math(EXPR timeout "${TIDEMARK_FUZZ_SECONDS} + 120")
        tidemark_add_ctest(fuzz.${component}.${subject} fuzz ${timeout} ${name}
            -max_total_time=${TIDEMARK_FUZZ_SECONDS} -timeout=20 -rss_limit_mb=2048
            -print_final_stats=1 "-artifact_prefix=${found}-" "${found}" "${corpus}")
    else()
        target_link_libraries(${name} PRIVATE tidemark_fuzz_main)
        tidemark_add_ctest(fuzz.${component}.${subject} fuzz 120 ${name} "${corpus}")
    endif()
endfunction()

function(tidemark_program)
    cmake_parse_arguments(PARSE_ARGV 0 program "" "NAME" "SOURCES;DEPS;LIBS")
    add_executable(${program_NAME} ${program_SOURCES})
    tidemark_own_code(${program_NAME})
    tidemark_emulator_script(${program_NAME})
    set_target_properties(${program_NAME} PROPERTIES
        RUNTIME_OUTPUT_DIRECTORY "${CMAKE_BINARY_DIR}/bin")
    foreach(component ${program_DEPS})
        target_link_libraries(${program_NAME} PRIVATE tidemark_${component})
    endforeach()
    target_link_libraries(${program_NAME} PRIVATE ${program_LIBS})
endfunction()

function(tidemark_test)
    cmake_parse_arguments(PARSE_ARGV 0 test "CUNIT" "NAME;LABEL;TIMEOUT" "SOURCES;DEPS;LIBS;ARGS")
    if(NOT test_LABEL MATCHES "^(unit|scenario|sim|fuzz|cluster|check)$")
        message(FATAL_ERROR "tidemark_test(${test_NAME}): unknown label '${test_LABEL}'")
    endif()
    if(NOT test_TIMEOUT)
        set(test_TIMEOUT 600)
    endif()
    cmake_path(GET CMAKE_CURRENT_SOURCE_DIR FILENAME component)
    set(target ${test_LABEL}_${component}_${test_NAME})
    if(test_CUNIT)
        set(kind CUNIT)
    else()
        set(kind PLAIN)
    endif()
    tidemark_test_executable(${target} ${kind} "${test_SOURCES}" ${test_DEPS})
    target_link_libraries(${target} PRIVATE ${test_LIBS})
    set(name ${test_LABEL}.${component}.${test_NAME})
    tidemark_add_ctest(${name} ${test_LABEL} ${test_TIMEOUT} ${target} ${test_ARGS})
endfunction()
