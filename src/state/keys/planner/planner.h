// The master's part of the keyspace: turns requests into facts, for one mastership. A request that is refused or
// changes nothing gets its verdict at once, and takes neither an entry of the log nor a revision. Loop thread only; no
// clock.
#pragma once

#include <cstdint>
#include <expected>
#include <limits>

#include "absl/container/btree_set.h"
#include "state/keys/fact.h"
#include "state/keys/lease_clock.h"
#include "state/keys/planner/overlay.h"
#include "state/keys/quotas/ledger.h"

namespace conclave::keys {

class Planner {
 public:
  // So far the revision leaps at a restore.
  static constexpr int64_t kRestoreLeap = 1'000'000'000;

  struct Context {
    uint64_t stamp = 0;                                    // of the fact, if there is one; higher than those before
    uint64_t room = std::numeric_limits<uint64_t>::max();  // bytes that puts and leases may add
    LeaseClock* clock = nullptr;                           // null: no time passes
    Budget* budget = nullptr;                              // null: it is unlimited
    bool continues = false;                                // the request is the one that was unfinished
    const Quotas* quotas = nullptr;                        // null if no quotas apply
  };
  struct Plan {
    BytesView fact;      // valid until the next plan
    uint64_t bytes = 0;  // of memory that it will take
  };

  explicit Planner(const Keyspace& keyspace);

  // A fact counts for later plans from now on, and must be proposed.
  std::expected<Plan, Verdict> plan(const Request& request, const Context& context);
  // The budget was not enough for the last request, whose verdict means nothing. It must be planned again, and before
  // that no other request that changes keys, leases or users.
  bool is_unfinished() const { return is_unfinished_; }
  // The name of the quota for which the last request was refused. Empty: it was not.
  std::string_view exceeded_quota() const { return exceeded_quota_; }
  // Renews a lease that has no checkpoint and no unapplied fact, and returns its TTL. Otherwise it returns 0.
  int64_t renew_settled(int64_t lease, LeaseClock& clock) const;
  // The facts up to this one are applied.
  void on_applied(uint64_t stamp) {
    overlay_.drop_through(stamp);
    ledger_.drop_through(stamp);
  }

 private:
  using Planned = std::expected<Fact, Verdict>;

  Planned plan(const TxnRequest& txn);
  Planned plan(const CompactRequest& compact);
  Planned plan(const GrantRequest& grant);
  Planned plan(const RevokeRequest& revoke);
  Planned plan(const RenewRequest& renew);
  Planned plan(const TimeLeftRequest& asked);
  Planned plan(const ListLeasesRequest& asked);
  Planned plan(const UsersChange& change);
  Planned plan(const AnnounceRequest& announce);
  Planned plan(const ImportRequest& import);
  Planned plan(const RestoreRequest& restore);
  Planned plan(const CheckpointRequest& asked);
  Fact continue_at(int64_t revision);

  // Whether the steps change anything, if they are possible. Adds to bytes_.
  std::expected<bool, Code> try_out(const Course& course);
  // Adds what a put adds to its key to `*growth`, if the key has a quota.
  void note_growth(BytesView key, size_t value_size, QuotaLedger::Growth* growth) const;
  // Returns false, and charges nothing, if a quota would be exceeded.
  bool charge(const QuotaLedger::Growth& growth);
  PutFact carry_out(const PutRequest& put);
  // Errors: permission_denied, too_much_work.
  Code check_keys_of(int64_t lease);
  bool is_root() const { return overlay_.users().is_root(*caller_); }
  std::unexpected<Verdict> refuse(Code code) const;

  const Keyspace& keyspace_;
  Overlay overlay_;
  QuotaLedger ledger_{keyspace_};
  absl::btree_set<int64_t> checkpointed_;  // the leases that have a checkpoint, once all facts are applied
  bool open_;
  bool is_sealed_;  // for a rollback to etcd (closure.h)
  std::optional<Searches> unfinished_;
  // Of the request at hand.
  const Caller* caller_ = nullptr;
  Context context_;
  Searches* searches_ = nullptr;
  bool is_unfinished_ = false;
  uint64_t bytes_ = 0;
  std::string_view exceeded_quota_;
  Bytes branches_;
  Bytes fact_;
};

}  // namespace conclave::keys
