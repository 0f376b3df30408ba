// Containers that are no longer needed, and are freed a slice at a time: to destroy a million items takes longer than a
// turn of the event loop may. What is left at its own destruction is freed then. Pure.
#pragma once

#include <functional>
#include <iterator>
#include <list>
#include <utility>

#include "base/work/budget.h"

namespace conclave {

class Discarded {
 public:
  Discarded() = default;
  Discarded(const Discarded&) = delete;
  Discarded& operator=(const Discarded&) = delete;
  ~Discarded() {
    Budget all = Budget::unlimited();
    free_some(all);
  }

  // Empties the container. `release(item, Discarded&)` is called for each item before it is destroyed, and may take the
  // containers within it.
  template <class Container, class Release>
  void take(Container& container, Release release) {
    if (container.empty()) return;
    parts_.emplace_back([items = std::exchange(container, {}), release](Discarded& all) mutable {
      const auto last = std::prev(items.end());
      release(*last, all);
      items.erase(last);
      return items.empty();
    });
  }
  template <class Container>
  void take(Container& container) {
    take(container, [](const auto&, Discarded&) {});
  }

  bool empty() const { return parts_.empty(); }
  // Returns true when everything is freed.
  bool free_some(Budget& budget) {
    for (; !parts_.empty() && !budget.is_spent(); budget.spend(cost::kItem)) {
      if (const auto last = std::prev(parts_.end()); (*last)(*this)) parts_.erase(last);
    }
    return parts_.empty();
  }

 private:
  std::list<std::move_only_function<bool(Discarded&)>> parts_;  // each frees one item, and returns true after its last
};

}  // namespace conclave
