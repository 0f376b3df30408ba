// Bounds the handshakes that a proxy has in flight. The window grows while they finish promptly, and shrinks when they
// do not. The other clients wait at the proxy, where one that gives up costs the master nothing. Promptness is relative
// to the fastest handshake, because a distant master or client is not a busy one. Pure.
#pragma once

#include <algorithm>
#include <cstddef>
#include <optional>

#include "absl/container/btree_map.h"
#include "base/time.h"
#include "services/proxy/core/ports.h"

namespace conclave::proxy {

class HandshakeWindow {
 public:
  static constexpr size_t kMin = 32, kMax = 2'048;

  bool has_room() const { return sent_.size() < size_; }
  // REQUIRES: the IDs ascend.
  void begin(ClientId client, Instant now) { sent_.emplace(client, now); }
  void succeed(ClientId client, Instant now) {
    if (const auto sent = sent_.find(client); sent != sent_.end()) {
      fastest_ = std::min(now - sent->second, fastest_.value_or(now - sent->second));
    }
    end(client, now);
  }
  // Does nothing for a client that has no handshake in flight.
  void end(ClientId client, Instant now) {
    constexpr Duration kPrompt = Duration::millis(250);
    const auto sent = sent_.extract(client);
    if (sent.empty()) return;
    const Duration queued = now - sent.mapped() - fastest_.value_or(Duration());
    size_ = std::clamp(queued < kPrompt ? size_ + 1 : size_ - 1, kMin, kMax);
  }
  // Checking a password can take seconds, and must not keep all other clients out.
  void forget_slow_ones(Instant now) {
    while (!sent_.empty() && now - sent_.begin()->second > Duration::seconds(5)) end(sent_.begin()->first, now);
  }

 private:
  absl::btree_map<ClientId, Instant> sent_;
  std::optional<Duration> fastest_;
  size_t size_ = 2 * kMin;
};

}  // namespace conclave::proxy
