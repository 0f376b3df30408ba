// The requests that make changes at the target. Pure.
#pragma once

#include <deque>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "services/mirror/core/changes.h"

namespace conclave::mirror {

using Transaction = std::vector<client::Operation>;
// No transaction can hold these.
struct AclChange {
  std::string path;
  subtree::Shared<client::Acl> acl;
};
using AclChanges = std::vector<AclChange>;
using Request = std::variant<Transaction, AclChanges>;

// One transaction if that is enough. Otherwise nodes are written in the order in which the source wrote them and
// deleted last, so that a pointer does not come before what it points to. Readers lose their right to a node before its
// data changes, and get it afterwards. Missing nodes above the copy are created, open to all.
// Requests are built in slices and on demand, so that a large change is never in memory as a whole set of requests.
class Plan {
 public:
  // `target` becomes what the requests make of it. `room`: bytes for changes in one transaction.
  Plan(Changes changes, size_t room, subtree::TreeNodes* target);
  Plan(const Plan&) = delete;
  Plan& operator=(const Plan&) = delete;

  // Returns the next request. Nothing: the plan has ended, or the budget is spent.
  std::optional<Request> next(Budget& budget);
  bool has_ended() const { return is_built_ && complete_.empty(); }

 private:
  using Write = std::pair<Zxid, Changes::iterator>;

  void step(Budget& budget);
  void sort_in(Changes::iterator change);
  void write(const std::string& path, const Copy& copy, Budget& budget);
  void create_with_parents(std::string_view path, Budget& budget);
  void change_acl(const std::string& path, const client::Acl& from, const subtree::Shared<client::Acl>& to);
  void add(client::Operation operation, size_t bytes);
  void add(AclChange change);
  void complete();

  Changes changes_;  // those that are not in a request yet
  const size_t room_;
  subtree::TreeNodes& target_;
  Changes::iterator unsorted_;
  std::vector<Write> writes_;  // a heap, with the earliest write on top
  std::deque<AclChange> new_readers_;
  std::optional<Request> open_;  // the request that is being filled
  size_t bytes_ = 0;             // of that request, if it is a transaction
  std::deque<Request> complete_;
  bool is_built_ = false;
};

}  // namespace conclave::mirror
