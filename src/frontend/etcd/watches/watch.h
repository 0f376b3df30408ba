// One watch, and the events that tell it of changes. Loop thread only.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "frontend/etcd/core/cell.h"
#include "frontend/etcd/watches/span_index.h"
#include "state/keys/read/change_search.h"
#include "wire/etcd/long_fields.h"

namespace conclave::frontend::etcd {

inline constexpr size_t kWatchMessageBytes = 256 << 10;

// The result of a search for the changes that a watch has missed.
struct Missed {
  explicit Missed(env::Memory& all) : memory(all, env::Use::watches) {}

  int64_t through = 0;                                     // the last revision that was searched
  std::optional<keys::ChangeSearch::Revisions> revisions;  // nothing: reading the history is cheaper
  env::Reservation memory;
};

struct Watch : SpanIndex::Node, std::enable_shared_from_this<Watch> {
  // `id` is the one in the request, or the one that was chosen for it.
  Watch(Call& its_call, api::WatchCreate request, uint64_t its_number);
  Watch(const Watch&) = delete;
  Watch& operator=(const Watch&) = delete;

  // By its filters; the range is the caller's business.
  bool wants(const keys::Version& change) const { return change.is_deletion() ? wants_deletions : wants_puts; }
  size_t bytes() const { return sizeof(Watch) + 64 + asked.key.size() + asked.range_end.size(); }

  bool is_throttled(const env::Clock& clock) const {
    return tenant != nullptr && tenant->events_must_wait(clock.now());
  }
  // The size at which the next revision goes into the next message. The tenant's calls wait for each message to be
  // paid for, so it takes a quarter of a second at most.
  size_t message_bytes() const {
    const uint64_t rate = tenant == nullptr ? 0 : tenant->traffic.per_second();
    return rate == 0 ? kWatchMessageBytes : std::min<uint64_t>(kWatchMessageBytes, rate / 4);
  }

  // The version that the event of a change has as its previous one, if any. That of a change at or before `compacted`
  // is left out.
  const keys::Version* previous_of(const keys::Version& change, int64_t compacted) const;
  // What a change adds to a message, about.
  size_t bytes_of(const keys::Version& change) const;

  Call& call;  // may be gone once the watch is removed
  const api::WatchCreate asked;
  const bool wants_puts;
  const bool wants_deletions;
  int64_t next = 0;                // revision: none before it is wanted any more
  uint64_t users_changes = 0;      // after which its permission was last checked
  bool is_level = false;           // it is in the index; otherwise it catches up
  bool is_pinned = false;          // it fell behind because of the amount of events, not because of its client
  bool has_heard = false;          // of anything, since progress was last reported
  std::vector<uint64_t> due;       // positions in the history, while they are distributed
  std::unique_ptr<Missed> missed;  // null: no search covers `next`
  tenants::Tenant* tenant = nullptr;
};

// Makes events, each of which is valid until the next one.
class EventReader {
 public:
  EventReader(const keys::Keyspace& keyspace, keys::Need need) : keyspace_(keyspace), need_(need) {}

  // `previous` may be null.
  api::EventView read(const keys::Version& change, const keys::Version* previous, Budget& budget);

 private:
  const keys::Keyspace& keyspace_;
  const keys::Need need_;
  Bytes value_, previous_value_;
};

}  // namespace conclave::frontend::etcd
