// etcd's Lock and Election services. They keep no state of their own: each contender has a key below "NAME/" with its
// lease, and the oldest key wins. So they work together with the recipes of etcdctl and the Go client. Loop thread
// only.
//
// Invariants:
//   L1  Success is reported only after a linearizable read has shown the caller's key as the oldest one.
//   L2  The key of a waiter whose call has ended is deleted only while an older key exists. The client may have
//       repeated its call at another replica, and must not lose the lock that it has been granted there.
//   L3  A call that inherits the key of an earlier call queues again if that key is deleted: the earlier call may
//       still be withdrawing it.
//   L4  A contender may wait for any older key. To find the nearest one takes a search of the whole queue, so it first
//       tries the key of the nearest contender at this replica.
#pragma once

#include <map>
#include <memory>
#include <unordered_map>

#include "frontend/etcd/calls/agent.h"

namespace conclave::frontend::etcd {

class LockCalls {
 public:
  explicit LockCalls(Agent::Services services);
  ~LockCalls();

  // Lock and Campaign.
  void acquire(const CallPtr& call, api::CampaignRequest request);
  void unlock(const CallPtr& call, api::UnlockRequest request);
  // Proclaim and Resign.
  void change_as_leader(const CallPtr& call, api::ProclaimRequest request);
  // Leader and Observe.
  void show_leader(const CallPtr& call, const api::LeaderRequest& request);
  void on_ended(const Call& call);

 private:
  struct Recipe;
  using Txn = std::expected<keys::TxnResponse, api::Status>;
  // By the name of the lock and the creation revision of the key, which is 0 until the key exists.
  using Contenders = std::multimap<std::pair<BytesView, int64_t>, const Recipe*>;

  Recipe& begin(const CallPtr& call, const Bytes& name);
  // Ends the call, and destroys the recipe.
  void end(Recipe& recipe, const api::Status& status = {});
  void retry_or_end(Recipe& recipe, const api::Status& status, void (LockCalls::*step)(Recipe&));

  void enqueue(Recipe& recipe);
  void replace_value(Recipe& recipe);
  void check_queue(Recipe& recipe);
  void search_queue(Recipe& recipe);
  void set_place(Recipe& recipe, int64_t revision);
  void leave_place(Recipe& recipe);
  void on_queue(Recipe& recipe, const keys::TxnResponse& response);
  void withdraw(Recipe& recipe, const api::Status& status);

  void find_leader(Recipe& recipe);
  void await_leader(Recipe& recipe, int64_t from);
  void follow_leader(Recipe& recipe, const keys::KeyValue& leader, int64_t revision);

  const Agent::Services services_;
  Contenders contenders_;
  std::unordered_map<const Call*, std::unique_ptr<Recipe>> recipes_;  // never iterated
};

}  // namespace conclave::frontend::etcd
