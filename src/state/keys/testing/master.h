// For tests and fuzzers: a keyspace with its planner, short spellings of requests, and random ones. Needs no test
// framework.
#pragma once

#include <deque>
#include <functional>
#include <string>
#include <utility>

#include "base/assert.h"
#include "base/overloaded.h"
#include "state/keys/planner/planner.h"
#include "state/keys/read/reader.h"
#include "state/keys/snapshot/cursor.h"
#include "state/keys/snapshot/loader.h"

namespace conclave::keys::testing {

template <class... Requests>
TxnRequest txn(Requests... requests) {
  return {.compare = {}, .success = {Operation{std::move(requests)}...}, .failure = {}};
}
inline PutRequest put(Bytes key, Bytes value = "v", int64_t lease = 0) {
  return {.key = std::move(key), .value = std::move(value), .lease = lease};
}
inline RangeRequest all_keys(int64_t revision = 0) {
  return {.key = Bytes(Span::kToTheEnd), .range_end = Bytes(Span::kToTheEnd), .revision = revision};
}

// The response with all fields filled in, made in slices of `slice` nanoseconds with a call of `between` before each.
// Errors: as respond(), and not_open if the pin is lost.
inline std::expected<TxnResponse, Code> whole_response(
    const Keyspace& keyspace, const TxnRequest& request, const Verdict& verdict, int64_t slice = INT64_MAX,
    absl::FunctionRef<void()> between = [] {}) {
  Budget budget(slice);
  auto response = respond(keyspace, request, verdict, static_cast<size_t>(slice), budget);
  if (!response) return std::unexpected(response.error());
  for (auto next = response->selections.begin(); next != response->selections.end();) {
    between();
    if (!response->pin.holds()) return std::unexpected(Code::not_open);
    budget = Budget(slice);
    const auto is_ready = response->prepare(budget);
    if (!is_ready) return std::unexpected(is_ready.error());
    const auto add = [&](const Entry& entry) {
      std::visit(Overloaded{[&](std::vector<KeyValue>* list) { list->push_back(entry.copy()); },
                            [&](std::optional<KeyValue>* one) { *one = entry.copy(); }},
                 (*next)->field());
    };
    if (*is_ready && (*next)->read(Need::value, budget, add)) ++next;
  }
  return std::move(response->message);
}

class Master {
 public:
  // `lag` facts stay proposed and not applied.
  explicit Master(size_t lag = 0) : lag_(lag) { run(AnnounceRequest{1, "http://a:1"}); }

  // The verdict of a refusal, or of the last fact that was applied.
  Verdict run(Request::Body body, const Caller& caller = Caller::cell()) {
    const auto request = decode_request(encode(Request{caller, std::move(body)}));
    if (!request) return {.code = Code::malformed};
    Budget budget(slice);
    auto plan = planner_.plan(*request, {.stamp = ++stamp_, .room = room, .budget = &budget, .quotas = &quotas});
    for (; planner_.is_unfinished(); ++slices) {
      if (!proposed_.empty()) apply_slice();
      budget = Budget(slice);
      plan = planner_.plan(*request,
                           {.stamp = stamp_, .room = room, .budget = &budget, .continues = true, .quotas = &quotas});
    }
    said = plan ? Bytes(plan->fact) : encode(plan.error());
    if (!plan) return plan.error();
    proposed_.emplace_back(stamp_, plan->fact);
    while (proposed_.size() > lag_) apply_slice();
    if (slice != INT64_MAX && !proposed_.empty()) apply_slice();
    return verdict_;
  }
  void apply_all() {
    while (!proposed_.empty()) apply_slice();
  }
  // REQUIRES: no lag.
  std::expected<TxnResponse, Code> ask(const TxnRequest& request, const Caller& caller = Caller::cell()) {
    const Verdict verdict = run(request, caller);
    if (verdict.code != Code::ok) return std::unexpected(verdict.code);
    return whole_response(keyspace, request, verdict);
  }

