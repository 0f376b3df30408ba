// A point every ten seconds for the last half hour: rates, times, and what each replica was, as this one saw it. Loop
// thread only.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "base/alive.h"
#include "env/clock.h"
#include "env/executor.h"
#include "server/cell/replica_view.h"
#include "server/http/figures.h"

namespace conclave::server {

struct Point {
  struct Replica {
    std::string id, part, ballot;
  };
  uint64_t n = 0;
  int64_t at_ms = 0;
  double writes_s = 0;  // of the cell
  double reads_s = 0;   // and pings, of the clients of this replica
  Quantiles write, sync;
  std::vector<Replica> replicas;
};

class Points {
 public:
  static constexpr Duration kEvery = Duration::seconds(10);
  static constexpr size_t kMax = 180;

  // `number`: the next one of everything that the history has.
  Points(const env::Clock& clock, env::Executor& executor, std::function<Figures()> take,
         std::function<std::string_view()> role, std::function<uint64_t()> number);
  ~Points() { executor_.cancel(timer_); }

  const std::deque<Point>& points() const { return points_; }

 private:
  void add();

  const env::Clock& clock_;
  env::Executor& executor_;
  const std::function<Figures()> take_;
  const std::function<std::string_view()> role_;
  const std::function<uint64_t()> number_;
  std::deque<Point> points_;
  // When the last point was made.
  Instant before_;
  uint64_t writes_ = 0, reads_ = 0;
  env::TimerId timer_ = 0;
};

// What each member is, as the replica with these figures knows it.
std::vector<Point::Replica> parts_of(const Figures& figures, std::string_view role);

}  // namespace conclave::server
