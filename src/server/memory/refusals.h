// Counts and logs the writes that this replica refused as the master, for the limit of the tree or of a tenant's
// subtrees. Loop thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "env/clock.h"

namespace conclave::server {

class WriteRefusals {
 public:
  explicit WriteRefusals(const env::Clock& clock) : clock_(clock) {}

  // `tenant`: empty for the limit of the tree. Logs at most one line in ten seconds for each.
  void note(std::string_view tenant);
  uint64_t count(std::string_view tenant) const;
  // Returns whether the limit of the tree has refused a write in the last minute.
  bool is_recently_full() const { return full_at_ && clock_.now() - *full_at_ < Duration::seconds(60); }

 private:
  struct Count {
    uint64_t refused = 0;
    std::optional<Instant> logged;
  };

  const env::Clock& clock_;
  std::map<std::string, Count, std::less<>> counts_;
  std::optional<Instant> full_at_;
};

}  // namespace conclave::server
