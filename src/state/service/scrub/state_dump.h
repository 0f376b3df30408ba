// A state that is wrong as text, for a person to examine: lines of JSON (docs/operate/digests.md). Afterwards it tells
// in which nodes the right state differs. Passwords of sessions and the secret of the cell are left out. Loop thread
// only.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "base/bytes.h"
#include "state/service/service.h"

namespace conclave::state {

struct Node;
struct ServiceState;

class StateDump {
 public:
  explicit StateDump(Service& service);

  uint64_t memory_bytes() const { return digests_.capacity() * (sizeof(uint64_t) + 1); }
  // About the size of the text.
  uint64_t bytes() const;
  // Appends about `size_hint` bytes; false when the text is complete. REQUIRES: the state is as it was at the start.
  bool next(size_t size_hint, Bytes* out);

  struct Differences {
    uint64_t count = 0;
    std::vector<std::string> paths;  // the first of them
    std::optional<Node*> next = {};  // where the search continues
  };
  // The nodes that the service has now, and that the text has otherwise or lacks although they were not written since.
  // A change of an ACL leaves no zxid, so it counts as a difference. REQUIRES: the text is complete.
  Differences differences(size_t paths_max) const;
  // The same in slices, between which the state must not change. Returns true at the end.
  bool find_differences(size_t paths_max, Budget& budget, Differences* found) const;

 private:
  void add_node(const Node& node, std::string_view path, Bytes* out);
  // False: that was the last of them.
  bool add_keys(size_t end, Bytes* out);
  bool add_tables(size_t end, Bytes* out);

  const ServiceState& state_;
  const Zxid zxid_;
  Node* turn_;
  std::optional<Bytes> key_turn_ = Bytes();  // nothing: the keys are written
  std::optional<SessionId> last_session_;
  std::string last_lock_;
  absl::flat_hash_set<uint64_t> digests_;  // both of each node in the text, if it was intact; never iterated
};

}  // namespace conclave::state
