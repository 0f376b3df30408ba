// Copies leases with their IDs and TTLs, and keeps the copies alive as long as it lives.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <span>
#include <utility>

#include "admin/etcd/store.h"

namespace conclave::cli::etcd_import {

Outcome<std::set<int64_t>> list_leases(Store& store);

class Leases {
 public:
  // `cell`: null in a dry run.
  Leases(Store& source, Store* cell) : source_(source), cell_(cell) {}
  ~Leases();
  Leases(const Leases&) = delete;
  Leases& operator=(const Leases&) = delete;

  // Passes over those that it has met before, and those that have ended in the source.
  Outcome<> copy(const std::set<int64_t>& ids);
  // REQUIRES: copy() has met it.
  bool is_copied(int64_t id) const { return ttls_.at(id) > 0; }
  // The TTL of each copy, in seconds.
  std::map<int64_t, int64_t> copies() const;
  // Ends a copy, with its keys.
  Outcome<> revoke(int64_t id);
  // Gives each copy its whole TTL once more. Fails if one has ended.
  Outcome<> renew_and_check();

 private:
  Outcome<> copy_some(std::span<const api::TimeToLiveRequest> asked);
  Outcome<> grant(std::span<const api::LeaseGrantRequest> grants);
  Outcome<> end_in_cell(int64_t id);
  void renew_due();

  Store& source_;
  Store* const cell_;
  std::map<int64_t, int64_t> ttls_;            // 0: it has ended
  std::set<std::pair<Instant, int64_t>> due_;  // for renewal
  std::unique_ptr<http::Call> renewal_;        // under way
  size_t turn_ = 0;
  env::TimerId timer_ = 0;
};

}  // namespace conclave::cli::etcd_import
