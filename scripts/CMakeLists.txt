# SPDX-License-Identifier: Apache-2.0
# The scripts are tested like the rest, but only once: no sanitizer sees them.
if(NOT TIDEMARK_SANITIZE AND NOT TIDEMARK_COVERAGE)
    add_test(NAME check.performance_page COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/tests/test-performance-page")
    set_tests_properties(check.performance_page PROPERTIES LABELS check TIMEOUT 120)
    tidemark_add_ctest(check.health check 60 "${CMAKE_CURRENT_SOURCE_DIR}/generate/health-checks" --check)
    tidemark_add_ctest(check.self check 300 "${CMAKE_CURRENT_SOURCE_DIR}/test-check")
    set_tests_properties(check.self PROPERTIES COST 1000)
    tidemark_add_ctest(check.test check 300 "${CMAKE_CURRENT_SOURCE_DIR}/tests/test-test")
    tidemark_add_ctest(check.setup check 120 "${CMAKE_CURRENT_SOURCE_DIR}/tests/test-setup")
    tidemark_add_ctest(check.release check 120 "${CMAKE_CURRENT_SOURCE_DIR}/tests/test-release")
    tidemark_add_ctest(check.release_files check 60 "${CMAKE_CURRENT_SOURCE_DIR}/tests/test-release-files")
    tidemark_add_ctest(check.nightly check 120 "${CMAKE_CURRENT_SOURCE_DIR}/tests/test-nightly")
endif()
