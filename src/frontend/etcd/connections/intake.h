// Back-pressure for large requests. While requests take more than their share of the memory, only a few connections at
// a time may send a large one. The others are not read, and wait in order. Loop thread only.
//
// There are three queues, so that slow uploads delay only other large uploads. A relayed connection also carries
// keep-alives, so it waits for memory only briefly; then it is read, and Cell::ask refuses what does not fit.
#pragma once

#include <array>
#include <cstdint>
#include <map>

#include "env/jobs.h"
#include "frontend/etcd/connections/protocol.h"

namespace conclave::frontend::etcd {

class Intake {
 public:
  enum Lane : uint8_t { kRelayed, kModest, kLarge };
  // What it knows of one connection.
  struct Sender {
    Protocol* protocol = nullptr;
    size_t held = 0;
    uint64_t ticket = 0;  // its place in the queue; 0: it does not wait
    Lane lane = kRelayed;
    bool is_admitted = false;
    Instant since{0};  // it has waited, or has been admitted
    Instant last_read{0};
  };

  explicit Intake(Cell& cell) : cell_(cell) {}

  bool holds_back(const Sender& sender) const {
    return !sender.is_admitted && held_ + cell_.bytes_under_way() >
                                      bytes_max() / (waiting_[kRelayed].empty() && waiting_[kLarge].empty() ? 1 : 2);
  }
  // Call it after the protocol has taken these bytes, and regularly with 0.
  void on_read(Sender& sender, size_t bytes);
  void forget(Sender& sender);

 private:
  size_t bytes_max() const { return cell_.settings().limits.request_bytes_max; }
  bool has_had_its_turn(const Sender& sender, Instant now) const;
  bool may_admit(const Sender& sender, Instant now) const;
  void release(Sender& sender);
  env::Progress admit(Budget& budget);

  Cell& cell_;
  size_t held_ = 0;
  std::array<std::map<uint64_t, Sender*>, 3> waiting_;  // by lane
  std::array<size_t, 3> admitted_{};
  uint64_t last_ticket_ = 0;
  env::Job job_{cell_.context().executor, "etcd back-pressure", [this](Budget& budget) { return admit(budget); }};
};

}  // namespace conclave::frontend::etcd
