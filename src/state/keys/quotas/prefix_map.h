// Assigns keys to owners by their longest matching prefix. Pure.
#pragma once

#include <functional>
#include <iterator>
#include <map>
#include <utility>

#include "state/keys/span.h"

namespace conclave::keys {

template <class Owner>
class PrefixMap {
 public:
  PrefixMap() = default;
  // The empty prefix matches every key.
  explicit PrefixMap(const std::map<Bytes, Owner*>& by_prefix) {
    for (const auto& [prefix, owner] : by_prefix) {  // a prefix comes before the longer ones that it contains
      if (Bytes end = end_of(prefix); !end.empty()) {
        Owner* const outer = covering(end);
        owners_.try_emplace(std::move(end), outer);
      }
      owners_[prefix] = owner;
    }
  }

  // Returns null if no prefix matches.
  Owner* covering(BytesView key) const {
    const auto next = owners_.upper_bound(key);
    return next == owners_.begin() ? nullptr : std::prev(next)->second;
  }

  // Calls `visit(Span, Owner&)` for each range of keys that has an owner. The spans point into this map.
  template <class Visit>
  void for_each(Visit visit) const {
    for (auto one = owners_.begin(); one != owners_.end(); ++one) {
      const BytesView end = std::next(one) == owners_.end() ? Span::kToTheEnd : BytesView(std::next(one)->first);
      if (one->second != nullptr) visit(Span{one->first, end}, *one->second);
    }
  }

 private:
  // Returns the first key after all keys with the prefix, or an empty one if there is none.
  static Bytes end_of(Bytes prefix) {
    while (prefix.ends_with('\xff')) prefix.pop_back();
    if (!prefix.empty()) prefix.back() = static_cast<char>(static_cast<unsigned char>(prefix.back()) + 1);
    return prefix;
  }

  std::map<Bytes, Owner*, std::less<>> owners_;  // of the keys from this one up to the next
};

}  // namespace conclave::keys
