#include "server/page_client/client.h"

#include <algorithm>
#include <fmt/format.h>

namespace conclave::server {

HttpAnswer not_in_time() {
  return refusal(503, "the request to the cell timed out; a change may or may not have been applied");
}

HttpAnswer refusal(client::ErrorCode error, std::string_view path) {
  using enum client::ErrorCode;
  const auto about = [path](unsigned status, std::string_view words) {
    return refusal(status, fmt::format("{}: {}", path, words));
  };
  switch (error) {
    case no_node:
      return about(404, "there is no such node");
    case no_auth:
      return about(403, "permission denied; log in as a user with access to this node");
    case node_exists:
      return about(409, "the node already exists");
    case not_empty:
      return about(409, "the node has children: remove them first");
    case bad_version:
      return about(409, "another client has changed the node: reload it and try again");
    case no_children_for_ephemerals:
      return about(409, "the parent is an ephemeral node or a file of the lock service, and cannot have children");
    case quota_exceeded:
      return about(409,
                   "the write would exceed a quota, a tenant's limit, or the cell's limit on memory or disk space");
    case bad_arguments:
      return about(400, "invalid path: it must start with / and have no empty components");
    case connection_loss:
    case session_expired:
    case session_moved:
    case operation_timeout:
      return refusal(503, "the session with the cell was lost; a change may or may not have been applied");
    default:
      return about(500, wire::zookeeper::to_string(error));
  }
}

PageClient::Outcome<Viewer> PageClient::identify(std::string_view token, const env::Address& from) {
  auto viewer = identifying_.ask<Outcome<Viewer>>(
      [this, kept = std::string(token), from](const auto& answer) { answer(sessions_.identify(kept, from)); });
  if (viewer) return *std::move(viewer);
  return std::unexpected(refusal(503, "the server is not responding: it is busy or shutting down"));
}

// Counting the descendants needs the same permission as listing them, and has the same record in the audit log.
PageClient::Outcome<PageClient::Names> PageClient::children(const Question& question, const std::string& path,
                                                            std::string_view prefix, std::string_view after,
                                                            size_t most) {
  const auto read = [this, path, prefix = std::string(prefix), after = std::string(after),
                     most](const state::Identities& who) -> Names {
    const state::Service& state = replica_.state();
    const auto node = state.get(path, clients_.settings().skip_acl ? state::super_identities() : who);
    if (!node) return std::unexpected(frontend::zookeeper::to_wire(node.error()));  // it has changed since
    std::vector<std::string> names;
    const bool may_be_whole_name = prefix > after && !prefix.contains('/');
    if (may_be_whole_name && state.exists(fmt::format("{}/{}", path == "/" ? "" : path, prefix)))
      names.push_back(prefix);
    for (const std::string_view name : state.children_after(path, std::max(prefix, after), most - names.size())) {
      if (name.starts_with(prefix)) names.emplace_back(name);
    }
    return names;
  };
  return ask<Names>(question, [path, read](const auto& asker, const auto& answer) {
    asker.client.count_descendants(path, [read, who = asker.who, answer](const client::Outcome<int32_t>& count) {
      answer(count ? read(who) : std::unexpected(count.error()));
    });
  });
}

Permissions PageClient::permissions(const state::Identities& who) const {
  return {replica_, who, keys_open_};
}

std::optional<HttpAnswer> PageClient::refuse_idle() const {
  if (replica_.serving()) return std::nullopt;
  const replica::Status status = replica_.status();
  if (status.witness)
    return refusal(503, "this replica is a witness and stores no data tree: open the console of another replica");
  const std::string why = status.is_withdrawn ? "its data is stale; run conclave doctor" : status.waits_for;
  return refusal(503, "this replica is not serving clients: " + (why.empty() ? "no master is known" : why));
}

}  // namespace conclave::server
