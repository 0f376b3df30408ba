// The tenants of one replica. Loop thread only.
#pragma once

#include <cstdint>
#include <deque>
#include <string_view>
#include <vector>

#include "security/tenants/tenant.h"
#include "state/service/service.h"
#include "state/tree/subtree_map.h"

namespace conclave::tenants {

class Tenants {
 public:
  // Replaces the definitions. A tenant is known by its name and keeps its usage; pointers to it stay valid.
  // REQUIRES: no name and no subtree is there twice; paths are valid.
  void define(std::vector<Definition> definitions);
  // Changes with each define().
  uint64_t version() const { return version_; }

  // The first one that names one of these identities; null: none.
  Tenant* of_user(const state::Identities& who) const;
  // The one with the deepest subtree that has this path; null: none.
  Tenant* of_path(std::string_view path) const;

  // In the order of their definitions.
  const std::vector<Tenant*>& defined() const { return defined_; }
  // For state::Service::limit_subtrees.
  std::vector<state::SubtreeLimit> subtree_limits() const;

 private:
  std::deque<Tenant> all_;  // that were ever defined
  std::vector<Tenant*> defined_;
  state::SubtreeMap<Tenant*> by_subtree_;
  uint64_t version_ = 0;
};

}  // namespace conclave::tenants
