# Tests that the compiler warns of a discarded Result. The library shows that the file compiles as long as it discards nothing.
if(CMAKE_CROSSCOMPILING)
  return()  # std::expected is [[nodiscard]] only since libstdc++ 16 (see cmake/aarch64.cmake).
endif()
add_library(discarded_result OBJECT discarded_result.cc)
target_link_libraries(discarded_result PRIVATE conclave_base)
foreach(function without_value with_value)
  add_test(NAME discarded_result_${function} COMMAND_EXPAND_LISTS
    COMMAND ${CMAKE_CXX_COMPILER} ${CMAKE_CXX23_STANDARD_COMPILE_OPTION} -fsyntax-only -DDISCARD=${function}
            "-I$<JOIN:$<TARGET_PROPERTY:discarded_result,INCLUDE_DIRECTORIES>,;-I>"
            ${CMAKE_CURRENT_SOURCE_DIR}/discarded_result.cc)
  set_tests_properties(discarded_result_${function} PROPERTIES PASS_REGULAR_EXPRESSION "ignoring return.*nodiscard")
endforeach()
