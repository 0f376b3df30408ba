#include "frontend/zookeeper/watches/watch_manager.h"

#include <algorithm>

#include "base/plant.h"
#include "security/tenants/tenant.h"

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

WatchManager::Node* WatchManager::find(std::string_view path) const {
  const auto found = paths_.find(path);
  return found == paths_.end() ? nullptr : found->get();
}

bool WatchManager::add_bits(WatcherId watcher, std::string_view path, uint32_t bits, tenants::Tenant* tenant) {
  const auto place = paths_.lower_bound(path);
  Node* node = place != paths_.end() && (*place)->path == path ? place->get() : nullptr;
  if (node == nullptr || !node->entries.contains(watcher)) {
    const size_t bytes = kWatchBytes + (node == nullptr ? kPathBytes + path.size() : 0);
    const auto refuse = [this](WatchLimit limit) { return limit_met_ = limit, false; };
    if (watch_count(watcher) >= limits_.watches_per_watcher_max) return refuse(WatchLimit::watches_per_watcher);
    if (bytes_ + bytes > limits_.bytes_max) return refuse(WatchLimit::bytes);
    if (memory_ != nullptr && !memory_->may_keep(bytes)) return refuse(WatchLimit::memory);
    if (tenant != nullptr && !tenant->has_room_for_watch()) {
      ++tenant->usage.refused;
      return refuse(WatchLimit::tenant);
    }
    set_bytes(bytes_ + bytes);
    if (node == nullptr) node = paths_.insert(place, std::make_unique<Node>(std::string(path)))->get();
    node->entries[watcher] = {.bits = 0, .tenant = count_for(tenant)};
    watchers_[watcher].insert(node);
    ++watch_count_;
  }
  Entry& entry = node->entries.find(watcher)->second;
  recount_recursive(path.size(), entry.bits, entry.bits | bits);
  entry.bits |= bits;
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

void WatchManager::set_bytes(size_t bytes) {
  bytes_ = bytes;
  if (memory_ != nullptr) memory_->set(bytes);
}

void WatchManager::recount_recursive(size_t path_size, uint32_t before, uint32_t after) {
  const bool was = (before & kRecursive) != 0, is = (after & kRecursive) != 0;
  if (is && !was) ++recursive_lengths_[path_size];
  if (was && !is && --recursive_lengths_[path_size] == 0) recursive_lengths_.erase(path_size);
}

bool WatchManager::contains(WatcherId watcher, std::string_view path, WatchScope scope) const {
  const Node* const node = find(path);
  if (node == nullptr) return false;
  const auto entry = node->entries.find(watcher);
  return entry != node->entries.end() && (entry->second.bits & bits_of(scope)) != 0;
}

bool WatchManager::remove(WatcherId watcher, std::string_view path, WatchScope scope) {
  return drop_bits(watcher, path, bits_of(scope));
}

void WatchManager::erase(WatcherId watcher, Node* node, bool has_fired) {
  const Entry entry = node->entries.extract(watcher).mapped();
  recount_recursive(node->path.size(), entry.bits, 0);
  if (entry.tenant != 0 && !(has_fired && CONCLAVE_PLANT(fired_watch_still_counted))) {
    --tenants_[entry.tenant]->usage.watches;
  }
  const auto who = watchers_.find(watcher);
  who->second.erase(node);
  if (who->second.empty()) watchers_.erase(who);
  --watch_count_;
  set_bytes(bytes_ - kWatchBytes - (node->entries.empty() ? kPathBytes + node->path.size() : 0));
  if (node->entries.empty()) paths_.erase(paths_.find(node));
}

bool WatchManager::drop_bits(WatcherId watcher, std::string_view path, uint32_t bits) {
  Node* const node = find(path);
  if (node == nullptr) return false;
  const auto found = node->entries.find(watcher);
  if (found == node->entries.end() || (found->second.bits & bits) == 0) return false;
  Entry& entry = found->second;
  recount_recursive(path.size(), entry.bits, entry.bits & ~bits);
  entry.bits &= ~bits;
  if (entry.bits == 0) erase(watcher, node, /*has_fired=*/true);
  return true;
}

size_t WatchManager::remove_all(WatcherId watcher, size_t most) {
  const size_t count = std::min(most, watch_count(watcher));
  for (size_t i = 0; i < count; ++i) erase(watcher, *watchers_.find(watcher)->second.rbegin(), /*has_fired=*/false);
  return count;
}

WatchManager::Fired WatchManager::fired_by(WatchEvent event) {
  switch (event) {
    case WatchEvent::created:
    case WatchEvent::data_changed:
      return {.once = kDataOnce, .here = kPersistentData, .above = kRecursiveData};
    case WatchEvent::deleted:
      return {.once = kDataOnce | kChildrenOnce, .here = kPersistentData | kPersistentChildren, .above = kRecursive};
    case WatchEvent::children_changed:
      return {.once = kChildrenOnce, .here = kPersistentChildren, .above = 0};
  }
  return {};
}

const std::vector<WatcherId>& WatchManager::matching(WatchEvent event, std::string_view path, WatcherId first,
                                                     WatcherId last, size_t most) {
  fired_.clear();
  const auto collect = [&](std::string_view at, uint32_t bits) {
    const Node* const node = find(at);
    if (node == nullptr) return;
    const size_t before = fired_.size();
    for (auto entry = node->entries.lower_bound(first);
         entry != node->entries.end() && entry->first <= last && fired_.size() - before < most; ++entry) {
      if ((entry->second.bits & bits) != 0) fired_.push_back(entry->first);
    }
  };
  const Fired fired = fired_by(event);
  collect(path, fired.once | fired.here | fired.above);
  const size_t at_path = fired_.size();
  for (const auto& [size, count] : recursive_lengths_) {
    if (size >= path.size() || fired.above == 0) break;
    if (size == 1 || (size > 1 && path[size] == '/')) collect(path.substr(0, size), fired.above);
  }
  if (fired_.size() == at_path) return fired_;
  std::sort(fired_.begin(), fired_.end());
  fired_.erase(std::unique(fired_.begin(), fired_.end()), fired_.end());
  fired_.resize(std::min(fired_.size(), most));
  return fired_;
}

void WatchManager::spend(WatcherId watcher, WatchEvent event, std::string_view path) {
  drop_bits(watcher, path, fired_by(event).once);
}

const std::vector<WatcherId>& WatchManager::fire(WatchEvent event, std::string_view path) {
  for (const WatcherId watcher : matching(event, path, 0, UINT64_MAX, SIZE_MAX)) spend(watcher, event, path);
  return fired_;
}

size_t WatchManager::watch_count(WatcherId watcher) const {
  const auto who = watchers_.find(watcher);
  return who == watchers_.end() ? 0 : who->second.size();
}

size_t WatchManager::watchers_of(std::string_view path) const {
  const Node* const node = find(path);
  return node == nullptr ? 0 : node->entries.size();
}

bool WatchManager::next_by_path(Watch* at) const {
  for (auto node = paths_.lower_bound(std::string_view(at->path)); node != paths_.end(); ++node) {
    const auto entry = (*node)->entries.upper_bound((*node)->path == at->path ? at->watcher : 0);
    if (entry == (*node)->entries.end()) continue;
    at->path = (*node)->path;
    at->watcher = entry->first;
    return true;
  }
  return false;
}

bool WatchManager::next_by_watcher(Watch* at) const {
  for (auto who = watchers_.lower_bound(at->watcher); who != watchers_.end(); ++who) {
    const Nodes& nodes = who->second;
    const auto node = who->first == at->watcher ? nodes.upper_bound(std::string_view(at->path)) : nodes.begin();
    if (node == nodes.end()) continue;
    at->path = (*node)->path;
    at->watcher = who->first;
    return true;
  }
  return false;
}

}  // namespace conclave::frontend::zookeeper
