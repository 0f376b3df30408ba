// By how much the proposed transactions and the one in the making change the size of the state, and whether that passes
// a limit. Private to state/service. Loop thread only.
//
//   G1  A transaction that makes neither the state nor a subtree with a limit larger is never refused.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "state/service/service_state.h"
#include "state/txn/transaction.h"

namespace conclave::state {

class Growth {
 public:
  explicit Growth(const ServiceState& state) : state_(state) {}

  // --- the transaction in the making
  // `nodes` more nodes at `path`, and `data_bytes` more of data; fewer if negative.
  void add(std::string_view path, int64_t data_bytes, int64_t nodes) {
    const int64_t bytes = SubtreeMeter::bytes_of(path, data_bytes, nodes);
    making_.bytes += bytes;
    if (const SubtreeMeter::Account* const account = state_.meter.covering(path)) add_to(account->limit.name, bytes);
  }
  // A list of rights; the first lock of a node.
  void add(const Acl& acl);
  void add_lock(std::string_view path) { making_.bytes += static_cast<int64_t>(LockTable::memory_bytes_of(path)); }
  void add_keys(uint64_t bytes) { making_.bytes += static_cast<int64_t>(bytes); }

  // What a request to the keyspace may add.
  uint64_t room_for_keys(uint64_t state_bytes_max) const {
    const uint64_t proposed = proposed_bytes_ > 0 ? static_cast<uint64_t>(proposed_bytes_) : 0;
    return keys::room_in(state_.counted_sizes(), proposed, state_bytes_max);
  }
  // The limit that it passes: the name of a SubtreeLimit, or an empty one for `state_bytes_max`. Nothing: it fits.
  std::optional<std::string> limit_passed(uint64_t state_bytes_max) const;

  void commit(Zxid zxid);
  void rollback() { making_ = {}; }
  // Everything up to `zxid` is applied.
  void drop_through(Zxid zxid);

 private:
  // By name, since the limits may be replaced meanwhile.
  struct Share {
    std::string name;
    int64_t bytes = 0;
  };
  struct Change {
    Zxid zxid;
    int64_t bytes = 0;
    std::vector<Share> shares;
  };

  void add_to(const std::string& name, int64_t bytes);

  const ServiceState& state_;
  Change making_;
  std::deque<Change> proposed_;
  int64_t proposed_bytes_ = 0;
  std::map<std::string, int64_t, std::less<>> proposed_shares_;
};

// Returns whether it needs disk space for data, even if the state does not grow.
bool writes_data(const Transaction& txn);

}  // namespace conclave::state
