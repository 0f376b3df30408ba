#include "replica/members/founding.h"

#include <algorithm>
#include <utility>

#include "base/plant.h"
#include "base/probe.h"
#include "base/server_number.h"

namespace conclave::replica {

using consensus::DiskId;
using consensus::Member;
using wire::peer::Introduction;

namespace {

const Member* find(const std::vector<Member>& members, ReplicaId id) {
  const auto found = std::ranges::find(members, id, &Member::id);
  return found == members.end() ? nullptr : &*found;
}

bool same_but_for_disks(const std::vector<Member>& a, const std::vector<Member>& b) {
  return std::ranges::equal(a, b, [](const Member& x, const Member& y) {
    return x.id == y.id && x.voter == y.voter && x.witness == y.witness;
  });
}

}  // namespace

Founding::Founding(ReplicaId self, DiskId disk, std::vector<Member> configured, std::vector<Member> founders,
                   bool log_is_empty, FrontEnds front_ends, env::Entropy& entropy, bool restored, bool awaits_observers)
    : self_(self),
      disk_(disk),
      configured_(std::move(configured)),
      founders_(std::move(founders)),
      log_is_empty_(log_is_empty),
      restored_(restored),
      awaits_observers_(awaits_observers),
      front_ends_(std::move(front_ends)),
      entropy_(&entropy) {
  if (!founded() && all_agree()) founders_ = would_found();
}

DiskId Founding::disk_of(ReplicaId peer) const {
  if (peer == self_) return disk_;
  const auto known = peers_.find(peer);
  return known == peers_.end() ? DiskId() : known->second.disk;
}

FrontEnds Founding::front_ends_of(ReplicaId peer) const {
  if (peer == self_) return front_ends_;
  const auto known = peers_.find(peer);
  return known == peers_.end() ? FrontEnds() : known->second.front_ends;
}

bool Founding::has_other_role(const Member& member) const {
  const auto known = peers_.find(member.id);
  return known != peers_.end() && known->second.disk != DiskId() && known->second.witness != member.witness;
}

bool Founding::belongs_to_a_cell() const {
  return restored_ || !log_is_empty_ ||
         std::ranges::any_of(peers_, [](const auto& peer) { return peer.second.founded_without_us; });
}

bool Founding::may_found() const {
  return !founded() && !belongs_to_a_cell() && find(configured_, self_) != nullptr;
}

std::vector<Member> Founding::would_found() const {
  if (belongs_to_a_cell() && !CONCLAVE_PLANT(founds_a_second_time)) return {};
  std::vector<Member> members = configured_;
  for (Member& member : members) member.disk = member.voter ? disk_of(member.id) : DiskId();
  return members;
}

bool Founding::all_agree() const {
  const std::vector<Member> ours = would_found();
  if (find(ours, self_) == nullptr) return false;
  return std::ranges::all_of(ours, [&](const Member& member) {
    if (!member.voter) return !awaits_observers_ || disk_of(member.id) != DiskId();
    if (member.disk == DiskId()) return false;
    return member.id == self_ || peers_.at(member.id).would_found == ours;
  });
}

Introduction Founding::introduction_to(ReplicaId to, bool cell_known) {
  const auto peer = peers_.find(to);
  Introduction introduction{
      .disk = disk_, .founded = founded() || cell_known, .founders = {}, .front_ends = front_ends_};
  introduction.founders = introduction.founded ? founders_ : would_found();
  if (peer != peers_.end()) {
    while (peer->second.call == 0) peer->second.call = entropy_->u64();
    introduction.call = peer->second.call;
    introduction.heard = peer->second.heard;
  }
  return introduction;
}

Founding::Heard Founding::on_introduction(ReplicaId from, const Introduction& said, bool cell_known) {
  const auto known = peers_.find(from);
  if (known == peers_.end()) return Heard::nothing;
  Peer& peer = known->second;
  const bool new_call = std::exchange(peer.heard, said.call) != said.call;
  const Heard courtesy = new_call || (!said.founded && (founded() || cell_known)) ? Heard::answer : Heard::nothing;
  if (peer.call == 0 || said.heard != peer.call) return courtesy;
  const bool news = peer.disk != said.disk;
  peer.disk = said.disk;
  peer.witness = said.witness;
  if (!said.front_ends.empty()) peer.front_ends = said.front_ends;
  if (founded() || cell_known) return courtesy;
  if (said.founded) {
    const Member* self = find(said.founders, self_);
    if (self != nullptr && (self->disk == disk_ || (!self->voter && self->disk == DiskId()))) {
      CONCLAVE_PROBE("replica.joins-the-founding");
      founders_ = said.founders;
      return Heard::founded;
    }
    CONCLAVE_PROBE("replica.founded-without-us");
    founded_without_us_ = from;
    peer.founded_without_us = true;
    lists_another_disk_ = self != nullptr;
    return courtesy;
  }
  peer.would_found = said.founders;
  if (all_agree()) {
    CONCLAVE_PROBE("replica.founds-the-cell");
    founders_ = would_found();
    return Heard::founded;
  }
  return news ? Heard::news : courtesy;
}

Waiting Founding::waits_for() const {
  if (lists_another_disk_) return {Wait::lost_disk, kLostDisk};
  if (founded_without_us_ != ReplicaId() || find(configured_, self_) == nullptr) {
    return {Wait::membership, "this replica is not a member of the cell yet: add it (conclave member add)"};
  }
  if (!log_is_empty_) {
    return {
        Wait::voter,
        std::string("this replica has data of an existing cell but cannot vote, and is waiting for a voting member to "
                    "connect; ") +
            (restored_ ? "if the data was just restored, remove replica.journal_directory (dataLogDir); " : "") +
            "if the disks of all voters are lost, see conclave recover"};
  }
  if (restored_)
    return {Wait::voter, std::string("a new member waits for its cell to connect. If this is not a new member: ") +
                             kRestoredWithoutData};
  std::string silent, different, with_log;
  for (const Member& member : configured_) {
    if (member.id == self_ || !member.voter) continue;
    const auto peer = peers_.find(member.id);
    if (peer == peers_.end() || peer->second.disk == DiskId()) {
      silent += (silent.empty() ? "" : ", ") + name_of(member.id);
    } else if (peer->second.would_found.empty()) {
      with_log += (with_log.empty() ? "" : ", ") + name_of(member.id);
    } else if (!same_but_for_disks(peer->second.would_found, configured_)) {
      different += (different.empty() ? "" : ", ") + name_of(member.id);
    }
  }
  if (!with_log.empty()) {
    return {
        Wait::voter,
        "not bootstrapping a new cell, because replicas " + with_log +
            " already belong to one: start the replicas that have its data, or, if their disks are lost, see conclave "
            "recover"};
  }
  if (!different.empty())
    return {Wait::bootstrap,
            "replicas " + different + " are configured with a different member list than this replica"};
  if (silent.empty() && awaits_observers_) {
    for (const Member& member : configured_) {
      if (disk_of(member.id) == DiskId()) silent += (silent.empty() ? "" : ", ") + name_of(member.id);
    }
    return {Wait::bootstrap,
            "a new cell is bootstrapped when its observers have connected too, because they may have the data of an "
            "existing cell. Start them, or remove them from all configuration files; not connected yet: " +
                (silent.empty() ? "none" : silent)};
  }
  return {Wait::bootstrap, "a new cell is bootstrapped when all its voters have connected; not connected yet: " +
                               (silent.empty() ? "none" : silent)};
}

}  // namespace conclave::replica
