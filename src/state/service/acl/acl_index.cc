#include "state/service/acl/acl_index.h"

#include "state/service/acl/acl_rules.h"

namespace conclave::state {

AclIndex::AclIndex(const Acl& acl) {
  for (const AclEntry& entry : acl) {
    if (entry.scheme == "world") {
      if (entry.id == "anyone") of_anyone_ |= entry.permissions;
    } else if (entry.scheme == kAclFileScheme) {
      files_[entry.id] |= entry.permissions;
    } else if (entry.scheme != "ip") {
      named_[{entry.scheme, entry.id}] |= entry.permissions;
      if (entry.scheme == "sasl") of_sasl_users_ |= entry.permissions;
    } else if (const auto range = parse_ip_range(entry.id)) {
      networks_[*range] |= entry.permissions;
      prefix_lengths_.insert(range->prefix_bits);
    }
  }
}

uint32_t AclIndex::granted_to(const Identities& who) const {
  uint32_t granted = of_anyone_;
  for (const Identity& identity : who) {
    if (identity.scheme == "ip") {
      granted |= granted_to_address(identity.id);
    } else if (identity.scheme == "sasl" && identity.id == "super") {
      granted |= of_sasl_users_;
    } else if (const auto named = named_.find({identity.scheme, identity.id}); named != named_.end()) {
      granted |= named->second;
    }
  }
  return granted;
}

uint32_t AclIndex::granted_to_address(std::string_view text) const {
  const auto address = parse_ip(text);
  if (!address) return 0;
  uint32_t granted = 0;
  for (const int32_t bits : prefix_lengths_) {
    const auto network = networks_.find(IpRange::around(*address, bits));
    if (network != networks_.end()) granted |= network->second;
  }
  return granted;
}

}  // namespace conclave::state
