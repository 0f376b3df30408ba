// The last rows of something that goes on for ever, and since when they are all there is. Loop thread only.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <utility>

namespace conclave::server {

// A row has a member `at_ms`: milliseconds since 1970.
template <class Row>
class Latest {
 public:
  Latest(size_t max, int64_t now_ms) : max_(max), complete_since_ms_(now_ms) {}

  Row& add(Row row) {
    path_bytes_ += path_bytes_of(row);
    while (rows_.size() == max_ || (!rows_.empty() && path_bytes_ > kPathBytesMax)) drop_oldest();
    return rows_.emplace_back(std::move(row));
  }
  // Null: there is none.
  Row* newest() { return rows_.empty() ? nullptr : &rows_.back(); }
  template <class Is>
  Row* find(Is is) {
    const auto found = std::ranges::find_if(rows_, is);
    return found == rows_.end() ? nullptr : &*found;
  }
  // Where its time belongs. Null: it is older than all that is kept.
  Row* insert(Row row) {
    const auto later = std::ranges::find_if(rows_, [&](const Row& one) { return one.at_ms > row.at_ms; });
    if (later == rows_.end()) return &add(std::move(row));
    if (rows_.size() == max_ && later == rows_.begin()) return nullptr;
    path_bytes_ += path_bytes_of(row);
    const auto place = rows_.insert(later, std::move(row));
    Row* const inserted = &*place;
    if (rows_.size() > max_) drop_oldest();
    return inserted;
  }
  // Something may have happened that was not seen.
  void gap(int64_t now_ms) { complete_since_ms_ = now_ms; }

  const std::deque<Row>& rows() const { return rows_; }  // by age, the oldest first
  int64_t complete_since_ms() const { return complete_since_ms_; }

 private:
  static constexpr size_t kPathBytesMax = 2 << 20;  // of all rows, if they have a member `path`

  static size_t path_bytes_of(const Row& row) {
    if constexpr (requires { row.path; }) return row.path.size();
    return 0;
  }
  void drop_oldest() {
    complete_since_ms_ = rows_.front().at_ms;
    path_bytes_ -= path_bytes_of(rows_.front());
    rows_.pop_front();
  }

  size_t path_bytes_ = 0;
  const size_t max_;
  int64_t complete_since_ms_;
  std::deque<Row> rows_;
};

}  // namespace conclave::server
