// The nodes that promised changes hold until they are decided (PrepareRequest). Each promise is a node of
// commit::kHeldDirectory, whose data is the request that will make the changes; this table follows from those nodes, as
// they will be once every proposed transaction is applied. Private to state/service. Loop thread only.
//
//   O3  Only its decision changes the nodes that a promise needs, so it can always be kept.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/work/budget.h"
#include "state/service/service_state.h"
#include "state/txn/transaction.h"

namespace conclave::state {

class HeldNodes {
 public:
  explicit HeldNodes(const ServiceState& state);
  // Reads the promises that the state had at construction, and returns true after the last one. Until then, the table
  // is incomplete and the tree must not change.
  bool read_some(Budget& budget);
  bool has_read_all() const { return unread_nodes_.empty(); }

  bool any() const { return !promises_.empty(); }
  // The node of a promise that has to be decided before the fact may be; null: none is in its way.
  const std::string* in_the_way_of(const FactBody& fact) const;
  // Promises begin and end with their nodes.
  void proposed(const Transaction& txn);
  // Takes the holds of a promise one change at a time, before its node is proposed. drop_ahead() releases them unless
  // the node was proposed.
  void hold_ahead(const std::string& node, const MultiRequest::Op& op) { hold(ahead_ = node, op); }
  void drop_ahead() { end(std::exchange(ahead_, {})); }

 private:
  // What a change needs of a node. Two that come to 3 or more exclude each other: who needs it to be there minds its
  // end alone, who reads it minds changes too, and so on.
  enum class Need : uint8_t { stays = 0, reads = 1, changes = 2, makes_or_deletes = 3 };
  struct Hold {
    std::string path;
    Need need;
    std::string_view node;  // of the promise: a key of promises_
    friend auto operator<=>(const Hold&, const Hold&) = default;
  };

  template <class Change, class Visit>
  static void visit_needs(const Change& change, Visit visit);
  void begin(const std::string& node, const Acl& acl, BytesView data);
  void hold(const std::string& node, const MultiRequest::Op& op);
  void end(const std::string& node);

  const ServiceState& state_;
  std::vector<std::string> unread_nodes_;
  std::vector<MultiRequest::Op> unread_changes_;  // of the last of those nodes
  std::string ahead_;
  std::set<Hold> holds_;
  std::map<std::string, std::vector<std::set<Hold>::iterator>, std::less<>> promises_;  // by node
};

// The node of the promise of this name.
std::string held_node(std::string_view name);
// Its data, and the request that will make these changes.
Bytes encode_promise(MultiRequest changes);
Result<Request> decode_promise(BytesView data);

}  // namespace conclave::state
