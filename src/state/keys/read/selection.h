// The versions that belong in one field of a response, read from the keyspace in slices instead of being copied.
// Between two slices, a pin must keep the history from first_needed() on. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <variant>
#include <vector>

#include "absl/functional/function_ref.h"
#include "base/work/budget.h"
#include "state/keys/keyspace.h"

namespace conclave::keys {

class Selection {
 public:
  using Field = std::variant<std::vector<KeyValue>*, std::optional<KeyValue>*>;
  using Visit = absl::FunctionRef<void(const Entry&)>;

  virtual ~Selection() = default;
  virtual Field field() const = 0;
  virtual uint64_t first_needed() const = 0;
  // The most memory that prepare() can take.
  virtual size_t scratch_bytes() const { return 0; }
  // Counts and sorts. Returns true when that is complete. Adds the versions that it has looked at to `*looked_at`.
  virtual bool prepare(Budget& /*budget*/, size_t* /*looked_at*/) { return true; }
  // Visits the next versions. Returns true after the last one; the next call then starts over. REQUIRES: it is
  // prepared.
  virtual bool read(Need need, Budget& budget, Visit visit) = 0;
};

// The versions that some consecutive changes of the history have replaced. REQUIRES: each has replaced one.
class Replaced final : public Selection {
 public:
  Replaced(const Keyspace& keyspace, uint64_t begin, uint64_t end, Field field)
      : keyspace_(keyspace), begin_(begin), end_(end), next_(begin), field_(field) {}

  Field field() const override { return field_; }
  uint64_t first_needed() const override { return begin_; }
  bool read(Need need, Budget& budget, Visit visit) override {
    for (Bytes buffer; next_ < end_; budget.spend(cost::kStep)) {
      if (budget.is_spent()) return false;
      visit(keyspace_.entry_of(*keyspace_.change(next_++).previous, &buffer, budget, need));
    }
    next_ = begin_;
    return true;
  }

 private:
  const Keyspace& keyspace_;
  const uint64_t begin_;
  const uint64_t end_;
  uint64_t next_;
  const Field field_;
};

}  // namespace conclave::keys
