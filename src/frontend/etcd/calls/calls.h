// Takes calls from the connections: reads their requests, and hands each to the part that answers it. Loop thread only.
#pragma once

#include <cstdint>
#include <string_view>

#include "frontend/etcd/calls/auth_calls.h"
#include "frontend/etcd/calls/cluster_calls.h"
#include "frontend/etcd/calls/kv_calls.h"
#include "frontend/etcd/calls/lease_calls.h"
#include "frontend/etcd/calls/lock_calls.h"
#include "frontend/etcd/calls/throttle.h"
#include "frontend/etcd/core/tokens.h"
#include "frontend/etcd/members/member_calls.h"
#include "frontend/etcd/watches/watches.h"

namespace conclave::frontend::etcd {

// Where the calls of a connection come from.
struct Origin {
  std::string address;
  std::string user;  // that its certificate names, if any
};

class Calls {
 public:
  Calls(Cell& cell, Watches& watches) : cell_(cell), watches_(watches) {}

  // Fills in the address, the caller and the time. A token takes precedence over a certificate.
  CallPtr begin(Carrier& carrier, Call::Start start, const Origin& origin, std::string_view token);
  // These four may end the call from inside. The carrier calls the first one once it knows the call.
  void on_begun(Call& call) const;
  // `request` is valid during the call only.
  void on_request(const CallPtr& call, BytesView request);
  // No more come.
  void on_last_request(const CallPtr& call);
  // The call has ended, by either side. Not from inside a function of the Carrier.
  void on_ended(const Call& call);

  const Alive& alive() const { return alive_; }
  Cell& cell() const { return cell_; }
  bool is_full() const { return cluster_.is_full(); }
  const ClusterCalls& cluster() const { return cluster_; }
  MemberCalls& members() { return members_; }
  size_t long_answers() const { return long_answers_.size(); }
  uint64_t requests() const { return requests_; }

 private:
  // Reads the request and passes it to the handler, as the row of the method says (wire/etcd/method_table.h).
  template <class Request, api::Cost kCost, auto kHandler, class Part>
  void serve(Part& part, const CallPtr& call, BytesView request);
  void dispatch(const CallPtr& call, BytesView request);

  Cell& cell_;
  Watches& watches_;
  LongAnswers long_answers_{cell_};
  KvCalls kv_{cell_, long_answers_};
  LeaseCalls leases_{cell_, long_answers_};
  ClusterCalls cluster_{cell_, long_answers_};
  MemberCalls members_{cell_};
  AuthCalls auth_{cell_};
  LockCalls locks_{{cell_, kv_, leases_, watches_}};
  Throttle throttle_{cell_};
  TokenRenewals tokens_{cell_.settings().token_lifetime};
  uint64_t requests_ = 0;
  Alive alive_;
};

}  // namespace conclave::frontend::etcd
