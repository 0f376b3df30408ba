if(NOT HAS_GATEWAY)
  return()
endif()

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

conclave_module(services/gateway COLD
  DEPS client/blocking/tls services/gateway/core cli/options cli/command process settings os security/tls env base
  LIBS fmt::fmt conclave_gateway_stubs)
