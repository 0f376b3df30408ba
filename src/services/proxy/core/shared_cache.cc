#include "services/proxy/core/shared_cache.h"

#include <algorithm>

namespace conclave::proxy {
namespace {

constexpr size_t kNodeOverhead = 400;  // bytes, about
constexpr size_t kReaderOverhead = 64;

}  // namespace

const SharedCache::Node* SharedCache::find(std::string_view path, std::span<const std::string> identities) {
  const auto known = by_path_.find(path);
  if (known == by_path_.end()) return nullptr;
  const Node& node = *known->second;
  const auto may_read = [&](const std::string& identity) { return node.readers.contains(identity); };
  if (!may_read({}) && std::ranges::none_of(identities, may_read)) return nullptr;
  order_.splice(order_.begin(), order_, known->second);
  return &node;
}

void SharedCache::keep(const std::string& path, const wire::Stat& stat, const Bytes* contents,
                       const std::string& reader) {
  size_t added = 0;
  if (const auto known = by_path_.find(path); known != by_path_.end()) {
    order_.splice(order_.begin(), order_, known->second);
  } else {
    order_.push_front({.path = path, .stat = stat, .contents = std::nullopt, .readers = {}});
    by_path_.emplace(order_.front().path, order_.begin());
    added += kNodeOverhead + path.size();
  }
  Node& node = order_.front();
  if (contents != nullptr && !node.contents) added += node.contents.emplace(*contents).size();
  if (node.readers.insert(reader).second) added += kReaderOverhead + reader.size();
  node.bytes += added;
  bytes_ += added;
  if (node.bytes > bytes_max_) drop(path);  // and the others stay
  while (bytes_ > bytes_max_) drop(order_.back().path);
}

void SharedCache::drop(std::string_view path) {
  const auto known = by_path_.find(path);
  if (known == by_path_.end()) return;
  const Order::iterator node = known->second;
  bytes_ -= node->bytes;
  by_path_.erase(known);
  order_.erase(node);
}

}  // namespace conclave::proxy
