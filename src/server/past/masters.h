// The changes of the master that this replica saw, each with a sentence that says why. A replica knows best why it
// sought the lead itself; of others it knows what it noticed. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/ids.h"
#include "base/time.h"
#include "replica/replica_port.h"
#include "server/past/latest.h"

namespace conclave::server {

// How much the replica that tells of something knows of its reason.
enum class Knows : uint8_t {
  little,  // it heard of it
  part,    // it was the master before
  all,     // it is about itself
};

struct MasterChange {
  uint64_t n = 0;     // of everything that is kept here, in the order of time
  int64_t at_ms = 0;  // since 1970
  std::string ballot;
  ReplicaId from;  // 0: this replica knew of none
  ReplicaId to;
  std::string why;
  Knows knows = Knows::little;
  Duration silent{-1};       // for so long nothing could be written; negative: this replica cannot tell
  int64_t outage_at_ms = 0;  // when that outage began, or 0 if that is unknown
};

class MasterChanges {
 public:
  static constexpr size_t kMax = 100;

  MasterChanges(ReplicaId self, int64_t now_ms) : self_(self), changes_(kMax, now_ms) {}

  // Null: the master is the one that it was, or there is none now.
  MasterChange* on_role(const replica::RoleReport& report, Instant now, int64_t now_ms);
  // The first transaction of a new master is applied: writes go on. Null: that changes nothing here.
  MasterChange* on_new_epoch(Epoch epoch, Instant now);

  // What another replica tells of a change. Null: it knows no more of its reason or its duration than this one.
  MasterChange* learn(MasterChange change);

  const Latest<MasterChange>& changes() const { return changes_; }
  // Returns when the current outage began, if this replica has had a master and has none now.
  std::optional<int64_t> no_master_since_ms() const {
    return loss_ && master_ != ReplicaId() ? std::optional(loss_->since_ms) : std::nullopt;
  }

 private:
  struct Loss {
    Instant since;         // nothing could be written from then on, as far as is known here
    int64_t since_ms = 0;  // the same moment on the wall clock
    std::string reason;
    Duration silence{-1};
    bool handed_over = false;  // by a master that lives
    wire::admin::Ailment master_ailment = wire::admin::Ailment::none;
  };

  std::string why(ReplicaId to) const;

  const ReplicaId self_;
  Latest<MasterChange> changes_;
  ReplicaId master_;  // the last one known
  std::string ballot_;
  Epoch epoch_;
  std::optional<Loss> loss_;             // of it
  std::optional<Instant> silent_since_;  // until its first transaction
};

}  // namespace conclave::server
