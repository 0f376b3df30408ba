// The folder tests/scenarios/lab as it was when this was compiled: stories.cmake.
#pragma once

#include <string_view>
#include <vector>

namespace conclave::cli::lab {

struct StoryFile {
  std::string_view name;  // without .txt
  std::string_view script;
};

extern const std::string_view kStoryIndex;
const std::vector<StoryFile>& story_files();

}  // namespace conclave::cli::lab
