// A follower's report about its machine: the contents of an ephemeral file in the directory `_reports`. Pure. The
// format is in docs/internals/formats/rollout.md.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace conclave::rollout {

// A version cannot begin with an underscore, so no directory of releases has another node of this name.
inline constexpr std::string_view kReportsName = "_reports";
inline constexpr size_t kErrorBytesMax = 400;

struct Report {
  std::string machine;
  // Identifies the write of `current` that the follower has acted on. Empty: it has not read the file yet.
  std::string revision = {};
  // The version in use: the link points to its verified content, and the command has succeeded. Empty: none.
  std::string version = {};
  std::vector<std::string> ready = {};  // versions whose contents are verified and durable
  bool failing = false;                 // an error keeps the machine from using the version that it should use
  std::string error = {};

  friend bool operator==(const Report&, const Report&) = default;
};

// The error is reduced to one line of at most kErrorBytesMax bytes.
std::string to_string(const Report& report);
// Lines with unknown keys are ignored, so that later releases can add some.
Result<Report> parse_report(std::string_view text);

}  // namespace conclave::rollout
