// The file `current` of a directory of releases: which version each machine is to use. Pure.
//
//   4711            all machines use 4711
//   4711 25 4710    25 % of the machines use 4711, the others 4710; all fetch both
//
// Invariant T1: a machine's place depends on its name and the version alone. So a higher percentage only adds machines,
// and each version begins with other ones. Programs of different releases must agree on it: it never changes.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "base/result.h"

namespace conclave::rollout {

// Names in a directory of releases that are not versions.
inline constexpr std::string_view kTargetName = "current";
inline constexpr std::string_view kSeedsName = "seeds";

inline constexpr unsigned kEveryMachine = 100;
inline constexpr size_t kVersionBytesMax = 100;

struct Target {
  std::string version;  // empty: nothing has been released yet
  unsigned percent = kEveryMachine;
  std::string former = {};  // empty: no roll-out is under way

  bool is_under_way() const { return !former.empty(); }
  friend bool operator==(const Target&, const Target&) = default;
};

// Versions are names of nodes and of local directories: letters, digits and . _ + -, a letter or digit first.
Result<> check_version(std::string_view version);

// Accepts a byte-order mark, any white space, and a percent sign.
Result<Target> parse_target(std::string_view text);
std::string to_string(const Target& target);

// Whether `machine` is among the first `percent` of all machines that use `version`.
bool is_in_stage(std::string_view machine, std::string_view version, unsigned percent);
const std::string& version_for(const Target& target, std::string_view machine);

}  // namespace conclave::rollout
