// State shared by the parts of the machine, and the output of the current step.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "base/random.h"
#include "base/time.h"
#include "gossip/config.h"
#include "gossip/message.h"
#include "gossip/table.h"

namespace conclave::gossip {

struct Output {
  std::vector<Packet> packets;    // to send, each as one datagram
  std::vector<MemberId> changed;  // members whose life or values are others now than before, here. May name one twice
  bool forgot_all = false;        // This member was away for too long, and has dropped what it knew of the others.
};

struct State {
  Config config;
  Table table;
  Random random;
  Instant now;
  Output output;

  // Some time from now on, so that not everybody does the same at once.
  Instant within(Duration time) {
    if (time <= Duration{0}) return now;
    return now + Duration{static_cast<int64_t>(random.below(static_cast<uint64_t>(time.us)))};
  }
  void send(std::string address, Message message) {
    if (address.ends_with(kDismissed)) address.resize(address.size() - kDismissed.size());
    output.packets.push_back({.from = config.self, .address = std::move(address), .message = std::move(message)});
  }
};

// Whether something that is done `every` so often is due. `at`: when next.
inline bool due(Instant& at, Duration every, Instant now) {
  if (every == Duration{0} || now < at) return false;
  at = at + every;
  if (at <= now) at = now + every;
  return true;
}

}  // namespace conclave::gossip
