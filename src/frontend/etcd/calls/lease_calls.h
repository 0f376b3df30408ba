// Leases. All of these calls go to the master, which alone keeps their time. Loop thread only.
#pragma once

#include "frontend/etcd/core/cell.h"

namespace conclave::frontend::etcd {

class LeaseCalls {
 public:
  explicit LeaseCalls(Cell& cell) : cell_(cell) {}

  void grant(const CallPtr& call, const api::LeaseGrantRequest& request);
  void revoke(const CallPtr& call, const api::LeaseId& request);
  // One request of the stream. A lease that is not there is no error: its response has no TTL.
  void keep_alive(const CallPtr& call, const api::LeaseId& request);
  // Ends the stream if it has all its requests, and these their responses.
  static void end_if_answered(Call& call);
  void time_to_live(const CallPtr& call, const api::TimeToLiveRequest& request);
  void list(const CallPtr& call);

 private:
  // False: the call has ended, since its caller may not read all of them, or they are too many.
  bool add_keys(Call& call, api::TimeToLiveResponse* response) const;

  Cell& cell_;
};

}  // namespace conclave::frontend::etcd
