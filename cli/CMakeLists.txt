# SPDX-License-Identifier: Apache-2.0
set(fake test/fake_server.c test/fake_data.c test/fake_admin.c)
tidemark_component(NAME cli DEPS base io proto wal rpc csv s3 LIBS yaml TEST_PROGRAMS tidemark
    TEST_SOURCES ${fake} test/program.c "${CMAKE_SOURCE_DIR}/formats/csv/test/random_file.c")
tidemark_program(NAME tidemark SOURCES main.c DEPS cli)

# The program itself, run as a user would.
foreach(part import admin scan delete wal usage)
    tidemark_test(NAME program_${part} LABEL unit CUNIT DEPS cli TIMEOUT 120
        SOURCES test/program/${part}.c test/program.c ${fake})
    add_dependencies(unit_cli_program_${part} tidemark)
endforeach()
