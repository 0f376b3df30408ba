# The checks are a module, and tested with the rest. The program that speaks gRPC is built by `./dev bench compare` only: its
# generated code takes longer to compile than all else here. Generated code is not ours to warn about.
conclave_module(measure/etcd_load DEPS base LIBS fmt::fmt)

if(NOT HAS_GATEWAY)  # it needs the same libraries
  return()
endif()
set(generated ${CMAKE_BINARY_DIR}/generated)
set(proto measure/etcd_load/program/etcd_kv)
file(MAKE_DIRECTORY ${generated}/measure/etcd_load/program)
add_custom_command(
  OUTPUT ${generated}/${proto}.pb.cc ${generated}/${proto}.pb.h ${generated}/${proto}.grpc.pb.cc ${generated}/${proto}.grpc.pb.h
  COMMAND protobuf::protoc --proto_path=${CMAKE_SOURCE_DIR}/src --cpp_out=${generated} --grpc_out=${generated}
          --plugin=protoc-gen-grpc=${GRPC_CPP_PLUGIN} ${proto}.proto
  DEPENDS ${CMAKE_SOURCE_DIR}/src/${proto}.proto
  VERBATIM)
add_library(conclave_etcd_stubs STATIC EXCLUDE_FROM_ALL
  ${generated}/${proto}.pb.cc ${generated}/${proto}.pb.h ${generated}/${proto}.grpc.pb.cc ${generated}/${proto}.grpc.pb.h)
target_include_directories(conclave_etcd_stubs SYSTEM PUBLIC ${generated})
target_link_libraries(conclave_etcd_stubs
  PUBLIC protobuf::libprotobuf ${GRPCPP_LIBRARY} ${GRPC_LIBRARY} ${GPR_LIBRARY} absl::synchronization)
target_compile_options(conclave_etcd_stubs PRIVATE -w)

add_executable(conclave_etcd_load EXCLUDE_FROM_ALL program/main.cc program/load.cc)
target_link_libraries(conclave_etcd_load PRIVATE conclave_measure_etcd_load conclave_measure_bench conclave_etcd_stubs)
set_target_properties(conclave_etcd_load PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
