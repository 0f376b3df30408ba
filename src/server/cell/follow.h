// Follows the next write through the replicas, when a page asks for it. Begun and asked on the thread of HTTP; all else
// happens on the loop.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string_view>

#include "base/alive.h"
#include "env/clock.h"
#include "env/executor.h"
#include "replica/replica_port.h"
#include "server/cell/followed_write.h"
#include "server/cell/told_figures.h"
#include "server/replica/write_watch.h"

namespace conclave::server {

class Follow {
 public:
  // All outlive it.
  Follow(const env::Clock& clock, env::Executor& executor, const replica::ReplicaPort& replica, WriteWatch& watch,
         ToldFigures& told);
  ~Follow() { executor_.cancel(timer_); }

  // --- on the thread of HTTP
  // From now on the next write is followed. Its number.
  uint64_t begin();
  enum class State : uint8_t { unknown, waits, done };
  // `followed`: filled when it is done. Whoever stops asking ends it.
  State ask(uint64_t number, FollowedWrite* followed);

  // --- on the loop
  // The answer to another replica that follows a write; null: it asks something else.
  nlohmann::ordered_json answer(std::string_view what) const;

 private:
  struct Shared {  // under `mutex`
    std::mutex mutex;
    uint64_t number = 0;
    std::optional<FollowedWrite> done;
  };

  void start(uint64_t number);
  void look();
  void look_for_write();
  void collect();
  void finish();
  bool complete() const;

  const env::Clock& clock_;
  env::Executor& executor_;
  const replica::ReplicaPort& replica_;
  WriteWatch& watch_;
  ToldFigures& told_;
  const std::shared_ptr<Shared> shared_ = std::make_shared<Shared>();

  uint64_t number_ = 0;  // 0: none is followed
  Instant since_, asked_at_, picked_at_;
  std::optional<FollowedWrite> followed_;
  env::TimerId timer_ = 0;
  Alive alive_;
};

}  // namespace conclave::server
