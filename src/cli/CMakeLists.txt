# Each folder below is a library of its own; docs/layers.toml treats src/cli/** as the one module cli.

conclave_module(cli/manual COLD DEPS cli/terminal settings base/printing LIBS fmt::fmt)
target_compile_definitions(conclave_cli_manual PRIVATE CONCLAVE_VERSION="${PROJECT_VERSION}")
conclave_module(cli/terminal COLD DEPS base/printing base LIBS fmt::fmt)
conclave_module(cli/shell COLD
  DEPS cli/terminal settings os/log cli/status base/printing client/zookeeper wire/zookeeper os env base
  LIBS fmt::fmt ${EDIT_LIBRARY} Threads::Threads)
conclave_module(cli/status COLD DEPS settings base/printing client/zookeeper security/tls os env base LIBS fmt::fmt)
conclave_module(cli/member COLD
  DEPS cli/terminal settings cli/shell cli/status base/printing client/zookeeper wire/zookeeper os env base LIBS fmt::fmt Threads::Threads)
conclave_module(cli/pod COLD
  DEPS cli/terminal cli/member cli/status server settings replica security/login wire/http storage os/log base/printing wire/zookeeper security/tls os env base
  LIBS fmt::fmt Threads::Threads)
conclave_module(cli/why COLD
  DEPS cli/member cli/status server settings os/log base/printing client/zookeeper os env base LIBS fmt::fmt)
conclave_module(cli/dev COLD DEPS cli/terminal cli/status os/log client/zookeeper os env base LIBS fmt::fmt TEST_DEPS server settings)
conclave_module(cli/chubby COLD DEPS cli/terminal base/printing client/recipes client/blocking/tls client/chubby client/zookeeper wire/chubby state/service os env base LIBS fmt::fmt TEST_DEPS sim/world)
if(HAS_DATABASES)
  conclave_module(cli/txn COLD
    DEPS cli/terminal cli/chubby base/printing client/blocking/txn client/blocking/txn/postgres client/blocking/txn/mariadb client/blocking client/blocking/tls client/chubby base
    LIBS fmt::fmt Threads::Threads)
endif()
conclave_module(cli/group COLD
  DEPS cli/terminal cli/chubby base/printing client/group client/chubby wire/seal group os env base
  LIBS fmt::fmt TEST_DEPS sim/world)
conclave_module(cli/flow COLD
  DEPS cli/terminal cli/chubby base/printing client/flow client/chubby flow os base LIBS fmt::fmt)
conclave_module(cli/rollout COLD
  DEPS cli/chubby base/printing client/rollout client/chubby client/rollout/core os env base LIBS fmt::fmt)
conclave_module(cli/serving COLD DEPS client/blocking/tls security/tls os base)
conclave_module(cli/proxy COLD DEPS cli/terminal cli/serving services/proxy/core os/log client/blocking/tls security/tls os env base LIBS fmt::fmt)
conclave_module(cli/relay COLD DEPS cli/terminal cli/serving services/relay/core os/log client/blocking/tls security/tls os env base LIBS fmt::fmt)
conclave_module(cli/dns COLD DEPS cli/chubby os/log frontend/dns os env base LIBS fmt::fmt)
conclave_module(cli/agent COLD
  DEPS cli/terminal cli/chubby server settings os/log base/printing registry wire/http wire/gossip gossip client/chubby os env base LIBS fmt::fmt
  TEST_DEPS sim/world)
conclave_module(cli/backup COLD
  DEPS cli/terminal os/log cli/shell cli/status server base/printing admin/backup/core client/zookeeper consensus/factory consensus/api state/keys state/service storage os env base
  LIBS fmt::fmt Threads::Threads TEST_DEPS replica sim/world)
conclave_module(cli/cells COLD
  DEPS cli/terminal cli/backup cli/chubby cli/member cli/shell cli/status server settings base/printing admin/backup/core client/chubby
       client/zookeeper os env base
  LIBS fmt::fmt)
conclave_module(cli/check COLD DEPS cli/backup cli/status server settings base/printing env base LIBS fmt::fmt)
conclave_module(cli/site COLD
  DEPS cli/terminal cli/backup cli/status server settings admin/backup/core replica client/zookeeper consensus/factory state/txn os/log os env base LIBS fmt::fmt)
conclave_module(cli/migrate COLD
  DEPS cli/terminal cli/backup settings os/log server cli/subtree base/printing admin/backup/core client/zookeeper services/ensemble/core frontend/zookeeper admin/migrate/core
       wire/apache wire/zookeeper state/keys state/service storage security/sasl security/tls os env base
  LIBS fmt::fmt)
conclave_module(cli/nodes COLD DEPS settings client/subtree base/printing client/zookeeper state/tree base LIBS fmt::fmt)
conclave_module(cli/subtree COLD
  DEPS cli/terminal cli/nodes cli/backup cli/status client/subtree base/printing client/zookeeper state/tree commit os env base LIBS fmt::fmt)
