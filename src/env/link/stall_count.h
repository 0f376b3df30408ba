// Recognizes a link that carries handshakes but loses large packets: its connections time out again and again, each
// with data in flight. A peer that dies, or a single cut, causes only one such timeout. Pure.
#pragma once

#include <cstdint>

#include "base/result.h"
#include "base/time.h"

namespace conclave::env {

class StallCount {
 public:
  void on_closed(const Error& reason, uint64_t unconfirmed_bytes, Instant now) {
    if (reason.kind != ErrorKind::timed_out || unconfirmed_bytes < kPacketBytes) return;
    count_ = get(now) + 1;
    last_at_ = now;
  }
  // Returns the number of such timeouts in a row.
  uint32_t get(Instant now) const { return now - last_at_ < kMemory ? count_ : 0; }

 private:
  static constexpr uint64_t kPacketBytes = 1200;  // Every path carries less than this.
  static constexpr Duration kMemory = Duration::seconds(30);

  uint32_t count_ = 0;
  Instant last_at_;
};

}  // namespace conclave::env
