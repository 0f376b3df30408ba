// What the parts of every engine share: who it is, what time it is, who takes part in the cell, and the output under
// way. An engine adds its log and what it must remember; its parts hold a reference to that, and keep their own state
// to themselves. Pure.
#pragma once

#include <algorithm>
#include <memory>
#include <string_view>

#include "base/random.h"
#include "consensus/api/engine.h"
#include "consensus/parts/distance.h"
#include "consensus/parts/memberships.h"
#include "consensus/parts/outbox.h"
#include "consensus/parts/patience.h"

namespace conclave::consensus {

struct EngineState {
  const char* const name;                             // of the engine, in log lines
  const std::shared_ptr<const Config> shared_config;  // by all copies
  const Config& config = *shared_config;
  Random random;
  Instant now;
  Distance distance;
  Patience patience;
  Memberships memberships;
  Index given;  // committed and given out up to here
  Outbox outbox;
  ReplicaSet backlogged;    // Entries wait for the links to these peers (LinkBacklog).
  const char* reason = "";  // of the role change under way, if any
  Duration silence{-1};     // of the master, if that is the reason

  // How far the log is committed.
  virtual Index committed() const = 0;
  // Is self a voter, and one that may be counted on?
  virtual bool voter() const = 0;

  const Quorum& quorum() const { return memberships.quorum(); }
  bool has_backlog(ReplicaId peer) const { return backlogged.test(peer.value); }
  // Every other voter.
  template <class Visit>
  void for_each_voter(Visit visit) const {
    for (const ReplicaId id : quorum().voters()) {
      if (id != config.self) visit(id);
    }
  }
  // Uniform in [low, high].
  Duration random_between(Duration low, Duration high) {
    return Duration::micros(static_cast<int64_t>(
        random.between(static_cast<uint64_t>(low.us), static_cast<uint64_t>(std::max(low.us, high.us)))));
  }
  void log_drop(ReplicaId from, std::string_view what) const;

 protected:
  EngineState(const char* engine, Config configuration, const Recovered& recovered);
  EngineState(const EngineState&) = default;
  ~EngineState() = default;

  void fold(StateFold& fold) const;
};

}  // namespace conclave::consensus
