conclave_module(measure/keys_load WITHOUT main.cc link.cc load.cc kubernetes.cc capacity.cc DEPS base LIBS fmt::fmt)

add_executable(conclave_keys_load EXCLUDE_FROM_ALL main.cc link.cc load.cc kubernetes.cc capacity.cc)
target_link_libraries(conclave_keys_load PRIVATE conclave_measure_keys_load
  conclave_measure_bench conclave_wire_http2 conclave_wire_etcd conclave_wire_http conclave_os conclave::allocator)
conclave_optimize(conclave_keys_load hot)
set_target_properties(conclave_keys_load PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
