// The runs that the laboratory brings: scripts with a title and a question. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "sim/lab/story_files.h"

namespace conclave::cli::lab {

struct Story {
  std::string id;  // in addresses: "failover"
  std::string group;
  std::string title;
  std::string question;
  std::string script;
  std::vector<std::string> engines = {};  // that it may run on, if it leaves that open
};

// Title and question are those of the script; without a title it is `id`.
Story read_story(std::string id, std::string group, std::string script);

// In the order of the index, whose lines are groups and, indented, names of files; others come last. Without arguments
// those that were compiled in.
std::vector<Story> stories(std::string_view index = kStoryIndex, const std::vector<StoryFile>& files = story_files());

}  // namespace conclave::cli::lab
