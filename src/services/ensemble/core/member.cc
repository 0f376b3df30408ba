#include "services/ensemble/core/member.h"

#include <algorithm>
#include <fmt/format.h>
#include <iterator>
#include <utility>

#include "base/log.h"
#include "base/server_number.h"
#include "services/ensemble/core/following.h"
#include "services/ensemble/core/leading.h"
#include "wire/apache/session.h"

namespace conclave::ensemble {

namespace apache = wire::apache;

namespace {

constexpr Duration kLookPause = Duration::millis(50);

using ServerLine = wire::zookeeper::ServerLine;

// Those of the present list, and behind them those of the next one.
std::vector<ServerLine> all_servers(const MemberSettings& settings) {
  std::vector<ServerLine> servers = settings.servers.members.servers;
  if (settings.next_servers) std::ranges::copy(settings.next_servers->members.servers, std::back_inserter(servers));
  return servers;
}

Addresses to_addresses(const std::vector<wire::zookeeper::HostPort>& ports) {
  Addresses out;
  for (const auto& port : ports) out.push_back({.host = port.host, .port = port.port});
  return out;
}

// Where a server is in both lists, the present one counts.
std::map<int64_t, Addresses> election_addresses(const MemberSettings& settings) {
  std::map<int64_t, Addresses> addresses;
  const auto add = [&](const apache::QuorumConfig& config) {
    for (const ServerLine& server : config.members.servers) {
      addresses.emplace(server.id, to_addresses(config.elections(server)));
    }
  };
  add(settings.servers);
  if (settings.next_servers) add(*settings.next_servers);
  return addresses;
}

}  // namespace

ElectionPort::Settings election_port_settings(const MemberSettings& settings) {
  return {.self = settings.self,
          .listen = settings.election_listen,
          .addresses = settings.election_addresses,
          .servers = election_addresses(settings)};
}

std::vector<std::string> hosts_of(const MemberSettings& settings) {
  std::vector<std::string> hosts;
  for (const ServerLine& server : all_servers(settings)) {
    for (const auto& peer : server.peers) hosts.push_back(peer.host);
  }
  return hosts;
}

Member::Member(const env::World& world, MemberSettings settings, Disk* disk)
    : world_(world),
      settings_(std::move(settings)),
      config_(format_quorum_config(settings_.servers)),
      id_(replica_id_of(settings_.self)),
      next_session_(apache::first_session(settings_.self, world.clock.wall_ms()).value),
      state_(id_, disk),
      election_({.self = settings_.self,
                 .voters = settings_.voters(),
                 .config = config_,
                 .leads = settings_.is_voter() && disk != nullptr}),
      port_(world.executor, world.network, election_port_settings(settings_),
            [this](int64_t sender, const Notification& said) { on_notification(sender, said); }) {}

Member::~Member() {
  world_.executor.cancel(timer_);
}

Result<> Member::start(std::function<void(const Error&)> failed) {
  state_.on_failure(std::move(failed));
  if (settings_.is_voter()) {  // once it is elected it is too late to find out
    const auto listeners = listen_at(world_.network, settings_.quorum_listen, [](auto) {});
    if (!listeners)
      return fail(listeners.error().kind, "cannot listen on the quorum port: " + listeners.error().message);
  }
  if (auto listening = port_.listen(); !listening) {
    return fail(listening.error().kind, "cannot listen on the election port: " + listening.error().message);
  }
  if (state_.has_disk()) {
    load();
  } else {
    look();
  }
  return {};
}

void Member::load() {
  state_.load(config_, alive_.guard([this](const std::string& known) {
    const auto servers = apache::parse_quorum_config(known);
    const bool is_later = servers && servers->members.version > settings_.servers.members.version;
    if (is_later && !settings_.takes_servers) {
      return state_.give_up({ErrorKind::invalid_argument,
                             fmt::format("the ensemble was reconfigured: save this server list as "
                                         "zoo.cfg.dynamic.{:x}, and set dynamicConfigFile in zoo.cfg to that file:\n{}",
                                         servers->members.version, known)});
    }
    if (is_later) {  // it was acknowledged; whether it is in force others know
      log::info("ensemble", "the ensemble membership in the data directory is newer than the server list in zoo.cfg",
                {{"servers", known}});
      on_next_servers(known);
    }
    look();
  }));
}

void Member::stop() {
  stopping_ = true;
  on_over("the server is shutting down", Then::look);
}

// --- looking for a leader

void Member::look() {
  if (stopping_) return;
  is_looking_ = true;
  ++elections_;
  tell_leader_known(false);
  const History& history = state_.history;
  const Instant now = world_.clock.now();
  if (history.last_zxid) {
    election_.look(static_cast<int64_t>(history.last_zxid->value), history.current.value, now);
  } else {
    election_.look(Election::kLostHistory, Election::kLostHistory, now);
  }
  elect();
}

// A server with a later list of servers has it from a leader: it is in force, and we have missed that.
void Member::on_notification(int64_t sender, const Notification& said) {
  if (has_finished_) return;
  if (auto plan = plan_in_vote(said.config)) return on_herald(*std::move(plan));
  if (!role_ && !election_.is_paused() && settings_.takes_servers) {
    const auto servers = apache::parse_quorum_config(std::string(said.config));
    if (servers && servers->members.version > settings_.servers.members.version) {
      on_servers(std::string(said.config));
      look();
    }
  }
  election_.on(sender, said, world_.clock.now());
  elect();
}

void Member::elect() {
  for (const Election::Message& message : election_.take_messages()) port_.send(message.to, message.said);
  if (stopping_ || role_ || election_.is_paused()) return;
  if (election_.leader()) return begin_role();
  world_.executor.cancel(std::exchange(timer_, 0));
  const Duration pause = std::max(election_.next_tick() - world_.clock.now(), Duration::millis(1));
  timer_ = world_.executor.schedule(pause, [this] {
    timer_ = 0;
    election_.tick(world_.clock.now());
    elect();
  });
}

void Member::begin_role() {
  world_.executor.cancel(std::exchange(timer_, 0));
  is_looking_ = false;
  const int64_t leader = *election_.leader();
  RoleHost& host = *this;
  log::info("ensemble", leader == settings_.self ? "this server was elected leader" : "found a leader",
            {{"leader", leader}});
  tell_leader_known(true);
  if (leader == settings_.self) {
    role_ = std::make_unique<Leading>(world_, settings_, state_, host, config_);
    return;
  }
  const auto servers = all_servers(settings_);
  const auto& peers = std::ranges::find(servers, leader, &ServerLine::id)->peers;
  role_ = std::make_unique<Following>(world_, settings_, state_, host, to_addresses(peers), leader);
}

void Member::on_over(const std::string& why, Then then) {
  if (!role_) return;
  log::info("ensemble", "looking for a leader", {{"reason", why}});
  election_.pause();
  set_serving(false);
  drop_role();
  hooks_.pause(false);
  if (stopping_) return;
  timer_ = world_.executor.schedule(kLookPause, [this, then] {
    timer_ = 0;
    then == Then::look ? look() : load();
  });
}

void Member::drop_role() {
  catch_ups_ = catch_ups();
  gone_.push_back(std::move(role_));
  world_.executor.post(alive_.guard([this] { gone_.clear(); }));
}

void Member::on_serving(Epoch epoch, const std::string& config) {
  on_servers(config);
  election_.in_step(epoch.value);
  serving_since_ = world_.clock.now();
  log::info("ensemble", "serves", {{"leader", *election_.leader()}, {"epoch", epoch.value}});
  set_serving(true);
}

void Member::on_servers(const std::string& config) {
  auto servers = apache::parse_quorum_config(config);
  // Lists from files have no version, and each server goes by its own: they are changed in one after the other.
  if (!servers || servers->members.version <= settings_.servers.members.version) return;
  if (servers->members.servers != settings_.servers.members.servers) {
    log::info("ensemble", "the ensemble membership changed", {{"servers", config}});
  }
  keep(*servers, true);
  config_ = config;
  settings_.servers = *std::move(servers);
  if (settings_.next_servers && settings_.next_servers->members.version <= settings_.servers.members.version) {
    settings_.next_servers.reset();
  }
  know_servers();
}

void Member::on_next_servers(const std::string& config) {
  auto servers = apache::parse_quorum_config(config);
  if (!servers) return;
  settings_.next_servers.reset();
  if (servers->members.version > settings_.servers.members.version) {
    keep(*servers, false);
    settings_.next_servers = *std::move(servers);
  }
  know_servers();
}

void Member::keep(const apache::QuorumConfig& servers, bool in_force) const {
  if (!settings_.takes_servers || !settings_.keep_servers) return;
  const auto kept = settings_.keep_servers(servers, in_force);
  if (kept || !in_force) return;
  log::warning("ensemble", "cannot save the new ensemble membership: update the server list in zoo.cfg manually",
               {{"reason", kept.error().message}, {"servers", format_quorum_config(servers)}});
}

void Member::know_servers() {
  election_.know(settings_.voters(), config_);
  port_.know(election_addresses(settings_));
}

void Member::set_serving(bool serving) {
  if (serving_ == serving) return;
  serving_ = serving;
  for (replica::ReplicaObserver* observer : state_.observers()) observer->on_serving_changed(serving);
}

void Member::tell_leader_known(bool known) {
  for (replica::ReplicaObserver* observer : state_.observers()) observer->on_master_known(known);
}

replica::CatchUps Member::catch_ups() const {
  const replica::CatchUps now = role_ ? role_->catch_ups() : replica::CatchUps();
  return {.by_log = catch_ups_.by_log + now.by_log, .by_snapshot = catch_ups_.by_snapshot + now.by_snapshot};
}

// --- becoming a cell

wire::zookeeper::FinishStatus Member::request_finish(wire::zookeeper::FinishAction action) {
  return serving_ && role_ ? role_->request_finish(action) : wire::zookeeper::FinishStatus();
}

std::optional<Readiness> Member::on_finish_step(FinishStep step) {
  hooks_.pause(step == FinishStep::pause);
  if (step == FinishStep::resume) return std::nullopt;
  if (step == FinishStep::check) {
    readiness_ = {.zxid = {}, .finishes_unasked = settings_.finishes_unasked};
    if (settings_.check_as_replica) settings_.check_as_replica(state_.tree(), settings_.servers, &readiness_);
    // The plan has a byte for each session.
    const size_t sessions_max = std::min(FinishPlan::kSessionsMax, settings_.buffer_bytes_max / 2);
    if (state_.tree().session_count() > sessions_max) {
      readiness_.problems.push_back(fmt::format("there are more than {} sessions", sessions_max));
    }
  }
  readiness_.zxid = state_.tree().last_zxid();
  readiness_.digest = ensemble_digest(state_.tree());
  return readiness_;
}

// Clients stay connected, and their requests wait for the cell.
void Member::on_finished(FinishPlan plan) {
  log::info("ensemble", "the ensemble has become a cell", {{"last_zxid", fmt::format("{:#x}", plan.zxid.value)}});
  has_finished_ = true;
  world_.executor.cancel(std::exchange(timer_, 0));
  hooks_.pause(true);
  if (role_) drop_role();
  const auto tell = [this, plan = std::move(plan)] {
    if (!stopping_) hooks_.finished(plan);
  };
  state_.has_disk() ? state_.when_written(tell) : world_.executor.post(alive_.guard(tell));
}

// Every voter had all transactions before the plan (C1). Other data is an old copy, or belongs to another ensemble.
void Member::on_herald(FinishPlan plan) {
  if (!is_looking_) return;
  const std::optional<Zxid> last = state_.history.last_zxid;
  if (!state_.has_disk() || !last || *last == plan.zxid || *last == plan.last_before()) {
    return on_finished(std::move(plan));
  }
  if (std::exchange(has_ignored_herald_, true)) return;
  log::warning(
      "ensemble",
      "another server is a replica of a cell that did not start from this server's data. If this server "
      "should join that cell, remove its version-2 directories and restart it",
      {{"last_zxid", fmt::format("{:#x}", last->value)}, {"cell_from", fmt::format("{:#x}", plan.zxid.value)}});
}

// --- clients

void Member::answer_lost(replica::Completion done) {
  world_.executor.post([done = std::move(done), zxid = state_.tree().last_zxid()]() mutable {
    done({.outcome = {.code = state::Code::connection_loss, .ops = {}}, .zxid = zxid});
  });
}

void Member::submit(state::Request request, replica::Completion done) {
  if (!serving_ || !role_) return answer_lost(std::move(done));
  if (auto* resume = std::get_if<state::ResumeSessionRequest>(&request.body)) {
    // No transaction changes the time-out of a session: its client is told the first one, and keeps to that.
    if (const auto session = state_.tree().session(request.session)) resume->timeout_ms = session->timeout_ms;
  }
  role_->submit(std::move(request), std::move(done));
}

void Member::sync(replica::Completion done) {
  if (!serving_ || !role_) return answer_lost(std::move(done));
  role_->sync(std::move(done));
}

uint64_t Member::touch(SessionId id) {
  if (!serving_) return 0;
  if (!role_) return last_batch_ + 1;  // Only the cell can confirm this heartbeat.
  const auto session = state_.tree().session(id);
  const uint64_t batch = session ? role_->touch(id, static_cast<int32_t>(session->timeout_ms)) : 0;
  last_batch_ = std::max(last_batch_, batch);
  return batch;
}

void Member::expedite_touches(uint64_t batch) {
  if (serving_ && role_) role_->expedite_touches(batch);
}

void Member::copy_state(std::move_only_function<void(Result<std::unique_ptr<replica::StateCopy>>)> done) {
  world_.executor.post([done = std::move(done)]() mutable {
    done(fail(ErrorKind::unsupported,
              "this operation is not supported while this server is a member of an Apache ZooKeeper ensemble"));
  });
}

replica::Status Member::status() const {
  replica::Status status{.self = id_, .engine = "zookeeper"};
  if (serving_) {
    status.master = replica_id_of(*election_.leader());
    status.standing = status.master == id_   ? replica::Standing::master
                      : settings_.is_voter() ? replica::Standing::follower
                                             : replica::Standing::observer;
    if (status.master == id_) status.leading = world_.clock.now() - serving_since_;
  }
  status.ballot = fmt::format("{}", state_.history.current.value);
  status.zxid = state_.tree().last_zxid();
  status.sessions_global = state_.tree().session_count();
  status.outstanding = role_ ? role_->outstanding() : 0;
  status.elections = elections_;
  status.catch_ups = catch_ups();
  status.waits_for = serving_ ? "" : "waiting for a leader of the ZooKeeper ensemble";
  for (const auto& server : settings_.servers.members.servers) {
    replica::PeerStatus& peer = status.peers.emplace_back();
    peer.id = replica_id_of(server.id);
    peer.peer_address = {.host = server.peers.front().host, .port = server.peers.front().port};
    if (server.client) peer.client_address = {.host = server.client->host, .port = server.client->port};
    peer.voter = !server.observer;
    peer.synced = serving_ && role_ && role_->is_followed_by(server.id);
    peer.connected = serving_ && (peer.id == id_ || peer.id == status.master || peer.synced);
  }
  std::ranges::sort(status.peers, {}, &replica::PeerStatus::id);
  return status;
}

}  // namespace conclave::ensemble
