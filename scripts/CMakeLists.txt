# SPDX-License-Identifier: Apache-2.0
# scripts/check is tested like the rest, once: no sanitizer sees it.
if(NOT TIDEMARK_SANITIZE AND NOT TIDEMARK_COVERAGE)
    add_test(NAME check.self COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/test-check")
    set_tests_properties(check.self PROPERTIES LABELS check TIMEOUT 120)
    add_test(NAME check.performance_page COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/test-performance-page")
    set_tests_properties(check.performance_page PROPERTIES LABELS check TIMEOUT 120)
endif()
