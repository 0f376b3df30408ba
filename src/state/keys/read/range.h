// The keys that a range request selects. In the order of keys it needs no memory, because each pass reads the index
// again. In any other order it keeps a pointer to each version within the limit. Pure.
#pragma once

#include <array>
#include <compare>
#include <cstdint>
#include <memory>

#include "absl/container/btree_set.h"
#include "absl/container/inlined_vector.h"
#include "absl/container/node_hash_map.h"
#include "state/keys/read/scan.h"
#include "state/keys/read/selection.h"
#include "state/keys/read/stretch_walk.h"

namespace conclave::keys {

class Range final : public Selection {
 public:
  using Versions = absl::InlinedVector<const Version*, 4>;

  // Request and response outlive it. prepare() sets `count` and `more` of the response.
  Range(const Keyspace& keyspace, const RangeRequest& request, Moment moment, RangeResponse* response);

  Field field() const override { return &response_->kvs; }
  uint64_t first_needed() const override { return keyspace_.first_change_after(moment_); }
  size_t scratch_bytes() const override;
  bool prepare(Budget& budget, size_t* looked_at) override { return prepare(budget, looked_at, nullptr); }
  // If the first call completes, `*selected` has the result, and no second pass is needed.
  bool prepare(Budget& budget, size_t* looked_at, Versions* selected);
  bool read(Need need, Budget& budget, Visit visit) override;

 private:
  struct Sorted;
  struct Order {
    Sorted* sorted;
    bool operator()(const Version* a, const Version* b) const;
  };
  struct Sorted {
    static constexpr size_t kHeadBytes = 120;

    std::strong_ordering compare(const Version& a, const Version& b);
    BytesView head_of(const Version& version);

    const Keyspace& keyspace;
    const RangeRequest& request;
    Budget work{0};  // It pays for decompression.
    // The first bytes of compressed values, which decide most comparisons by value.
    absl::node_hash_map<const Version*, std::array<char, kHeadBytes>> heads = {};
    absl::btree_set<const Version*, Order> versions{Order{this}};
    absl::btree_set<const Version*, Order>::const_iterator next = {};
  };

  bool has_enough() const { return request_.count_only || (sorted_ == nullptr && matches_ > limit_); }
  void sort_in(const Version& version, Budget& budget, size_t* looked_at);
  // Whether the response is a page of a list at a fixed revision, whose count can be remembered.
  bool is_page() const;
  bool count(Budget& budget, size_t* looked_at);
  void mark_next_page();

  const Keyspace& keyspace_;
  const RangeRequest& request_;
  const Moment moment_;
  const size_t limit_;
  RangeResponse* const response_;
  Scan scan_;
  std::unique_ptr<Sorted> sorted_;         // null: in the order of keys
  std::unique_ptr<StretchWalk> counting_;  // null: the count is not due, or is complete
  // A page begins at first_, and the next page at next_. passed_ counts the keys before next_.
  const Key* first_ = nullptr;
  const Key* next_ = nullptr;
  int64_t passed_ = 0;
  bool has_selected_ = false;
  size_t matches_ = 0;  // keys that have passed the filters
  size_t read_ = 0;     // in this pass
};

}  // namespace conclave::keys
