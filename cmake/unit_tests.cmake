# Makes the programs of unit tests, and assigns them to the tiers of docs/internals/testing.md.

# `./dev test` builds the target quick_tests and runs the tests with the label `quick`. `--full` runs all the others too.
set(CONCLAVE_QUICK_TESTS "^(base|consensus|storage|state|state_service|replica|frontend_(zookeeper|chubby|etcd))$")
add_custom_target(quick_tests)

# These programs explore or simulate so much that optimization saves more time than it costs.
set(CONCLAVE_OPTIMIZED_TESTS "^(algorithms|storage|sim|sim_scenario|sim_trials)$")

# Tests that read files of the source tree get its path from this library. A definition on their command line would keep
# two clones from sharing the compiler cache.
file(CONFIGURE OUTPUT source_directory.cc
  CONTENT [[namespace conclave { const char* source_directory() { return R"~(@CMAKE_SOURCE_DIR@)~"; } }]] @ONLY)
add_library(source_directory STATIC EXCLUDE_FROM_ALL ${CMAKE_BINARY_DIR}/source_directory.cc)

# conclave_limit_test(NAME PROGRAM ARGUMENTS...): adds a test that fails when it has used too much CPU time, however busy
# the machine is. The much longer limit of real time ends a deadlock.
function(conclave_limit_test name program)
  set(cpu_seconds 600)
  if(CONCLAVE_COVERAGE OR CONCLAVE_SANITIZE OR CMAKE_CROSSCOMPILING)
    set(cpu_seconds 3600)
  endif()
  add_test(NAME ${name} COMMAND prlimit --cpu=${cpu_seconds}: ${CMAKE_CROSSCOMPILING_EMULATOR} $<TARGET_FILE:${program}> ${ARGN})
  math(EXPR seconds "3 * ${cpu_seconds}")
  set_tests_properties(${name} PROPERTIES TIMEOUT ${seconds})
endfunction()

function(conclave_unit_tests name)
  cmake_parse_arguments(ARG "FINDS_PLANTS" "" "SOURCES;APART;DEFINES;LIBS" ${ARGN})
  set(program ${name}_test)
  conclave_unite(units ${program} SOURCES ${ARG_SOURCES} APART ${ARG_APART})
  add_executable(${program} ${units})
  list(REMOVE_DUPLICATES ARG_LIBS)
  target_link_libraries(${program} PRIVATE ${ARG_LIBS} GTest::gmock GTest::gtest_main)
  target_compile_definitions(${program} PRIVATE ${ARG_DEFINES})
  if(name MATCHES ${CONCLAVE_OPTIMIZED_TESTS})
    conclave_optimize(${program} cold)
  else()
    conclave_optimize(${program} test)
  endif()
  conclave_limit_test(${name} ${program})
  set_tests_properties(${name} PROPERTIES ENVIRONMENT TEST_PREMATURE_EXIT_FILE=${CMAKE_BINARY_DIR}/${name}.unfinished)
  if(name MATCHES ${CONCLAVE_QUICK_TESTS})
    set_tests_properties(${name} PROPERTIES LABELS quick)
    add_dependencies(quick_tests ${program})
  endif()
  if(ARG_FINDS_PLANTS)
    conclave_planted_program(planted_${program} ${program})
    add_dependencies(planted_tests planted_${program})
  endif()
endfunction()
