// Leases. These calls go to the master, which alone keeps their time; only long lists are read locally. Loop thread
// only.
#pragma once

#include <deque>
#include <map>
#include <memory>

#include "frontend/etcd/calls/long_answers.h"
#include "frontend/etcd/core/cell.h"

namespace conclave::frontend::etcd {

class LeaseCalls {
 public:
  LeaseCalls(Cell& cell, LongAnswers& long_answers) : cell_(cell), long_answers_(long_answers) {}

  void grant(const CallPtr& call, const api::LeaseGrantRequest& request);
  void revoke(const CallPtr& call, const api::LeaseId& request);
  // One request of the stream. A lease that is not there is no error: its response has no TTL. Many clients never
  // reopen the stream, so the request waits for a master until the request timeout. Responses keep their order, unless
  // a request is slow because it waits behind large writes. That one is also sent in a way that overtakes them.
  void keep_alive(const CallPtr& call, const api::LeaseId& request);
  // Ends the stream if it has all its requests, and these their responses.
  static void end_if_answered(Call& call);
  void time_to_live(const CallPtr& call, const api::TimeToLiveRequest& request);
  void list(const CallPtr& call);

 private:
  struct Renewal {
    CallPtr call;
    int64_t lease;
    uint64_t number;
    Instant deadline;
    bool is_answered = false;
  };
  struct Submitted {
    Instant is_slow_at;
    std::weak_ptr<Renewal> renewal;
  };

  void renew(Renewal renewal);
  static void respond(Renewal& renewal, const api::LeaseResponse& response);
  void check_for_slow_renewals_soon();
  void expedite_slow_renewals();
  void postpone(Renewal renewal);
  void retry_after(Duration pause);
  void retry_postponed();
  void reply_with_keys(const CallPtr& call, api::TimeToLiveResponse response);
  void list_by_id(const CallPtr& call);

  Cell& cell_;
  LongAnswers& long_answers_;
  std::map<uint64_t, Renewal> postponed_;  // The key is the number, so they are in order of arrival.
  uint64_t renewals_ = 0;
  bool is_retry_scheduled_ = false;
  std::deque<Submitted> submitted_;  // The oldest comes first.
  bool is_check_scheduled_ = false;
  Instant expedited_until_{0};  // Only one batch is expedited at a time.
  Alive alive_;
};

}  // namespace conclave::frontend::etcd
