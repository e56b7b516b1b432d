# SPDX-License-Identifier: Apache-2.0
# Compiler and linker flags.
#
#   everything compiled    sanitizers, coverage, frame pointers, hardening: also
#                          libraft and the generated code
#   tidemark_warnings      what our own sources must satisfy; errors with TIDEMARK_TESTS
#
# NDEBUG is never defined: CHECK and libraft's assertions stay on.

include(CheckCCompilerFlag)
include(CheckIPOSupported)
include(CheckPIESupported)

set(CMAKE_C_STANDARD 11)
set(CMAKE_C_STANDARD_REQUIRED ON)
set(CMAKE_C_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
check_pie_supported(LANGUAGES C)

if(NOT CMAKE_BUILD_TYPE MATCHES "^(Debug|Release)$")
    message(FATAL_ERROR "CMAKE_BUILD_TYPE is ${CMAKE_BUILD_TYPE}: only Debug and Release are defined")
endif()
# Debug optimises a little: simulations run in it, and gcc finds more that way.
# Backtraces need only line numbers. Types and variables make each test slow to link.
if(TIDEMARK_DEBUGGER)
    set(CMAKE_C_FLAGS_DEBUG "-O1 -g")
else()
    set(CMAKE_C_FLAGS_DEBUG "-O1 -g1")
endif()
if(NOT TIDEMARK_OPTIMIZE)
    set(CMAKE_C_FLAGS_RELEASE "-Og")
elseif(CMAKE_CROSSCOMPILING AND NOT TIDEMARK_DEBUGGER)
    set(CMAKE_C_FLAGS_RELEASE "-O2 -g1")
else()
    set(CMAKE_C_FLAGS_RELEASE "-O2 -g")
endif()

# Objects name their sources from the project's root on, wherever that is: all clones
# share one cache, and a failed CHECK reads "wal/wal.c:12". ccache makes paths relative
# to the build directory. gcov needs them whole. Groups (TidemarkUnity.cmake) are not shared.
if(NOT TIDEMARK_COVERAGE)
    file(RELATIVE_PATH to_root "${CMAKE_BINARY_DIR}" "${CMAKE_SOURCE_DIR}")
    add_compile_options("-ffile-prefix-map=${CMAKE_SOURCE_DIR}/=" "-fmacro-prefix-map=${to_root}=")
    set(cache_root "CCACHE_BASEDIR=${CMAKE_SOURCE_DIR}")
endif()
if(NOT CMAKE_C_COMPILER_LAUNCHER)
    find_program(TIDEMARK_CCACHE ccache)
    if(TIDEMARK_CCACHE)
        # In depend mode, a cache miss does not run the preprocessor a second time.
        set(CMAKE_C_COMPILER_LAUNCHER env CCACHE_DEPEND=1 ${cache_root} "${TIDEMARK_CCACHE}")
    endif()
endif()

# Hundreds of tests are linked: mold takes a fifth of the time. Not with link-time
# optimisation, which is the compiler's.
if(CMAKE_BUILD_TYPE STREQUAL "Debug")
    find_program(TIDEMARK_MOLD mold)
    if(TIDEMARK_MOLD)
        add_link_options(-fuse-ld=mold)
    endif()
endif()

add_compile_definitions(_POSIX_C_SOURCE=200809L _DEFAULT_SOURCE)
add_compile_options(-fno-omit-frame-pointer -fno-strict-aliasing)

# gcc 14.2 can lose a nested struct when it turns the copy of a whole struct into copies of its
# fields. These parameters turn that off. unit.csv.csv_time_format fails without them.
# That test passes with gcc 12. gcc 13 is untested, so it gets the parameters too.
if(CMAKE_C_COMPILER_ID STREQUAL "GNU" AND CMAKE_C_COMPILER_VERSION VERSION_GREATER_EQUAL 13)
    set(whole_copies --param=sra-max-scalarization-size-Ospeed=0
        --param=sra-max-scalarization-size-Osize=0)
    add_compile_options(${whole_copies})
    add_link_options(${whole_copies})
endif()

# Also in Debug, because glibc marks results that must be used only with it. The
# sanitizers check the same and more, and do not work with it.
if(TIDEMARK_SANITIZE STREQUAL "" AND TIDEMARK_OPTIMIZE)
    add_compile_options(-U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=3)
endif()

if(CMAKE_BUILD_TYPE STREQUAL "Debug")
    add_compile_definitions(TIDEMARK_VERIFY)
else()
    add_compile_options(-fstack-protector-strong)
    foreach(flag -fstack-clash-protection -fcf-protection -mbranch-protection=standard)
        string(MAKE_C_IDENTIFIER "TIDEMARK_HAS_${flag}" has)
        check_c_compiler_flag(${flag} ${has})
        if(${has})
            add_compile_options(${flag})
        endif()
    endforeach()
    add_link_options(LINKER:-z,relro LINKER:-z,now LINKER:-z,noexecstack)
endif()

if(CMAKE_BUILD_TYPE STREQUAL "Release" AND TIDEMARK_OPTIMIZE)
    check_ipo_supported(RESULT TIDEMARK_LTO OUTPUT lto_reason LANGUAGES C)
    if(TIDEMARK_LTO)
        set(CMAKE_INTERPROCEDURAL_OPTIMIZATION ON)
        # For the programs. Hundreds of tests are linked without it, in a second instead of many
        # each: so objects hold machine code, too.
        if(TIDEMARK_TESTS)
            add_compile_options(-ffat-lto-objects)
        endif()
    else()
        message(STATUS "No link-time optimisation: ${lto_reason}")
    endif()
endif()

set(sanitizers "")
if(TIDEMARK_SANITIZE STREQUAL "address")
    set(sanitizers -fsanitize=address,undefined)
elseif(TIDEMARK_SANITIZE STREQUAL "thread")
    set(sanitizers -fsanitize=thread)
elseif(NOT TIDEMARK_SANITIZE STREQUAL "")
    message(FATAL_ERROR "TIDEMARK_SANITIZE is '${TIDEMARK_SANITIZE}': use address, thread or nothing")
endif()
if(sanitizers)
    add_compile_options(${sanitizers} -fno-sanitize-recover=all)
    add_link_options(${sanitizers})
endif()

if(TIDEMARK_FUZZ)
    if(NOT CMAKE_C_COMPILER_ID STREQUAL "Clang")
        message(FATAL_ERROR "TIDEMARK_FUZZ needs clang: use the preset 'fuzz'")
    endif()
    add_compile_options(-fsanitize=fuzzer-no-link)
endif()

if(TIDEMARK_COVERAGE)
    add_compile_options(--coverage)
    add_link_options(--coverage)
endif()

# gcc warns about the code that its sanitizers insert: errors only without them. A user's
# compiler may be newer than ours, and its warnings must not stop an installation.
set(warnings_are_errors -Werror)
if(NOT TIDEMARK_TESTS OR (sanitizers AND CMAKE_C_COMPILER_ID STREQUAL "GNU"))
    set(warnings_are_errors "")
endif()

add_library(tidemark_warnings INTERFACE)
target_compile_options(tidemark_warnings INTERFACE
    ${warnings_are_errors} -Wall -Wextra -Wpedantic -Wconversion -Wsign-conversion
    -Wstrict-prototypes -Wmissing-prototypes -Wcast-qual -Wcast-align -Wformat=2
    -Wundef -Wvla -Wswitch-enum -Wimplicit-fallthrough
    # In a group, a local variable may have the name of another source's static variable.
    $<$<NOT:$<BOOL:$<TARGET_PROPERTY:UNITY_BUILD>>>:-Wshadow>
    # In Release gcc follows pointers further, and takes no REQUIRE() of a test for an end.
    $<$<CONFIG:Debug>:-Wnull-dereference>
    # snprintf is used because it cuts; that it may cut is not news.
    -Wno-format-truncation)
