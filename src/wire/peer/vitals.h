// The report on its own health that a replica sends to each peer with env::kSendsVitals, at least twice a second.
#pragma once

#include <cstdint>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/result.h"
#include "base/time.h"
#include "wire/admin/conditions.h"

namespace conclave::wire::peer {

struct Vitals {
  static constexpr uint8_t kType = 144;
  admin::Ailment ailment = admin::Ailment::none;
  bool has_failed = false;  // The cell cannot count on the sender.
  bool may_vote = true;
  bool may_lead = true;
  bool serves_locks = true;
  Duration sync_time{0};                  // of the last sync, or of the current one if that has already taken longer
  uint64_t syncs = 0;                     // completed since the sender's start
  uint64_t state_bytes_max = UINT64_MAX;  // the largest state that its disk can hold; 0: its disk is full
  std::vector<ReplicaId> hears = {};      // the members whose messages reach the sender
  bool refuses_clients = false;           // It takes no new ones now. Only peers with env::kHearsRefusals read this.
  uint64_t keyspace_bytes = 0;  // in its memory, or 0 if it does not say. Only peers with env::kReadsFormat4 read this.
  uint64_t memory_limit = 0;    // of its state; it is sent only with keyspace_bytes
  friend bool operator==(const Vitals&, const Vitals&) = default;
};

Bytes encode(const Vitals& message);
// Errors: unsupported (version), corrupt (anything else that is not a whole message of the channel).
Result<Vitals> decode_vitals(BytesView frame);

}  // namespace conclave::wire::peer
