// The requests of one connection on their way to the pipeline, where a server has tenants: each waits until it is the
// turn of its tenant. Loop thread only.
//
// Invariants:
//   T1  Requests reach the pipeline in the order in which they came.
//   T2  Pings need no turn, and are answered ahead of requests that wait. The connection goes on reading meanwhile, so
//       that the session of a live client lasts and that of a dead one ends in time.
#pragma once

#include <deque>
#include <functional>
#include <optional>

#include "base/bytes.h"
#include "frontend/zookeeper/hub.h"
#include "frontend/zookeeper/requests/pipeline.h"
#include "security/tenants/tenancy.h"

namespace conclave::frontend::zookeeper {

class Throttle {
 public:
  // Above so much the connection stops reading, until half of it is left. It stops earlier if memory is short.
  static constexpr size_t kWaitingBytesMax = 1 << 20;

  // `resumed`: as for tenants::Tenancy. `due` is called from the loop when pass_next() may have something to pass.
  // REQUIRES: the server has tenants. The pointers outlive *this.
  Throttle(Hub* hub, Client* client, Pipeline* pipeline, bool resumed, std::function<void()> due);
  ~Throttle() { abandon(); }
  Throttle(const Throttle&) = delete;
  Throttle& operator=(const Throttle&) = delete;

  // One frame of the client.
  void on_request(BytesView message, Instant now);
  // Gives the first waiting request to the pipeline. False: there is none, or it is not its turn yet.
  bool pass_next(Instant now);

  bool any_waiting() const { return !waiting_.empty(); }
  size_t waiting_bytes() const { return waiting_bytes_; }
  bool full() const { return full_; }
  // The connection is closed: what waits is dropped, and the session counts for no tenant.
  void abandon();

 private:
  struct Turn {
    std::optional<tenants::Demand> demand;  // nothing: the request is free
    Instant at;
  };

  Turn ask_turn(BytesView message, Instant now);
  void pass(BytesView message, const Turn& turn, Instant now);
  void wake_at(Instant at, Instant now);

  Hub* hub_;
  Client* client_;
  Pipeline* pipeline_;
  std::function<void()> due_;
  tenants::Tenancy tenancy_;
  std::deque<Bytes> waiting_;
  size_t waiting_bytes_ = 0;
  std::optional<Turn> first_;  // of the first of them, once it is asked for
  env::TimerId timer_ = 0;
  bool full_ = false;
};

}  // namespace conclave::frontend::zookeeper
