// What the reader of a configuration file hands to the checks: where each setting was given, under which name, and the
// problems found so far. Pure.
#pragma once

#include <initializer_list>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "settings/problems.h"
#include "settings/properties.h"
#include "settings/table.h"

namespace conclave::settings {

class Report {
 public:
  enum class Format { toml, zoo_cfg };
  // `table` and `problems` outlive it.
  Report(std::string file, Format format, const Table& table, Problems* problems)
      : file_(std::move(file)), format_(format), table_(table), problems_(*problems) {}

  // `key`: as the file spells it.
  void note(std::string_view setting, SourceLine where, std::string_view key);
  // Every line of zoo.cfg, for checks that read keys which are no single setting.
  void note(std::vector<Property> properties) { properties_ = std::move(properties); }

  const std::string& file() const { return file_; }
  bool is_zoo_cfg() const { return format_ == Format::zoo_cfg; }
  const std::vector<Property>& properties() const { return properties_; }
  SourceLine line_of(const Property& property) const { return {file_, property.line}; }

  bool given(std::string_view setting) const { return lines_.contains(setting); }
  // Of settings that contradict each other, the first one that the file has; otherwise the first.
  std::string_view given_of(std::initializer_list<std::string_view> settings) const;
  SourceLine line_of(std::string_view setting) const;
  // The key as the user wrote it, or would write it.
  std::string name(std::string_view setting) const;

  void error(std::string_view setting, std::string_view reason);
  void warn(std::string_view setting, std::string_view reason);
  void error(const SourceLine& where, std::string reason) { problems_.error(where, std::move(reason)); }
  void warn(const SourceLine& where, std::string reason) { problems_.warn(where, std::move(reason)); }
  void add(const Problem& problem) { problems_.add(problem); }

 private:
  std::string file_;
  Format format_;
  const Table& table_;
  Problems& problems_;
  std::vector<Property> properties_;
  std::map<std::string, SourceLine, std::less<>> lines_;  // by Setting::name
  std::map<std::string, std::string, std::less<>> keys_;  // likewise
};

// A key of zoo.cfg may have the prefix "zookeeper.", as a property of Java.
std::string_view without_prefix(std::string_view key);

}  // namespace conclave::settings
