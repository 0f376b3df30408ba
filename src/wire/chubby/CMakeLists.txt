# The messages are generated from chubby.proto and relay.proto. Generated code is not ours to warn about.
set(generated ${CMAKE_BINARY_DIR}/generated)
file(MAKE_DIRECTORY ${generated}/wire/chubby)
add_library(conclave_chubby_messages STATIC)
foreach(name chubby relay)
  set(messages ${generated}/wire/chubby/${name}.pb)
  add_custom_command(
    OUTPUT ${messages}.cc ${messages}.h
    COMMAND protobuf::protoc --proto_path=${CMAKE_SOURCE_DIR}/src --cpp_out=${generated} wire/chubby/${name}.proto
    DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${name}.proto
    VERBATIM)
  target_sources(conclave_chubby_messages PRIVATE ${messages}.cc ${messages}.h)
endforeach()
target_include_directories(conclave_chubby_messages SYSTEM PUBLIC $<BUILD_INTERFACE:${generated}>)
target_link_libraries(conclave_chubby_messages PUBLIC protobuf::libprotobuf)
target_compile_options(conclave_chubby_messages PRIVATE -w)

conclave_module(wire/chubby DEPS base LIBS conclave_chubby_messages)
