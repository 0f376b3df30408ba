// Back-pressure for large requests. While requests take more than their share of the memory, only a few connections at
// a time may send a large one. The others are not read, and wait in order. Loop thread only.
//
// There are three queues, so that slow uploads delay only other large uploads. A relayed connection also carries
// keep-alives, so it waits for memory only briefly; then it is read, and the front end refuses what does not fit.
#pragma once

#include <array>
#include <map>

#include "env/clients/client_limits.h"
#include "env/clients/client_stream.h"
#include "env/clock.h"
#include "env/jobs.h"
#include "env/memory.h"

namespace conclave::env {

class Intake {
 public:
  Intake(const Clock& clock, Executor& executor, const ClientLimits& limits)
      : clock_(clock),
        limits_(limits),
        memory_(executor.memory(), Use::requests),
        job_(executor, "admitting large requests", [this](Budget& budget) { return admit(budget); }) {}

  bool holds_back(const ClientStream& sender) const {
    const bool is_contended = !waiting_[kRelayed].empty() || !waiting_[kLarge].empty();
    return !sender.is_admitted_ && held_ + in_flight_ > bytes_max() / (is_contended ? 2 : 1);
  }
  // The sender has read these bytes, or none, and held so much before.
  void on_read(ClientStream& sender, size_t held_before, size_t bytes);
  void forget(ClientStream& sender);

  void set_in_flight(size_t bytes) {
    in_flight_ = bytes;
    account();
  }
  size_t in_flight() const { return in_flight_; }
  size_t held() const { return held_; }
  size_t bytes_max() const;

 private:
  enum Queue : uint8_t { kRelayed, kModest, kLarge };

  static Queue queue_of(const ClientStream& sender);
  // A partial request lies in a buffer that doubles, and a complete one is there both decoded and encoded.
  void account() { memory_.set(2 * (held_ + in_flight_)); }
  bool has_had_its_turn(const ClientStream& sender, Instant now) const;
  bool may_admit(const ClientStream& sender, Instant now) const;
  void release(ClientStream& sender);
  Progress admit(Budget& budget);

  const Clock& clock_;
  const ClientLimits& limits_;
  Reservation memory_;
  size_t held_ = 0;
  size_t in_flight_ = 0;
  std::array<std::map<uint64_t, ClientStream*>, 3> waiting_;  // by queue
  std::array<size_t, 3> admitted_{};
  uint64_t last_ticket_ = 0;
  Job job_;
};

}  // namespace conclave::env
