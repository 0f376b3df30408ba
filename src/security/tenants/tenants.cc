#include "security/tenants/tenants.h"

#include <algorithm>
#include <string>
#include <unordered_map>
#include <utility>

#include "base/assert.h"
#include "state/service/acl/acl_rules.h"

namespace conclave::tenants {
namespace {

class NoAclFiles final : public state::AclFiles {
 public:
  BytesView acl_file(std::string_view /*name*/) const override { return {}; }
};

bool is_one_of(const state::Identity& user, const state::Identities& who) {
  if (std::ranges::find(who, user) != who.end()) return true;
  if (user.scheme != "ip") return false;
  return state::acl_permits({{state::kRead, user.scheme, user.id}}, state::kRead, who, NoAclFiles());
}

void set_rate(uint64_t per_second, Pace* pace) {
  if (pace->per_second() != per_second) *pace = Pace(per_second);
}

}  // namespace

void Tenants::define(std::vector<Definition> definitions) {
  ++version_;
  for (Tenant* const tenant : std::exchange(defined_, {})) tenant->definition = {.name = tenant->definition.name};
  by_subtree_ = {};
  by_etcd_user_.clear();
  std::map<Bytes, Tenant*> key_prefixes;
  std::unordered_map<std::string, Tenant*> by_name(all_.size());  // never iterated
  for (Tenant& tenant : all_) by_name.emplace(tenant.definition.name, &tenant);
  for (Definition& definition : definitions) {
    const auto known = by_name.find(definition.name);
    if (known == by_name.end()) all_.push_back({.number = static_cast<uint32_t>(all_.size() + 1), .definition = {}});
    defined_.push_back(known == by_name.end() ? &all_.back() : known->second);
    Tenant& tenant = *defined_.back();
    tenant.definition = std::move(definition);
    for (const std::string& subtree : tenant.definition.subtrees) {
      const bool is_new = by_subtree_.add(subtree, &tenant);
      CONCLAVE_ASSERT(is_new);
    }
    for (const std::string& prefix : tenant.definition.key_prefixes) key_prefixes.emplace(prefix, &tenant);
    for (const state::Identity& user : tenant.definition.users) {
      if (user.scheme == kEtcdScheme) by_etcd_user_.emplace(user.id, &tenant);
    }
  }
  for (Tenant& tenant : all_) {  // open watches still point to those that were removed
    set_rate(tenant.definition.limits.operations_per_second, &tenant.operations);
    set_rate(tenant.definition.limits.bytes_per_second, &tenant.traffic);
  }
  by_key_prefix_ = keys::PrefixMap<Tenant>(key_prefixes);
}

Tenant* Tenants::of_user(const state::Identities& who) const {
  for (Tenant* const tenant : defined_) {
    const auto is_this = [&who](const state::Identity& user) { return is_one_of(user, who); };
    if (std::ranges::any_of(tenant->definition.users, is_this)) return tenant;
  }
  return nullptr;
}

Tenant* Tenants::of_path(std::string_view path) const {
  Tenant* const* const found = by_subtree_.covering(path);
  return found == nullptr ? nullptr : *found;
}

Tenant* Tenants::of_etcd_user(std::string_view user) const {
  const auto named = by_etcd_user_.find(user);
  return named == by_etcd_user_.end() ? nullptr : named->second;
}

std::vector<state::SubtreeLimit> Tenants::subtree_limits() const {
  std::vector<state::SubtreeLimit> limits;
  for (const Tenant* const tenant : defined_) {
    const Definition& definition = tenant->definition;
    if (definition.subtrees.empty() && definition.key_prefixes.empty()) continue;
    limits.push_back({.name = definition.name,
                      .subtrees = definition.subtrees,
                      .bytes_max = definition.limits.bytes,
                      .key_prefixes = definition.key_prefixes});
  }
  return limits;
}

}  // namespace conclave::tenants
