#include "sim/lab/stories.h"

#include <algorithm>
#include <utility>

#include "base/codec/text.h"
#include "consensus/factory/factory.h"
#include "sim/scenario/interpreter.h"

namespace conclave::cli::lab {

Story read_story(std::string id, std::string group, std::string script) {
  Story story{.id = std::move(id), .group = std::move(group), .title = {}, .question = {}, .script = std::move(script)};
  if (const auto parsed = sim::scenario::parse_script(story.script, sim::scenario::Outputs::optional)) {
    sim::scenario::Told told = sim::scenario::headline(*parsed);
    story.title = std::move(told.title);
    story.question = std::move(told.text);
    for (const std::string& name : consensus::engine_names()) {
      if (is_for(*parsed, *consensus::parse_engine_kind(name))) story.engines.push_back(name);
    }
  }
  if (story.title.empty()) story.title = story.id;
  return story;
}

std::vector<Story> stories(std::string_view index, const std::vector<StoryFile>& files) {
  std::vector<Story> out;
  const auto add = [&](const StoryFile& file, std::string_view group) {
    out.push_back(read_story(std::string(file.name), std::string(group), std::string(file.script)));
  };
  std::string_view group;
  while (!index.empty()) {
    const std::string_view line = take_line(&index);
    if (line.starts_with('#')) continue;
    if (!line.starts_with(' ')) {
      group = line;
      continue;
    }
    const auto file = std::ranges::find(files, trimmed(line), &StoryFile::name);
    if (file != files.end()) add(*file, group);
  }
  for (const StoryFile& file : files) {
    if (std::ranges::find(out, file.name, &Story::id) == out.end()) add(file, "More");
  }
  return out;
}

}  // namespace conclave::cli::lab
