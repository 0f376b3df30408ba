#include "frontend/etcd/calls/lease_calls.h"

#include <deque>
#include <fmt/format.h>
#include <memory>
#include <optional>
#include <utility>

#include "state/keys/read/lease_walk.h"

namespace conclave::frontend::etcd {
namespace {

constexpr size_t kSortedLeasesMax = 1000;  // the master sorts a list by expiry in one step
constexpr Duration kRenewalRetryPause = Duration::millis(50);
constexpr size_t kRenewalRetriesPerTurn = 256;
constexpr Duration kSlowRenewal = Duration::millis(300);
constexpr Duration kSlowRenewalCheckInterval = Duration::millis(100);
constexpr Duration kExpeditedTimeout = Duration::seconds(1);
constexpr size_t kExpeditedMax = 1024;

bool is_about_no_lease(const Cell::Answer& answer) {
  return answer && answer->code == keys::Code::lease_not_found;
}

// The keys of a lease. One that joins or leaves the lease while they are collected may be listed or not.
struct LeaseKeys {
  std::expected<bool, keys::Code> collect(const keys::Keyspace& keyspace, const keys::Caller& caller, Budget& budget) {
    const keys::Users& users = keyspace.users();
    if (const keys::Code code = users.admit(caller); code != keys::Code::ok) return std::unexpected(code);
    const auto lease = keyspace.leases().find(response.id);
    if (lease == keyspace.leases().end()) {
      response.ttl = -1;
      response.granted_ttl = 0;
      found.clear();
      return true;
    }
    const keys::Index& all = lease->second.keys;
    for (auto key = found.empty() ? all.begin() : all.upper_bound(found.back()->name()); key != all.end(); ++key) {
      if (budget.is_spent()) return false;
      budget.spend(cost::kItem);
      const bool may_read = users.permits(caller, keys::Access::read, {(*key)->name(), {}});
      if (!may_read) return std::unexpected(keys::Code::permission_denied);
      found.push_back(*key);
    }
    return true;
  }

  bool read(Budget& budget, LongMessage& message) {
    while (next < found.size()) {
      if (budget.is_spent()) return false;
      message.add(found[next++]->name(), budget);
    }
    next = 0;
    return true;
  }

  api::TimeToLiveResponse response;
  std::deque<const keys::Key*> found = {};
  size_t next = 0;
};

struct LeaseIds {
  bool read(Budget& budget, LongMessage& message) {
    for (; !budget.is_spent(); budget.spend(cost::kItem)) {
      const auto lease = walks.back().next();
      if (!lease) {
        walks.pop_back();
        return true;
      }
      if (lease->ttl_seconds != 0) message.add(api::LeaseId{lease->lease}, budget);
    }
    return false;
  }

  size_t bytes() const {
    size_t sum = 32 << 10;  // this also limits the number of walks, which every grant must update
    for (const keys::LeaseWalk& walk : walks) sum += walk.bytes();
    return sum;
  }

