// Draws the requests of one client of the etcd v3 API. It looks at the model, so that compares hold as often as not,
// and revisions lie at the mark, at the end of the history and next to them. Pure.
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "base/random.h"
#include "sim/check/keys/model.h"
#include "sim/cluster/plan/plan.h"
#include "wire/etcd/messages.h"

namespace conclave::sim::etcd {

class Requests {
 public:
  Requests(const Plan& plan, uint32_t client, Random& random, const check::etcd::Model& model)
      : plan_(plan), client_(client), random_(random), model_(model) {}

  // `leases`: that puts may name.
  keys::PutRequest put(const std::vector<int64_t>& leases);
  keys::RangeRequest range();
  keys::DeleteRequest deletion();
  keys::TxnRequest txn(const std::vector<int64_t>& leases, int depth = 0);
  wire::etcd::WatchCreate watch();
  int64_t revision();
  // Never given before, to any client.
  int64_t unique_number() { return (int64_t{client_} + 1) * 1'000'000 + ++last_number_; }

 private:
  bool one_in(uint64_t n) { return random_.chance(1, n); }
  int64_t below(int64_t bound) { return static_cast<int64_t>(random_.below(static_cast<uint64_t>(bound))); }
  Bytes key();
  keys::TxnRequest bulk(const std::vector<int64_t>& leases);
  // Key and range_end.
  std::pair<Bytes, Bytes> span();
  keys::Compare compare();
  keys::Operation operation(const std::vector<int64_t>& leases, int depth);

  const Plan& plan_;
  const uint32_t client_;
  Random& random_;
  const check::etcd::Model& model_;
  int64_t last_number_ = 0;
  Bytes last_put_;
};

}  // namespace conclave::sim::etcd
