# The commit that is compiled is looked up with every build.
set(commit_source ${CMAKE_BINARY_DIR}/commit/commit.cc)
add_custom_target(look_up_commit BYPRODUCTS ${commit_source} COMMENT "Commit"
  COMMAND ${CMAKE_COMMAND} -D SOURCE=${CMAKE_SOURCE_DIR} -D OUT=${commit_source} -P ${CMAKE_SOURCE_DIR}/cmake/commit.cmake)
add_library(build_commit STATIC ${commit_source})
add_dependencies(build_commit look_up_commit)
conclave_module(base/version LIBS build_commit fmt::fmt DEFINES CONCLAVE_VERSION="${PROJECT_VERSION}")
