# The messages are generated from lock_service.proto; the gRPC stubs are the business of services/gateway, which has them
# generated too. Generated code is not ours to warn about.
set(generated ${CMAKE_BINARY_DIR}/generated)
set(messages ${generated}/services/gateway/core/lock_service.pb)
file(MAKE_DIRECTORY ${generated}/services/gateway/core)
add_custom_command(
  OUTPUT ${messages}.cc ${messages}.h
  COMMAND protobuf::protoc --proto_path=${CMAKE_SOURCE_DIR}/src --cpp_out=${generated} services/gateway/core/lock_service.proto
  DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/lock_service.proto
  VERBATIM)
add_library(conclave_gateway_messages STATIC ${messages}.cc ${messages}.h)
target_include_directories(conclave_gateway_messages SYSTEM PUBLIC ${generated})
target_link_libraries(conclave_gateway_messages PUBLIC protobuf::libprotobuf)
target_compile_options(conclave_gateway_messages PRIVATE -w)

conclave_module(services/gateway/core DEPS client/group group client/chubby env base LIBS conclave_gateway_messages fmt::fmt)