  Keyspace keyspace;
  Quotas quotas;
  uint64_t room = UINT64_MAX;
  int64_t slice = INT64_MAX;              // the budget for planning and applying
  size_t slices = 0;                      // that were not the last one
  std::function<void()> between = [] {};  // two slices of a fact
  Bytes said;                             // of the last request: the bytes of its fact, or of its verdict

 private:
  void apply_slice() {
    const auto fact = decode_fact(proposed_.front().second);
    CONCLAVE_ASSERT(fact.has_value());
    Budget budget(slice);
    const auto verdict = keyspace.apply(*fact, budget);
    if (!verdict) return ++slices, between();
    verdict_ = *verdict;
    planner_.on_applied(proposed_.front().first);
    proposed_.pop_front();
  }

  const size_t lag_;
  Planner planner_{keyspace};
  std::deque<std::pair<uint64_t, Bytes>> proposed_;
  uint64_t stamp_ = 0;
  Verdict verdict_;
};

inline Bytes snapshot_of(Keyspace& keyspace, Measure measure = Measure::packed) {
  Bytes bytes;
  for (Cursor cursor(keyspace, measure); cursor.next(100, &bytes);) {
  }
  return bytes;
}

inline Result<> load(Keyspace& keyspace, BytesView bytes) {
  Loader loader(keyspace);
  auto fed = loader.feed(bytes);
  return fed ? loader.finish() : fed;
}

// Requests over a few keys and leases. `Choices` has below(n).
template <class Choices>
class Draw {
 public:
  explicit Draw(Choices& choices) : choices_(choices) {}

  // `revision`: about the present one.
  Request::Body request(int64_t revision) {
    revision_ = revision;
    const int64_t kind = below(40);
    if (kind < 26) return transaction(0);
    if (kind < 30) return GrantRequest{lease(), 5};
    if (kind < 33) return RevokeRequest{lease()};
    if (kind < 35) return CompactRequest{near_revision()};
    if (kind == 35) return RenewRequest{lease()};
    if (kind == 36) return txn(DeleteRequest{Bytes(Span::kToTheEnd), Bytes(Span::kToTheEnd)});
    if (kind == 37) return ImportRequest{revision + below(2), {{key(), 1, 2, 1, "imported", below(2)}}};
    if (kind == 38)
      return UsersChange{static_cast<UsersChange::Kind>(below(11)), name(), name(), "hash", {.key = key()}};
    return ListLeasesRequest{};
  }

 private:
  int64_t below(size_t bound) { return static_cast<int64_t>(choices_.below(bound)); }
  Bytes key() { return Bytes(1, static_cast<char>('a' + below(8))); }
  Bytes end() { return below(3) == 0 ? key() : ""; }
  std::string name() { return below(2) == 0 ? "root" : "ann"; }
  int64_t lease() { return 1 + below(3); }
  int64_t near_revision() { return revision_ - below(12); }

  Operation operation(int depth) {
    const int64_t kind = below(depth < 2 ? 8 : 7);
    if (kind < 4)
      return {PutRequest{key(), kind == 0 ? "" : key(), kind == 1 ? lease() : 0, true, kind == 0,
                         kind == 2 && below(2) == 0}};
    if (kind == 4) return {DeleteRequest{key(), end(), true}};
    if (kind < 7) return {RangeRequest{.key = key(), .range_end = end(), .revision = kind == 5 ? 0 : near_revision()}};
    return {transaction(depth + 1)};
  }
  TxnRequest transaction(int depth) {
    TxnRequest made;
    if (below(2) == 0) {
      made.compare.push_back({static_cast<CompareResult>(below(4)), static_cast<CompareTarget>(below(5)), key(),
                              below(3), near_revision(), near_revision(), key(), lease(), end()});
      made.failure.push_back(operation(depth));
    }
    for (int64_t count = 1 + below(2); count > 0; --count) made.success.push_back(operation(depth));
    return made;
  }

  Choices& choices_;
  int64_t revision_ = 1;
};

}  // namespace conclave::keys::testing
