#include "state/keys/span.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace conclave::keys {

void SpanSet::add(Span span) {
  if (span.is_empty()) return;
  insert(Bytes(span.key), span.is_one_key() ? Bytes(span.key) + '\0' : span.is_open() ? Bytes() : Bytes(span.end));
}

void SpanSet::add(const SpanSet& other) {
  for (const auto& [begin, end] : other.ends_) insert(begin, end);
}

void SpanSet::insert(Bytes begin, Bytes end) {
  const auto reaches = [](const Bytes& an_end, const Bytes& key) { return an_end.empty() || an_end >= key; };
  auto next = ends_.upper_bound(begin);
  if (next != ends_.begin() && reaches(std::prev(next)->second, begin)) begin = (--next)->first;
  for (; next != ends_.end() && reaches(end, next->first); next = ends_.erase(next)) {
    if (!end.empty() && reaches(next->second, end)) end = next->second;
  }
  ends_.emplace_hint(next, std::move(begin), std::move(end));
}

bool SpanSet::covers(Span span) const {
  const auto next = ends_.upper_bound(span.key);
  if (next == ends_.begin()) return false;
  const Bytes& end = std::prev(next)->second;
  if (end.empty()) return true;
  return span.key < end && !span.is_open() && span.end <= end;
}

}  // namespace conclave::keys
