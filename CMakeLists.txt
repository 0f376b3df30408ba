cmake_minimum_required(VERSION 4.4)
project(conclave VERSION 0.4.0 LANGUAGES CXX)

include(cmake/compiler.cmake)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # No source uses modules, and the scan would preprocess each one twice.

if(NOT PROJECT_IS_TOP_LEVEL)
  include(cmake/client.cmake)
  return()
endif()

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_INSTALL_RPATH_USE_LINK_PATH ON)  # installed programs find libraries outside of the system's directories

option(CONCLAVE_SANITIZE "Sanitizers to build with: empty, address+undefined or thread" "")
option(CONCLAVE_COVERAGE "Instrument for line coverage" OFF)
option(CONCLAVE_FUZZ "Build the fuzzers of tests/fuzz, and everything else such that they can steer by its coverage (clang)" OFF)

option(CONCLAVE_ONE_PROGRAM "Link the commands that need no optional library into the program conclave" OFF)

include(cmake/toolchain.cmake)
include(cmake/profile.cmake)
include(cmake/dependencies.cmake)
include(cmake/modules.cmake)
include(cmake/plants.cmake)

enable_testing()
if(HAS_TESTS)
  add_subdirectory(src)
  add_subdirectory(tests/compiler)
  add_subdirectory(tests/fuzz)
  add_subdirectory(tests/system/chubby)
  add_subdirectory(tests/system/flow)
  add_subdirectory(tests/system/group)
  if(HAS_DATABASES)
    add_subdirectory(tests/system/txn)
  endif()
else()
  add_subdirectory(src EXCLUDE_FROM_ALL)  # only what is installed gets built
endif()
include(cmake/install.cmake)
