// Back-pressure for large requests. While requests take more than their share of the memory, only a few connections at
// a time may send a large one. The others are not read, and wait in order. Small requests never wait. Loop thread only.
#pragma once

#include <cstdint>
#include <map>

#include "env/jobs.h"
#include "frontend/etcd/connections/protocol.h"

namespace conclave::frontend::etcd {

class Intake {
 public:
  // What it knows of one connection.
  struct Sender {
    Protocol* protocol = nullptr;
    size_t held = 0;
    uint64_t ticket = 0;  // its place in the queue; 0: it does not wait
    bool is_admitted = false;
    Instant admitted{0};
    Instant last_read{0};
  };

  explicit Intake(Cell& cell) : cell_(cell) {}

  bool holds_back(const Sender& sender) const {
    return !sender.is_admitted && held_ + cell_.bytes_under_way() > bytes_max() / (waiting_.empty() ? 1 : 2);
  }
  // Call it after the protocol has taken these bytes, and regularly with 0.
  void on_read(Sender& sender, size_t bytes);
  void forget(Sender& sender);

 private:
  size_t bytes_max() const { return cell_.settings().limits.request_bytes_max; }
  void release(Sender& sender);
  env::Progress admit(Budget& budget);

  Cell& cell_;
  size_t held_ = 0;
  std::map<uint64_t, Sender*> waiting_;
  size_t admitted_ = 0;
  uint64_t last_ticket_ = 0;
  env::Job job_{cell_.context().executor, "etcd back-pressure", [this](Budget& budget) { return admit(budget); }};
};

}  // namespace conclave::frontend::etcd
