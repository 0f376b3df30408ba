// A long access list in hash tables, so that the time of a permission check does not grow with the list. It grants the
// same as the list (acl_rules.h). Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "state/service/acl/ip_range.h"
#include "state/txn/acl.h"

namespace conclave::state {

class AclIndex {
 public:
  static constexpr size_t kEntryBytes = 64;  // an estimate of its memory
  static bool pays_for(const Acl& acl) { return acl.size() > 8; }

  // `acl` outlives the index.
  explicit AclIndex(const Acl& acl);

  // Returns the permissions of all entries that name one of `who`, except through a file.
  uint32_t granted_to(const Identities& who) const;
  // The permissions of the `aclfile` entries, by the name of the file.
  const std::map<std::string_view, uint32_t>& files() const { return files_; }

 private:
  uint32_t granted_to_address(std::string_view text) const;

  uint32_t of_anyone_ = 0;
  uint32_t of_sasl_users_ = 0;                                                          // all of them together
  absl::flat_hash_map<std::pair<std::string_view, std::string_view>, uint32_t> named_;  // by scheme and ID
  absl::flat_hash_map<IpRange, uint32_t> networks_;
  std::set<int32_t> prefix_lengths_;  // of those
  std::map<std::string_view, uint32_t> files_;
};

}  // namespace conclave::state
