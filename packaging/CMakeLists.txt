# SPDX-License-Identifier: Apache-2.0
# What "cmake --install" installs. docs/installing.md lists the files.
include(GNUInstallDirs)

# (file, program, arguments...): what the program prints, as a file in this build folder.
function(tidemark_print_to file program)
    add_custom_command(OUTPUT ${file}
        COMMAND ${program} ${ARGN} > ${file}.new
        COMMAND "${CMAKE_COMMAND}" -E rename ${file}.new ${file}
        DEPENDS ${program} VERBATIM)
endfunction()

tidemark_print_to(tidemark.1 tidemark man-page)
tidemark_print_to(tidemark.bash tidemark completion bash)
tidemark_print_to(tidemarkd.1 options_doc man)
tidemark_print_to(tidemarkd.bash options_doc bash)
add_custom_target(installed_files ALL
    DEPENDS tidemarkd tidemark.1 tidemark.bash tidemarkd.1 tidemarkd.bash)

foreach(program tidemarkd tidemark)
    install(TARGETS ${program})
    install(FILES "${CMAKE_CURRENT_BINARY_DIR}/${program}.1" DESTINATION "${CMAKE_INSTALL_MANDIR}/man1")
    install(FILES "${CMAKE_CURRENT_BINARY_DIR}/${program}.bash" RENAME ${program}
        DESTINATION "${CMAKE_INSTALL_DATADIR}/bash-completion/completions")
endforeach()

# The public API. protoc searches /usr/include and /usr/local/include.
install(DIRECTORY "${CMAKE_SOURCE_DIR}/proto/tidemark/v1"
    DESTINATION "${CMAKE_INSTALL_INCLUDEDIR}/tidemark" FILES_MATCHING PATTERN "*.proto")

# An installation never writes to /etc, where it could overwrite an operator's file.
install(FILES tidemark.toml mqtt.toml backup.env ../docker/monitoring/alerts.yaml
    DESTINATION "${CMAKE_INSTALL_DATADIR}/tidemark")

# A unit names its program, whose place "cmake --install --prefix" can still change.
install(CODE "
    set(TIDEMARK_BINDIR \"${CMAKE_INSTALL_BINDIR}\")
    cmake_path(ABSOLUTE_PATH CMAKE_INSTALL_PREFIX OUTPUT_VARIABLE prefix)
    cmake_path(ABSOLUTE_PATH TIDEMARK_BINDIR BASE_DIRECTORY \"\${prefix}\" NORMALIZE)
    foreach(unit tidemark tidemark-mqtt tidemark-backup)
        configure_file(\"${CMAKE_CURRENT_SOURCE_DIR}/\${unit}.service.in\"
            \"${CMAKE_CURRENT_BINARY_DIR}/\${unit}.service\" @ONLY)
    endforeach()")
install(FILES "${CMAKE_CURRENT_BINARY_DIR}/tidemark.service"
    "${CMAKE_CURRENT_BINARY_DIR}/tidemark-mqtt.service"
    "${CMAKE_CURRENT_BINARY_DIR}/tidemark-backup.service" tidemark-backup.timer
    DESTINATION lib/systemd/system)

if(TIDEMARK_TESTS AND CMAKE_CROSSCOMPILING)
    tidemark_add_ctest(check.arm64_package check 120
        /usr/bin/python3 -B "${CMAKE_CURRENT_SOURCE_DIR}/test/test_arm64_package.py"
        "${CMAKE_BINARY_DIR}" ${CMAKE_CROSSCOMPILING_EMULATOR})
elseif(TIDEMARK_TESTS AND NOT TIDEMARK_SANITIZE AND NOT TIDEMARK_COVERAGE)
    tidemark_add_ctest(check.installed_files check 120
        /usr/bin/python3 -B "${CMAKE_CURRENT_SOURCE_DIR}/test/test_installed_files.py"
        "${CMAKE_BINARY_DIR}")
    tidemark_add_ctest(check.maintainer_scripts check 120
        /usr/bin/python3 -B "${CMAKE_CURRENT_SOURCE_DIR}/test/test_maintainer_scripts.py")
endif()
