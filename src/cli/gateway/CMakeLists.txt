# The gateway is a program of its own, so that gRPC's libraries are not mapped into every server. Generated code is not
# ours to warn about.
set(generated ${CMAKE_BINARY_DIR}/generated)
set(stubs ${generated}/services/gateway/core/lock_service.grpc.pb)
add_custom_command(
  OUTPUT ${stubs}.cc ${stubs}.h
  COMMAND protobuf::protoc --proto_path=${CMAKE_SOURCE_DIR}/src --grpc_out=${generated}
          --plugin=protoc-gen-grpc=${GRPC_CPP_PLUGIN} services/gateway/core/lock_service.proto
  DEPENDS ${CMAKE_SOURCE_DIR}/src/services/gateway/core/lock_service.proto
  VERBATIM)
add_library(conclave_gateway_stubs STATIC ${stubs}.cc ${stubs}.h)
target_link_libraries(conclave_gateway_stubs
  PUBLIC conclave_gateway_messages ${GRPCPP_LIBRARY} ${GRPC_LIBRARY} ${GPR_LIBRARY} absl::synchronization)
target_compile_options(conclave_gateway_stubs PRIVATE -w)

conclave_module(cli/gateway
  DEPS services/gateway/core settings os/log client/blocking/tls client/chubby security/tls os env base
  LIBS conclave_gateway_stubs fmt::fmt Threads::Threads)

add_executable(conclave-gateway program/main.cc ../commands/addresses.cc ../commands/common_options.cc)
target_link_libraries(conclave-gateway PRIVATE conclave_cli_gateway conclave_cli_manual conclave_base_version)
set_target_properties(conclave-gateway PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
conclave_writes_manual(conclave-gateway)
