#include "admin/migrate/core/needed_settings.h"

#include <algorithm>
#include <fmt/format.h>
#include <map>
#include <set>

#include "base/printing/json.h"
#include "state/tree/quota.h"

namespace conclave::migrate {
namespace {

constexpr size_t kSetDataOverheadBytes = 20;  // the header, two lengths and the version

// Returns how many nodes use each ACL scheme.
std::map<BytesView, size_t> count_schemes(const ApacheTree& tree) {
  std::vector<size_t> uses(tree.acl_count());
  for (const auto& [path, node] : tree.nodes()) ++uses[node.acl];
  std::map<BytesView, size_t> nodes;
  for (uint32_t acl = 0; acl < uses.size(); ++acl) {
    if (uses[acl] == 0 || tree.acl(acl).empty()) continue;
    std::set<BytesView> schemes;
    for (const auto& entry : wire::apache::Reader(tree.acl(acl)).get<std::vector<wire::apache::Acl>>()) {
      if (schemes.insert(entry.id.scheme).second) nodes[entry.id.scheme] += uses[acl];
    }
  }
  return nodes;
}

// The text is empty if nothing is needed.
NeededSetting advice_for_scheme(BytesView scheme, const PresentSettings& present) {
  if (scheme == "world" || scheme == "digest" || scheme == "ip") return {};
  if (scheme == "sasl") {
    return {present.has_sasl ? "" : "set login.users to the JAAS file, or login.keytab for Kerberos"};
  }
  if (scheme == "x509") return {present.has_tls ? "" : "set tls.port, tls.certificate and tls.authorities"};
  return {"Conclave has no provider for this scheme, so these ACL entries grant no access", false};
}

}  // namespace

std::vector<NeededSetting> needed_settings(const ApacheTree& tree, const PresentSettings& present) {
  size_t request_bytes = 0;
  bool has_hard_quota = false;
  for (const auto& [path, node] : tree.nodes()) {
    const BytesView data = node.data ? BytesView(*node.data) : BytesView();
    request_bytes = std::max(request_bytes, path.size() + data.size() + kSetDataOverheadBytes);
    if (!state::quota_limit_subtree(path)) continue;
    const state::QuotaFigures limits(data);
    has_hard_quota = has_hard_quota || limits.count_hard_limit() >= 0 || limits.byte_hard_limit() >= 0;
  }
  std::vector<NeededSetting> needed;
  if (request_bytes > present.request_bytes_max) {
    needed.push_back(
        {fmt::format("Writing the largest node takes a request of {} bytes: set clients.frame_bytes_max "
                     "(jute.maxbuffer) above that.",
                     request_bytes)});
  }
  for (const auto& [scheme, nodes] : count_schemes(tree)) {
    if (const auto [advice, is_required] = advice_for_scheme(scheme, present); !advice.empty()) {
      needed.push_back(
          {fmt::format("The ACL scheme {} is used by {} of the nodes: {}.", json_string(scheme), nodes, advice),
           is_required});
    }
  }
  if (has_hard_quota && !present.enforces_quotas) {
    needed.push_back({"The tree has hard quotas: to enforce them, set tree.enforce_quota (enforceQuota).", false});
  }
  return needed;
}

std::vector<std::string> needed_settings(const ApacheTree& tree) {
  std::vector<std::string> texts;
  for (NeededSetting& needed : needed_settings(tree, {})) texts.push_back(std::move(needed.text));
  return texts;
}

}  // namespace conclave::migrate
