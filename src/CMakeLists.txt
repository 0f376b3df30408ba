# Every folder with a CMakeLists.txt is a module. docs/layers.toml says which may depend on which.
conclave_make_precompiled()

conclave_module(base LIBS fmt::fmt conclave::xxhash)
conclave_module(env PLANTED link/name_cache.cc link/peer_lanes.cc DEPS base TEST_DEPS sim/world)
conclave_module(consensus/api DEPS base)

file(GLOB_RECURSE module_files CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CMakeLists.txt)
list(REMOVE_ITEM module_files CMakeLists.txt)
foreach(module_file ${module_files})
  cmake_path(GET module_file PARENT_PATH module_folder)
  add_subdirectory(${module_folder})
endforeach()
conclave_finish_modules()
set_tests_properties(storage PROPERTIES COST 100)  # the longest begins first
