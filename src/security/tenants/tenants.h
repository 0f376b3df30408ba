// The tenants of one replica. Loop thread only.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "security/tenants/tenant.h"
#include "state/keys/quotas/prefix_map.h"
#include "state/service/service.h"
#include "state/tree/subtree_map.h"

namespace conclave::tenants {

class Tenants {
 public:
  // Replaces the definitions. A tenant is known by its name and keeps its usage; pointers to it stay valid.
  // REQUIRES: no name, subtree or key prefix is there twice; paths are valid.
  void define(std::vector<Definition> definitions);
  // Changes with each define().
  uint64_t version() const { return version_; }

  // The first one that names one of these identities; null: none.
  Tenant* of_user(const state::Identities& who) const;
  // The one with the deepest subtree that has this path; null: none.
  Tenant* of_path(std::string_view path) const;

  // For the etcd API: the one that names this user, and the one with the longest prefix of this key; null: none.
  Tenant* of_etcd_user(std::string_view user) const;
  Tenant* of_key(BytesView key) const { return by_key_prefix_.covering(key); }

  // In the order of their definitions.
  const std::vector<Tenant*>& defined() const { return defined_; }
  // For state::Service::limit_subtrees.
  std::vector<state::SubtreeLimit> subtree_limits() const;

 private:
  std::deque<Tenant> all_;  // that were ever defined
  std::vector<Tenant*> defined_;
  state::SubtreeMap<Tenant*> by_subtree_;
  keys::PrefixMap<Tenant> by_key_prefix_;
  std::map<std::string, Tenant*, std::less<>> by_etcd_user_;
  uint64_t version_ = 0;
};

}  // namespace conclave::tenants
