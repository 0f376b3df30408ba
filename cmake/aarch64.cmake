# A toolchain file for cross-compiling to arm64 with Debian's g++. The libraries are in build/roots/arm64, which
# `./dev build arm64` fills, and qemu-user runs the programs.
set(CMAKE_SYSTEM_NAME Linux)
set(CMAKE_SYSTEM_PROCESSOR aarch64)
set(CMAKE_CXX_COMPILER aarch64-linux-gnu-g++)
# Debian has no cross-compiler of GCC 16, so this build skips the version check of cmake/compiler.cmake.
set(CONCLAVE_COMPILER_SUPPORTED ON)
cmake_path(SET CMAKE_SYSROOT NORMALIZE ${CMAKE_CURRENT_LIST_DIR}/../build/roots/arm64)
# qemu's default CPU has pointer authentication, whose emulation makes the tests several times slower.
set(CMAKE_CROSSCOMPILING_EMULATOR qemu-aarch64 -cpu neoverse-n1 -E CONCLAVE_EMULATED=1 -L ${CMAKE_SYSROOT})

set(CMAKE_FIND_ROOT_PATH_MODE_PROGRAM NEVER)
set(CMAKE_FIND_ROOT_PATH_MODE_LIBRARY ONLY)
set(CMAKE_FIND_ROOT_PATH_MODE_INCLUDE ONLY)
set(CMAKE_FIND_ROOT_PATH_MODE_PACKAGE ONLY)
