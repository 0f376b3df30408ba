# What measures: load generators, the roofline, the comparison of the engines. Each folder below is a library of its own;
# docs/layers.toml treats src/measure/** as the one module measure.
conclave_module(measure/roofline DEPS measure/bench os env base LIBS fmt::fmt absl::flat_hash_map)
conclave_module(measure/engines SLOW DEPS sim/compare consensus/factory base LIBS fmt::fmt)
conclave_module(measure/gossip SLOW DEPS sim/gossip base LIBS fmt::fmt)

# What one request costs, in instructions: tools/bench/instructions runs it.
conclave_module(measure/hot_path
  DEPS sim/cluster sim/world frontend/zookeeper frontend/chubby wire/zookeeper replica consensus/factory consensus/api env base
  LIBS fmt::fmt)
find_path(CALLGRIND_DIR valgrind/callgrind.h)
if(CALLGRIND_DIR)
  add_executable(conclave_hot_path hot_path/program/main.cc)
  target_include_directories(conclave_hot_path SYSTEM PRIVATE ${CALLGRIND_DIR})
  target_link_libraries(conclave_hot_path PRIVATE conclave_measure_hot_path conclave_cli_manual conclave::allocator)
  conclave_collect(conclave_link_fastest_first conclave_hot_path)
  set_target_properties(conclave_hot_path PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
else()
  message(STATUS "Not building conclave_hot_path: missing valgrind/callgrind.h (valgrind)")
endif()

# Many sessions of the lock service, for tools/bench/proxies.py.
add_executable(conclave_lock_sessions lock_sessions/main.cc)
target_link_libraries(conclave_lock_sessions PRIVATE conclave_client_chubby conclave_os conclave::allocator)
conclave_optimize(conclave_lock_sessions hot)
set_target_properties(conclave_lock_sessions PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})

# The micro-benchmarks of all modules, by Google Benchmark: `./dev bench micro`. They lie beside what they measure.
file(GLOB_RECURSE benchmarks CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/src/*_benchmark.cc)
add_executable(conclave_micro EXCLUDE_FROM_ALL ${benchmarks})
target_link_libraries(conclave_micro PRIVATE
  conclave_wire_zookeeper conclave_wire_peer conclave_wire_group conclave_state_service conclave_storage benchmark_main benchmark Threads::Threads)
set_target_properties(conclave_micro PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