conclave_module(cli/mirror COLD
  DEPS cli/terminal cli/subtree cli/status services/mirror/core client/subtree os/log base/printing client/zookeeper state/tree os env base LIBS fmt::fmt)
conclave_module(cli/etcd_import COLD
  DEPS cli/terminal cli/status settings base/printing wire/etcd wire/http security/tls os env base LIBS fmt::fmt)
conclave_module(cli/inspect COLD DEPS os/log base/printing consensus/factory storage state/txn os base LIBS fmt::fmt)
conclave_module(cli/sim DEPS page page/recording sim/recording sim/mirror sim/cluster sim/gossip sim/flow sim/group sim/spread sim/rollout base LIBS fmt::fmt)
conclave_module(cli/scenario DEPS page/recording sim/scenario consensus/factory base LIBS fmt::fmt)
target_compile_definitions(cli_scenario_test PRIVATE CONCLAVE_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
# Scenarios of bugs that are planted fail with the bug on.
conclave_planted_program(planted_cli_scenario_test cli_scenario_test)
add_dependencies(planted_tests planted_cli_scenario_test)

conclave_module(cli/lab COLD
  DEPS server wire/http page page/recording sim/scenario sim/recording sim/cluster consensus/factory os env base/printing base/version base LIBS fmt::fmt Threads::Threads)
set(stories ${CMAKE_BINARY_DIR}/generated/cli/lab/story_files.cc)
set(story_folder ${CMAKE_SOURCE_DIR}/tests/scenarios/lab)
file(GLOB story_sources CONFIGURE_DEPENDS ${story_folder}/*.txt)
add_custom_command(OUTPUT ${stories}
  COMMAND ${CMAKE_COMMAND} -D FOLDER=${story_folder} -D OUT=${stories} -P ${CMAKE_CURRENT_SOURCE_DIR}/lab/stories.cmake
  DEPENDS ${story_sources} ${story_folder}/index lab/stories.cmake VERBATIM)
target_sources(conclave_cli_lab PRIVATE ${stories})

# conclave_writes_manual(PROGRAM): whenever it is linked it writes its man pages, and the completion of shells, to
# where cmake/install.cmake finds them. Sanitizers do not run everywhere.
function(conclave_writes_manual program)
  if(NOT CONCLAVE_SANITIZE)
    add_custom_command(TARGET ${program} POST_BUILD COMMAND ${program} __manual ${CMAKE_BINARY_DIR}/share VERBATIM)
  endif()
endfunction()

if(HAS_GATEWAY)
  add_subdirectory(gateway)
endif()
if(HAS_SWARM)
  add_subdirectory(swarm)
endif()

# The commands are compiled into the program: CLI11 is heavy, and nothing else needs them.
file(GLOB commands CONFIGURE_DEPENDS commands/*.cc commands/chubby/*.cc)
conclave_unite(commands conclave
  SOURCES ${CMAKE_CURRENT_SOURCE_DIR}/main.cc ${CMAKE_CURRENT_SOURCE_DIR}/programs/programs.cc ${commands})
add_executable(conclave ${commands})
target_include_directories(conclave PRIVATE ${CMAKE_SOURCE_DIR}/src)
conclave_precompiled(conclave cold)
target_compile_definitions(conclave PRIVATE CONCLAVE_VERSION="${PROJECT_VERSION}")
target_link_libraries(conclave PRIVATE
  conclave_base_version conclave_cli_manual conclave_server conclave_cli_dev conclave_cli_shell conclave_cli_status conclave_cli_member conclave_cli_why conclave_cli_inspect
  conclave_cli_backup conclave_cli_check conclave_cli_migrate conclave_cli_subtree conclave_cli_chubby conclave_cli_group conclave_cli_dns conclave_cli_agent
  conclave::allocator)
set_target_properties(conclave PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
conclave_writes_manual(conclave)

# The same program with all planted bugs, none on unless the environment variable CONCLAVE_PLANT names it.
conclave_planted_program(conclave_planted conclave)
set_target_properties(conclave_planted PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})

# Nothing of a planted bug (src/base/plant.h) is in a program; that which tests their catalogue shows that this would be
# noticed.
function(conclave_has_no_planted_bugs program)
  add_test(NAME ${program}_has_no_planted_bugs
    COMMAND ${CMAKE_SOURCE_DIR}/tools/plants.py absent $<TARGET_FILE:${program}> $<TARGET_FILE:base_plant_test>)
endfunction()
conclave_has_no_planted_bugs(conclave)

# conclave_command_program(COMMAND [APART] LIBS <libraries> [USES <sources of commands/>]): the command `conclave COMMAND` as
# a program of its own, conclave-COMMAND, with its planted twin (programs/programs.h). `./dev run` does without these
# programs; conclave_commands is all of them.
#
# With CONCLAVE_ONE_PROGRAM the command is linked into `conclave` instead, and its main() is renamed to COMMAND_main().
# APART keeps a command separate even then, so that servers do not load its libraries.
add_custom_target(conclave_commands)
set(built_in "")
function(conclave_command_program command)
  cmake_parse_arguments(ARG "APART" "" "LIBS;USES" ${ARGN})
  set(program conclave-${command})
  set(main programs/${command}_program.cc)
  if(CONCLAVE_ONE_PROGRAM AND NOT ARG_APART)
    target_sources(conclave PRIVATE ${main})
    set_source_files_properties(${main} PROPERTIES COMPILE_DEFINITIONS main=${command}_main SKIP_PRECOMPILE_HEADERS ON)
    target_link_libraries(conclave PRIVATE ${ARG_LIBS})
    set(built_in "${built_in}CONCLAVE_COMMAND(${command})\n" PARENT_SCOPE)
    return()
  endif()
  list(TRANSFORM ARG_USES REPLACE "(.+)" "commands/\\1.cc")
  add_executable(${program} ${main} ${ARG_USES})
  target_compile_definitions(${program} PRIVATE CONCLAVE_VERSION="${PROJECT_VERSION}")
  target_link_libraries(${program} PRIVATE ${ARG_LIBS} conclave_cli_manual conclave::allocator)
  conclave_precompiled(${program} cold)
  add_dependencies(conclave_commands ${program})
  set_property(GLOBAL APPEND PROPERTY CONCLAVE_COMMAND_PROGRAMS ${program})
  conclave_planted_program(conclave_planted-${command} ${program})
  add_dependencies(conclave_planted conclave_planted-${command})
  set_target_properties(${program} conclave_planted-${command} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
  conclave_has_no_planted_bugs(${program})
  conclave_writes_manual(${program})
endfunction()

set(common addresses common_options)
set(for_cell ${common} cell_arguments named_servers passwords)
conclave_command_program(sim LIBS conclave_cli_sim)
conclave_command_program(explore LIBS conclave_sim_explore)
conclave_command_program(scenario LIBS conclave_cli_scenario)
conclave_command_program(lab LIBS conclave_cli_lab)
conclave_command_program(bench
  LIBS conclave_measure_bench conclave_measure_roofline conclave_measure_engines conclave_measure_gossip)
conclave_command_program(proxy LIBS conclave_cli_proxy conclave_settings USES ${common})
conclave_command_program(flow LIBS conclave_cli_flow conclave_cli_status USES ${for_cell})
conclave_command_program(cells LIBS conclave_cli_cells USES ${for_cell} tls_files)
conclave_command_program(site LIBS conclave_cli_site USES ${common} tls_files)
conclave_command_program(etcd LIBS conclave_cli_relay conclave_cli_etcd_import conclave_server
  USES ${common} passwords tls_files)
conclave_command_program(mirror LIBS conclave_cli_mirror conclave_cli_chubby conclave_server
  USES ${common} named_servers subtree_arguments tls_files)
conclave_command_program(pod LIBS conclave_cli_pod USES ${common} passwords tls_files)
conclave_command_program(rollout LIBS conclave_cli_rollout conclave_cli_status conclave_registry USES ${for_cell})
if(HAS_DATABASES)
  conclave_command_program(txn APART LIBS conclave_cli_txn conclave_cli_status USES ${for_cell})
endif()
if(HAS_SWARM)
  conclave_command_program(swarm APART
    LIBS conclave_cli_swarm conclave_cli_status conclave_registry conclave_base_version USES ${for_cell})
endif()

if(CONCLAVE_ONE_PROGRAM)
  target_sources(conclave PRIVATE programs/etcd_import_command.cc)
  file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/generated/built_in_commands.inc CONTENT "${built_in}")
  target_compile_definitions(conclave PRIVATE CONCLAVE_ONE_PROGRAM)
  target_include_directories(conclave PRIVATE ${CMAKE_BINARY_DIR}/generated)
  # The training build has no built-in commands, so its profile does not fit the functions that list them.
  target_compile_options(conclave PRIVATE $<$<CXX_COMPILER_ID:GNU>:-Wno-coverage-mismatch>)
  return()
endif()
target_sources(conclave-etcd PRIVATE programs/etcd_import_command.cc)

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
set_tests_properties(conclave_misses_its_programs PROPERTIES PASS_REGULAR_EXPRESSION "conclave-sim, which is not here")

# The allocator tells its options when a program begins.
if(HAS_MIMALLOC)
  add_test(NAME conclave_bench_has_huge_pages COMMAND conclave bench --help)
  set_tests_properties(conclave_bench_has_huge_pages PROPERTIES
    ENVIRONMENT "MIMALLOC_VERBOSE=1" PASS_REGULAR_EXPRESSION "large_os_pages': 1")
endif()
