# Makes the programs from the command table. All of them have the same main() and differ only in their generated table.
conclave_module(cli SLOW DEPS cli/manual cli/command os base/printing base/version base LIBS fmt::fmt)

# Reads the table, and sets `programs` to the commands that are separate programs. For the program `wanted`, which is one
# of these, "main" or "first", it also sets `declarations`, `rows` and `libraries`.
macro(conclave_command words module place summary)
  cmake_parse_arguments(ROW "" "IF;PACKAGE" "" ${ARGN})
  string(REPLACE " " ";" subcommand "${words}")
  list(POP_FRONT subcommand command_name)
  set(homes main)
  if("${place}" MATCHES "FIRST")
    list(APPEND homes first)
  elseif("${place}" MATCHES "APART" OR ("${place}" MATCHES "PROGRAM" AND NOT CONCLAVE_ONE_PROGRAM))
    set(homes ${command_name})
    if(NOT ROW_PACKAGE)
      set(ROW_PACKAGE conclave)
    endif()
    if(NOT subcommand AND (NOT ROW_IF OR "${${ROW_IF}}"))
      list(APPEND programs ${command_name})
    endif()
  endif()
  set(declare nullptr)
  if(wanted IN_LIST homes)
    string(REPLACE " " "_" declare "declare_${words}")
    string(APPEND declarations "void ${declare}(CommandLine*);\n")
    string(REPLACE "/" "_" library "conclave_${module}")
    list(APPEND libraries ${library})
  endif()
  string(APPEND rows "  {\"${command_name}\", \"${subcommand}\", \"${group}\", \"${summary}\", \"${ROW_PACKAGE}\", ${declare}},\n")
endmacro()

function(conclave_program program wanted only_command)
  include(commands.cmake)
  set(table ${CMAKE_BINARY_DIR}/generated/cli/table_${wanted}.cc)
  if(CONCLAVE_ONE_PROGRAM)  # g++ finds a profile by file name, and the training build has a different table
    set(table ${CMAKE_BINARY_DIR}/generated/cli/table_${wanted}_combined.cc)
  endif()
  configure_file(table.cc.in ${table} @ONLY)
  add_executable(${program} ${table})
  conclave_optimize(${program} slow)
  target_link_libraries(${program} PRIVATE conclave_cli ${libraries})
  if(NOT wanted STREQUAL "gateway")  # it has only been measured with the C library's allocator
    target_link_libraries(${program} PRIVATE conclave::allocator)
  endif()
  set_target_properties(${program} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
  conclave_collect(conclave_link_fastest_first ${program})
  if(wanted STREQUAL "first")
    return()
  endif()

  if(NOT CONCLAVE_SANITIZE)  # sanitizers do not run everywhere
    add_custom_command(TARGET ${program} POST_BUILD
      COMMAND sh ${CMAKE_SOURCE_DIR}/tools/run_linked ${CMAKE_CROSSCOMPILING_EMULATOR} $<TARGET_FILE:${program}>
              __manual ${CMAKE_BINARY_DIR}/share
      VERBATIM)
  endif()
  add_test(NAME ${program}_has_valid_examples COMMAND ${program} __examples)

  # The twin has all planted bugs (src/base/plant.h), and CONCLAVE_PLANT turns one on. The program itself must have none.
  string(REPLACE conclave conclave_planted twin ${program})
  conclave_planted_program(${twin} ${program})
  set_target_properties(${twin} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
  conclave_collect(conclave_link_fastest_first ${twin})
  add_test(NAME ${program}_has_no_planted_bugs
    COMMAND ${CMAKE_SOURCE_DIR}/tools/plants.py absent $<TARGET_FILE:${program}> $<TARGET_FILE:base_plant_test>)
endfunction()

conclave_program(conclave main "")
conclave_program(conclave_first first "")

function(conclave_separate_programs)
  include(commands.cmake)
  unset(rows)
  add_custom_target(conclave_commands)
  foreach(name ${programs})
    conclave_program(conclave-${name} ${name} ${name})
    set_property(GLOBAL APPEND PROPERTY CONCLAVE_COMMAND_PROGRAMS conclave-${name})
    add_dependencies(conclave_commands conclave-${name})
    add_dependencies(conclave_planted conclave_planted-${name})
  endforeach()
endfunction()
conclave_separate_programs()

if(CONCLAVE_ONE_PROGRAM)
  return()
endif()
if(CMAKE_CROSSCOMPILING)  # an emulated program cannot start another one
  return()
endif()

# `conclave` finds them, and says so where there is none: a link, unlike a symbolic one, is a program somewhere else.
add_test(NAME conclave_finds_its_programs COMMAND conclave explore --help)
set_tests_properties(conclave_finds_its_programs PROPERTIES PASS_REGULAR_EXPRESSION "Usage: conclave explore")
file(MAKE_DIRECTORY ${CMAKE_BINARY_DIR}/alone)
add_test(NAME conclave_misses_its_programs
  COMMAND sh -c "ln -f $<TARGET_FILE:conclave> alone/conclave && alone/conclave sim --seed 1"
  WORKING_DIRECTORY ${CMAKE_BINARY_DIR})
set_tests_properties(conclave_misses_its_programs PROPERTIES PASS_REGULAR_EXPRESSION "conclave-sim, which was not found")

# The allocator tells its options when a program begins.
if(HAS_MIMALLOC)
  add_test(NAME conclave_bench_has_huge_pages COMMAND conclave bench --help)
  set_tests_properties(conclave_bench_has_huge_pages PROPERTIES
    ENVIRONMENT "MIMALLOC_VERBOSE=1" PASS_REGULAR_EXPRESSION "large_os_pages': 1")
endif()
