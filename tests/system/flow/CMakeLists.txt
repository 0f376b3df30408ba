# The example of flows, as flow_test.py runs it: built with this tree, and with the headers where an installed one has them.
file(MAKE_DIRECTORY ${PROJECT_BINARY_DIR}/outside)
file(CREATE_LINK ${PROJECT_SOURCE_DIR}/src ${PROJECT_BINARY_DIR}/outside/conclave SYMBOLIC)
add_executable(flow_words ${PROJECT_SOURCE_DIR}/examples/flow/words.cc)
target_include_directories(flow_words PRIVATE ${PROJECT_BINARY_DIR}/outside)
target_link_libraries(flow_words PRIVATE conclave_client_blocking_flow)
conclave_optimize(flow_words cold)
set_target_properties(flow_words PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
