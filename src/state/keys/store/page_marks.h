// Remembers how many keys were left in a range where recent pages ended, so that the next page of the same list need
// not count them again. Without this, a paged list would take quadratic time. Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <optional>

#include "state/keys/version.h"

namespace conclave::keys {

class PageMarks {
 public:
  // Returns the number of keys in `rest` at this revision, if it is known.
  std::optional<int64_t> find(int64_t revision, Span rest) const {
    const auto found = std::ranges::find_if(marks_.rbegin(), marks_.rend(), [&](const Mark& mark) {
      return mark.revision == revision && mark.key == rest.key && mark.end == rest.end;
    });
    return found == marks_.rend() ? std::nullopt : std::optional(found->count);
  }

  void add(int64_t revision, Span rest, int64_t count) {
    if (rest.key.size() + rest.end.size() > kMarkBytesMax || find(revision, rest)) return;
    if (marks_.size() == kMarksMax) marks_.pop_front();
    marks_.push_back({revision, count, Bytes(rest.key), Bytes(rest.end)});
    newest_ = std::max(newest_, revision);
  }

  // A count is valid until a key is written at its revision or an earlier one, which an import does.
  void on_written(int64_t revision) {
    if (revision <= newest_) clear();
  }
  void clear() {
    marks_.clear();
    newest_ = 0;
  }

 private:
  static constexpr size_t kMarksMax = 128;  // So many lists can be read at once.
  static constexpr size_t kMarkBytesMax = 2 << 10;

  struct Mark {
    int64_t revision;
    int64_t count;
    Bytes key;
    Bytes end;
  };

  std::deque<Mark> marks_;  // The oldest comes first.
  int64_t newest_ = 0;      // No mark has a later revision.
};

}  // namespace conclave::keys
