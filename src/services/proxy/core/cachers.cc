#include "services/proxy/core/cachers.h"

namespace conclave::proxy {

void Cachers::cached(ClientId client, const std::string& path) {
  if (names_[path].clients.insert(client).second) by_client_.emplace(client, path);
}

std::vector<ClientId> Cachers::invalidate(const std::string& path) {
  const auto name = names_.find(path);
  if (name == names_.end()) return {};
  name->second.invalidated = true;
  return {name->second.clients.begin(), name->second.clients.end()};
}

bool Cachers::acknowledged(ClientId client, const std::string& path) {
  if (by_client_.erase({client, path}) == 0) return false;
  const auto name = names_.find(path);
  name->second.clients.erase(client);
  if (!name->second.clients.empty()) return false;
  const bool invalidated = name->second.invalidated;
  names_.erase(name);
  return invalidated;
}

std::vector<std::string> Cachers::released(ClientId client) {
  std::vector<std::string> paths;
  for (auto at = by_client_.lower_bound({client, ""}); at != by_client_.end() && at->first == client; ++at) {
    paths.push_back(at->second);
  }
  std::vector<std::string> dropped;
  for (std::string& path : paths) {
    if (acknowledged(client, path)) dropped.push_back(std::move(path));
  }
  return dropped;
}

}  // namespace conclave::proxy
