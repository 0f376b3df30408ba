conclave_module(sim/lab SLOW
  DEPS sim/scenario server sim/recording sim/cluster cli/command consensus/factory settings os wire/http env page/recording base
       base/printing base/version
  LIBS fmt::fmt Threads::Threads)
set(stories ${CMAKE_BINARY_DIR}/generated/sim/lab/story_files.cc)
set(story_folder ${CMAKE_SOURCE_DIR}/tests/scenarios/lab)
file(GLOB story_sources CONFIGURE_DEPENDS ${story_folder}/*.txt)
add_custom_command(OUTPUT ${stories}
  COMMAND ${CMAKE_COMMAND} -D FOLDER=${story_folder} -D OUT=${stories} -P ${CMAKE_CURRENT_SOURCE_DIR}/stories.cmake
  DEPENDS ${story_sources} ${story_folder}/index stories.cmake VERBATIM)
target_sources(conclave_sim_lab PRIVATE ${stories})
