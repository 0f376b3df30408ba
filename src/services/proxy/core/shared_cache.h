// The nodes that the proxy has cached for all of its clients, and the identities that may read each. Bounded; the least
// recently used node is dropped first. Pure.
#pragma once

#include <list>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>

#include "services/proxy/core/ports.h"

namespace conclave::proxy {

class SharedCache {
 public:
  struct Node {
    std::string path;
    wire::Stat stat;
    std::optional<Bytes> contents;
    std::set<std::string> readers;  // as in wire::Cacheable
    size_t bytes = 0;
  };

  explicit SharedCache(size_t bytes_max) : bytes_max_(bytes_max) {}

  // Null: it is not cached, or it is not known that one of these identities may read it. Valid until the next change.
  const Node* find(std::string_view path, std::span<const std::string> identities);
  // Adds to what is known: the node cannot have changed without a drop(). `contents` may be null.
  void keep(const std::string& path, const wire::Stat& stat, const Bytes* contents, const std::string& reader);
  void drop(std::string_view path);

  size_t bytes() const { return bytes_; }

 private:
  using Order = std::list<Node>;  // the one used last is first

  const size_t bytes_max_;
  size_t bytes_ = 0;
  Order order_;
  std::map<std::string_view, Order::iterator> by_path_;  // views of the nodes' own paths
};

}  // namespace conclave::proxy