  api::LeasesResponse response;
  std::vector<keys::LeaseWalk> walks;  // one for each pass of the message
};

}  // namespace

void LeaseCalls::grant(const CallPtr& call, const api::LeaseGrantRequest& request) {
  const int64_t id = request.id != 0 ? request.id : static_cast<int64_t>(cell_.context().entropy.u64() >> 1 | 1);
  call->count_as_proposal();
  cell_.ask(encode(keys::Request{call->caller(), keys::GrantRequest{id, request.ttl}}),
            [this, call, id](const Cell::Answer& answer) {
              if (const api::Status status = status_of(answer); !status.ok()) return call->finish(status);
              call->reply(api::LeaseResponse{cell_.header(answer->revision), id, answer->ttl_seconds});
            });
}

void LeaseCalls::revoke(const CallPtr& call, const api::LeaseId& request) {
  call->count_as_proposal();
  cell_.ask(encode(keys::Request{call->caller(), keys::RevokeRequest{request.id}}),
            [this, call, id = request.id](const Cell::Answer& answer) {
              const api::Status status = status_of(answer);
              if (cell_.records()) cell_.record(*call, audit::Operation::revoke_lease, fmt::format("{:x}", id), status);
              status.ok() ? call->reply(api::HeaderResponse{cell_.header(answer->revision)}) : call->finish(status);
            });
}

void LeaseCalls::keep_alive(const CallPtr& call, const api::LeaseId& request) {
  Renewal renewal{call, request.id, ++renewals_, cell_.context().clock.now() + cell_.settings().request_timeout};
  const bool might_overtake = call->unanswered > 0 && !postponed_.empty();
  ++call->unanswered;
  might_overtake ? postpone(std::move(renewal)) : renew(std::move(renewal));
}

// The etcd version that a cell reports checks no login here, and clients such as Patroni rely on that.
void LeaseCalls::renew(Renewal renewal) {
  const keys::Caller caller =
      cell_.settings().keep_alive_needs_login ? cell_.lasting_caller(*renewal.call) : keys::Caller::cell();
  Bytes request = encode(keys::Request{caller, keys::RenewRequest{renewal.lease}});
  const auto asked = std::make_shared<Renewal>(std::move(renewal));
  submitted_.push_back({cell_.context().clock.now() + kSlowRenewal, asked});
  check_for_slow_renewals_soon();
  cell_.ask(std::move(request), [this, asked](const Cell::Answer& answer) {
    if (asked->is_answered) return;
    Call& call = *asked->call;
    const api::Status status = status_of(answer);
    const bool lacks_master = !answer && status.code == api::StatusCode::unavailable;
    if (lacks_master && !call.start().needs_leader) return postpone(*asked);
    if (!status.ok() && !is_about_no_lease(answer)) return call.finish(status);
    respond(*asked, {cell_.header(answer->revision), asked->lease, answer->ttl_seconds});
  });
}

void LeaseCalls::respond(Renewal& renewal, const api::LeaseResponse& response) {
  renewal.is_answered = true;
  --renewal.call->unanswered;
  renewal.call->send(response);
  end_if_answered(*renewal.call);
}

void LeaseCalls::check_for_slow_renewals_soon() {
  if (std::exchange(is_check_scheduled_, true)) return;
  cell_.context().executor.schedule(kSlowRenewalCheckInterval, alive_.guard([this] {
    is_check_scheduled_ = false;
    expedite_slow_renewals();
    if (!submitted_.empty()) check_for_slow_renewals_soon();
  }));
}

void LeaseCalls::expedite_slow_renewals() {
  const Instant now = cell_.context().clock.now();
  if (now < expedited_until_ || cell_.context().replica.healing()) return;
  std::vector<std::weak_ptr<Renewal>> slow;
  std::vector<int64_t> leases;
  for (; !submitted_.empty() && submitted_.front().is_slow_at <= now && slow.size() < kExpeditedMax;
       submitted_.pop_front()) {
    const auto renewal = submitted_.front().renewal.lock();
    if (!renewal || renewal->is_answered || !renewal->call->is_open()) continue;
    const bool is_permitted = !cell_.settings().keep_alive_needs_login ||
                              cell_.keyspace().users().admit(cell_.lasting_caller(*renewal->call)) == keys::Code::ok;
    if (!is_permitted) continue;
    slow.push_back(renewal);
    leases.push_back(renewal->lease);
    submitted_.push_back({now + kSlowRenewal, renewal});
  }
  if (slow.empty()) return;
  expedited_until_ = now + kExpeditedTimeout;
  cell_.context().replica.renew_leases(
      leases, alive_.guard([this, slow = std::move(slow)](std::span<const int64_t> ttl_seconds) {
        expedited_until_ = Instant{0};
        for (size_t i = 0; i < std::min(slow.size(), ttl_seconds.size()); ++i) {
          const auto renewal = slow[i].lock();
          if (!renewal || renewal->is_answered || ttl_seconds[i] == 0) continue;
          respond(*renewal, {cell_.header(), renewal->lease, ttl_seconds[i]});
        }
      }));
}

void LeaseCalls::postpone(Renewal renewal) {
  if (postponed_.size() >= cell_.settings().limits.calls_max) return renewal.call->finish(api::Trouble::no_leader);
  const uint64_t number = renewal.number;
  postponed_.emplace(number, std::move(renewal));
  retry_after(kRenewalRetryPause);
}

void LeaseCalls::retry_after(Duration pause) {
  if (std::exchange(is_retry_scheduled_, true)) return;
  cell_.context().executor.schedule(pause, alive_.guard([this] { retry_postponed(); }));
}

void LeaseCalls::retry_postponed() {
  is_retry_scheduled_ = false;
  const Context& context = cell_.context();
  for (size_t count = 0; !postponed_.empty(); ++count) {
    if (count == kRenewalRetriesPerTurn) return retry_after(Duration::millis(1));
    const bool gives_up = context.clock.now() >= postponed_.begin()->second.deadline;
    if (!gives_up && !context.replica.serving()) return retry_after(kRenewalRetryPause);
    Renewal renewal = std::move(postponed_.extract(postponed_.begin()).mapped());
    if (gives_up) renewal.call->finish(api::Trouble::no_leader);
    if (renewal.call->is_open()) renew(std::move(renewal));
  }
}

void LeaseCalls::end_if_answered(Call& call) {
  if (call.has_all_requests && call.unanswered == 0) call.finish(api::Status());
}

void LeaseCalls::time_to_live(const CallPtr& call, const api::TimeToLiveRequest& request) {
  cell_.ask(encode(keys::Request{call->caller(), keys::TimeLeftRequest{request.id}}),
            [this, call, request](const Cell::Answer& answer) {
              const api::Status status = status_of(answer);
              if (!status.ok() && !is_about_no_lease(answer)) return call->finish(status);
              api::TimeToLiveResponse response{.header = cell_.header(),
                                               .id = request.id,
                                               .ttl = status.ok() ? answer->seconds_left : -1,
                                               .granted_ttl = answer->ttl_seconds};
              request.keys&& status.ok() ? reply_with_keys(call, std::move(response)) : call->reply(response);
            });
}

void LeaseCalls::reply_with_keys(const CallPtr& call, api::TimeToLiveResponse response) {
  const keys::Keyspace& keyspace = cell_.keyspace();
  const auto lease = keyspace.leases().find(response.id);
  if (lease == keyspace.leases().end()) return call->reply(response);
  const auto list = std::make_shared<LeaseKeys>(LeaseKeys{std::move(response)});
  LongAnswer answer{
      .name = "etcd lease keys",
      .pin = keyspace.pin(keyspace.end_of_changes()),
      .scratch_bytes = lease->second.keys.size() * sizeof(void*),
      .prepare = [list, call, &keyspace](Budget& budget) { return list->collect(keyspace, call->caller(), budget); },
      .message = LongMessage(*call, &list->response)};
  answer.message->fill(&list->response.keys, std::bind_front(&LeaseKeys::read, list));
  long_answers_.send(call, std::move(answer));
}

void LeaseCalls::list_by_id(const CallPtr& call) {
  if (!cell_.admits(*call)) return;
  const keys::Keyspace& keyspace = cell_.keyspace();
  const auto list = std::make_shared<LeaseIds>();
  const auto begin = [this, list](Budget&) {
    list->response.header = cell_.header();
    list->walks = {keys::LeaseWalk(cell_.keyspace()), keys::LeaseWalk(cell_.keyspace())};
    return true;
  };
  LongAnswer answer{.name = "etcd lease list",
                    .pin = keyspace.pin(UINT64_MAX),  // it needs no history, but the same keyspace
                    .bytes = list->bytes(),
                    .grown_bytes = std::bind_front(&LeaseIds::bytes, list),
                    .prepare = begin,
                    .message = LongMessage(*call, &list->response)};
  answer.message->fill(&list->response.leases, std::bind_front(&LeaseIds::read, list));
  long_answers_.send(call, std::move(answer));
}

void LeaseCalls::list(const CallPtr& call) {
  if (cell_.keyspace().leases().size() > kSortedLeasesMax) {
    return cell_.after_sync(call, 0, [this, call] { list_by_id(call); });
  }
  cell_.ask(encode(keys::Request{call->caller(), keys::ListLeasesRequest{}}), [this, call](const Cell::Answer& answer) {
    if (const api::Status status = status_of(answer); !status.ok()) return call->finish(status);
    cell_.context().executor.jobs().charge(answer->leases.size() * cost::kItem);
    api::LeasesResponse response{.header = cell_.header(answer->revision)};
    for (const int64_t id : answer->leases) response.leases.push_back({id});
    call->reply(response);
  });
}

}  // namespace conclave::frontend::etcd
