// Values by subtree: a path belongs to the deepest subtree that it lies in. Pure.
#pragma once

#include <algorithm>
#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>

namespace conclave::state {

template <class Value>
class SubtreeMap {
 public:
  // False: the subtree has a value already. REQUIRES: a valid path.
  bool add(std::string subtree, Value value) {
    longest_ = std::max(longest_, subtree.size());
    return values_.emplace(std::move(subtree), std::move(value)).second;
  }
  bool empty() const { return values_.empty(); }

  // Null: `path` lies in none. It may be any text; the time does not depend on its length.
  const Value* covering(std::string_view path) const {
    if (values_.empty() || !path.starts_with('/')) return nullptr;
    for (size_t end = path.size() <= longest_ ? path.size() : path.rfind('/', longest_);;
         end = path.rfind('/', end - 1)) {
      const auto found = values_.find(path.substr(0, std::max<size_t>(end, 1)));
      if (found != values_.end()) return &found->second;
      if (end == 0) return nullptr;
    }
  }

 private:
  std::map<std::string, Value, std::less<>> values_;
  size_t longest_ = 0;
};

}  // namespace conclave::state
