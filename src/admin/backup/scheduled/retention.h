// The names in a directory of scheduled backups, and which of them have expired. Pure.
//
// Names begin with a serial number, so their order does not depend on clocks. An archive has the number of the backup
// that it follows, or a number of its own if it is the first one or follows a long or damaged one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace conclave::backup {

struct Stored {
  uint64_t number = 0;
  bool is_archive = false;
  int64_t time_ms = 0;  // the name has whole seconds
  friend auto operator<=>(const Stored&, const Stored&) = default;

  // "000012-20261221T040501Z.backup" or ".archive".
  std::string name() const;
};

// Returns nothing for any other name.
std::optional<Stored> parse_stored(std::string_view name);

// Returns what is not needed to restore the newest `keep` backups and any time since the oldest of them.
// REQUIRES: `stored` is sorted, and keep > 0.
std::vector<Stored> expired(const std::vector<Stored>& stored, size_t keep);

}  // namespace conclave::backup
