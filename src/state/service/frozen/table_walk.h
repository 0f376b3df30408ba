// Lists the rows that a table had when the walk began, in the order of their keys, while the table changes. It copies
// only the rows that change before their turn. Private to state/service. Loop thread only.
#pragma once

#include <absl/container/btree_map.h>
#include <functional>
#include <optional>

#include "base/bytes.h"

namespace conclave::state {

struct TableRow {
  Bytes record;  // for a snapshot, if one is wanted
  uint64_t digest = 0;
  size_t items = 1;  // that were read for it
};

template <class Key>
class TableWalk {
 public:
  // `after` returns the next key of the table, or its first one. `row` returns an empty row for a key that it lacks.
  TableWalk(std::function<std::optional<Key>(const std::optional<Key>&)> after, std::function<TableRow(const Key&)> row)
      : after_(std::move(after)), row_(std::move(row)) {}

  void before_change(const Key& key) {
    if (is_ahead(key)) bytes_ += kRowBytes + former_.emplace(key, row_(key)).first->second.record.size();
  }
  void after_insert(const Key& key) {
    if (is_ahead(key)) bytes_ += kRowBytes + former_.emplace(key, TableRow()).first->second.record.size();
  }
  // Returns nothing at the end. A row is empty if it was added later.
  std::optional<TableRow> next() {
    if (is_done_) return std::nullopt;
    std::optional<Key> present = after_(listed_);
    if (!former_.empty() && (!present || former_.begin()->first <= *present)) {
      auto row = former_.extract(former_.begin());
      listed_ = std::move(row.key());
      bytes_ -= kRowBytes + row.mapped().record.size();
      return std::move(row.mapped());
    }
    is_done_ = !present;
    listed_ = std::move(present);
    return is_done_ ? std::nullopt : std::optional(row_(*listed_));
  }
  // The memory of its copies.
  size_t bytes() const { return bytes_; }

 private:
  static constexpr size_t kRowBytes = 128;

  bool is_ahead(const Key& key) const { return !is_done_ && (!listed_ || *listed_ < key) && !former_.contains(key); }

  std::function<std::optional<Key>(const std::optional<Key>&)> after_;
  std::function<TableRow(const Key&)> row_;
  std::optional<Key> listed_;
  bool is_done_ = false;
  absl::btree_map<Key, TableRow> former_;
  size_t bytes_ = 0;
};

}  // namespace conclave::state
