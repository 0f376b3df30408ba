# The example, for group_test.py: with the headers below conclave/, as it finds them when they are installed.
file(MAKE_DIRECTORY ${CMAKE_BINARY_DIR}/examples_include)
file(CREATE_LINK ${CMAKE_SOURCE_DIR}/src ${CMAKE_BINARY_DIR}/examples_include/conclave SYMBOLIC)
add_executable(group_map ${CMAKE_SOURCE_DIR}/examples/group/map.cc)
target_include_directories(group_map PRIVATE ${CMAKE_BINARY_DIR}/examples_include)
target_link_libraries(group_map PRIVATE conclave_client_blocking_group)
conclave_optimize(group_map cold)
set_target_properties(group_map PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
