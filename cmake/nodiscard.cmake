# Makes it an error to discard a Result, or any other std::expected. Write `(void)` where that is intended.
#
# Result is an alias of std::expected in the released API, and an alias cannot have the attribute [[nodiscard]]. So the
# build uses a copy of the standard library's <expected> in which the class has it. Users' programs are not affected.
find_file(CONCLAVE_EXPECTED_HEADER expected PATHS ${CMAKE_CXX_IMPLICIT_INCLUDE_DIRECTORIES}
  NO_DEFAULT_PATH NO_CMAKE_FIND_ROOT_PATH)
if(CONCLAVE_EXPECTED_HEADER)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${CONCLAVE_EXPECTED_HEADER})
  file(READ ${CONCLAVE_EXPECTED_HEADER} expected_header)
  string(REGEX REPLACE "\n( *)class (expected(<[^>\n]*>)?\n)" "\n\\1class [[nodiscard]] \\2" expected_header "${expected_header}")
  file(CONFIGURE OUTPUT nodiscard/expected CONTENT "@expected_header@" @ONLY)
  include_directories(SYSTEM ${CMAKE_BINARY_DIR}/nodiscard)
endif()
