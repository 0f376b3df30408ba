#include "replica/admission/admission.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>
#include <variant>

#include "base/checksum.h"
#include "base/codec/codec.h"
#include "base/plant.h"
#include "base/probe.h"
#include "base/server_number.h"
#include "env/address.h"

namespace conclave::replica {
namespace {

using wire::peer::Credentials;

constexpr Duration kCredentialsInterval = Duration::seconds(1);
constexpr Duration kMarksInterval = Duration::seconds(10);
constexpr Duration kMarksPauseMin = Duration::millis(500);
constexpr Duration kRefusalLasts = Duration::seconds(5);  // a refused replica tries again every second or two

constexpr const char* kForeignDataCure =
    "Stop the replica that has the wrong data, move its data directory away, start it with an empty one, and add it "
    "with conclave member add (or member replace, if the cell lists it)";

// Returns 0 if the founders are not known.
uint64_t fingerprint_of(const std::vector<consensus::Member>& founders) {
  if (founders.empty()) return 0;
  Bytes disks;
  Encoder out(&disks);
  for (const consensus::Member& founder : founders) {
    if (founder.voter) out.fixed(founder.disk.value);
  }
  return xxh3_64(disks) | 1;
}

// Returns 0 if the address is not known or is a wildcard.
uint64_t address_hash(const MemberAddresses& addresses, ReplicaId id) {
  const auto found = addresses.find(id);
  if (found == addresses.end() || found->second.peers.empty()) return 0;
  const auto& [host, port] = found->second.peers.front();
  return env::is_every_address(host) ? 0 : xxh3_64(host, port) | 1;
}

bool are_of_different_cells(const Credentials& one, const Credentials& other) {
  if (one.cell != CellUid() && other.cell != CellUid()) return one.cell != other.cell;
  return one.founders != 0 && other.founders != 0 && one.founders != other.founders;
}

}  // namespace

Admission::Admission(const env::World& world, ReplicaId self, const Roster& roster, const Driver& driver,
                     AdmissionHandler& handler)
    : world_(world), self_(self), roster_(roster), driver_(driver), handler_(handler), marks_(world) {}

Credentials Admission::own(ReplicaId peer, const consensus::EngineStatus& engine) const {
  const storage::DiskProgress mark = marks_.of(peer);
  return {.cell = roster_.cell_uid(),
          .founders = fingerprint_of(roster_.met().founders()),
          .disk = roster_.met().disk(),
          .holds = engine.committed_on_disk,
          .receiver_disk = mark.disk,
          .receiver_held = mark.holds,
          .address = address_hash(roster_.configured_addresses(), self_)};
}

Bytes Admission::credentials_for(ReplicaId peer) const {
  return encode(own(peer, driver_.status()));
}

std::string Admission::objection_to(ReplicaId peer, uint64_t features, BytesView credentials) {
  if (!stopping_.empty()) return stopping_;
  const auto message = wire::peer::decode_member_message(credentials);
  const auto* const theirs = message ? std::get_if<Credentials>(&*message) : nullptr;
  too_old_.erase(peer);
  if (theirs == nullptr) {
    admitted_.erase(peer);
    refused_.erase(peer);
  } else if (std::string objection = judge(peer, *theirs); !objection.empty()) {
    return objection;
  }
  if (env::newest_format_of(features) >= roster_.data_format()) return {};
  too_old_[peer] = world_.clock.now();
  return fmt::format("replica {} {}", name_of(peer), kTooOld);
}

void Admission::on_credentials(ReplicaId peer, const Credentials& credentials) {
  if (stopping_.empty() && !judge(peer, credentials).empty()) world_.peers.disconnect(peer);
}

std::string Admission::judge(ReplicaId peer, const Credentials& theirs) {
  if (are_of_different_cells(own(peer, {}), theirs) && !CONCLAVE_PLANT(name_taken_for_identity)) {
    if (!is_stranger(peer, theirs)) return refuse_foreign(peer, theirs.cell);
    return fmt::format(
        "replica {} of the cell {} contacts replica {} of the cell {}, a different cell with the same name. The first "
        "cell lists an outdated member address: remove that member with conclave member remove, or stop the first cell",
        name_of(peer), uid_text(theirs.cell), name_of(self_), uid_text(roster_.cell_uid()));
  }
  refused_.erase(peer);
  if (std::string outdated = check_own_disk(peer, theirs); !outdated.empty()) return outdated;
  admitted_[peer].theirs = theirs;
  // A disk without a vote must not displace the mark of the member's disk, of which an older copy may yet come back.
  const consensus::Member* const member = roster_.current().find(peer);
  if (member == nullptr || member->disk == consensus::DiskId() || member->disk == theirs.disk) {
    marks_.raise(peer, {.disk = theirs.disk, .holds = theirs.holds});
  }
  return {};
}

// Another cell keeps dialling a machine that was taken from it. Its replicas have the numbers of our peers but other
// addresses, and say nothing about our data. A cell of one does not rely on that: addresses can be spelled differently,
// and it would then serve as a second master.
bool Admission::is_stranger(ReplicaId peer, const Credentials& theirs) const {
  if (theirs.address == 0 || roster_.current().members.size() == 1) return false;
  const uint64_t configured = address_hash(roster_.configured_addresses(), peer);
  const uint64_t listed = address_hash(roster_.members().all().addresses, peer);
  return (configured != 0 || listed != 0) && theirs.address != configured && theirs.address != listed;
}

std::string Admission::refuse_foreign(ReplicaId peer, CellUid uid) {
  CONCLAVE_PROBE("replica.peer-of-another-cell");
  refused_[peer] = {.uid = uid, .at = world_.clock.now()};
  post([this, peer] { handler_.on_foreign_peer(peer); });
  if (is_isolated() && is_outvoted_by(uid)) {
    stopping_ = waits_for();
    post([this] { handler_.on_foreign_data({ErrorKind::invalid_argument, stopping_}); });
  }
  return fmt::format(
      "replica {} and replica {} have the data of different cells with the same name (cell identities "
      "{} and {}). {}",
      name_of(peer), name_of(self_), uid_text(uid), uid_text(roster_.cell_uid()), kForeignDataCure);
}

std::string Admission::check_own_disk(ReplicaId peer, const Credentials& theirs) {
  const consensus::EngineStatus engine = driver_.status();
  const Index reach = std::max({engine.last, engine.committed, engine.committed_on_disk});
  if (theirs.receiver_disk != roster_.met().disk() || theirs.receiver_held <= reach) return {};
  if (engine.damaged > 0) return {};  // it knows of its loss, and has no vote until that is repaired
  CONCLAVE_PROBE("replica.disk-is-outdated");
  stopping_ = fmt::format(
      "the log of replica {} ends at index {}, but replica {} knows that this log had already reached index {}: {}",
      name_of(self_), reach.value, name_of(peer), theirs.receiver_held.value, storage::kOutdatedDisk);
  post([this] { handler_.on_outdated_disk({ErrorKind::invalid_argument, stopping_}); });
  return stopping_;
}

void Admission::on_tick() {
  const Instant now = world_.clock.now();
  std::erase_if(refused_, [&](const auto& one) { return now - one.second.at > kRefusalLasts; });
  std::erase_if(too_old_, [&](const auto& one) { return now - one.second > kRefusalLasts; });
  if (admitted_.empty()) return;
  const consensus::EngineStatus engine = driver_.status();
  note_acknowledgements(engine);
  const bool reports = now >= next_report_;
  if (reports) next_report_ = now + kCredentialsInterval;
  bool peer_left = false;
  for (auto& [id, peer] : admitted_) {
    const bool connected = world_.peers.connected(id);
    peer_left = (std::exchange(peer.connected, connected) && !connected) || peer_left;
    if (connected && env::newest_format_of(world_.peers.features(id)) < roster_.data_format()) {
      post([this, id] { world_.peers.disconnect(id); });  // It connected before the cell was finalized.
    }
    if (!connected || (!reports && peer.sent.cell == roster_.cell_uid())) continue;
    const Credentials credentials = own(id, engine);
    if (std::exchange(peer.sent, credentials) != credentials)
      world_.peers.send(id, encode(credentials), env::PeerLane::urgent);
  }
  // A disk can only be exchanged while its replica is down, so that is when its mark counts most.
  marks_.save(peer_left ? kMarksPauseMin : kMarksInterval);
}

// The master knows the progress of its followers sooner than they report it.
void Admission::note_acknowledgements(const consensus::EngineStatus& engine) {
  for (const consensus::EngineStatus::Peer& follower : engine.peers) {
    const auto peer = admitted_.find(follower.id);
    const consensus::Member* const member = roster_.current().find(follower.id);
    if (peer == admitted_.end() || member == nullptr || member->disk != peer->second.theirs.disk) continue;
    marks_.raise(follower.id, {.disk = member->disk, .holds = std::min(follower.match, engine.committed)});
  }
}

CellUid Admission::uid_of(ReplicaId peer) const {
  const auto known = admitted_.find(peer);
  return known != admitted_.end() && world_.peers.connected(peer) ? known->second.theirs.cell : CellUid();
}

bool Admission::has_other_address(ReplicaId peer) const {
  const auto known = admitted_.find(peer);
  return known != admitted_.end() && is_stranger(peer, known->second.theirs);
}

bool Admission::has_moved(ReplicaId peer) const {
  return std::ranges::any_of(admitted_, [&](const auto& one) {
    return (peer == self_ || peer == one.first) && roster_.has_moved(one.first) &&
           one.second.theirs.address == address_hash(roster_.configured_addresses(), one.first);
  });
}

bool Admission::is_isolated() const {
  return std::ranges::none_of(roster_.current().members, [this](const consensus::Member& member) {
    return member.id != self_ && world_.peers.connected(member.id);
  });
}

// One peer alone is never believed: it is as likely to have the wrong data as this replica.
bool Admission::is_outvoted_by(CellUid uid) const {
  if (roster_.current().members.size() > 1 && roster_.has_other_voters_than_configured()) return false;
  size_t voters = 0;
  size_t foreign = 0;
  for (const consensus::Member& member : roster_.met().configured()) {
    if (!member.voter) continue;
    ++voters;
    const auto refused = refused_.find(member.id);
    if (refused != refused_.end() && refused->second.uid == uid) ++foreign;
  }
  return uid != CellUid() && foreign > 1 && foreign > voters / 2;
}

std::string Admission::waits_for() const {
  if (refused_.empty() || !is_isolated()) return {};
  std::string others;
  for (const auto& [id, peer] : refused_) {
    others += fmt::format("{}replica {} belongs to {}", others.empty() ? "" : ", ", name_of(id), uid_text(peer.uid));
  }
  return fmt::format(
      "the data directory of this replica belongs to another cell than its peers do (cell identity {}; "
      "{}). {}",
      uid_text(roster_.cell_uid()), others, kForeignDataCure);
}

void Admission::post(Task task) {
  world_.executor.post([alive = alive_, task = std::move(task)]() mutable {
    if (*alive) task();
  });
}

}  // namespace conclave::replica
