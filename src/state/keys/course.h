// The course of a transaction: which branches its compares choose. All of them, nested ones too, see the state before
// the transaction. The master decides it with what it has proposed; a replica decides it alone for one that only reads.
// Pure.
#pragma once

#include <cstdint>
#include <expected>

#include "absl/container/inlined_vector.h"
#include "absl/functional/function_ref.h"
#include "state/keys/code.h"
#include "state/keys/keyspace.h"

namespace conclave::keys {

// How many versions one request may look at: all of them a few times, so that no request holds up a replica for long.
class Effort {
 public:
  explicit Effort(const Keyspace& keyspace)
      : left_(static_cast<int64_t>(4 * (keyspace.index_size() + keyspace.history_length())) + kAlways) {}
  // False: that was too much.
  bool spend(size_t keys) { return (left_ -= static_cast<int64_t>(keys)) >= 0; }

 private:
  static constexpr int64_t kAlways = 2'000'000;
  int64_t left_;
};

// The searches that one request needs, which may take several turns of the loop. The request is decided from its start
// again in each turn, on the same keys: searches that are complete give their results, and the last one continues.
class Searches {
 public:
  explicit Searches(const Keyspace& keyspace) : effort_(keyspace) {}

  // Call it before each attempt.
  void begin(Budget& budget) {
    budget_ = &budget;
    next_ = 0;
    is_unfinished_ = false;
  }
  // The attempt has stopped for lack of budget, and its error means nothing.
  bool is_unfinished() const { return is_unfinished_; }

  // What a search works with.
  struct Progress {
    Bytes* next_key;  // empty at first
    Budget& budget;
    size_t* looked_at;
  };
  // `search(Progress)` returns nothing if it has to continue later. Errors: too_much_work.
  template <class Search>
  std::expected<bool, Code> run(Search search) {
    if (next_ < results_.size()) return results_[next_++];
    size_t looked_at = 0;
    const bool may_begin = !budget_->is_spent() || results_.empty();
    const std::optional<bool> found = may_begin ? search(Progress{&next_key_, *budget_, &looked_at}) : std::nullopt;
    budget_->spend(cost::kItem);
    if (!effort_.spend(looked_at)) return std::unexpected(Code::too_much_work);
    if (is_unfinished_ = !found.has_value(); is_unfinished_) return std::unexpected(Code::too_much_work);
    next_key_.clear();
    ++next_;
    return results_.emplace_back(*found);
  }

 private:
  Effort effort_;
  Budget* budget_ = nullptr;
  absl::InlinedVector<bool, 8> results_;
  size_t next_ = 0;
  Bytes next_key_;
  bool is_unfinished_ = false;
};

// An existing key in a View. Most requests do not need its value, so an applied one is not decompressed yet.
struct Seen {
  Entry entry;
  const Version* holder = nullptr;  // If it is set, it has the value instead of `entry`.

  static Seen of(const Version& version) { return {version.fields(), &version}; }
  size_t value_size() const { return holder == nullptr ? entry.value.size() : holder->value_size(); }
};

// The keys before a transaction.
class View {
 public:
  using Test = absl::FunctionRef<bool(const Seen&)>;

  virtual ~View() = default;
  virtual const Keyspace& keyspace() const = 0;
  virtual int64_t revision() const = 0;
  virtual int64_t compacted() const = 0;
  // As Keyspace::any_of.
  virtual std::optional<bool> any_of(Span span, Searches::Progress at, Test test) const = 0;
};

struct Course {
  Bytes branches;                                  // as in Verdict
  absl::InlinedVector<const Operation*, 4> steps;  // the ranges, puts and deletions of those, in order
  // Of the first range among them whose revision cannot be read. A put that is not possible goes first, as in etcd.
  Code unreadable = Code::ok;
};

// Errors: too_much_work. REQUIRES: check_form() is ok.
std::expected<Course, Code> decide(const TxnRequest& txn, const View& view, Searches& searches);

}  // namespace conclave::keys
