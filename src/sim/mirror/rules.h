// The rules `order`, `writer` and `kept` of trial.h. They read the states of both cells themselves, and of the mirror
// only its record.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "services/mirror/core/record.h"
#include "sim/cluster/findings.h"
#include "state/service/service.h"

namespace conclave::sim::mirror {

inline constexpr std::string_view kOriginal = "/global";
inline constexpr std::string_view kCopy = "/copies/global";

struct Node {
  std::string data;
  std::string readers;
  friend bool operator==(const Node&, const Node&) = default;
};
// Without ephemeral nodes, by the path below the top, which is "".
using Subtree = std::map<std::string, Node>;

Subtree subtree_of(const state::Service& state, std::string_view top);

class Rules {
 public:
  // `may_be_partial`: some changes take several requests.
  Rules(Findings& findings, bool may_be_partial) : findings_(findings), may_be_partial_(may_be_partial) {}

  // Each returns whether the subtree, or the record, is other than before.
  bool see_source(const state::Service& state);
  bool see_target(const state::Service& state, const state::Applied* applied);
  // The source goes on from the state after `saved`.
  void note_restore(Zxid saved);
  void note_acceptance() { is_accepted_ = true; }

  const Subtree& source() const { return *source_; }
  const Subtree& copy() const { return copy_; }
  const conclave::mirror::Record& record() const { return record_; }
  uint64_t states() const { return states_; }

 private:
  void check_writer(const state::Applied& applied);
  void check_partial(const Subtree& copy);
  void check_whole(const Subtree& copy, Zxid zxid);

  Findings& findings_;
  const bool may_be_partial_;
  std::map<Zxid, std::shared_ptr<const Subtree>> history_;  // of the source, after each of its transactions
  std::shared_ptr<const Subtree> source_ = std::make_shared<Subtree>();
  std::set<std::pair<std::string, std::string>> values_;  // that a path ever had
  Zxid saved_;
  Zxid lost_until_;  // what is after `saved_` and no later than this was lost in a restore
  bool is_accepted_ = false;

  Zxid target_zxid_;
  Subtree copy_;
  conclave::mirror::Record record_;
  Zxid shown_;  // by the last record that was not partial
  SessionId writer_;
  uint64_t states_ = 0;
};

}  // namespace conclave::sim::mirror
