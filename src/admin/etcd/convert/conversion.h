// The state of one conversion. It records which of etcd's settings were read, so that all others can be reported. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "admin/etcd/convert/sources.h"
#include "wire/etcd/url.h"

namespace conclave::cli::etcd_convert {

using wire::etcd::Url;

class Conversion {
 public:
  // `ignored` names the settings whose loss the operator accepts. `is_for_server`: `conclave etcd server` converts.
  Conversion(GivenSettings given, std::vector<std::string> ignored, bool is_for_server, settings::Problems* problems)
      : given_(std::move(given)), ignored_(std::move(ignored)), is_for_server_(is_for_server), problems_(problems) {}

  bool is_for_server() const { return is_for_server_; }
  // Returns a value without counting the setting as converted. It is empty if the setting is absent.
  std::string peek(std::string_view name) const;
  // Each of these counts the setting as converted, and reports a malformed value.
  std::string text(std::string_view name, std::string_view otherwise = {});
  bool boolean(std::string_view name, bool otherwise = false);
  int64_t number(std::string_view name, int64_t otherwise = 0);
  int64_t duration_ms(std::string_view name);
  std::vector<Url> urls(std::string_view name, std::string_view otherwise = {});

  // These parse a part of the value of the setting `name`.
  int64_t parse_duration_ms(std::string_view name, std::string_view part);
  std::optional<Url> parse_url(std::string_view name, std::string_view part);

  void error(std::string_view name, std::string_view why);
  void warn(std::string_view name, std::string_view why);
  // Reports an error, or only a warning if the operator has named the setting with --ignore.
  void require_consent(std::string_view name, std::string_view why);
  void report_unused();

  // `key` is one of Conclave's, such as "etcd.port".
  void set_toml(std::string_view key, std::string_view value);
  void set_text(std::string_view key, std::string_view value);
  void set_number(std::string_view key, int64_t value) { set_toml(key, std::to_string(value)); }
  // Limits the value to the range of `key`, with a warning about etcd's setting `name`.
  void set_in_range(std::string_view key, int64_t value, std::string_view name);
  // Does nothing if the path is empty.
  void set_path(std::string_view key, const std::string& path, std::string_view name);
  // REQUIRES: all keys of the section `cell` have been set.
  void add_member(int64_t id, std::string_view name, const env::Address& peer, bool is_voter = true);
  std::string toml() const;

 private:
  void report(settings::Problem::Severity severity, std::string_view name, std::string_view why);
  std::string& section(std::string_view name);

  const GivenSettings given_;
  const std::vector<std::string> ignored_;
  const bool is_for_server_;
  settings::Problems* const problems_;
  std::set<std::string, std::less<>> used_;
  std::vector<std::pair<std::string, std::string>> sections_;  // each name with its lines
};

}  // namespace conclave::cli::etcd_convert
