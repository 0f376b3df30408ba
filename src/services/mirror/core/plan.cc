#include "services/mirror/core/plan.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "state/tree/path.h"

namespace conclave::mirror {
namespace {

constexpr size_t kAclsTogether = 500;

bool adds_readers(const client::Acl& from, const client::Acl& to) {
  return std::ranges::any_of(
      to, [&](const client::AclEntry& entry) { return lets_read(to, entry) && !lets_read(from, entry); });
}

constexpr auto kIsLater = [](const auto& a, const auto& b) {
  return a.first != b.first ? a.first > b.first : a.second->first > b.second->first;
};

}  // namespace

Plan::Plan(Changes changes, size_t room, subtree::TreeNodes* target)
    : changes_(std::move(changes)), room_(room), target_(*target), unsorted_(changes_.begin()) {
  writes_.reserve(changes_.size());
}

std::optional<Request> Plan::next(Budget& budget) {
  while (complete_.empty() && !is_built_ && !budget.is_spent()) step(budget);
  if (complete_.empty()) return std::nullopt;
  Request request = std::move(complete_.front());
  complete_.pop_front();
  return request;
}

void Plan::step(Budget& budget) {
  budget.spend(cost::kUpdate);
  if (unsorted_ != changes_.end()) {
    if (unsorted_->second) budget.spend(cost_of({}, unsorted_->second->acl));
    sort_in(unsorted_++);
  } else if (!writes_.empty()) {
    std::ranges::pop_heap(writes_, kIsLater);
    const Changes::iterator change = writes_.back().second;
    writes_.pop_back();
    write(change->first, *change->second, budget);
    changes_.erase(change);
  } else if (!changes_.empty()) {
    const auto deleted = changes_.extract(std::prev(changes_.end()));
    const std::string& path = deleted.key();
    if (target_.erase(path) > 0) add(client::RemoveOperation{.path = path}, request_bytes(path, std::nullopt));
  } else if (!new_readers_.empty()) {
    add(std::move(new_readers_.front()));
    new_readers_.pop_front();
  } else {
    complete();
    is_built_ = true;
  }
}

void Plan::sort_in(Changes::iterator change) {
  const auto& [path, copy] = *change;
  if (!copy) return;
  writes_.emplace_back(copy->written, change);
  std::ranges::push_heap(writes_, kIsLater);
  const auto node = target_.find(path);
  if (node == target_.end() || node->second.acl == copy->acl) return;
  change_acl(path, *std::exchange(node->second.acl, copy->acl), copy->acl);
}

void Plan::write(const std::string& path, const Copy& copy, Budget& budget) {
  const auto node = target_.find(path);
  if (node == target_.end()) return create_with_parents(path, budget);
  budget.spend(cost_of(copy.data, {}));
  if (std::exchange(node->second.data, copy.data) == copy.data) return;
  add(client::SetOperation{.path = path, .data = *copy.data}, request_bytes(path, copy));
}

void Plan::create_with_parents(std::string_view path, Budget& budget) {
  std::vector<std::string_view> missing;
  for (; path != state::kRootPath && !target_.contains(path); path = state::parent_path(path)) missing.push_back(path);
  for (const std::string_view next : missing | std::views::reverse) {
    const auto wanted = changes_.find(next);
    const bool is_above = wanted == changes_.end() || !wanted->second;
    const Copy copy = is_above ? Copy{.acl = {client::AclEntry()}} : *wanted->second;
    target_.emplace(next, subtree::TreeNode{.data = copy.data, .acl = copy.acl});
    add(client::CreateOperation{.path = std::string(next), .data = *copy.data, .options = {.acl = *copy.acl}},
        request_bytes(next, copy));
    budget.spend(cost::kUpdate + cost_of(copy.data, copy.acl));
  }
}

void Plan::change_acl(const std::string& path, const client::Acl& from, const subtree::Shared<client::Acl>& to) {
  if (!adds_readers(from, *to)) return add({.path = path, .acl = to});
  new_readers_.push_back({.path = path, .acl = to});
  if (!adds_readers(*to, from)) return;
  client::Acl both = *to;  // the writers, and the readers that both lists have
  std::erase_if(both, [&](const client::AclEntry& entry) {
    return entry.permissions == wire::zookeeper::kPermissionRead && !lets_read(from, entry);
  });
  add({.path = path, .acl = std::move(both)});
}

void Plan::add(client::Operation operation, size_t bytes) {
  if (!open_ || !std::holds_alternative<Transaction>(*open_) || bytes_ + bytes > room_) {
    complete();
    open_ = Transaction();
    bytes_ = 0;
  }
  std::get<Transaction>(*open_).push_back(std::move(operation));
  bytes_ += bytes;
}

void Plan::add(AclChange change) {
  const AclChanges* const changes = open_ ? std::get_if<AclChanges>(&*open_) : nullptr;
  if (changes == nullptr || changes->size() == kAclsTogether) {
    complete();
    open_ = AclChanges();
  }
  std::get<AclChanges>(*open_).push_back(std::move(change));
}

void Plan::complete() {
  if (open_) complete_.push_back(*std::move(open_));
  open_.reset();
}

}  // namespace conclave::mirror
