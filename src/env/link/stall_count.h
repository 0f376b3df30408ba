// Recognizes a link that carries handshakes but loses large packets: its connections time out again and again, each
// with data in flight. A peer that dies, or a cut, causes only one such timeout before data flows again. Pure.
#pragma once

#include <cstdint>

#include "base/result.h"
#include "base/time.h"
#include "env/link/peer_lanes.h"

namespace conclave::env {

class StallCount {
 public:
  // `lanes` are those of the connection that has closed.
  void on_closed(const Error& reason, const PeerLanes& lanes, Instant now) {
    count_ = get(&lanes, now);
    if (reason.kind != ErrorKind::timed_out || lanes.unconfirmed_bytes() < kPacketBytes) return;
    ++count_;
    last_at_ = now;
  }
  // Returns the number of such timeouts in a row. `lanes` are those of the current connection, if there is one.
  uint32_t get(const PeerLanes* lanes, Instant now) const {
    const bool has_recovered = lanes != nullptr && lanes->confirmed_bytes() >= kPacketBytes;
    return !has_recovered && now - last_at_ < kMemory ? count_ : 0;
  }

 private:
  static constexpr uint64_t kPacketBytes = 1200;  // Every path carries less than this.
  static constexpr Duration kMemory = Duration::seconds(30);

  uint32_t count_ = 0;
  Instant last_at_;
};

}  // namespace conclave::env
