// Frees large containers in slices. The tables of a mastership can have millions of entries when it ends. Loop thread
// only.
#pragma once

#include <deque>
#include <functional>
#include <utility>

#include "env/jobs.h"

namespace conclave::frontend::chubby {

class Disposal {
 public:
  explicit Disposal(env::Executor& executor)
      : job_(executor, "freeing lock service memory", [this](Budget& budget) {
          while (!tables_.empty() && tables_.front()(budget)) tables_.pop_front();
          return env::done_if(tables_.empty());
        }) {}

  // Empties `map`. Destroying its entries must have no effect except freeing memory.
  template <class Map>
  void take(Map& map) {
    if (map.empty()) return;
    tables_.emplace_back([rest = std::exchange(map, {})](Budget& budget) mutable {
      for (; !rest.empty() && !budget.is_spent(); budget.spend(cost::kItem)) {
        const auto last = std::prev(rest.end());
        if constexpr (requires { last->second.size(); }) budget.spend(last->second.size() * cost::kStep);
        rest.erase(last);
      }
      return rest.empty();
    });
    job_.wake();
  }

 private:
  std::deque<std::move_only_function<bool(Budget&)>> tables_;  // each returns whether it is empty
  env::Job job_;
};

}  // namespace conclave::frontend::chubby
