# SPDX-License-Identifier: Apache-2.0
tidemark_component(NAME rpc DEPS base io proto LIBS uv nghttp2 ssl)

# The same server, asked by a client that is not ours.
tidemark_test_executable(grpcio_server PLAIN "${CMAKE_CURRENT_SOURCE_DIR}/test/grpcio_server.c" rpc)
set(grpcio_server $<TARGET_FILE:grpcio_server>)
if(CMAKE_CROSSCOMPILING_EMULATOR)
    set(grpcio_server "${TIDEMARK_TEST_PROGRAMS}/grpcio_server")
endif()
tidemark_add_ctest(unit.rpc.grpcio unit 120 /usr/bin/python3
    "${CMAKE_CURRENT_SOURCE_DIR}/test/test_grpcio.py" "${grpcio_server}")
add_dependencies(unit_tests grpcio_server)
set_tests_properties(unit.rpc.grpcio PROPERTIES SKIP_RETURN_CODE 77)

# Its own limit ends connections of clients that mean no harm (rpc/grpc_server_conn.c has another);
# versions that have none can't be told to leave it.
include(CheckSymbolExists)
set(CMAKE_REQUIRED_LIBRARIES nghttp2)
check_symbol_exists(nghttp2_option_set_stream_reset_rate_limit nghttp2/nghttp2.h TIDEMARK_H2_RESET_LIMIT)
if(TIDEMARK_H2_RESET_LIMIT)
    target_compile_definitions(tidemark_rpc PRIVATE TIDEMARK_H2_RESET_LIMIT)
endif()
