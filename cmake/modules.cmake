# Makes the library and the unit tests of each module. Its links are its row of docs/layers.toml, which
# tools/check_layers.py checks.
#
#   conclave_module(storage DEPS env consensus/api base LIBS zstd)
#
# compiles every *.cc of src/storage and its rooms that is not a test into the library conclave_storage, and every
# *_test.cc into the test program storage_test. Files that end in _benchmark.cc belong to neither: all of them are the
# program conclave_micro. A folder in that of a module is a room of it, unless it has a CMakeLists.txt (a module of its
# own) or a main.cc (a program). If merged.cmake names the module, conclave_storage stands for the merged library.
#
#   COLD, SLOW    lower the optimization level (optimization.cmake); they come before the other arguments
#   DEFINES       preprocessor definitions for the library and its tests
#   PLANTED       the sources that contain planted bugs (plants.cmake); the test program gets a twin, planted_storage_test
#   FINDS_PLANTS  the test program gets a twin because it finds the planted bugs of other modules
#   APART         sources that must be compiled alone instead of in a group (sources.cmake)
#   WITHOUT       sources that this configuration leaves out
include(cmake/sources.cmake)
include(cmake/optimization.cmake)
include(cmake/merged.cmake)
include(cmake/unit_tests.cmake)

function(conclave_library name)
  cmake_parse_arguments(ARG "" "" "LEVEL;SOURCES;PLANTED;APART;DEFINES;DEPS;LIBS" ${ARGN})
  set(library conclave_${name})
  if(ARG_SOURCES)
    list(REMOVE_DUPLICATES ARG_LEVEL)
    if(ARG_LEVEL MATCHES ";")
      message(FATAL_ERROR "The modules of the merged library ${name} have different optimization levels: ${ARG_LEVEL}")
    endif()
    conclave_unite(units ${name} SOURCES ${ARG_SOURCES} APART ${ARG_APART} PLANTED ${ARG_PLANTED})
    add_library(${library} STATIC ${units})
    target_compile_definitions(${library} PRIVATE ${ARG_DEFINES})
    conclave_optimize(${library} ${ARG_LEVEL})
    set(visibility PUBLIC)
  else()
    add_library(${library} INTERFACE)
    set(visibility INTERFACE)
  endif()
  list(REMOVE_DUPLICATES ARG_DEPS)
  target_include_directories(${library} ${visibility} $<BUILD_INTERFACE:${CMAKE_SOURCE_DIR}/src>)
  target_link_libraries(${library} ${visibility} ${ARG_DEPS} ${ARG_LIBS})
  conclave_twin(${library} PLANTED ${units_planted} DEFINES ${ARG_DEFINES} DEPS ${ARG_DEPS} LIBS ${ARG_LIBS})
endfunction()

# conclave_targets(OUT MODULE...): sets OUT to the libraries that contain these modules.
function(conclave_targets out)
  set(targets "")
  foreach(module ${ARGN})
    if(CONCLAVE_LIBRARY_OF_${module})
      set(module ${CONCLAVE_LIBRARY_OF_${module}})
    endif()
    string(REPLACE "/" "_" target conclave_${module})
    list(APPEND targets ${target})
  endforeach()
  set(${out} ${targets} PARENT_SCOPE)
endfunction()

# Adds arguments to the call FUNCTION(NAME ...), which conclave_finish_modules() makes.
function(conclave_collect function name)
  set_property(GLOBAL APPEND PROPERTY ${function} ${name})
  set_property(GLOBAL APPEND PROPERTY ${function}/${name} ${ARGN})
endfunction()

function(conclave_module module)
  cmake_parse_arguments(ARG "COLD;SLOW;FINDS_PLANTS" "" "DEFINES;DEPS;LIBS;PLANTED;APART;WITHOUT;TEST_DEPS;TEST_LIBS" ${ARGN})
  string(REPLACE "/" "_" name ${module})
  foreach(files PLANTED APART WITHOUT)
    list(TRANSFORM ARG_${files} PREPEND ${CMAKE_SOURCE_DIR}/src/${module}/)
  endforeach()
  conclave_sources(sources ${module})
  list(REMOVE_ITEM sources ${ARG_WITHOUT})
  set(tests ${sources})
  list(FILTER sources EXCLUDE REGEX "_(test|benchmark)\\.cc$")
  list(FILTER tests INCLUDE REGEX "_test\\.cc$")
  set(level hot)
  if(ARG_COLD)
    set(level cold)
  elseif(ARG_SLOW)
    set(level slow)
  endif()

  conclave_targets(library ${module})
  conclave_targets(deps ${ARG_DEPS})
  list(REMOVE_ITEM deps ${library})
  set(common APART ${ARG_APART} DEFINES ${ARG_DEFINES})
  set(contents ${common} LEVEL ${level} SOURCES ${sources} PLANTED ${ARG_PLANTED} DEPS ${deps} LIBS ${ARG_LIBS})
  if(CONCLAVE_LIBRARY_OF_${module})
    conclave_collect(conclave_library ${CONCLAVE_LIBRARY_OF_${module}} ${contents})
    conclave_library(${name} DEPS ${library})
  else()
    conclave_library(${name} ${contents})
  endif()

  if(tests)
    if(CONCLAVE_TESTS_OF_${module})
      set(name ${CONCLAVE_TESTS_OF_${module}})
    endif()
    conclave_targets(deps ${ARG_TEST_DEPS})
    conclave_collect(conclave_unit_tests ${name} ${common} SOURCES ${tests} LIBS ${library} ${deps} ${ARG_TEST_LIBS})
    if(ARG_PLANTED OR ARG_FINDS_PLANTS)
      conclave_collect(conclave_unit_tests ${name} FINDS_PLANTS)
    endif()
  endif()
endfunction()

# Makes the targets that can be made only when all modules are known.
function(conclave_finish_modules)
  foreach(function conclave_library conclave_unit_tests conclave_link_fastest_first)
    get_property(names GLOBAL PROPERTY ${function})
    list(REMOVE_DUPLICATES names)
    foreach(name ${names})
      get_property(arguments GLOBAL PROPERTY ${function}/${name})
      cmake_language(CALL ${function} ${name} ${arguments})
    endforeach()
  endforeach()
endfunction()
