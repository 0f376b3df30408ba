#include "replica/members/roster.h"

#include <algorithm>
#include <set>
#include <utility>
#include <variant>

#include "base/log.h"
#include "base/plant.h"
#include "base/server_number.h"
#include "env/address.h"
#include "replica/peer_words.h"

namespace conclave::replica {
namespace {

constexpr Duration kPartingTime = Duration::seconds(1);

env::Address peer_address(const state::HostPort& at) {
  return {at.host, at.port};
}

std::string names_of(const std::vector<consensus::Member>& members) {
  std::string names;
  for (const consensus::Member& member : members) {
    names += (names.empty() ? "" : ",") + name_of(member.id) + (member.voter ? "" : ":observer");
  }
  return names;
}

}  // namespace

Roster::Roster(const env::World& world, Turns& turns, const Options& options, storage::Identity identity,
               Founding founding, state::Service& service, storage::Journal& journal,
               std::function<void(const std::vector<consensus::Member>&)> on_founded,
               std::function<void(const Error&)> on_foreign_data)
    : world_(world),
      turns_(turns),
      options_(options),
      service_(service),
      journal_(journal),
      self_(options.consensus.self),
      identity_(std::move(identity)),
      founding_(std::move(founding)),
      members_(founding_.founders(), options.addresses, service),
      on_founded_(std::move(on_founded)),
      on_foreign_data_(std::move(on_foreign_data)) {}

Roster::~Roster() {
  *alive_ = false;
}

DataFormat Roster::data_format() const {
  return std::max(identity_.format, service_.data_format());
}

bool Roster::all_have(env::PeerFeature feature) const {
  if (data_format() >= DataFormat::v2 && feature <= env::kReadsFormat2) return true;
  return std::ranges::all_of(current().members, [&](const consensus::Member& member) {
    return member.id == self_ || (world_.peers.features(member.id) & feature) != 0;
  });
}

bool Roster::has_witnesses() const {
  if (cell_known()) return !current().witnesses().empty();
  return std::ranges::any_of(founding_.configured(), &consensus::Member::witness);
}

bool Roster::has_other_voters_than_configured() const {
  return cell_known() && current().voters() != consensus::Membership{.members = founding_.configured()}.voters();
}

bool Roster::has_moved(ReplicaId id) const {
  const auto differs = [this](ReplicaId member) {
    const auto configured = options_.addresses.find(member), listed = members_.all().addresses.find(member);
    if (configured == options_.addresses.end() || listed == members_.all().addresses.end()) return false;
    const auto &ours = configured->second.peers, &theirs = listed->second.peers;
    return !ours.empty() && !theirs.empty() && ours.front() != theirs.front() &&
           !env::is_every_address(ours.front().host);
  };
  return differs(self_) && differs(id);
}

// After all machines have been given new addresses, the cell cannot be told so before it has a quorum. The side that
// accepts a connection alternates more slowly, because with TLS both sides must use the same address at the same time.
void Roster::try_other_addresses(Instant now) {
  if (now < next_address_) return;
  next_address_ = now + Duration::seconds(3);
  if (address_rounds_ == 0 && has_moved(self_)) {
    log::warning("replica", "the cell lists another peer address for this replica than its configuration does",
                 {{"help", "if the address has changed, update the member list (docs/operate/membership.md)"}});
  }
  const bool is_slow_round = address_rounds_++ % 3 == 0;
  for (const consensus::Member& member : current().members) {
    const ReplicaId id = member.id;
    if (id == self_ || !has_moved(id) || world_.peers.connected(id) || (id > self_ && !is_slow_round)) continue;
    if (at_configured_address_.erase(id) == 0) at_configured_address_.insert(id);
    renew_peers();
  }
}

void Roster::start() {
  next_address_ = world_.clock.now() + Duration::seconds(1);
  renew_peers();
  if (!cell_known())
    log::info("replica", "this replica has not joined or bootstrapped a cell yet", {{"waits_for", waits_for().text}});
}

void Roster::on_serving() {
  if (!cell_known() || std::exchange(compared_, true)) return;
  const std::string cell = names_of(current().members), configured = names_of(founding_.configured());
  if (configured.empty() || cell == configured) return;
  log::warning(
      "replica",
      "the members in the configuration differ from the cell's members; use `conclave member` to change the cell",
      {{"cell", cell}, {"configuration", configured}});
}

void Roster::on_peer_up(ReplicaId peer) {
  founding_.on_up(peer);
  if ((world_.peers.features(peer) & env::kKnowsWitnesses) == 0 && has_witnesses()) {
    log::warning(
        "replica",
        "a peer runs a release without support for witnesses and cannot take part in this cell: upgrade the peer",
        {{"peer", name_of(peer)}});
  }
  if (!known_by_name()) introduce(peer);
}

bool Roster::apply(const consensus::Entry& entry) {
  const consensus::Membership before = current();
  if (!members_.apply(entry)) return false;
  const Instant until = world_.clock.now() + kPartingTime;
  for (const consensus::Member& member : before.members) leavers_[member.id] = until;
  for (const ReplicaId id : before.outgoing) leavers_[id] = until;
  renew_peers();
  note_listed();
  if (left_out() && before.concerns(self_)) log::warning("replica", waits_for().text);
  return true;
}

void Roster::restored() {
  members_.restored();
  if (!CONCLAVE_PLANT(members_of_snapshot_not_met)) renew_peers();
  note_listed();
}

void Roster::on_tick() {
  if (identity_.format < data_format()) {
    identity_.format = data_format();
    save_identity([] {});
  }
  const Instant time = world_.clock.now();
  try_other_addresses(time);
  if (std::ranges::any_of(leavers_, [&](const auto& leaver) { return leaver.second <= time; })) renew_peers();
}

void Roster::remind() {
  if (!known_by_name()) introduce_to_all();
}

void Roster::on_peer_frame(ReplicaId from, BytesView frame) {
  const auto message = heard(from, wire::peer::decode_member_message(frame));
  if (!message) return;
  if (const auto* rank = std::get_if<wire::peer::Rank>(&*message)) return on_rank_(from, rank->rank);
  if (const auto* healthy = std::get_if<wire::peer::Healthy>(&*message)) return on_healthy_(from, healthy->zone);
  if (const auto* suspicion = std::get_if<wire::peer::Suspicion>(&*message)) return on_suspicion_(suspicion->member);
  if (const auto* credentials = std::get_if<wire::peer::Credentials>(&*message)) {
    return on_credentials_(from, *credentials);
  }
  on_introduction(from, std::get<wire::peer::Introduction>(*message));
  turns_.end_soon();
}

void Roster::on_introduction(ReplicaId from, const wire::peer::Introduction& introduction) {
  switch (founding_.on_introduction(from, introduction, cell_known())) {
    case Founding::Heard::nothing:
      return;
    case Founding::Heard::answer:
      return introduce(from);
    case Founding::Heard::news:
      return introduce_to_all();
    case Founding::Heard::founded:
      return finish_founding();
  }
}

void Roster::finish_founding() {
  // It votes only when its disk will remember that it may.
  identity_.founders = founding_.founders();
  save_identity([this] {
    members_.founded(founding_.founders());
    renew_peers();
    log::info("replica", "bootstrapped a new cell", {{"membership", to_string(current())}});
    on_founded_(founding_.founders());
    introduce_to_all();
  });
}

// Do the members list this very disk?
bool Roster::known_by_name() const {
  const consensus::Member* self = current().find(options_.consensus.self);
  return self != nullptr && self->disk == founding_.disk();
}

void Roster::introduce(ReplicaId to) {
  wire::peer::Introduction introduction = founding_.introduction_to(to, cell_known());
  introduction.witness = options_.consensus.witness;
  if ((world_.peers.features(to) & env::kKnowsFrontEnds) == 0) {
    std::erase_if(introduction.front_ends, [](const auto& one) { return one.first != kLockService; });
  }
  world_.peers.send(to, encode(introduction), env::PeerLane::urgent);
}

void Roster::introduce_to_all() {
  std::set<ReplicaId> others;
  for (const consensus::Member& member : founding_.configured()) others.insert(member.id);
  for (const consensus::Member& member : current().members) others.insert(member.id);
  for (const ReplicaId other : others) {
    if (world_.peers.connected(other)) introduce(other);
  }
}

// Others may count on this disk from now on, whatever its log tells after the next start.
void Roster::note_listed() {
  if (identity_.listed || !known_by_name()) return;
  identity_.listed = true;
  save_identity([] {});
}

void Roster::note_cell(CellUid uid) {
  if (uid == CellUid() || uid == identity_.uid) return;
  if (identity_.uid != CellUid()) {
    return on_foreign_data_(
        {ErrorKind::invalid_argument,
         "the data directory belongs to another cell than the replicated state (expected cell identity " +
             uid_text(uid) + ", not " + uid_text(identity_.uid) +
             "). Empty the data directory and run conclave member replace"});
  }
  identity_.uid = uid;
  save_identity([uid] {
    log::info("replica", "saved the cell's unique ID in the data directory", {{"identity", uid_text(uid)}});
  });
}

void Roster::mark_outdated(Task then) {
  identity_.outdated = true;
  save_identity(std::move(then));
}

void Roster::probe_configured(bool on) {
  probing_ = on;
  renew_peers();
}

void Roster::save_identity(Task then) {
  journal_.write_in_order(
      [&files = world_.journal_files, identity = identity_] {
        return storage::save_identity(files, storage::kJournalDirectory, identity);
      },
      std::move(then));
}

// Connects to the cell's members, or to those of the configuration while none are known. A removed replica stays
// connected for a while: it has to learn that it was removed, and to hand over its mastership.
void Roster::renew_peers() {
  const bool known = cell_known();
  const Instant time = world_.clock.now();
  std::erase_if(leavers_,
                [&](const auto& leaver) { return leaver.second <= time || current().concerns(leaver.first); });
  env::PeerTable table{.version = current().version, .replicas = {}};
  const auto add = [&](ReplicaId id, const MemberAddresses& addresses) {
    const auto address = addresses.find(id);
    const bool reached = address != addresses.end() && !address->second.peers.empty();
    table.replicas[id] = reached ? peer_address(address->second.peers.front()) : env::Address{};
  };
  for (const consensus::Member& member : current().members) add(member.id, members_.all().addresses);
  for (const ReplicaId id : current().outgoing) add(id, members_.all().addresses);
  // Container images list their own server as 0.0.0.0, and a membership change stores the master's list.
  for (const auto& [id, address] : table.replicas) {
    const bool is_wildcard =
        address.port != 0 && env::is_every_address(address.host) && options_.addresses.contains(id);
    if (is_wildcard || (at_configured_address_.contains(id) && has_moved(id))) add(id, options_.addresses);
  }
  if (!known || probing_) {
    for (const auto& [id, address] : options_.addresses) add(id, options_.addresses);
    for (const consensus::Member& member : founding_.configured()) add(member.id, options_.addresses);
  }
  for (const auto& [id, until] : leavers_) table.replicas.try_emplace(id);
  world_.peers.set_peers(std::move(table));
}

Waiting Roster::waits_for() const {
  if (left_out()) {
    return {Wait::membership, "this replica is not a member of the cell (members version " +
                                  std::to_string(current().version) +
                                  "): add it (conclave member add), or, if it was removed, stop it"};
  }
  const consensus::Member* self = current().find(self_);
  if (self != nullptr && self->disk != consensus::DiskId() && self->disk != founding_.disk())
    return {Wait::lost_disk, kLostDisk};
  if (self != nullptr && self->witness != options_.consensus.witness) {
    return {
        Wait::wrong_role,
        std::string(self->witness ? "this server is configured as a full replica, but the cell lists it as a witness"
                                  : "this server is configured as a witness, but the cell lists it as a full replica") +
            ", so it cannot vote: remove it from the members, and add it again with the correct role"};
  }
  return cell_known() ? Waiting() : founding_.waits_for();
}

}  // namespace conclave::replica
