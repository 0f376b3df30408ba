// Status and maintenance, as far as they have a meaning here. Loop thread only.
#pragma once

#include <optional>
#include <string_view>

#include "frontend/etcd/calls/long_answers.h"
#include "frontend/etcd/core/cell.h"

namespace conclave::frontend::etcd {

// Clients choose paths and features by it. Kubernetes relies on progress requests from 3.5.13 on, and kubeadm 1.34
// refuses a version below this one.
inline constexpr std::string_view kEtcdVersion = "3.5.24";
inline constexpr std::string_view kEtcdClusterVersion = "3.5.0";

class ClusterCalls {
 public:
  ClusterCalls(Cell& cell, LongAnswers& long_answers) : cell_(cell), long_answers_(long_answers) {}

  void status(const CallPtr& call) const;
  void alarm(const CallPtr& call, const api::AlarmRequest& request) const;
  void defragment(const CallPtr& call) const;
  void snapshot(const CallPtr& call);
  void hash_all(const CallPtr& call) { hash(call, {}); }
  void hash(const CallPtr& call, const api::RevisionRequest& request);
  void move_leader(const CallPtr& call, const api::MoveLeaderRequest& request);
  // Closes the keyspace for an import, or opens it again.
  void import_step(const CallPtr& call, const api::ImportStepRequest& request);
  // Says why Conclave does not have the call.
  void refuse(const CallPtr& call) const;

  // Puts of some size are refused now.
  bool is_full() const;
  uint64_t database_bytes() const;
  // Returns the value of database_bytes() at which is_full() holds, or nothing if the memory has no limit.
  std::optional<uint64_t> quota_bytes() const;

 private:
  void answer_status(const CallPtr& call) const;
  void wait_for_master(const CallPtr& call, ReplicaId target, Instant started);

  Cell& cell_;
  LongAnswers& long_answers_;
  Alive alive_;
};

}  // namespace conclave::frontend::etcd
