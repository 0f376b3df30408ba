#include "server/replica/part.h"

#include <fmt/format.h>
#include <string>
#include <utility>

#include "base/log.h"
#include "base/server_number.h"
#include "frontend/zookeeper/server_mode.h"
#include "server/replica/foreign_data.h"
#include "server/replica/record_facts.h"

namespace conclave::server {
namespace {

constexpr Duration kHandOverMax = Duration::seconds(2);

}  // namespace

ReplicaPart::ReplicaPart(const CellSettings& cell, const ReplicaSettings& settings, replica::Options options,
                         replica::FirstState first, os::World& world, ServiceManager& manager, AuditPart& audit,
                         Failed failed)
    : cell_(cell),
      settings_(settings),
      options_(std::move(options)),
      first_(std::move(first)),
      world_(world),
      manager_(manager),
      audit_(audit),
      failed_(std::move(failed)),
      watch_(world.env().clock) {
  options_.engine_observer = &observers_;
  options_.on_sync = [this](Duration time) { sync_times_.add(time); };
}

ReplicaPart::~ReplicaPart() {
  manager_.unwatch();
  world_.loop().cancel(join_timer_);
}

Result<> ReplicaPart::start() {
  manager_.status("reading the journal");
  auto opened = replica::Replica::open(world_.env(), std::move(options_), std::move(first_));
  if (!opened) {
    const std::string cause = cause_of_foreign_data(cell_, settings_);
    return fail(opened.error().kind, opened.error().message + (cause.empty() ? "" : ". " + cause));
  }
  replica_ = *std::move(opened);
  watch_.see(*replica_);
  if (audit_.log() != nullptr) recording_ = std::make_unique<RecordingReplica>(*replica_, *audit_.log());
  return {};
}

void ReplicaPart::begin() {
  const env::World env = world_.env();
  replica_->start([this](const Error& error) { failed_(error); });
  watch_joining();
  manager_.watch(env.clock, env.executor, *replica_);
}

void ReplicaPart::leave(const std::function<void()>& done) {
  world_.loop().cancel(join_timer_);
  replica_->stop(kHandOverMax, done);
}

void ReplicaPart::describe(wire::admin::ReplicaStatus* status) const {
  status->zone = settings_.zone;
  for (const auto& member : cell_.members) {
    if (member.voter) status->configured_voters.push_back(member.id);
  }
  if (replica_->serving())
    describe_record(replica_->state().cell_record(), world_.env().clock.wall_ms(), cell_.reconfig, status);
}

replica::ReplicaPort& ReplicaPart::port() {
  if (recording_ != nullptr) return *recording_;
  return *replica_;
}

// A replica that cannot join its cell must not be silent about it.
void ReplicaPart::watch_joining() {
  join_timer_ = world_.loop().schedule(settings_.join_warning, [this] {
    if (replica_->serving() || replica_->healing()) return;
    const replica::Status status = replica_->status();
    if (frontend::zookeeper::works_as_witness(status) || status.is_withdrawn) return;
    std::string missing;
    for (const replica::PeerStatus& peer : status.peers) {
      if (peer.connected || peer.id == status.self) continue;
      missing +=
          fmt::format("{}{}={}", missing.empty() ? "" : " ", name_of(peer.id), env::to_string(peer.peer_address));
    }
    log::warning("server", "not serving yet: " + (status.waits_for.empty() ? "no master is known" : status.waits_for),
                 {{"ballot", status.ballot}, {"peers_not_connected", missing.empty() ? "none" : missing}});
    watch_joining();
  });
}

}  // namespace conclave::server
