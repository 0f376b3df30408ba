#include "sim/cluster/keys/client.h"

#include <algorithm>
#include <fmt/format.h>
#include <iterator>
#include <utility>

#include "base/assert.h"
#include "sim/check/keys/effect.h"

namespace conclave::sim::etcd {
namespace {

using FrameKind = api::RelayFrame::Kind;
using api::Method;

constexpr Duration kAnswerPatience = Duration::seconds(3);
constexpr size_t kLeasesMax = 3;
constexpr size_t kWatchesMax = 4;

template <class Message>
Message message_in(BytesView bytes) {
  auto message = api::read_protobuf<Message>(bytes);
  CONCLAVE_ASSERT(message.has_value());
  return *std::move(message);
}

}  // namespace

Client::Client(const env::World& env, Stage& stage, uint32_t number)
    : env_(env),
      stage_(stage),
      number_(number),
      checker_(stage.checker),
      random_(env.entropy.u64()),
      requests_(stage.plan, number, random_, checker_.model()),
      link_(env, stage.servers, random_.below(stage.servers.size()), stage.plan.buffer_bytes == 0,
            [this] { on_connected(); }) {
  step();
}

void Client::on_connected() {
  under_way_.clear();
  has_logged_in_ = false;
  if (!stage_.plan.key_users) return on_logged_in();
  is_guest_ = number_ % 2 == 1 && stage_.mood == Mood::restless;
  link_.token.clear();
  under_way_[++last_ticket_] = now();
  const uint64_t login = link_.begin(
      Method::authenticate,
      {[this](BytesView bytes) { link_.token = message_in<api::AuthenticateResponse>(bytes).token; },
       [this](const api::Status& status) {
         under_way_.clear();
         status.ok() || status == api::status_of(api::Trouble::authentication_off) ? on_logged_in() : link_.move_on();
       }});
  link_.send(login, api::PasswordRequest{.name = std::string(is_guest_ ? kGuest : keys::kRoot),
                                         .password = std::string(kPassword)});
  link_.write({.kind = FrameKind::end, .call = login});
}

void Client::on_logged_in() {
  has_logged_in_ = true;
  watch_call_ =
      link_.begin(Method::watch, {[this](BytesView bytes) { on_watch(message_in<api::WatchResponse>(bytes)); },
                                  [this](const api::Status& status) {
                                    refusal_of(status);
                                    link_.move_on();
                                  }});
  std::erase_if(watches_, [](const auto& one) { return one.second.is_unwanted; });
  for (const auto& [id, watch] : watches_) {
    if (watch.is_created) ++stage_.figures.resumed;
    create(id);
  }
}

void Client::reconnect(bool forgets) {
  link_.move_on();
  if (forgets) watches_.clear();
}

void Client::step() {
  after(up_to(stage_.plan.pause_between_operations * 2), [this] { step(); });
  if (!under_way_.empty() && now() - under_way_.begin()->second > kAnswerPatience) link_.move_on();
  if (stage_.mood == Mood::restless && is_ready()) misbehave();
  if (number_ == 0 && stage_.mood == Mood::restless && is_ready()) administer();
  for (uint64_t n = random_.between(1, static_cast<uint64_t>(stage_.plan.pipelined)); n > 0; --n) {
    if (is_ready() && std::ssize(under_way_) < stage_.plan.pipelined) act();
  }
}

void Client::act() {
  if (stage_.mood == Mood::reading) return read({.key = "a/0"});  // finds out if the replica is still there
  const uint64_t share = random_.below(100);
  if (stage_.mood == Mood::restless && stage_.administrator.is_importing()) {
    return share < 50 ? read(requests_.range()) : tend_watches();
  }
  if (share < 25 || (stage_.mood == Mood::steady && share % 2 == 0)) return put();
  if (share < 50) return read(requests_.range());
  if (share < 72) return transact();
  if (share < 78) return ask_alone<keys::DeleteResponse>(Method::delete_range, requests_.deletion(), nullptr);
  if (share < 80) return compact();
  if (share < 86) return leases_.size() < kLeasesMax ? grant() : ask_about_lease();
  if (share < 88) return ask_about_lease();
  tend_watches();
}

void Client::misbehave() {
  if (one_in(80)) return link_.move_on();
  if (one_in(80)) {
    link_.set_reading(false);
    after(up_to(kAnswerPatience), [this] { link_.set_reading(true); });
  }
  if (!one_in(25)) return;
  link_.write({.kind = FrameKind::pause, .call = watch_call_});
  after(up_to(Duration::seconds(one_in(4) ? 5 : 1)), [this, call = watch_call_] {
    if (link_.is_connected() && call == watch_call_) link_.write({.kind = FrameKind::resume, .call = call});
  });
}

void Client::administer() {
  const Administrator& administrator = stage_.administrator;
  if (!administrator.has_work() || now() < next_administration_) return;
  next_administration_ = now() + up_to(Duration::millis(400));
  const Administrator::Call next = administrator.next();
  const auto on_status = [this, step = administrator.step()](const api::Status& status) {
    if (status.code == api::StatusCode::unavailable || is_denial(status)) return link_.move_on();
    stage_.administrator.complete(step);
  };
  const uint64_t number = link_.begin(next.method, {[](BytesView /*response*/) {}, on_status});
  link_.write({.kind = FrameKind::message, .call = number, .bytes = next.request});
  link_.write({.kind = FrameKind::end, .call = number});
}

// --- calls with one answer

// Any client may have connected before authentication was enabled, but only the guest may lack a permission.
bool Client::is_denial(const api::Status& status) const {
  if (status == api::status_of(keys::Code::permission_denied)) return is_guest_;
  return stage_.plan.key_users && (status.code == api::StatusCode::unauthenticated ||
                                   (link_.token.empty() && status == api::status_of(keys::Code::no_user_given)));
}

std::optional<Client::Refusal> Client::refusal_of(const api::Status& status) const {
  using keys::Code;
  if (status == api::status_of(Code::compacted)) return Refusal::compacted;
  if (status == api::status_of(Code::future_revision)) return Refusal::future;
  if (status == api::status_of(Code::key_not_found)) return Refusal::key_not_found;
  if (status == api::status_of(Code::lease_not_found)) return Refusal::lease_not_found;
  if (status == api::status_of(Code::duplicate_key)) return Refusal::duplicate_key;
  if (status == api::status_of(Code::not_open) || status == api::status_of(api::Trouble::no_leader) ||
      is_denial(status)) {
    return Refusal::unavailable;
  }
  const bool disks_fill_up = std::ranges::count(stage_.plan.faults, FaultKind::disk_full, &Fault::kind) > 0;
  if (disks_fill_up && status == api::status_of(Code::no_space)) return Refusal::unavailable;
  // A replica whose disk has failed ends its calls with "stopped". As after a timeout, they may still take effect.
  if (status != api::status_of(api::Trouble::timed_out) && status != api::status_of(api::Trouble::stopped)) {
    stage_.complain(fmt::format("a call ends with {} \"{}\" (K2)", std::to_underlying(status.code), status.text));
  }
  return std::nullopt;
}

template <class Response, class Request>
void Client::call(Method method, const Request& request, std::function<void(const Asked&, Response)> answered,
                  std::function<void(const Asked&, Refusal)> refused) {
  const Asked asked = checker_.ask(now());
  const uint64_t ticket = ++last_ticket_;
  under_way_[ticket] = now();
  auto on_message = [this, asked, answered = std::move(answered)](BytesView bytes) {
    ++stage_.figures.answers;
    answered(asked, message_in<Response>(bytes));
  };
  auto on_status = [this, asked, ticket, refused = std::move(refused)](const api::Status& status) {
    under_way_.erase(ticket);
    if (status.ok()) return;
    const std::optional<Refusal> refusal = refusal_of(status);
    if (refusal && refused) refused(asked, *refusal);
    // Under faults it also stays, and reads what a replica without a master has.
    const bool is_in_vain = status.code == api::StatusCode::unavailable || is_denial(status);
    if (is_in_vain && (stage_.mood != Mood::restless || one_in(3))) link_.move_on();
  };
  const uint64_t number = link_.begin(method, {std::move(on_message), std::move(on_status)});
  link_.send(number, request);
  link_.write({.kind = FrameKind::end, .call = number});
}

template <class Response, class Request>
void Client::ask_alone(Method method, const Request& request, std::function<void(const Asked&, const Response&)> then) {
  const keys::TxnRequest txn{.success = {{request}}};
  call<Response>(
      method, request,
      [this, txn, then = std::move(then)](const Asked& asked, const Response& response) {
        checker_.answered(asked, txn, {.header = response.header, .succeeded = true, .responses = {{response}}});
        if (is_guest_) checker_.served_guest(response.header.revision, response.header.revision);
        if (then) then(asked, response);
      },
      [this, txn](const Asked& asked, Refusal why) { checker_.refused(asked, txn, why); });
}

void Client::put() {
  ask_alone<keys::PutResponse>(Method::put, requests_.put(leases_), [this](const Asked& asked, const auto& /*done*/) {
    last_progress_ = std::max(last_progress_, asked.at);
  });
}

// With its further pages, which are of the same revision.
void Client::read(const keys::RangeRequest& range) {
  ask_alone<keys::RangeResponse>(Method::range, range, [this, range](const Asked&, const keys::RangeResponse& page) {
    const bool by_key = range.sort_target == keys::SortTarget::key && range.sort_order != keys::SortOrder::descend;
    if (!page.more || !by_key || page.kvs.empty()) return;
    keys::RangeRequest next = range;
    next.key = page.kvs.back().key + '\0';
    if (next.revision == 0) next.revision = page.header.revision;
    read(next);
  });
}

void Client::transact() {
  const keys::TxnRequest txn = requests_.txn(leases_);
  call<keys::TxnResponse>(
      Method::txn, txn,
      [this, txn](const Asked& asked, const keys::TxnResponse& response) {
        checker_.answered(asked, txn, response);
        const int64_t revision = response.header.revision;
        if (is_guest_ && !check::etcd::operations_of(txn).empty()) checker_.served_guest(revision, revision);
      },
      [this, txn](const Asked& asked, Refusal why) { checker_.refused(asked, txn, why); });
}

void Client::compact() {
  if (checker_.model().mark() > checker_.model().revision()) return;  // this might end an import
  const int64_t revision = requests_.revision();
  checker_.asks_to_compact(revision);
  call<api::HeaderResponse>(
      Method::compact, api::RevisionRequest{revision},
      [this, revision](const Asked& asked, const auto& /*done*/) { checker_.compaction_answered(asked, revision, {}); },
      [this, revision](const Asked& asked, Refusal why) { checker_.compaction_answered(asked, revision, why); });
}

// --- leases

void Client::grant() {
  const auto ttl = static_cast<int64_t>(random_.between(1, 4));
  call<api::LeaseResponse>(
      Method::lease_grant, api::LeaseGrantRequest{.ttl = ttl, .id = one_in(2) ? 0 : requests_.unique_number()},
      [this](const Asked& asked, const api::LeaseResponse& response) {
        leases_.push_back(response.id);
        renewed(asked, response);
      },
      nullptr);
}

// Every other keep-alive is timed to meet the expiry.
void Client::renewed(const Asked& asked, const api::LeaseResponse& response) {
  if (response.ttl == 0) return lose(response.id);
  const Duration ttl = Duration::seconds(response.ttl);
  checker_.kept_alive(asked, response.id, ttl);
  const Duration next = one_in(2) ? up_to(ttl) : ttl + up_to(stage_.plan.tick + stage_.plan.sync_time_max);
  after(std::max(Duration(), asked.at + next - now()), [this, lease = response.id] { keep_alive(lease); });
}

void Client::keep_alive(int64_t lease) {
  if (stage_.mood == Mood::reading || !is_ready()) return;
  call<api::LeaseResponse>(
      Method::lease_keep_alive, api::LeaseId{lease},
      [this](const Asked& asked, const api::LeaseResponse& response) { renewed(asked, response); }, nullptr);
}

void Client::ask_about_lease() {
  if (leases_.empty()) return;
  const int64_t lease = leases_[random_.below(leases_.size())];
  if (!one_in(4)) {
    return call<api::TimeToLiveResponse>(
        Method::lease_time_to_live, api::TimeToLiveRequest{.id = lease},
        [this, lease](const Asked&, const api::TimeToLiveResponse& response) {
          if (response.ttl < 0) lose(lease);
        },
        nullptr);
  }
  checker_.asks_to_revoke(lease);
  call<api::HeaderResponse>(
      Method::lease_revoke, api::LeaseId{lease}, [this, lease](const Asked&, const auto& /*done*/) { lose(lease); },
      [this, lease](const Asked&, Refusal why) {
        if (why == Refusal::lease_not_found) lose(lease);
      });
}

void Client::lose(int64_t lease) {
  checker_.told_gone(lease, now());
  std::erase(leases_, lease);
}

// --- watches

bool Client::lacks_events() const {
  return std::ranges::any_of(watches_, [this](const auto& one) {
    return !one.second.is_created || one.second.is_unwanted || checker_.lacks_events(one.second.seen);
  });
}

void Client::add_watch(check::etcd::Watched watched) {
  const int64_t id = requests_.unique_number();
  watches_[id].seen = std::move(watched);
  create(id);
}

void Client::create(int64_t id) {
  Watch& watch = watches_.at(id);
  watch.is_created = false;
  api::WatchCreate request = watch.seen.range;
  request.watch_id = id;
  request.start_revision = watch.seen.next;
  link_.send(watch_call_, api::WatchRequest{std::move(request)});
}

void Client::tend_watches() {
  if (!watches_.empty() && one_in(2)) return link_.send(watch_call_, api::WatchRequest{api::WatchProgress{}});
  if (watches_.size() < kWatchesMax) {
    const int64_t start = one_in(3) ? 0 : requests_.revision();
    return add_watch({.range = requests_.watch(), .next = start});
  }
  auto& [id, watch] = *std::next(watches_.begin(), static_cast<ptrdiff_t>(random_.below(watches_.size())));
  watch.is_unwanted = true;
  link_.send(watch_call_, api::WatchRequest{api::WatchCancel{id}});
}

void Client::on_watch(const api::WatchResponse& response) {
  const int64_t revision = response.header.revision;
  if (response.watch_id == api::WatchResponse::kNoWatch && !response.canceled) {
    ++stage_.figures.progress;
    for (auto& [id, watch] : watches_) {
      if (watch.is_created) checker_.notified(watch.seen, revision, {});
    }
    return;
  }
  if (stage_.plan.key_users && response.cancel_reason.starts_with("rpc error"))
    return on_watch_denied(response.watch_id);
  const auto found = watches_.find(response.watch_id);
  if (found == watches_.end() || found->second.is_created == response.created || !response.cancel_reason.empty()) {
    return stage_.complain(
        fmt::format("a message for watch {} that fits none: \"{}\" (K4)", response.watch_id, response.cancel_reason));
  }
  Watch& watch = found->second;
  watch.is_created = true;
  if (response.created) return checker_.created(watch.seen, revision);
  if (response.canceled) return on_canceled(response.watch_id, response.compact_revision);
  stage_.figures.events += response.events.size();
  if (response.events.empty()) ++stage_.figures.progress;
  if (is_guest_ && !response.events.empty()) checker_.served_guest(response.events.back().kv.mod_revision, INT64_MAX);
  checker_.notified(watch.seen, revision, response.events);
}

// The next connection resumes the watch.
void Client::on_watch_denied(int64_t id) {
  if (const auto watch = watches_.find(id); watch != watches_.end()) watch->second.is_created = false;
  after(up_to(Duration::seconds(1)), [this, call = watch_call_] {
    if (call == watch_call_) link_.move_on();
  });
}

// After a compaction it goes on with the oldest revision that is left.
void Client::on_canceled(int64_t id, int64_t compact_revision) {
  const Watch watch = std::move(watches_.extract(id).mapped());
  if (watch.is_unwanted && compact_revision == 0) return;
  checker_.canceled(watch.seen, compact_revision);
  ++stage_.figures.compacted;
  if (!watch.is_unwanted) add_watch({.range = watch.seen.range, .next = compact_revision});
}

}  // namespace conclave::sim::etcd
