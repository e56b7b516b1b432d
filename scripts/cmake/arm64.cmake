# SPDX-License-Identifier: Apache-2.0
# The toolchain of the preset arm64, which "scripts/setup --arm64" installs.

set(CMAKE_SYSTEM_NAME Linux)
set(CMAKE_SYSTEM_PROCESSOR aarch64)
set(CMAKE_C_COMPILER aarch64-linux-gnu-gcc)

if(DEFINED ENV{TIDEMARK_CACHE})
    set(CMAKE_SYSROOT "$ENV{TIDEMARK_CACHE}/sysroot-arm64")
else()
    set(CMAKE_SYSROOT "$ENV{HOME}/.cache/tidemark/sysroot-arm64")
endif()
if(NOT EXISTS "${CMAKE_SYSROOT}/contents")
    message(FATAL_ERROR "run scripts/setup --arm64 (${CMAKE_SYSROOT} is missing)")
endif()
set(CMAKE_FIND_ROOT_PATH_MODE_PROGRAM NEVER)
set(CMAKE_FIND_ROOT_PATH_MODE_LIBRARY ONLY)
set(CMAKE_FIND_ROOT_PATH_MODE_INCLUDE ONLY)

# This is the processor of a Raspberry Pi 4. QEMU's default has pointer authentication, which is
# slow to emulate. We start the loader ourselves, because with QEMU's option -L a program that
# opens "/" would get the sysroot.
set(CMAKE_CROSSCOMPILING_EMULATOR /usr/bin/qemu-aarch64 -cpu cortex-a72
    -E "GCONV_PATH=${CMAKE_SYSROOT}/lib/aarch64-linux-gnu/gconv"
    "${CMAKE_SYSROOT}/lib/ld-linux-aarch64.so.1"
    --library-path "${CMAKE_SYSROOT}/lib/aarch64-linux-gnu")
