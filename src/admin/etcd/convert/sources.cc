#include "admin/etcd/convert/sources.h"

#include <algorithm>
#include <fmt/format.h>
#include <span>
#include <utility>

#include "admin/etcd/convert/catalog.h"
#include "base/codec/text.h"

namespace conclave::cli::etcd_convert {
namespace {

// Follows Go's package `flag`: one or two dashes, the last value counts, and a switch takes its value only after "=".
GivenSettings read_flags(std::span<const std::string> words, settings::Problems* problems) {
  if (!words.empty() && !words[0].starts_with('-') && words[0].ends_with("etcd")) words = words.subspan(1);
  GivenSettings flags;
  for (size_t at = 0; at < words.size(); ++at) {
    std::string_view value = words[at];
    const std::string spelling(take_until('=', &value));
    const std::string name = current_name(trimmed(spelling, "-"));
    if (!spelling.starts_with('-') || name.empty()) {
      problems->error({}, fmt::format("'{}' is not a flag: write --name=value", spelling));
      continue;
    }
    if (!words[at].contains('=')) {
      const bool has_value = at + 1 < words.size() && !words[at + 1].starts_with("--");
      if (is_switch(name) || (!has_value && find_setting(name) == nullptr)) {
        value = "true";
      } else if (has_value) {
        value = words[++at];
      } else {
        problems->error({}, spelling + " needs a value");
      }
    }
    flags[name] = {.value = std::string(value), .spelling = spelling};
  }
  return flags;
}

void add_variable(Given variable, GivenSettings* variables) {
  constexpr std::string_view kPrefix = "ETCD_";
  std::string name = variable.spelling;
  if (name.starts_with(kPrefix)) {
    name = lower_case(name.substr(kPrefix.size()));
    std::ranges::replace(name, '_', '-');
    name = current_name(name);
  }
  const bool holds_settings = (" " + variable.value).contains(" -") || variable.value.contains(kPrefix);
  const bool is_etcds = lower_case(variable.spelling).starts_with("etcd_");
  if (holds_settings && (!is_etcds || find_setting(name) == nullptr)) {
    variable.obstacle = "it seems to hold further settings, which count only if you also pass them as flags after --";
  } else if (!is_etcds) {
    return;
  }
  (*variables)[name] = std::move(variable);
}

std::string text_of(const std::string& path, const settings::FileReader& read, settings::Problems* problems) {
  auto text = settings::read_text(read, path);
  if (!text) problems->error({path}, text.error().message);
  return std::move(text).value_or("");
}

GivenSettings read_variables(const Sources& sources, const settings::FileReader& read, settings::Problems* problems) {
  GivenSettings variables;
  for (std::string_view value : sources.environment) {
    const std::string name(take_until('=', &value));
    if (name.starts_with("ETCD_")) add_variable({.value = std::string(value), .spelling = name}, &variables);
  }
  if (const std::string& path = sources.environment_file; !path.empty()) {
    for (Given& one : read_environment_file(path, text_of(path, read, problems), problems)) {
      add_variable(std::move(one), &variables);
    }
  }
  return variables;
}

GivenSettings without_empty(GivenSettings given) {
  std::erase_if(given, [](const auto& one) { return one.second.value.empty(); });
  return given;
}

}  // namespace

GivenSettings read_sources(const Sources& sources, const settings::FileReader& read, settings::Problems* problems) {
  GivenSettings flags = read_flags(sources.flags, problems);
  GivenSettings variables = without_empty(read_variables(sources, read, problems));
  std::string path = sources.yaml_file;
  for (GivenSettings* const source : {&flags, &variables}) {
    if (const auto file = source->extract("config-file"); file && path.empty()) path = file.mapped().value;
  }
  flags.merge(variables);  // Only the conflicts remain in `variables`.
  if (!path.empty()) {
    for (const auto& [name, one] : flags) {
      problems->warn(one.where, one.spelling + ": not converted: etcd ignores it too when it has a YAML file");
    }
    return without_empty(read_yaml_file(path, text_of(path, read, problems), problems));
  }
  for (const auto& [name, one] : variables) {
    problems->error(one.where, fmt::format("{} conflicts with {}, so etcd would not start: remove one of them",
                                           one.spelling, flags.at(name).spelling));
  }
  return without_empty(std::move(flags));
}

}  // namespace conclave::cli::etcd_convert
