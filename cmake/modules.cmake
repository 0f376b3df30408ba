# One static library per module. Its links are its row of docs/layers.toml; tools/check_layers.py checks both.
#
#   conclave_module(storage DEPS env consensus/api base LIBS zstd)
#
# compiles every *.cc of src/storage and its rooms that is not a test into the library conclave_storage, and every
# *_test.cc into the test program storage_test. Files that end in _benchmark.cc belong to neither: all of them are the
# program conclave_micro. A folder in that of a module is a room of it, unless it has a CMakeLists.txt (a module of its
# own) or a main.cc (a program).
#
# COLD, before DEPS, says that how fast its code runs does not matter: how fast it compiles does.
#
# WITHOUT names sources that this configuration leaves out.
#
# Sources named under PLANTED contain planted bugs: cmake/plants.cmake. The test program of such a module has a twin too,
# planted_storage_test.
#
# Sources of a module are compiled in groups, as one each (CONCLAVE_UNITE): what all of a group include and instantiate is
# compiled once, which takes a third to a half of the time. So sources of a group may not use one name for two things in
# their unnamed namespaces. Tests that have words of their own go into a namespace of the name of their file; APART names
# sources that have a reason to be compiled alone. The presets debug and coverage compile every source alone: each
# includes what it uses.
#
# Headers of the standard library, fmt and GoogleTest are compiled once for each set of options (conclave_pch,
# conclave_cold_pch, conclave_test_pch). A source still includes what it uses: -DCONCLAVE_PCH=OFF builds without them,
# and the preset debug does. So does the preset clang:
# its precompiled headers contain the checkout's path, which keeps two clones from sharing the cache.
option(CONCLAVE_PCH "Share precompiled headers" ON)
set(CONCLAVE_PCH_HEADERS
    <algorithm> <array> <cstdint> <cstring> <deque> <expected> <functional> <map> <memory> <optional> <ranges> <set>
    <span> <string> <string_view> <unordered_map> <utility> <variant> <vector> <fmt/format.h>)

include(cmake/sources.cmake)

# Instrumented, unoptimized and emulated programs take several times as long.
if(CONCLAVE_COVERAGE OR CONCLAVE_SANITIZE OR CMAKE_CROSSCOMPILING)
  set(CONCLAVE_TEST_SECONDS_MAX 1800)
else()
  set(CONCLAVE_TEST_SECONDS_MAX 300)
endif()

# Code of tests and of commands runs a few times only: less optimization saves a quarter to a third of the time to compile it.
set(CONCLAVE_COLD_OPTIONS $<$<CONFIG:RelWithDebInfo>:-O1>)

# conclave_precompiled(TARGET [cold | test]): TARGET shares the precompiled headers of its kind, and the options that they
# were compiled with. g++ 14 refuses a header that was precompiled at another level of optimization.
function(conclave_precompiled target)
  if(ARGN)
    target_compile_options(${target} PRIVATE ${CONCLAVE_COLD_OPTIONS})
  endif()
  if(CONCLAVE_PCH)
    string(JOIN _ headers conclave ${ARGN} pch)
    target_precompile_headers(${target} REUSE_FROM ${headers})
  endif()
endfunction()

function(conclave_make_precompiled)
  if(NOT CONCLAVE_PCH)
    return()
  endif()
  file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/pch/empty.cc CONTENT "")
  foreach(headers conclave_pch conclave_cold_pch conclave_test_pch)
    add_library(${headers} STATIC ${CMAKE_BINARY_DIR}/pch/empty.cc)
    target_link_libraries(${headers} PRIVATE fmt::fmt)
    target_precompile_headers(${headers} PRIVATE ${CONCLAVE_PCH_HEADERS})
  endforeach()
  target_compile_options(conclave_cold_pch PRIVATE ${CONCLAVE_COLD_OPTIONS})
  target_compile_options(conclave_test_pch PRIVATE ${CONCLAVE_COLD_OPTIONS})
  target_link_libraries(conclave_test_pch PRIVATE GTest::gmock)
  target_precompile_headers(conclave_test_pch PRIVATE <gmock/gmock.h> <gtest/gtest.h>)
endfunction()

function(conclave_module module)
  cmake_parse_arguments(ARG "COLD" "" "DEPS;LIBS;PLANTED;APART;WITHOUT;TEST_DEPS;TEST_LIBS" ${ARGN})
  string(REPLACE "/" "_" name ${module})
  conclave_sources(sources ${module})
  list(TRANSFORM ARG_WITHOUT PREPEND ${CMAKE_SOURCE_DIR}/src/${module}/)
  list(REMOVE_ITEM sources ${ARG_WITHOUT})
  set(tests ${sources})
  list(FILTER sources EXCLUDE REGEX "_(test|benchmark)\\.cc$")
  list(FILTER tests INCLUDE REGEX "_test\\.cc$")
  set(planted ${ARG_PLANTED})
  list(TRANSFORM planted PREPEND ${CMAKE_SOURCE_DIR}/src/${module}/)
  set(apart ${ARG_APART})
  list(TRANSFORM apart PREPEND ${CMAKE_SOURCE_DIR}/src/${module}/)

  if(sources)
    list(REMOVE_ITEM sources ${planted})
    conclave_unite(planted ${name}_planted SOURCES ${planted} APART ${apart})
    conclave_unite(sources ${name} SOURCES ${sources} APART ${apart})
    add_library(conclave_${name} STATIC ${planted} ${sources})
    set(visibility PUBLIC)
  else()
    add_library(conclave_${name} INTERFACE)
    set(visibility INTERFACE)
  endif()
  target_include_directories(conclave_${name} ${visibility} $<BUILD_INTERFACE:${CMAKE_SOURCE_DIR}/src>)
  foreach(dep ${ARG_DEPS})
    string(REPLACE "/" "_" dep ${dep})
    target_link_libraries(conclave_${name} ${visibility} conclave_${dep})
  endforeach()
  target_link_libraries(conclave_${name} ${visibility} ${ARG_LIBS})
  if(sources AND ARG_COLD)
    conclave_precompiled(conclave_${name} cold)
  elseif(sources)
    conclave_precompiled(conclave_${name})
  endif()
  conclave_twin(${name} PLANTED ${planted} DEPS ${ARG_DEPS} LIBS ${ARG_LIBS})

  if(tests)
    conclave_unite(tests ${name}_test SOURCES ${tests} APART ${apart})
    add_executable(${name}_test ${tests})
    target_link_libraries(${name}_test PRIVATE conclave_${name} GTest::gmock GTest::gtest_main ${ARG_TEST_LIBS})
    foreach(dep ${ARG_TEST_DEPS})
      string(REPLACE "/" "_" dep ${dep})
      target_link_libraries(${name}_test PRIVATE conclave_${dep})
    endforeach()
    conclave_precompiled(${name}_test test)
    add_test(NAME ${name} COMMAND ${name}_test)
    set_tests_properties(${name} PROPERTIES TIMEOUT ${CONCLAVE_TEST_SECONDS_MAX})
    if(ARG_PLANTED)
      conclave_planted_program(planted_${name}_test ${name}_test)
      add_dependencies(planted_tests planted_${name}_test)
    endif()
  endif()
endfunction()
