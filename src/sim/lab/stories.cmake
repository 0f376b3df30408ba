# Writes the scripts of a folder and its index as a C++ source:
#
#   cmake -D FOLDER=<tests/scenarios/lab> -D OUT=<file> -P stories.cmake
file(GLOB scripts ${FOLDER}/*.txt)
file(READ ${FOLDER}/index index)
set(files "")
foreach(script ${scripts})
  get_filename_component(name ${script} NAME_WE)
  file(READ ${script} text)
  string(APPEND files "    {\"${name}\", R\"~~~~(${text})~~~~\"},\n")
endforeach()
file(WRITE ${OUT} "#include \"sim/lab/story_files.h\"

namespace conclave::cli::lab {
const std::string_view kStoryIndex = R\"~~~~(${index})~~~~\";
const std::vector<StoryFile>& story_files() {
  static const std::vector<StoryFile> files{
${files}  };
  return files;
}
}  // namespace conclave::cli::lab
")
