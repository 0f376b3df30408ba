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
      : left_(static_cast<int64_t>(4 * (keyspace.index_size() + history_size(keyspace))) + kAlways) {}
  // False: that was too much.
  bool spend(size_t keys) { return (left_ -= static_cast<int64_t>(keys)) >= 0; }

 private:
  static uint64_t history_size(const Keyspace& keyspace) { return keyspace.history_bytes() / version_bytes(0); }

  static constexpr int64_t kAlways = 2'000'000;
  int64_t left_;
};

// The keys before a transaction.
class View {
 public:
  using Visit = absl::FunctionRef<bool(const Entry&)>;

  virtual ~View() = default;
  virtual int64_t revision() const = 0;
  virtual int64_t compacted() const = 0;
  // As Keyspace::for_each.
  virtual size_t for_each(Span span, Visit visit) const = 0;
};

struct Course {
  Bytes branches;                                  // as in Verdict
  absl::InlinedVector<const Operation*, 4> steps;  // the ranges, puts and deletions of those, in order
  // Of the first range among them whose revision cannot be read. A put that is not possible goes first, as in etcd.
  Code unreadable = Code::ok;
};

// Errors: too_much_work. REQUIRES: check_form() is ok.
std::expected<Course, Code> decide(const TxnRequest& txn, const View& view, Effort& effort);

}  // namespace conclave::keys
