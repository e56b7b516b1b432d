# SPDX-License-Identifier: Apache-2.0
# The image and compose.yaml are tested once, with programs that run in it as
# they are: sanitizers would need their libraries there. 77: docker can't be used.
if(NOT TIDEMARK_SANITIZE AND NOT TIDEMARK_COVERAGE)
    # It gives up by itself before ctest kills it, because it cleans up then.
    math(EXPR limit "560 * ${TIDEMARK_TIMEOUT_FACTOR}")
    tidemark_add_ctest(cluster.docker.compose cluster 600
        "${CMAKE_CURRENT_SOURCE_DIR}/test/test_compose.py"
        --programs "${CMAKE_BINARY_DIR}/bin" --limit ${limit})
    set_tests_properties(cluster.docker.compose PROPERTIES
        SKIP_RETURN_CODE 77 RUN_SERIAL ON)

    tidemark_add_ctest(cluster.docker.sites cluster 900 "${CMAKE_SOURCE_DIR}/cluster-tests/run"
        "${CMAKE_CURRENT_SOURCE_DIR}/test/test_site_containers.py" "${CMAKE_BINARY_DIR}/bin")
    set_tests_properties(cluster.docker.sites PROPERTIES
        SKIP_RETURN_CODE 77 LABELS "cluster;nightly")

    tidemark_add_ctest(cluster.docker.manifests cluster 300 /usr/bin/python3 -B
        "${CMAKE_CURRENT_SOURCE_DIR}/test/test_manifests.py" "${CMAKE_BINARY_DIR}/bin")

    tidemark_add_ctest(check.checkout check 120 /usr/bin/python3 -B
        "${CMAKE_CURRENT_SOURCE_DIR}/test/test_checkout.py")
    set_tests_properties(check.checkout PROPERTIES SKIP_RETURN_CODE 77)

    tidemark_add_ctest(cluster.docker.backup_jobs cluster 300 /usr/bin/python3 -B
        "${CMAKE_CURRENT_SOURCE_DIR}/test/test_backup_jobs.py" "${CMAKE_BINARY_DIR}/bin")
    set_tests_properties(cluster.docker.backup_jobs PROPERTIES RESOURCE_GROUPS clusters:1)

    tidemark_add_ctest(cluster.docker.alerts cluster 600 /usr/bin/python3 -B
        "${CMAKE_CURRENT_SOURCE_DIR}/test/test_alerts.py" "${CMAKE_BINARY_DIR}/bin")
    set_tests_properties(cluster.docker.alerts PROPERTIES COST 1000 SKIP_RETURN_CODE 77)

    # The commands that the README, the tutorial and the walks show.
    function(tidemark_page_test name page)
        tidemark_add_ctest(cluster.manual.${name} cluster 600
            "${CMAKE_CURRENT_SOURCE_DIR}/test/test_manual.py" ${ARGN}
            --programs "${CMAKE_BINARY_DIR}/bin" --limit ${limit} "${CMAKE_SOURCE_DIR}/${page}")
        set_tests_properties(cluster.manual.${name} PROPERTIES
            RESOURCE_LOCK host_network COST 1000 SKIP_RETURN_CODE 77)
    endfunction()
    tidemark_page_test(readme README.md)
    foreach(name tutorial devices metrics-walk cluster-walk)
        tidemark_page_test(${name} docs/${name}.md)
    endforeach()
    tidemark_page_test(devices-secured docs/devices.md --secured)
    tidemark_page_test(metrics-walk-secured docs/metrics-walk.md --secured)
    set_property(TEST cluster.manual.metrics-walk-secured APPEND PROPERTY LABELS nightly)
endif()
