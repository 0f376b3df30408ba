#include "services/proxy/core/leases.h"

#include <algorithm>
#include <span>

#include "base/plant.h"
#include "base/probe.h"
#include "wire/chubby/datagram.h"
#include "wire/chubby/keep_alive.h"

namespace conclave::proxy {
namespace {

constexpr size_t kNoticeBytesMax = 1 << 20;  // in one answer
constexpr size_t kNoticesMax = 1000;         // in one answer
// The master handles a Renew in one step.
constexpr size_t kRenewedTogetherMax = wire::kRenewClientsMax / 10;

constexpr Duration period_of(Duration lease) {
  return std::max(lease / 24, Duration::millis(1));
}

}  // namespace

Leases::Leases(const env::Clock& clock, env::Executor& executor, Ports& ports, Figures& figures, uint64_t epoch,
               Duration lease)
    : clock_(clock),
      executor_(executor),
      ports_(ports),
      figures_(figures),
      epoch_(epoch),
      period_(period_of(lease)),
      timer_(executor),
      job_(executor, "leases of a proxy", [this](Budget& budget) { return work(budget); }, env::Lane::events) {
  timer_.arm(period_, [this] { tick(); });
}

void Leases::welcomed(ClientId client, const wire::Welcome& welcome) {
  Lease& lease = leases_[client];
  lease.session = welcome.session();
  lease.password = welcome.password();
  lease.length = Duration::millis(welcome.lease_ms());
  by_session_[lease.session] = client;
  if (period_of(lease.length) >= period_) return;
  period_ = period_of(lease.length);
  timer_.arm(period_, [this] { tick(); });
}

void Leases::forget(ClientId client) {
  const auto known = leases_.extract(client);
  if (known.empty()) return;
  const Lease& lease = known.mapped();
  if (lease.keep_alive && lease.keep_alive->due) due_.erase({*lease.keep_alive->due, client});
  if (const auto at = by_session_.find(lease.session); at != by_session_.end() && at->second == client) {
    by_session_.erase(at);
  }
}

// --- the client speaks

Result<std::vector<std::string>> Leases::on_keep_alive(ClientId client, const wire::KeepAlive& keep_alive) {
  Lease& lease = leases_.at(client);
  if (keep_alive.epoch() != epoch_) {
    wire::ServerMessage message;
    message.mutable_keep_alive()->set_number(keep_alive.number());
    message.mutable_keep_alive()->set_epoch(epoch_);
    ports_.to_client(client, wire::frame_of(message));
    return {};
  }
  if (lease.keep_alive)
    return fail(ErrorKind::invalid_argument, "the client sent a second KeepAlive before the first was answered");
  const bool is_first = !lease.acknowledged;
  if (!is_first && keep_alive.acknowledged() != *lease.acknowledged + lease.told) {
    return fail(ErrorKind::invalid_argument,
                "the client's KeepAlive does not acknowledge the notifications that the proxy sent to the client");
  }
  lease.acknowledged = keep_alive.acknowledged();
  lease.is_first = is_first;
  std::vector<std::string> dropped = acknowledge(client, lease);
  const Instant now = clock_.now();
  lease.keep_alive = {
      .number = keep_alive.number(), .arrived = now, .due = std::nullopt, .strict = keep_alive.strict()};
  // The first one of a connection is not held: its client may be in jeopardy. The others are answered when the master
  // would answer them, at the latest.
  if (is_first || !lease.notices.empty()) {
    ask_for(client, lease);
    renew_soon();
  } else {
    // The session of a strict one is renewed with the next batch, and the answer is held after that.
    lease.keep_alive->due =
        keep_alive.strict() ? now : now + wire::keep_alive_hold(lease.length, /*strict=*/false) - period_;
    due_.emplace(*lease.keep_alive->due, client);
  }
  return dropped;
}

std::vector<std::string> Leases::acknowledge(ClientId client, Lease& lease) {
  std::vector<std::string> dropped;
  uint64_t of_master = 0;
  for (wire::Notice& notice : std::span(lease.notices).first(lease.told)) {
    if (notice.sequence() == 0) dropped.push_back(std::move(*notice.mutable_invalidation()->mutable_path()));
    of_master = std::max(of_master, notice.sequence());
  }
  lease.notices.erase(lease.notices.begin(),
                      lease.notices.begin() + static_cast<ptrdiff_t>(std::exchange(lease.told, 0)));
  if (of_master != 0) {
    wire::ClientMessage message;
    message.mutable_keep_alive()->set_epoch(epoch_);
    message.mutable_keep_alive()->set_acknowledged(of_master);
    ports_.relay(client, message);
  }
  return dropped;
}

// What cannot be believed is not answered.
void Leases::on_datagram(BytesView datagram, Answer answer) {
  const auto request = wire::open_request(datagram);
  if (!request || request->message.epoch() != epoch_) return;
  const auto client = by_session_.find(request->message.session());
  if (client == by_session_.end()) return;
  Lease& lease = leases_.at(client->second);
  if (request->message.number() <= lease.requests || !is_genuine(*request, lease.password)) return;
  lease.requests = request->message.number();
  Datagram asking{
      .client = client->second, .number = lease.requests, .arrived = clock_.now(), .answer = std::move(answer)};
  // The session of a client that gets no lease is not renewed: it may be holding up a change.
  if (!lease.notices.empty()) return grant(asking, asking.arrived);
  next_.datagrams.push_back(std::move(asking));
  renew_soon();
}

// --- notices

void Leases::pass_on(ClientId client, const wire::Notice& notice) {
  if (notice.has_fail_over() && CONCLAVE_PLANT(cache_kept_over_proxies)) {
    wire::ClientMessage message;
    message.mutable_keep_alive()->set_epoch(epoch_);
    message.mutable_keep_alive()->set_acknowledged(notice.sequence());
    return ports_.relay(client, message);
  }
  notify(client, notice);
}

void Leases::invalidate(const std::vector<ClientId>& clients, std::string path) {
  if (clients.empty()) return;
  invalidations_.push_back({.path = std::move(path), .clients = {clients.begin(), clients.end()}});
  job_.run_now();
}

void Leases::notify(ClientId client, wire::Notice notice) {
  const auto known = leases_.find(client);
  if (known == leases_.end()) return;
  Lease& lease = known->second;
  lease.notices.push_back(std::move(notice));
  if (!lease.keep_alive || !lease.keep_alive->due) return;
  ask_for(client, lease);
  renew_soon();
}

// --- the master renews

void Leases::ask_for(ClientId client, Lease& lease) {
  if (const auto due = std::exchange(lease.keep_alive->due, std::nullopt)) due_.erase({*due, client});
  if (const auto renewed = lease.keep_alive->renewed) {
    renewed_.push_back({.keep_alives = {client}, .datagrams = {}, .sent = *renewed});
    return job_.wake();
  }
  next_.keep_alives.push_back(client);
  if (next_.keep_alives.size() + next_.datagrams.size() >= kRenewedTogetherMax) renew();
}

void Leases::renew_soon() {
  if (next_.keep_alives.size() + next_.datagrams.size() >= kRenewedTogetherMax) return renew();
  if (std::exchange(renewal_posted_, true)) return;
  executor_.post(alive_.guard([this] {
    renewal_posted_ = false;
    renew();
  }));
}

void Leases::tick() {
  timer_.arm(period_, [this] { tick(); });
  const Instant now = clock_.now();
  for (size_t n = 0; n < kRenewedTogetherMax && !due_.empty() && due_.begin()->first <= now; ++n) {
    const ClientId client = due_.begin()->second;
    ask_for(client, leases_.at(client));
  }
  renew();
  if (!due_.empty() && due_.begin()->first <= now) timer_.arm(Duration::millis(1), [this] { tick(); });
}

void Leases::renew() {
  Renewal& renewal = asked_[++last_number_] = std::exchange(next_, {});
  renewal.sent = clock_.now();
  wire::FromProxy message;
  wire::Renew& renew = *message.mutable_renew();
  renew.set_number(last_number_);
  for (const ClientId client : renewal.keep_alives) renew.add_clients(client);
  for (const Datagram& datagram : renewal.datagrams) renew.add_clients(datagram.client);
  ++figures_.renewals;
  ports_.to_master(message);
  if (CONCLAVE_PLANT(proxy_lease_outlives_its_own)) {
    for (const ClientId client : std::exchange(renewal.keep_alives, {})) grant(client, renewal.sent);
  }
}

Result<> Leases::on_renewed(const wire::Renewed& renewed) {
  auto asked = asked_.extract(renewed.number());
  if (asked.empty()) return fail(ErrorKind::invalid_argument, "the master sent a lease renewal that was not requested");
  // They are being disconnected.
  const absl::btree_set<ClientId> refused(renewed.refused().begin(), renewed.refused().end());
  Renewal& renewal = asked.mapped();
  std::erase_if(renewal.keep_alives, [&](ClientId client) { return refused.contains(client); });
  std::erase_if(renewal.datagrams, [&](const Datagram& datagram) { return refused.contains(datagram.client); });
  renewed_.push_back(std::move(renewal));
  job_.run_now();
  return {};
}

env::Progress Leases::work(Budget& budget) {
  for (; !renewed_.empty(); budget.spend(kSendCost)) {
    if (budget.is_spent()) return env::Progress::more;
    Renewal& renewal = renewed_.front();
    if (!renewal.keep_alives.empty()) {
      grant_or_hold(renewal.keep_alives.front(), renewal.sent);
      renewal.keep_alives.pop_front();
    } else if (!renewal.datagrams.empty()) {
      grant(renewal.datagrams.front(), renewal.sent);
      renewal.datagrams.pop_front();
    } else {
      renewed_.pop_front();
    }
  }
  for (; !invalidations_.empty() && !budget.is_spent(); budget.spend(2 * cost::kUpdate)) {
    Invalidation& first = invalidations_.front();
    wire::Notice notice;
    notice.mutable_invalidation()->set_path(first.path);
    notify(first.clients.front(), std::move(notice));
    first.clients.pop_front();
    if (first.clients.empty()) invalidations_.pop_front();
  }
  return env::done_if(invalidations_.empty());
}

void Leases::grant_or_hold(ClientId client, Instant asked) {
  const auto known = leases_.find(client);
  if (known == leases_.end()) return;
  Lease& lease = known->second;
  KeepAlive& keep_alive = *lease.keep_alive;
  if (!keep_alive.strict || keep_alive.renewed || lease.is_first || !lease.notices.empty()) return grant(client, asked);
  keep_alive.renewed = asked;
  keep_alive.due = keep_alive.arrived + wire::keep_alive_hold(lease.length, /*strict=*/true) - period_;
  due_.emplace(*keep_alive.due, client);
}

void Leases::grant(ClientId client, Instant asked) {
  const auto known = leases_.find(client);
  if (known == leases_.end()) return;
  Lease& lease = known->second;
  wire::ServerMessage message;
  wire::KeepAliveReply& reply = *message.mutable_keep_alive();
  reply.set_number(lease.keep_alive->number);
  reply.set_epoch(epoch_);
  reply.set_held_us(static_cast<uint64_t>((asked - lease.keep_alive->arrived).us));
  reply.set_lease_us(static_cast<uint64_t>(lease.length.us));
  reply.set_strict(lease.keep_alive->strict);
  // As many as fit: the rest is told when these are acted on.
  size_t bytes = 0;
  for (const wire::Notice& notice : lease.notices) {
    bytes += notice.ByteSizeLong();
    if ((bytes > kNoticeBytesMax && lease.told > 0) || lease.told == kNoticesMax) break;
    wire::Notice& told = *reply.add_notices() = notice;
    told.set_sequence(*lease.acknowledged + ++lease.told);
  }
  lease.keep_alive.reset();
  ++figures_.leases;
  ports_.to_client(client, wire::frame_of(message));
}

void Leases::grant(Datagram& datagram, Instant asked) {
  const auto known = leases_.find(datagram.client);
  if (known == leases_.end()) return;
  const Lease& lease = known->second;
  wire::LeaseAnswer answer;
  answer.set_session(lease.session);
  answer.set_epoch(epoch_);
  answer.set_number(datagram.number);
  if (lease.notices.empty()) {
    CONCLAVE_PROBE("proxy.lease-in-a-datagram");
    answer.set_held_us(static_cast<uint64_t>((asked - datagram.arrived).us));
    answer.set_lease_us(static_cast<uint64_t>(lease.length.us));
    ++figures_.leases;
  }
  datagram.answer(wire::seal(answer, lease.password));
}

}  // namespace conclave::proxy
