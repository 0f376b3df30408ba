// Which client of the proxy may have cached which name. Pure.
//
// Invariants:
//   Y2  A name counts as dropped when every client that may have cached it has acknowledged that, or has been released
//       by the master: its lease is over, or it has emptied its cache. A connection that ends releases nothing.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "services/proxy/core/ports.h"

namespace conclave::proxy {

class Cachers {
 public:
  void cached(ClientId client, const std::string& path);
  // The clients that have to drop the name. None: it is dropped.
  std::vector<ClientId> invalidate(const std::string& path);
  // True: it was the last one, and the name is dropped.
  bool acknowledged(ClientId client, const std::string& path);
  // The names that are dropped by this.
  std::vector<std::string> released(ClientId client);

  size_t names() const { return names_.size(); }

 private:
  struct Name {
    absl::btree_set<ClientId> clients;  // never empty
    bool invalidated = false;
  };

  absl::btree_map<std::string, Name> names_;
  absl::btree_set<std::pair<ClientId, std::string>> by_client_;
};

}  // namespace conclave::proxy
