# Refuses an old compiler or standard library at the configure step, before it fails in the middle of the build.
include(CheckSourceCompiles)
check_source_compiles(CXX [[
  #include <cstddef>
  #if _GLIBCXX_RELEASE < 16 || (defined(__clang__) && __clang_major__ < 22)
  #error
  #endif
  int main() {}]] CONCLAVE_COMPILER_SUPPORTED)
if(NOT CONCLAVE_COMPILER_SUPPORTED)
  unset(CONCLAVE_COMPILER_SUPPORTED CACHE)
  message(FATAL_ERROR "Conclave needs GCC 16 or later, or Clang 22 or later with the libstdc++ of GCC 16 or later. "
    "${CMAKE_CXX_COMPILER} is ${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}. Set CXX to another compiler, and "
    "configure a new build directory (docs/start/building.md).")
endif()
