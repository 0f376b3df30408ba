#include "mirror/plan.h"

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

class Planner {
 public:
  Planner(Changes changes, size_t room, subtree::TreeNodes* target)
      : changes_(std::move(changes)), room_(room), target_(*target) {}

  std::vector<Request> run() {
    std::vector<const Changes::value_type*> written;
    for (const auto& change : changes_) {
      if (change.second) written.push_back(&change);
    }
    std::ranges::stable_sort(written, {}, [](const auto* change) { return change->second->written; });
    for (const auto* change : written) write(change->first, *change->second);
    for (const auto& [path, copy] : changes_ | std::views::reverse) {
      if (!copy && target_.erase(path) > 0) add(client::RemoveOperation{.path = path}, request_bytes(path, copy));
    }
    std::vector<Request> out;
    add_acls(std::move(before_), &out);
    for (Transaction& transaction : transactions_) out.emplace_back(std::move(transaction));
    add_acls(std::move(after_), &out);
    return out;
  }

 private:
  void write(const std::string& path, const Copy& copy) {
    const auto found = target_.find(path);
    if (found == target_.end()) return create_with_parents(path);
    subtree::TreeNode& node = found->second;
    if (node.acl != copy.acl) change_acl(path, std::exchange(node.acl, copy.acl), copy.acl);
    if (node.data == copy.data) return;
    node.data = copy.data;
    add(client::SetOperation{.path = path, .data = copy.data}, request_bytes(path, copy));
  }

  void create_with_parents(std::string_view path) {
    std::vector<std::string_view> missing;
    for (; path != state::kRootPath && !target_.contains(path); path = state::parent_path(path))
      missing.push_back(path);
    for (const std::string_view next : missing | std::views::reverse) {
      const auto wanted = changes_.find(next);
      const bool is_above = wanted == changes_.end() || !wanted->second;
      const std::optional<Copy> copy = is_above ? Copy{.acl = {client::AclEntry()}} : wanted->second;
      target_.emplace(next, subtree::TreeNode{.data = copy->data, .acl = copy->acl});
      add(client::CreateOperation{.path = std::string(next), .data = copy->data, .options = {.acl = copy->acl}},
          request_bytes(next, copy));
    }
  }

  void change_acl(const std::string& path, const client::Acl& from, const client::Acl& to) {
    if (!adds_readers(from, to)) return before_.push_back({.path = path, .acl = to});
    after_.push_back({.path = path, .acl = to});
    if (!adds_readers(to, from)) return;
    client::Acl both = to;  // the writers, and the readers that both lists have
    std::erase_if(both, [&](const client::AclEntry& entry) {
      return entry.permissions == wire::zookeeper::kPermissionRead && !lets_read(from, entry);
    });
    before_.push_back({.path = path, .acl = std::move(both)});
  }

  void add(client::Operation operation, size_t bytes) {
    if (transactions_.empty() || bytes_ + bytes > room_) {
      transactions_.emplace_back();
      bytes_ = 0;
    }
    transactions_.back().push_back(std::move(operation));
    bytes_ += bytes;
  }

  static void add_acls(AclChanges acls, std::vector<Request>* out) {
    for (size_t i = 0; i < acls.size(); ++i) {
      if (i % kAclsTogether == 0) out->emplace_back(AclChanges());
      std::get<AclChanges>(out->back()).push_back(std::move(acls[i]));
    }
  }

  const Changes changes_;
  const size_t room_;
  subtree::TreeNodes& target_;
  AclChanges before_;
  std::vector<Transaction> transactions_;
  size_t bytes_ = 0;  // of the last one
  AclChanges after_;
};

}  // namespace

std::vector<Request> plan(Changes changes, size_t room, subtree::TreeNodes* target) {
  return Planner(std::move(changes), room, target).run();
}

}  // namespace conclave::mirror
