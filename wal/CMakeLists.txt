# SPDX-License-Identifier: Apache-2.0
tidemark_component(NAME wal DEPS base io)

# The same library with switches that take one rule out each, for the test that
# shows that every rule is needed.
file(GLOB wal_sources CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/*.c")
add_library(tidemark_wal_mutated STATIC ${wal_sources})
tidemark_own_code(tidemark_wal_mutated)
target_compile_definitions(tidemark_wal_mutated PRIVATE TIDEMARK_WAL_MUTATIONS)
target_link_libraries(tidemark_wal_mutated PUBLIC tidemark_base tidemark_io)
tidemark_test(NAME mutations LABEL unit SOURCES test/mutations.c DEPS base io
    LIBS tidemark_wal_mutated CUNIT TIMEOUT 300)
set_property(TEST unit.wal.wal_random APPEND PROPERTY LABELS slow)
