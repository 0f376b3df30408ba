#include "frontend/zookeeper/watches/watch_manager.h"

#include <algorithm>

#include "base/plant.h"
#include "tenants/tenant.h"

namespace conclave::frontend::zookeeper {
namespace {

// What a path takes besides its bytes, and what each of its watches takes.
constexpr size_t kPathBytes = 96;
constexpr size_t kWatchBytes = 48;

}  // namespace

uint32_t WatchManager::bits_of(WatchScope scope) {
  constexpr uint32_t kData = kDataOnce | kPersistentData | kRecursiveData;
  constexpr uint32_t kChildren = kChildrenOnce | kPersistentChildren | kRecursiveChildren;
  switch (scope) {
    case WatchScope::data:
      return kData;
    case WatchScope::children:
      return kChildren;
    case WatchScope::data_once:
      return kDataOnce;
    case WatchScope::children_once:
      return kChildrenOnce;
    case WatchScope::persistent:
      return kPersistentData | kPersistentChildren;
    case WatchScope::recursive:
      return kRecursive;
    case WatchScope::any:
      return kData | kChildren;
  }
  return 0;
}

bool WatchManager::add(WatcherId watcher, std::string_view path, WatchTable table, tenants::Tenant* tenant) {
  return add_bits(watcher, path, table == WatchTable::data ? kDataOnce : kChildrenOnce, tenant);
}

bool WatchManager::add_persistent(WatcherId watcher, std::string_view path, PersistentMode mode,
                                  tenants::Tenant* tenant) {
  return add_bits(watcher, path,
                  mode == PersistentMode::persistent ? kPersistentData | kPersistentChildren : kRecursive, tenant);
}

namespace {
template <class Entries>
auto position(Entries& entries, WatcherId watcher) {
  // New watchers have the highest numbers, so look at the end first.
  if (!entries.empty() && entries.back().watcher < watcher) return entries.end();
  return std::lower_bound(entries.begin(), entries.end(), watcher,
                          [](const auto& entry, WatcherId id) { return entry.watcher < id; });
}
}  // namespace

const WatchManager::Entry* WatchManager::find(WatcherId watcher, std::string_view path) const {
  const auto node = paths_.find(path);
  if (node == paths_.end()) return nullptr;
  const auto& entries = node->second->entries;
  const auto at = position(entries, watcher);
  return at != entries.end() && at->watcher == watcher ? &*at : nullptr;
}

bool WatchManager::add_bits(WatcherId watcher, std::string_view path, uint32_t bits, tenants::Tenant* tenant) {
  auto* known = const_cast<Entry*>(find(watcher, path));
  if (known == nullptr) {
    const auto who = watchers_.find(watcher);
    const size_t count = who == watchers_.end() ? 0 : who->second.size();
    auto found = paths_.find(path);
    const size_t bytes = kWatchBytes + (found == paths_.end() ? kPathBytes + path.size() : 0);
    const bool too_many = count >= limits_.watches_per_watcher_max;
    if (too_many || bytes_ + bytes > limits_.bytes_max) {
      limit_met_ = too_many ? WatchLimit::watches_per_watcher : WatchLimit::bytes;
      return false;
    }
    if (tenant != nullptr && !tenant->has_room_for_watch()) {
      ++tenant->usage.refused;
      limit_met_ = WatchLimit::tenant;
      return false;
    }
    bytes_ += bytes;
    if (found == paths_.end()) {
      auto node = std::make_unique<Node>(Node{.path = std::string(path), .entries = {}});
      const std::string_view key = node->path;
      found = paths_.emplace(key, std::move(node)).first;
    }
    Node& node = *found->second;
    known = &*node.entries.insert(position(node.entries, watcher),
                                  Entry{.watcher = watcher, .bits = 0, .tenant = count_for(tenant)});
    watchers_[watcher].insert(&node);
    ++watch_count_;
  }
  recount_recursive(path.size(), known->bits, known->bits | bits);
  known->bits |= bits;
  return true;
}

// Returns its number.
uint32_t WatchManager::count_for(tenants::Tenant* tenant) {
  if (tenant == nullptr) return 0;
  if (tenant->number >= tenants_.size()) tenants_.resize(tenant->number + 1);
  tenants_[tenant->number] = tenant;
  ++tenant->usage.watches;
  return tenant->number;
}

void WatchManager::uncount(const Entry& entry) {
  --watch_count_;
  bytes_ -= kWatchBytes;
  const bool has_fired = entry.bits == 0;
  if (entry.tenant == 0 || (has_fired && CONCLAVE_PLANT(fired_watch_still_counted))) return;
  --tenants_[entry.tenant]->usage.watches;
}

void WatchManager::recount_recursive(size_t path_size, uint32_t before, uint32_t after) {
  const bool was = (before & kRecursive) != 0, is = (after & kRecursive) != 0;
  if (is && !was) ++recursive_lengths_[path_size];
  if (was && !is && --recursive_lengths_[path_size] == 0) recursive_lengths_.erase(path_size);
}

bool WatchManager::contains(WatcherId watcher, std::string_view path, WatchScope scope) const {
  const Entry* entry = find(watcher, path);
  return entry != nullptr && (entry->bits & bits_of(scope)) != 0;
}

bool WatchManager::remove(WatcherId watcher, std::string_view path, WatchScope scope) {
  return drop_bits(watcher, path, bits_of(scope));
}

void WatchManager::forget(const Entry& entry, Node* node) {
  const auto who = watchers_.find(entry.watcher);
  who->second.erase(node);
  if (who->second.empty()) watchers_.erase(who);
  uncount(entry);
}

void WatchManager::drop_if_unwatched(const Node& node) {
  if (!node.entries.empty()) return;
  bytes_ -= kPathBytes + node.path.size();
  paths_.erase(paths_.find(node.path));
}

bool WatchManager::drop_bits(WatcherId watcher, std::string_view path, uint32_t bits) {
  const auto found = paths_.find(path);
  if (found == paths_.end()) return false;
  Node& node = *found->second;
  const auto at = position(node.entries, watcher);
  if (at == node.entries.end() || at->watcher != watcher || (at->bits & bits) == 0) return false;
  recount_recursive(path.size(), at->bits, at->bits & ~bits);
  at->bits &= ~bits;
  if (at->bits != 0) return true;

  forget(*at, &node);
  node.entries.erase(at);
  drop_if_unwatched(node);
  return true;
}

void WatchManager::remove_all(WatcherId watcher) {
  const auto who = watchers_.find(watcher);
  if (who == watchers_.end()) return;
  for (Node* node : who->second) {
    const auto at = position(node->entries, watcher);
    recount_recursive(node->path.size(), at->bits, 0);
    uncount(*at);
    node->entries.erase(at);
    drop_if_unwatched(*node);
  }
  watchers_.erase(who);
}

const std::vector<WatcherId>& WatchManager::fire(WatchEvent event, std::string_view path) {
  fired_.clear();
  if (paths_.empty()) return fired_;
  switch (event) {
    case WatchEvent::created:
    case WatchEvent::data_changed:
      fire_at(path, kDataOnce, kPersistentData | kRecursiveData);
      fire_ancestors(path, kRecursiveData);
      break;
    case WatchEvent::deleted:
      fire_at(path, kDataOnce | kChildrenOnce, kPersistentData | kPersistentChildren | kRecursive);
      fire_ancestors(path, kRecursive);
      break;
    case WatchEvent::children_changed:
      fire_at(path, kChildrenOnce, kPersistentChildren);
      break;
  }
  return fired_;
}

void WatchManager::fire_at(std::string_view path, uint32_t once, uint32_t stays) {
  const auto found = paths_.find(path);
  if (found == paths_.end()) return;
  Node& node = *found->second;
  auto kept = node.entries.begin();
  for (Entry& entry : node.entries) {
    if ((entry.bits & (once | stays)) != 0) fired_.push_back(entry.watcher);
    entry.bits &= ~once;
    if (entry.bits != 0) {
      *kept++ = entry;
      continue;
    }
    forget(entry, &node);
  }
  node.entries.erase(kept, node.entries.end());
  drop_if_unwatched(node);
}

void WatchManager::fire_ancestors(std::string_view path, uint32_t stays) {
  const size_t at_path = fired_.size();
  for (const auto& [size, count] : recursive_lengths_) {
    if (size >= path.size()) break;
    if (size == 0 || (size > 1 && path[size] != '/')) continue;
    const auto found = paths_.find(path.substr(0, size));
    if (found == paths_.end()) continue;
    for (const Entry& entry : found->second->entries) {
      if ((entry.bits & stays) != 0) fired_.push_back(entry.watcher);
    }
  }
  if (fired_.size() == at_path) return;
  std::sort(fired_.begin(), fired_.end());
  fired_.erase(std::unique(fired_.begin(), fired_.end()), fired_.end());
}

size_t WatchManager::watch_count(WatcherId watcher) const {
  const auto who = watchers_.find(watcher);
  return who == watchers_.end() ? 0 : who->second.size();
}

size_t WatchManager::watchers_of(std::string_view path) const {
  const auto found = paths_.find(path);
  return found == paths_.end() ? 0 : found->second->entries.size();
}

std::vector<WatchManager::PathWatchers> WatchManager::list() const {
  std::vector<PathWatchers> out;
  out.reserve(paths_.size());
  for (const auto& [path, node] : paths_) {
    PathWatchers& row = out.emplace_back(PathWatchers{.path = path, .watchers = {}});
    for (const Entry& entry : node->entries) row.watchers.push_back(entry.watcher);
  }
  std::sort(out.begin(), out.end(), [](const auto& a, const auto& b) { return a.path < b.path; });
  return out;
}

}  // namespace conclave::frontend::zookeeper
