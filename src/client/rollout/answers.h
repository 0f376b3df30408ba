// What an agent of the registry and a seed answer over HTTP, as a roll-out needs it. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"

namespace conclave::rollout {

// Of GET /v1/services/NAME: by machine, whether all instances of the service are healthy there.
// Errors: corrupt, it is no such answer; unavailable, the agent is cut off from the others.
Result<std::map<std::string, bool>> read_health(std::string_view text);

// A seed's answer to GET /versions/VERSION.
struct SeedStatus {
  std::string info_hash;  // in hexadecimal digits
  bool held = false;      // the seed has all of it, on its disk
  size_t complete = 0;    // peers that its tracker knows
  size_t fetching = 0;
  // Older seeds send neither of these:
  std::optional<uint64_t> generation = {};  // of the manifest's file, when the seed last began to verify the content
  uint64_t verified_bytes = 0;
  friend bool operator==(const SeedStatus&, const SeedStatus&) = default;
};
inline constexpr std::string_view kVersionsPath = "/versions/";

std::string write_seed_status(const SeedStatus& status);
std::optional<SeedStatus> read_seed_status(std::string_view text);

}  // namespace conclave::rollout
