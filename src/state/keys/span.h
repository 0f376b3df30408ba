// Ranges of keys, which sort as bytes. Pure.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "base/bytes.h"

namespace conclave::keys {

// As requests name it. It points into them.
struct Span {
  static constexpr BytesView kToTheEnd{"\0", 1};

  BytesView key;  // the first one
  BytesView end;  // behind the last one; empty: `key` alone; kToTheEnd: there is no last one

  bool is_one_key() const { return end.empty(); }
  bool is_open() const { return end == kToTheEnd; }
  bool is_empty() const { return !is_one_key() && !is_open() && end <= key; }
  // `other` lies behind all of it.
  bool ends_before(BytesView other) const { return is_one_key() ? other > key : !is_open() && other >= end; }
  bool contains(BytesView other) const { return other >= key && !ends_before(other); }
};
inline constexpr Span kEverything{.key = {}, .end = Span::kToTheEnd};

// A union of spans: those that touch become one.
class SpanSet {
 public:
  void add(Span span);
  void add(const SpanSet& other);
  // An empty span counts as its first key.
  bool covers(Span span) const;

 private:
  void insert(Bytes begin, Bytes end);

  std::map<Bytes, Bytes, std::less<>> ends_;  // by first key; empty: open
};

}  // namespace conclave::keys
